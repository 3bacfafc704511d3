import Glibc
package import MeshCore

/// The recent incarnations of a node and what it remembers of each peer, stored in its log folder to detect data loss.
///
/// A folder that was emptied, copied or restored lacks the later incarnations of its original, or the progress that
/// peers have seen since the last one. Such a node would act under its key with an older log and lose acknowledged
/// data, so its ``AmnesiaGuard`` has it repaired; without a guard, peers refuse it. The file also names the node that
/// owns the log. Only the node's thread uses the history.
package final class IncarnationHistory: @unchecked Sendable {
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

    let folder: String
    private let owner: NodeID
    package private(set) var starts = Starts(count: 0, numbers: [])
    private(set) var last: [NodeID: PeerRecord] = [:]
    /// The state in which each recent start began, by its random number.
    private var startStates: [UInt64: LogState] = [:]
    /// Whether the folder was created for a new node, which has not taken part in Raft yet.
    private(set) var isNew: Bool = false
    /// The node's own progress, which reveals the loss of log files while this file survives.
    var ownMark: LogMark = LogMark() { didSet { if ownMark != oldValue { hasChanged = true } } }
    /// The commit index at the end of the node's last repair, which orders repairs even across the loss of this file.
    private(set) var repairIndex: UInt64 = 0
    /// Identifies the founding, restore or recovery from which the log descends; 0 while it is unknown.
    var clusterID: UInt64 = 0 { didSet { if clusterID != oldValue { hasChanged = true } } }
    /// The peer that revealed that the log has another history than the cluster's.
    var divergedFrom: NodeID? { didSet { if divergedFrom != oldValue { hasChanged = true } } }
    /// Whether the log descends from a recovery of this node, which it tells the members that it has revoked.
    private(set) var isRecovered: Bool = false
    /// The peers that have refused this node because they were recovered, and have had no link with it since.
    var recoveredPeers: Set<NodeID> = [] { didSet { if recoveredPeers != oldValue { hasChanged = true } } }
    /// Why the folder may be older than the node's last run; it lasts across restarts until the guard removes it.
    var doubt: FolderStamp.Doubt? { didSet { if doubt != oldValue { hasChanged = true } } }
    /// The exchange of reports with the peers; `nil` without an ``AmnesiaGuard``.
    var exchange: LogExchange?
    private var hasChanged: Bool = false
    /// The peer that refused this folder as a copy, if any.
    private var refusedBy: NodeID?

    private static let fileName = "node"
    private static let headerPrefix = "mesh node "
    private static let version = "1"

    private var path: String { "\(folder)/\(Self.fileName)" }

    /// Reads the history in a log folder, which this process must have locked, and adds a new start to it.
    ///
    /// - Parameter marker: A file whose presence means that the node has never run; it is removed.
    /// - Throws: ``MeshError/configuration(_:)`` if the log belongs to another node, or if its peers have refused it.
    package init(startingIn folder: String, as owner: NodeID, marker: String? = nil) throws(MeshError) {
        self.folder = folder
        self.owner = owner
        try load()
        if let refusedBy {
            throw .configuration(
                "\(folder): \(refusedBy) refused this node as a copy: another process has run with its key and a newer "
                    + "log; join with a new folder. Only if that process and its disk are gone, remove \(path) and "
                    + "start again")
        }
        starts.count += 1
        starts.numbers.insert(UInt64.random(in: 1...UInt64.max), at: 0)
        starts.numbers = Array(starts.numbers.prefix(Starts.limit))
        do { try saveStart(consuming: marker) } catch { throw .storage(error) }
    }

    private func saveStart(consuming marker: String?) throws(FileError) {
        guard let marker, try WholeFile.read(marker) != nil else { return try save() }
        isNew = true
        try save()
        guard unsafe unlink(marker) == 0 else { throw FileError(errno, at: marker) }
        try FileDirectory.syncName(of: marker)
    }

    private init(_ folder: String, _ owner: NodeID) {
        self.folder = folder
        self.owner = owner
    }

    /// Throws if the history in a log folder is damaged, or belongs to another node.
    static func verify(in folder: String, as owner: NodeID) throws(MeshError) {
        try IncarnationHistory(folder, owner).load()
    }

    /// Records in a locked log folder that the operator has accepted the loss of everything after `index`.
    static func acceptLoss(in folder: String, as owner: NodeID, after index: Raft.LogIndex) throws(MeshError) {
        let history = IncarnationHistory(folder, owner)
        try history.load()
        history.ownMark = LogMark()
        history.noteRepair(at: index)
        history.clusterID = .random(in: 2 ... .max)
        history.divergedFrom = nil
        (history.isRecovered, history.recoveredPeers, history.doubt) = (true, [], nil)
        do { try history.save() } catch { throw .storage(error) }
    }

    /// Returns the owner of a log folder and the nodes that it has been linked to; `nil` if the folder does not say.
    package static func nodes(in folder: String) -> (owner: NodeID, peers: [NodeID])? {
        guard let content = try? WholeFile.read("\(folder)/\(fileName)") else { return nil }
        let lines = String(decoding: content, as: UTF8.self).split(separator: "\n").map { $0.split(separator: " ") }
        func ids(_ name: Substring) -> [NodeID] {
            lines.filter { $0.count > 1 && $0[0] == name }.compactMap { UInt64($0[1]) }.map { NodeID($0) }
        }
        return ids("owner").first.map { (owner: $0, peers: ids("peer")) }
    }

    /// Creates the history in the log folder of a restored node, whose first start adds the owner.
    static func create(in folder: String, clusterID: UInt64) throws(FileError) {
        try write(line("cluster", clusterID, []), to: "\(folder)/\(fileName)")
    }

    /// Whether a peer's process that does not check its own log is a valid successor of the last one seen.
    package func allows(_ next: Starts, of peer: NodeID) -> Bool {
        // Without Raft, an empty folder does no harm.
        guard let last = last[peer], next.count > 1 || (exchange != nil && last.mark.term > 0) else { return true }
        return next.includes(last)
    }

    /// Records the current incarnation of a peer, and its report if it sends one.
    ///
    /// - Returns: Whether the incarnation or its repair is new, and should be saved at once.
    func note(_ starts: Starts, _ report: LogReport?, of peer: NodeID) -> Bool {
        let record = PeerRecord(
            startCount: starts.count, startNumber: starts.numbers[0], repairIndex: report?.repairIndex ?? 0,
            mark: report?.mark ?? LogMark())
        let old = last.updateValue(record, forKey: peer)
        if old != record { hasChanged = true }
        return old?.startNumber != record.startNumber || old?.repairIndex != record.repairIndex
    }

    /// Records the progress that a message of a peer proves.
    func raiseMark(of peer: NodeID, to mark: LogMark) {
        guard let index = last.index(forKey: peer) else { return }
        let old = last.values[index].mark
        last.values[index].mark.raise(to: mark)
        if last.values[index].mark != old { hasChanged = true }
    }

    /// Records the state in which the current start has begun.
    func noteStart(in state: LogState) {
        startStates[starts.numbers[0]] = state
        hasChanged = true
    }

    /// The state in which the start with a count began; `nil` if that is unknown.
    func state(atStart count: UInt64) -> LogState? {
        guard count <= starts.count, starts.count - count < UInt64(starts.numbers.count) else { return nil }
        return startStates[starts.numbers[Int(starts.count - count)]]
    }

    /// Records the end of a repair, after which the peers' older records do not count.
    func noteRepair(at index: Raft.LogIndex) {
        repairIndex = max(repairIndex + 1, index.rawValue)
        hasChanged = true
    }

    /// Records that a peer refused this process as a copy, so that the folder is not used again.
    func noteRefusal(by peer: NodeID) { refusedBy = peer }

    func saveIfChanged() throws(FileError) { if hasChanged { try save() } }

    func save() throws(FileError) {
        var text = "owner \(owner.rawValue)\n" + Self.line("starts", starts.count, starts.numbers)
        for number in starts.numbers {
            if let state = startStates[number] { text += Self.line("start-state", number, state.numbers) }
        }
        if isNew, ownMark.term == 0 { text += "new 1\n" }
        text += Self.line("progress", repairIndex, ownMark.numbers)
        for (peer, record) in last.sorted(by: { $0.key < $1.key }) {
            text += Self.line("peer", peer.rawValue, [record.startCount, record.startNumber])
            text += Self.line("peer-progress", peer.rawValue, [record.repairIndex] + record.mark.numbers)
        }
        if let refusedBy { text += "refused-by \(refusedBy.rawValue)\n" }
        if clusterID != 0 { text += Self.line("cluster", clusterID, []) }
        if let divergedFrom { text += Self.line("diverged-from", divergedFrom.rawValue, []) }
        if isRecovered { text += "recovered 1\n" }
        for peer in recoveredPeers.sorted() { text += Self.line("recovered-peer", peer.rawValue, []) }
        if let doubt { text += Self.line("doubt", doubt.rawValue, []) }
        if let stamp = FolderStamp(of: folder) { text += Self.line("saved", stamp.inode, [stamp.seconds]) }
        try Self.write(text, to: path)
        hasChanged = false
    }

    private static func write(_ text: String, to path: String) throws(FileError) {
        let head = "\(headerPrefix)\(version) \(Checksum.crc32c(Array(text.utf8)))\n"
        try WholeFile.replace(path, with: Array((head + text).utf8))
    }

    private static func line(_ name: String, _ first: UInt64, _ others: [UInt64]) -> String {
        ([name] + ([first] + others).map(\.description)).joined(separator: " ") + "\n"
    }

    private func load() throws(MeshError) {
        let content: [UInt8]?
        do { content = try WholeFile.read(path) } catch { throw .storage(error) }
        guard let text = content else { return }
        let end = text.firstIndex(of: UInt8(ascii: "\n")) ?? text.endIndex
        let head = String(decoding: text[..<end], as: UTF8.self)
        let words = head.split(separator: " ")
        let rest = Array(text[end...].dropFirst())
        guard head.hasPrefix(Self.headerPrefix), words.count == 4, UInt64(words[2]) != nil else { throw damaged }
        guard words[2] == Self.version else {
            throw .configuration("\(folder): the file \(Self.fileName) was written by a newer mesh; run that one")
        }
        guard words[3] == "\(Checksum.crc32c(rest))" else { throw damaged }
        for line in String(decoding: rest, as: UTF8.self).split(separator: "\n") {
            let numbers = line.split(separator: " ").dropFirst().compactMap { UInt64($0) }
            guard let first = numbers.first else { continue }
            switch line.prefix(while: { $0 != " " }) {
            case "owner" where first != owner.rawValue:
                throw .configuration(
                    "\(folder): this is the log of \(NodeID(first)), but the key beside it is that of \(owner); "
                        + "put the right key back, or join with a new folder")
            case "starts" where numbers.count > 1:
                starts = Starts(count: first, numbers: Array(numbers.dropFirst().prefix(Starts.limit)))
            case "peer" where numbers.count == 3:
                last[NodeID(first)] = PeerRecord(startCount: numbers[1], startNumber: numbers[2])
            case "peer-progress" where numbers.count >= 5:
                last[NodeID(first)]?.repairIndex = numbers[1]
                last[NodeID(first)]?.mark = LogMark(term: numbers[2], index: numbers[3], hasVoted: numbers[4] != 0)
            case "progress" where numbers.count >= 4:
                repairIndex = first
                ownMark = LogMark(term: numbers[1], index: numbers[2], hasVoted: numbers[3] != 0)
            case "start-state" where numbers.count >= 4:
                startStates[first] = LogState(term: numbers[1], lastIndex: numbers[2], hasVoted: numbers[3] != 0)
            case "new": isNew = true
            case "cluster": clusterID = first
            case "diverged-from": divergedFrom = NodeID(first)
            case "recovered": isRecovered = true
            case "recovered-peer": recoveredPeers.insert(NodeID(first))
            case "doubt": doubt = FolderStamp.Doubt(rawValue: first)
            case "saved" where numbers.count >= 2 && doubt != .copied:
                doubt = FolderStamp(inode: first, seconds: numbers[1]).doubt(about: path, in: folder) ?? doubt
            case "refused-by": refusedBy = NodeID(first)
            // Later builds may add lines.
            case _: break
            }
        }
    }

    private var damaged: MeshError {
        .configuration("\(folder): the file \(Self.fileName) is damaged; remove \(path) and start again")
    }
}
