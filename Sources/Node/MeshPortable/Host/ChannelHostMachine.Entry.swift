import MeshCore

extension ChannelHostMachine {
    /// One channel on any platform: it steps the machine, signs for it, and decides which packets reach it, and when.
    ///
    /// It collects its effects and its operations of Ed25519 until its owner takes them.
    struct Entry: Sendable {
        let name: Bytes
        /// `nil` if the channel is open.
        let closed: ClosedChannelName?
        var machine: Channel.Node
        var signing: ChannelSigning
        var conditions: ChannelConditions = ChannelConditions()
        /// The application's latest announcement of its presence.
        var presence: Channel.Command?
        /// The hash of a closed channel's roster when the machine last stored anything.
        private(set) var rosterHash: Channel.BatchHash?
        var gate: ReconciliationGate = ReconciliationGate()
        private var reachable: [NodeID] = []
        /// The rounds that remain for a channel that only a peer has named; `nil` once the node has joined it.
        private var remainingRounds: Int?
        /// The time for which the timer of the delayed messages is set.
        private var delayTimer: Instant?
        var effects: [Effect<ChannelHostMachine>] = []
        var operations: [ChannelSigning.Operation] = []

        /// Creates a channel whose machine has no data, and has not started.
        init(_ name: Bytes, on id: NodeID, key: [UInt8]?, settings: Channel.Settings, random: Random) {
            let closed = ClosedChannelName(qualified: name)
            (self.name, self.closed) = (name, closed)
            machine = Channel.Node(
                hostingChannelOf: closed.map { Channel.Identity($0.creator) }, on: id, key: key, settings: settings,
                random: random)
            signing = ChannelSigning(channel: name, key: key)
        }

        // MARK: - Invitations

        /// The number of rounds that a channel waits for the role which a peer has announced.
        private static var invitationRounds: Int { 10 }

        var isInvited: Bool { remainingRounds != nil && conditions.phase == nil }

        /// Whether no role has arrived in time, so that the host must close the channel.
        var hasExpired: Bool { isInvited && remainingRounds ?? 0 < 0 }

        /// Notes that only a peer has named the channel.
        mutating func markAsInvited() { remainingRounds = Self.invitationRounds }

        /// Notes that the application uses the channel.
        mutating func markAsUsed() { remainingRounds = nil }

        // MARK: - Stepping the machine

        mutating func fire(_ timer: Channel.Timer, at now: ClockReading) {
            if timer == .round { remainingRounds? -= 1 }
            if !hasExpired { take(.timer(timer), at: now) }
        }

        mutating func take(_ input: Input<Channel.Node>, at now: ClockReading) {
            let work = step(input, at: now)
            begin(work, at: now)
        }

        /// Steps the machine, and returns what it wants signed and verified, for ``begin(_:at:)``.
        mutating func step(_ input: Input<Channel.Node>, at now: ClockReading) -> [ChannelSigning.Work] {
            var outbox = Outbox<Effect<Channel.Node>>(capacity: 8)
            var (work, hasStored) = ([ChannelSigning.Work](), false)
            let batchCount = machine.batchCount
            machine.step(input, at: now.wall, into: &outbox)
            while !outbox.isEmpty {
                switch outbox.take() {
                case .send(let message, to: let peer): send(message, to: peer)
                case .setTimer(let timer, at: let instant): effects.append(.setTimer(Timer(name, timer), at: instant))
                case .cancelTimer(let timer): effects.append(.cancelTimer(Timer(name, timer)))
                case .persist(let record, let ticket):
                    (hasStored, remainingRounds) = (true, nil)
                    if conditions.phase == nil || conditions.phase == .empty { conditions.phase = .stored }
                    effects.append(.persist(Stable.Record(channel: name, record: record), ticket))
                case .output(.sign(let hash)): work.append(signing.sign(hash))
                case .output(.judge(let ticket, let claims)): work.append(signing.verify(claims, ticket: ticket))
                case .output(let output): effects.append(.output(.channel(name, output)))
                }
            }
            if hasStored, closed != nil, let hash = machine.roster?.hash, hash != rosterHash {
                let hasWithdrawn = machine.batchCount < batchCount
                rosterHash = hash
                // A new member would otherwise seem offline until the next heartbeat.
                announcePresence(at: now)
                effects.append(.output(.roster(name, hasWithdrawnEdits: hasWithdrawn)))
            }
            return work
        }

        mutating func begin(_ work: [ChannelSigning.Work], at now: ClockReading) {
            for next in work {
                operations += next.operations
                if let answer = next.answer { take(.command(answer), at: now) }
            }
        }

