import MeshCore
import MeshRuntime
import MeshTestKit
import Testing

@Suite("No answer means unknown")
struct SilentPeerTests {
    private let items = (0..<100).map { CopyCluster.Item(kind: $0 % 2 == 0 ? .dht : .vault, id: Bytes("\($0)")) }

    private func ready(seed: UInt64 = 1, size: Int = 3) throws -> CopyCluster {
        let cluster = CopyCluster(seed: seed, size: size)
        try #require(cluster.run(for: .seconds(1)) { cluster.members.allSatisfy { isReady($0, in: cluster) } })
        return cluster
    }

    private func isReady(_ node: NodeID, in cluster: CopyCluster) -> Bool { cluster.keeper(of: node)?.isReady == true }

    @Test(
        "An emptied node is ready only with all its data, however its peers freeze, stop or dawdle", arguments: 1...12)
    func replacingDisks(seed: Int) throws {
        let cluster = try ready(seed: UInt64(seed), size: 3 + seed % 3)
        for item in items { cluster.write(item, version: 1, on: Array(cluster.replicas(of: item).prefix(2))) }
        cluster.listingTime = .seconds(cluster.random.pick([0, 0, 3]))
        for node in cluster.members.prefix(2) {
            let outage = Interval.seconds(cluster.random.pick([3, 10, 40]))
            cluster.crash(node, emptying: true)
            cluster.start(node)
            cluster.run(for: .milliseconds(Int64(cluster.random.number(below: 20))))
            for peer in cluster.members where peer != node {
                let fate = cluster.random.number(below: 3)
                if fate == 0 { cluster.crash(peer) }
                if fate == 1 { cluster[peer].frozenUntil = cluster.now + outage }
            }
            if seed % 2 == 0 { cluster.start(node) }
            cluster.run(for: outage) { isReady(node, in: cluster) }
            for peer in cluster.members where cluster[peer].run == 0 { cluster.start(peer) }
            #expect(cluster.run(for: .seconds(90)) { isReady(node, in: cluster) })
            #expect(items.allSatisfy { !cluster.replicas(of: $0).contains(node) || cluster[node].disk[$0] == 1 })
        }
        #expect(!cluster.hasWarned)
    }

    @Test("A node that starts last passes a probe only once a peer has what it alone had", arguments: 1...6)
    func soleCopies(seed: Int) throws {
        let cluster = try ready(seed: UInt64(seed))
        let node = cluster.members[0]
        cluster.crash(node)
        for item in items { cluster.write(item, version: 1, on: [node]) }
        cluster.lossPercent = seed % 2 * 10
        cluster.start(node)
        #expect(cluster.run(for: .seconds(25)) { cluster.keeper(of: node)?.passesProbe == true })
        #expect(items.allSatisfy { item in cluster.members.dropFirst().contains { cluster[$0].disk[item] == 1 } })
    }

    @Test("After a stall, a node passes a probe only once a read has succeeded")
    func stall() throws {
        let cluster = try ready()
        let node = cluster.members[0]
        func passes() -> Bool { cluster.keeper(of: node)?.passesProbe == true }
        try #require(cluster.run(for: .seconds(2), until: passes))
        for peer in cluster.members.dropFirst() { cluster.crash(peer) }
        var keeper = try #require(cluster.keeper(of: node))
        keeper.noteStall()
        cluster[node].keeper?.machine = keeper
        #expect(!cluster.run(for: .seconds(60), until: passes))
        cluster.start(cluster.members[1])
        #expect(cluster.run(for: .seconds(2), until: passes))
    }

    @Test("A member that is down holds up only a node that has lost data, which names it and can do without it")
    func absentMember() throws {
        let cluster = try ready()
        let (node, absent) = (cluster.members[0], cluster.members[2])
        cluster.crash(absent)
        cluster.start(node)
        #expect(cluster.run(for: .seconds(1)) { isReady(node, in: cluster) })
        cluster.crash(node, emptying: true)
        cluster.start(node)
        #expect(!cluster.run(for: .seconds(100)) { isReady(node, in: cluster) })
        #expect(cluster[node].findings?.awaited == [absent])
        var keeper = try #require(cluster.keeper(of: node))
        keeper.excuse([absent])
        cluster[node].keeper?.machine = keeper
        #expect(cluster.run(for: .seconds(1)) { isReady(node, in: cluster) })
        #expect(cluster[node].findings?.awaited == [] && !cluster[node].hasLostData)
    }

