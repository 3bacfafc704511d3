import MeshCore
import MeshRuntime
import MeshTestKit
import Testing

@Suite("The number of copies that a channel wants")
struct ChannelCopyTargetTests {
    @Test("Only a deliberate leave lowers it, whatever else happens to the cluster", arguments: 1...20)
    func randomOperator(seed: Int) throws {
        var random = RandomStream(seed: UInt64(seed))
        var (cluster, holders): (SortedSet<NodeID>, SortedSet<NodeID>) = ([NodeID(1)], [NodeID(1)])
        var (table, wish) = (ChannelCopyTarget.Table(), 1)
        for _ in 0..<200 {
            let node = NodeID(2 + random.bits() % 5)
            var hasRecords = true
            switch random.bits() % 6 {
            case 0: cluster.insert(node)
            case 1: if cluster.contains(node) { holders.insert(node) }
            case 2: if holders.remove(node) != nil { wish -= 1 }
            case 3: _ = (cluster.remove(node), holders.remove(node))
            case 4: hasRecords = false
            case _: table = try ChannelCopyTarget.decoded(ChannelCopyTarget.encoded(table))
            }
            wish = max(wish, min(holders.count, 3))
            table["c", default: ChannelCopyTarget()].update(in: cluster) { hasRecords ? holders.contains($0) : nil }
            #expect(table["c"]?.wantedCopies(in: cluster) == min(wish, cluster.count))
        }
    }

    @Test("A vacancy is reported even if the channel is edited between any two counts")
    func busyChannel() {
        var fault = LastingFault(gracePeriod: .seconds(2))
        for second in 0..<3 as Range<Int64> {
            let holding = Holding(id: "c", version: Bytes("\(second)"), replicas: [NodeID(1)], wantedCopies: 3)
            fault.note(CopyCount(.channels, holdings: [holding], replicas: []).short.keys, at: .zero + .seconds(second))
        }
        #expect(fault.isEstablished)
    }

    @Test("Every changed byte of its file is noticed")
    func damage() {
        var target = ChannelCopyTarget()
        target.update(in: [NodeID(1), NodeID(2)]) { _ in true }
        let content = ChannelCopyTarget.encoded(["c": target])
        for index in content.indices {
            var changed = content
            changed[index] ^= 1
            #expect(throws: ChecksummedContent.Failure.damaged) { try ChannelCopyTarget.decoded(changed) }
        }
    }
}
