package import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling
package import MeshTab

/// A tab with simulated adapters and a small application; the first node runs the hub instead.
///
/// The tab is driven through the same items as in a browser.
package struct SimulatedTab: StateMachine {
    package typealias Node = Tab.Node<Tab.AllServices>
    package typealias Message = SimulatedPacket
    package typealias Stable = Node.Stable

    package enum Timer: Hashable, Traceable, FieldListable {
        case tab(Tab.Timer)
        case streams
        /// Delivers the answers of the cryptography provider.
        case answers

        package static var kinds: [StaticString] { ["tab", "streams", "answers"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .tab(let timer): sink.tag(0, timer)
            case .streams: sink.tag(1)
            case .answers: sink.tag(2)
            }
        }
    }

    let id: NodeID
    let nodes: [NodeID]
    let settings: Settings
    var random: Random
    var tab: Node?
    private var server: SimulatedHubServer?
    var adapters: SimulatedAdapters
    var application: Application = Application()
    /// The inputs that the tab has yet to take.
    var inputs: Ring<Input<Node>> = Ring()
    var outputs: [Output] = []
    private var answers: [CBOR] = []
    private var answerCount: UInt64 = 0
    /// The tickets of the tab's records that are not durable, and the effects that wait with their last record.
    private var tickets: Ring<Ticket> = Ring()
    private var held: Ring<(barrier: UInt64, effect: Effect<Node>)> = Ring()
    private var durable: UInt64 = 0
    /// The records of the current step.
    private var records: [(Tab.Record, Ticket)] = []

    init(id: NodeID, nodes: [NodeID], settings: Settings, random: Random) {
        (self.id, self.nodes, self.settings, self.random) = (id, nodes, settings, random)
        let nonce = random.bits(.simulatedAdapters)
        adapters = SimulatedAdapters(id: id, nonce: nonce, unreachable: nodes.filter { !settings.hasPath(id, $0) })
        guard id != SimulatedAdapters.hub else {
            server = SimulatedHubServer(nonce: nonce)
            return
        }
        let pass = settings.pass(of: id, among: nodes)
        var plan = Tab.Plan(
            pass: pass, invitation: pass, link: RoomLink(page: "http://hub/", room: "room"), random: random)
        (plan.hasMedia, plan.settings.fullMeshLimit) = (true, settings.fullMeshLimit)
        plan.extendsServices = settings.hasInbox
        tab = Node(plan)
    }

    package mutating func restore(_ stable: Stable) {
        if settings.defect != .losesRecords { tab?.restore(stable) }
    }

    package mutating func step(_ input: consuming Input<SimulatedTab>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            outbox.setTimer(.streams, at: now + SimulatedStream.interval)
            inputs.append(.restarted)
        case .timer(.tab(let timer)): inputs.append(.timer(timer))
        case .timer(.streams):
            outbox.setTimer(.streams, at: now + SimulatedStream.interval)
            server?.advance(at: now)
            adapters.advance()
        case .timer(.answers):
            for answer in answers { inputs.append(.command(.item(answer))) }
            answers = []
        case .receive(let packet, from: let node):
            if server != nil {
                server?.receive(packet, from: node, at: now)
            } else {
                adapters.receive(packet, from: node)
            }
        case .command(let command): perform(command, at: now)
        case .persisted(let ticket): release(upTo: ticket.rawValue)
        }
        run(at: now, &outbox)
        for (packet, node) in adapters.outgoing + (server?.outgoing ?? []) { outbox.send(packet, to: node) }
        for output in outputs { outbox.output(output) }
        (adapters.outgoing, outputs) = ([], [])
        server?.outgoing = []
        // The records come last, so that the simulator does not hold back what the tab has released in this step.
        for (record, ticket) in records { outbox.persist(record, ticket) }
        records = []
    }

    private mutating func run(at now: Instant, _ outbox: inout Effects) {
        guard tab != nil else { return inputs.removeAll() }
        repeat {
            for item in adapters.items { inputs.append(.command(.item(item))) }
            adapters.items = []
            while let input = inputs.popFirst() {
                var inner = outbox.lend(Effect<Node>.self)
                tab?.step(input, at: now, into: &inner)
                while !inner.isEmpty { perform(inner.take(), &outbox) }
                outbox.takeBack(inner)
            }
            for item in tab?.takeItems() ?? [] { perform(item, at: now, &outbox) }
        } while !inputs.isEmpty || !adapters.items.isEmpty
    }

    private mutating func perform(_ effect: Effect<Node>, _ outbox: inout Effects) {
        switch effect {
        case .setTimer(let timer, at: let time): outbox.setTimer(.tab(timer), at: time)
        case .cancelTimer(let timer): outbox.cancelTimer(.tab(timer))
        case .persist(let record, let ticket):
            tickets.append(ticket)
            records.append((record, Ticket(durable + UInt64(tickets.count))))
        case .send, .output:
            if tickets.isEmpty { release(effect) } else { held.append((durable + UInt64(tickets.count), effect)) }
        }
    }

    private mutating func release(upTo count: UInt64) {
        var last: Ticket?
        while durable < count { (last, durable) = (tickets.popFirst(), durable + 1) }
        if let last { inputs.append(.persisted(last)) }
        while let first = held.first, first.barrier <= durable {
            _ = held.popFirst()
            release(first.effect)
        }
    }

    private mutating func release(_ effect: Effect<Node>) {
        if case .send(let frame, to: let peer) = effect { inputs.append(.command(.transmit(frame, to: peer))) }
        if case .output(let item) = effect { handle(item) }
    }

    private mutating func perform(_ item: CBOR, at now: Instant, _ outbox: inout Effects) {
        if settings.defect == .offersOutOfTurn, item[at: 0].isWord("rtc.linked") {
            _ = adapters.perform(.item("rtc.offer", [item[at: 1]]))
        }
        if settings.defect == .repeatsMessages, item[at: 1].isWord("message") { handle(item) }
        guard !adapters.perform(item) else { return }
        let bits = random.bits(.simulatedAnswer, answerCount)
        guard var answer = SimulatedKeys(key: settings.key(of: id)).answer(item, entropy: bits) else {
            return handle(item)
        }
        if settings.defect == .acceptsAnySignature, item[at: 0].isWord("verify") {
            answer = .item("answer", [item[at: 1], .bytes(Bytes())])
        }
        // Answers come later and in any order.
        answerCount += 1
        if answers.isEmpty { outbox.setTimer(.answers, at: now + .microseconds(300)) }
        answers.insert(answer, at: Int(Random.number(below: UInt64(answers.count + 1), from: bits)))
    }
}

extension Random.Purpose {
    static var simulatedAdapters: Random.Purpose { Random.Purpose(0x5220) }
    static var simulatedAnswer: Random.Purpose { Random.Purpose(0x5221) }
}
