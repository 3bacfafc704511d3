import BFTSimulation
import MeshBFT
import MeshCore
import MeshCryptography
import Simulator
import Testing

@Suite("The state of Byzantine consensus for backups")
struct BackupTests {
    @Test("Once a write is acknowledged, the disks of any two voters hold it, also before they know it to be final")
    func acknowledgedWrite() {
        var group = Group()
        group.simulation.network.base.latency = .uniform(.milliseconds(1), .milliseconds(9))
        var unfinalizedCount = 0
        for turn: UInt64 in 0..<8 {
            let value = Bytes("\(turn)")
            let id = group.submit(
                .request(KeyValueStore.Request(id: 0, .put(key: "k", value: value))), at: turn % 4 + 1)
            for _ in 0..<1_000 where !group.replies.contains(where: { $0.request == id }) {
                group.run(for: .microseconds(100))
            }
            let holders = group.simulation.nodes.filter { id in
                let running = group[id.rawValue]
                var node = BFT.Node(running.own, genesis: running.configuration, settings: running.settings, nonce: 0)
                node.restore(group.simulation.stable(of: id))
                return node.speculativeLedger()?.ledger.store.value(of: "k") == value
            }
            #expect(holders.count >= 3)
            unfinalizedCount += holders.count { group[$0.rawValue].ledger.store.value(of: "k") != value }
        }
        #expect(unfinalizedCount > 0)
    }

    @Test("A node that knows of a finalized block that it lacks says so")
    func behind() throws {
        var group = Group()
        var node = group[1]
        #expect(node.speculativeLedger()?.isBehind == false)
        for _ in 0..<2 { group.ask(.put(key: "k", value: "v"), at: 1) }
        var stable = BFT.Stable()
        for record in group.recorder.records { if case .certificate = record { stable.apply(record) } }
        node.restore(stable)
        #expect(node.speculativeLedger()?.isBehind == true)
    }
}
