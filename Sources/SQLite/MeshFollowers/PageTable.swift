import MeshCore

/// The hash of each page of a file, and when it has last changed.
///
/// Invariants: ``checksum`` is the exclusive or of all hashes, and the last entry of the history is that checksum.
struct PageTable: Sendable {
    /// The number of checksums that are remembered at least, which is an hour of 20 changes per second.
    private static var historyLimit: Int { 72_000 }
    /// The most hashes in a summary, which then fits one message.
    static var summaryLimit: Int { 8_000 }

    private(set) var checksum: UInt64 = 0
    private(set) var pageSize: Int = 0
    private var hashes: [UInt64] = []
    /// The revision in which each page has last changed.
    private var revisions: [Int] = []
    private var schemaRevision: Int = 0
    /// The latest revisions, of which the first has the number ``firstRevision``.
    private var history: [(checksum: UInt64, time: Instant)] = []
    private var firstRevision: Int = 0

    var pageCount: Int { hashes.count }

    /// Adds a revision, unless the contents are the same.
    mutating func apply(_ changes: PageChanges, at now: Instant) {
        let revision: Int = firstRevision + history.count
        pageSize = changes.pageSize
        while hashes.count > changes.pageCount {
            checksum ^= hashes.removeLast()
            revisions.removeLast()
        }
        hashes += repeatElement(0, count: changes.pageCount - hashes.count)
        revisions += repeatElement(revision, count: changes.pageCount - revisions.count)
        for (number, hash) in changes.pages where hashes[Int(number) - 1] != hash {
            checksum ^= exchange(&hashes[Int(number) - 1], with: hash) ^ hash
            revisions[Int(number) - 1] = revision
        }
        guard history.last?.checksum != checksum else { return }
        if changes.changesSchema { schemaRevision = revision }
        history.append((checksum, now))
        guard history.count >= 2 * Self.historyLimit else { return }
        history.removeFirst(Self.historyLimit)
        firstRevision += Self.historyLimit
    }

    /// Returns the checksum that the file would have with other pages; `nil` if they leave a gap or are out of order.
    func checksum(with pages: [PageChanges.Page], pageCount new: Int) -> UInt64? {
        var (result, last, added): (UInt64, UInt32, Int) = (hashes.dropFirst(new).reduce(checksum, ^), 0, 0)
        for (number, hash) in pages {
            guard number > exchange(&last, with: number), Int(number) <= new else { return nil }
            if Int(number) > hashes.count { added += 1 } else { result ^= hashes[Int(number) - 1] }
            result ^= hash
        }
        return added == max(0, new - hashes.count) ? result : nil
    }

    private func index(of earlier: UInt64) -> Int? { history.lastIndex { $0.checksum == earlier } }

    func hasHad(_ earlier: UInt64) -> Bool { index(of: earlier) != nil }

    /// Returns what has changed since the file has had a checksum; `nil` if it is not known to have had it.
    func changes(since earlier: UInt64) -> (pages: [UInt32], changesSchema: Bool)? {
        guard let revision = index(of: earlier).map({ firstRevision + $0 }) else { return nil }
        return (revisions.indices.filter { revisions[$0] > revision }.map { UInt32($0 + 1) }, schemaRevision > revision)
    }

    /// Returns the age of the oldest change that a file with some checksum lacks; `nil` if that is unknown.
    func lag(of earlier: UInt64, at now: Instant) -> Interval? {
        index(of: earlier).map { $0 + 1 < history.count ? now - history[$0 + 1].time : .zero }
    }

    /// A hash for each block of adjacent pages, by which a member that does not know the checksum finds what differs.
    var summary: Summary {
        let blockSize: Int = max(1, (hashes.count + Self.summaryLimit - 1) / Self.summaryLimit)
        return Summary(blockSize: blockSize, hashes: blockHashes(of: blockSize))
    }

    func pages(differingFrom other: Summary) -> [UInt32] {
        let own: [UInt64] = blockHashes(of: other.blockSize)
        return hashes.indices.filter { index in
            let block: Int = index / other.blockSize
            return block >= other.hashes.count || own[block] != other.hashes[block]
        }.map { UInt32($0 + 1) }
    }

    private func blockHashes(of size: Int) -> [UInt64] {
        stride(from: 0, to: hashes.count, by: size).map { hashes[$0...].prefix(size).reduce(0, ^) }
    }

    struct Summary: Equatable, Sendable {
        /// At least 1.
        let blockSize: Int
        let hashes: [UInt64]
    }
}
