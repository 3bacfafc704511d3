import MeshCore
import MeshCryptography
import MeshOverlay
import Testing

@Suite("The overlay's state machine")
struct OverlayNodeTests {
    @Test("The first 64 bits of the ids decide buckets and distances as all 256 do")
    func positions() {
        let ids = (0..<24).map { Hash256(hashing: [UInt8($0)]) }
        let node = Overlay.Node(id: NodeID(1), members: [], settings: Overlay.Settings(), random: Random(seed: 1))
        func position(_ id: Hash256) -> Overlay.Position { node.directory.position(of: NodeID(id.word0)) }
        for (target, (left, right)) in zip(ids, zip(ids.dropFirst(), ids.dropFirst(2))) {
            let bits = position(target).bits
            #expect(position(target).bucket(of: position(left)) == target.commonPrefixLength(with: left))
            #expect(target.isCloser(left, than: right) == (bits ^ position(left).bits < bits ^ position(right).bits))
        }
    }

    @Test("Nodes link with both ring neighbours, stay within the maximum, and reach each other", arguments: [3, 5])
    func forms(maxPeers: Int) {
        var overlay = TestOverlay(20, maxPeers: maxPeers)
        overlay.run(rounds: 30)
        for index in 0..<20 {
            let links = overlay.links(of: index)
            #expect(links.contains((index + 1) % 20) && links.contains((index + 19) % 20) && links.count <= maxPeers)
        }
        #expect((0..<20).count { overlay.links(of: $0).count == maxPeers } >= 14)
        #expect(overlay.routesEverywhere() == true)
    }

    @Test("A cluster that fits within the maximum links every pair")
    func small() {
        var overlay = TestOverlay(5, maxPeers: 4)
        overlay.run(rounds: 30)
        #expect((0..<5).allSatisfy { overlay.links(of: $0).count == 4 })
    }

    @Test("Packets find a way around ring neighbours that cannot link", arguments: [[(4, 5)], [(7, 8), (8, 9)]])
    func detours(cuts: [(Int, Int)]) {
        var overlay = TestOverlay(16, maxPeers: 3)
        for (left, right) in cuts { overlay.cuts.insert([overlay.ids[left], overlay.ids[right]]) }
        overlay.run(rounds: 40)
        #expect(overlay.routesEverywhere() == true)
    }

    @Test("A packet for a dead node is dropped once, and a returning node evicts shortcuts to rejoin the ring")
    func deadNode() {
        var overlay = TestOverlay(16, maxPeers: 3)
        let node = overlay.nodes.removeValue(forKey: overlay.ids[5])
        overlay.run(rounds: 60)
        #expect(overlay.links(of: 4).contains(6) && overlay.links(of: 4).count == 3)
        #expect(overlay.route(from: 12, to: 5) == nil)
        #expect(overlay.outputs.map(\.output) == [.dropped(origin: overlay.ids[12], target: overlay.ids[5])])
        overlay.nodes[overlay.ids[5]] = node
        overlay.run(rounds: 2)
        #expect(overlay.outputs.contains { if case .evicted(_, .ring) = $0.output { true } else { false } })
        #expect(overlay.routesEverywhere() == true)
    }

    @Test("Voters keep their links and the ring above the maximum, and give them up when they stop voting")
    func voters() {
        var overlay = TestOverlay(12, maxPeers: 3)
        overlay.run(rounds: 20)
        for index in [0, 4, 8] { overlay.step(index, .command(.pin([0, 4, 8].map { overlay.ids[$0] }))) }
        overlay.run(rounds: 20)
        #expect(overlay.links(of: 4) == [0, 3, 5, 8])
        overlay.step(4, .command(.pin([])))
        #expect(overlay.links(of: 4).count == 3)
    }

    @Test("A lower maximum evicts shortcuts at once, and invalid limits change nothing")
    func limits() {
        var overlay = TestOverlay(8, maxPeers: 7)
        overlay.run(rounds: 40)
        overlay.step(2, .command(.limit(min: 0, max: 2)))
        overlay.step(2, .command(.limit(min: 5, max: 4)))
        #expect(overlay.links(of: 2).count == 7)
        overlay.step(2, .command(.limit(min: 2, max: 3)))
        #expect(overlay.links(of: 2).count == 3 && Set(overlay.links(of: 2)).isSuperset(of: [1, 3]))
    }

    @Test("A node below its minimum gets links although all others are full")
    func minimum() {
        var overlay = TestOverlay(17, maxPeers: 4)
        overlay.run(rounds: 60)
        overlay.step(0, .command(.limit(min: 8, max: 8)))
        overlay.run(rounds: 60)
        #expect(overlay.links(of: 0).count == 8)
        #expect((1..<17).allSatisfy { (3...4).contains(overlay.links(of: $0).count) })
    }

    @Test("A removed member loses its link and gets no other")
    func removed() {
        var overlay = TestOverlay(4, maxPeers: 3)
        overlay.run(rounds: 20)
        overlay.step(0, .command(.remove(overlay.ids[1])))
        overlay.run(rounds: 40)
        #expect(overlay.links(of: 0) == [2, 3] && overlay.links(of: 1) == [2, 3])
    }

    @Test("Arbitrary bytes that decode to a message never trap a node or exceed its maximum")
    func arbitraryMessages() {
        var overlay = TestOverlay(6, maxPeers: 3)
        var decoded = 0
        for seed in 0..<4_000 as Range<UInt64> {
            let bytes = (0..<24 as Range<UInt64>).map { index -> UInt8 in
                let bits = Random.further(seed, index)
                return UInt8(truncatingIfNeeded: index == 0 ? bits % 6 : bits >> 8 & 3 == 0 ? bits : bits % 2)
            }
            var reader = WireReader(bytes)
            guard let message = try? Overlay.Message(from: &reader) else { continue }
            decoded += 1
            overlay.step(0, .receive(message, from: overlay.ids[Int(seed / 7 % 6)]))
            #expect(overlay.links(of: 0).count <= 3)
        }
        #expect(decoded > 1_000)
    }
}
