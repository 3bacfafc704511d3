package import MeshCore
package import MeshCryptography
package import MeshServices

extension Vault {
    /// One member: a replica of some objects, and the coordinator of its application's requests.
    package struct Node: ServiceMachine {
        /// An object that this node stores.
        struct Entry {
            var object: Object
            var placement: Placement
            /// The position of its last change in this node's sequence.
            var position: UInt64
            /// Whether this node, as the owner, has had a write acknowledged since it started.
            var hasLatestPolicy: Bool = false
        }

        /// This node.
        package let identity: KeyedNode
        let settings: Settings
        /// All members, including this node unless it is a client, in the order of their ids on links.
        package internal(set) var members: [KeyedNode]
        /// Whether the node only uses the vault of its members, who do not list it; it is then never a replica.
        package var isClient: Bool = false {
            didSet { if isClient { members.removeAll { [identity] in $0 == identity } } }
        }
        /// Each has a consistent record with its id, all chunks of that, and its placement among ``members``.
        private(set) var entries: BTreeMap<Hash256, Entry> = BTreeMap()
        /// Exactly the ids of ``entries``, ranked by their positions, which differ and do not exceed ``cursor``.
        private(set) var changeOrder: BTreeMap<RankedHash, Bool> = BTreeMap()
        /// Exactly the ids of the ``entries`` that this node does not keep, and so hands off.
        private(set) var surplus: BTreeMap<RankedHash, Bool> = BTreeMap()
        /// Exactly the ids of the ``entries`` whose content will expire, ranked by that time.
        private(set) var expiring: BTreeMap<RankedHash, Bool> = BTreeMap()
        var layout: Regions.Layout = Regions.Layout()
        private(set) var doubts: HostDoubts = HostDoubts()
        /// The other members that are known to read values of the second format.
        var upgraded: [NodeID] = []
        /// The time of the current step.
        private(set) var now: Instant = .zero
        /// The retry timer is set while there is a job or a listing.
        var jobs: SortedMap<UInt64, Job> = SortedMap()
        var listings: SortedMap<UInt64, Listing> = SortedMap()
        /// What this node knows of the changes of its peers; each feed counts the ``jobs`` that merge its page.
        var feeds: SortedMap<NodeID, Feed> = SortedMap()
        /// The end of this node's own sequence of changes.
        var cursor: Cursor
        /// The number of sync intervals so far.
        var syncCount: Int = 0
        private var lastJob: UInt64 = 0
        var lastFetch: UInt64 = 0
        private var lastNumber: UInt64
        private var isRetrying: Bool = false

        /// Creates a node.
        ///
        /// - Parameter nonce: A random number that differs for each start, so that late replies are not mistaken.
        package init(identity: KeyedNode, settings: Settings = Settings(), nonce: UInt64) {
            (self.identity, self.settings, members) = (identity, settings, [identity])
            lastNumber = nonce
            cursor = Cursor(sequence: nonce)
        }

        /// Checks what holds between steps.
        ///
        /// - Complexity: O(objects × members + jobs × members).
        package func checkInvariants() {
            var lastPosition: UInt64 = 0
            for (change, _) in changeOrder {
                guard let entry = entries[change.hash] else { return invariant(false, "a change has its object") }
                let record: Record = entry.object.record
                invariant(record.id == change.hash && record.isConsistent, "a stored record is consistent")
                invariant(entry.object.chunks.count == record.value.chunks.count, "an object has all its chunks")
                invariant(entry.position == change.rank && entry.position > lastPosition, "changes are in order")
                lastPosition = entry.position
                guard !isClient else { continue }
                let placement = makePlacement(of: change.hash, among: members)
                invariant(entry.placement.nodes == placement.nodes, "a placement follows the members")
                invariant(
                    surplus.contains(RankedHash(change.hash)) != keeps(identity, entry),
                    "an object is kept or handed off")
            }
            invariant(
                changeOrder.count == entries.count && lastPosition <= cursor.position, "peers can pull every object")
            invariant(surplus.allSatisfy { entries.contains($0.key.hash) }, "only stored objects are handed off")
            invariant(isRetrying || jobs.isEmpty && listings.isEmpty, "every request can time out")
            for (peer, feed) in feeds {
                let merging: Int = jobs.values.count { job in job.origin == feed.number.map { .changes(peer, $0) } }
                invariant(feed.pendingCount == merging, "a feed waits for exactly the merges of its page")
            }
        }

        /// Stores or removes an entry, and updates the indexes.
        mutating func setEntry(_ entry: Entry?, for id: Hash256) {
            if let old = entries.set(entry, for: id) { index(old, of: id, as: nil) }
            if let entry { index(entry, of: id, as: true) }
            surplus[RankedHash(id)] = entry.map { keeps(identity, $0) } == false ? true : nil
        }

        private mutating func index(_ entry: Entry, of id: Hash256, as mark: Bool?) {
            changeOrder[RankedHash(id, rank: Int64(entry.position))] = mark
            guard let expires = entry.object.record.value.expires, !entry.object.record.value.isExpired else { return }
            expiring[RankedHash(id, rank: expires.nanoseconds)] = mark
        }

        mutating func noteLatestPolicy(of id: Hash256) { entries[id]?.hasLatestPolicy = true }

        /// The number of objects that this node stores.
        package var objectCount: Int { entries.count }

        /// The number of peers whose changes this node has copied since it started.
        package var syncedPeerCount: Int { feeds.values.count { $0.isSynced } }

        /// Returns this node's record of an object.
        package func record(of id: Hash256) -> Record? { entries[id]?.object.record }

        /// Returns the members that store an object.
        package func replicas(of id: Hash256) -> [NodeID] { placement(of: id).nodes }

        package mutating func restore(_ stable: Stable) {
            upgraded = stable.upgraded
            for (id, object) in stable.objects {
                cursor.position += 1
                setEntry(Entry(object: object, placement: placement(of: id), position: cursor.position), for: id)
            }
        }

        package mutating func step(_ input: Input<Node>, at now: Instant, into outbox: inout Effects) {
            self.now = now
            switch input {
            case .restarted: outbox.setTimer(.sync, at: now + settings.syncInterval)
            case .receive(let message, from: let peer): handle(message, from: peer, at: now, &outbox)
            case .timer(.retry): retry(at: now, &outbox)
            case .timer(.queue):
                for key in jobs.keys where jobs[key]?.phase == .prepare { update(key, at: now, &outbox) { _ in } }
            case .timer(.sync): sync(at: now, &outbox)
            case .command(.request(let number, let request)): begin(request, number: number, at: now, &outbox)
            case .command(.members(let others)): changeMembers(to: others, at: now, &outbox)
            case .command(.layout(let new)): changeLayout(to: new, at: now, &outbox)
            case .command(.offer(let ids, to: let peer)): if isPeer(peer) { offer(ids, to: peer, &outbox) }
            case .command(.pull(from: let peer)): if isPeer(peer) { pull(from: peer, &outbox) }
            case .command(.answer(let answer)):
                update(answer.id >> 32, at: now, &outbox) {
                    $0.cipher.receive(answer.result, serial: answer.id & 0xffff_ffff)
                }
            case .persisted: break
            }
            if !isRetrying, !jobs.isEmpty || !listings.isEmpty {
                isRetrying = true
                outbox.setTimer(.retry, at: now + settings.retryInterval)
            }
        }

        private mutating func handle(_ message: Message, from peer: NodeID, at now: Instant, _ outbox: inout Effects) {
            let member = members.first { $0.node == peer }
            guard peer != identity.node, member != nil || message.isOpenToClients else { return }
            switch message {
            case .query(let number, let id): outbox.send(state(of: id, number: number, omitting: nil), to: peer)
            case .store(let number, let record): handleStore(record, number: number, from: peer, at: now, &outbox)
            case .state(Self.receiptNumber, _, nil): handleReceipt(from: peer)
            case .state(let number, let standing, let record):
                handleState(standing, record, number: number, from: peer, at: now, &outbox)
            case .fetch(let id, let hash): handleFetch(hash, of: id, from: peer, &outbox)
            case .chunk(let id, let hash, let bytes): handleChunk(bytes, hash, of: id, from: peer, at: now, &outbox)
            case .pull(let number, let cursor):
                if let member { handlePull(after: cursor, number: number, from: member, &outbox) }
            case .changes(let number, let page): handleChanges(page, number: number, from: peer, at: now, &outbox)
            case .list(let number, let owner, let after):
                // A client is known only by its id, which names its key only where ids are derived from keys.
                guard member != nil || identity.node.rawValue == identity.id.word0 else { return }
                let page = ids(owner: owner, after: after) { key in
                    member.map { $0.key == key } ?? (key.id.word0 == peer.rawValue)
                }
                outbox.send(.listing(number, page), to: peer)
            case .listing(let number, let ids): handleListing(ids, number: number, from: peer, &outbox)
            case .hello: outbox.send(.upgraded(upgraded), to: peer)
            case .upgraded(let nodes): handleUpgraded(nodes, from: peer, &outbox)
            }
        }

        private mutating func retry(at now: Instant, _ outbox: inout Effects) {
            isRetrying = false
            for number in listings.keys { retryListing(number, &outbox) }
            for key in jobs.keys {
                guard var job = jobs.removeValue(forKey: key) else { continue }
                job.idleTicks += 1
                if job.phase != .prepare { job.ticks += 1 }
                if isOverdue(job) {
                    finish(job, failure: timeoutReason(of: job), at: now, &outbox)
                    continue
                }
                if job.download != nil {
                    retryDownload(&job)
                } else if isRetransmissionDue(job) {
                    retransmit(job, &outbox)
                }
                run(job, key: key, at: now, &outbox)
            }
        }

        func isOverdue(_ ticks: Int) -> Bool { settings.timeout < settings.retryInterval * Int64(ticks) }

        func placement(of id: Hash256) -> Placement {
            entries[id]?.placement ?? makePlacement(of: id, among: members)
        }

        func makePlacement(of id: Hash256, among members: [KeyedNode], count: Int? = nil) -> Placement {
            Placement(layout.order(members, for: id).prefix(count ?? settings.replicaCount).map { $0.node })
        }

        /// Returns a number that no earlier message of this node had.
        mutating func makeNumber() -> UInt64 {
            lastNumber &+= lastNumber &+ 1 == Self.receiptNumber ? 2 : 1
            return lastNumber
        }

        // MARK: - Jobs

        mutating func start(_ job: Job, at now: Instant, _ outbox: inout Effects) {
            // The key is the upper half of the numbers of the job's cryptographic requests.
            lastJob = (lastJob + 1) & 0xffff_ffff
            run(job, key: lastJob, at: now, &outbox)
        }

        /// Changes a job, if it still exists, and continues it.
        mutating func update(_ key: UInt64, at now: Instant, _ outbox: inout Effects, _ change: (inout Job) -> Void) {
            guard var job = jobs.removeValue(forKey: key) else { return }
            change(&job)
            run(job, key: key, at: now, &outbox)
        }

        /// Continues a job that is not in ``jobs``, until it ends or has to wait there.
        private mutating func run(_ job: Job, key: UInt64, at now: Instant, _ outbox: inout Effects) {
            var job = job
            do throws(Interruption) {
                switch job.origin {
                case .application: try advanceRequest(&job, key: key, at: now, &outbox)
                case .store(let peer, _), .changes(let peer, _): try advanceMerge(&job, from: peer, &outbox)
                case .handOff: try advanceHandOff(&job, &outbox)
                }
                finish(job, failure: nil, at: now, &outbox)
            } catch {
                if case .failed(let reason) = error { return finish(job, failure: reason, at: now, &outbox) }
                for request in job.cipher.unsent {
                    outbox.output(.cryptography(Cryptography.Request(id: key << 32 | request.id, request.operation)))
                }
                job.cipher.unsent = []
                jobs[key] = job
            }
        }

        private mutating func finish(_ job: Job, failure: Failure.Reason?, at now: Instant, _ outbox: inout Effects) {
            switch job.origin {
            case .application(let number): finishRequest(job, number: number, failure: failure, at: now, &outbox)
            case .store(let peer, let number):
                if failure == nil { outbox.send(state(of: job.object, number: number, omitting: job.record), to: peer) }
            case .changes(let peer, let number): finishChange(number: number, from: peer, failure == nil, &outbox)
            case .handOff: break
            }
        }

        // MARK: - ServiceMachine

        package mutating func update(_ doubts: HostDoubts) { self.doubts = doubts }

        package static func cryptographyRequest(in output: Output) -> Cryptography.Request? {
            if case .cryptography(let request) = output { request } else { nil }
        }

        package static func command(answer: Cryptography.Answer) -> Command { .answer(answer) }

        package static func command(members: [KeyedNode]) -> Command? { .members(members) }

        package static func completedRequest(in output: Output) -> UInt64? {
            if case .completed(let number, _) = output { number } else { nil }
        }
    }
}

extension Vault.Node {
    package typealias Message = Vault.Message
    package typealias Timer = Vault.Timer
    package typealias Command = Vault.Command
    package typealias Output = Vault.Output
    package typealias Stable = Vault.Stable
    typealias Job = Vault.Job
    package typealias Record = Vault.Record
    typealias Interruption = Vault.Interruption
}

extension Vault.Message {
    /// Whether a node that is no member may send the message: it reads or writes one object, or lists its own.
    fileprivate var isOpenToClients: Bool {
        switch self {
        case .query, .store, .fetch, .chunk, .list, .hello: true
        case .state, .pull, .changes, .listing, .upgraded: false
        }
    }
}
