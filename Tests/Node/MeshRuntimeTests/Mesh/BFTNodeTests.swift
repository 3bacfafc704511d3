import MeshCore
import MeshRuntime
import Testing

@Suite("Nodes with Byzantine consensus")
struct BFTNodeTests {
    /// Creates four voters; `configure` gets each one's index, and may change what that node runs.
    private func makeNodes(
        in folder: String, configure: (Int, inout Mesh.Configuration) -> Void = { _, _ in }
    ) throws -> [Mesh] {
        let identities = (0..<4).map { _ in Identity() }
        let contacts = try identities.map { Contact(key: $0.publicKey, address: try ReservedAddress.next()) }
        return contacts.enumerated().map { index, own in
            var configuration = Mesh.Configuration(
                id: own.key.id, peers: contacts.map(\.key.id), folder: "\(folder)/\(index)")
            configuration.bft = Mesh.BFTSettings(founders: contacts.map(\.key))
            configuration.bft?.viewTimeout = .milliseconds(200)
            configuration.storage.segmentBytes = 1 << 20
            configuration.operationTimeout = .seconds(60)
            configure(index, &configuration)
            var transport = TCPTransport.Configuration(
                identity: identities[index], listen: own.address, peers: contacts.filter { $0 != own })
            transport.limits.dialDelay = .milliseconds(50)
            transport.presumesFirstStart = true
            return Mesh(configuration, over: transport)
        }
    }

    private func decisions(of node: Mesh, upTo last: Raft.LogIndex) async -> [Mesh.Decision] {
        var all: [Mesh.Decision] = []
        for await decision in node.applied {
            all.append(decision)
            switch decision {
            case .command(_, at: let index), .snapshot(_, upTo: let index): if index >= last { return all }
            }
        }
        return all
    }

    @Test("All nodes apply the same commands, and one that was away continues from a snapshot")
    func applied() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let nodes = try makeNodes(in: folder.path) { $1.bft?.checkpointBytes = 16 << 10 }
        for node in nodes.prefix(3) { try await node.start() }
        let put = KeyValueStore.Operation.put(key: "k", value: "v")
        #expect(try await nodes[0].propose(put) == .done)
        #expect(try await nodes[1].read("k") == "v")
        let index = try await nodes[2].propose(command: "custom")
        let first = await decisions(of: nodes[0], upTo: index)
        #expect(first.count == 2 && first.last == .command("custom", at: index))
        #expect(await decisions(of: nodes[1], upTo: index) == first)
        #expect(try await nodes[1].logEntries(limit: 1).map(\.index) == [index])
        let created = try #require(try await nodes[0].logEntries(limit: 1).first?.created)
        #expect(try await nodes[1].logEntries(limit: 1).map(\.created) == [created])
        #expect(created <= SystemClock.now.wall && created > SystemClock.now.wall - .seconds(600))

        let filler = Bytes([UInt8](repeating: 7, count: 20 << 10))
        for _ in 0..<8 { _ = try await nodes[0].propose(.put(key: "filler", value: filler)) }
        try await nodes[3].start()
        let last = try await nodes[3].propose(command: "late")
        guard case .snapshot(let state, _)? = await decisions(of: nodes[3], upTo: last).first else {
            throw MeshError.configuration("the late node has not begun with a snapshot")
        }
        #expect(try KeyValueStore(snapshot: state).value(of: "k") == "v")
        await #expect(throws: MeshError.tooLarge) { try await nodes[0].read(filler) }
        for node in nodes { await node.stop() }
    }

    @Test("A value in chunks is written, swapped and read")
    func longValue() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let nodes = try makeNodes(in: folder.path) { _, configuration in
            let own = configuration.bft?.founders.filter { $0.id == configuration.node.id }
            configuration.bft?.founders = own ?? []
        }
        try await nodes[0].start()
        let value = Bytes([UInt8](repeating: 1, count: KeyValueStore.valueByteLimit + 1))
        #expect(try await nodes[0].propose(.put(key: "k", value: value)) == .done)
        #expect(try await nodes[0].read("k") == value)
        #expect(try await nodes[0].propose(.compareAndSwap(key: "k", expected: value, value: "short")) == .done)
        #expect(try await nodes[0].status.keyCounts.store == 1)
        await nodes[0].stop()
    }

    @Test("A member that claims the rights of an ordinary node can neither admit, nor revoke, nor stop another")
    func rogueMember() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let nodes = try makeNodes(in: folder.path) { index, configuration in
            if index == 3 { (configuration.bft, configuration.node.raft) = (nil, nil) }
        }
        for node in nodes { try await node.start() }
        try await LinkedNodes.wait { try await nodes[3].peers.count == 3 }
        // Its own transport would object while most of its peers are linked, so it acts while it is paused.
        try await nodes[3].pause()
        let (victim, stranger) = (try #require(nodes[0].publicKey), Identity().publicKey)
        #expect(try await nodes[3].trust(Contact(key: stranger, address: nil)))
        #expect(try await nodes[3].revoke(victim))
        try await nodes[3].resume()
        try await LinkedNodes.wait {
            try await nodes[0].status.peerDetails.contains { $0.lastFailure?.contains("\(Refusal.revoked)") == true }
        }
        try await LinkedNodes.wait { try await nodes[3].peers.count == 2 }
        #expect(try await nodes[0].propose(.put(key: "k", value: "v")) == .done)
        #expect(try await nodes[1].status.peerDetails.allSatisfy { $0.contact?.key != stranger })
        #expect(nodes.allSatisfy { $0.lifecycle == .running })
        for node in nodes { await node.stop() }
    }
}
