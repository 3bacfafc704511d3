import CommandTestKit
import Foundation
import Testing

@Suite("What a stepped program declares", .enabled(if: SystemPython.isInstalled, "Python is missing: install python3"))
struct ProgramDeclarationTests {
    /// A node that floods the values of its operations; it is correct unless `bug` says otherwise.
    private static let program = """
        import json, sys
        def tell(**effect): print(json.dumps(effect))
        for line in map(json.loads, sys.stdin):
            kind = line["input"]
            if kind == "start":
                if declaration is not None: tell(declare=declaration)
                peers = [node for node in line["nodes"] if node != line["node"]]
                values, store, held, last = [], {}, False, {}
            elif kind == "check" and line["property"] == "spread":
                if len({str(state["values"]) for state in line["states"].values()}) > 1: tell(broken="uneven")
            elif kind == "check":
                if sum(state["held"] for state in line["states"].values()) > 1: tell(broken='"two" owners')
            elif kind == "message" and "ask" in line["message"]:
                tell(answer=line["message"]["ask"], value="always the same")
            elif kind == "message":
                value = line["message"]["value"]
                if value <= last.get(line["from"], 0): tell(broken="out of order")
                last[line["from"]] = value
                if bug == "late": tell(timer=str(value), after=6000)
                elif bug != "deaf": values.append(value)
            elif kind == "timer":
                values.append(int(line["timer"]))
            elif line["body"]["type"] == "txn":
                steps = line["body"]["txn"]
                for step in steps:
                    if step[0] == "append": store.setdefault(step[1], []).append(step[2])
                    else: step[2] = list(store.get(step[1], []))
                tell(answer=line["id"], body={"type": "txn_ok", "txn": steps})
            elif line["body"]["type"] in ("acquire", "release"):
                wanted = line["body"]["type"] == "acquire"
                tell(answer=line["id"], refused=held == wanted)
                held = wanted
            elif line["body"]["type"] == "generate":
                tell(send={"ask": line["id"]}, to=peers[0])
            elif "expected" in line["body"]:
                tell(answer=line["id"], refused=True)
            elif line["body"]["type"] == "write":
                store[line["body"]["key"]] = line["body"]["value"]
                tell(answer=line["id"])
            elif line["body"]["type"] == "read" and "key" in line["body"]:
                tell(answer=line["id"], value=store.get(line["body"]["key"]))
            elif line["body"]["type"] == "read":
                tell(answer=line["id"], value=values)
            else:
                values.append(line["body"].get("value") or line["body"]["element"])
                for peer in peers: tell(send={"value": values[-1]}, to=peer)
                tell(answer=line["id"])
            tell(state={"values": sorted(values), "held": int(held), "peers": peers})
            print('{"done":true,"reusable":true}', flush=True)
        """

    private func withProgram(_ declaration: String, _ bug: String = "", _ body: (String) throws -> Void) throws {
        try MeshCommand.withFile("declaration, bug = \(declaration), '\(bug)'\n" + Self.program) {
            try body("\(SystemPython.command) \($0)")
        }
    }

    private func run(
        _ words: [String], _ declaration: String, bug: String = "", nodes: Int = 2, _ lines: String, status: Int32,
        _ text: String
    ) throws {
        try withProgram(declaration, bug) { command in
            let head = "scenario \"t\"\nformat 2\nseed 1\nduration 5s\ncluster\n  nodes \(nodes)\n"
            try MeshCommand.withFile(head + "  run program \"\(command)\"\n" + lines + "\n") { path in
                let result = try MeshCommand.run(words + [path])
                let output = result.output + result.error
                #expect(result.status == status && output.contains(text), "\(output)")
            }
        }
    }

    private static let converging = #"{"workloads": {"w": {"operations": ["add"]}}, "converges": ["values"]}"#

    private static let eventual = #"{"workloads": {"w": {"operations": ["add"]}}, "eventually": ["spread"]}"#

