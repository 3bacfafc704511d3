import MeshCore
import MeshRuntime
import Testing

@Suite("The commands that a group has applied")
struct AppliedTests {
    /// The next decisions of a node.
    private func read(_ count: Int, _ decisions: Mesh.Decisions) async -> [Mesh.Decision] {
        var iterator = decisions.makeAsyncIterator()
        var read: [Mesh.Decision] = []
        while read.count < count, let next = await iterator.next() { read.append(next) }
        return read
    }

    @Test("Every node gives the same commands in the same order, from any position on, and waits for more")
    func order() async throws {
        let cluster = try await Cluster(3)
        for number in 0..<20 {
            _ = try await cluster.nodes[number % 3].propose(.put(key: "k", value: Bytes("\(number)")))
        }
        // Each node that proposed has also opened a session.
        let first = await read(23, cluster.nodes[0].applied)
        #expect(first.count == 23)
        for node in cluster.nodes { #expect(await read(23, node.applied) == first) }
        var position = Raft.LogIndex.zero
        if case .command(_, at: let place) = first[9] { position = place }
        let decisions = cluster.nodes[1].applied(after: position)
        let later = Task { await read(14, decisions) }
        _ = try await cluster.nodes[2].propose(.delete(key: "k"))
        #expect(Array(await later.value.dropLast()) == Array(first[10...]))
        await cluster.stop()
    }

    @Test("An application has its own state machine, with its own snapshots")
    func ownMachine() async throws {
        let network = InProcessNetwork()
        let ids = [NodeID(1), NodeID(2), NodeID(3)]
        let nodes = ids.map { id in
            var configuration = Mesh.Configuration(id: id, peers: ids)
            configuration.node.keepsStore = false
            configuration.node.raft?.trailingEntries = 0
            return Mesh(configuration) { () throws(MeshError) in try InProcessTransport(network, id) }
        }
        for node in nodes { try await node.start() }
        var last = Raft.LogIndex.zero
        for number in 1...5 { last = try await nodes[number % 3].propose(command: Bytes("\(number)")) }
        let decided = await read(5, nodes[1].applied)
        let commands = decided.compactMap { decision in
            if case .command(let command, at: _) = decision { command } else { nil }
        }
        #expect(commands == ["1", "2", "3", "4", "5"])
        #expect(decided.last == .command("5", at: last))
        nodes[1].compact(upTo: last, state: "15")
        _ = try await nodes[1].propose(command: "6")
        #expect(await read(2, nodes[1].applied).first == .snapshot("15", upTo: last))
        await #expect(throws: MeshError.switchedOff("the replicated store")) {
            _ = try await nodes[0].propose(.delete(key: "k"))
        }
        for node in nodes { await node.stop() }
    }

    @Test("Gossip prefers the members of a node's region, also after they were away")
    func region() async throws {
        let cluster = try await Cluster(3)
        for (place, region) in (["east", "west", "east"] as [Bytes]).enumerated() {
            cluster.nodes[place].describe(Swim.Metadata(region: region, address: "", capabilities: []))
        }
        func near(_ place: Int) async throws -> [NodeID] {
            for _ in 0..<200 {
                let near = try await cluster.nodes[place].inspect { $0.node.gossip?.nearPeers ?? [] }
                if !near.isEmpty { return near }
                try await Task.sleep(for: .milliseconds(50))
            }
            return []
        }
        #expect(try await near(0) == [NodeID(3)])
        #expect(try await near(2) == [NodeID(1)])
        #expect(try await cluster.nodes[1].inspect { $0.node.gossip?.nearPeers ?? [] } == [])
        await cluster.stop()
    }
}
