package import MeshCore

/// The backend that executes a program's calls, either in the simulator or on a real node.
package protocol ProgramBackend<Running>: TimeAndRandomSource {
    associatedtype Running: NodeProgram

    func send(_ message: Running.Message, to peer: NodeID)
    func output(_ output: Running.Output)
    /// Starts writing a change.
    func persist(_ change: Records<Running.Record>.Change)
    /// Returns when everything written so far is durable.
    func sync() async throws
    func show(_ name: StaticString, _ value: ShownValue)
    func log(_ text: String, from node: NodeID)
    func lead(_ term: UInt64?)
    func fault(_ name: StaticString) -> Bool
    func note(_ kind: Probe.Note.Kind, _ name: StaticString, _ isTrue: Bool)
}

/// A program's source of time and randomness.
package protocol TimeAndRandomSource: AnyObject, Sendable {
    /// Monotonic nanoseconds since an arbitrary origin.
    var elapsed: Int64 { get }
    func sleep(until time: Int64) async throws
    func bits() -> UInt64
}

/// A value that a program publishes to the viewer, the debugger and scenarios.
package enum ShownValue: Sendable {
    case number(Int64)
    case word(Bytes)
}
