import CommandTestKit
import Foundation
import Testing

/// A temporary folder with a program named `node`, in which `mesh` runs.
private final class TestFolder {
    let url = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")

    init(program: String) throws {
        try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
        try FileManager.default.writeExecutable(program, to: url.appendingPathComponent("node"))
    }

    /// A node that serves every workload from its own memory and replicates nothing.
    ///
    /// - Parameter change: Python that runs before each reply `r` to the body `b` of the message `m` is sent.
    convenience init(change: String = "pass") throws {
        try self.init(
            program: """
                #!\(SystemPython.command)
                import json, os, select, sys
                def send(dest, **body): print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)
                store, values, logs, committed = {}, [], {}, {}
                def serve(kind):
                    if kind == "echo": return {"echo": b["echo"]}
                    if kind == "generate": return {"id": [me, count]}
                    if kind == "add": values.append(b.get("element", b.get("delta")))
                    if kind == "read" and "key" not in b: return {"value": sum(values) if sys.argv[1:] else values}
                    if kind in ("read", "cas") and b["key"] not in store: return {"type": "error", "code": 20}
                    if kind == "read": return {"value": store[b["key"]]}
                    if kind == "cas" and store[b["key"]] != b["from"]: return {"type": "error", "code": 22}
                    if kind in ("write", "cas"): store[b["key"]] = b.get("to", b.get("value"))
                    if kind == "commit_offsets": committed.update(b["offsets"])
                    if kind == "list_committed_offsets": return {"offsets": committed}
                    if kind == "send":
                        logs.setdefault(b["key"], []).append(b["msg"])
                        return {"offset": len(logs[b["key"]]) - 1}
                    if kind == "poll":
                        return {"msgs": {k: list(enumerate(logs.get(k, [])))[o:][:3] for k, o in b["offsets"].items()}}
                    for step in b.get("txn", []):
                        if step[0] == "r": step[2] = store.get(step[1])
                        else: store[step[1]] = step[2] if step[0] == "w" else store.get(step[1], []) + [step[2]]
                    return {"txn": b["txn"]} if kind == "txn" else {}
                for count, line in enumerate(sys.stdin):
                    m = json.loads(line)
                    b, me, kind = m["body"], m["dest"], m["body"]["type"]
                    r = {"type": kind + "_ok", "in_reply_to": b.get("msg_id"), **serve(kind)}
                    \(change.replacing("\n", with: "\n    "))
                    send(m["src"], **r)

                """)
    }

    deinit { try? FileManager.default.removeItem(at: url) }

    func run(_ line: String) throws -> MeshCommand.Result {
        try MeshCommand.run(line.split(separator: " ").map(String.init), folder: url)
    }

    /// Runs a short test, with these options in the place of the usual ones.
    func test(_ line: String) throws -> MeshCommand.Result {
        let usual = [("--time-limit", "1"), ("--recovery", "0"), ("--rate", "200"), ("--seed", "1")]
        return try run("test --bin ./node " + usual.map { line.contains($0) ? "" : "\($0) \($1) " }.joined() + line)
    }

    /// Replays a scenario in which the program is the only node.
    func replay(duration: String, _ lines: String, _ options: String = "") throws -> MeshCommand.Result {
        let head = "scenario \"t\"\nformat 2\nduration \(duration)\ncluster\n  nodes 1\n  run program \"./node\"\n"
        try Data((head + lines + "\n").utf8).write(to: url.appendingPathComponent("test.mesh"))
        return try run("replay test.mesh " + options)
    }

    func text(_ name: String) throws -> String { try String(contentsOfFile: url.path + "/" + name, encoding: .utf8) }
}

extension MeshCommand.Result {
    fileprivate func expect(_ expected: Int32, _ texts: String..., at location: SourceLocation = #_sourceLocation) {
        #expect(status == expected, "\(output)\(error)", sourceLocation: location)
        for text in texts { #expect((output + error).contains(text), "\(output)\(error)", sourceLocation: location) }
    }
}

@Suite("mesh test", .serialized, .enabled(if: SystemPython.isInstalled, "Python is missing: install python3"))
struct MaelstromProgramTests {
    private static let hasVirtualTime: Bool =
        ProcessInfo.processInfo.environment["MESH_REAL_TIME"] != "1"
        && (try? MeshCommand.run("run", "--", "true"))?.status == 0

