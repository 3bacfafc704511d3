import MeshCore
import MeshRuntime
import Testing

@Suite("Sequences of disk incidents")
struct DiskIncidentTests {
    private enum Incident: CaseIterable {
        case restart, emptyFolder, emptyLog, loseHistory, restoreFolder, restoreLog
    }

    /// An operator who damages one node at a time while the others run, and waits for its repair.
    private struct Operator {
        var group: GuardedGroup
        var copies: [[GuardedGroup.Disk]] = [[], [], []]
        var written: [Bytes] = []
        var story: String = ""

        init(seed: UInt64) throws {
            group = try GuardedGroup(seed: seed)
            try write()
        }

        mutating func write() throws {
            written.append(Bytes("\(written.count)"))
            let isWritten = group.write(written[written.count - 1])
            try #require(isWritten, "no progress after\(story): \(group.notices)")
        }

        mutating func causeIncident() throws {
            // Most incidents hit one node, whose copies then descend from different histories.
            let node = max(0, group.random(below: 6) - 3)
            copies[node].append(group.disks[node])
            try write()
            // A second incident may come before the repair.
            for _ in 0...group.random(below: 4) / 3 {
                group.stop(node, isKilled: group.random(below: 2) == 0)
                let incident = Incident.allCases[group.random(below: Incident.allCases.count)]
                let index = group.random(below: copies[node].count)
                story += " \(incident)(\(node), copy \(index))"
                switch incident {
                case .restart: break
                case .emptyFolder: group.disks[node] = GuardedGroup.Disk()
                case .emptyLog: group.disks[node].log = Raft.Stable()
                case .loseHistory: group.disks[node].history = nil
                case .restoreFolder: group.disks[node] = copies[node][index]
                case .restoreLog: group.disks[node].log = copies[node][index].log
                }
                try group.start(node)
                var ticks = 0
                _ = group.run { _ in exchange(&ticks, with: ticks + 1) == 2 }
            }
            story += ";"
            try write()
        }
    }

    private static func warnsOfLoss(_ notice: AmnesiaGuard.Notice) -> Bool {
        switch notice {
        case .lateDetection, .majorityRolledBack, .newCluster, .diverged, .peerDiverged: true
        case _: false
        }
    }

    @Test("While the other nodes run, every incident is repaired without a loss or a warning", arguments: 1...30)
    func careful(seed: Int) throws {
        var run = try Operator(seed: UInt64(seed))
        for _ in 0..<8 {
            try run.causeIncident()
            try #require(!run.group.notices.joined().contains(where: Self.warnsOfLoss), "after\(run.story)")
            for node in GuardedGroup.nodes { try #require(run.group.commands(of: node) == run.written) }
        }
    }

    @Test("If both followers are rolled back under a running leader, its log wins", arguments: 1...20)
    func majority(seed: Int) throws {
        var run = try Operator(seed: UInt64(seed))
        let followers = GuardedGroup.nodes.filter { run.group.processes[$0]?.raft.status.role != .leader }
        try #require(followers.count == 2)
        let copies = run.group.disks
        try run.write()
        for node in followers { run.group.stop(node, isKilled: true) }
        for node in followers {
            run.group.disks[node] = copies[node]
            try run.group.start(node)
            var ticks = run.group.random(below: 4)
            _ = run.group.run { _ in exchange(&ticks, with: ticks - 1) == 0 }
        }
        try run.write()
        for node in GuardedGroup.nodes { #expect(run.group.commands(of: node) == run.written) }
    }

    @Test("After any such incidents, a rollback that loses a write is reported", arguments: 1...15, [false, true])
    func careless(seed: Int, restarts: Bool) throws {
        var run = try Operator(seed: UInt64(seed))
        for _ in 0..<4 { try run.causeIncident() }
        run.group.stop(2, isKilled: false)
        try run.write()
        let copy = run.group.disks[0]
        if seed % 2 == 0 {
            run.group.stop(0, isKilled: false)
            try run.group.start(0)
        }
        try run.write()
        // The only witness is down while the rolled-back node helps to elect a leader.
        for node in [0, 1] { run.group.stop(node, isKilled: false) }
        run.group.disks[0] = copy
        for node in [0, 2] { try run.group.start(node) }
        try run.write()
        try #require(run.group.commands(of: 0) != run.written)
        if restarts {
            run.group.stop(0, isKilled: true)
            try run.group.start(0)
        }
        try run.group.start(1)
        let isReported = run.group.run { $0.notices[0].contains(.lateDetection) }
        #expect(isReported, "after\(run.story)")
    }
}
