import MeshCore
import Scenarios

/// The run behind a playground page, with its state machine type erased.
protocol ErasedPlayground: Sendable {
    var frame: JSONObject { get }
    var report: Report { get }
    func inspect(_ node: NodeID) -> JSONObject
    mutating func answer(toAction action: String) -> JSONObject
    /// Advances, and returns whether the run is over.
    mutating func advance(to time: Instant, events: UInt64) -> Bool
    mutating func step(_ count: UInt64) -> Bool
    mutating func back(_ count: UInt64)
    mutating func back(to time: Instant)
    mutating func takePicture() -> (first: Int, text: [UInt8])
}

extension BasicPlayground: ErasedPlayground {
    var report: Report { run.report }
    mutating func advance(to time: Instant, events: UInt64) -> Bool { debugger.go(to: time, events: events) }
    mutating func step(_ count: UInt64) -> Bool { debugger.step(count) }
    mutating func back(_ count: UInt64) { debugger.back(count) }
    mutating func back(to time: Instant) { debugger.back(to: time) }
    mutating func takePicture() -> (first: Int, text: [UInt8]) { debugger.takeDiagram() }
}
