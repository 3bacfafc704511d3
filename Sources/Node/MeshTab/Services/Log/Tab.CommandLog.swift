import MeshCore
import MeshCryptography
import MeshRoom

extension Tab {
    /// The application's own commands, as a log that is kept in Raft's store.
    ///
    /// Voters see only keys and values, so native nodes and tabs of any version can serve it. A tab appends by a
    /// compare-and-swap of the head, after it has applied everything up to that head. It therefore knows which
    /// commands the log has, and may repeat every request. A tab that loses the race offers its commands to the
    /// winner, so that one with a shorter path to the leader cannot starve it.
    ///
    /// Source for that helping: Herlihy, "Wait-Free Synchronization", TOPLAS 1991, section 4.
    struct CommandLog: Sendable {
        private enum Request: Sendable {
            case readHead
            case readSegment(UInt64)
            case readSnapshot(UInt64)
            case storeSegment(UInt64)
            case swapHead(Bytes)
        }

        private struct PendingCall: Sendable {
            let id: Int64
            let entry: Entry
            /// Is set when the entry is first sent.
            var proposal: Proposal?
        }

        /// The size at which a tab's batch ends; a guess that keeps a request short on a slow link.
        private static var batchByteLimit: Int { 32 << 10 }
        /// The most bytes of waiting commands, as many as wait for a link.
        private static var pendingByteLimit: Int { 16 << 20 }

        private let id: NodeID
        private let session: UInt64
        private var lastNumber: UInt64 = 0
        private var pending: Ring<PendingCall> = Ring()
        private var pendingByteCount: Int = 0
        /// The ticks for which the pending calls have made no progress.
        private var idleTicks: Int64 = 0
        private var offers: [(peer: NodeID, proposals: [Proposal])] = []

        /// The latest head that was read or written, and its value in the store.
        private(set) var head: Head?
        private var headBytes: Bytes?
        /// The base of the head when a value was missing, which only a later snapshot explains.
        private var outdatedBase: UInt64?
        /// The full segment that this tab has stored last.
        private var storedSegment: UInt64?
        private var request: Request?
        /// Whether the head may have changed since it was last asked for.
        var isStale: Bool = true
        /// Whether a request has failed, so that the next one waits for the next poll.
        var isPaused: Bool = false

        /// The next entry to apply is the one at `offset` in `segment`, and `progress` covers all before it.
        private var segment: UInt64 = 0
        private var offset: Int = 0
        private var progress: Progress = Progress()
        var follower: Watcher?
        var compaction: Compaction = Compaction()

        init(_ plan: Plan) {
            id = plan.node.node
            session = plan.random.bits(.tabNumber, 3, id.rawValue)
        }

        // MARK: - Calls

        /// Reports the whole log, from its snapshot or its first command.
        mutating func follow(_ watcher: Watcher) {
            follower = watcher
            segment = 0
            offset = 0
            progress = Progress()
            isStale = true
        }

        mutating func propose(_ command: Bytes, for call: Int64) throws(Failure) {
            guard command.count <= Self.commandByteLimit else {
                throw Failure("too-large", "a command has at most 64 KiB")
            }
            guard pendingByteCount < Self.pendingByteLimit else {
                throw Failure("crowded", "too many commands are unconfirmed")
            }
            if pending.isEmpty { idleTicks = 0 }
            lastNumber += 1
            let entry = Entry(session: session, number: lastNumber, author: id, command: command)
            pending.append(PendingCall(id: call, entry: entry))
            pendingByteCount += entry.byteCount
            isPaused = false
        }

        mutating func accept(_ proposals: [Proposal], from peer: NodeID) {
            guard head != nil, proposals.allSatisfy({ $0.entry.author == peer }) else { return }
            if let place = offers.firstIndex(where: { $0.peer == peer }) {
                offers[place].proposals = proposals
            } else {
                offers.append((peer, proposals))
            }
        }

