import MeshCore
import MeshRuntime
import Synchronization
import Testing

@Suite("Syncing channels on demand")
struct ChannelSyncTests {
    @Test("A sync exchanges edits in both directions with the chosen peers, without any periodic round")
    func onDemand() async throws {
        let nodes = try await StoringNodes(4) { $0.interval = .seconds(1_000_000) }
        let channels = (0..<3).map { nodes[$0].channel("c") }
        for channel in channels { try await channel.join() }
        for channel in channels { try await nodes.wait { try await channel.onlineMembers.count == 3 } }
        for channel in channels { try await channel.pause() }
        for (index, channel) in channels.enumerated() { try await channel.stream("s").append(Bytes("\(index)")) }
        await #expect(throws: MeshError.self) { try await channels[0].sync() }
        #expect(try await nodes.health(0).pendingCount == 1)
        for channel in channels { try await channel.resume() }
        #expect(try await channels[0].sync(with: NodeID(2)) == [NodeID(2)])
        for index in 0..<2 { #expect(try await nodes.entries(index).sorted().starts(with: ["0", "1"])) }
        let report = try await nodes[2].syncChannels()
        #expect(report.peers == [NodeID(1), NodeID(2)] && report.problems.isEmpty && report.matchedCount == 1)
        #expect(try await nodes.entries(2).sorted() == ["0", "1", "2"])
        #expect(try await nodes.health(2).lastSyncTimes.keys.sorted() == [NodeID(1), NodeID(2)])
        #expect(try await channels[0].sync(with: NodeID(4)).isEmpty, "that node is not a member")
        await #expect(throws: MeshError.self) { try await channels[0].sync(with: NodeID(9)) }
        await nodes.stop()
    }

    @Test("A sync with a member that ignores probes waits for its digest, and sends no requests that postpone it")
    func memberWithoutProbes() async throws {
        let (network, ids, requests) = (InProcessNetwork(), [NodeID(1), NodeID(2)], ReleasedTransport.Requests())
        let configurations = ids.map { id in
            var configuration = Mesh.Configuration(id: id, peers: ids)
            (configuration.node.raft, configuration.operationTimeout) = (nil, .seconds(30))
            configuration.channels.interval = .milliseconds(100)
            return configuration
        }
        let new = Mesh(configurations[0]) { () throws(MeshError) in try InProcessTransport(network, ids[0]) }
        let old = Mesh(configurations[1]) { () throws(MeshError) in
            ReleasedTransport(base: try InProcessTransport(network, ids[1]), requests: requests)
        }
        for node in [new, old] { try await node.start() }
        try await old.channel("c").join()
        try await new.channel("c").stream("s").append("first", until: .heldBy(1))
        // By the end of these calls, the node has found that its probes get no answer.
        try await LinkedNodes.wait { try await new.channel("c").sync() == [ids[1]] }
        // Before its first use of a channel, a node asks such a peer for the contents.
        for isEdit in [false, true] {
            let (channel, before) = (new.channel(isEdit ? "edited" : "joined"), requests.count.load(ordering: .relaxed))
            if isEdit { try await channel.stream("s").append("text") } else { try await channel.join() }
            try await LinkedNodes.wait { requests.count.load(ordering: .relaxed) > before }
        }
        try await new.channel("other").sync()
        requests.count.store(0, ordering: .relaxed)
        for _ in 0..<3 { #expect(try await new.channel("c").sync(with: ids[1]) == [ids[1]]) }
        let count = requests.count.load(ordering: .relaxed)
        #expect(count == 0)
        for node in [new, old] { await node.stop() }
    }

    @Test("A node uses its channel settings, and rejects invalid ones")
    func settings() async throws {
        let nodes = try await StoringNodes(1) { $0.maxMessageBytes = 4_096 }
        let edits = (0..<100).map { Channel.EditRequest("s", .insert(Bytes(String(repeating: "x\($0)", count: 30)))) }
        await #expect(throws: MeshError.tooLarge) { try await nodes[0].channel("c").edit(edits) }
        await nodes.stop()
        let usual = try await StoringNodes(1)
        try await usual[0].channel("c").edit(edits)
        await usual.stop()
        await #expect(throws: MeshError.self) { _ = try await StoringNodes(1) { $0.fanout = 0 } }
    }
}

/// Passes only the channel envelopes that released nodes know, and so no probes.
private struct ReleasedTransport: Transport, ~Copyable {
    /// Counts the received requests to reconcile by ranges.
    final class Requests: Sendable {
        let count: Atomic<Int> = Atomic(0)
    }

    private static let envelopeVersion: UInt8 = 2

    var base: InProcessTransport
    let requests: Requests

    var alarm: Wakeup { base.alarm }

    mutating func send(_ message: MeshNode.Message, to peer: NodeID) { base.send(message, to: peer) }

    mutating func send(own content: [UInt8], to peer: NodeID) {
        if content.first == Self.envelopeVersion { base.send(own: content, to: peer) }
    }

    mutating func wait(until deadline: Instant?, into events: inout [TransportEvent]) {
        base.wait(until: deadline, into: &events)
    }

    mutating func takeOwnMessages() -> [(content: [UInt8], from: NodeID)] {
        base.takeOwnMessages().filter { [requests] content, _ in
            var reader = WireReader(content)
            guard (try? reader.byte()) == Self.envelopeVersion, (try? reader.bytes(limit: 64)) != nil else {
                return false
            }
            if case .summary? = try? Channel.Message(from: &reader) { requests.count.add(1, ordering: .relaxed) }
            return true
        }
    }
}
