import MeshCore
import MeshRuntime
import Testing

@Suite("Entry IDs, cursors and sync state of channels")
struct ChannelPagingTests {
    private func wait(until condition: () async throws -> Bool) async throws {
        for _ in 0..<3_000 {
            if try await condition() { return }
            try await Task.sleep(for: .milliseconds(20))
        }
        Issue.record("the condition never held")
    }

    /// Reads pages until the reader has everything, passing each cursor through its string form.
    private func read(_ stream: SharedStream, _ cursor: inout Channel.Log.Cursor, limit: Int) async throws -> [Bytes] {
        var values: [Bytes] = []
        while true {
            let page = try await stream.page(after: cursor, limit: limit)
            #expect(page.entries.count <= limit)
            values += page.entries.map(\.value)
            cursor = try #require(Channel.Log.Cursor(page.next.description))
            guard page.hasMore else { return values }
        }
    }

    @Test("A cursor also returns entries that later sort before it, once, on any node")
    func lateEntries() async throws {
        let cluster = try await Cluster(2)
        let streams = cluster.nodes.map { $0.channel("c").stream("s") }
        try await streams[1].channel.join()
        let root = try await streams[0].appendEntry("root", until: .heldBy(1))
        try await streams[1].channel.pause()
        let late = try await streams[1].appendEntry("late 1")
        try await streams[1].append("late 2")
        // Entries of the same millisecond are ordered by author.
        try await Task.sleep(for: .milliseconds(10))
        var ids: [Channel.EntryID] = []
        for value in ["a", "b", "c"] as [Bytes] { ids.append(try await streams[0].appendEntry(value)) }
        #expect(ids.map(\.sequence) == [2, 3, 4] && late.sequence == 1 && late.author == cluster.nodes[1].id)

        let first = try await streams[0].page(limit: 2)
        #expect(first.entries.map(\.id) == [root, ids[0]] && first.hasMore)
        let state = try await streams[0].syncState
        #expect(state.count == 4 && state.pendingCount == 3 && state.members.map(\.pendingCount) == [3])
        #expect(state.vectorClock.map(\.number) == [4] && state.members.first?.vectorClock.map(\.number) == [1])
        await #expect(throws: MeshError.self) { try await streams[1].page(after: first.next) }
        #expect(try await streams[0].entry(late) == nil)
        #expect(try await streams[0].channel.order(of: root, late) == nil)

        try await streams[1].channel.resume()
        for stream in streams {
            try await wait { try await stream.content.log.entries.count == 6 }
            #expect(try await stream.page().entries.map(\.value) == ["root", "late 1", "late 2", "a", "b", "c"])
            for limit in 1...5 {
                var cursor = first.next
                #expect(try await read(stream, &cursor, limit: limit) == ["b", "c", "late 1", "late 2"])
                #expect(try await read(stream, &cursor, limit: limit) == [])
            }
            var cursor = Channel.Log.Cursor(after: late)
            #expect(try await read(stream, &cursor, limit: 2) == ["late 2", "a", "b", "c"])
            #expect(try await stream.channel.order(of: root, late) == .before)
            #expect(try await stream.channel.order(of: ids[1], ids[0]) == .after)
            #expect(try await stream.channel.order(of: late, ids[0]) == .concurrent)
            #expect(try await stream.channel.order(of: late, late) == .same)
            let details = try #require(try await stream.entry(late))
            #expect(details.entry.value == "late 1" && details.vectorClock.map(\.number) == [1, 1])
            #expect(try await stream.channel.stream("other").entry(late) == nil)
        }
        try await wait { try await streams[0].syncState.pendingCount == 0 }
        try await streams[0].channel.stream("likes").edit(.add(1))
        #expect(try await streams[0].syncState.count == 6)
        #expect(try await streams[0].channel.syncState.count == 7)
        await cluster.stop()
    }

    @Test("A page ends within a batch, and after a long value")
    func limits() async throws {
        let cluster = try await Cluster(1)
        let stream = cluster.nodes[0].channel("c").stream("s")
        let values = (0..<7).map { Bytes("\($0)") }
        try await stream.channel.edit(values.map { Channel.EditRequest("s", .append($0)) })
        var cursor = Channel.Log.Cursor()
        #expect(try await read(stream, &cursor, limit: 3) == values)
        let long = Bytes([UInt8](repeating: 7, count: 1 << 20))
        let id = try await stream.appendEntry(long)
        try await stream.append("next")
        let page = try await stream.page(after: cursor)
        #expect(page.entries.map(\.id) == [id] && page.entries.first?.value == long && page.hasMore)
        await cluster.stop()
    }

    @Test("IDs and cursors are parsed strictly")
    func parsing() {
        let hash = String(repeating: "0f", count: 16)
        let text = "n18446744073709551615:4294967295:\(hash)"
        #expect(Channel.EntryID(text)?.description == text)
        let invalid = [
            "", "n1:1", "1:1:\(hash)", "n:1:\(hash)", "n1:-1:\(hash)", "n1:4294967296:\(hash)", "n1:1:\(hash)0",
            "n18446744073709551616:1:\(hash)", "n1:1:\(hash)\(hash)", "n1:1:\(hash.dropLast())g", "_", "0__", "__x",
        ]
        for text in invalid { #expect(Channel.EntryID(text) == nil && Channel.Log.Cursor(text) == nil, "\(text)") }
    }
}