        /// Returns whether the pending calls have timed out.
        mutating func tick() -> Bool {
            idleTicks += 1
            return !pending.isEmpty && idleTicks >= Consensus.timeoutTicks
        }

        /// Fails all calls, so that none overtakes one of unknown outcome; `failure` is for those that were not sent.
        mutating func failCalls(with failure: Failure, _ context: inout ServiceContext) {
            while let call = pending.popFirst() {
                let reason = call.proposal == nil ? failure : Failure(Room.Failure(.outcomeUnknown))
                context.effects.append(.emitWhenDurable(.error(call.id, reason)))
            }
            pendingByteCount = 0
        }

        private mutating func confirmCalls(_ context: inout ServiceContext) {
            while let call = pending.first, let proposal = call.proposal {
                switch progress.status(of: proposal) {
                case .absent: return
                case .unknown: return failCalls(with: Failure(Room.Failure(.unavailable)), &context)
                case .applied: context.effects.append(.emitWhenDurable(.done(call.id)))
                }
                _ = pending.popFirst()
                pendingByteCount -= call.entry.byteCount
                idleTicks = 0
            }
        }

        // MARK: - Requests

        /// Returns what to ask of the store next; there is one request at a time, so heads arrive in order.
        mutating func nextOperation(_ context: inout ServiceContext) -> KeyValueStore.Operation? {
            guard request == nil, !isPaused, follower != nil || !pending.isEmpty || !offers.isEmpty else { return nil }
            guard let head, outdatedBase == nil else { return readHead() }
            if segment < head.base, segment == 0 && offset == 0 || segment + Self.trailingSegments < head.base {
                request = .readSnapshot(head.base)
                return .get(key: Self.key(ofSnapshot: head.base))
            }
            if segment < head.segment {
                request = .readSegment(segment)
                return .get(key: Self.key(ofSegment: segment))
            }
            if segment == head.segment { apply(head.tail, &context) }
            return append(to: head) ?? (isStale && follower != nil ? readHead() : nil)
        }

        private mutating func readHead() -> KeyValueStore.Operation {
            request = .readHead
            isStale = false
            return .get(key: Self.headKey)
        }

        private mutating func append(to head: Head) -> KeyValueStore.Operation? {
            let entries = nextEntries()
            // Whoever fills a segment moves it out of the head, which every follower keeps reading.
            guard !entries.isEmpty || compaction.stored > head.base || head.tail.isFull && head.writer == id else {
                return nil
            }
            var next = head
            if head.tail.isFull {
                guard storedSegment == head.segment else {
                    request = .storeSegment(head.segment)
                    return .put(key: Self.key(ofSegment: head.segment), value: Room.encode(head.tail))
                }
                next.segment += 1
                next.tail = Segment()
            }
            next.tail.entries += entries
            next.base = max(head.base, compaction.stored)
            next.swept = max(head.swept, compaction.swept)
            next.writer = id
            let bytes = Room.encode(next)
            request = .swapHead(bytes)
            isStale = false
            return .compareAndSwap(key: Self.headKey, expected: headBytes, value: bytes)
        }

        /// Returns the first pending commands; every batch begins with the oldest, so the log has them in order.
        private mutating func ownBatch() -> [Proposal] {
            var batch: [Proposal] = []
            var byteCount = 0
            while batch.count < pending.count, byteCount < Self.batchByteLimit {
                let call = pending[batch.count]
                let proposal = call.proposal ?? Proposal(entry: call.entry, since: progress.index)
                pending[batch.count].proposal = proposal
                batch.append(proposal)
                byteCount += call.entry.byteCount
            }
            return batch
        }

        /// Returns this tab's batch, and those offered commands that the log lacks, up to six batches in all.
        private mutating func nextEntries() -> [Entry] {
            var candidates = ownBatch()
            for offer in exchange(&offers, with: []) {
                // An entry must not overtake one of which this tab cannot tell whether the log has it.
                let absent = offer.proposals.prefix { progress.status(of: $0) != .unknown }
                    .filter { progress.status(of: $0) == .absent }
                if !absent.isEmpty { offers.append((offer.peer, absent)) }
                candidates += absent
            }
            var entries: [Entry] = []
            var byteCount = 0
            for proposal in candidates where byteCount < 6 * Self.batchByteLimit {
                entries.append(proposal.entry)
                byteCount += proposal.entry.byteCount
            }
            return entries
        }