    @Test("A sync fetches what was written after the start, and fails while a connected peer is silent")
    func catchUp() throws {
        let cluster = try ready()
        let (node, peer) = (cluster.members[0], cluster.members[1])
        func sync() throws -> CatchUp {
            let catchUp = CatchUp(with: nil, without: [], within: .seconds(5), at: cluster.now)
            return try #require(cluster.complete(catchUp, on: node))
        }
        cluster.run(for: .seconds(1))
        for item in items { cluster.write(item, version: 1, on: [peer]) }
        cluster[peer].frozenUntil = cluster.now + .seconds(6)
        let failed = try sync()
        #expect(!failed.hasSucceeded && failed.refill.awaited == [peer] && cluster[node].disk.isEmpty)
        #expect(try sync().hasSucceeded && cluster[node].disk.count == items.count)
        cluster.crash(peer)
        #expect(try sync().unheard == [peer])
    }

    @Test("A learner waits for the log of a leader that had made its offer before it led")
    func learner() {
        let (node, leader) = (NodeID(1), NodeID(2))
        var view = ClusterView(of: node, members: [leader], running: [leader])
        var theirs = ClusterView(of: leader, members: [node], running: [node])
        var refill = Refill(at: .zero)
        for leads in [false, true] {
            (view.isInCluster, view.leader, theirs.leader) = (leads, leads ? leader : nil, leads ? leader : nil)
            #expect(refill.exchangeOffers(in: view, at: .zero).count == 1)
            var offer = Offer(run: 1)
            offer.add(
                [Holding(id: "", version: "9", replicas: [leader], wantedCopies: 1)], of: .store, for: node, in: theirs)
            refill.receive(offer.items, from: leader)
            #expect(refill.exchangeOffers(in: view, at: .zero).isEmpty)
            #expect(refill.advance(in: view, at: .zero).isEmpty && !refill.isReady)
        }
        #expect(refill.kinds == [.store])
    }

    @Test("A node that has all its data is ready only once it is a voter again", arguments: [false, true])
    func promotion(hasLostData: Bool) {
        let (node, peer) = (NodeID(1), NodeID(2))
        var view = ClusterView(of: node, members: [peer], running: [peer])
        var refill = Refill(hasLostData: hasLostData, at: .zero)
        view.awaitsPromotion = true
        _ = refill.exchangeOffers(in: view, at: .zero)
        refill.receive(Offer(run: 1).items, from: peer)
        _ = refill.exchangeOffers(in: view, at: .zero)
        let later = Instant.zero + Refill.stallTimeout * 2
        for now in [Instant.zero, later] {
            #expect(refill.advance(in: view, at: now).isEmpty && !refill.isReady)
        }
        #expect(refill.explanation.contains("voter"))
        view.awaitsPromotion = false
        #expect(refill.advance(in: view, at: later).isEmpty && refill.isReady)
    }

    @Test("An emptied node that cannot rejoin its cluster names the silent member, and gives up nothing")
    func cutOff() {
        let (node, peer, silent) = (NodeID(1), NodeID(2), NodeID(3))
        var view = ClusterView(of: node, members: [peer, silent], running: [peer])
        var refill = Refill(hasLostData: true, at: .zero)
        view.isInCluster = false
        _ = refill.exchangeOffers(in: view, at: .zero)
        refill.receive(Offer(run: 1).items, from: peer)
        _ = refill.exchangeOffers(in: view, at: .zero)
        #expect(refill.advance(in: view, at: .zero).isEmpty && refill.awaited == [silent])
        #expect(refill.explanation.contains("\(silent)") && !refill.explanation.contains("--without"))
    }

    @Test("A disk is needed if the node would not become ready without it, and so is the key of the last admin")
    func dispensability() throws {
        let cluster = try ready()
        let (node, peer) = (cluster.members[0], cluster.members[1])
        func canLose(isByzantine: Bool = false, admins: [NodeID] = []) -> [String] {
            let audit = cluster.audit(node, isThorough: true)
            let verdict = Dispensability(audit: audit, isRefilling: false, isByzantine: isByzantine, admins: admins)
            return (verdict.canLoseNode ? ["node"] : []) + (verdict.canLoseDisk ? ["disk"] : [])
        }
        #expect(canLose(admins: [node, peer]) == ["node", "disk"])
        #expect(canLose(admins: [node]) == ["disk"])
        #expect(canLose(isByzantine: true) == ["node"])
        cluster.crash(peer)
        #expect(canLose() == ["node"])
        #expect(canLose(admins: [node, peer]) == [])
    }
}
