import AsyncSimulation
import MeshCore
import Scenarios
import Simulator
import Testing

/// An in-memory key-value store that also reads its clock once an hour.
private struct StoreProgram: Program {
    static var name: StaticString { "shop" }
    static var facts: [StaticString] { ["hours"] }

    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply

    func run(on node: Node) async throws {
        let start = ContinuousClock.now
        Task {
            while !Task.isCancelled {
                try await Task.sleep(for: .seconds(3_600))
                node.show("hours", Int(start.duration(to: .now).components.seconds / 3_600))
            }
        }
        var store = KeyValueStore()
        for await request in node.commands {
            node.output(KeyValueStore.Reply(to: request, store.apply(request).result))
        }
    }
}

@Suite("Clients of async programs")
struct ProgramClientTests {
    private func report(_ lines: String) throws -> Report {
        let text = "scenario \"t\"\nformat 2\ncluster\n  nodes 1\n  run shop\n\(lines)\n"
        var run = BasicRun<StoreProgram>(
            try Scenario.parse([UInt8](text.utf8), knowing: StoreProgram.vocabulary), seed: 1)
        while !run.advance() {}
        return run.report
    }

    @Test("A program serves a key-value workload whose history is checked for linearizability")
    func clients() throws {
        let clients = "duration 4s\nworkload kv\n  clients 3  rate 50/s  keys 2\n"
        #expect(try report(clients + "expect\n  always linearizable").verdict == .held)
        let crash = "timeline\n  at 2s  crash n1 for 100ms\n"
        #expect(try report(clients + crash + "expect\n  always linearizable").verdict == .broken)
    }

    @Test("Hours of sleep run in virtual time, without drift")
    func hours() throws {
        #expect(try report("duration 50h\nexpect\n  at end: n1 hours == 49").verdict == .held)
    }
}
