import MeshCore
import MeshRuntime
import Testing

@Suite("A voter whose folder is a copy")
struct CopiedVoterTests {
    /// Only the second node, which is down, has the write that the first one has lost.
    private func heldGroup(seed: UInt64) throws -> GuardedGroup {
        var group = try GuardedGroup(seed: seed)
        var isWritten = group.write("old")
        group.stop(2, isKilled: false)
        var copy = group.disks[0]
        copy.inode = 2
        isWritten = group.write("new") && isWritten
        try #require(isWritten)
        for node in [0, 1] { group.stop(node, isKilled: seed % 2 == 0) }
        group.disks[0] = copy
        for node in [0, 2] { try group.start(node) }
        group.stop(0, isKilled: false)
        try group.start(0)
        let hasLeader = group.run { $0.processes.contains { $0?.raft.role == .leader } }
        #expect(!hasLeader && group.notices[0].contains(.awaitsVoters([NodeID(2)])))
        return group
    }

    @Test("Neither time nor a restart ends its wait, and no write is lost", arguments: 1...6)
    func waits(seed: Int) throws {
        var group = try heldGroup(seed: UInt64(seed))
        try group.start(1)
        let isWritten = group.write("last")
        #expect(isWritten && group.commands(of: 0) == ["old", "new", "last"])
    }

    @Test("The operator can end the wait, and the loss is reported when it is found")
    func overridden() throws {
        var group = try heldGroup(seed: 1)
        group.letVote(0, without: 1)
        let isWritten = group.write("last")
        try group.start(1)
        let isReported = group.run { $0.notices[0].contains(.lateDetection) }
        #expect(isWritten && isReported)
    }

    @Test("Once it has met all voters, two of three restart without the third")
    func restart() throws {
        var group = try GuardedGroup(seed: 1)
        _ = group.write("old")
        group.stop(0, isKilled: false)
        group.disks[0].inode = 2
        try group.start(0)
        _ = group.write("new")
        for node in GuardedGroup.nodes { group.stop(node, isKilled: true) }
        for node in [0, 2] { try group.start(node) }
        let isWritten = group.write("last")
        #expect(isWritten && group.commands(of: 0) == ["old", "new", "last"])
    }
}
