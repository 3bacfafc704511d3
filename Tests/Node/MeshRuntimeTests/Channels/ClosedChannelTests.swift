import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Closed channels of nodes with keys")
struct ClosedChannelTests {
    /// Fully linked nodes, of which the first has created the closed channel "c".
    private struct Group {
        let nodes: LinkedNodes
        let keys: [PublicKey]

        init(_ count: Int, folder: String? = nil) async throws {
            let links = (0..<count).flatMap { high in (0..<high).map { ($0, high) } }
            let nodes = try LinkedNodes(count, links: links) { configuration in
                let id = configuration.node.id
                configuration.folder = folder.map { "\($0)/\(id)" }
                configuration.storage.segmentBytes = 1 << 16
            }
            try await nodes.start()
            try await nodes.wait(forLinks: Array(repeating: count - 1, count: count))
            var keys: [PublicKey] = []
            for index in 0..<count {
                keys.append(try #require(try await nodes.peer(index, of: (index + 1) % count)?.contact?.key))
            }
            (self.nodes, self.keys) = (nodes, keys)
            try await nodes[0].createClosedChannel("c")
        }

        subscript(index: Int) -> SharedChannel { nodes[index].channel("c", createdBy: keys[0]) }

        func entries(_ index: Int) async throws -> [Bytes] {
            try await self[index].stream("s").content.log.entries.map(\.value)
        }

        /// Gives a node a role, and waits until all connected members know it.
        func assign(_ role: Channel.Role, to index: Int) async throws {
            #expect(try await self[0].add(keys[index], as: role))
            try await self[0].sync()
        }
    }

    private func expectRefusal(
        _ text: String, sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> Void
    ) async {
        let error = await #expect(throws: MeshError.self, sourceLocation: sourceLocation) { try await body() }
        #expect(
            error?.description.contains(text) == true, "\(String(describing: error))", sourceLocation: sourceLocation)
    }

    @Test("Only members learn of a holding, and the creator is told that no other node can remove members")
    func holdings() async throws {
        let group = try await Group(3)
        try await group.assign(.reader, to: 1)
        try await group[0].stream("s").append("first", until: .heldBy(1))
        let (creator, member) = (ChannelData(group.nodes[0]), ChannelData(group.nodes[1]))
        #expect(try await creator.holdings().allSatisfy { !$0.replicas.contains(group.nodes[2].id) })
        #expect(try await creator.dependencies().map { $0.cause.contains("ever remove members") } == [true])
        #expect(try await creator.handOver().isEmpty)
        creator.cancelHandOver()
        #expect(try await member.dependencies().isEmpty)
        #expect(try await group[0].leave())
        #expect(try await creator.dependencies().isEmpty)
        await group.nodes.stop()
    }

    @Test("A channel that all members have deleted stays deleted if a membership is damaged", arguments: [0, 1])
    func damagedAfterDeletion(index: Int) async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let group = try await Group(2, folder: folder.path)
        try await group.assign(.writer, to: 1)
        try await group[1].stream("s").append("first", until: .heldBy(1))
        for member in 0..<2 { #expect(try await group[member].delete()) }
        let node = group.nodes[index]
        await node.stop()
        let closed = "\(folder.path)/\(node.id)/channels-closed"
        let creator = try #require(try FileManager.default.contentsOfDirectory(atPath: closed).first)
        let file = URL(fileURLWithPath: "\(closed)/\(creator)/channel-states/c.state")
        var content = try Data(contentsOf: file)
        content[content.count / 2] ^= 1
        try content.write(to: file)
        try await node.start()
        try await group.nodes.wait(forLinks: [1, 1])
        #expect(try await node.syncChannels().problems.isEmpty)
        #expect(try await node.closedChannels.isEmpty)
        #expect(node.problems.current.isEmpty)
        await group.nodes.stop()
    }

