import MeshBFT
import MeshCore
import MeshCryptography
import MeshServices
import Simulator
import Testing

@Suite("The hosting of a service on a real node")
struct HostingTests {
    private typealias Queue = ServiceQueue<Int, String, String>

    @Test("A service gets its members before any input, again after a failure, and starts no sooner than allowed")
    func lifecycle() {
        var queue = Queue(limitsEachPeer: false)
        #expect(queue.update(members: []) == false)
        #expect("\(queue.admit(at: .zero)) \(queue.admit(at: .zero))" == "starting running")
        queue.append(1)
        #expect(queue.takeBatch() == nil)
        #expect([queue.update(members: [contact(2)]), queue.update(members: [contact(2)])] == [true, false])
        let batch = queue.takeBatch()
        #expect(batch?.members == [contact(2)] && batch?.commands == [1])
        queue.append(2)
        queue.expect(1, until: .zero + .seconds(1), "early")
        queue.expect(2, until: .zero + .seconds(9), "late")
        #expect(queue.expireRequests(at: .zero + .seconds(1)) == ["early"])
        #expect(queue.complete(1) == nil)
        #expect(queue.stop(because: "full", retries: true, at: .zero) == ["late"])
        #expect("\(queue.admit(at: .zero + Queue.retryDelay / 2))" == #"failed("full")"#)
        #expect("\(queue.admit(at: .zero + Queue.retryDelay))" == "starting")
        #expect(queue.isIdle && queue.members == nil)
        _ = queue.stop(because: "gone", retries: false, at: .zero)
        #expect("\(queue.admit(at: .zero + .seconds(3_600)))" == #"failed("gone")"#)
        queue.close()
        #expect("\(queue.admit(at: .zero))" == "closed")
    }

    @Test("A peer's flood crowds out another's frame only if they share their limit", arguments: [false, true])
    func flood(limitsEachPeer: Bool) {
        var queue = Queue(limitsEachPeer: limitsEachPeer)
        _ = queue.admit(at: .zero)
        _ = queue.update(members: [])
        let frame = [UInt8](repeating: 0, count: Queue.byteLimit / 4)
        for peer: UInt64 in [2, 2, 2, 2, 2, 3] { queue.receive(frame, from: NodeID(peer)) }
        #expect(queue.takeBatch()?.frames.map { $0.peer.rawValue } == [2, 2, 2, 2] + (limitsEachPeer ? [3] : []))
    }

    @Test("Newcomers are trusted at once, and a leaver is revoked only after a block of the new epoch")
    func trust() {
        var group = Group(nodes: 5)
        var supervisor = BFT.Supervisor(hasDiverged: false)
        let entry: [BFT.Supervisor.Event] = [.enteredEpoch(leavers: [], isRemoved: false), .probe]
        #expect(supervisor.observe(group[2], at: .zero) == (1...4).map { .trust(contact($0)) } + entry)
        var leaver = supervisor
        for voter: UInt64 in 1...3 { group.decide(.approval(epoch: 0, voters: (2...5).map(contact)), at: voter) }
        let events = supervisor.observe(group[2], at: .zero)
        #expect(events.contains(.trust(contact(5))) && !events.contains(.revoke(contact(1))))
        #expect(leaver.observe(group[1], at: .zero).last == .enteredEpoch(leavers: [NodeID(1)], isRemoved: true))
        group.ask(.get(key: ""), at: 2)
        #expect(supervisor.observe(group[2], at: .zero) == [.skipped(to: 4), .revoke(contact(1))])
        #expect(supervisor.observe(group[2], at: .zero).isEmpty)
    }

    @Test("A stall is reported once, and only while a command waits")
    func stall() {
        var group = Group()
        var supervisor = BFT.Supervisor(hasDiverged: false)
        func events(at seconds: Int64) -> [BFT.Supervisor.Event] {
            supervisor.observe(group[1], at: .zero + .seconds(seconds))
        }
        _ = events(at: 0)
        #expect(events(at: 10).isEmpty)
        for node: UInt64 in 3...4 { group.simulation.crash(NodeID(node)) }
        group.ask(.get(key: ""), at: 1)
        #expect([20, 23, 24, 25].map(events) == [[], [], [.stalled(for: .seconds(4))], []])
        group.simulation.start(NodeID(3))
        group.run(for: .seconds(10))
        #expect(events(at: 26).last == .resumed)
    }

    @Test("Each peer has its own share of costly requests, and a node that has diverged takes no message")
    func shares() {
        var (supervisor, diverged) = (BFT.Supervisor(hasDiverged: false), BFT.Supervisor(hasDiverged: true))
        let read = BFT.Message.read(checkpoint: 1, offset: 0, count: 1)
        func admitted(from peer: UInt64, at milliseconds: Int64) -> Int {
            (0..<99).count { _ in supervisor.admits(read, from: NodeID(peer), at: .zero + .milliseconds(milliseconds)) }
        }
        #expect([admitted(from: 2, at: 0), admitted(from: 3, at: 0), admitted(from: 2, at: 100)] == [32, 32, 5])
        #expect(diverged.admits(.blocks([]), from: NodeID(2), at: .zero) == false)
    }

    @Test("A change of voters needs new keys and a running quorum, and is done once its epoch has ended")
    func voterChange() throws {
        var group = Group(nodes: 5)
        func change(adding newcomer: UInt64?, removing leaver: UInt64?) throws -> BFT.VoterChange {
            try BFT.VoterChange(
                after: group[2].configurations, adding: newcomer.map(contact), removing: leaver.map { NodeID($0) })
        }
        let (swap, other) = (try change(adding: 5, removing: 1), try change(adding: 5, removing: nil))
        #expect(throws: BFT.VoterChange.Refusal.neverVoted(NodeID(9))) { try change(adding: nil, removing: 9) }
        #expect(throws: BFT.VoterChange.Refusal.noQuorum(3, of: 4, absent: [NodeID(4)])) {
            try swap.approval(running: [NodeID(1), NodeID(2), NodeID(3)])
        }
        let approval = try swap.approval(running: [NodeID(2), NodeID(3), NodeID(4)])
        for voter: UInt64 in 1...3 {
            #expect(swap.progress(at: group[2]) == .needsApprovals)
            group.decide(approval, at: voter)
        }
        #expect(swap.progress(at: group[2]) == .done && other.progress(at: group[2]) == .superseded)
        #expect(try change(adding: 5, removing: 1).isDone && !swap.isDone)
        #expect(throws: BFT.VoterChange.Refusal.hasVoted(NodeID(1))) { try change(adding: 1, removing: nil) }
    }
}
