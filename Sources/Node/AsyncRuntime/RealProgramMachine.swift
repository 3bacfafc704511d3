import AsyncPrograms
import MeshCore

/// A state machine that translates a program's calls into effects on a real node and delivers the node's inputs to it.
struct RealProgramMachine<Running: NodeProgram>: StateMachine where Running.Message: WireCodable {
    typealias Message = Running.Message
    typealias Output = Running.Output
    typealias Stable = Records<Running.Record>

    /// A call made by the program, or a client request.
    enum Command: Traceable {
        case request(Running.Command)
        case send(Running.Message, to: NodeID)
        case output(Running.Output)
        case persist(Stable.Change, Ticket)
        /// The program has returned; the node stops once all earlier effects have been released.
        case end

        var description: String { "a call of the program" }
        func digest(into digest: inout Digest) {}
    }

    private let backend: RealBackend<Running>
    private let id: NodeID
    private let nodes: [NodeID]
    private let settings: Running.Settings
    private var restored = Stable()

    init(_ backend: RealBackend<Running>, _ id: NodeID, of nodes: [NodeID], _ settings: Running.Settings) {
        self.backend = backend
        self.id = id
        self.nodes = nodes
        self.settings = settings
    }

    mutating func restore(_ stable: Stable) { restored = stable }

    mutating func step(_ input: consuming Input<RealProgramMachine>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: backend.start(ProgramNode(id, of: nodes, settings, restored, backend))
        case .receive(let message, from: let sender): backend.node?.deliver(message, from: sender)
        case .persisted(let ticket): backend.persisted(ticket)
        case .command(.request(let request)): backend.node?.deliver(request)
        case .command(.send(let message, to: let peer)): outbox.send(message, to: peer)
        case .command(.output(let output)): outbox.output(output)
        case .command(.persist(let change, let ticket)): outbox.persist(change, ticket)
        case .command(.end): backend.stop()
        case .timer: break
        }
    }
}