        mutating func finish(_ operation: ChannelSigning.Operation, with result: Bytes?, at now: ClockReading) {
            if case .sign = operation, result?.count != 64 { return effects.append(.output(.signingFailed(name))) }
            guard let answer = signing.finish(operation, with: result?.storage) else { return }
            take(.command(answer), at: now)
            signing.trimCache(waitingCount: machine.waitingCount)
        }

        private mutating func send(_ message: Channel.Message, to peer: NodeID) {
            effects.append(.send(.message(channel: name, message), to: peer))
        }

        // MARK: - Starting

        /// Starts a machine that has just been restored.
        mutating func start(with audience: ChannelAudience, at now: ClockReading) {
            rosterHash = machine.roster?.hash
            take(.restarted, at: now)
            update(audience, at: now)
            announcePresence(at: now)
        }

        /// Passes on a command of the application, and remembers a presence for later machines and members.
        mutating func perform(_ command: Channel.Command, at now: ClockReading) {
            if case .appear = command { presence = command }
            take(.command(command), at: now)
        }

        private mutating func announcePresence(at now: ClockReading) {
            take(.command(presence ?? .defaultPresence), at: now)
        }

        mutating func update(_ audience: ChannelAudience, at now: ClockReading) {
            let identities = conditions.identities
            reachable = conditions.isSyncing ? audience.reachable : []
            // In-process nodes have no keys, and their signatures do not start with one.
            if !identities.isEmpty { take(.command(.identify(audience.otherKeys + identities)), at: now) }
            take(.command(.reach(reachable)), at: now)
            take(.command(.dismiss(audience.revoked)), at: now)
            guard gate.update(hasPeers: !reachable.isEmpty) else { return }
            if ReconciliationGate.needsRound(machine, linked: reachable) { take(.timer(.round), at: now) }
        }

        // MARK: - Messages and probes

        mutating func handle(_ packet: ChannelPacket, from peer: NodeID, at now: ClockReading) {
            switch packet {
            case .message(_, let message):
                releaseDelayedMessages(dueAt: now.elapsed, at: now)
                receive(message, from: peer, at: now)
            case .probe(let probe):
                compareRoster(of: probe, from: peer, at: now)
                guard probe.kind == .question else { break }
                effects.append(.send(.probe(conditions.answer(probe, of: peer, from: machine)), to: peer))
            }
            setDelayTimer()
        }

        private mutating func receive(_ message: Channel.Message, from peer: NodeID, at now: ClockReading) {
            if admit(message, from: peer, at: now).isAdmitted { take(.receive(message, from: peer), at: now) }
        }

        /// Returns whether the machine may take a message now, and its content if the machine will accept it.
        mutating func admit(_ message: Channel.Message, from peer: NodeID, at now: ClockReading)
            -> (isAdmitted: Bool, content: Channel.Message?)
        {
            var content: Channel.Message? = message
            if closed != nil {
                let found = conditions.unwrap(message, from: peer, for: machine)
                if found.needsRoster { requestRoster(from: peer) }
                content = found.content
            }
            return (gate.admits(message, content: content, from: peer, at: now.elapsed), content)
        }

        private mutating func releaseDelayedMessages(dueAt time: Instant, at now: ClockReading) {
            for delayed in gate.takeDue(at: time) { receive(delayed.message, from: delayed.peer, at: now) }
        }

        mutating func handleDelayTimer(at now: ClockReading) {
            guard let deadline = delayTimer.take() else { return }
            // The timer has measured elapsed time, whereas the clock may have been set back.
            releaseDelayedMessages(dueAt: max(now.elapsed, deadline), at: now)
            setDelayTimer()
        }

        private mutating func setDelayTimer() {
            guard delayTimer == nil, let deadline = gate.deadline else { return }
            delayTimer = deadline
            effects.append(.setTimer(Timer(name, nil), at: deadline))
        }

        // MARK: - Rosters

        /// Starts an exchange of rosters if a probe shows that they differ.
        mutating func compareRoster(of probe: ChannelProbe, from peer: NodeID, at now: ClockReading) {
            guard conditions.isSyncing, let greeting = probe.greeting(differingFrom: rosterHash) else { return }
            take(.receive(greeting, from: peer), at: now)
        }

        /// Asks the creator of a closed channel for this node's role; other members name it only in their rounds.
        mutating func requestRole() {
            guard let creator = closed?.creator.id, reachable.contains(creator),
                conditions.standing(of: machine) != .member
            else { return }
            requestRoster(from: creator)
        }

        mutating func requestRoster(from peer: NodeID) {
            guard conditions.isSyncing, let request = machine.rosterRequest else { return }
            send(request, to: peer)
        }
    }
}
