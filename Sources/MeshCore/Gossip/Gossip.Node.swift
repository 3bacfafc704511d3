extension Gossip {
    /// The state machine of one replica of the key-value state.
    ///
    /// Local reads see a write immediately; peers and outputs see it once it is durable.
    ///
    /// Every local write and every entry from a peer is persisted as one ``Stable/Record/put(_:)`` before any resulting
    /// effect leaves the node. This also keeps stamps increasing across restarts regardless of the wall clock, because
    /// the largest stamp ever used or seen is on disk. Peers and subscriptions are not persisted.
    ///
    /// Messages are accepted from any node, not only from ``peers``, because two nodes may learn of each other at
    /// different times.
    public struct Node: StateMachine {
        public typealias Message = Gossip.Message
        public typealias Timer = Gossip.Timer
        public typealias Command = Gossip.Command
        public typealias Output = Gossip.Output
        public typealias Stable = Gossip.Stable

        public let id: NodeID
        public let settings: Settings
        /// The clock that stamps this node's writes.
        public internal(set) var clock: HybridLogicalClock

        var random: Random
        /// The entries and the reconciliation sessions with peers.
        var reconciler: Reconciliation.Reconciler<Gossip.Message>
        var counts = ExpiryCounts()
        var neighbours: Neighbours
        var subscriptions = Subscriptions()
        var rumors = Rumors()
        var expiry = ExpiryTracker()
        /// The wall-clock time at which the next round is expected, used to detect backward jumps.
        var nextRound = Instant.zero
        /// The latest persisted stamp from before a suspicious clock jump.
        var lastTrustedStamp = Stamp.zero
        /// The largest stamp that this node has replaced by restamping.
        var discardedCeiling: Stamp = .zero
        /// Whether this node has restamped writes since it started.
        var hasRestamped: Bool = false
        /// The wall-clock time of the start or of the last backward jump, before which the clock may have been ahead.
        var lastCorrection: Stamp = .zero
        var predecessors: Predecessors = Predecessors()
        /// The poll of peers; non-nil while the clock is too far behind the stamps.
        var clockCheck: ClockCheck?
        /// The writes that were rejected for future stamps.
        var rejectedWrites = RejectedWrites()
        var signing: Signing?
        /// Whether any key has had the record of a write, so that an ordinary write must look for those.
        var hasWriteRecords: Bool = false
        private var lastTicket: UInt64 = 0

        /// Creates a node without entries.
        ///
        /// - Parameters:
        ///   - peers: The nodes to gossip with; this node and duplicates are ignored.
        ///   - near: The peers that are near, for example in the same region. If empty, all peers are treated alike.
        ///   - settings: Settings that pass ``Settings/check()``.
        ///   - random: The source of randomness, which all nodes may share.
        public init(id: NodeID, peers: [NodeID], near: [NodeID] = [], settings: Settings, random: Random) {
            self.id = id
            self.settings = settings
            self.random = random
            self.reconciler = Reconciliation.Reconciler(settings.reconciliationLimits)
            self.clock = HybridLogicalClock(driftLimit: settings.driftLimit)
            self.neighbours = Neighbours(peers, near: near, of: id)
        }

        public mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            switch input {
            case .receive(let message, let peer): handle(message, from: peer, at: now, into: &outbox)
            case .timer(.round): handleRound(at: now, into: &outbox)
            case .timer(.push): handlePushTimer(at: now, into: &outbox)
            case .command(let command): handle(command, at: now, into: &outbox)
            case .persisted: break
            case .restarted: handleRestarted(at: now, into: &outbox)
            }
        }

        /// Restores the persisted state; see ``StateMachine/restore(_:)``.
        public mutating func restore(_ stable: Stable) {
            clock = HybridLogicalClock(driftLimit: settings.driftLimit, ceiling: stable.ceiling)
            lastTrustedStamp = stable.ceilingBeforeJump
            discardedCeiling = stable.discardedCeiling
            predecessors = stable.predecessors
            reconciler.replica = Reconciliation.Replica(stable.store, settings.key)
            stable.store.forEach { slot in
                // A crash during restamping leaves entries above the ceiling.
                clock.advance(to: slot.item.version.stamp)
                expiry.insert(slot.item)
                counts.replace(nil, by: slot.item)
                if Gossip.isWriteRecord(slot.item.key) { hasWriteRecords = true }
            }
        }

        private mutating func handle(
            _ message: Message, from peer: NodeID, at now: Instant, into outbox: inout Effects
        ) {
            switch message {
            case .push(let entries): handlePush(entries, from: peer, at: now, into: &outbox)
            case .digest(let hash, let ask):
                repeatWatermark(to: peer, holding: hash, into: &outbox)
                reconciler.handleDigest(hash, ask: ask, from: peer, into: &outbox)
            case .summary(let spans):
                if !reconciler.handleSummary(spans, from: peer, into: &outbox) {
                    outbox.output(.ignored(.malformed(from: peer)))
                }
            case .entries(let entries): handleEntries(entries, from: peer, at: now, into: &outbox)
            case .symbols(let batch): reconciler.handleSymbols(batch, from: peer, into: &outbox)
            case .more(let request): reconciler.handleMore(request, from: peer, into: &outbox)
            case .want(let hashes): reconciler.handleWant(hashes, from: peer, into: &outbox)
            }
        }

        private mutating func handle(_ command: Command, at now: Instant, into outbox: inout Effects) {
            switch command {
            case .set(let key, let value): handleWrite(key, value, for: nil, at: now, into: &outbox)
            case .setExpiring(let key, let value, let lifetime):
                handleWrite(key, value, for: lifetime, at: now, into: &outbox)
            case .setAll(let all, for: let lifetime): handleWrites(all, for: lifetime, at: now, into: &outbox)
            case .delete(let key): handleWrite(key, nil, for: nil, at: now, into: &outbox)
            case .subscribe(let pattern): handleSubscribe(pattern, into: &outbox)
            case .unsubscribe(let pattern): subscriptions.remove(pattern)
            case .addPeer(let peer): insertPeer(peer, isNear: false)
            case .addNearPeer(let peer): insertPeer(peer, isNear: true)
            case .removePeer(let peer): removePeer(peer)
            case .reconcile(with: let peer, hashOnly: let hashOnly):
                reconcile(with: peer, hashOnly: hashOnly, at: now, into: &outbox)
            }
        }

        private mutating func handleRestarted(at now: Instant, into outbox: inout Effects) {
            // Randomize the phase, so that nodes that start together do not reconcile in lockstep.
            let bits = random.bits(.gossipPhase, id.rawValue, UInt64(bitPattern: now.nanoseconds))
            let phase = Random.interval(.zero, settings.interval, from: bits)
            outbox.setTimer(.round, at: now + phase)
            nextRound = now + phase
            lastCorrection = Stamp(wall: now)
            expiry.start(at: now, phase)
            scheduleExpiries(at: now)
        }

        private mutating func handleRound(at now: Instant, into outbox: inout Effects) {
            outbox.setTimer(.round, at: now + settings.interval)
            expiry.advance(at: now, settings.interval)
            expireValues(at: now, into: &outbox)
            compactTombstones(at: now, into: &outbox)
            checkClock(at: now, into: &outbox)
            adoptEntries(at: now, into: &outbox)
            runAntiEntropy(at: now, into: &outbox)
            spotCheck(at: now, into: &outbox)
        }

        mutating func persist(_ record: Stable.Record, into outbox: inout Effects) {
            lastTicket += 1
            outbox.persist(record, Ticket(lastTicket))
        }
    }
}

extension Random.Purpose {
    /// The first round's time within the interval.
    static var gossipPhase: Random.Purpose { Random.Purpose(0x0300) }
    /// The targets of a push.
    static var gossipTarget: Random.Purpose { Random.Purpose(0x0301) }
    /// The partner of a reconciliation session.
    static var gossipPartner: Random.Purpose { Random.Purpose(0x0302) }
    /// The range, hash key and partner of a spot check.
    static var gossipCheck: Random.Purpose { Random.Purpose(0x0303) }
    /// Whether a push goes to a far peer.
    static var gossipDistance: Random.Purpose { Random.Purpose(0x0380) }
}
