import MeshCore
import Scenarios

/// A node of `run maelstrom`: the last one has the clients, the one before it the services, and all others a program.
struct MaelstromMachine: StateMachine {
    typealias Message = MaelstromEnvelope
    typealias Effects = Outbox<Effect<MaelstromMachine>>

    enum Timer: Hashable, Traceable, FieldListable {
        case wake

        var description: String { "wake" }
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }

    enum Command: Traceable {
        /// Starts the program of a node; `number` counts the starts in the run.
        case launch(in: ExternalFolder, number: Int, isInRealTime: Bool)
        /// A program that runs in real time has output, or room for more input.
        case poll
        /// Tells the clients what they would learn from their connections to a node.
        case notice(NodeChange, node: Int)

        var description: String {
            switch self {
            case .launch: "launch"
            case .poll: "poll"
            case .notice(let change, let node): "n\(node + 1) \(change.rawValue)"
            }
        }

        func digest(into digest: inout Digest) { digest.mix(Bytes(description)) }
    }

    enum NodeChange: String {
        case started = "starts"
        case killed = "is killed"
        case paused = "is paused"
        case resumed = "goes on"
    }

    enum Output: Traceable {
        /// What a program on a virtual host wrote to standard error.
        case log([UInt8])
        case violation(ContractViolation, node: Int)

        var description: String {
            switch self {
            case .log(let bytes): "logs \(ExternalMessage(Bytes(bytes)))"
            case .violation(let violation, let node): "n\(node + 1) \(violation.text)"
            }
        }

        /// The texts may name temporary folders, which differ between runs.
        func digest(into digest: inout Digest) {}
    }

    /// Exactly one of the three is set, unless the operand is invalid.
    private(set) var node: TestNode?
    private(set) var clients: TestClients?
    private var services: MaelstromServices?
    private var router: MaelstromRouter
    private var random: TestRandom

    init(_ plan: NodePlan<TestOptions>) {
        var options = plan.settings
        let isValid = options.read(operand: "\(plan.operand)", nodeCount: max(plan.nodes.count - 2, 0))
        let index = Int(plan.id.rawValue) - 1
        (router, random) = (MaelstromRouter(options.nodes, at: index), TestRandom(seed: plan.nonce))
        guard isValid, let workload = try? TestWorkloads.make(options.workload, limits: options.limits) else { return }
        switch index - options.nodes.count {
        case ..<0: node = TestNode(options, index: index, workload: workload, router, seed: plan.nonce)
        case 0: services = MaelstromServices()
        case _: clients = TestClients(options, workload: workload, router, seed: plan.nonce)
        }
    }

    mutating func step(_ input: consuming Input<MaelstromMachine>, at now: Instant, into outbox: inout Effects) {
        if node != nil {
            node?.step(input, at: now, into: &outbox)
        } else if clients != nil {
            clients?.step(input, at: now, into: &outbox)
        } else if case .receive(let request, from: _) = input,
            let reply = services?.reply(to: request.body, from: request.source, at: request.destination, &random),
            !MaelstromServices.names.contains(request.source)
        {
            router.send(reply, from: request.destination, to: request.source, &outbox)
        }
    }
}
