import MeshCore
import Scenarios

/// A system whose moves a ``Search`` can execute without knowing the type of its machines.
protocol Model: Sendable {
    var rules: MoveRules { get }
    /// The indices of the nodes that are declared interchangeable.
    var symmetricNodes: [Int] { get }

    /// The state after all nodes have started, or `nil` if that violates a property.
    func initialState(_ encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) -> InitialState?

    func execute(_ invocation: Invocation, _ encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) -> Execution

    /// The same model with new machines; `nil` for the built-in protocols, whose code is checked for determinism.
    func rebuilt() -> Self?

    /// The node and the input of a move, in words.
    func description(of invocation: Invocation) -> String
}

struct InitialState {
    var nodes: [Component]
    var monitor: Component
    var messages: [Component]
    var marks: [CodeMark]
}

/// A move, with the values of the components that it can depend on.
struct Invocation {
    var move: Move
    /// The index of the node that moves.
    var node: Int
    var nodes: [(index: Int, value: any Sendable)]
    var monitor: any Sendable
    var message: (any Sendable)?
    /// Whether the move's effect on the node is known already, so that only the monitor needs encoding.
    var isNodeKnown: Bool
    /// Whether only the move's effect on the node matters.
    private(set) var isRepetition = false

    init(_ move: Move, in state: [UInt32], of space: borrowing StateSpace) {
        self.move = move.asInput
        node = space.node(of: move)
        let visible: Range<Int> = space.rules.monitorSeesNodes ? 0..<space.rules.nodeCount : node..<node + 1
        let values: [any Sendable] = space.nodes.values
        nodes = visible.map { ($0, values[Int(state[$0])]) }
        monitor = space.monitors.values[Int(state[space.monitorIndex])]
        if let index = move.message { message = space.messages.values[index] }
        var key: [UInt32] = []
        isNodeKnown = space.localOutcome(of: move, in: state.span, &key)?.kind == .observed
    }

    /// Replaces the value of the node that moves and then that of any message, and asks for the node's new state.
    mutating func replace(with values: [any Sendable]) {
        nodes = nodes.map { $0.index == node ? (node, values[0]) : $0 }
        message = values.dropFirst().first
        (isNodeKnown, isRepetition) = (false, true)
    }
}

/// The result of running the code of a move.
enum Execution: Sendable {
    case impossible
    case violation
    /// The node's new state, messages and marks unless they were known, and the new monitor if it took part.
    case performed((node: Component, sent: [Component], marks: [CodeMark])?, monitor: Component?)
}