    @Test(
        "The nodes of mesh maelstrom pass the tests of their workloads",
        arguments: ["echo", "unique-ids", "broadcast", "pn-counter", "lin-kv"])
    func own(workload: String) throws {
        let folder = try TestFolder(program: "#!/bin/sh\nexec \(MeshCommand.executable.path) maelstrom \(workload)\n")
        let options = "--node-count 3 --concurrency 4n --latency 2 --nemesis partition --rate 50 --recovery 3"
        try folder.test("-w \(workload) --time-limit \(workload == "lin-kv" ? 4 : 1) \(options)")
            .expect(0, "healed", "messages per operation")
    }

    @Test(
        "Nodes that tell each other nothing are right alone and wrong together, and the saved histories agree",
        arguments: [
            ("-w g-set", "lost"), ("-w pn-counter sum", "pn-counter"), ("-w lin-kv", "linearizable"),
            ("-w txn-list-append", "strict-serializable"), ("-w txn-rw-register", "strict-serializable"),
            ("-w kafka", "offset"),
        ])
    func wrong(workload: String, text: String) throws {
        let folder = try TestFolder()
        for (nodes, status) in [(1, Int32(0)), (2, 1)] {
            let result = try folder.test("\(workload) --node-count \(nodes) --concurrency 4 --out out")
            result.expect(status, status == 0 ? "held" : text)
            #expect(try folder.text("out/results.edn").hasSuffix(":valid? \(status == 0)}\n"))
            for file in ["history.edn", "history.jsonl"] { try folder.run("history check out/\(file)").expect(status) }
        }
    }

    @Test(
        "Typical mistakes get their verdicts",
        arguments: [
            ("-w unique-ids --concurrency 2", "r['id'] = b['msg_id']", 1, "duplicate"),
            ("-w unique-ids --nemesis crash --time-limit 2", "pass", 1, "duplicate"),
            ("-w echo", "r['echo'] = 'other'", 1, "other"),
            ("-w kafka", "logs.get(b.get('key'), []).append(b.get('msg'))", 1, "offset"),
            ("-w kafka", "if kind == 'poll': r['msgs'] = None", 1, "lost"),
            (
                "-w lin-kv", "if r.get('code') == 22: store[b['key']] = b['to']; r['type'] = 'cas_ok'; del r['code']",
                1, "cas"
            ),
            ("-w lin-kv", "if kind == 'write' and b['value'] % 3 == 0: r.update(type='error', code=500)", 0, "held"),
            ("-w lin-kv", "if kind == 'write' and b['value'] % 3 == 0: r.update(type='error', code=14)", 1, "read"),
            ("-w lin-kv", "if kind == 'cas' and r.get('code') == 20: r['type'] = 'cas_ok'; del r['code']", 1, "cas"),
            ("-w kafka", "committed.clear()", 0, "nothing shows that commits are kept"),
            ("-w lin-kv", "if kind == 'cas': r.update(type='error', code=13)", 3, "cas"),
            ("-w g-set", "if kind == 'read': r.update(type='error', code=11)", 3, "the final read failed at n0"),
            ("-w kafka", "if kind == 'poll': r.update(type='error', code=11)", 3, "the final read failed at n0"),
            ("-w g-set", "r['extra'] = 1", 3, "does not define, such as \"extra\""),
            ("-w unique-ids", "if count > 20: r.update(type='error', code=11)", 3, "no generate succeeded within"),
            (
                "-w txn-list-append",
                "if count == 30: serve = lambda kind, old=serve: "
                    + "old(kind) if all(s[0] == 'r' for s in b['txn']) else dict(type='error', code=14)", 3, "succeeded"
            ),
            ("-w echo --rate 0", "pass", 3, "no request was sent"),
            ("-w echo", "if count == 2: r.update(type='error', code=11)", 1, "availability"),
            ("-w unique-ids --availability total", "if count == 2: r.update(type='error', code=11)", 1, "availability"),
            ("-w echo --rate 1000", "select.select([], [], [], 0.02)", 0, "instead of 1000"),
            ("-w unique-ids", "if count: r['type'] = kind", 5, "must have the type \"generate_ok\""),
            ("-w g-counter sum", "if kind == 'read': r['value'] = '7'", 5, "an integer"),
            ("-w echo", "r.pop('echo', None)", 5, "lacks \"echo\""),
            ("-w echo", "r['type'] = 'error'", 5, "instead of \"init_ok\""),
            ("-w echo", "if count: me = None", 5, "\"src\" is null"),
            ("-w echo", "if count: m['src'] = 'c99'", 5, "\"c99\", which does not exist"),
            ("-w echo", "print('hello')", 5, "no JSON object: \"hello\""),
            ("-w echo", "sys.exit('oops')", 5, "its standard error: oops"),
        ] as [(String, String, Int32, String)])
    func mistakes(options: String, change: String, status: Int32, text: String) throws {
        try TestFolder(change: change).test("--node-count 1 \(options)").expect(status, text)
    }

