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

extension SubjectCatalog {
    /// Checks a scenario source for the playground page; see `Playground.check(_:)`.
    func check(_ source: [UInt8]) -> JSONObject {
        func check<Tested: Subject>(as _: Tested.Type) -> JSONObject { BasicPlayground<Tested>.check(source) }
        return check(as: subject(of: source))
    }

    func playground(
        _ source: [UInt8], seed: UInt64, cell: Int, draws: Bool
    ) throws(Scenario.ParseFailure) -> any ErasedPlayground {
        func playground<Tested: Subject>(
            of _: Tested.Type
        ) throws(Scenario.ParseFailure) -> any ErasedPlayground {
            try BasicPlayground<Tested>(source, seed: seed, cell: cell, draws: draws)
        }
        return try playground(of: subject(of: source))
    }
}
