import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("A voter whose log was emptied or rolled back", .serialized)
struct LostLogTests {
    enum Loss: CaseIterable {
        case logFolder, segments, history, newVolume, copyBeforeLastStart, copySinceLastStart
    }

    @Test("It elects no leader that lacks an acknowledged write, says so, and is repaired", arguments: Loss.allCases)
    func repaired(_ loss: Loss) throws {
        let nodes = try Self.cluster()
        if loss == .copyBeforeLastStart {
            try nodes.copy("b", to: "older")
            nodes.kill("b")
            try nodes.start("b")
            try nodes.put("old", at: "b")
        } else if loss == .copySinceLastStart {
            try nodes.copy("b", to: "older")
        }
        for name in ["a", "b", "c"] { try #require(nodes.value(at: name) == "old") }
        #expect(nodes.stop("c") == 0)
        try nodes.put("acknowledged", at: "b")
        try #require(nodes.value(at: "a") == "acknowledged")
        nodes.kill("b")
        #expect(nodes.stop("a") == 0)
        switch loss {
        case .logFolder: try nodes.remove("b/log")
        case .segments: try nodes.remove(in: "b/log") { $0 != "node" }
        case .history: try nodes.remove("b/log/node")
        case .newVolume: try nodes.remove(in: "b") { $0 != "key" && $0 != "settings" }
        case .copyBeforeLastStart, .copySinceLastStart: try nodes.replace("b", with: "older")
        }
        for name in ["b", "c"] { try nodes.start(name) }
        // Only a has seen the progress since the last start.
        if loss != .copySinceLastStart { #expect(nodes.logs("there is no leader to repair it", at: "b")) }
        try nodes.start("a")
        #expect(nodes.logs("this node's log was emptied or rolled back", at: "b"))
        #expect(nodes.logs("resolved: log-lost", at: "b"))
        for name in ["a", "b", "c"] { #expect(nodes.value(at: name) == "acknowledged", "\(name)") }
        // The repaired node votes again.
        try require { try nodes.voterCount(at: "b") == 3 && nodes.voterCount(at: "c") == 3 }
        nodes.kill("a")
        try nodes.put("later", at: "c")
    }

    @Test("It waits for the intact voter if the other one has never met it")
    func neverMet() throws {
        let nodes = try Self.cluster(starting: ["a", "b"])
        for name in ["a", "b"] { nodes.kill(name) }
        try nodes.remove("b/log")
        for name in ["b", "c"] { try nodes.start(name) }
        #expect(nodes.logs("log is empty and not marked as new", at: "b"))
        try nodes.start("a")
        #expect(nodes.value(at: "c") == "old")
        #expect(nodes.logs("resolved: log-lost", at: "b"))
    }

    @Test("With a majority emptied, nothing is overwritten until the operator recovers the intact node")
    func majorityEmptied() throws {
        let nodes = try Self.cluster()
        for name in ["a", "b", "c"] { try #require(nodes.value(at: name) == "old") }
        for name in ["a", "b", "c"] { nodes.kill(name) }
        for name in ["b", "c"] { try nodes.remove("\(name)/log") }
        for name in ["a", "b", "c"] { try nodes.start(name) }
        for name in ["b", "c"] { #expect(nodes.logs("stop all nodes and run \"mesh recover\"", at: name)) }
        for name in ["a", "b", "c"] { nodes.kill(name) }
        let refused = try nodes.mesh("recover b --accept-loss")
        #expect(refused.status == 2 && refused.error.contains("its log is empty"), "\(refused)")
        #expect(try !nodes.mesh("recover b c").output.contains("--accept-loss"))
        #expect(try MeshCommand.run(["recover", "a", "--accept-loss"], folder: nodes.folder).status == 0)
        try nodes.start("a")
        #expect(nodes.value(at: "a") == "old")
    }

    @Test("With a majority rolled back and every voter present, the most up-to-date log wins, with a warning")
    func majorityRolledBack() throws {
        let nodes = try Self.cluster()
        for name in ["b", "c"] {
            try #require(nodes.value(at: name) == "old")
            try nodes.copy(name, to: "older-\(name)")
        }
        for name in ["b", "c"] {
            nodes.kill(name)
            try nodes.start(name)
            try nodes.put("acknowledged", at: name)
        }
        try #require(nodes.value(at: "a") == "acknowledged")
        for name in ["b", "c", "a"] { #expect(nodes.stop(name) == 0) }
        for name in ["b", "c"] { try nodes.replace(name, with: "older-\(name)") }
        for name in ["a", "b", "c"] { try nodes.start(name) }
        for name in ["a", "b", "c"] { #expect(nodes.value(at: name) == "acknowledged", "\(name)") }
        #expect(["b", "c"].contains { nodes.errors(of: $0).contains("a majority of the voters was rolled back") })
    }

    @Test("With every log emptied, a new cluster begins, and the nodes say so")
    func allEmptied() throws {
        let nodes = try Self.cluster()
        for name in ["a", "b", "c"] { nodes.kill(name) }
        for name in ["a", "b", "c"] { try nodes.remove("\(name)/log") }
        for name in ["a", "b", "c"] { try nodes.start(name) }
        #expect(nodes.logs("a new, empty cluster begins", at: "a"))
        try nodes.put("new", at: "a")
        // The empty store must not replace the last backup until the operator has seen the warning.
        let backup = try nodes.mesh("backup b saved")
        #expect(backup.status == 1 && backup.output.contains("may have been lost"), "\(backup)")
        #expect(try nodes.mesh("leave a").error.contains("--acknowledge"))
        #expect(try nodes.mesh("status a b c --acknowledge writes-may-be-lost").status != 2)
        try require { try nodes.mesh("backup b saved").status == 0 }
    }

    @Test("An only voter without its segments serves nothing until the operator accepts the loss")
    func onlyVoter() throws {
        let nodes = try Self.cluster(["a"], starting: ["a"])
        #expect(nodes.stop("a") == 0)
        try nodes.remove(in: "a/log") { $0 != "node" }
        try nodes.start("a")
        #expect(nodes.logs("run \"mesh recover\"", at: "a"))
        #expect(nodes.leads("a") == false)
        #expect(nodes.stop("a") == 0)
        #expect(try MeshCommand.run(["recover", "a", "--accept-loss"], folder: nodes.folder).status == 0)
        try nodes.start("a")
        try nodes.put("new", at: "a")
        #expect(try nodes.mesh("backup a saved").output.contains("may have been lost"))
    }

    @Test(
        "The emptied founder of a cluster that others joined does not start a second one",
        arguments: [Loss.logFolder, .newVolume])
    func founder(_ loss: Loss) throws {
        let nodes = try Self.joinedCluster()
        defer { for name in ["d", "e"] { nodes.kill(name) } }
        try nodes.remove(in: "a") { loss == .newVolume ? $0 != "key" && $0 != "settings" : $0 == "log" }
        try nodes.start("a")
        #expect(nodes.logs("instead of founding its cluster again", at: "a"))
        #expect(nodes.leads("a") == false)
        for name in ["d", "e"] { try nodes.start(name) }
        #expect(nodes.logs("resolved: log-lost", at: "a"))
        #expect(nodes.value(at: "a") == "acknowledged")
    }

    @Test("A founder that is rolled back to before others joined serves nothing alone", arguments: [false, true])
    func rolledBackFounder(isOnlyLog: Bool) throws {
        let nodes = try Self.cluster(["a"], starting: ["a"])
        defer { for name in ["d", "e"] { nodes.kill(name) } }
        #expect(nodes.stop("a") == 0)
        // A socket cannot be copied.
        try nodes.remove("a/control")
        let folder = isOnlyLog ? "a/log" : "a"
        try FileManager.default.copyItem(atPath: nodes.path(folder), toPath: nodes.path("older"))
        try nodes.start("a")
        try Self.grow(nodes)
        for name in ["a", "d", "e"] { nodes.kill(name) }
        try nodes.replace(folder, with: "older")
        try nodes.start("a")
        #expect(nodes.logs(isOnlyLog ? "has never met" : "may have joined since", at: "a"))
        #expect(!nodes.leads("a", within: .seconds(1)))
        for name in ["d", "e"] { try nodes.start(name) }
        #expect(nodes.value(at: "a") == "acknowledged")
    }

    @Test("A majority that is rolled back to before a voter left continues from the intact log")
    func rolledBackPastLeave() throws {
        let nodes = try Self.cluster(["a", "b", "c", "d"], starting: ["a", "b", "c", "d"])
        for name in nodes.names { try #require(nodes.value(at: name) == "old") }
        for name in ["a", "b"] { try nodes.copy(name, to: "\(name)0") }
        try require { try nodes.mesh("leave d").status == 0 }
        try require { nodes.end(of: "d") != nil }
        try nodes.put("later", at: "c")
        for name in ["a", "b"] {
            nodes.kill(name)
            try nodes.start(name)
            try #require(nodes.value(at: name) == "later")
        }
        for name in ["c", "a", "b"] { #expect(nodes.stop(name) == 0) }
        for name in ["a", "b"] { try nodes.replace(name, with: "\(name)0") }
        for name in ["c", "a", "b"] { try nodes.start(name) }
        #expect(nodes.value(at: "a") == "later")
    }

    @Test("A joined node that was recovered says what to do when its log is emptied")
    func emptiedAfterRecovery() throws {
        let nodes = try Self.joinedCluster()
        defer { nodes.kill("d") }
        #expect(try nodes.mesh("recover d --accept-loss").status == 0)
        try nodes.remove("d/log")
        try nodes.start("d")
        #expect(nodes.logs("If this node was the only voter", at: "d"))
    }

    @Test("The folder of an older build founds its cluster once, and again only if the operator accepts the loss")
    func olderFolder() throws {
        let nodes = try NodeProcesses(["a"], starting: [])
        let path = nodes.path("a/settings")
        let lines = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n")
        try Data(lines.filter { !$0.hasPrefix("#") }.joined(separator: "\n").utf8).write(to: URL(filePath: path))
        try nodes.remove("a/new")
        try nodes.start("a")
        try nodes.put("old", at: "a")
        try require { try String(contentsOfFile: path, encoding: .utf8).contains("\n# founded:") }
        nodes.kill("a")
        try nodes.remove("a/log")
        try nodes.start("a")
        #expect(nodes.logs("instead of founding its cluster again", at: "a"))
        nodes.kill("a")
        #expect(try nodes.mesh("recover a --accept-loss").status == 0)
        try nodes.start("a")
        try nodes.put("new", at: "a")
    }

    @Test("A founder that has started a second cluster leaves Raft, keeps its log, and says so until it is emptied")
    func secondFounding() throws {
        let nodes = try Self.joinedCluster()
        defer { for name in ["d", "e", "x"] { nodes.kill(name) } }
        try nodes.remove(in: "a") { $0 != "key" && $0 != "settings" }
        try Data().write(to: URL(filePath: nodes.path("a/new")))
        try nodes.start("a")
        try nodes.put("second", at: "a")
        for name in ["d", "e"] { try nodes.start(name) }
        #expect(nodes.logs("are not in the cluster, but only in a/log", at: "a"))
        #expect(nodes.logs("has another history", at: "d"))
        #expect(nodes.value(at: "d") == "acknowledged")
        let sync = try nodes.mesh("sync d")
        #expect(sync.status == 1 && sync.error.contains("has another history"), "\(sync)")
        #expect(try nodes.mesh("sync a").error.contains("has another history"))
        try require {
            let backup = try nodes.mesh("backup d saved --timeout 1s")
            return backup.status == 1 && (backup.output + backup.error).contains("has another history")
        }
        nodes.kill("a")
        try nodes.start("a")
        try require {
            var client = try ControlClient(folder: nodes.path("a"))
            let health = try client.request("GET", "/health")
            return health.status == 503 && String(decoding: health.body, as: UTF8.self).contains("\"log-diverged\"")
        }
        nodes.kill("a")
        #expect(try nodes.mesh("restore a x").status == 1)
        try nodes.start("x")
        #expect(nodes.value(at: "x") == "second")
        try nodes.remove("a/log")
        try nodes.start("a")
        #expect(nodes.value(at: "a") == "acknowledged")
    }

    @Test("If it has helped to elect a second leader of a term, the stores do not differ silently")
    func secondLeader() throws {
        let nodes = try Self.cluster()
        for name in nodes.names { try #require(nodes.value(at: name) == "old") }
        for name in nodes.names { nodes.kill(name) }
        try nodes.remove("b/control")
        try FileManager.default.copyItem(atPath: nodes.path("b"), toPath: nodes.path("older"))
        for name in ["a", "b"] { try nodes.start(name) }
        try nodes.put("first", at: "a")
        for name in ["a", "b"] { nodes.kill(name) }
        try nodes.replace("b", with: "older")
        for name in ["b", "c"] { try nodes.start(name) }
        try nodes.letVote("b", without: "a")
        try nodes.put("second", at: "c")
        try nodes.start("a")
        // After a split vote the terms differ, and Raft replaces one of the writes.
        try require {
            if nodes.errors(of: "a").contains("another history") { return true }
            let reads = try ["a", "c"].map { try nodes.mesh("propose \($0) get k") }
            return reads.allSatisfy { $0.status == 0 && $0.output == reads[0].output }
        }
    }

    @Test(
        "A rollback that is detected late is a warning until it is acknowledged",
        arguments: [Loss.copyBeforeLastStart, .copySinceLastStart])
    func detectedLate(_ loss: Loss) throws {
        let nodes = try Self.cluster()
        for name in nodes.names { try #require(nodes.value(at: name) == "old") }
        #expect(nodes.stop("c") == 0)
        try nodes.put("older", at: "a")
        try nodes.copy("b", to: "older")
        if loss == .copyBeforeLastStart {
            nodes.kill("b")
            try nodes.start("b")
        }
        try nodes.put("overwritten", at: "a")
        nodes.kill("b")
        #expect(nodes.stop("a") == 0)
        try nodes.replace("b", with: "older")
        for name in ["b", "c"] { try nodes.start(name) }
        try nodes.letVote("b", without: "a")
        try nodes.put("new", at: "c")
        // The process that has voted is not the one that meets the evidence.
        nodes.kill("b")
        for name in ["a", "b"] { try nodes.start(name) }
        #expect(nodes.logs("acknowledged writes may be lost", at: "b"))
        func isListed() throws -> Bool {
            try require { nodes.json("/health", of: "b") != nil }
            let kinds = nodes.json("/health", of: "b")?["problems"]?.array?.map { $0["kind"]?.string }
            return kinds?.contains("writes-may-be-lost") == true
        }
        nodes.kill("b")
        try nodes.start("b")
        #expect(try isListed() && nodes.mesh("status b").output.contains("--acknowledge writes-may-be-lost"))
        #expect(try nodes.mesh("status b --acknowledge log-lost").status == 2)
        #expect(try nodes.mesh("status b --acknowledge writes-may-be-lost").status != 2 && !isListed())
    }

    enum Removal: CaseIterable {
        case folder, segments, moved, replacedFolder, replacedSegments, truncated
    }

    @Test("A node whose log is taken away while it runs acknowledges nothing, and stops", arguments: Removal.allCases)
    func removedWhileRunning(_ removal: Removal) throws {
        let nodes = try Self.cluster(["a"], starting: ["a"])
        let files = FileManager.default
        try nodes.copy("a", to: "copy")
        let segments = try files.contentsOfDirectory(atPath: nodes.path("a/log")).filter { $0.hasPrefix("log-") }
        switch removal {
        case .folder: try require { (try? nodes.remove("a/log")) != nil }
        case .segments: try nodes.remove(in: "a/log", where: segments.contains)
        case .moved: try files.moveItem(atPath: nodes.path("a/log"), toPath: nodes.path("moved"))
        case .replacedFolder:
            try files.moveItem(atPath: nodes.path("a/log"), toPath: nodes.path("moved"))
            try files.moveItem(atPath: nodes.path("copy/log"), toPath: nodes.path("a/log"))
        case .replacedSegments: for name in segments { try nodes.replace("a/log/\(name)", with: "copy/log/\(name)") }
        case .truncated: for name in segments { try Data().write(to: URL(filePath: nodes.path("a/log/\(name)"))) }
        }
        // An idle node must notice too.
        if removal != .folder {
            #expect(try nodes.mesh(removal == .moved ? "set a k 1" : "propose a put k 1").status != 0)
        }
        try require { nodes.end(of: "a") != nil }
        #expect(nodes.end(of: "a")?.status == 1 && nodes.errors(of: "a").contains("while the node was running"))
    }

    /// Creates a stopped cluster that a has founded and d and e have joined, whose key has the value `acknowledged`.
    private static func joinedCluster() throws -> NodeProcesses {
        let nodes = try Self.cluster(["a"], starting: ["a"])
        defer { for name in ["a", "d", "e"] { nodes.kill(name) } }
        try grow(nodes)
        return nodes
    }

    /// Lets d and e join a, and gives the key the value `acknowledged`.
    private static func grow(_ nodes: NodeProcesses) throws {
        for name in ["d", "e"] {
            try #require(nodes.mesh("join \(name) \(nodes.mesh("token a").output)").status == 0)
            try nodes.start(name)
            try require { try nodes.voterCount(at: name) == (name == "d" ? 2 : 3) }
        }
        try nodes.put("acknowledged", at: "a")
        for name in ["d", "e"] { try #require(nodes.value(at: name) == "acknowledged") }
    }

    /// Creates a cluster whose key has the value `old`.
    private static func cluster(
        _ names: [String] = ["a", "b", "c"], starting running: [String] = ["a", "b", "c"]
    ) throws -> NodeProcesses {
        let nodes = try NodeProcesses(names, starting: running, options: ["--election-timeout", "300ms"])
        try nodes.put("old", at: "a")
        return nodes
    }
}

/// Polls a condition for up to a minute.
private func becomesTrue(_ condition: () throws -> Bool) -> Bool {
    let end = ContinuousClock.now + .seconds(60)
    while ContinuousClock.now < end {
        if (try? condition()) == true { return true }
        usleep(100_000)
    }
    return false
}

private func require(sourceLocation: SourceLocation = #_sourceLocation, _ condition: () throws -> Bool) throws {
    let isMet = becomesTrue(condition)
    try #require(isMet, sourceLocation: sourceLocation)
}

extension NodeProcesses {
    fileprivate func mesh(_ line: String) throws -> MeshCommand.Result {
        try MeshCommand.run(line.split(whereSeparator: \.isWhitespace).map(String.init), folder: folder)
    }

    fileprivate func put(_ value: String, at name: String) throws {
        try require { try MeshCommand.run(["propose", name, "put", "k", value], folder: folder).status == 0 }
    }

    /// Overrides the wait of a voter whose folder is a copy.
    fileprivate func letVote(_ name: String, without other: String) throws {
        try #require(logs("this node's log is a copy", at: name))
        _ = try mesh("sync \(name) --without \(other)")
    }

    /// The first value that a node returns.
    fileprivate func value(at name: String) -> String? {
        var value: String?
        _ = becomesTrue {
            let read = try MeshCommand.run(["propose", name, "get", "k"], folder: folder)
            if read.status != 2 { value = read.output }
            return value != nil
        }
        return value
    }

    fileprivate func voterCount(at name: String) throws -> Int? {
        let status = try MeshCommand.run(["status", name, "--json"], folder: folder).output
        return status.firstMatch(of: /"voters":\s*\[([^\]]*)\]/)?.1.split(separator: ",").count
    }

    fileprivate func errors(of name: String) -> String {
        (try? String(contentsOfFile: path(name) + ".errors", encoding: .utf8)) ?? ""
    }

    fileprivate func logs(_ text: String, at name: String) -> Bool { becomesTrue { errors(of: name).contains(text) } }

    fileprivate func remove(_ item: String) throws { try FileManager.default.removeItem(atPath: path(item)) }

    fileprivate func remove(in parent: String, where isRemoved: (String) -> Bool) throws {
        for item in try FileManager.default.contentsOfDirectory(atPath: path(parent)) where isRemoved(item) {
            try remove("\(parent)/\(item)")
        }
    }

    fileprivate func replace(_ name: String, with copy: String) throws {
        try remove(name)
        try FileManager.default.moveItem(atPath: path(copy), toPath: path(name))
    }
}
