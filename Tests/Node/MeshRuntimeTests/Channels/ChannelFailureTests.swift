import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Channels whose files are damaged or unwritable")
struct ChannelFailureTests {
    enum Loss: CaseIterable {
        case flippedBit
        case segments
        case channelFolder
        case allChannels

        func inflict(on nodes: StoringNodes, _ index: Int) throws {
            let paths: [String]
            switch self {
            case .flippedBit: return try nodes.corrupt("first", at: index)
            case .segments: paths = nodes.files(index, "channels/c").filter { $0 != "lock" }.map { "channels/c/\($0)" }
            case .channelFolder: paths = ["channels/c"]
            case .allChannels: paths = ["channels"]
            }
            for path in paths { try FileManager.default.removeItem(atPath: nodes.path(index, path)) }
        }
    }

    @Test("A loss is reported, blocks edits, and is repaired by a peer without a fork", arguments: Loss.allCases)
    func whileStopped(loss: Loss) async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[1].channel("c").join()
        for entry in ["first", "second"] as [Bytes] { try await nodes.stream(0).append(entry, until: .heldBy(1)) }
        await nodes.stop()
        try loss.inflict(on: nodes, 0)
        // The second start has only the repaired files to go by.
        for _ in 0..<2 {
            try await nodes.start(0, timeout: .milliseconds(100))
            #expect(try await nodes[0].channelHealth.map(\.condition) == [.recovering])
            #expect(nodes[0].problems.current.map(\.kind) == [.channelDamaged])
            #expect(try await nodes[0].syncChannels().problems.count == 1)
            await #expect(throws: MeshError.self) { try await nodes.stream(0).append("too early") }
            await #expect(throws: MeshError.self) { try await nodes.entries(0) }
            await nodes.stop(0)
        }
        #expect(nodes.files(0, "damaged-channels") == (loss == .flippedBit ? ["c.1"] : []))
        for index in 0..<2 { try await nodes.start(index) }
        try await nodes.wait { try await nodes.health(0).condition == .healthy }
        try await nodes.stream(0).append("third", until: .heldBy(1))
        for index in 0..<2 {
            #expect(try await nodes.entries(index) == ["first", "second", "third"])
            #expect(try await nodes.health(index).equivocators.isEmpty)
        }
        #expect(nodes[0].problems.current.isEmpty)
        await nodes.stop()
    }

    @Test("A running node rewrites lost files from memory", arguments: Loss.allCases, [false, true])
    func whileRunning(loss: Loss, appends: Bool) async throws {
        let nodes = try await StoringNodes(1) { $0.acknowledgementDelay = .seconds(3_600) }
        for entry in ["first", "second"] as [Bytes] { try await nodes.stream(0).append(entry) }
        // The node notices a flipped bit by the file's time, which has a resolution of some milliseconds.
        try await Task.sleep(for: .milliseconds(100))
        try loss.inflict(on: nodes, 0)
        if appends { try await nodes.stream(0).append("third") }
        await nodes.stop()
        try await nodes.start(0)
        #expect(try await nodes.health(0).condition == .healthy)
        #expect(try await nodes.entries(0) == ["first", "second"] + (appends ? ["third"] : []))
        await nodes.stop()
    }

    @Test("Entries after the damage that no peer has are kept, and the next sync reports the repair once")
    func onlyCopy() async throws {
        let nodes = try await StoringNodes(2)
        try await nodes[1].channel("c").join()
        try await nodes.stream(0).append("first", until: .heldBy(1))
        await nodes.stop(1)
        try await nodes.stream(0).append("only here")
        await nodes.stop(0)
        try nodes.corrupt("first", at: 0)
        for index in [1, 0] { try await nodes.start(index) }
        try await nodes.wait { try await nodes.health(0).condition == .healthy }
        #expect(try await nodes[0].syncChannels().problems.map { $0.contains("has been repaired") } == [true])
        #expect(try await nodes[0].syncChannels().problems.isEmpty)
        for index in 0..<2 { #expect(try await nodes.entries(index) == ["first", "only here"]) }
        #expect(nodes[0].problems.current.map(\.kind) == [.channelRepaired])
        try FileManager.default.removeItem(atPath: try #require(try await nodes.health(0).damagedFiles))
        try await nodes.wait { try await nodes[0].channelHealth[0].damagedFiles == nil }
        #expect(nodes[0].problems.current.isEmpty)
        await nodes.stop()
    }

    @Test("A peer that lacks the node's latest edit does not end the recovery")
    func stalePeer() async throws {
        let nodes = try await StoringNodes(3)
        for index in 1...2 { try await nodes[index].channel("c").join() }
        try await nodes.stream(0).append("first", until: .heldBy(2))
        await nodes.stop(1)
        try await nodes.stream(0).append("second", until: .heldBy(1))
        await nodes.stop()
        try Loss.channelFolder.inflict(on: nodes, 0)
        for index in 0..<2 { try await nodes.start(index) }
        try await nodes.wait { try await nodes.health(0).lastSyncTime != nil && nodes.files(0, "channels") == ["c"] }
        try await nodes.wait { try await nodes.health(0).entryCount == 1 }
        #expect(try await nodes.health(0).condition == .recovering)
        try await nodes.start(2)
        try await nodes.wait { try await nodes.health(0).condition == .healthy }
        #expect(try await nodes.entries(0) == ["first", "second"])
        await nodes.stop()
    }

    @Test("A loss that no peer can repair lasts until it is accepted")
    func acceptedLoss() async throws {
        let nodes = try await StoringNodes(1)
        for entry in ["first", "second"] as [Bytes] { try await nodes.stream(0).append(entry) }
        await #expect(throws: MeshError.self) { try await nodes[0].channel("c").acceptLoss() }
        await nodes.stop()
        try nodes.corrupt("second", at: 0)
        try await nodes.start(0)
        #expect(try await nodes.health(0).problem?.contains("accept-loss") == true)
        try await nodes[0].channel("c").acceptLoss()
        try await nodes.stream(0).append("third")
        await nodes.stop()
        try await nodes.start(0)
        #expect(try await nodes.entries(0) == ["first", "third"])
        #expect(nodes.files(0, "damaged-channels") == ["c.1"])
        await nodes.stop()
    }

    @Test("A channel that cannot be opened is reported, and opens by itself once it can")
    func obstructed() async throws {
        // An acknowledgement after the restart would add a segment.
        let nodes = try await StoringNodes(1) { $0.acknowledgementDelay = .seconds(1_000) }
        try await nodes.stream(0).append("first")
        await nodes.stop()
        // Unlike a permission, a folder in place of the lock file also stops the superuser.
        let lock = nodes.path(0, "channels/c/lock")
        try FileManager.default.removeItem(atPath: lock)
        try FileManager.default.createDirectory(atPath: lock, withIntermediateDirectories: false)
        let before = nodes.files(0, "channels/c")
        try await nodes.start(0)
        #expect(try await nodes[0].channelHealth.map(\.condition) == [.failed])
        #expect(nodes[0].problems.current.map(\.kind) == [.channelFailed])
        await #expect(throws: MeshError.self) { try await nodes.stream(0).append("refused") }
        try await nodes[0].channel("other").stream("s").append("unaffected")
        try FileManager.default.removeItem(atPath: lock)
        try await nodes.wait { nodes[0].problems.current.isEmpty }
        #expect(try await nodes.entries(0) == ["first"])
        #expect(nodes.files(0, "channels/c") == before && nodes.files(0, "damaged-channels").isEmpty)
        await nodes.stop()
    }
}
