import MeshCore
import MeshOverlay
import Testing

@Suite("The overlay's connections")
struct ConnectorTests {
    /// Connectors on a network without delay, whose connections open when they are dialed.
    private struct Network {
        let ids: [NodeID]
        /// The running nodes.
        var connectors: [NodeID: Overlay.Connector] = [:]
        var connections: Set<Set<NodeID>> = []
        /// The links that each node has reported.
        var links: [NodeID: Set<NodeID>] = [:]
        var withoutOverlay: Set<NodeID> = []
        var revoked: Set<NodeID> = []
        private var failed: Set<[NodeID]> = []
        private var now: Instant = .zero

        init(count: Int, seed: UInt64) {
            ids = (1...count).map { NodeID(Random.further(seed, UInt64($0))) }
            for id in ids { start(id) }
        }

        mutating func start(_ id: NodeID) {
            var settings = Overlay.Settings()
            settings.maxPeers = 4
            let node = Overlay.Node(id: id, members: ids, settings: settings, random: Random(seed: id.rawValue))
            (connectors[id], links[id]) = (Overlay.Connector(node, dialTimeout: .seconds(5), at: now), [])
        }

        mutating func stop(_ id: NodeID) {
            connectors[id] = nil
            for other in ids where connections.contains([id, other]) { setConnection(id, other, isOpen: false) }
        }

        mutating func setConnection(_ one: NodeID, _ other: NodeID, isOpen: Bool) {
            if isOpen { connections.insert([one, other]) } else { connections.remove([one, other]) }
            for (node, peer) in [(one, other), (other, one)] {
                if isOpen { failed.remove([node, peer]) } else { failed.insert([node, peer]) }
                connectors[node]?.noteChange(of: peer)
            }
        }

        private func peer(_ peer: NodeID, of node: NodeID) -> Overlay.Connector.Peer? {
            guard !revoked.contains(peer) else { return nil }
            guard connections.contains([node, peer]) else {
                return Overlay.Connector.Peer(failed.contains([node, peer]) ? .failed : .pending, canDial: true)
            }
            return Overlay.Connector.Peer(withoutOverlay.contains(peer) ? .plain : .overlay, canDial: true)
        }

        mutating func run(rounds: Int) {
            for _ in 0..<rounds {
                now = now + .milliseconds(250)
                while let id = ids.first(where: { connectors[$0]?.deadline ?? .distantFuture <= now }) {
                    let before = self
                    if let action = connectors[id]?.nextAction(at: before.now, { before.peer($0, of: id) }) {
                        perform(action, at: id)
                    }
                }
            }
        }

        private mutating func perform(_ action: Overlay.Connector.Action, at id: NodeID) {
            switch action {
            case .send(let message, to: let peer):
                #expect(connections.contains([id, peer]) && !withoutOverlay.contains(peer))
                connectors[peer]?.receive(message, from: id, isTrusted: true, at: now)
            case .dial(let peer):
                setConnection(id, peer, isOpen: connectors[peer] != nil || withoutOverlay.contains(peer))
            case .close(let peer): setConnection(id, peer, isOpen: false)
            case .linked(let peer): #expect(links[id]?.insert(peer).inserted == true)
            case .unlinked(let peer, _): #expect(links[id]?.remove(peer) != nil)
            case .lostPacket, .round, .output: break
            }
        }
    }

    @Test("After crashes and broken connections, the reported links are mutual and span all nodes", arguments: 1...5)
    func churn(seed: Int) {
        var network = Network(count: 10, seed: UInt64(seed))
        let ids = network.ids
        for step in UInt64(0)..<12 {
            let bits = Random.further(UInt64(seed), 100 + step)
            let (id, other) = (ids[Int(bits % 10)], ids[Int(bits / 10 % 10)])
            if network.connectors[id] == nil {
                network.start(id)
            } else if network.connections.contains([id, other]) {
                network.setConnection(id, other, isOpen: false)
            } else {
                network.stop(id)
            }
            network.run(rounds: 3)
        }
        for id in ids where network.connectors[id] == nil { network.start(id) }
        network.run(rounds: 80)
        var reached: Set<NodeID> = [ids[0]]
        for _ in ids { for id in reached { reached.formUnion(network.links[id] ?? []) } }
        #expect(reached == Set(ids))
        // A search may be probing, but no other connection stays.
        var unused = network.connections
        for _ in 0..<16 {
            unused = unused.intersection(network.connections).filter { pair in
                !pair.allSatisfy { network.links[$0]?.isSuperset(of: pair.subtracting([$0])) == true }
            }
            network.run(rounds: 4)
        }
        #expect(unused.isEmpty)
        for id in ids {
            let links = network.links[id] ?? []
            #expect(links.count <= 4 && links.allSatisfy { network.links[$0]?.contains(id) == true })
        }
    }

    @Test("A peer without an overlay keeps a plain link until its key is revoked")
    func plainPeer() throws {
        var network = Network(count: 2, seed: 1)
        let (node, peer) = (network.ids[0], network.ids[1])
        network.stop(peer)
        network.withoutOverlay = [peer]
        network.run(rounds: 40)
        #expect(network.links[node] == [peer])
        network.setConnection(node, peer, isOpen: false)
        network.run(rounds: 1)
        let waiting = try #require(network.connectors[node])
        #expect(network.links[node] == [] && waiting.wantsConnection(to: peer))
        #expect(!waiting.needsRoute(to: peer, isConnected: false))
        network.revoked = [peer]
        network.connectors[node]?.noteChange(of: peer)
        network.run(rounds: 40)
        #expect(network.connectors[node]?.wantsConnection(to: peer) == false && network.connections.isEmpty)
    }
}
