import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("Audits in mid-run, client timeouts and pinned workloads")
struct InterimAuditTests {
    private let checks: String = "\nexpect\n  always linearizable\n  always cluster-recovers"

    @Test("An audit sees a loss that later writes cover", arguments: [("", "held"), ("at 1100ms audit", "broken")])
    func loss(line: String, expected: String) throws {
        let body = """
            duration 4s
            cluster nodes 1 run raft
            workload kv keys 1 mix put 100%
            workload kv keys 1 mix get 100% from 3s
            timeline
              at 1s crash n1 wiped for 50ms
              \(line)
            expect always linearizable
            """
        #expect(try verdictAndReasons(body).hasPrefix(expected))
    }

    @Test("Audits that faults interrupt or prevent raise no alarm", arguments: [1, 2, 3] as [UInt64])
    func harmless(seed: UInt64) throws {
        let body = """
            duration 8s
            cluster nodes 3 run raft
            workload kv rate 50/s timeout 100ms on n1 mix put 100%
            workload kv rate 50/s timeout 100ms on n2, n3 mix get 100%
            timeline
              every 900ms audit
              at 1810ms crash all for 3s
              at 5s clock all jitter 200ms for 1s
            """
        #expect(try verdictAndReasons(body + checks, seed: seed) == "held")
    }

    @Test("A client ignores a reply after its timeout", arguments: [("1s", "held"), ("5ms", "unknown")])
    func timeout(length: String, expected: String) throws {
        let body = """
            duration 3s
            cluster nodes 3 run raft
            network latency 10ms
            workload kv keys 1 timeout \(length)
            expect always linearizable
            """
        #expect(try verdictAndReasons(body).hasPrefix(expected))
    }

    @Test("Groups may be called clients and audit, and kill means crash")
    func names() throws {
        let head = "scenario \"t\"\ncluster\n  nodes 2 as clients\n  nodes 1 as audit\n  run raft\ntimeline\n"
        let written = try read(head + "when audit crashed pause clients for 1s\nat 1s kill the leader")
        #expect(written.timeline[0].description.hasSuffix("pause clients for 1s"))
        #expect(written.timeline[1].description.hasSuffix("crash leader cleanly"))
    }

    @Test("Actions need their kind of clients", arguments: ["audit", "pause clients of n1", "restart n1 gracefully"])
    func rejected(action: String) {
        let text = "scenario \"t\"\ncluster nodes 3 run raft\ntimeline at 1s \(action)\n"
        #expect(throws: Scenario.ParseFailure.self) { try Scenario.parse(Array(text.utf8)) }
    }
}
