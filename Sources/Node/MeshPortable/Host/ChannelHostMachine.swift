package import MeshCore
package import MeshCryptography

/// The channel host as one state machine, for a platform whose storage and Ed25519 answer later.
///
/// It assumes that the node's key and its records are lost together, as in one database. Otherwise the node could reuse
/// the numbers of lost batches, which ``DurableChannelHost`` prevents by keeping marks of its progress at its peers.
package struct ChannelHostMachine: StateMachine {
    package typealias Message = ChannelPacket

    /// An operation that the application is performing.
    private struct Request: Sendable {
        let channel: Bytes
        let operation: ChannelSigning.Operation
    }

    package let id: NodeID
    private let key: [UInt8]
    private let settings: Channel.Settings
    private let random: Random
    var channels: ChannelTable<Entry> = ChannelTable()
    /// The reachable peers, and their keys followed by this node's own.
    private var linked: [NodeID] = []
    private var identities: [Channel.Identity] = []
    private var requests: SortedMap<UInt64, Request> = SortedMap()
    private var lastRequestID: UInt64 = 0
    private var lastTicket: UInt64 = 0
    private var openedCount: UInt64 = 0
    /// The effects of the current step.
    private var effects: [Effect<ChannelHostMachine>] = []

    #if !hasFeature(Embedded)
    /// Traps unless the fields agree with each other between two steps; only simulations call it.
    package func checkInvariants() {
        invariant(effects.isEmpty, "a step emits all its effects")
        invariant(identities.last?.id == id && !linked.contains(id), "the node knows its key, and is not its own peer")
        invariant(linked.allSatisfy { peer in identities.contains { $0.id == peer } }, "every linked peer has a key")
        invariant(requests.keys.allSatisfy { $0 <= lastRequestID }, "the id of a request is not used again")
        for name in channels.names {
            guard let entry = channels[name] else { continue }
            invariant(entry.effects.isEmpty && entry.operations.isEmpty, "an entry's effects have been taken")
            invariant(entry.isInvited == (entry.conditions.phase == nil), "a channel is either joined or an invitation")
            invariant(
                !entry.isInvited || entry.closed != nil && entry.machine.batchCount == 0,
                "an invitation, which can expire, is to a closed channel and has no data")
        }
    }
    #endif

    /// Creates a host without channels.
    ///
    /// - Parameters:
    ///   - key: The node's public key.
    ///   - settings: The settings of all channels, which must pass `Channel.Settings.check()`.
    ///   - random: The source of random choices, with a new seed at each start.
    package init(key: PeerKey, settings: Channel.Settings = Channel.Settings(), random: Random) {
        (id, self.key, self.settings, self.random) = (NodeID(key.id.word0), key.bytes, settings, random)
        identities = Self.identities(of: [self.key])
    }

    /// The machine of a channel that is open on this node.
    package subscript(name: Bytes) -> Channel.Node? { channels[name]?.machine }

    package func contains(_ name: Bytes) -> Bool { isOpen(name) }

    /// The channels that the node has joined, in ascending order.
    package var names: [Bytes] {
        let invited: [Bytes] = channels.invited
        return channels.names.filter { !invited.contains($0) }
    }

    package mutating func restore(_ stable: Stable) {
        for (name, stored) in stable.channels { _ = add(name, restoring: stored) }
    }

    package mutating func step(
        _ input: consuming Input<ChannelHostMachine>, at time: Instant, into outbox: inout Effects
    ) {
        let now = ClockReading(wall: time, elapsed: time)
        switch input {
        case .receive(let packet, let peer): route(packet, from: peer, at: now)
        case .timer(let timer): handleTimer(timer, at: now)
        case .command(.open(let name)): handleCommand(nil, for: name, at: now)
        case .command(.channel(let name, let command)): handleCommand(command, for: name, at: now)
        case .command(.peers(let keys)): handlePeers(keys, at: now)
        case .command(.answer(let id, let result)): handleAnswer(result, to: id, at: now)
        case .persisted: break
        case .restarted: for name in channels.names { start(name, at: now) }
        }
        for effect in effects { outbox.append(effect) }
        effects = []
    }

    private static func identities(of keys: [[UInt8]]) -> [Channel.Identity] {
        keys.compactMap { key in PublicKey(key).map { Channel.Identity($0) } }
    }

    /// Adds a channel without starting it, and returns whether its name is valid.
    private mutating func add(_ name: Bytes, restoring stable: Channel.Stable?) -> Bool {
        guard ClosedChannelName.isOpenOrQualified(name) else { return false }
        openedCount += 1
        var entry = Entry(
            name, on: id, key: key, settings: settings, random: Random(seed: random.bits(.hostedChannel, openedCount)))
        if let stable { entry.machine.restore(stable) }
        entry.conditions.phase = stable == nil ? .empty : .stored
        channels.insert(entry)
        return true
    }

    private mutating func start(_ name: Bytes, at now: ClockReading) {
        update(name) { [identities, linked] in
            $0.conditions.identities = identities
            $0.start(with: ChannelAudience(reachable: linked), at: now)
            $0.requestRole()
        }
    }

    private mutating func handleCommand(_ command: Channel.Command?, for name: Bytes, at now: ClockReading) {
        open(name, isInvited: false, at: now)
        guard isOpen(name) else { return effects.append(.output(.invalidName(name))) }
        update(name) {
            $0.markAsUsed()
            $0.conditions.phase = $0.conditions.phase ?? .empty
            if let command { $0.perform(command, at: now) }
        }
    }

    private mutating func handlePeers(_ keys: [PeerKey], at now: ClockReading) {
        let others = Self.identities(of: keys.map { $0.bytes }).filter { $0.id != id }
        linked = []
        for other in others { linked.insertInOrder(other.id) }
        identities = others + Self.identities(of: [key])
        for name in channels.names {
            update(name) { [identities, linked] in
                $0.conditions.identities = identities
                $0.update(ChannelAudience(reachable: linked), at: now)
                $0.requestRole()
            }
        }
    }

    private mutating func handleTimer(_ timer: Timer, at now: ClockReading) {
        var hasExpired = false
        update(timer.channel) {
            guard let kind = timer.kind else { return $0.handleDelayTimer(at: now) }
            $0.fire(kind, at: now)
            hasExpired = $0.hasExpired
        }
        if hasExpired { channels.remove(timer.channel) }
    }

    private mutating func handleAnswer(_ result: Bytes?, to id: UInt64, at now: ClockReading) {
        guard let request = requests.removeValue(forKey: id) else { return }
        update(request.channel) { $0.finish(request.operation, with: result, at: now) }
    }

    /// Changes a channel in place, if it is open, and collects its effects.
    @inline(never)
    private mutating func update(_ name: Bytes, _ change: (inout Entry) -> Void) {
        var (emitted, operations) = ([Effect<ChannelHostMachine>](), [ChannelSigning.Operation]())
        channels.update(name) {
            change(&$0)
            swap(&emitted, &$0.effects)
            swap(&operations, &$0.operations)
        }
        for var effect in emitted {
            // The tickets of different channels overlap.
            if case .persist(let record, _) = effect {
                lastTicket += 1
                effect = .persist(record, Ticket(lastTicket))
            }
            effects.append(effect)
        }
        for operation in operations {
            lastRequestID += 1
            requests[lastRequestID] = Request(channel: name, operation: operation)
            effects.append(.output(Output(operation, id: lastRequestID)))
        }
    }
}

extension ChannelHostMachine: ChannelRouting {
    var isPaused: Bool { false }
    var knowsAllChannels: Bool { true }

    func joinsOnContact(_ name: Bytes) -> Bool { false }

    func joins(_ name: Bytes, for peer: NodeID) -> Bool { false }

    mutating func open(_ name: Bytes, isInvited: Bool, at now: ClockReading) {
        guard !isOpen(name), add(name, restoring: nil) else { return }
        if isInvited {
            update(name) {
                $0.markAsInvited()
                $0.conditions.phase = nil
            }
        }
        start(name, at: now)
    }

    mutating func deliver(_ packet: ChannelPacket, from peer: NodeID, at now: ClockReading) {
        update(packet.channel) { $0.handle(packet, from: peer, at: now) }
    }

    mutating func send(_ message: Channel.Message, of name: Bytes, to peer: NodeID) {
        effects.append(.send(.message(channel: name, message), to: peer))
    }

    mutating func send(_ answer: ChannelProbe, for question: ChannelProbe, to peer: NodeID) {
        effects.append(.send(.probe(answer), to: peer))
    }
}

extension Random.Purpose {
    /// The seed of a channel's machine.
    static var hostedChannel: Random.Purpose { Random.Purpose(0x0780) }
}
