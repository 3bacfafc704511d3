public import MeshCore

/// A program written with `async` functions, tasks and actors that runs on a simulated or real node.
///
/// `AsyncRuntime` runs it over a real network. To run it in scenarios, conform to `Program` from `AsyncSimulation`,
/// which production builds need not link.
public protocol NodeProgram: Sendable {
    /// The messages exchanged between nodes.
    associatedtype Message: NetworkMessage
    /// Client requests.
    associatedtype Command: Traceable = Nothing
    /// Replies to clients, and any events that a checker needs to observe.
    associatedtype Output: Traceable = Nothing
    /// A record that the program persists.
    associatedtype Record: Traceable & WireCodable = Stateless.Record
    /// The settings that a scenario may change.
    associatedtype Settings: FieldCodable = EmptySettings

    /// Creates the program each time a node starts.
    init()

    /// Runs until the node crashes, which cancels all tasks that the program started.
    func run(on node: ProgramNode<Self>) async throws

    /// The names that ``ProgramNode/show(_:_:)-(_,Int)`` accepts.
    static var facts: [StaticString] { get }
}

extension NodeProgram {
    public typealias Node = ProgramNode<Self>

    public static var facts: [StaticString] { [] }
}

/// The settings of a program that has none.
public struct EmptySettings: FieldCodable {
    public static var blank: EmptySettings { EmptySettings() }
    public init() {}
    public mutating func code(_ fields: inout FieldCoder) throws(WireError) {}
}
