import CommandTestKit
import Foundation
import MeshControl
import MeshRuntime
import Testing

@Suite("Recordings", .serialized)
struct RecordingTests {
    /// Runs a workload on three real nodes and passes the folder of their recordings to the closure.
    private func withRecordings(_ body: (String) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let network = try MaelstromNetwork(
            "lin-kv", nodes: 3, options: ["--election-timeout", "300ms", "--record", folder.path])
        let deadline = Date(timeIntervalSinceNow: 20)
        var written = 0
        while written < 20, Date() < deadline {
            let answer = try network.ask(network.names[written % 3], ["type": "write", "key": 1, "value": written])
            if answer?["type"] as? String == "write_ok" { written += 1 }
        }
        #expect(written == 20)
        #expect(network.stop() == [0, 0, 0])
        try body(folder.path)
    }

    @Test("Recordings of real nodes are replayed, checked and debugged; damage is reported and contained")
    func recordings() throws {
        try withRecordings { folder in
            let files = ["n0", "n1", "n2"].map { "\(folder)/\($0).recording" }
            let all = try MeshCommand.run(["replay"] + files)
            #expect(all.status == 0, "\(all.output)\(all.error)")
            #expect(all.output.contains("equal to the recording") && all.output.contains("always raft-safety"))
            // At least one of them was never the leader.
            for file in files {
                let one = try MeshCommand.run(["replay", file])
                #expect(one.status == 0 && one.output.contains("only per-node properties are checked"), "\(one.output)")
                #expect(one.output.contains("+ always raft-durability") && !one.output.contains("line 0"))
            }

            let walk = try MeshCommand.run(["debug"] + files, input: "until leader elected\nnodes\nback 3\nstep 2\n")
            #expect(walk.status == 0 && walk.output.contains("leader"), "\(walk.output)\(walk.error)")

            let page = try MeshCommand.run(["view"] + files + ["-o", "-"])
            #expect(page.status == 0, "\(page.error)")
            #expect(page.output.contains("\"leader\""))
            // Messages go from one recorded node to another, and few end nowhere.
            let arrivals = page.output.split(separator: "\n").count { $0.hasPrefix("[\"r\",") }
            let departures = page.output.split(separator: "\n").count { $0.hasPrefix("[\"m\",") }
            #expect(arrivals > departures / 2, "\(arrivals) of \(departures) messages arrive")
            let seeded = try MeshCommand.run(["view", files[0], "--seed", "7"])
            #expect(seeded.status == 2 && seeded.error.contains("omit --seed 7"))

            let whole = try Data(contentsOf: URL(fileURLWithPath: files[1]))
            try whole.dropLast(7).write(to: URL(fileURLWithPath: files[1]))
            let cut = try MeshCommand.run(["replay"] + files)
            #expect(cut.status == 0 && cut.error.contains("ends in the middle of a frame"), "\(cut.error)")
            try Data("no recording at all".utf8).write(to: URL(fileURLWithPath: files[1]))
            let foreign = try MeshCommand.run(["replay", files[1]])
            #expect(foreign.status == 2 && foreign.error.contains("not a recording"))
            let mixed = try MeshCommand.run(["replay", files[0], "scenarios/raft/transfer.mesh"])
            #expect(mixed.status == 2 && mixed.error.contains("scenarios and recordings together"))
        }
    }

