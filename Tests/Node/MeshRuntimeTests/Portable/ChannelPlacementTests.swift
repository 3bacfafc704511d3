import MeshCore
import MeshRuntime
import MeshServices
import Testing

@Suite("Which nodes join a channel by themselves")
struct ChannelPlacementTests {
    private let cluster = SortedSet((1...6).map { NodeID($0) })

    private func delays(_ states: SortedMap<NodeID, MembershipRecord.State>, name: Bytes = "c") -> [Interval?] {
        cluster.map { ChannelPlacement(copies: 3, in: cluster).delay(for: $0, joining: name, states: states) }
    }

    @Test("As many as are missing join at once, and the others wait for their turns")
    func turns() {
        #expect(delays([NodeID(1): .stored]).compactMap { $0 }.sorted() == [0, 0, 5, 10, 15].map { .seconds($0) })
        #expect(delays([NodeID(1): .stored, NodeID(2): .empty, NodeID(9): .stored]).count { $0 == .zero } == 1)
    }

    @Test("None replaces a node that has left, or copies a channel that is empty, closed or another cluster's")
    func refusals() {
        var all = delays([NodeID(1): .stored, NodeID(2): .left, NodeID(3): .left])
        all += delays([NodeID(1): .empty]) + delays([NodeID(9): .stored])
        all += delays([NodeID(1): .stored], name: Bytes(String(repeating: "a", count: 64) + "/c"))
        #expect(all.allSatisfy { $0 == nil })
    }

    @Test("The first to join are in the regions without a copy, also if the writer's region has enough")
    func regions() {
        var layout = Regions.Layout()
        for (node, region) in zip(cluster, ["eu", "eu", "eu", "eu", "us", "asia"] as [Bytes]) { layout[node] = region }
        let placement = ChannelPlacement(copies: 3, in: cluster, layout: layout)
        for name in (0..<50).map({ Bytes("c\($0)") }) {
            for holderCount in UInt64(1)...3 {
                var states = SortedMap<NodeID, MembershipRecord.State>()
                for node in 1...holderCount { states[NodeID(node)] = .stored }
                let first = cluster.filter { placement.delay(for: $0, joining: name, states: states) == .zero }
                #expect(first == [NodeID(5), NodeID(6)])
            }
        }
    }

    @Test("The copies of many channels spread evenly")
    func balance() {
        let all = (0..<500).map { delays([NodeID(1): .stored], name: Bytes("c\($0)")) }
        for index in 1..<6 { #expect((150...250).contains(all.count { $0[index] == .zero })) }
    }
}
