package import MeshCore
package import MeshCryptography

extension BFT {
    /// The replicated state, which is a function of the finalized blocks.
    package struct Ledger: Sendable {
        package private(set) var epoch: UInt64 = 0
        /// The last executed block, or the root of the epoch.
        package private(set) var tip: BlockID
        /// The number of blocks that have taken effect, in all epochs.
        package private(set) var height: UInt64 = 0
        /// The number of entries that have been applied, in all epochs.
        package private(set) var appliedIndex: UInt64 = 0
        /// The voters of the next epoch, once a quorum has approved them; no later block of this epoch has any effect.
        package private(set) var successors: [KeyedNode] = []
        package private(set) var store: KeyValueStore
        /// The size of the store when it was last measured, plus what the requests since then may have added.
        private var sizeEstimate: Int = 0
        /// The last applied sequence number of each voter.
        private(set) var sequences: [UInt64]
        /// The hash of the voters that each voter has approved, or zero.
        private var approvals: [Hash256]
        /// The ID of the key that opened each session; sessions that have ended are removed from time to time.
        private var owners: SortedMap<UInt64, Hash256> = SortedMap()

        init(_ configuration: Configuration, sessionLimit: Int) {
            tip = configuration.root
            store = KeyValueStore(sessionLimit: sessionLimit)
            sequences = configuration.voters.map { _ in 0 }
            approvals = configuration.voters.map { _ in .zero }
        }

        /// Creates the state after a first block that nobody has, so that it can only be obtained as a snapshot.
        init(_ genesis: Configuration, restoring store: KeyValueStore, appliedIndex: UInt64) {
            self.init(genesis, sessionLimit: store.sessions.limit)
            (tip, height) = (BlockID(view: 1, hash: .zero), 1)
            (self.store, self.appliedIndex, sizeEstimate) = (store, appliedIndex, store.snapshotByteCount)
        }

        /// Whether the state is the final one of its epoch.
        var isFrozen: Bool { !successors.isEmpty }

        mutating func begin(_ configuration: Configuration) {
            (epoch, tip, successors) = (configuration.epoch, configuration.root, [])
            sequences = configuration.voters.map { _ in 0 }
            approvals = configuration.voters.map { _ in .zero }
        }

        /// Executes the child of ``tip``.
        ///
        /// - Parameter awaited: The hashes of the submissions whose results are needed in full. Of other results, those
        ///   with values are `nil`, or a block of short reads could fill the memory with long values.
        /// - Returns: Each submission's results, or `nil` for one that has no effect; `nil` if the state is frozen.
        mutating func execute(_ block: Block, in configuration: Configuration, awaited: [Hash256])
            -> [[KeyValueStore.Result?]?]?
        {
            tip = block.id
            guard !isFrozen else { return nil }
            height += 1
            if sizeEstimate > configuration.storeBytes {
                var writer = WireWriter.counting()
                store.encode(into: &writer)
                sizeEstimate = writer.count
            }
            // A short swap can add a long value to its session's cache, so even one block needs a limit.
            let sizeLimit = configuration.storeBytes + (sizeEstimate > configuration.storeBytes ? 0 : 64 << 20)
            var results: [[KeyValueStore.Result?]?] = []
            for submission in block.submissions {
                #if MUTANTS
                let isNew = isNew(submission) || Mutant.bftSubmissionReplayed.isEnabled
                #else
                let isNew = isNew(submission)
                #endif
                guard isNew else {
                    results.append(nil)
                    continue
                }
                sequences[submission.origin] = submission.sequence
                let isAwaited = awaited.contains(submission.hash)
                appliedIndex += UInt64(submission.entries.count)
                results.append(
                    submission.entries.map { entry in
                        if entry.mayAddValue, sizeEstimate > sizeLimit { return .refused(.full) }
                        if !isAwaited, entry.isPlainRead { return nil }
                        let result = apply(entry, of: submission.origin, configuration)
                        return isAwaited ? result : result.withoutValue
                    })
            }
            return results
        }

        /// Returns whether a submission can still take effect in this epoch.
        func isNew(_ submission: Submission) -> Bool {
            submission.epoch == epoch && sequences.indices.contains(submission.origin)
                && submission.sequence > sequences[submission.origin]
        }

        private mutating func apply(_ entry: Entry, of origin: Int, _ configuration: Configuration)
            -> KeyValueStore.Result
        {
            switch entry {
            case .request(let request):
                let result = apply(request, by: configuration.voters[origin].id)
                if request.operation.isWrite { sizeEstimate += entry.byteCount }
                if request.commandID != nil, case .mismatch(let found?) = result { sizeEstimate += found.count }
                return result
            case .opaque: return .done
            case .approval(let approvedEpoch, let voters):
                guard approvedEpoch == epoch else { return .mismatch(nil) }
                guard !voters.isEmpty else {
                    approvals[origin] = .zero
                    return .done
                }
                guard Configuration.areValid(voters) else { return .mismatch(nil) }
                let hash = configuration.followed(by: voters).id
                approvals[origin] = hash
                if !isFrozen, approvals.count(where: { $0 == hash }) >= configuration.quorum { successors = voters }
                return .done
            }
        }

        /// Applies a request unless it uses another origin's session, whose cached results it could otherwise forge.
        private mutating func apply(_ request: KeyValueStore.Request, by owner: Hash256) -> KeyValueStore.Result {
            if let session = request.commandID?.session, owners[session] != owner { return .refused(.expired) }
            if case .closeSession(let session) = request.operation, owners[session] != owner {
                return .refused(.expired)
            }
            let answer = store.apply(request)
            guard case .session(let session) = answer.result, !answer.isRepeat else { return answer.result }
            owners[session] = owner
            if owners.count > 2 * store.sessions.limit {
                var open: SortedMap<UInt64, Hash256> = SortedMap()
                for (session, owner) in owners where store.sessions.contains(session) { open[session] = owner }
                owners = open
            }
            return answer.result
        }

        // MARK: - Snapshots

        /// - Complexity: O(size of the store).
        var snapshot: [UInt8] {
            var writer = WireWriter()
            writer.fields(epoch, tip, height, successors)
            writer.fields(appliedIndex, sizeEstimate)
            writer.fields(sequences, approvals, owners.keys, owners.values)
            store.encode(into: &writer)
            return writer.take()
        }

        package init(snapshot: Bytes) throws(WireError) {
            var reader = WireReader(snapshot)
            (epoch, tip, height) = (try reader.number(), try BlockID(from: &reader), try reader.number())
            successors = try reader.list(limit: BFT.voterLimit)
            (appliedIndex, sizeEstimate) = (try reader.number(), try Int(from: &reader))
            sequences = try reader.list(limit: BFT.voterLimit)
            approvals = try reader.list(limit: BFT.voterLimit)
            let sessions: [UInt64] = try reader.list(limit: 1 << 17)
            let keys: [Hash256] = try reader.list(each: Hash256.byteCount, limit: 1 << 17)
            store = try KeyValueStore(from: &reader)
            try reader.finish()
            guard sequences.count == approvals.count, sessions.count == keys.count else {
                throw .invalid("a ledger with lists of different lengths")
            }
            for (session, key) in zip(sessions, keys) { owners[session] = key }
        }
    }
}

extension BFT.Entry {
    fileprivate var mayAddValue: Bool {
        guard case .request(let request) = self else { return false }
        return switch request.operation {
        case .put, .compareAndSwap: true
        case .get, .delete, .openSession, .closeSession: false
        }
    }

    /// Whether the entry is a read outside a session, which only its origin has to perform.
    fileprivate var isPlainRead: Bool {
        if case .request(let request) = self { !request.operation.isWrite && request.commandID == nil } else { false }
    }
}

extension KeyValueStore.Result {
    /// The result, or `nil` for that of a read or of a mismatch.
    var withoutValue: KeyValueStore.Result? {
        switch self {
        case .value, .mismatch: nil
        case .done, .session, .refused: self
        }
    }
}
