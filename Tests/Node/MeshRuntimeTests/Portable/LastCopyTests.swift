import MeshCore
import MeshRuntime
import Testing

@Suite("The last copy of a committed entry")
struct LastCopyTests {
    @Test("It is kept although a voter's volume was rolled back while its node was down", arguments: 1...12)
    func rolledBackVolume(seed: Int) throws {
        var group = try GuardedGroup(seed: UInt64(seed))
        var isWritten = group.write("old")
        let snapshot = group.disks[1]
        group.stop(2, isKilled: false)
        isWritten = group.write("new") && isWritten
        // The marks are saved once a second.
        _ = group.run { _ in false }
        for node in [0, 1] { group.stop(node, isKilled: true) }
        group.disks[1] = snapshot
        for node in [1, 2] { try group.start(node) }
        isWritten = group.write("other") && isWritten
        try #require(isWritten)
        try group.start(0)
        _ = group.run { _ in false }
        #expect(group.commands(of: 0) == ["old", "new"])
        #expect(group.notices[0].contains { if case .diverged = $0 { true } else { false } })
    }
}
