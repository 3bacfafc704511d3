import MeshCore
import Scenarios
import Simulator
import VirtualHosts

/// The subject of `run process "COMMAND"`, whose nodes are virtual hosts that run unmodified programs.
enum ProcessSubject: Subject {
    typealias Machine = ProcessNode
    typealias Dialect = ProcessDialect

    static var name: StaticString { "process" }
    static var recovers: Bool { true }
    static var faults: [StaticString] { TransferFault.allCases.map(\.name) + [preemptionFault] }
    static var preemptionFault: StaticString { "preempted threads" }

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> ProcessNode { ProcessNode() }

    static func leads(_ machine: borrowing ProcessNode) -> UInt64? { machine.term }

    static func simulate(
        _ simulation: inout Simulation<ProcessNode>, until end: Instant,
        observing observers: inout RunObservers<ProcessSubject>
    ) -> Bool { ProcessCluster.run(&simulation, until: end, observing: &observers) }

    /// Only lists the properties, which ``ProcessDialect`` checks.
    struct PropertyChecker: Checker {
        typealias Machine = ProcessNode

        static var isGeneric: Bool { true }
        static var properties: [Property] { alwaysCheckedProperties + [ProcessProperties.history] }
        static var alwaysCheckedProperties: [Property] {
            [ProcessProperties.crashes, ProcessProperties.commands, CodeProperties.assertions]
        }
        static var conditionalProperties: [Property] { properties }
        static var eventualProperties: [Property] { [ProcessProperties.progress] }

        var violations: [Violation] { [] }
    }
}

enum ProcessProperties {
    static let crashes: Property = Property("process-crashes", "no process crashes or fails by itself")
    static let commands: Property = Property(
        "process-commands", "the commands of the timeline end with the expected status and output")
    static let history: Property = Property("process-history", "the history of the clients satisfies its model")
    static let progress: Property = Property(
        "process-progress", "after the faults, each kind of operation of the clients succeeds again")
}
