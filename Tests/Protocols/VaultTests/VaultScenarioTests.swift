import MeshCore
import ScenarioLanguage
import Scenarios
import Simulator
import Testing
import VaultSimulation

@Suite("The vault in scenarios")
struct VaultScenarioTests {
    @Test("Generated scenarios break no property")
    func generated() throws {
        for seed in UInt64(1)...8 {
            var run = BasicRun<SimulatedVaultNode>(try SimulatedVaultNode.generateScenario(seed: seed), seed: seed)
            while !run.advance() {}
            #expect(run.report.verdictOfTestedLines == .held, "seed \(seed)")
        }
    }

    @Test("Generated moves to regions and messages to groups break no property", arguments: UInt64(1)...3)
    func regionsAndGroups(seed: UInt64) throws {
        var moves = BasicRun<SimulatedRegionMember>(try SimulatedRegionMember.generateScenario(seed: seed), seed: seed)
        while !moves.advance() {}
        var group = BasicRun<SimulatedGroupMember>(try SimulatedGroupMember.generateScenario(seed: seed), seed: seed)
        while !group.advance() {}
        #expect(moves.report.checkedVerdict == .held && group.report.verdictOfTestedLines == .held)
    }

    @Test("A revoked Byzantine node may read the value of its own put")
    func byzantineWriter() throws {
        let text = """
            scenario "A vault, one node cut off"
            format 2
            duration 1.055s
            cluster
              nodes 4
              run vault
              vault replicas 3  retry 100ms
            network
              latency constant 5ms
            disk
              write 20us..1ms
            workload own
              rate 7/s  keys 1  on n1
              mix put 30% grant 25% revoke 37% delete 2% copy-disk 6%
            workload own
              rate 8/s  keys 1
              mix put 35% get 40% intrude 20% delete 2% copy-disk 3%
              from 300ms
            timeline
              at 0s  latency exponential min 1ms mean 2ms
              at 0s  slow disk on {n1, n2, n3, n4} to 50us..50ms
              at 0s  byzantine n2 mutates
              at 300ms  partition {n1, n4} | rest for 300ms
              at 1s  reseed 131954020713381
            expect
              always vault-revocation
            """
        let scenario = try Scenario.parse(Array(text.utf8), knowing: SimulatedVaultNode.vocabulary)
        var run = BasicRun<SimulatedVaultNode>(scenario, seed: 8_921)
        while !run.advance() {}
        #expect(run.report.violation == nil)
    }
}
