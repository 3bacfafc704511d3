import BFTSimulation
import MeshCore
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

/// Raft, some of whose nodes may be twins.
private enum TwinnedRaft: Subject {
    static var name: StaticString { "twinned-raft" }

    static func makeMachine(_ plan: NodePlan<TwinSettings>) -> Twins<MeshNode> {
        var configuration = MeshNode.Configuration(id: plan.id, peers: plan.nodes)
        configuration.raft = Raft.Settings()
        return Twins(plan.id, of: plan.nodes, settings: plan.settings, random: plan.random) {
            MeshNode(configuration, random: $0)
        }
    }

    static func command(for request: KeyValueStore.Request) -> MeshNode.Command? { .submit(request) }

    static func answer(in output: MeshNode.Output) -> KeyValueStore.Reply? {
        if case .applied(_, let request, let result, _) = output { return KeyValueStore.Reply(to: request, result) }
        if case .raft(.rejected(let request, _)) = output { return KeyValueStore.Reply(to: request, nil) }
        return nil
    }
}

@Suite("Twins")
struct TwinsTests {
    @Test("Every split of every view is safe and recovers, whichever of four nodes is twinned", arguments: 1...4)
    func oneTwin(twin: UInt64) {
        let views = size("MESH_BFT_VIEWS", default: 2)
        var summary = TwinCases.Summary()
        TwinCases(twinning: [NodeID(twin)]).run(views: views, into: &summary)
        #expect(summary.caseCount == 1 << (4 * views))
        #expect(summary.brokenCount == 0, "splits \(summary.splits): \(summary.violations.map { $0.text })")
        #expect(summary.decidedCount > 0 && summary.accusedCount > 0)
    }

    @Test("Two twins among four nodes get two blocks notarized in one view")
    func twoTwins() {
        var summary = TwinCases.Summary()
        TwinCases(twinning: [NodeID(1), NodeID(2)]).run(views: 1, into: &summary)
        #expect(summary.violations.contains { $0.property == BFTProperties.finality })
    }

    /// Returns the properties that the first broken run of a few violates; clients ask only the first two nodes.
    private func broken<Tested: Subject>(_ subject: Tested.Type, nodes: Int, twins: Int) throws -> [String] {
        let scenario = try Tested.scenario(
            """
            duration 4s
            cluster
              nodes \(nodes)
              run \(Tested.name)
              \(Tested.name) twins \(twins)  split-period 1s
            network
              latency uniform 1ms..5ms
            workload kv
              clients 30  rate 40/s  keys 3  on n1..n2
            expect
              always linearizable
            """)
        var undecided: [String] = []
        for seed: UInt64 in 1...4 {
            let report = Tested.report(of: scenario, seed: seed)
            if report.verdict == .broken { return report.brokenProperties }
            if report.checkedVerdict != .held { undecided.append("seed \(seed): \(report.unknownReasons)") }
        }
        #expect(undecided.isEmpty)
        return []
    }

    @Test("One twin among three nodes makes Raft answer clients wrongly")
    func raft() throws {
        #expect(try broken(TwinnedRaft.self, nodes: 3, twins: 0).isEmpty)
        #expect(try broken(TwinnedRaft.self, nodes: 3, twins: 1).contains("linearizable"))
    }

    @Test("Byzantine consensus answers clients correctly with one twin among four nodes, and wrongly with two")
    func byzantineConsensus() throws {
        #expect(try broken(BFTSubject.self, nodes: 4, twins: 1).isEmpty)
        #expect(try broken(BFTSubject.self, nodes: 4, twins: 2).contains("linearizable"))
    }
}
