import MeshCore
import MeshRuntime
import Simulator

/// The simulator's network as a transport, so that the suite shows where real ones differ from it.
final class SimulatedNetwork: TestNetwork {
    /// Sends what it is told to, and keeps what it gets.
    private struct Relay: StateMachine {
        struct Order: Traceable {
            var message: MeshNode.Message
            var receiver: NodeID

            var description: String { "\(message) to \(receiver)" }

            func digest(into digest: inout Digest) { message.digest(into: &digest) }
        }

        /// It sets no timer and has no outputs.
        struct Nothing: Traceable, Hashable {
            var description: String { "nothing" }

            func digest(into digest: inout Digest) {}
        }

        typealias Message = MeshNode.Message
        typealias Timer = Nothing
        typealias Command = Order
        typealias Output = Nothing

        var received: [TransportEvent] = []

        mutating func step(_ input: consuming Input<Relay>, at now: Instant, into outbox: inout Outbox<Effect<Relay>>) {
            switch input {
            case .receive(let message, from: let sender): received.append(.received(message, from: sender))
            case .command(let order): outbox.append(.send(order.message, to: order.receiver))
            case .timer, .persisted, .restarted: break
            }
        }
    }

    private var simulation = Simulation<Relay>(seed: 1)
    private var told: [[TransportEvent]]
    /// How many of the messages that a node received in this incarnation have been collected.
    private var taken: [Int]
    private var isUp: [Bool]

    init(_ count: Int) {
        told = Array(repeating: [], count: count)
        taken = Array(repeating: 0, count: count)
        isUp = Array(repeating: false, count: count)
        for _ in 0..<count { _ = simulation.addNode { _, _ in Relay() } }
        for node in 0..<count { restart(node) }
    }

    func id(of node: Int) -> NodeID { simulation.nodes[node] }

    func send(_ message: MeshNode.Message, from sender: Int, to receiver: Int) {
        _ = simulation.command(Relay.Order(message: message, receiver: id(of: receiver)), at: id(of: sender))
    }

    func move() {
        simulation.run(until: simulation.now + .milliseconds(1))
        for node in told.indices where isUp[node] {
            let received = simulation[id(of: node)].received
            told[node] += received[taken[node]...]
            taken[node] = received.count
        }
    }

    func events(of node: Int) -> [TransportEvent] { told[node] }

    func stop(_ node: Int) {
        move()
        simulation.crash(id(of: node))
        isUp[node] = false
        for other in told.indices where other != node && isUp[other] {
            told[other].append(.disconnected(id(of: node), reason: "it crashed"))
        }
    }

    /// The simulator has no links: every running node is reachable.
    func restart(_ node: Int) {
        simulation.start(id(of: node))
        taken[node] = 0
        isUp[node] = true
        for other in told.indices where other != node && isUp[other] {
            told[other].append(.connected(id(of: node)))
            told[node].append(.connected(id(of: other)))
        }
    }
}
