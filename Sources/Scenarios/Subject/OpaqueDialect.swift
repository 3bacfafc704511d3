package import MeshCore
package import ScenarioLanguage
package import Simulator

/// The dialect of a subject whose state the simulator cannot read, and which brings its own clients.
///
/// Such a subject has no leaders, conditions, metrics or facts of its machines, and so implements none of them.
package protocol OpaqueDialect: SubjectDialect {}

extension OpaqueDialect {
    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<Tested.Machine>>, _ context: EventContext, _ simulation: borrowing View,
        _ recorder: inout RunRecorder
    ) {}

    package static func operate(workload: Int, client: Int, at node: NodeID, in run: inout BasicRun<Tested>) {}
    package static func command(
        for request: KeyValueStore.Request, by path: Scenario.ReadPath
    ) -> Tested.Machine.Command? { nil }

    package static func hasLeaders(_ scenario: Scenario) -> Bool { false }
    package static func isTrue(_ condition: Scenario.Condition, since: Instant, in run: BasicRun<Tested>) -> Bool {
        false
    }
    package static func value(of metric: Bytes, _ statistic: Scenario.Statistic?, in run: BasicRun<Tested>) -> Int64? {
        nil
    }
    package static func circumstances(
        against condition: Scenario.Condition, in run: BasicRun<Tested>
    ) -> [FailureContext] { [] }
    package static func circumstances(against property: Property, in run: BasicRun<Tested>) -> [FailureContext] { [] }

    package mutating func beginFacts(nodeCount: Int) {}
    package mutating func firstFacts(of node: NodeID, _ simulation: borrowing View) -> [Diagram.Fact] { [] }
    package static func summary(of node: NodeID, in run: BasicRun<Tested>) -> String { "" }
    package static func describe(_ node: NodeID, in run: BasicRun<Tested>, to object: inout JSONObject) {}
}
