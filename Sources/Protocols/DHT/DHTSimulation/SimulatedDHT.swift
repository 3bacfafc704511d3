package import MeshCore
package import MeshCryptography
package import MeshDHT
package import MeshServices

/// A node of the DHT with what a real node's service host supplies: its members, cryptography and an application.
package struct SimulatedDHT: ServiceHosting {
    package typealias Message = DHT.Message
    package typealias Output = DHT.Output
    package typealias Stable = DHT.Store
    package typealias Timer = SimulatedServiceTimer<DHT.Timer>

    package enum Command: Traceable, FieldListable {
        /// An operation of a workload, which the node turns into a command; see ``SimulatedDHT/command(for:)``.
        indirect case operation(Bytes, key: Bytes, value: Bytes, number: UInt64)
        case direct(DHT.Command)

        package static var kinds: [StaticString] { ["operation", "direct"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .operation(let name, let key, let value, let number): sink.tag(0, name, key, value, number)
            case .direct(let command): sink.tag(1, command)
            }
        }

        package var description: String {
            switch self {
            case .operation(let name, let key, _, let number): "\(name.description) \(key.description) #\(number)"
            case .direct(let command): command.description
            }
        }
    }

    package var node: DHT.Node
    /// The nodes whose keys the node is given at its start.
    let members: [KeyedNode]
    /// Whether the node was last given its members without the last one.
    private var missesMember: Bool = false
    /// All Byzantine nodes if this is one, and otherwise none.
    let accomplices: [KeyedNode]
    /// The timeout of the application's reads and writes, if it is not the default.
    var clientTimeout: Interval?
    private var provider: SlowProvider = SlowProvider(delay: .milliseconds(30))
    /// The last sequence number that the application has seen for each named key, which `swap` expects.
    private(set) var sequences: SortedMap<Bytes, UInt64> = SortedMap()
    private(set) var watches: [UInt64] = []
    private(set) var tally = Tally()

    /// How this incarnation's requests have ended.
    struct Tally: Sendable {
        var stored: Int = 0
        var found: Int = 0
        var missing: Int = 0
        var failed: Int = 0
        /// The most rounds of a `closest` operation.
        var rounds: Int = 0
    }

    package init(_ node: DHT.Node, members: [KeyedNode], accomplices: [KeyedNode] = []) {
        self.node = node
        self.members = members
        self.accomplices = accomplices
    }

    package mutating func restore(_ stable: DHT.Store) { node.restore(stable) }

    package mutating func step(_ input: consuming Input<SimulatedDHT>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            run(.restarted, at: now, &outbox)
            updateMembers(isStarting: true, at: now, &outbox)
            run(.command(.serve(topic: Self.topic, true)), at: now, &outbox)
        case .receive(let message, from: let peer):
            applyFaults(at: now, &outbox)
            if !misbehave(on: message, from: peer, &outbox) { run(.receive(message, from: peer), at: now, &outbox) }
        case .timer(.node(let timer)):
            applyFaults(at: now, &outbox)
            run(.timer(timer), at: now, &outbox)
            // A broken invariant stays broken, so checks at timers find it at a fraction of the cost.
            node.checkInvariants()
            if timer == .republish || timer == .expiry { node.store.checkInvariants() }
        case .timer(.cryptography): for delayed in provider.takeAnswers() { answer(delayed, at: now, &outbox) }
        case .command(let request):
            // The checker derives the command before the step, in which a change of members may end other requests.
            guard let command = command(for: request) else { return }
            applyFaults(at: now, &outbox)
            if case .watch(let id, _) = command { watches.append(id) }
            run(.command(command), at: now, &outbox)
        case .persisted: break
        }
    }

    /// Tells the node of a change of members, and makes it hand over its records while it has the fault `leaves`.
    private mutating func applyFaults(at now: Instant, _ outbox: inout Effects) {
        updateMembers(isStarting: false, at: now, &outbox)
        let leaves = outbox.fault("leaves")
        if leaves != (node.handOver != nil) { run(.command(.leave(leaves)), at: now, &outbox) }
    }

    /// Gives the node its members at its start and whenever they change, as a real node's host does.
    ///
    /// Under the fault `misses a member`, the node has not heard of the last node's joining, or has seen it leave.
    private mutating func updateMembers(isStarting: Bool, at now: Instant, _ outbox: inout Effects) {
        let canMiss = node.knowsAllMembers && members.last?.node ?? node.own.node > node.own.node
        let misses = canMiss && outbox.fault("misses a member")
        guard isStarting || misses != missesMember else { return }
        missesMember = misses
        update(members: misses ? Array(members.dropLast()) : members, at: now, &outbox)
    }

    package static func hostTimer(for timer: DHT.Timer) -> Timer { .node(timer) }

    package mutating func ask(_ request: Cryptography.Request, at now: Instant, _ outbox: inout Effects)
        -> Cryptography.Answer?
    {
        let answer = SimulatedCryptography(identity: node.own.key).answer(request, entropy: request.id)
        return provider.pass(answer, at: now, &outbox)
    }

    package mutating func deliver(_ output: DHT.Output, _ outbox: inout Effects) -> DHT.Command? {
        switch output {
        case .asked(let question):
            return .respond(question: question.id, Self.answer(of: node.own.node, to: question.payload))
        case .done(_, let outcome): note(outcome)
        case .changed, .interrupted, .cryptography: break
        }
        outbox.output(output)
        return nil
    }

    private mutating func note(_ outcome: DHT.Outcome) {
        switch outcome {
        case .stored(let record, _), .found(let record):
            if case .found = outcome { tally.found += 1 } else { tally.stored += 1 }
            if record.key.kind == .named { sequences[record.key.name] = record.isDeletion ? 0 : record.sequence }
        case .missing: tally.missing += 1
        case .failed: tally.failed += 1
        case .closest(_, let rounds): tally.rounds = max(tally.rounds, rounds)
        case .gathered: break
        }
    }

    package static func contact(of node: NodeID) -> KeyedNode {
        KeyedNode(node, key: SimulatedCryptography.key(of: node))
    }
}
