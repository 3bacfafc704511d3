import CommandTestKit
import Foundation
import Testing

@Suite("Byzantine faults of programs", .enabled(if: SystemPython.isInstalled, "Python is missing: install python3"))
struct ByzantineProgramTests {
    private static let bracha = "\(SystemPython.command) Examples/programs/bracha.py"

    private func replay(_ command: String, _ lines: String, duration: String = "3s") throws -> (Int32, String) {
        var found: (Int32, String) = (0, "")
        let cluster = "cluster\n  nodes 4\n  run program \"\(command)\"\n"
        let head = "scenario \"t\"\nformat 2\nseed 1\nduration \(duration)\n" + cluster
        try MeshCommand.withFile(head + lines + "\n") { path in
            let result = try MeshCommand.run(["replay", path])
            found = (result.status, result.output + result.error)
        }
        return found
    }

    /// Replays a program in which the Byzantine node `n4` sends one message to `n1` again and again.
    private func replay(sending message: String, check: String) throws -> (Int32, String) {
        let program = """
            import json, sys
            sent = \(message)
            def tell(**effect): print(json.dumps(effect))
            for line in map(json.loads, sys.stdin):
                if line["input"] == "timer":
                    tell(broken="a Byzantine node may claim anything")
                if line["input"] == "timer" or line.get("node") == "n4":
                    tell(send=sent, to="n1")
                    tell(timer="again", after=20)
                got = line.get("message", sent)
                if got != sent: tell(broken="as expected" if \(check) else "wrong")
                print('{"done":true,"reusable":true}', flush=True)
            """
        var found: (Int32, String) = (0, "")
        try MeshCommand.withFile(program) { path in
            let lines = "timeline\n  at 0s byzantine n4 mutates\nexpect\n  always program-claims"
            found = try replay("\(SystemPython.command) \(path)", lines)
        }
        return found
    }

