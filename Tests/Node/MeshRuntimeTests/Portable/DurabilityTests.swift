import MeshCore
import MeshRuntime
import MeshTestKit
import Testing

@Suite("Counting copies and refilling")
struct DurabilityTests {
    private let own = NodeID(1)
    private let peers = (2...5).map { NodeID($0) }

    private func holding(_ number: Int, on replicas: [NodeID], wanted: Int = 1, isHeld: Bool = true) -> Holding {
        Holding(id: Bytes("\(number)"), version: "1", replicas: replicas, wantedCopies: wanted, isHeld: isHeld)
    }

    private func offer(_ holdings: [Holding], of kind: DataKind, run: UInt64 = 1) -> [Bytes] {
        var offer = Offer(run: run)
        offer.add(holdings, of: kind, for: own, in: ClusterView(of: peers[0], members: [own], running: [own]))
        return offer.items
    }

    @Test("A count agrees with the disks of random clusters", arguments: 1...4)
    func count(shard: Int) {
        var seen = (safe: 0, short: 0, lost: 0)
        for seed in 0..<500 {
            var random = RandomStream(seed: UInt64(shard * 1_000 + seed))
            let holdings = (0..<random.number(below: 4)).map { number in
                let replicas = [own] + peers.filter { _ in random.number(below: 2) == 0 }
                let wanted = replicas.count + (random.number(below: 8) == 0 ? 1 : 0)
                return holding(number, on: replicas, wanted: wanted, isHeld: random.number(below: 5) > 0)
            }
            var (states, disks) = ([NodeID: String](), [NodeID: Set<Bytes>]())
            for peer in peers {
                states[peer] = random.pick(["up", "up", "up", "up", "up", "down", "leaving", "refilling"])
                disks[peer] = Set(holdings.map(\.id).filter { _ in random.number(below: 4) > 0 })
            }
            var replicas = ReplicaCount.all(for: holdings, on: own)
            for index in replicas.indices where states[replicas[index].node] != "down" {
                let node = replicas[index].node
                replicas[index].record(
                    Confirmation(
                        run: 1, isTransient: states[node] == "leaving", isRefilling: states[node] == "refilling",
                        flags: replicas[index].unconfirmed.map { disks[node]?.contains(holdings[$0].id) == true }))
            }
            let count = CopyCount(.dht, holdings: holdings, replicas: replicas)

            func others(_ holding: Holding, _ test: (_ has: Bool, _ state: String?) -> Bool) -> Int {
                holding.replicas.count { $0 != own && test(disks[$0]?.contains(holding.id) == true, states[$0]) }
            }
            func mayHave(_ has: Bool, _ state: String?) -> Bool { has || state == "down" || state == "refilling" }
            let held = holdings.filter(\.isHeld)
            let isSafe = held.allSatisfy { holding in
                others(holding) { $0 && $1 != "down" } == holding.replicas.count - 1
                    && others(holding) { $0 && $1 != "down" && $1 != "leaving" } > 0
            }
            #expect(count.obstacles.isEmpty == isSafe, "seed \(seed)")
            #expect(count.short.count == held.count { others($0, mayHave) + 1 < $0.wantedCopies }, "seed \(seed)")
            #expect(count.lost.count == holdings.count { !$0.isHeld && others($0, mayHave) == 0 }, "seed \(seed)")
            seen = (
                seen.safe + (isSafe && !held.isEmpty ? 1 : 0), seen.short + count.short.count,
                seen.lost + count.lost.count
            )
        }
        #expect(min(seen.safe, seen.short, seen.lost) > 10)
    }

    @Test("What a replica confirmed before it restarted does not count")
    func restart() throws {
        let holdings = (0..<2).map { holding($0, on: [peers[0]]) }
        var replica = try #require(ReplicaCount.all(for: holdings, on: own).first)
        replica.record(Confirmation(run: 1, flags: [true, false]))
        #expect(replica.unconfirmed == [1])
        replica.record(Confirmation(run: 2, flags: [true]))
        #expect(replica.unconfirmed == [0, 1])
    }

    @Test("Only an item that stays faulty is a lasting fault")
    func lastingFault() {
        var fault = LastingFault(gracePeriod: .seconds(2))
        for second in 0..<10 {
            fault.note([UInt32(second), UInt32(second + 1)], at: .zero + .seconds(Int64(second)))
            #expect(fault.isSuspected && !fault.isEstablished)
        }
        fault.note([10], at: .zero + .seconds(11))
        #expect(fault.isEstablished)
        fault.note([], at: .zero + .seconds(12))
        #expect(!fault.isSuspected && !fault.isEstablished)
    }

