import MeshCore
import MeshCryptography
import MeshDHT
import Testing

@Suite("Clients of the DHT")
struct ClientTests {
    /// Three members and the client 9, with instant links and cryptography.
    private struct Network {
        static let members: [KeyedNode] = [1, 2, 3].map(keyed)

        var nodes: [UInt64: DHT.Node] = [:]
        var down: Set<UInt64> = []
        var outcome: DHT.Outcome?
        private var now: Instant = .zero + .seconds(100)

        init() {
            for id: UInt64 in [1, 2, 3, 9] { nodes[id] = DHT.Node(Self.keyed(id), random: Random(seed: id)) }
            nodes[9]?.isClient = true
            for id: UInt64 in [1, 2, 3] { step(id, .command(.members(Self.members))) }
        }

        static func keyed(_ id: UInt64) -> KeyedNode {
            KeyedNode(NodeID(id), key: SimulatedCryptography.key(of: NodeID(id)))
        }

        mutating func step(_ id: UInt64, _ input: Input<DHT.Node>) {
            var outbox = DHT.Node.Effects()
            var effects: [Effect<DHT.Node>] = []
            if !down.contains(id) { nodes[id]?.step(input, at: now, into: &outbox) }
            outbox.drain { effects.append($0) }
            for effect in effects {
                switch effect {
                case .send(let message, to: let peer): step(peer.rawValue, .receive(message, from: NodeID(id)))
                case .output(.cryptography(let request)):
                    let answer = SimulatedCryptography(identity: Self.keyed(id).key).answer(request, entropy: 1)
                    step(id, .command(.cryptography(answer)))
                case .output(.done(_, let result)): outcome = result
                default: break
                }
            }
        }

        /// Lets the client's time pass until its request has ended.
        mutating func finish() -> String {
            for _ in 0..<100 where outcome == nil {
                now = now + .milliseconds(50)
                step(9, .timer(.tick))
            }
            return Cluster.text(outcome.take())
        }
    }

    private let write: DHT.Command = .write(id: 1, DHT.Write(.named("greeting"), "hello"), timeout: .seconds(3))

    @Test("A client's write waits until it knows the members, and only they store it")
    func writing() {
        var network = Network()
        network.step(9, .command(write))
        #expect(network.outcome == nil)
        network.step(9, .command(.members(Network.members)))
        #expect(network.finish() == "stored 1 on 3")
        #expect(network.nodes[9]?.store[DHT.Key.named("greeting").location] == nil)
        network.step(2, .command(.get(id: 2, .named("greeting"), timeout: .seconds(3))))
        #expect(network.finish() == "hello")
    }

    @Test("A client does not count towards a majority")
    func minority() {
        var network = Network()
        network.step(9, .command(.members(Network.members)))
        network.down = [2, 3]
        network.step(9, .command(write))
        #expect(network.finish() == "timed out")
        network.down = [3]
        network.step(9, .command(write))
        #expect(network.finish() == "stored 103000 on 2")
    }
}