    @Test(
        "A mutation changes any kind of value slightly",
        arguments: [
            (#"{"type": "t", "v": "\n\"f"}"#, #"got == {"type": "t", "v": "\n\"e"}"#),
            ("[2 ** 64 + 2]", "got == [2 ** 64 + 3]"), ("[2 ** 63 - 1]", "got == [2 ** 63 - 2]"),
            ("[2 ** 2048]", "got == [2 ** 2048 + 1]"), ("[1e-7]", "got == [1.1e-7]"),
            ("[0.25]", "got == [0.24]"), (#"{"a": [{"b": True}]}"#, #"got == {"a": [{"b": False}]}"#),
        ])
    func mutations(message: String, check: String) throws {
        let (status, output) = try replay(sending: message, check: check)
        #expect(status == 1 && output.contains("n1 reports: as expected"), "\(output)")
    }

    @Test(
        "Values that differ slightly do not agree",
        arguments: [
            "str(2 ** 200 + n)", "str(-2 ** 2048 - n)", "'0.' + '3' * 60 + str(n)", "'%de-400' % n", "'%de400' % n",
            "'%de0' % (2 ** 53 + n % 2)", #"json.dumps({'e\u0301': n, '\u00e9': 0})"#,
        ])
    func closeValues(value: String) throws {
        let program = """
            import json, sys
            for line in map(json.loads, sys.stdin):
                if line["input"] == "start":
                    n = int(line["node"][1:])
                    print('{"agree":"x","on":%s}' % (\(value)))
                print('{"done":true}', flush=True)
            """
        try MeshCommand.withFile(program) { path in
            let (status, output) = try replay("\(SystemPython.command) \(path)", "expect\n  always program-agreement")
            #expect(status == 1 && output.contains("program-agreement"), "\(output)")
            #expect(!output.contains("program-contract"), "\(output)")
        }
    }

    @Test(
        "A property is untested if too few nodes stay honest",
        arguments: [
            ("all", "always program-safety"), ("all", "always program-claims"), ("n2..n4", "at end: converged"),
        ])
    func withoutHonestNodes(target: String, expectation: String) throws {
        let lines = """
            workload program
              rate 20/s  mix propose 100%  until 500ms
            timeline
              at 0s byzantine \(target) replays for 1s
            expect
              \(expectation)
            """
        let (status, output) = try replay(Self.bracha, lines)
        #expect(status == 3 && output.contains("were Byzantine at some time"), "\(output)")
    }

    @Test(
        "What a node did before it became Byzantine tests no property",
        arguments: ["program-agreement", "program-convergence", "program-claims"])
    func earlierActivity(property: String) throws {
        let program = """
            import json, sys
            def tell(**effect): print(json.dumps(effect))
            for line in map(json.loads, sys.stdin):
                if line["input"] == "start":
                    tell(declare={"workloads": [], "converges": ["x"]})
                    tell(state={"x": 0})
                if line["input"] == "timer":
                    tell(agree="k", on=1)
                    tell(state={"x": 1})
                    tell(send=1, to="n1")
                if line["input"] == "timer" or line.get("node") == "n4": tell(timer="t", after=100)
                print('{"done":true}', flush=True)
            """
        try MeshCommand.withFile(program) { path in
            let lines = "timeline\n  at 500ms byzantine n4 replays for 2s\nexpect\n  always \(property)"
            let (status, output) = try replay("\(SystemPython.command) \(path)", lines)
            #expect(status == 3 && output.contains("\(property): not tested"), "\(output)")
        }
    }

    @Test(
        "Honest nodes must settle while a fault lasts, and two of them must be healthy",
        arguments: [
            ("byzantine n4 replays", 1), ("byzantine n4 replays\n  at 0s slow n4 by 2x", 1),
            ("byzantine n4 replays for 1s", 0), ("byzantine n4 replays for 1s\n  at 0s slow n1..n2 by 2x", 3),
            ("byzantine n4 replays\n  at 0s partition {n1, n4} | {n2, n3}", 3),
            ("byzantine n4 replays for 1s\n  at 0s partition {n1, n4} | {n2, n3}", 3),
        ] as [(String, Int32)])
    func settling(faults: String, expected: Int32) throws {
        // A node is calm after 3 s without an outdated message.
        let program = """
            import json, sys
            def tell(**effect): print(json.dumps(effect))
            for line in map(json.loads, sys.stdin):
                if line["input"] == "start":
                    tell(declare={"workloads": [], "eventually": ["calm"]})
                    tell(state={"calm": False})
                    tell(timer="calm", after=3000)
                    sent = seen = 0
                if line.get("node") == "n4" or line.get("timer") == "send":
                    sent += 1
                    tell(send=sent, to="n1")
                    tell(timer="send", after=100)
                if line.get("timer") == "calm": tell(state={"calm": True})
                if line["input"] == "message":
                    if line["message"] < seen: tell(timer="calm", after=3000)
                    seen = max(seen, line["message"])
                if not all(state["calm"] for state in line.get("states", {}).values()): tell(broken="not calm")
                print('{"done":true}', flush=True)
            """
        try MeshCommand.withFile(program) { path in
            let lines = "timeline\n  at 0s \(faults)\nexpect\n  always program-convergence"
            let (status, output) = try replay("\(SystemPython.command) \(path)", lines, duration: "5s")
            #expect(status == expected, "\(output)")
        }
    }

    @Test(
        "The faults of a link apply to a twin's messages",
        arguments: [
            ("clog n4 -> n3", "== 0"), ("clog n4 -> n3 for 2s", ">= 28"), ("duplicate 100% on n4 -> n3", ">= 56"),
            ("bandwidth 20B/s on n4 -> n3", "<= 9"), ("loss 100% on n4 -> n3", "== 0"),
        ])
    func twinLinks(fault: String, count: String) throws {
        let program = """
            import json, sys
            def tell(**effect): print(json.dumps(effect))
            for line in map(json.loads, sys.stdin):
                if line["input"] == "start": got = 0
                if line["input"] == "message": got += 1
                if line["input"] == "timer": tell(send={"type": "ping"}, to="n3")
                if line["input"] == "timer" or line.get("node") == "n4": tell(timer="t", after=100)
                tell(state={"got": got})
                print('{"done":true}', flush=True)
            """
        let lines = """
            timeline
              at 0s byzantine n4 twins
              at 0s partition {n1, n4} | {n2, n3}
              at 0s \(fault)
            expect
              at end: n3 state.got \(count)
            """
        try MeshCommand.withFile(program) { path in
            let (status, output) = try replay("\(SystemPython.command) \(path)", lines)
            #expect(status != 1 && !output.contains("no effect: at 0s \(fault)"), "\(output)")
            #expect(output.contains("+ at end"), "\(output)")
        }
    }

    @Test("Shrinking keeps the clients away from a Byzantine node")
    func shrinkingKeepsClients() throws {
        // A call fails if n4 mutates its message to n1, which takes fewer events if the client calls n4 itself.
        let program = """
            import json, sys
            def tell(**effect): print(json.dumps(effect))
            for line in map(json.loads, sys.stdin):
                if line["input"] == "start": node = line["node"]
                if "id" in line: tell(send=17 if node == "n4" else 0, to="n1" if node == "n4" else "n4")
                got = line.get("message", 7)
                if node == "n4" and got == 0: tell(send=7, to="n1")
                if node == "n1" and got not in (7, 17): tell(broken="mutated" if got in (6, 8) else "n4 was called")
                print('{"done":true,"reusable":true}', flush=True)
            """
        try MeshCommand.withFile(program) { path in
            let scenario = """
                scenario "t"
                format 2
                duration 1s
                cluster
                  nodes 4
                  run program "\(SystemPython.command) \(path)"
                workload kv
                  clients 64  rate 50/s  on n1..n3
                timeline
                  at 0s byzantine n4 mutates
                expect
                  always program-claims
                """
            try MeshCommand.withFile(scenario) { file in
                #expect(
                    try MeshCommand.run(["shrink", file, "--seed", "7", "--budget", "80", "-o", file + "2"]).status == 0
                )
                let result = try MeshCommand.run(["replay", file + "2"])
                #expect(result.output.contains("n1 reports: mutated"), "\(result.output)\(result.error)")
            }
        }
    }

    @Test("A message with nothing to mutate is reported in the terms of JSON")
    func immutable() throws {
        let (status, output) = try replay(sending: #"{"type": "t"}"#, check: "False")
        #expect(status == 3 && output.contains("a number, a Boolean or a string"), "\(output)")
    }

    @Test("A Byzantine node breaks a reliable broadcast only with small quorums", arguments: ["", " --small-quorums"])
    func broadcast(option: String) throws {
        let lines = """
            workload program
              rate 20/s  mix propose 100%  on n4  until 1s
            timeline
              at 0s byzantine n4 twins
              at 0s byzantine n4 mutates
              at 0s partition {n1, n4} | rest for 2s
            expect
              always program-agreement
            """
        let (status, output) = try replay(Self.bracha + option, lines)
        #expect(status == (option.isEmpty ? 0 : 1), "\(output)")
    }

    @Test("Generated clients avoid Byzantine nodes only if their replies are checked", arguments: [true, false])
    func clients(areChecked: Bool) throws {
        let workload = areChecked ? "adding" : "proposing"
        let result = try MeshCommand.run(
            ["fuzz", "--program", Self.bracha, "--workload", workload, "--byzantine", "--effective"])
        #expect(result.status == 0 && result.output.contains("on all but") == areChecked, "\(result.output)")
    }

    @Test("A twin that exits violates the contract")
    func twinExits() throws {
        let program = """
            import json, sys
            for line in map(json.loads, sys.stdin):
                if line.get("disk"): sys.exit(1)
                print('{"save":1}\\n{"done":true}', flush=True)
            """
        try MeshCommand.withFile(program) { path in
            let lines = "timeline\n  at 1s byzantine n4 twins\nexpect\n  always program-contract"
            let (status, output) = try replay("\(SystemPython.command) \(path)", lines)
            #expect(status == 5 && output.contains("the twin of n4"), "\(output)")
        }
    }

    @Test("Real processes give no verdict on a scenario with a Byzantine node")
    func real() throws {
        let result = try MeshCommand.run("replay", "scenarios/raft/twins.mesh", "--real")
        #expect(result.status == 3 && result.output.contains("no Byzantine mode"), "\(result.output)")
    }
}
