import MeshCore
import MeshRuntime
import Testing

@Suite("Channels of nodes in one process")
struct SharedChannelTests {
    /// The first state that a condition holds for.
    private func first<State>(
        _ states: SharedChannel.Observations<State>, where isWanted: (State) -> Bool
    ) async throws -> State {
        for await state in states where isWanted(state) { return state }
        throw MeshError.notRunning
    }

    @Test("A paused channel exchanges nothing, and has everything soon after it resumes")
    func pause() async throws {
        let cluster = try await Cluster(2)
        let channels = cluster.nodes.map { $0.channel("c") }
        try await channels[0].stream("s").append("one", until: .heldBy(0))
        _ = try await first(channels[1].stream("s").updates(Channel.Log.self)) { $0.entries.count == 1 }
        try await channels[1].pause()
        try await channels[1].stream("s").append("two")
        // Entries of the same millisecond are ordered by author.
        try await Task.sleep(for: .milliseconds(5))
        try await channels[0].stream("s").append("three")
        try await Task.sleep(for: .milliseconds(1_500))
        #expect(try await channels[0].stream("s").content.log.entries.map(\.value) == ["one", "three"])
        #expect(try await channels[1].stream("s").content.log.entries.map(\.value) == ["one", "two"])
        let health = try await cluster.nodes[1].channelHealth
        #expect(health.map(\.name) == ["c"] && health[0].isPaused && health[0].entryCount == 2)
        try await channels[1].resume()
        for channel in channels {
            let log = try await first(channel.stream("s").updates(Channel.Log.self)) { $0.entries.count == 3 }
            #expect(log.entries.map(\.value) == ["one", "two", "three"])
        }
        #expect(try await channels[1].health.isPaused == false)
        await cluster.stop()
    }

    @Test("Values too long for a message arrive whole, and a new value removes the chunks of the old one")
    func longValues() async throws {
        let cluster = try await Cluster(2)
        let streams = cluster.nodes.map { $0.channel("c").stream("s") }
        _ = try await streams[1].content
        let value = Bytes((0..<200_000).map { UInt8(truncatingIfNeeded: $0 &* 2_654_435_761 >> 13) })
        try await streams[0].edit(.write(value))
        try await streams[0].append(value)
        let there = try await first(streams[1].updates(Channel.Content.self)) { $0.log.entries.count == 1 }
        #expect(there.register.value == value && there.log.entries[0].value == value)
        #expect(try await streams[1].channel.streams == ["s"])
        try await streams[1].edit(.write("short"))
        #expect(try await streams[1].content.register.value == "short")
        #expect(try await streams[1].content.log.entries.map(\.value) == [value])
        let tooLong = Bytes([UInt8](repeating: 1, count: 8 << 20 + 1))
        await #expect(throws: MeshError.tooLarge) { try await streams[0].append(tooLong) }
        await cluster.stop()
    }

    @Test("A resolver merges concurrent values into one, the same at all nodes")
    func resolver() async throws {
        let cluster = try await Cluster(2)
        let streams = cluster.nodes.map { $0.channel("c").stream("s") }
        for stream in streams { try await stream.channel.pause() }
        for (stream, value) in zip(streams, ["7", "5"] as [Bytes]) { try await stream.edit(.write(value)) }
        for stream in streams { try await stream.channel.resume() }
        for stream in streams {
            let sum = stream.updates(
                Channel.Register.self,
                resolving: { values in
                    Bytes("\(values.reduce(0) { $0 + (Int("\($1)") ?? 0) })")
                })
            #expect(try await first(sum) { $0 != "7" && $0 != "5" } == "12")
        }
        await cluster.stop()
    }

    @Test("An observable value follows the stream") @MainActor
    func observed() async throws {
        let cluster = try await Cluster(1)
        let stream = cluster.nodes[0].channel("c").stream("likes")
        let likes = stream.observed(Channel.Counter.self)
        try await stream.edit(.add(3))
        for _ in 0..<1_000 where likes.value?.value != 3 { try await Task.sleep(for: .milliseconds(5)) }
        #expect(likes.value?.value == 3)
        await cluster.stop()
    }
}