        /// Takes the outcome of the last operation.
        mutating func handle(_ outcome: Consensus.Outcome, _ context: inout ServiceContext) {
            guard let request = request.take() else { return }
            do throws(Failure) {
                try handle(try outcome.get(), of: request, &context)
            } catch {
                isPaused = true
                offers = []
                follower?.interrupt(error, &context)
                if error.code == Self.damaged.code { failCalls(with: error, &context) }
            }
        }

        private static var damaged: Failure {
            Failure("store-damaged", "the log of commands in Raft's store is unreadable, or has lost commands")
        }

        private mutating func handle(
            _ result: KeyValueStore.Result, of request: Request, _ context: inout ServiceContext
        ) throws(Failure) {
            switch (request, result) {
            case (.readHead, .value(let bytes)): try adopt(head: bytes)
            case (.swapHead(let bytes), .done): try adopt(head: bytes)
            case (.swapHead, .mismatch(let bytes)):
                try adopt(head: bytes)
                if let head, segment == head.segment { apply(head.tail, &context) }
                guard let winner = head?.writer, winner != id, !pending.isEmpty else { return }
                context.effects.append(.send(StoreNotice.offer(ownBatch()).frame, to: winner))
            case (.storeSegment(let number), .done): storedSegment = number
            case (.readSegment, .value(nil)), (.readSnapshot, .value(nil)): outdatedBase = head?.base
            case (.readSegment(let number), .value(let bytes?)):
                guard let found = Room.decode(Segment.self, from: bytes), found.isFull else { throw Self.damaged }
                if number == segment { apply(found, &context) }
                noteCatchingUp()
            case (.readSnapshot(let number), .value(let bytes?)):
                guard let snapshot = Room.decode(Snapshot.self, from: bytes) else { throw Self.damaged }
                restore(snapshot, before: number, &context)
                noteCatchingUp()
            case _: throw Self.damaged
            }
        }

        /// Reading a long log does not count as waiting, but losing one race after another does.
        private mutating func noteCatchingUp() {
            if pending.first?.proposal == nil || segment < head?.segment ?? 0 { idleTicks = 0 }
        }

        private mutating func adopt(head bytes: Bytes?) throws(Failure) {
            let old = head ?? Head()
            guard let new = bytes.map({ Room.decode(Head.self, from: $0) }) ?? Head(), new.base != outdatedBase,
                new.base >= old.base, (new.segment, new.tail.entries.count) >= (old.segment, old.tail.entries.count)
            else { throw Self.damaged }
            head = new
            headBytes = bytes
            outdatedBase = nil
            follower?.resume()
        }

        // MARK: - Applying

        private mutating func apply(_ current: Segment, _ context: inout ServiceContext) {
            while offset < current.entries.count {
                let entry = current.entries[offset]
                offset += 1
                progress.apply(entry)
                follower?.emit(
                    .item("apply", [.time(progress.index), .bytes(entry.command), CBOR(entry.author)]), &context)
            }
            if current.isFull {
                segment += 1
                offset = 0
                let isAuthor = current.entries.last?.author == id
                if let head, let follower, context.mayWrite,
                    compaction.begin(before: segment, progress, head: head, isAuthor: isAuthor)
                {
                    follower.emit(.item("snapshot", [.time(progress.index)]), &context)
                }
            }
            confirmCalls(&context)
        }

        private mutating func restore(_ snapshot: Snapshot, before next: UInt64, _ context: inout ServiceContext) {
            segment = next
            offset = 0
            progress = snapshot.progress
            follower?.emit(.item("restore", [.time(progress.index), .bytes(snapshot.state)]), &context)
            confirmCalls(&context)
        }
    }
}
