import MeshCore

extension ChannelHostMachine {
    /// One channel, which collects its effects until the host emits them.
    struct Entry: ChannelHosting, Sendable {
        let name: Bytes
        var hostState: ChannelHostState
        var machine: Channel.Node
        var signing: ChannelSigning
        var identities: [Channel.Identity] = []
        var linked: [NodeID] = []
        var isEmpty: Bool
        /// The rounds that remain for a channel that only a peer has named; `nil` once the node has joined it.
        var remainingRounds: Int?
        /// The time for which the timer of the delayed messages is set.
        var delayTimer: Instant?
        var effects: [Effect<ChannelHostMachine>] = []
        var operations: [ChannelSigning.Operation] = []

        // A failure of the storage stops the whole node, and nothing pauses or leaves a channel.
        var isLoaded: Bool { true }
        var hasFailed: Bool { false }
        var isSyncing: Bool { true }
        var isDeparting: Bool { false }

        var standing: ChannelAccess.Standing {
            ChannelAccess.Standing(of: machine, hasJoined: remainingRounds == nil, hasEdits: false)
        }

        var audience: ChannelHostState.Audience { ChannelHostState.Audience(reachable: linked) }

        mutating func take(_ input: Input<Channel.Node>, at now: ClockReading) {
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
                    (hasStored, isEmpty, remainingRounds) = (true, false, nil)
                    effects.append(.persist(Stable.Record(channel: name, record: record), ticket))
                case .output(.sign(let hash)): work.append(signing.sign(hash))
                case .output(.judge(let ticket, let claims)): work.append(signing.verify(claims, ticket: ticket))
                case .output(let output): effects.append(.output(.channel(name, output)))
                }
            }
            if hasStored, case let hasWithdrawn = machine.batchCount < batchCount, noteRoster(at: now) {
                effects.append(.output(.roster(name, hasWithdrawnEdits: hasWithdrawn)))
            }
            for next in work {
                operations += next.operations
                if let answer = next.answer { take(.command(answer), at: now) }
            }
        }

        /// Asks the creator of a closed channel for this node's role; other members name it only in their rounds.
        mutating func requestRole() {
            guard let creator = hostState.closed?.creator.id, linked.contains(creator), standing != .member else {
                return
            }
            requestRoster(from: creator)
        }

        mutating func send(_ message: Channel.Message, to peer: NodeID) {
            effects.append(.send(.message(channel: name, message), to: peer))
        }

        func screen(_ message: Channel.Message, from peer: NodeID, at now: ClockReading) -> Channel.Message { message }

        func willReceive(_ content: Channel.Message?, from peer: NodeID, at now: ClockReading) {}

        func rosterDidChange() {}

        mutating func handle(_ packet: ChannelPacket, from peer: NodeID, at now: ClockReading) {
            switch packet {
            case .message(_, let message):
                releaseDelayedMessages(dueAt: now.elapsed, at: now)
                receive(message, from: peer, at: now)
            case .probe(let probe):
                compareRoster(of: probe, from: peer, at: now)
                if probe.kind == .question { effects.append(.send(.probe(answer(probe, from: peer)), to: peer)) }
            }
            setDelayTimer()
        }

        mutating func handleDelayTimer(at now: ClockReading) {
            guard let deadline = delayTimer.take() else { return }
            // The timer has measured elapsed time, whereas the clock may have been set back.
            releaseDelayedMessages(dueAt: max(now.elapsed, deadline), at: now)
            setDelayTimer()
        }

        private mutating func setDelayTimer() {
            guard delayTimer == nil, let deadline = hostState.delayDeadline else { return }
            delayTimer = deadline
            effects.append(.setTimer(Timer(name, nil), at: deadline))
        }

        mutating func finish(_ operation: ChannelSigning.Operation, with result: Bytes?, at now: ClockReading) {
            if case .sign = operation, result?.count != 64 { return effects.append(.output(.signingFailed(name))) }
            guard let answer = signing.finish(operation, with: result?.storage) else { return }
            take(.command(answer), at: now)
            signing.trimCache(waitingCount: machine.waitingCount)
        }
    }
}
