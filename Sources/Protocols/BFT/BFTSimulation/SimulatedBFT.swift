package import MeshBFT
package import MeshCore
package import MeshCryptography
package import MeshServices

/// A node of Byzantine consensus with what a real node's host supplies: cryptography and an operator.
package struct SimulatedBFT: ServiceHosting {
    package typealias Message = BFT.Message
    package typealias Output = BFT.Output
    package typealias Stable = BFT.Stable
    package typealias Timer = SimulatedServiceTimer<BFT.Timer>

    package enum Command: Traceable, FieldListable {
        case submit(id: UInt64, BFT.Entry)
        /// The operator approves the next epoch's voters, which are this epoch's shifted by two nodes.
        case approve(id: UInt64)

        package static var kinds: [StaticString] { ["submit", "approve"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .submit(let id, let entry): sink.tag(0, id, entry)
            case .approve(let id): sink.tag(1, id)
            }
        }
    }

    package var node: BFT.Node
    private let nodes: [NodeID]
    let random: Random
    private var provider: SlowProvider = SlowProvider(delay: .milliseconds(20))
    var adversary = Adversary()
    package private(set) var tally = Tally()

    /// What has happened in this incarnation.
    package struct Tally: Sendable {
        /// The highest ID of a command that has had a result.
        package var highestAnswered: UInt64 = 0
        package var installed: Int = 0
        package var accused: Int = 0
        package var signatures: Int = 0
        package var verifications: Int = 0
    }

    /// Creates a node of a group whose first `voterCount` nodes are the initial voters.
    package init(_ id: NodeID, of nodes: [NodeID], voterCount: Int, settings: BFT.Settings, random: Random) {
        let voters = nodes.prefix(min(max(voterCount, 1), BFT.voterLimit)).map { Self.contact(of: $0) }
        guard let genesis = BFT.Configuration(group: "simulation", voters: voters, settings: settings) else {
            fatalError("the nodes of a simulation are distinct and in order")
        }
        node = BFT.Node(Self.contact(of: id), genesis: genesis, settings: settings, nonce: random.bits(.bftNonce))
        self.nodes = nodes
        self.random = random
    }

    package mutating func restore(_ stable: BFT.Stable) { node.restore(stable) }

    package mutating func step(_ input: consuming Input<SimulatedBFT>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: run(.restarted, at: now, &outbox)
        case .receive(let message, from: let peer): run(.receive(message, from: peer), at: now, &outbox)
        case .timer(.node(let timer)): run(.timer(timer), at: now, &outbox)
        case .timer(.cryptography): for delayed in provider.takeAnswers() { answer(delayed, at: now, &outbox) }
        case .command(.submit(let id, let entry)): run(.command(.submit(id: id, entry)), at: now, &outbox)
        case .command(.approve(let id)): run(.command(.submit(id: id, approval)), at: now, &outbox)
        case .persisted: break
        }
    }

    var approval: BFT.Entry {
        let start = 2 * Int(node.epoch + 1)
        let chosen = node.configuration.voters.indices.map { nodes[(start + $0) % nodes.count] }
        return .approval(epoch: node.epoch, voters: chosen.sorted().map { Self.contact(of: $0) })
    }

    package static func hostTimer(for timer: BFT.Timer) -> Timer { .node(timer) }

    package mutating func ask(_ request: Cryptography.Request, at now: Instant, _ outbox: inout Effects)
        -> Cryptography.Answer?
    {
        if case .sign = request.operation { tally.signatures += 1 } else { tally.verifications += 1 }
        var answer = SimulatedCryptography(identity: node.own.key).answer(request, entropy: request.id)
        if outbox.fault("cryptography fails"), random.bits(.bftFailure, request.id) & 1 == 0 {
            answer = Cryptography.Answer(id: request.id, .failure(.unavailable))
        }
        return provider.pass(answer, at: now, &outbox)
    }

    package mutating func deliver(_ output: BFT.Output, _ outbox: inout Effects) -> BFT.Command? {
        switch output {
        case .reply(let reply, _):
            if reply.result != nil { tally.highestAnswered = max(tally.highestAnswered, reply.request) }
        case .installed: tally.installed += 1
        case .equivocated: tally.accused += 1
        case .outcomeUnknown, .applied, .reconfigured, .rejected, .cryptographyFailed, .halted, .cryptography: break
        }
        outbox.output(output)
        return nil
    }

    static func contact(of node: NodeID) -> KeyedNode { KeyedNode(node, key: SimulatedCryptography.key(of: node)) }
}

extension Random.Purpose {
    fileprivate static var bftNonce: Random.Purpose { Random.Purpose(0x0bf2) }
    fileprivate static var bftFailure: Random.Purpose { Random.Purpose(0x0bf3) }
}
