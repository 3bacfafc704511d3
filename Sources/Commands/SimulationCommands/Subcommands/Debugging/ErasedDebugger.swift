import MeshCore
import Scenarios
import Simulator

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

extension Scenario {
    func debugger(seed: UInt64) -> any ErasedDebugger {
        func debugger<Tested: Subject>(of _: Tested.Type) -> any ErasedDebugger {
            BasicDebugger<Tested>(self, seed: seed)
        }
        return debugger(of: kind.subject)
    }
}
