package import MeshBFT
package import MeshCore
import MeshCryptography

/// A node of Byzantine consensus with what a real node's host supplies: cryptography and an operator.
package struct SimulatedBFT: StateMachine {
    package typealias Message = BFT.Message
    package typealias Output = BFT.Output
    package typealias Stable = BFT.Stable

    package enum Timer: Hashable, Traceable {
        case node(BFT.Timer)
        /// The provider gives its delayed answers.
        case cryptography

        package func digest(into digest: inout Digest) {
            if case .node(let timer) = self { timer.digest(into: &digest) } else { digest.mix(true) }
        }

        package var description: String { if case .node(let timer) = self { timer.rawValue } else { "cryptography" } }
    }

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

    package private(set) var node: BFT.Node
    private let nodes: [NodeID]
    let random: Random
    private var delayedAnswers: [Cryptography.Answer] = []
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
        case .timer(.cryptography):
            let answers = delayedAnswers
            delayedAnswers = []
            for answer in answers.reversed() { run(.command(.cryptography(answer)), at: now, &outbox) }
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

    /// Steps the node, and then gives it the provider's answers.
    private mutating func run(_ input: consuming Input<BFT.Node>, at now: Instant, _ outbox: inout Effects) {
        var answers: Ring<Cryptography.Answer> = Ring()
        var inner = outbox.lend(Effect<BFT.Node>.self)
        node.step(input, at: now, into: &inner)
        while true {
            while !inner.isEmpty {
                switch inner.take() {
                case .send(let message, to: let peer): send(message, to: peer, &outbox)
                case .setTimer(let timer, at: let instant): outbox.setTimer(.node(timer), at: instant)
                case .cancelTimer(let timer): outbox.cancelTimer(.node(timer))
                case .persist(let record, let ticket): outbox.persist(record, ticket)
                case .output(let output): if let answer = handle(output, at: now, &outbox) { answers.append(answer) }
                }
            }
            guard let answer = answers.popFirst() else { break }
            node.step(.command(.cryptography(answer)), at: now, into: &inner)
        }
        outbox.takeBack(inner)
    }

    private mutating func handle(_ output: BFT.Output, at now: Instant, _ outbox: inout Effects) -> Cryptography.Answer?
    {
        switch output {
        case .cryptography(let request):
            if case .sign = request.operation { tally.signatures += 1 } else { tally.verifications += 1 }
            var answer = SimulatedCryptography(identity: node.own.key).answer(request, entropy: request.id)
            if outbox.fault("cryptography fails"), random.bits(.bftFailure, request.id) & 1 == 0 {
                answer = Cryptography.Answer(id: request.id, .failure(.unavailable))
            }
            guard outbox.fault("slow cryptography") else { return answer }
            if delayedAnswers.isEmpty { outbox.setTimer(.cryptography, at: now + .milliseconds(20)) }
            delayedAnswers.append(answer)
            return nil
        case .reply(let reply, _):
            if reply.result != nil { tally.highestAnswered = max(tally.highestAnswered, reply.request) }
        case .installed: tally.installed += 1
        case .equivocated: tally.accused += 1
        case .outcomeUnknown, .applied, .reconfigured, .rejected, .cryptographyFailed, .halted: break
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
