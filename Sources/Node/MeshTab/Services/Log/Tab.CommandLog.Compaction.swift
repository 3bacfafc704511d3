import MeshCore
import MeshRoom

extension Tab.CommandLog {
    /// Stores the application's snapshots, and deletes what they replace, beside the requests that append.
    ///
    /// A head names a snapshot only once that is stored, and nothing is deleted before a head has named it.
    struct Compaction: Sendable {
        private typealias Log = Tab.CommandLog

        private enum Request: Sendable {
            case store(UInt64)
            case deleteSnapshot(UInt64)
            case deleteSegment(UInt64)
        }

        /// The last snapshot that this tab has stored.
        private(set) var stored: UInt64 = 0
        /// The segments and snapshots below this number are deleted.
        private(set) var swept: UInt64 = 0
        private var deletedSnapshot: UInt64 = 0
        /// The snapshot that the application was asked for, and its answer.
        private var wanted: (segment: UInt64, progress: Progress, state: Bytes?)?
        /// Whether this tab deletes; after a failure it leaves that to the author of the next snapshot.
        private var isSweeping: Bool = false
        private var request: Request?

        /// Returns whether to ask the application for its state.
        ///
        /// The author of the last command does so, and every tab if the previous snapshot was left out.
        mutating func begin(before segment: UInt64, _ progress: Progress, head: Head, isAuthor: Bool) -> Bool {
            let period = Log.snapshotPeriod
            guard segment % period == 0, segment > head.base, segment + period > head.segment,
                isAuthor || segment > head.base + period
            else { return false }
            wanted = (segment, progress, nil)
            return true
        }

        mutating func take(_ state: Bytes, at index: Int64) throws(Tab.Failure) {
            guard state.count <= Log.stateByteLimit else {
                throw Tab.Failure("too-large", "a snapshot has at most 1 MB, so the log keeps its commands")
            }
            if wanted?.progress.index == UInt64(bitPattern: index) { wanted?.state = state }
        }

        mutating func nextOperation(head: Head) -> KeyValueStore.Operation? {
            guard request == nil else { return nil }
            if let (segment, progress, state) = wanted, let state, segment > head.base {
                wanted = nil
                request = .store(segment)
                let snapshot = Snapshot(progress: progress, state: state)
                return .put(key: Log.key(ofSnapshot: segment), value: Room.encode(snapshot))
            }
            swept = max(swept, head.swept)
            guard isSweeping, swept + Log.trailingSegments < min(stored, head.base) else { return nil }
            if swept % Log.snapshotPeriod == 0, deletedSnapshot != swept {
                request = .deleteSnapshot(swept)
                return .delete(key: Log.key(ofSnapshot: swept))
            }
            request = .deleteSegment(swept)
            return .delete(key: Log.key(ofSegment: swept))
        }

        mutating func handle(_ outcome: Tab.Consensus.Outcome) {
            guard let request = request.take(), case .success(.done) = outcome else { return isSweeping = false }
            switch request {
            case .store(let segment):
                stored = max(stored, segment)
                isSweeping = true
            case .deleteSnapshot(let segment): deletedSnapshot = segment
            case .deleteSegment(let segment): swept = segment + 1
            }
        }
    }
}
