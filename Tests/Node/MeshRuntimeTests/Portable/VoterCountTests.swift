import MeshCore
import MeshRuntime
import MeshTestKit
import Testing

@Suite("The voters of a group with learners")
struct VoterCountTests {
    /// A group whose first nodes vote, and in which every node keeps count.
    private struct Group {
        var raft: RaftCluster
        var counts: [VoterCount]
        var record: VoterCount.Record = VoterCount.Record()
        var now: Instant = .zero

        init(voters: Int, learners: [Int], seed: UInt64 = 1) throws {
            raft = RaftCluster(7, initialVoters: voters, seed: seed)
            counts = (0..<7).map { VoterCount(initialCount: $0 < voters ? voters : 0, seed: UInt64($0) << 32) }
            raft.run(for: .seconds(1))
            run(seconds: 1)
            for learner in learners { try change(.addLearner(NodeID(UInt64(learner)))) }
        }

        var leader: Int { get throws { Int(try #require(raft.leader).rawValue) } }
        var voters: [NodeID] { get throws { try raft[leader].node.configuration.voters } }
        var shortages: [VoterCount.Shortage] {
            counts.indices.filter { raft.hosts[$0].isUp }.compactMap { counts[$0].shortage }
        }

        mutating func run(seconds: Int) {
            for _ in 0..<seconds * 2 {
                raft.run(for: .milliseconds(500))
                now = now + .milliseconds(500)
                for index in counts.indices where raft.hosts[index].isUp {
                    let (status, hosts) = (raft.hosts[index].node.status, raft.hosts)
                    let (commands, highest) = counts[index].advance(
                        status, record, at: now, isRevoked: { _ in false },
                        isRunning: { hosts[Int($0.rawValue) - 1].isUp })
                    record.highest = highest ?? record.highest
                    for command in commands { raft.step(status.id, .command(command)) }
                }
            }
        }

        mutating func change(_ change: Raft.Change) throws {
            raft.change(try leader, [change])
            raft.run(for: .milliseconds(500))
            if case .remove(let node) = change { raft.crash(node) }
            run(seconds: 2)
        }

        /// Asks the first node to promote another, and returns the outcome.
        mutating func promote(_ node: UInt64) -> Result<Bool, RequestFailure>? {
            var (tracker, seen) = (PromotionTracker(seed: 7), raft[1].outputs.count)
            tracker.add(NodeID(node), id: 1, at: now, until: now + .seconds(5))
            while tracker.nextDeadline != nil {
                for command in tracker.advance(raft[1].node.status, at: now, isRevoked: { _ in false }) {
                    raft.step(NodeID(1), .command(command))
                }
                run(seconds: 1)
                for case .rejected(let id, let reason) in raft[1].outputs[seen...] {
                    tracker.handleRejected(id, reason)
                }
                seen = raft[1].outputs.count
            }
            return tracker.outcomes.first?.result
        }
    }

    @Test("A removed node that stays trusted returns once its departure has timed out, and no other node does")
    func readmission() throws {
        var group = try Group(voters: 3, learners: [4])
        let (leader, outsider) = (try group.leader, NodeID(4))
        group.raft.change(leader, [.remove(outsider)])
        group.run(seconds: 1)
        var readmission = Readmission(timeout: .seconds(3), seed: 9)
        func isMember(after seconds: Int, linked: [NodeID]) -> Bool {
            for _ in 0..<seconds {
                for command in readmission.advance(group.raft[leader].node.status, peers: linked, at: group.now) {
                    group.raft.step(NodeID(UInt64(leader)), .command(command))
                }
                group.run(seconds: 1)
            }
            return !group.raft[leader].node.configuration.duties(of: outsider).isEmpty
        }
        let voters = try group.voters
        #expect(!isMember(after: 4, linked: voters + [outsider]))
        #expect(!isMember(after: 8, linked: voters))
        #expect(!isMember(after: 4, linked: voters + [outsider]))
        #expect(isMember(after: 3, linked: voters + [outsider]))
        #expect(group.raft[4].node.configuration.duties(of: outsider) == .learner)
        #expect(try group.voters == voters)
    }

    @Test("A voter names a removed node once, unless its revocation follows", arguments: [false, true])
    func formerMember(isRevoked: Bool) throws {
        var group = try Group(voters: 3, learners: [4])
        let (leader, outsider) = (try group.leader, NodeID(4))
        var readmission = Readmission(timeout: .seconds(3), seed: 9)
        var named: [NodeID?] = []
        for second in 0..<5 {
            if second == 1 { group.raft.change(leader, [.remove(outsider)]) }
            group.run(seconds: 1)
            let revoked: SortedSet<NodeID> = isRevoked && second > 1 ? [outsider] : []
            named.append(readmission.nextFormerMember(group.raft[leader].node.status, revoked: revoked, at: group.now))
        }
        #expect(named == [nil, nil, isRevoked ? nil : outsider, nil, nil])
    }

    @Test("Replacing every voter by a learner or a voter, in either order, keeps their number", arguments: 0..<8)
    func replacement(choices: Int) throws {
        var group = try Group(voters: 3, learners: choices % 2 == 0 ? [] : [7], seed: UInt64(choices + 1))
        for old: UInt64 in 1...3 {
            let joinsAsVoter = choices & 3 == 3 && choices & 4 != 0
            let join: Raft.Change = joinsAsVoter ? .addPromotable(NodeID(old + 3)) : .addLearner(NodeID(old + 3))
            let steps = [join, .remove(NodeID(old))]
            for step in choices & 2 == 0 ? steps.reversed() : steps { try group.change(step) }
            #expect(try group.voters.count == 3)
        }
        group.run(seconds: 11)
        #expect(group.shortages.isEmpty && group.raft.violations.isEmpty)
    }

    @Test("The number outlasts a restart of all nodes")
    func restart() throws {
        var group = try Group(voters: 3, learners: [])
        try group.change(.remove(NodeID(3)))
        group.counts = group.counts.map { _ in VoterCount(initialCount: 0, seed: 99) }
        try group.change(.addLearner(NodeID(4)))
        #expect(try group.voters.count == 3)
    }

    @Test("A lack that no learner can fill is reported, until one returns or the operator chooses fewer voters")
    func shortage() throws {
        var group = try Group(voters: 3, learners: [4])
        group.raft.crash(NodeID(4))
        try group.change(.remove(NodeID(3)))
        #expect(group.shortages.isEmpty)
        group.run(seconds: 10)
        #expect(group.shortages.map { [$0.voters, $0.wanted] } == [[2, 3], [2, 3]])
        var shrunk = group
        shrunk.record.chosen = 2
        for (start, voters) in [(group, 3), (shrunk, 2)] {
            var group = start
            group.raft.restart(NodeID(4))
            group.run(seconds: 3)
            #expect(try group.voters.count == voters && group.shortages.isEmpty)
        }
    }

    @Test("A group that shrinks, or that has always had one voter, lacks nothing")
    func noLack() throws {
        var shrinking = try Group(voters: 5, learners: [])
        for node: UInt64 in [4, 5] { try shrinking.change(.remove(NodeID(node))) }
        for (start, voters) in [(shrinking, 3), (try Group(voters: 1, learners: [2, 3]), 1)] {
            var group = start
            group.run(seconds: 11)
            #expect(try group.voters.count == voters && group.shortages.isEmpty)
        }
    }

    @Test("An operator can promote only a learner that runs")
    func promotion() throws {
        var group = try Group(voters: 3, learners: [4, 5])
        group.raft.crash(NodeID(5))
        group.run(seconds: 2)
        let results = [4, 4, 5, 6].map { group.promote($0) }
        #expect(results[0] == .success(true) && results[1] == .success(false))
        #expect(results[2] == .failure(.refused("n5 is down or has not caught up; start it, and try again")))
        #expect(results[3] == .failure(.refused("n6 is not a member of the group")))
        #expect(try group.voters.count == 4)
    }

    @Test("A Byzantine voter stops only if more voters refuse it than may be faulty")
    func standing() {
        var standing = VoterStanding()
        standing.note(voters: (1...4).map { NodeID($0) }, quorum: 3, isRemoved: false)
        for peer: UInt64 in [2, 2, 9] { standing.noteRevocation(by: NodeID(peer)) }
        #expect(standing.verdict == .member)
        standing.noteLink(with: NodeID(2))
        standing.noteRevocation(by: NodeID(3))
        #expect(standing.verdict == .member)
        standing.note(voters: (2...5).map { NodeID($0) }, quorum: 3, isRemoved: true)
        #expect(standing.verdict == .removed)
        standing.noteRevocation(by: NodeID(4))
        #expect(standing.verdict == .shutOut)
    }
}
