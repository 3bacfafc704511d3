package import MeshCore
package import MeshCryptography

/// Hosts a node's open and closed channels over any links, with any storage and any implementation of Ed25519.
///
/// It assumes that the node's key and its records are lost together, as in one database. Otherwise the node could reuse
/// the numbers of lost batches, which the host of `MeshRuntime` prevents by keeping marks of its progress at its peers.
package struct ChannelHostMachine: StateMachine {
    package typealias Message = ChannelPacket

    /// The most closed channels that peers have offered and that have stored nothing yet.
    static var invitationLimit: Int { 64 }
    /// The number of rounds after which such a channel is forgotten.
    static var invitationRounds: Int { 10 }

    /// One channel.
    struct Entry: Sendable {
        var machine: Channel.Node
        /// The hash of a closed channel's roster, as of the machine's last step.
        var rosterHash: Channel.BatchHash?
        var hasData: Bool = false
        /// The rounds that remain for a channel that only a peer has named; `nil` once the node has joined it.
        var remainingRounds: Int?
        var presence: Channel.Command = .defaultPresence
        var gate: ReconciliationGate = ReconciliationGate()
        /// The time for which the gate's timer is set.
        var gateDeadline: Instant?
        /// The verifications in progress, by the ID of their first request.
        var verifications: SortedMap<UInt64, Verification> = SortedMap()
        /// Signatures that were found valid, because a node that is catching up may receive a batch several times.
        var verified: SortedMap<Channel.BatchHash, Channel.SignatureClaim> = SortedMap()
    }

    let id: NodeID
    let key: [UInt8]
    private let settings: Channel.Settings
    private let random: Random
    var entries: SortedMap<Bytes, Entry> = SortedMap()
    /// The reachable peers, and their keys followed by this node's own.
    private(set) var linked: [NodeID] = []
    private(set) var identities: [Channel.Identity] = []
    /// The requests to sign or verify that have no answer yet.
    var requests: SortedMap<UInt64, Request> = SortedMap()
    var lastRequestID: UInt64 = 0
    private var lastTicket: UInt64 = 0
    private var openedCount: UInt64 = 0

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
    package subscript(name: Bytes) -> Channel.Node? { entries[name]?.machine }

    /// The channels that the node has joined, in ascending order.
    package var names: [Bytes] { entries.filter { $0.value.remainingRounds == nil }.map { $0.key } }

    package mutating func restore(_ stable: Stable) {
        for (name, stored) in stable.channels {
            guard var machine = makeMachine(name) else { continue }
            machine.restore(stored)
            entries[name] = Entry(machine: machine, rosterHash: machine.roster?.hash, hasData: true)
        }
    }

    package mutating func step(
        _ input: consuming Input<ChannelHostMachine>, at now: Instant, into outbox: inout Effects
    ) {
        switch input {
        case .receive(.message(let name, let message), let peer):
            handleMessage(message, in: name, from: peer, at: now, into: &outbox)
        case .receive(.probe(let probe), let peer): handleProbe(probe, from: peer, at: now, into: &outbox)
        case .timer(let timer): handleTimer(timer, at: now, into: &outbox)
        case .command(.open(let name)): handleCommand(nil, for: name, at: now, into: &outbox)
        case .command(.channel(let name, let command)): handleCommand(command, for: name, at: now, into: &outbox)
        case .command(.peers(let keys)): handlePeers(keys, at: now, into: &outbox)
        case .command(.answer(let id, let result)): handleAnswer(result, to: id, at: now, into: &outbox)
        case .persisted: break
        case .restarted: for name in entries.keys { start(name, at: now, into: &outbox) }
        }
    }

    private static func identities(of keys: [[UInt8]]) -> [Channel.Identity] {
        keys.compactMap { key in PublicKey(key).map { Channel.Identity($0) } }
    }

    /// Returns a machine without data; `nil` for an invalid name.
    private mutating func makeMachine(_ name: Bytes) -> Channel.Node? {
        guard let address = Channel.Address(qualifiedName: name) else { return nil }
        let creator = address.creatorKey.flatMap { Self.identities(of: [$0.storage]).first }
        guard creator != nil || address.creatorKey == nil else { return nil }
        openedCount += 1
        let random = Random(seed: random.bits(.hostedChannel, openedCount))
        return Channel.Node(hostingChannelOf: creator, on: id, key: key, settings: settings, random: random)
    }

    /// Opens a channel unless it is open, and returns whether its name is valid.
    mutating func open(_ name: Bytes, isInvited: Bool, at now: Instant, into outbox: inout Effects) -> Bool {
        guard !entries.contains(name) else { return true }
        guard let machine = makeMachine(name) else { return false }
        entries[name] = Entry(
            machine: machine, rosterHash: machine.roster?.hash, remainingRounds: isInvited ? Self.invitationRounds : nil
        )
        start(name, at: now, into: &outbox)
        return true
    }

    private mutating func start(_ name: Bytes, at now: Instant, into outbox: inout Effects) {
        perform(.restarted, in: name, at: now, into: &outbox)
        updatePeers(of: name, at: now, into: &outbox)
        perform(.command(.defaultPresence), in: name, at: now, into: &outbox)
    }

    private mutating func handleCommand(
        _ command: Channel.Command?, for name: Bytes, at now: Instant, into outbox: inout Effects
    ) {
        guard open(name, isInvited: false, at: now, into: &outbox) else { return outbox.output(.invalidName(name)) }
        update(name) {
            $0.remainingRounds = nil
            if let command, case .appear = command { $0.presence = command }
        }
        if let command { perform(.command(command), in: name, at: now, into: &outbox) }
    }

    private mutating func handlePeers(_ keys: [PeerKey], at now: Instant, into outbox: inout Effects) {
        let others = Self.identities(of: keys.map { $0.bytes }).filter { $0.id != id }
        linked = []
        for other in others { linked.insertInOrder(other.id) }
        identities = others + Self.identities(of: [key])
        for name in entries.keys { updatePeers(of: name, at: now, into: &outbox) }
    }

    private mutating func updatePeers(of name: Bytes, at now: Instant, into outbox: inout Effects) {
        perform(.command(.identify(identities)), in: name, at: now, into: &outbox)
        perform(.command(.reach(linked)), in: name, at: now, into: &outbox)
        let needsRound = update(name) { [linked] in
            $0.gate.update(hasPeers: !linked.isEmpty) && ReconciliationGate.needsRound($0.machine, linked: linked)
        }
        if needsRound == true { perform(.timer(.round), in: name, at: now, into: &outbox) }
    }

    private mutating func handleTimer(_ timer: Timer, at now: Instant, into outbox: inout Effects) {
        let name = timer.channel
        guard let kind = timer.kind else { return handleGateTimer(of: name, at: now, into: &outbox) }
        if kind == .round, let rounds = entries[name]?.remainingRounds {
            guard rounds > 0 else { return entries[name] = nil }
            update(name) { $0.remainingRounds = rounds - 1 }
        }
        perform(.timer(kind), in: name, at: now, into: &outbox)
    }

    /// Changes a channel in place, and returns `nil` if it is not open.
    @discardableResult
    mutating func update<Result>(_ name: Bytes, _ change: (inout Entry) -> Result) -> Result? {
        let (index, isPresent) = entries.position(of: name)
        return isPresent ? entries.updateValue(at: index, change) : nil
    }

    /// Steps the machine of a channel, if that is open, and translates its effects.
    mutating func perform(_ input: Input<Channel.Node>, in name: Bytes, at now: Instant, into outbox: inout Effects) {
        var inner = outbox.lend(Effect<Channel.Node>.self)
        update(name) { $0.machine.step(input, at: now, into: &inner) }
        var (commands, hasStored) = ([Channel.Command](), false)
        while !inner.isEmpty {
            switch inner.take() {
            case .send(let message, to: let peer): outbox.send(.message(channel: name, message), to: peer)
            case .setTimer(let timer, at: let instant): outbox.setTimer(Timer(name, timer), at: instant)
            case .cancelTimer(let timer): outbox.cancelTimer(Timer(name, timer))
            case .persist(let record, _):
                (lastTicket, hasStored) = (lastTicket + 1, true)
                outbox.persist(Stable.Record(channel: name, record: record), Ticket(lastTicket))
            case .output(.sign(let hash)): requestSignature(of: hash, in: name, into: &outbox)
            case .output(.judge(let ticket, let claims)):
                if let verdict = verify(claims, ticket: ticket, in: name, into: &outbox) { commands.append(verdict) }
            case .output(let output): outbox.output(.channel(name, output))
            }
        }
        outbox.takeBack(inner)
        if hasStored {
            update(name) {
                ($0.hasData, $0.remainingRounds) = (true, nil)
                guard let hash = $0.machine.roster?.hash, hash != $0.rosterHash else { return }
                $0.rosterHash = hash
                // A new member would otherwise seem offline until the next heartbeat.
                commands.append($0.presence)
            }
        }
        for command in commands { perform(.command(command), in: name, at: now, into: &outbox) }
    }
}

extension Random.Purpose {
    /// The seed of a channel's machine.
    static var hostedChannel: Random.Purpose { Random.Purpose(0x0780) }
}
