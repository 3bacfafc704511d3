import AsyncSimulation
import Foundation
import MeshHarness
import MeshRuntime

/// The subject of `run runtime`: the production node as an async program, with simulated sockets, files and clocks.
@main
struct RealNode: Program {
    typealias Message = Packet
    typealias Command = KeyValueStore.Request
    typealias Record = FileChange
    typealias PropertyChecker = RealNodeChecker
    typealias Settings = NoSettings

    enum Output: Traceable, FieldListable {
        case reply(KeyValueStore.Reply)
        /// A line of the node's log output.
        case line(Bytes)
        /// A violation of the `runtime-sound` property.
        case violation(Bytes)

        var description: String {
            switch self {
            case .reply(let reply): "\(reply)"
            case .line(let text), .violation(let text): "\(text)"
            }
        }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .reply(let reply): sink.tag(0, reply)
            case .line(let text): sink.tag(1, text)
            case .violation(let text): sink.tag(2, text)
            }
        }
    }

    static var name: StaticString { "runtime" }
    /// The facts for scenarios: `idle` is the number of seconds since the node last accepted a probe write, `losses`
    /// counts how often its log was emptied or rolled back, and `votes` is 1 while it is a voter without amnesia.
    static var facts: [StaticString] { ["links", "idle", "losses", "votes"] }
    static var faults: [StaticString] {
        ["killed", "stopped", "connections break", "disk copied", "disk wiped", "disk rolled back"]
    }
    static var recovers: Bool { true }

    static func answer(in output: Output) -> KeyValueStore.Reply? {
        if case .reply(let reply) = output { reply } else { nil }
    }

    static func main() {
        #if MUTANTS
        if let name = ProcessInfo.processInfo.environment["MESH_BUG"], let bug = RuntimeMutant(rawValue: name) {
            unsafe RuntimeMutant.enabled = bug
            unsafe unsetenv("MESH_BUG")
        }
        #endif
        // Create the keys with real system calls, before any run starts.
        _ = Supervisor.identities
        SystemCalls.attach()
        MeshHarness.main(Self.self)
    }

    func run(on node: Node) async throws {
        node.always(node.nodes.count <= Supervisor.identities.count, "a cluster has at most 16 real nodes")
        guard node.nodes.count <= Supervisor.identities.count else { return }
        let host = SimulatedHost(node)
        let clients = Clients(host: host)
        defer { host.process?.kill() }
        Task { for await (packet, peer) in node.messages { host.act { host.receive(packet, from: peer) } } }
        Task { for await request in node.commands { host.act { clients.submit(request) } } }
        let supervisor = Supervisor(host)
        while true {
            host.act { supervisor.tick() }
            try await node.clock.sleep(for: .milliseconds(100))
        }
    }
}