    @Test("Members get the channel without asking, and each may do only what its role allows")
    func roles() async throws {
        let group = try await Group(4)
        try await group[0].stream("s").append("before")
        try await group.assign(.writer, to: 1)
        try await group.assign(.reader, to: 2)
        #expect(try await group[0].add(group.keys[2], as: .reader) == false)
        #expect(try await group.nodes[2].closedChannels.map(\.creator) == [group.keys[0]])
        try await group[1].stream("s").append("by the writer", until: .heldBy(2))
        #expect(try await group.entries(2) == ["before", "by the writer"])
        let members = try await group[2].members
        #expect(members.first?.key == group.keys[0] && members.count == 3)
        #expect(members.first { $0.key == group.keys[2] }?.role == .reader)

        await expectRefusal("may only read") { try await group[2].stream("s").append("by the reader") }
        await expectRefusal("only the creator") { try await group[1].add(group.keys[3], as: .writer) }
        await expectRefusal("always a writer") { try await group[0].remove(group.keys[0]) }
        await expectRefusal("is open") { try await group.nodes[0].channel("other").add(group.keys[1], as: .reader) }
        await expectRefusal("not a member") { _ = try await group.entries(3) }
        #expect(try await group.nodes[3].channelNames.isEmpty)
        #expect(try await group[0].sync() == [group.nodes[1].id, group.nodes[2].id].sorted())

        try await group.assign(.outsider, to: 2)
        try await LinkedNodes.wait { try await group[2].role == .outsider }
        let size = try await group[2].health.entryCount
        try await group[0].stream("s").append("after", until: .heldBy(1))
        try await group[1].sync()
        await expectRefusal("was removed") { _ = try await group.entries(2) }
        #expect(try await group[2].health.entryCount == size)

        try await group.assign(.writer, to: 2)
        #expect(try await group.entries(2) == ["before", "by the writer", "after"])
        await group.nodes.stop()
    }

    @Test("Channels with the same name stay apart, and the open one must be joined on purpose")
    func namesakes() async throws {
        let group = try await Group(2)
        try await group.assign(.writer, to: 1)
        try await group[1].stream("s").append("first's", until: .heldBy(1))
        let (open, own) = (group.nodes[1].channel("c"), try await group.nodes[1].createClosedChannel("c"))
        await expectRefusal("alone names an open channel") { try await open.stream("s").append("secret") }
        open.setPresence(status: "secret")
        try await own.stream("s").append("second's")
        #expect(try await !group.nodes[1].channelNames.contains("c"))
        try await open.join()
        try await open.stream("s").append("public")
        #expect(try await own.stream("s").content.log.entries.map(\.value) == ["second's"])
        #expect(try await group.entries(1) == ["first's"])
        #expect(try await group.nodes[0].channelNames == [group[0].name])
        await group.nodes.stop()
    }

