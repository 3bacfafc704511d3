import BFTSimulation
import MeshCore
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

@Suite("Scenarios of Byzantine consensus")
struct BFTScenarioTests {
    @Test("Generated scenarios with Byzantine voters and other faults keep every property")
    func generated() throws {
        let count = size("MESH_BFT_SEEDS", default: 3)
        var heldCount = 0
        for seed in 1...UInt64(count) {
            let report = BFTSubject.report(of: try BFTSubject.generateScenario(seed: seed), seed: seed)
            #expect(report.verdict != .broken, "seed \(seed): \(report.brokenProperties)")
            if report.checkedVerdict == .held { heldCount += 1 }
            if seed % 100 == 0 { print("\(heldCount) of \(seed) scenarios held") }
        }
        #expect(heldCount >= count - count / 50)
    }

    private func report(timeline: String, expecting property: String) throws -> Report {
        BFTSubject.report(
            of: try BFTSubject.scenario(
                """
                duration 6s
                cluster
                  nodes 4
                  run bft
                workload kv
                  rate 20/s  until 1s
                timeline
                  \(timeline)
                expect
                  always \(property)
                """))
    }

    @Test("A run in which nothing was decided has not tested safety")
    func evidence() throws {
        #expect(try report(timeline: "at 0s  crash n1..n2", expecting: "bft-safety").checkedVerdict == .unknown)
    }

    @Test("Progress holds while one of four voters mutates its messages for ever")
    func permanentFault() throws {
        #expect(
            try report(timeline: "at 0s  fault \"mutates\" on n4", expecting: "bft-progress").checkedVerdict == .held)
    }
}