    @Test(
        "No workload takes a result that is wrapped in a copy of its reply",
        arguments: ["echo", "g-set", "g-counter sum", "lin-kv", "txn-list-append", "txn-rw-register", "kafka"])
    func wrapped(workload: String) throws {
        let folder = try TestFolder(
            change: "r.update({name: dict(r) for name in r.keys() - {'type', 'in_reply_to', 'code'}})")
        let result = try folder.test("-w \(workload) --node-count 1 --time-limit 0.3 --out out")
        #expect([1, 5].contains(result.status), "\(result.output)\(result.error)")
        guard result.status == 1 else { return }
        for file in ["history.edn", "history.jsonl"] { try folder.run("history check out/\(file)").expect(1) }
    }

    @Test(
        "A scenario is as strict about replies as a test",
        arguments: [
            ("kv mix put 50% get 50%", "if kind == 'write': r['type'] = 'read_ok'", 5),
            ("kv mix put 50% get 50%", "if kind == 'read': r.pop('value', None)", 5),
            ("program mix echo 100%", "if kind == 'echo': del r['type']", 5),
            ("program mix echo 100%", "if kind == 'echo': r['echo'] = b", 1),
            ("program mix g-set 100%", "if kind == 'read': r.update(messages=values, value=[])", 1),
        ] as [(String, String, Int32)])
    func strictScenarios(workload: String, change: String, status: Int32) throws {
        let folder = try TestFolder(change: change)
        let property = workload.hasPrefix("kv") ? "linearizable" : "program-workload"
        let lines = "workload \(workload) rate 40/s until 500ms\nexpect always \(property)"
        try folder.replay(duration: "4s", lines).expect(status)
    }

    @Test(
        "Requests that get no reply without a fault prevent a pass, unless the user allows for them",
        arguments: [
            ("me == 'n2'", "--node-count 3", 3, "n2 did not reply to its last"),
            ("count % 2", "--node-count 1 --concurrency 20", 3, "although the test had no fault"),
            ("count == 5", "--node-count 1 --concurrency 4", 0, "note: 1 of "),
            ("count % 2", "--node-count 1 --concurrency 20 --availability 0.1", 0, "got no reply in time"),
        ] as [(String, String, Int32, String)])
    func missingReplies(condition: String, options: String, status: Int32, text: String) throws {
        let folder = try TestFolder(change: "if kind != 'init' and \(condition): continue")
        try folder.test("-w unique-ids \(options)").expect(status, text)
    }

    @Test("The clients of a scenario continue after its final reads")
    func recovery() throws {
        let lines = """
            workload program mix g-set 100% clients 1 rate 20/s until 1s
            expect
              always program-workload
              always cluster-recovers
            """
        try TestFolder().replay(duration: "4500ms", lines).expect(0, "+ always cluster-recovers")
    }