    @Test("A refill ends with everything that a peer offered, or reports a loss; it never reports a false one")
    func refill() {
        var outcomes = (whole: 0, lost: 0)
        for seed in UInt64(1)...150 {
            var random = RandomStream(seed: seed)
            let items = (0..<1 + random.number(below: 150)).map { holding($0, on: [own]) }
            var (disks, runs) = ([NodeID: Set<Bytes>](), [NodeID: UInt64]())
            var (disk, now, hasReported) = (Set<Bytes>(), Instant.zero, false)
            var refill = Refill(at: now)
            let view = ClusterView(of: own, members: peers, running: peers)
            #expect(refill.exchangeOffers(in: view, at: now).count == peers.count)
            for peer in peers {
                let offered = items.filter { _ in random.number(below: 10) > 0 }
                (disks[peer], runs[peer]) = (Set(offered.map(\.id)), 1)
                #expect(refill.advance(in: view, at: now).isEmpty && !refill.isReady)
                refill.receive(offer(offered, of: .vault), from: peer)
                #expect(refill.exchangeOffers(in: view, at: now).isEmpty)
            }
            let promised = disks.values.reduce(Set<Bytes>()) { $0.union($1) }
            let wipes = random.pick([0, 1, 3, 8])
            for tick in 0..<2_000 where !refill.isFinished {
                now = now + Interval.milliseconds(500)
                if tick < wipes, case let peer = random.pick(peers) {
                    (disks[peer], runs[peer]) = ([], UInt64(tick + 2))
                }
                while let checked = refill.batch(of: .vault) {
                    let step = refill.check(.vault, has: checked.holdings.map { disk.contains($0.id) }, at: now)
                    if step == .next { continue }
                    // A third of the requests are lost.
                    guard step == .request, random.number(below: 3) > 0, let batch = refill.batch(of: .vault)
                    else { break }
                    let flags = batch.holdings.map { disks[batch.peer]?.contains($0.id) == true }
                    disk.formUnion(zip(batch.holdings, flags).filter(\.1).map(\.0.id))
                    refill.note(Confirmation(run: runs[batch.peer] ?? 0, flags: flags), about: .vault)
                    break
                }
                if !refill.advance(in: view, at: now).isEmpty { hasReported = true }
            }
            #expect(refill.isFinished && refill.isReady, "seed \(seed)")
            #expect(hasReported == (disk != promised), "seed \(seed)")
            if hasReported { outcomes.lost += 1 } else { outcomes.whole += 1 }
        }
        #expect(min(outcomes.whole, outcomes.lost) > 10, "\(outcomes)")
    }

    /// Returns a refill whose only item has not arrived for a minute.
    private func stuck(_ kind: DataKind, hasLostData: Bool = false, isAnswered: Bool = true) -> Refill {
        let view = ClusterView(of: own, members: [peers[0]], running: [peers[0]])
        var refill = Refill(hasLostData: hasLostData, at: .zero)
        _ = refill.exchangeOffers(in: view, at: .zero)
        refill.receive(offer([holding(1, on: [own])], of: kind), from: peers[0])
        for now in (0..<60).map({ Instant.zero + .seconds($0) }) {
            _ = refill.exchangeOffers(in: view, at: now)
            if refill.check(kind, has: [false], at: now) == .request, isAnswered {
                refill.note(Confirmation(run: 1, flags: [true]), about: kind)
            }
            #expect(refill.advance(in: view, at: now).isEmpty)
        }
        return refill
    }

    @Test("Only a node with an intact disk is ready without an item, and only if the peer keeps sending that")
    func stuckItem() {
        #expect(stuck(.dht).isReady && !stuck(.dht).isFinished)
        #expect(!stuck(.dht, isAnswered: false).isReady)
        #expect(!stuck(.dht, hasLostData: true).isReady)
        #expect(!stuck(.store).isReady)
    }

    @Test("An item is withdrawn only by a peer that has not restarted", arguments: [UInt64(1), 2])
    func withdrawnItem(run: UInt64) {
        var refill = stuck(.dht)
        refill.receive(offer([], of: .dht, run: run), from: peers[0])
        _ = refill.exchangeOffers(in: ClusterView(of: own, members: peers, running: []), at: .zero + .seconds(60))
        #expect(refill.kinds == (run == 1 ? [] : [.dht]))
    }
}
