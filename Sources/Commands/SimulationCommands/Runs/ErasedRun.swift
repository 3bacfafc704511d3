import MeshCore
import MeshPages
import Scenarios
import Simulator

/// A run with its state machine type erased, as the subcommands use it.
///
/// Advance it by thousands of events per call: only the code inside the run is specialised for its state machines.
protocol ErasedRun: Sendable {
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
    func syncCount(of node: NodeID) -> UInt64
    func disk(of node: NodeID) -> ByteDisk
    /// Renders the run as a page, optionally from a virtual time on; the run must not have started.
    func page(from: Instant?) -> ViewPage
    mutating func advance(events: UInt64) -> Bool
    mutating func advance(events: UInt64, shouldStop: () -> Bool) -> Bool
    mutating func advance(events: UInt64, to time: Instant) -> Bool
    mutating func takeTrace() -> [UInt8]
    mutating func beginDiagram()
    mutating func takeDiagramRecords() -> [Diagram.Record]
}

extension ErasedRun {
    /// Advances to the end.
    mutating func advance() -> Bool { advance(events: .max) }

    /// Advances to an instant, without running the events at that instant.
    mutating func advance(to time: Instant) -> Bool { advance(events: .max, to: time) }
}

extension BasicRun: ErasedRun {
    var nodes: [NodeID] { simulation.nodes }
    func syncCount(of node: NodeID) -> UInt64 { simulation.syncCount(of: node) }
    func disk(of node: NodeID) -> ByteDisk { simulation.disk(of: node) }
    func page(from: Instant?) -> ViewPage { ViewPage(self, from: from) }
}

/// A debugger with its state machine type erased.
protocol ErasedDebugger: Sendable {
    /// A copy of the run at its current position.
    var position: any ErasedRun { get }
    var trace: [UInt8] { get }
    var overview: [String] { get }
    var messages: [String] { get }
    func details(of node: NodeID) -> [String]?
    func log(of node: NodeID, last count: Int) -> [String]?
    func exported(endsHere: Bool) -> Scenario
    mutating func step(_ count: UInt64) -> Bool
    mutating func go(to time: Instant, events: UInt64) -> Bool
    mutating func go(until text: String) throws(DebuggerError) -> Bool
    mutating func back(_ count: UInt64)
    mutating func finish()
    mutating func perform(_ text: String) throws(DebuggerError)
}

extension BasicDebugger: ErasedDebugger {
    var position: any ErasedRun { run }
}

/// An exploration of a run's branches, with its state machine type erased.
protocol ErasedExploration: Sendable {
    var branches: [ExploredBranch] { get }
    mutating func advance(events: UInt64, shouldStop: () -> Bool) -> Bool
    mutating func advance(events: UInt64) -> Bool
}

extension BasicExploration: ErasedExploration {}