    @Test("Every test and every run starts without the files of another, and keeps its own across restarts")
    func files() throws {
        let folder = try TestFolder(
            change: """
                places = [".", os.environ["MESH_FOLDER"], os.environ["TMPDIR"]]
                if kind == "init":
                    open("../" + os.path.basename(os.getcwd()) + "/node").close()
                    disks = [open(place + "/sent", "a+") for place in places]
                if kind == "generate":
                    for disk in disks: disk.seek(0)
                    counts = {len(disk.read()) for disk in disks}
                    r["id"] = max(counts)
                    for disk in disks: print(end=".", file=disk, flush=True)
                    # A crash can come between the writes.
                    if max(counts) - min(counts) > 5: sys.exit("a folder was lost")
                    if max(counts) > 0 and b["msg_id"] == 1: sys.exit("a file was left over")
                """)
        try folder.test("-w unique-ids --node-count 1 --nemesis kill --test-count 2 --out out").expect(0, "restarted")
        #expect(try !folder.text("out/node-files/sent").isEmpty)
        let lines = """
            seeds 1..4
            workload program mix unique-ids 100% clients 1 rate 20/s until 1500ms
            timeline
              at 700ms  crash n1 for 100ms
            expect always program-workload
            """
        try folder.replay(duration: "5s", lines, "--jobs 4").expect(0)
        #expect(!FileManager.default.fileExists(atPath: folder.url.path + "/sent"))
    }

    @Test("The report names nodes without requests, and errors say where results are and why they cannot be")
    func advice() throws {
        let folder = try TestFolder()
        try folder.test("-w lin-kv --node-count 3 --concurrency 1 --out out").expect(0, "n1, n2 got no request")
        try folder.test("-w echo --out out/results.edn/new").expect(2, "out/results.edn is a file")
        try folder.run("serve").expect(2, "store/latest/index.html")
    }