    @Test("A long-running node keeps the last part of its recording, from a start that can be replayed")
    func ring() throws {
        let nodes = try NodeProcesses([])
        let names = ["a", "b", "c"]
        let made = try MeshCommand.run(["init"] + names, folder: nodes.folder)
        try #require(made.status == 0, "\(made.error)")
        for name in names {
            let settings = try FileHandle(forWritingTo: URL(fileURLWithPath: "\(nodes.path(name))/settings"))
            try settings.seekToEnd()
            try settings.write(contentsOf: Data("record \(name).recording\nrecord-limit 1\n".utf8))
            try settings.close()
            try nodes.start(name)
        }
        let put = try MeshCommand.run(["propose", "a", "put", "colour", "blue"], folder: nodes.folder)
        try #require(put.status == 0, "\(put.error)")
        // Messages fill a recording and leave nothing in the log.
        let load = [UInt8](repeating: 7, count: 24 << 10)
        var first = try ControlClient(folder: nodes.path("a"))
        #expect(try first.request("POST", "/messages", load + [7]).status == 413, "what is too long is not called sent")
        let files = names.map { nodes.path($0) + ".recording" }
        let deadline = ContinuousClock.now + .seconds(30)
        while !files.allSatisfy({ FileManager.default.fileExists(atPath: $0 + ".old") }), .now < deadline {
            for name in names {
                var client = try ControlClient(folder: nodes.path(name))
                #expect(try client.request("POST", "/messages", load).status == 200)
            }
        }
        let got = try MeshCommand.run(["propose", "b", "get", "colour"], folder: nodes.folder)
        #expect(got.status == 0 && got.output == "blue", "\(got.output)\(got.error)")
        #expect(names.map { nodes.stop($0) } == [0, 0, 0])
        for file in files.flatMap({ [$0, $0 + ".old"] }) {
            let size = try FileManager.default.attributesOfItem(atPath: file)[.size] as? Int ?? .max
            #expect(size <= 1 << 20)
            let replayResult = try MeshCommand.run(["replay", file])
            #expect(
                replayResult.status == 0 && replayResult.output.contains("equal to the recording"),
                "\(replayResult.output)\(replayResult.error)")
        }
        let walk = try MeshCommand.run(["debug", files[0]], input: "step 5\nnodes\n")
        #expect(walk.status == 0 && walk.output.contains("n"), "\(walk.output)\(walk.error)")
    }

    /// The files of a folder that contain a string.
    private func filesContaining(of text: String, in folder: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: folder).filter { name in
            try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name)")).range(of: Data(text.utf8)) != nil
        }
    }

    @Test("A property that real nodes broke is saved as a bundle: report, trace, diagram and recordings")
    func bundle() throws {
        let nodes = try NodeProcesses([])
        let names = ["a", "b", "c"]
        defer { for name in names { nodes.kill(name) } }
        #expect(try MeshCommand.run(["init"] + names, folder: nodes.folder).status == 0)
        for name in names {
            let settings = try FileHandle(forWritingTo: URL(fileURLWithPath: "\(nodes.path(name))/settings"))
            try settings.seekToEnd()
            try settings.write(contentsOf: Data("record \(name).recording\n".utf8))
            try settings.close()
            try nodes.start(name)
        }
        let put = try MeshCommand.run(["propose", "a", "put", "colour", "ultramarine"], folder: nodes.folder)
        try #require(put.status == 0, "\(put.error)")
        for name in names { nodes.kill(name) }
        // Two folders return to their state before the first start, and the only node that could tell stays down.
        for name in names.dropFirst() {
            try FileManager.default.removeItem(atPath: nodes.path(name) + "/log")
            try Data().write(to: URL(fileURLWithPath: nodes.path(name) + "/new"))
            try nodes.start(name)
        }
        let got = try MeshCommand.run(["propose", "b", "get", "colour"], folder: nodes.folder)
        #expect(got.output != "ultramarine")
        for name in names { nodes.kill(name) }

        let files = names.map { "\($0).recording" }
        let plain = try MeshCommand.run(["replay"] + files, folder: nodes.folder)
        #expect(plain.status == 1 && plain.output.contains(" --out failure"), "\(plain.output)\(plain.error)")
        let kept = try MeshCommand.run(["replay"] + files + ["--out", "failure"], folder: nodes.folder)
        #expect(kept.status == 1 && kept.output.contains("saved in failure"), "\(kept.output)\(kept.error)")
        func content(_ name: String) throws -> String {
            try String(contentsOfFile: nodes.path("failure") + "/" + name, encoding: .utf8)
        }
        let report = try content("report.txt")
        for part in ["Property: ", "Evidence:\n  event ", "recorded in a.recording", "The last events: "] {
            #expect(report.contains(part), "\(part) is missing in:\n\(report)")
        }
        #expect(try filesContaining(of: "ultramarine", in: nodes.path("failure")).contains("run.html"))
        let quiet = try MeshCommand.run(
            ["replay"] + files + ["--without-payloads", "--out", "quiet"], folder: nodes.folder)
        #expect(quiet.status == 1 && quiet.output.contains("saved in quiet"), "\(quiet.output)\(quiet.error)")
        #expect(try filesContaining(of: "ultramarine", in: nodes.path("quiet")) == [])
        #expect(try filesContaining(of: "colour", in: nodes.path("quiet")).contains("run.html"), "keys stay")
        let reproduce = try #require(report.firstMatch(of: /Reproduce: mesh (.+)/)).1
        let command = reproduce.split(separator: " ").map(String.init)
        let digest = try #require(report.firstMatch(of: /Digest ([0-9a-f]{16})/)).1
        for file in files { try FileManager.default.removeItem(atPath: nodes.path(file)) }
        let again = try MeshCommand.run(command, folder: nodes.folder)
        #expect(again.status == 1 && again.output.contains(digest), "\(again.output)\(again.error)")

        let page = try content("run.html")
        #expect(page.contains("[\"v\",\"raft-") && page.contains("[\"end\",\"broken\",\"\(digest)\""))
        #expect(page.contains("[\"s\",3,\"id\",\"n"), "the picture says who its nodes are")
        #expect(try content("trace.jsonl").contains("\"n\":\"n3\""))
        let staticDiagram = try MeshCommand.run(
            ["view"] + command.dropFirst() + ["--svg", "-o", "-"], folder: nodes.folder)
        #expect(
            staticDiagram.status == 0 && staticDiagram.output.contains(">raft-"),
            "\(staticDiagram.output)\(staticDiagram.error)")
        let scenario = try MeshCommand.run(["replay", "scenarios/raft/transfer.mesh", "--out", "failure"])
        #expect(scenario.status == 2 && scenario.error.contains("mesh fuzz FILE --out"))
    }

    @Test("A scenario runs with real processes, and says what it leaves out")
    func real() throws {
        let text = """
            scenario "A leader is killed"
            about "For the tests of the command."
            seed 1
            duration 5s

            cluster
              nodes 3
              run raft
              raft election-timeout 500ms..1s  heartbeat 100ms

            network
              loss 1%

            workload kv
              clients 2  rate 20/s  until 4s

            timeline
              at 2s  crash leader for 1s
              at 3s  clock n1 jump +5s

            expect
              always raft-safety
              always linearizable

            """
        try MeshCommand.withFile(text) { path in
            let result = try MeshCommand.run("replay", path, "--real")
            #expect(result.status == 0, "\(result.output)\(result.error)")
            #expect(result.output.contains(", real run") && result.output.contains("skipped: network loss"))
            #expect(result.output.contains("share the clock"))
        }
        let clocks = text.replacingOccurrences(of: "  at 2s  crash leader for 1s\n", with: "")
        try MeshCommand.withFile(clocks) { path in
            let result = try MeshCommand.run("replay", path, "--real")
            #expect(result.status == 2 && result.error.contains("no line of its timeline applies to real"))
        }
    }
}
