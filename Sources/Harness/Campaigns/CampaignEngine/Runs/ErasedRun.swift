package import FaultSearch
package import MeshCore
package import MeshPages
package import Scenarios
package import Simulator

/// A run with its state machine type erased, as the subcommands use it.
///
/// Advance it by thousands of events per call: only the code inside the run is specialised for its state machines.
package protocol ErasedRun: Sendable {
    var scenario: Scenario { get }
    var seed: UInt64 { get }
    var now: Instant { get }
    var end: Instant { get }
    var eventCount: UInt64 { get }
    var isOver: Bool { get }
    var report: Report { get }
    var nodes: [NodeID] { get }
    var shortNames: ShortNames { get }
    var jepsenHistory: [UInt8]? { get }
    var faultLog: [FaultLog.Entry] { get }
    var survey: PointSurvey? { get }
    func syncCount(of node: NodeID) -> UInt64
    func disk(of node: NodeID) -> ByteDisk
    /// Renders the run as a page, optionally from a virtual time on; the run must not have started.
    func page(from: Instant?) -> ViewPage
    mutating func advance(events: UInt64) -> Bool
    mutating func advance(events: UInt64, shouldStop: () -> Bool) -> Bool
    mutating func cutShort(because reason: String, shouldStop: () -> Bool)
    mutating func advance(events: UInt64, to time: Instant) -> Bool
    mutating func takeTrace() -> [UInt8]
    mutating func omitSystemCalls()
    mutating func beginDiagram()
    mutating func takeDiagramRecords() -> [Diagram.Record]
}

extension ErasedRun {
    /// Advances to the end.
    package mutating func advance() -> Bool { advance(events: .max) }

    /// Advances to an instant, without running the events at that instant.
    package mutating func advance(to time: Instant) -> Bool { advance(events: .max, to: time) }
}

extension BasicRun: ErasedRun {
    package var nodes: [NodeID] { simulation.nodes }
    package func syncCount(of node: NodeID) -> UInt64 { simulation.syncCount(of: node) }
    package func disk(of node: NodeID) -> ByteDisk { simulation.disk(of: node) }
    package func page(from: Instant?) -> ViewPage {
        ViewPage(self, from: from) { FailureExplanation(of: $0)?.diagramText ?? [] }
    }
}

/// An exploration of a run's branches, with its state machine type erased.
package protocol ErasedExploration: Sendable {
    var branches: [ExploredBranch] { get }
    var coverage: PointCoverage { get }
    mutating func advance(events: UInt64, shouldStop: () -> Bool) -> Bool
    mutating func cutShort(because reason: String, shouldStop: () -> Bool)
    mutating func advance(events: UInt64) -> Bool
}

extension BasicExploration: ErasedExploration {
    package var coverage: PointCoverage { PointCoverage() }
}

extension AimedExploration: ErasedExploration {}