    @Test(
        "Nodes converge on the declared values, in the time that they declare",
        arguments: [
            (
                converging, "", "always program-convergence\n  at end: converged\n  at end: all same state.values", 0,
                "held"
            ),
            (converging, "deaf", "always program-convergence", 1, "state.values is \"["),
            (converging, "deaf", "at end: converged", 1, "state.values is \"["),
            (converging, "deaf", "at end: n1 state.values == n2 state.values", 1, "n2 has state.values"),
            (converging, "late", "always program-convergence", 0, "held"),
            (converging, "late", "at end: converged", 1, "state.values is"),
            (converging + #" | {"settles": 4000}"#, "late", "always program-convergence", 1, "state.values is"),
            (
                converging + #" | {"converges": ["vales"]}"#, "", "always program-convergence", 3,
                "no node has state.vales"
            ),
            (converging + #" | {"converges": ["held"]}"#, "", "always program-convergence", 3, "never changed"),
            (eventual, "", "always program-convergence", 0, "held"),
            (eventual, "late", "always program-convergence", 0, "held"),
            (eventual, "deaf", "always program-convergence", 1, "spread does not hold"),
            (converging, "", "at end: all same state.vales", 3, "no node has state.vales"),
        ] as [(String, String, String, Int32, String)])
    func convergence(declaration: String, bug: String, expectation: String, status: Int32, text: String) throws {
        try run(
            ["replay"], declaration, bug: bug, "workload program until 1s\nexpect\n  \(expectation)", status: status,
            text)
    }

    @Test(
        "Own operations are checked against a model, and the states of all nodes against invariants",
        arguments: [
            ("None", "", 2, "mix add 50% read 50% model set", 0, "held"),
            ("None", "deaf", 2, "mix add 50% read 50% model set-full", 1, "lost"),
            (#"{"workloads": {"w": {"model": "mutex"}}}"#, "", 1, "", 0, "held"),
            (#"{"workloads": {"w": {"model": "mutex"}}}"#, "", 2, "", 1, "acquire"),
            ("None", "", 1, "mix release 100% model mutex", 3, "no operation succeeded"),
            ("None", "", 2, "mix edit 100%", 3, "have no model"),
            ("None", "", 2, "mix add 100% model mutx", 2, "is no model"),
            ("None", "", 2, "mix txn-list-append 100% consistency strong", 2, "strong"),
            (#"{"workloads": {"w": {"model": "cas-register"}}}"#, "", 1, "", 3, "no cas succeeded"),
            (#"{"workloads": {"w": {"model": "unique-ids"}}}"#, "", 2, "", 1, "always the same"),
            (#"{"workloads": ["g-set"]}"#, "", 2, "", 0, "held"),
            (#"{"workloads": []}"#, "", 2, "", 5, "declares no workload"),
            (converging, "", 2, "mix ad 100%", 5, "declares no operation ad"),
            (
                #"{"invariants": ["one-owner"]}"#, "", 2, "mix acquire 100%", 1,
                "one-owner does not hold: \"'two' owners\""
            ),
        ] as [(String, String, Int, String, Int32, String)])
    func models(declaration: String, bug: String, nodes: Int, settings: String, status: Int32, text: String) throws {
        let lines = "workload program\n  rate 40/s until 1s \(settings)\nexpect\n  always program-workload"
        try run(["replay"], declaration, bug: bug, nodes: nodes, lines, status: status, text)
    }

    @Test(
        "A declaration that makes no sense violates the contract",
        arguments: [
            (#"{"converge": True}"#, "the members are"), (#"{"links": "tcp"}"#, "it takes \"ordered\""),
            (#"{"workloads": ["edit"]}"#, "neither \"operations\""),
            (#"{"workloads": {"w": {"operations": {"add": 0}}}}"#, "the weight 0"),
        ])
    func malformed(declaration: String, text: String) throws { try run(["replay"], declaration, "", status: 5, text) }

    @Test("The shrinker removes single operations")
    func shrinking() throws {
        let result = try MeshCommand.run(
            ["shrink", "Examples/programs/tags.mesh", "--seed", "1"], environment: SystemPython.environment)
        #expect(result.output.contains("\n  only ") && result.error.contains("2 operations left"), "\(result.output)")
    }

    @Test("Generated scenarios have the declared clients, properties and links")
    func generated() throws {
        for isOrdered in [false, true] {
            try withProgram(Self.converging + (isOrdered ? #" | {"links": "ordered"}"# : "")) { command in
                let text = try (1...3).map {
                    try MeshCommand.run("fuzz", "--program", command, "--seeds", "\($0)", "--effective").output
                }.joined()
                #expect(text.contains("mix w 100%") && text.contains("always program-convergence"), "\(text)")
                #expect(!text.contains("linearizable"))
                #expect((text.contains("duplicate") || text.contains("reorder")) != isOrdered, "\(text)")
            }
        }
        try withProgram("None") { command in
            let options = ["fuzz", "--program", command, "--effective", "--workload"]
            let chosen = try MeshCommand.run(options + ["txn-list-append", "--consistency", "serializable"]).output
            #expect(chosen.contains("mix txn-list-append 100%  consistency serializable"), "\(chosen)")
            #expect(try MeshCommand.run(options + ["edit"]).status == 2)
        }
    }

    @Test("Generated scenarios find that a program never repairs the loss of its last operation")
    func lastOperation() throws {
        // Each message carries all values, so any later one makes up for a lost one.
        let program = """
            import json, sys
            def tell(**effect): print(json.dumps(effect))
            for line in map(json.loads, sys.stdin):
                if line["input"] == "start":
                    tell(declare=\(Self.converging))
                    values, nodes = set(line["disk"]), line["nodes"]
                new = {line["body"]["value"]} if line["input"] == "call" else set(line.get("message", [])) - values
                for value in sorted(new): tell(append=value)
                values |= new
                for node in nodes if new or line["input"] == "start" else []: tell(send=sorted(values), to=node)
                tell(state={"values": len(values)})
                print('{"done":true,"reusable":true}', flush=True)
            """
        try MeshCommand.withFile(program) { path in
            let options = "--seeds 5+8 --until-failure --explore once --shrink-budget 0 --jobs 1".split(separator: " ")
            let result = try MeshCommand.run(
                ["fuzz", "--program", "\(SystemPython.command) \(path)"] + options.map(String.init))
            #expect(result.status == 1 && result.output.contains("state.values is"), "\(result.output)")
        }
    }

    @Test("Even a short campaign does not pass with a declared property that it never tested")
    func untested() throws {
        try withProgram(#"{"workloads": [], "converges": ["vales"]}"#) { command in
            let result = try MeshCommand.run("fuzz", "--program", command, "--seeds", "1+1", "--explore", "once")
            #expect(result.status == 3 && result.output.contains("no node has state.vales"), "\(result.output)")
        }
    }

    @Test("A scenario file keeps its own program")
    func programOption() throws {
        try run(
            ["fuzz", "--program", "absent", "--seeds", "1+1", "--explore", "once"], Self.converging,
            "workload program until 1s\nexpect\n  always program-convergence", status: 0, "--program is ignored")
    }

    @Test(
        "Nodes that share a process keep their own state, and survive the failure of another run",
        arguments: [
            ("own", "check", 0, "right"), ("common", "check", 4, "keep no state"),
            ("exits", "fuzz", 5, "3 broken in 1 way"),
        ]
            as [(String, String, Int32, String)])
    func sharing(mode: String, command: String, status: Int32, text: String) throws {
        let program = """
            import json, sys
            counts = {}
            for line in map(json.loads, sys.stdin):
                number = 0 if "common" in sys.argv else line.get("instance", 0)
                if line["input"] == "start":
                    counts[number] = 0
                    print('{"declare":{"workloads":{"w":{"operations":["add"]}}}}')
                counts[number] += 1
                if counts[number] == 20 and "exits" in sys.argv: sys.exit("oops")
                print(json.dumps({"note": counts[number]}))
                print('{"done":true,"shared":true}', flush=True)
            """
        try MeshCommand.withFile(program) { path in
            let options = command == "fuzz" ? ["--seeds", "1+3", "--shrink-budget", "5"] : []
            let result = try MeshCommand.run(
                [command, "--program", "\(SystemPython.command) \(path) \(mode)"] + options)
            #expect(result.status == status && result.output.contains(text), "\(result.output)\(result.error)")
        }
    }

    @Test("The check of a program finds that its nodes do not converge")
    func check() throws {
        let result = try MeshCommand.run("check", "--program", "\(SystemPython.command) Examples/programs/tags.py")
        #expect(result.status == 1 && result.output.contains("state.tags is"), "\(result.output)")
    }
}
