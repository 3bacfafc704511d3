import MeshCore
import Scenarios

extension Scenario {
    /// Generates the scenario of a test.
    init(testWith options: TestOptions, seed: UInt64) throws {
        let mean = Interval(nanoseconds: Int64(options.latency * 1e6))
        // Each message has a latency of its own, so it may overtake others.
        let latency =
            switch mean == .zero ? .constant : options.distribution {
            case .constant: "\(mean)"
            case .uniform: "uniform 0s..\(mean * 2) reorder 100% by 1ns"
            case .exponential: "exponential min 0s mean \(mean) reorder 100% by 1ns"
            }
        // The clients end the test. The rest is for setups, last replies and final reads, of which logs need many.
        let rest = TestClients.setupTimeout * 6 + options.requestTimeout * 5
        let reads = Interval.seconds(options.workload == "kafka" ? 86_400 : 0)
        let text = """
            scenario "mesh test \(options.workload)"
            format 2
            duration \(options.timeLimit * 2 + options.progressLimit + options.recovery + rest + reads)
            cluster
              nodes \(options.nodes.count) as servers
              nodes 1 as services
              nodes 1 as users
              run maelstrom "-"
              maelstrom \(options.settingsText)
            network
              latency \(latency) loss \(Ratio(millionths: Int64((options.loss * 1e6).rounded(.up))))
              link users <-> any latency 0s loss 0% reorder 0%
            expect
              always \(MaelstromChecker.workload)
            """
        self = try Scenario.parse(Array(text.utf8), knowing: MaelstromSubject.vocabulary)
        seeds = Seeds([SeedRange(seed, seed)])
        cluster.custom?.operand = Bytes(options.operand)
        let start = Event.becameTrue(.fact(.group("users"), "testing", .equal, .number(1)))
        for fault in TestFault.plan(options, seed: seed) {
            let trigger = Trigger.when(EventTrigger(to: start, after: .fixed(fault.start - .zero)))
            let length = fault.end.map { JitteredInterval(.fixed($0 - fault.start)) }
            timeline += fault.actions.map { .event(TimelineEvent(trigger, $0, lasting: length)) }
        }
    }
}
