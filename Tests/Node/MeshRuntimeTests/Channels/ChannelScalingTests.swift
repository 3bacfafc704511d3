import MeshCore
import MeshRuntime
import Testing

@Suite("Channels with many callers and members")
struct ChannelScalingTests {
    @Test("Concurrent appends share batches, and each gets the ID of its own entry")
    func sharedBatches() async throws {
        let nodes = try await StoringNodes(2)
        for index in 0..<2 { try await nodes[index].channel("c").join() }
        let stream = nodes.stream(0)
        let ids = try await withThrowingTaskGroup(of: (Bytes, Channel.EntryID).self) { group in
            for number in 0..<600 {
                let value = Bytes("entry \(number)")
                group.addTask { (value, try await stream.appendEntry(value, until: .heldBy(number % 2))) }
            }
            return try await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        try await nodes[0].channel("c").sync()
        #expect(try await nodes.health(0).batchCount < 600)
        await nodes.stop(0)
        try await nodes.start(0)
        for index in 0..<2 {
            let entries = try await nodes.stream(index).content.log.entries
            #expect(entries.count == 600 && entries.allSatisfy { ids[$0.value] == $0.id })
        }
        await nodes.stop()
    }

    @Test("A refused edit fails alone, and computed edits take effect among concurrent ones")
    func mixedEdits() async throws {
        let nodes = try await StoringNodes(1)
        let stream = nodes.stream(0)
        let base = try await stream.content.text
        try await withThrowingTaskGroup { group in
            for number in 0..<40 {
                group.addTask { _ = try await stream.append(Bytes("\(number)")) }
                group.addTask { _ = try await stream.edit(.add(1)) }
                group.addTask { _ = try await stream.edit(.write(Bytes("\(number)"))) }
                group.addTask { _ = try await stream.revise(base, to: "x") }
                group.addTask {
                    _ = await #expect(throws: MeshError.self) { try await stream.edit(.erase(at: 1_000, count: 1)) }
                }
            }
            try await group.waitForAll()
        }
        let content = try await stream.content
        #expect(content.log.entries.count == 40 && content.counter.value == 40 && content.text.count == 40)
        #expect(content.register.values.count == 1, "the writes of one node are never concurrent")
        await nodes.stop()
    }

    @Test("A returning member catches up at once, without a periodic round", arguments: [false, true])
    func returning(restarts: Bool) async throws {
        let nodes = try await StoringNodes(3) { settings in
            (settings.interval, settings.presenceInterval) = (.seconds(1_000_000), .seconds(1_000_000))
            (settings.maxMessageBytes, settings.compactionThreshold) = (4_096, 4_096)
        }
        let channels = (0..<3).map { nodes[$0].channel("c") }
        for channel in channels { try await channel.join() }
        for channel in channels { try await nodes.wait { try await channel.onlineMembers.count == 3 } }
        try await nodes.stream(2).append("first", until: .heldBy(2))
        if restarts { await nodes.stop(2) } else { try await channels[2].pause() }
        for number in 0..<100 { try await nodes.stream(number % 2).append(Bytes("\(number)"), until: .heldBy(1)) }
        if restarts { try await nodes.start(2) } else { try await channels[2].resume() }
        try await nodes.wait { try await nodes.entries(2).count == 101 }
        #expect(try await nodes.entries(2) == nodes.entries(0))
        await nodes.stop()
    }

    @Test("In a large group, reading the sync state asks the members, which acknowledge nothing by themselves")
    func polling() async throws {
        let nodes = try await StoringNodes(7) { $0.interval = .seconds(1_000_000) }
        let channels = (0..<7).map { nodes[$0].channel("c") }
        for channel in channels { try await channel.join() }
        for channel in channels { try await nodes.wait { try await channel.onlineMembers.count == 7 } }
        try await channels[6].pause()
        let id = try await nodes.stream(0).appendEntry("one")
        for index in 1..<6 { try await channels[0].sync(with: NodeID(UInt64(index + 1))) }
        try await nodes.wait { try await channels[1].syncState.members.count { $0.pendingCount == 0 } == 5 }
        try await nodes.wait { try await nodes.stream(2).entry(id)?.acknowledgementCount == 5 }
        try await channels[6].resume()
        try await channels[6].sync()
        try await nodes.wait { try await nodes.stream(3).syncState.members.map(\.pendingCount) == [0, 0, 0, 0, 0, 0] }
        await nodes.stop()
    }
}