    @Test("Edits that are concurrent with their author's removal are withdrawn, and followers continue")
    func withdrawal() async throws {
        let group = try await Group(3)
        try await group.assign(.writer, to: 1)
        try await group.assign(.reader, to: 2)
        try await group[1].stream("s").append("kept", until: .heldBy(2))
        try await group[0].pause()
        try await group[1].edit([.init("s", .append("withdrawn")), .init("only", .add(1))], until: .heldBy(1))
        var follower = group[2].stream("s").entries.makeAsyncIterator()
        var counter = group[2].stream("only").updates(Channel.Counter.self).makeAsyncIterator()
        for value: Bytes in ["kept", "withdrawn"] { #expect(await follower.next()?.value == value) }
        #expect(await counter.next()?.value == 1)
        let cursor = try await group[2].stream("s").page().next

        #expect(try await group[0].remove(group.keys[1]))
        try await group[0].resume()
        try await group[0].sync()
        while let next = await counter.next(), next.value != 0 {}
        let streams = try await group[2].streams
        #expect(streams == ["s"])
        #expect(try await group[2].health.warnings.count == 1)
        try await LinkedNodes.wait { try await group[1].health.warnings.first?.contains("may be withdrawn") == true }
        try await group[0].stream("s").append("later", until: .heldBy(1))
        #expect(await follower.next()?.value == "later")
        for index in [0, 2] { #expect(try await group.entries(index) == ["kept", "later"]) }
        await expectRefusal("withdrawn") { _ = try await group[2].stream("s").page(after: cursor) }

        try await group[0].remove(group.keys[2])
        #expect(await follower.next() == nil)
        await group.nodes.stop()
    }

    @Test("A writer that is removed right after a sync knows that its edits are kept, however many members there are")
    func removalAfterSync() async throws {
        let group = try await Group(9)
        for index in 1..<9 { try await group.assign(.writer, to: index) }
        for index in (5..<9).reversed() {
            try await group[index].stream("s").append("last", until: .heldBy(1))
            for member in [0, index] { try await group[member].sync() }
            try await group[0].remove(group.keys[index])
            try await LinkedNodes.wait { (try? await group.entries(index)) == nil }
            #expect(try await group[index].health.warnings == [])
        }
        #expect(try await group.entries(0).count == 4)
        await group.nodes.stop()
    }

    @Test("The edits that a demotion withdraws are reported, and return with a promotion", arguments: [true, false])
    func demotion(isPromoted: Bool) async throws {
        let group = try await Group(3)
        for index in [1, 2] { try await group.assign(.writer, to: index) }
        try await group[0].pause()
        try await group[1].stream("s").append("unseen", until: .heldBy(1))
        try await group[0].add(group.keys[1], as: .reader)
        try await group[0].resume()
        try await group[0].sync()
        for (index, author) in [(1, "this node"), (2, "\(group.nodes[1].id)")] {
            #expect(try await group.entries(index) == [])
            #expect(try await group[index].health.warnings.map { $0.contains("edits of \(author) ") } == [true])
            let problems = group.nodes[index].problems
            try await LinkedNodes.wait { problems.current.map(\.kind.name) == ["channel-edits-withdrawn"] }
        }
        await expectRefusal("has withdrawn edits") { try await group[1].leave() }
        if !isPromoted { for index in [1, 2] { try await group[index].acceptLoss() } }
        try await group.assign(.writer, to: 1)
        try await group[1].stream("s").append("next", until: .heldBy(2))
        for index in 0..<3 {
            #expect(try await group.entries(index) == (isPromoted ? ["unseen", "next"] : ["next"]))
            let health = try await group[index].health
            #expect(health.warnings == [] && health.equivocators == [])
            #expect(group.nodes[index].problems.current == [])
        }
        await group.nodes.stop()
    }

    @Test("A writer and the creator can leave and return, without losing roles or reusing numbers")
    func leaving() async throws {
        let group = try await Group(2)
        try await group.assign(.writer, to: 1)
        for index in [1, 0] {
            try await group[index].stream("s").append("before")
            #expect(try await group[index].leave())
            await expectRefusal("has left") { _ = try await group.entries(index) }
            try await group[index].join()
            try await group[index].stream("s").append("after", until: .heldBy(1))
        }
        for index in [0, 1] {
            #expect(try await group.entries(index) == ["before", "after", "before", "after"])
            #expect(try await group[index].members.count == 2)
            #expect(try await group[index].health.equivocators.isEmpty)
        }
        await group.nodes.stop()
    }

    @Test("A member hands its copy to the creator, or to all other members once the creator has left")
    func handOver() async throws {
        let group = try await Group(4)
        for index in 1...3 { try await group.assign(.writer, to: index) }
        try await group[0].pause()
        try await group[1].stream("s").append("mine", until: .heldBy(2))
        await expectRefusal("the creator has not confirmed") { try await group[1].leave() }
        try await group[0].resume()
        try await group[0].sync()
        #expect(try await group[0].leave())

        try await group[3].pause()
        try await LinkedNodes.wait {
            let error = await #expect(throws: MeshError.self) { try await group[1].leave() }
            return error?.description.contains("not every other member") != false
        }
        try await group[3].resume()
        #expect(try await group[1].leave())
        for index in [2, 3] { #expect(try await group.entries(index) == ["mine"]) }
        #expect(try await group[2].leave())
        await expectRefusal("no other member is left") { try await group[3].leave() }
        await group.nodes.stop()
    }

    @Test("A node that cannot list its closed channels starts no open one, which might have the same name")
    func unlisted() async throws {
        let nodes = try await StoringNodes(1)
        try await nodes.stream(0).append("first")
        await nodes.stop()
        let path = nodes.path(0, "channels-closed")
        try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: path)
        try await nodes.start(0)
        let new = nodes[0].channel("plans").stream("s")
        await expectRefusal("cannot be listed") { try await new.append("secret") }
        try await nodes.stream(0).append("second")
        try FileManager.default.removeItem(atPath: path)
        try await nodes.wait { (try? await nodes[0].channelNames) == ["c"] }
        try await new.append("public")
        await nodes.stop()
    }

    @Test("Nodes without keys refuse closed channels")
    func withoutKeys() async throws {
        let nodes = try await StoringNodes(1)
        await expectRefusal("need nodes with keys") { try await nodes[0].createClosedChannel("c") }
        let channel = nodes[0].channel("c", createdBy: Identity().publicKey)
        await expectRefusal("need nodes with keys") { try await channel.stream("s").append("x") }
        await nodes.stop()
    }
}
