import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("The vault on real nodes")
struct VaultCommandTests {
    private let nodes: NodeProcesses

    init() throws {
        nodes = try NodeProcesses(["a", "b", "c"])
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
    }

    /// Runs an action, and repeats it while links are still being set up.
    @discardableResult
    private func vault(_ line: String, input: String? = nil) throws -> MeshCommand.Result {
        let words = ["vault"] + line.split(separator: " ").map(String.init)
        var result = try MeshCommand.run(words, folder: nodes.folder, input: input)
        for _ in 0..<10 where result.error.contains("no answer from") || result.error.contains("replicas are down") {
            result = try MeshCommand.run(words, folder: nodes.folder, input: input)
        }
        return result
    }

    /// The files of all nodes that contain a word.
    private func files(containing word: String) -> [String] {
        (FileManager.default.subpaths(atPath: nodes.folder.path) ?? []).filter { path in
            FileManager.default.contents(atPath: nodes.path(path))?.range(of: Data(word.utf8)) != nil
        }
    }

    @Test("An object is shared, revoked, backed up and restored onto emptied nodes, and is never in the clear")
    func objects() throws {
        let long = String(repeating: "confidential ", count: 8_000)
        #expect(try vault("put a diary", input: long).status == 0)
        let refused = try vault("get b diary --owner a")
        #expect(refused.status == 2 && refused.error.contains("access denied"), "\(refused.error)")
        #expect(try vault("get b diary").status == 1)
        let leaving = try nodes.mesh("leave", "a")
        #expect(leaving.status == 2 && leaving.error.contains("no other node can decrypt 1 of"), "\(leaving.error)")
        #expect(try vault("grant a diary b").status == 0)
        #expect(try vault("get b diary --owner a").output == long)
        #expect(try vault("search b fident").output.hasPrefix("diary\tshared\t104000\t"))
        #expect(try vault("backup a saved").status == 0)
        #expect(try vault("backup a b/log/saved").error.contains("is in the log folder of a node"))
        #expect(try vault("revoke a diary b").status == 0 && vault("put a diary confidential-2").status == 0)
        #expect(try vault("get b diary --owner a").status == 2 && vault("list b").output.isEmpty)
        #expect(try vault("restore a saved").status == 1 && vault("get a diary").output == "confidential-2")
        #expect(try vault("restore b saved").error.contains("is not this node's"))
        #expect(try vault("backup b saved").error.contains("1 object that the new backup would lack"))
        #expect(try vault("restore c saved --key a").status == 0 && vault("get c diary").output == long)
        let backup = try MeshCommand.run(["backup", "a", "cluster"], folder: nodes.folder)
        #expect(backup.output.contains("vault: 2 objects, 2 encrypted"), "\(backup)")

        for name in nodes.names { nodes.kill(name) }
        #expect(files(containing: "confidential").isEmpty && files(containing: "diary").isEmpty)
        #expect(try MeshCommand.run(["wal", "verify", "a"], folder: nodes.folder).output.contains("a/log/vault"))
        for name in nodes.names {
            try FileManager.default.removeItem(atPath: nodes.path("\(name)/log/vault"))
            try nodes.start(name)
        }
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        let restored = try vault("restore a saved")
        #expect(
            restored.output == "diary\trestored\n" && restored.error.contains("grant it again"), "\(restored.error)")
        #expect(try vault("get a diary").output == long && vault("get b diary --owner a").status == 2)
    }

    @Test("No put is acknowledged into a log that was deleted under a running node")
    func deletedLog() throws {
        #expect(try nodes.eventually { try vault("put a before 1").status == 0 })
        for name in nodes.names { try? FileManager.default.removeItem(atPath: nodes.path("\(name)/log/vault")) }
        #expect(try nodes.eventually { try vault("put a after 2").status == 0 })
        for name in nodes.names { nodes.kill(name) }
        for name in nodes.names { try nodes.start(name) }
        #expect(try nodes.eventually { try vault("get a after").output == "2" })
    }

    @Test(
        "Batches have a result for each object, and a reader's watches see grants, updates, revocations and deletions")
    func batchesAndWatches() throws {
        let many = (1...20).map { "n/\($0) v\($0)" }.joined(separator: " ")
        #expect(try vault("put-many a \(many) other x").status == 0 && vault("put a n/f x --space frozen").status == 0)
        let mixed = try vault("put-many a", input: #"[{"name":"n/f","value":"y"},{"name":"b","value":{"hex":"6869"}}]"#)
        #expect(mixed.status == 2 && mixed.output == "b\n" && mixed.error.contains("n/f: the object is frozen"))
        #expect(try vault("put-many a", input: #"[{"name":"c","value":"1"},{"name":"d"}]"#).status == 2)
        #expect(try vault("put-many a c 1 c 2").error.contains("occurs twice") && vault("put-many a c").status == 2)
        let read = try vault("get-many a n/20 c b")
        #expect(read.status == 1 && read.output == "n/20\tv20\nb\thi\n" && read.error.contains("c: there is no such"))
        #expect(try vault("list a --prefix n/2").output.split(separator: "\n").count == 2)
        let found = try vault("search a x --owner a --space frozen").output
        #expect(found.hasPrefix("n/f\tfrozen") && !found.contains("other"))
        #expect(try vault("stats a --prefix n/").output.hasPrefix("objects\t21\nbytes\t52\nowned\t21\nprivate\t20\n"))

        var watches: [Process] = []
        defer { for watch in watches where watch.isRunning { _ = kill(watch.processIdentifier, SIGKILL) } }
        for (file, words) in [("one", ["n/1", "--owner", "a"]), ("all", ["--prefix", "n/"])] {
            let watch = Process()
            (watch.executableURL, watch.currentDirectoryURL) = (MeshCommand.executable, nodes.folder)
            watch.arguments = ["vault", "watch", "b"] + words
            try Data().write(to: URL(fileURLWithPath: nodes.path(file)))
            watch.standardOutput = FileHandle(forWritingAtPath: nodes.path(file))
            try watch.run()
            watches.append(watch)
        }
        var counts = ["one": 0, "all": 0]
        func newLines(contain text: String) -> Bool {
            ["one", "all"].allSatisfy { file in
                nodes.eventually {
                    let lines = try? String(contentsOfFile: nodes.path(file), encoding: .utf8)
                    let unseen = (lines ?? "").split(separator: "\n").dropFirst(counts[file] ?? 0)
                    guard let index = unseen.firstIndex(where: { $0.contains(text) }) else { return false }
                    counts[file] = index + 1
                    return true
                }
            }
        }
        #expect(newLines(contain: "caught-up"))
        for (line, event) in [
            ("grant a n/1 b", "present"), ("put a n/1 v0", "updated"), ("grant a n/1 c", "access-changed"),
            ("delete a n/1", "not-found"), ("put a n/1 v1", ""), ("grant a n/1 b", "present"),
            ("revoke a n/1 b", "access-denied"),
        ] {
            #expect(try vault(line).status == 0 && (event.isEmpty || newLines(contain: "\"\(event)\"")), "\(line)")
        }

        #expect(try vault("delete a").status == 2 && vault("delete a b --prefix n/").status == 2)
        #expect(try nodes.mesh("vault", "delete", "a", "--prefix", "").status == 2)
        #expect(try vault("delete c --prefix n/").status == 1)
        let deleted = try vault("delete a --prefix n/")
        #expect(deleted.status == 2 && deleted.output.split(separator: "\n").count == 20, "\(deleted.error)")
        #expect(
            try vault("list a").output.split(separator: "\n").map { $0.prefix { $0 != "\t" } } == ["b", "n/f", "other"])
        #expect(nodes.stop("b") == 0 && nodes.eventually { !watches.contains { $0.isRunning } })
    }

    @Test("The last member that can decrypt an object does not leave, whether it is the owner or a reader")
    func lastReader() throws {
        for line in ["put a diary text", "grant a diary b", "put c notes text", "grant c notes a"] {
            try #require(try vault(line).status == 0)
        }
        #expect(nodes.stop("a") == 0)
        let id = try nodes.publicKey(of: "a").id
        #expect(try nodes.eventually { try nodes.mesh("propose", "b", "get", "k").status != 2 })
        #expect(try nodes.mesh("remove", "b", "\(id)").error.contains("objects that only \(id) can decrypt"))
        for (name, remedy) in [("b", "belong to nodes that are gone"), ("c", "grant them to another member")] {
            let leaving = try nodes.mesh("leave", name)
            #expect(leaving.status == 2 && leaving.error.contains(remedy), "\(leaving)")
        }
        // The objects of a node outlast its own copies.
        #expect(nodes.stop("c") == 0)
        try FileManager.default.removeItem(atPath: nodes.path("c/log/vault"))
        try nodes.start("c")
        #expect(try nodes.mesh("leave", "c").status == 2)
        #expect(try nodes.eventually { try vault("grant c notes b").status == 0 })
        #expect(try nodes.eventually { try nodes.mesh("leave", "c").status == 0 })
    }

    @Test("An expired value hides the older one, and a backup keeps the expiry and the metadata, which is encrypted")
    func expiry() throws {
        #expect(try vault("put a ticket old").status == 0 && vault("grant a ticket b").status == 0)
        #expect(try vault("put a ticket new --ttl 1ms").status == 0)
        #expect(try nodes.eventually { try vault("get a ticket").status == 1 })
        #expect(try vault("put a ticket next").status == 0 && vault("get b ticket --owner a").status == 2)
        #expect(try vault("delete a ticket").status == 0)
        #expect(try vault("put a pass x --ttl 1h --meta type=confidential").status == 0)
        let details = try vault("info a pass").output.split(separator: "\n").suffix(2)
        #expect(details.first?.hasPrefix("expires\t") == true && details.last == "meta\ttype=confidential")
        #expect(try vault("backup a saved").status == 0 && vault("put a pass y --ttl none --meta none").status == 0)
        #expect(try !vault("info a pass").output.contains("expires"))
        #expect(try vault("restore a saved --overwrite").output == "pass\trestored\n")
        #expect(try vault("restore c saved --key a").status == 0)
        for name in ["a", "c"] {
            #expect(try vault("info \(name) pass").output.split(separator: "\n").suffix(2) == details)
        }
        for options in ["--ttl 0s", "--meta type", "--ttl 1h --space frozen"] {
            #expect(try vault("put a other x \(options)").status == 2, "\(options)")
        }
        for name in nodes.names { nodes.kill(name) }
        #expect(files(containing: "confidential").isEmpty)
    }

    @Test("A message to a group reaches a member, whose stream ends with its removal")
    func groupMessages() throws {
        #expect(try vault("create a team").status == 0 && vault("grant a team b --document").status == 0)
        let listener = Process()
        (listener.executableURL, listener.currentDirectoryURL) = (MeshCommand.executable, nodes.folder)
        listener.arguments = ["events", "b", "--group", "team", "--owner", "a"]
        try Data().write(to: URL(fileURLWithPath: nodes.path("heard")))
        listener.standardOutput = FileHandle(forWritingAtPath: nodes.path("heard"))
        listener.standardError = listener.standardOutput
        try listener.run()
        defer { if listener.isRunning { _ = kill(listener.processIdentifier, SIGKILL) } }
        let isHeard = try nodes.eventually {
            try nodes.mesh("send", "a", "--group", "team", "before-removal").status == 0
                && files(containing: "before-removal") == ["heard"]
        }
        #expect(isHeard)
        #expect(try nodes.mesh("send", "c", "--group", "team", "--owner", "a", "x").error.contains("access denied"))
        #expect(try vault("revoke a team b --document").status == 0)
        #expect(try nodes.mesh("send", "a", "--group", "team", "after-removal").status == 0)
        #expect(nodes.eventually { !listener.isRunning })
        #expect(files(containing: "after-removal").isEmpty && files(containing: "access denied").contains("heard"))
    }

    @Test("The entries of a shared document are encrypted, with a new key after a removal")
    func documents() throws {
        #expect(try vault("create a plans").status == 0 && vault("append a plans confidential-1").status == 0)
        #expect(try vault("grant a plans b --document --write").status == 0)
        #expect(try vault("read b plans --owner a").output == "confidential-1\n")
        #expect(try vault("backup a saved").status == 0 && vault("delete a document/plans").status == 2)
        #expect(try vault("read a other").error.contains("there is no such document"))
        let keys = try vault("get b document/plans --owner a --json").output
        #expect(
            try vault("revoke a plans b --document").status == 0 && vault("append a plans confidential-2").status == 0)
        #expect(try vault("get b document/plans --owner a").status == 2)
        #expect(try keys.contains("\"bytes\":40") && vault("info a document/plans").output.contains("bytes\t80"))
        #expect(try vault("restore a saved --overwrite").output == "document/plans\tunchanged\n")
        #expect(try vault("read a plans").output == "confidential-1\nconfidential-2\n")
        #expect(try vault("grant a plans b --document").status == 0)
        #expect(try vault("read b plans --owner a").output == "confidential-1\nconfidential-2\n")
        #expect(try vault("restore c saved --key a").error.contains("has only the keys of a document"))
        #expect(try vault("read c plans").error.contains("mesh vault create"))
        #expect(try vault("delete b plans --owner a --document").error.contains("only the owner"))
        #expect(try vault("delete a plans").error.contains("needs --document"))
        #expect(try vault("delete a plans --document").status == 0 && vault("delete a plans --document").status == 1)
        #expect(try vault("read b plans --owner a").status == 1 && vault("list a").output.isEmpty)
        #expect(try vault("create a plans").status == 0 && vault("read a plans").output.isEmpty)
        #expect(try vault("read b plans --owner a").error.contains("access denied"))
        for name in ["b", "c"] { nodes.kill(name) }
        let alone = try nodes.mesh("vault", "backup", "a", "other", "--force")
        #expect(alone.error.contains("too many members are down") && !alone.error.contains("--force"), "\(alone.error)")
        nodes.kill("a")
        #expect(files(containing: "confidential").isEmpty)
    }
}
