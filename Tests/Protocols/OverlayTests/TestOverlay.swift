import MeshCore
import MeshOverlay

/// Overlay nodes on a network without delay, on which a test can cut single links.
struct TestOverlay {
    var nodes: [NodeID: Overlay.Node] = [:]
    let ids: [NodeID]
    /// The pairs of nodes that cannot exchange messages.
    var cuts: Set<Set<NodeID>> = []
    var outputs: [(node: NodeID, output: Overlay.Output)] = []
    private var now: Instant = .zero

    /// Creates nodes whose ids are evenly spaced, in the order of their indices.
    init(_ count: Int, maxPeers: Int) {
        var settings = Overlay.Settings()
        settings.maxPeers = maxPeers
        ids = (0..<count).map { NodeID(1 + UInt64($0) * (UInt64.max / UInt64(count))) }
        for id in ids {
            nodes[id] = Overlay.Node(id: id, members: ids, settings: settings, random: Random(seed: id.rawValue))
        }
    }

    /// The indices of a node's neighbours, ascending.
    func links(of index: Int) -> [Int] { ids.indices.filter { nodes[ids[index]]?.isLinked(to: ids[$0]) == true } }

    mutating func run(rounds: Int) {
        for _ in 0..<rounds {
            now = now + .milliseconds(250)
            for index in ids.indices { step(index, .timer(.round)) }
        }
    }

    /// Steps a node, and delivers all messages that follow.
    mutating func step(_ index: Int, _ input: Input<Overlay.Node>) {
        var queue = [(ids[index], input)][...]
        var outbox = Overlay.Node.Effects()
        while let (id, input) = queue.popFirst() {
            nodes[id]?.step(input, at: now, into: &outbox)
            while !outbox.isEmpty {
                switch outbox.take() {
                case .send(let message, to: let peer) where !cuts.contains([id, peer]):
                    queue.append((peer, .receive(message, from: id)))
                case .output(let output): outputs.append((id, output))
                case _: break
                }
            }
        }
    }

    /// Sends a packet, and returns its number of hops if it arrives.
    mutating func route(from: Int, to: Int) -> Int? {
        outputs = []
        step(from, .command(.send("x", to: ids[to])))
        guard outputs.count == 1, outputs[0].node == ids[to], case .delivered(let packet) = outputs[0].output else {
            return nil
        }
        return packet.hops
    }

    /// Whether packets arrive between all pairs of running nodes.
    mutating func routesEverywhere() -> Bool {
        let running = ids.indices.filter { nodes[ids[$0]] != nil }
        return running.allSatisfy { from in running.allSatisfy { route(from: from, to: $0) != nil } }
    }
}
