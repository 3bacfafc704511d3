import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Joining and leaving channels")
struct ChannelMembershipTests {
    @Test("Reading a channel that nobody has leaves nothing, and the node joins once a peer writes it")
    func misspelt() async throws {
        let nodes = try await StoringNodes(2)
        #expect(try await nodes.entries(1).isEmpty)
        #expect(try await nodes[1].channelNames.isEmpty)
        #expect(!nodes.files(1, "").contains { $0.contains("channel") })
        try await nodes.stream(0).append("first", until: .heldBy(1))
        #expect(try await nodes[1].channelNames == ["c"])
        await nodes.stop()
    }

    @Test("Leaving hands the edits over and lasts across a restart; an edit rejoins without a fork")
    func leaving() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes.stream(0).append("first")
        await #expect(throws: MeshError.self) { try await nodes[0].channel("c").leave() }
        try await nodes[1].channel("c").join()
        try await nodes[1].channel("c").pause()
        try await nodes.stream(0).append("second")
        var follower = nodes.stream(0).entries.makeAsyncIterator()
        for _ in 0..<2 { #expect(await follower.next() != nil) }
        try await nodes[1].channel("c").resume()
        #expect(try await nodes[0].channel("c").leave())
        #expect(try await nodes.entries(1) == ["first", "second"])
        #expect(await follower.next() == nil)
        await nodes.stop(0)
        try await nodes.start(0)
        await #expect(throws: MeshError.self) { try await nodes.entries(0) }
        #expect(try await nodes[0].channel("c").leave() == false)
        #expect(try await nodes[0].channelNames.isEmpty && nodes.files(0, "channels").isEmpty)
        try await nodes.stream(0).append("third", until: .heldBy(1))
        #expect(try await nodes.entries(1) == ["first", "second", "third"])
        #expect(try await nodes.health(1).equivocators.isEmpty)
        await nodes.stop()
    }

    @Test("A member that has deleted its copy does not count as a holder")
    func deletedCopy() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[1].channel("c").join()
        let id = try await nodes.stream(0).appendEntry("first", until: .heldBy(1))
        #expect(try await nodes.stream(0).entry(id)?.acknowledgementCount == 1)
        #expect(try await nodes.health(0).pendingCount == 0)
        try await nodes[1].channel("c").delete()
        try await nodes.wait { try await nodes.stream(0).entry(id)?.acknowledgementCount == 0 }
        #expect(try await nodes.health(0).pendingCount == 1)
        await nodes.stop()
    }

    @Test("The last two members cannot both leave")
    func lastCopy() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[1].channel("c").join()
        try await nodes.stream(0).append("first", until: .heldBy(1))
        await nodes.stop()
        for index in 0..<2 { try await nodes.start(index, timeout: .milliseconds(500)) }
        let channels = (0..<2).map { nodes[$0].channel("c") }
        async let first = try? channels[0].leave()
        async let second = try? channels[1].leave()
        #expect(await [first, second] != [true, true])
        #expect(nodes.files(0, "channels") + nodes.files(1, "channels") != [])
        await nodes.stop()
    }

    @Test("A channel that every member has deleted starts empty")
    func deleting() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[1].channel("c").join()
        try await nodes.stream(0).append("first", until: .heldBy(1))
        #expect(try await nodes[0].channel("c").delete())
        #expect(try await nodes.entries(1) == ["first"])
        #expect(try await nodes[1].channel("c").delete())
        try await nodes.stream(0).append("again")
        #expect(try await nodes.entries(0) == ["again"])
        await nodes.stop()
    }

    @Test("Restarts add no files to an idle channel, and few to one that is edited")
    func restarts() async throws {
        let nodes = try await StoringNodes(1) { $0.acknowledgementDelay = .seconds(3_600) }
        try await nodes[0].channel("empty").join()
        try await nodes[0].channel("idle").stream("s").append("first")
        await nodes.stop()
        let idle = nodes.files(0, "channels/idle")
        for round in 0..<12 {
            try await nodes.start(0)
            try await nodes.stream(0).append(Bytes("\(round)"))
            #expect(try await nodes.entries(0).count == round + 1)
            #expect(try await nodes[0].channelNames == ["c", "empty", "idle"])
            await nodes.stop()
        }
        #expect(nodes.files(0, "channels") == ["c", "idle"] && nodes.files(0, "channels/idle") == idle)
        #expect(nodes.files(0, "channels/c").count < 8)
    }
}