    @Test("The defaults and the results are Maelstrom's")
    func results() throws {
        let folder = try TestFolder(change: "if not count: print(line, file=sys.stderr)")
        try folder.test("--nemesis partition").expect(1, "lin-kv, 5 nodes", "  cas: ", "results in store/lin-kv/")
        #expect(try folder.text("store/latest/node-logs/n5.log").contains(#"["n1","n2","n3","n4","n5"]"#))
        #expect(try folder.text("store/latest/history.edn").contains(":f :start-partition"))
        for name in ["latency-raw.svg", "latency-quantiles.svg", "rate.svg"] {
            #expect(try folder.text("store/latest/\(name)").contains("<title>read "))
            #expect(try folder.text("store/latest/index.html").contains(name))
        }
        let twice = try folder.test("-w echo -n a --node b -n c --test-count 2 --time-limit 0.2 --log-net-recv --json")
        twice.expect(0, #""nodes":3,"seed":1"#, #""nodes":3,"seed":2"#, #"recv {"id":0,"src":"c0","dest":"b""#)
        for line in ["--nodes n1,n1", "--nodes ../n", "--nodes c1", "--key-count 0", "--consistency-models none"] {
            try folder.test(line).expect(2)
        }
    }

    @Test(
        "The saved scenario has the verdict of its test",
        arguments: [
            ("-w lin-kv --nodes a --nemesis pause", "pass", 0, "+ always maelstrom-workload"),
            ("-w g-set --nemesis partition,crash --latency 5 --latency-dist uniform --p-loss 0.1", "pass", 1, "lost"),
            ("-w lin-kv --node-count 1", "if kind == 'cas': r.update(type='error', code=13)", 3, "no cas succeeded"),
            ("-w echo --latency 1 --latency-dist exponential", "r.pop('echo', None)", 5, "lacks \"echo\""),
        ] as [(String, String, Int32, String)])
    func savedScenario(options: String, change: String, status: Int32, text: String) throws {
        let folder = try TestFolder(change: change)
        try folder.test("\(options) --out out").expect(status)
        try folder.run("replay out/scenario.mesh").expect(status, text)
    }

    @Test("The faults wait for programs that are slow to start")
    func lateStart() throws {
        let folder = try TestFolder(
            change: """
                if not count: select.select([], [], [], 2)
                if kind == "hello": continue
                if kind == "echo": send("n0" if me == "n1" else "n1", type="hello")
                """)
        try folder.test("-w echo --node-count 2 --nemesis partition").expect(0, " lost\n")
    }

    @Test("In a replay, the seed determines the run", .enabled(if: hasVirtualTime))
    func determinism() throws {
        let folder = try TestFolder()
        try folder.test("-w echo --node-count 2 --nemesis kill --rate 20 --out out").expect(0)
        try folder.run("replay out/scenario.mesh --verify").expect(0)
    }

    @Test(
        "In a replay, nodes differ in their process ids and start times, as real processes do",
        arguments: ["os.getpid()", "start"])
    func distinctNodes(value: String) throws {
        let folder = try TestFolder(
            change: """
                if not count: start = __import__("time").time_ns() // 1000
                else: r["id"] = [\(value), count]
                """)
        try folder.test("-w unique-ids --node-count 3 --out out").expect(0)
        try folder.run("replay out/scenario.mesh").expect(0)
    }

    @Test("A test runs its programs as real processes of this machine")
    func realProcesses() throws {
        // A virtual host would not see this process.
        let folder = try TestFolder(change: "os.kill(\(getpid()), 0)")
        try folder.test("-w echo --node-count 1 --time-limit 0.2").expect(0)
    }

    @Test("A node gets nothing before its init_ok, and its log is complete across restarts")
    func restarts() throws {
        let folder = try TestFolder(
            change: """
                if kind == "init":
                    print("started", "." * 20000, file=sys.stderr)
                    if select.select([0], [], [], 0.1)[0]: sys.exit("early message")
                    peers = b["node_ids"]
                if kind == "hello": continue
                for peer in peers: send(peer, type="hello")
                """)
        let result = try folder.test("-w echo --node-count 2 --nemesis crash --time-limit 2 --out out")
        result.expect(0, "is killed")
        let starts = 2 + result.output.ranges(of: "restarted").count
        let logs = try folder.text("out/n0.log") + folder.text("out/node-logs/n1.log")
        // A node can be killed again before it has logged its start.
        #expect((3...starts).contains(logs.ranges(of: "started").count))
        #expect(logs.count > 60_000)
    }

    @Test("Partitions have Jepsen's shapes, and are drawn")
    func partitions() throws {
        let folder = try TestFolder(program: "#!/bin/sh\nexec \(MeshCommand.executable.path) maelstrom broadcast\n")
        let result = try folder.test(
            "-w broadcast --nemesis partition --nemesis-interval 0.01 --time-limit 3 --rate 20 --out out")
        for shape in ["s  n. [|]", "s  n. n. [|]", "s  ring( n.){5}"] {
            #expect(result.output.range(of: shape, options: .regularExpression) != nil, "\(result.output)")
        }
        #expect(try folder.text("out/run.html").contains("</html>"))
        try folder.run("trace out/trace.jsonl").expect(0, "n1  n2", "lost:")
    }

    @Test(
        "Only seq-kv lets a swap that changes nothing succeed on an old state, and a node can use it during init",
        arguments: [("seq-kv", true), ("lin-kv", false)])
    func services(service: String, isStale: Bool) throws {
        let folder = try TestFolder(
            change: """
                def call(**body):
                    send("\(service)", msg_id=1, **body)
                    return json.loads(sys.stdin.readline())["body"]["type"]
                def ask_peer(key):
                    send("n1", type="try", key=key)
                    sys.stdin.readline()
                if kind == "try":
                    print(call(type="cas", key=b["key"], to=1, **{"from": 1}), file=sys.stderr)
                    r["in_reply_to"] = 1
                for key in range(60 if kind == "init" and me == "n0" else 0):
                    call(type="write", key=key, value=1), call(type="write", key=key, value=2), ask_peer(key)
                """)
        let result = try folder.test("-w echo --node-count 2 --time-limit 0.1 --log-stderr")
        result.expect(0, "n1: error")
        #expect(result.error.contains("n1: cas_ok") == isStale)
    }
}
