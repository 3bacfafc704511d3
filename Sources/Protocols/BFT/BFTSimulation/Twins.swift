package import MeshCore

/// When and how often the network is split between twins.
package struct TwinSettings: CustomSettings, Sendable {
    /// How many nodes, counted from the last, run two copies of their machine; 0.
    package var count: Int = 0
    /// How long the nodes stay on their sides; 200 ms.
    package var period: Interval = .milliseconds(200)
    /// The time from which everybody hears both copies; 5 s.
    package var until: Interval = .seconds(5)

    package init() {}

    package mutating func list(into list: inout SettingList) {
        list.add("twins", &count)
        list.add("split-period", &period)
        list.add("split-until", &until)
        if count < 0 { list.reject("twins must be 0 or more") }
        if period < .milliseconds(1) { list.reject("split-period must be at least 1ms") }
    }
}

/// Makes any machine Byzantine by running two correct copies of it under one identity.
///
/// Every node of the cluster is wrapped. In each period, an honest node draws one of two sides, and twins take opposite
/// ones. A message reaches only the copies on its sender's side. So a twinned node equivocates, votes twice and
/// forgets, without any code that knows the protocol.
///
/// The copies take commands in turns. Their outputs are dropped, because no client can trust a Byzantine node.
///
/// Source: Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021.
package struct Twins<Machine: StateMachine>: StateMachine {
    package typealias Command = Machine.Command
    package typealias Output = Machine.Output

    /// One machine on an honest node, and otherwise two.
    package private(set) var copies: [Machine]
    private let settings: TwinSettings
    private let random: Random
    private var commandCount: Int = 0
    /// The writes that are not yet durable; the last has the ticket `ticketCount`.
    private var writes: Ring<Write> = Ring()
    private var ticketCount: UInt64 = 0

    private struct Write: Sendable {
        let copy: Int
        let ticket: Ticket
    }

    /// Creates the node's machines, each with its own random generator.
    package init(
        _ id: NodeID, of nodes: [NodeID], settings: TwinSettings, random: Random, make: (Random) -> Machine
    ) {
        self.settings = settings
        self.random = random
        copies = [make(random)]
        if nodes.suffix(settings.count).contains(id) { copies.append(make(random.derived(.secondTwin, 0))) }
    }

    package var isTwinned: Bool { copies.count > 1 }

    package mutating func restore(_ stable: Stable) {
        for copy in copies.indices { copies[copy].restore(copy == 0 ? stable.first : stable.second) }
    }

    package mutating func step(_ input: consuming Input<Twins>, at now: Instant, into outbox: inout Effects) {
        let side = side(at: outbox.virtualTime ?? now)
        switch input {
        case .restarted: for copy in copies.indices { run(copy, .restarted, side, at: now, &outbox) }
        case .receive(let message, from: let peer):
            for copy in copies.indices
            where side == nil || message.side == nil || message.side == Self.side(of: copy, side) {
                run(copy, .receive(message.content, from: peer), side, at: now, &outbox)
            }
        case .timer(let timer): run(timer.copy, .timer(timer.name), side, at: now, &outbox)
        case .command(let command):
            commandCount += 1
            run(commandCount % copies.count, .command(command), side, at: now, &outbox)
        case .persisted(let ticket):
            var latest: [Ticket?] = [nil, nil]
            while ticketCount - UInt64(writes.count) < ticket.rawValue, let write = writes.popFirst() {
                latest[write.copy] = write.ticket
            }
            for copy in copies.indices {
                if let ticket = latest[copy] { run(copy, .persisted(ticket), side, at: now, &outbox) }
            }
        }
    }

    /// Returns the side of the first copy; `nil` if the network is not split.
    private func side(at time: Instant) -> Bool? {
        guard settings.count > 0, time - .zero < settings.until else { return nil }
        return random.bits(.twinSide, UInt64(bitPattern: time.nanoseconds / settings.period.nanoseconds)) & 1 == 0
    }

    private static func side(of copy: Int, _ first: Bool?) -> Bool? { first.map { $0 == (copy == 0) } }

    private mutating func run(
        _ copy: Int, _ input: consuming Input<Machine>, _ side: Bool?, at now: Instant, _ outbox: inout Effects
    ) {
        var inner = outbox.lend(Effect<Machine>.self)
        copies[copy].step(input, at: now, into: &inner)
        while !inner.isEmpty {
            switch inner.take() {
            case .send(let message, to: let peer):
                outbox.send(Message(content: message, side: Self.side(of: copy, side)), to: peer)
            case .setTimer(let timer, at: let instant): outbox.setTimer(Timer(copy: copy, name: timer), at: instant)
            case .cancelTimer(let timer): outbox.cancelTimer(Timer(copy: copy, name: timer))
            case .persist(let record, let ticket):
                writes.append(Write(copy: copy, ticket: ticket))
                ticketCount += 1
                outbox.persist(Stable.Record(isSecond: copy == 1, content: record), Ticket(ticketCount))
            case .output(let output): if !isTwinned { outbox.output(output) }
            }
        }
        outbox.takeBack(inner)
    }
}

extension Random.Purpose {
    fileprivate static var secondTwin: Random.Purpose { Random.Purpose(0x0bf0) }
    fileprivate static var twinSide: Random.Purpose { Random.Purpose(0x0bf1) }
}
