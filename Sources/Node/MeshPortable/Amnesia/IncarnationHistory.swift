package import MeshCore

/// The recent incarnations of a node and what it remembers of each peer, stored in its log folder to detect data loss.
///
/// A folder that was emptied, copied or restored lacks the later incarnations of its original, or the progress that
/// peers have seen since the last one. Such a node would act under its key with an older log and lose acknowledged
/// data, so its ``AmnesiaGuard`` has it repaired; without a guard, peers refuse it. The file also names the node that
/// owns the log.
package struct IncarnationHistory: Sendable {
    /// The recent incarnations of one node, as its hello frame lists them.
    package struct Starts: Hashable, Sendable {
        /// The total number of times that the node has started.
        package var count: UInt64
        /// A random number for each of the latest starts, the newest first; never empty.
        package var numbers: [UInt64]

        /// The maximum number of starts that are kept and sent, 32.
        ///
        /// A peer that missed more starts accepts the next one.
        package static let limit = 32

        package init(count: UInt64, numbers: [UInt64]) {
            self.count = count
            self.numbers = numbers
        }

        /// Whether the start that a peer remembers is among these, or too old to tell.
        func includes(_ record: PeerRecord) -> Bool {
            guard count >= record.startCount else { return false }
            let distance = count - record.startCount
            return distance >= UInt64(UInt(numbers.count)) || numbers[Int(distance)] == record.startNumber
        }
    }

    let owner: NodeID
    package internal(set) var starts: Starts = Starts(count: 0, numbers: [])
    package internal(set) var last: SortedMap<NodeID, PeerRecord> = SortedMap()
    /// The state in which each recent start began, by its random number.
    var startStates: SortedMap<UInt64, LogState> = SortedMap()
    /// The count of the last start in which the node has examined what each peer remembers of it.
    var meetings: SortedMap<NodeID, UInt64> = SortedMap()
    /// Whether the folder was created for a new node, which has not taken part in Raft yet.
    var isNew: Bool = false
    /// The node's own progress, which reveals the loss of log files while this file survives.
    var ownMark: LogMark = LogMark() { didSet { if ownMark != oldValue { hasChanged = true } } }
    /// The commit index at the end of the node's last repair, which orders repairs even across the loss of this file.
    var repairIndex: UInt64 = 0
    /// The last entry that the node has known to be committed, which Raft itself forgets at a restart.
    var committed: LogEnd = LogEnd() { didSet { if committed != oldValue { hasChanged = true } } }
    /// Identifies the founding, restore or recovery from which the log descends; 0 while it is unknown.
    package internal(set) var clusterID: UInt64 = 0 { didSet { if clusterID != oldValue { hasChanged = true } } }
    /// The peer that revealed that the log has another history than the cluster's.
    var divergedFrom: NodeID? { didSet { if divergedFrom != oldValue { hasChanged = true } } }
    /// Whether the log descends from a recovery of this node, which it tells the members that it has revoked.
    package internal(set) var isRecovered: Bool = false
    /// The peers that have refused this node because they were recovered, and have had no link with it since.
    var recoveredPeers: SortedSet<NodeID> = [] { didSet { if recoveredPeers != oldValue { hasChanged = true } } }
    /// Why the folder may be older than the node's last run; it lasts across restarts until the guard removes it.
    var doubt: FolderStamp.Doubt? { didSet { if doubt != oldValue { hasChanged = true } } }
    /// The peer that refused this folder as a copy, so that it must not be used again.
    package var refusedBy: NodeID?
    /// Whether the file is outdated; the host clears it after a save.
    package var hasChanged: Bool = false

    /// Whether the node has run before, yet knows of no peer, as after the loss of its log.
    package var hasForgottenPeers: Bool { !isNew && last.isEmpty }

    /// Creates the history of a folder without the file.
    package init(owner: NodeID) { self.owner = owner }

    /// Adds a start.
    ///
    /// - Parameters:
    ///   - number: A random number other than 0.
    ///   - isFirst: Whether the folder is marked as that of a node that has never run.
    package mutating func addStart(number: UInt64, isFirst: Bool) {
        starts = Starts(count: starts.count + 1, numbers: Array(([number] + starts.numbers).prefix(Starts.limit)))
        (isNew, hasChanged) = (isNew || isFirst, true)
    }

    /// Records that the operator has accepted the loss of everything after `index`, which founds another cluster.
    package mutating func acceptLoss(after index: Raft.LogIndex, clusterID: UInt64) {
        ownMark = LogMark()
        noteRepair(at: index)
        (self.clusterID, divergedFrom) = (clusterID, nil)
        (isRecovered, recoveredPeers, doubt) = (true, [], nil)
    }

    /// Records the current incarnation of a peer, and its report if it sends one.
    ///
    /// - Returns: Whether the incarnation or its repair is new, and should be saved at once.
    mutating func note(_ starts: Starts, _ report: LogReport?, of peer: NodeID) -> Bool {
        let old = last[peer]
        var record = PeerRecord(
            startCount: starts.count, startNumber: starts.numbers[0], repairIndex: report?.repairIndex ?? 0,
            mark: report?.mark ?? LogMark())
        // An amnesiac may have forgotten its earlier repairs, and a copy that has them would ignore this record.
        if report?.isAmnesiac == true { record.repairIndex = max(record.repairIndex, old?.repairIndex ?? 0) }
        last[peer] = record
        if old != record { hasChanged = true }
        return old?.startNumber != record.startNumber || old?.repairIndex != record.repairIndex
    }

    /// Records the progress that a message of a peer proves.
    mutating func raiseMark(of peer: NodeID, to mark: LogMark) {
        let (index, isPresent) = last.position(of: peer)
        guard isPresent else { return }
        let isRaised: Bool = last.updateValue(at: index) { record in
            let old = record.mark
            record.mark.raise(to: mark)
            return record.mark != old
        }
        if isRaised { hasChanged = true }
    }

    /// Records the state in which the current start has begun.
    mutating func noteStart(in state: LogState) {
        startStates[starts.numbers[0]] = state
        hasChanged = true
    }

    /// Records that the current start has examined a peer's record, and returns whether that is new.
    mutating func noteMeeting(with peer: NodeID) -> Bool {
        guard meetings[peer] != starts.count else { return false }
        (meetings[peer], hasChanged) = (starts.count, true)
        return true
    }

    /// The state in which the start with a count began; `nil` if that is unknown.
    func state(atStart count: UInt64) -> LogState? {
        guard count <= starts.count, starts.count - count < UInt64(starts.numbers.count) else { return nil }
        return startStates[starts.numbers[Int(starts.count - count)]]
    }

    /// The state of the first start that followed the loss of a start which a peer remembers; `nil` if it is unknown.
    ///
    /// The start with the same count followed the loss only if the lost folder descended from this one. It did not if
    /// it had been emptied or rolled back itself. A start that has met the peer precedes the loss in any case.
    func state(afterLossOf record: PeerRecord, knownTo peer: NodeID) -> LogState? {
        #if MUTANTS
        if RuntimeMutant.repairedLossRecalled.isEnabled { return state(atStart: record.startCount) }
        #endif
        guard let met = meetings[peer] else {
            return record.repairIndex > repairIndex ? nil : state(atStart: record.startCount)
        }
        return state(atStart: max(record.startCount, met &+ 1))
    }

    /// Records the end of a repair, after which the peers' older records do not count.
    mutating func noteRepair(at index: Raft.LogIndex) {
        repairIndex = max(repairIndex + 1, index.rawValue)
        hasChanged = true
    }
}
