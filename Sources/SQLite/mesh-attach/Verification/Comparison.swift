import MeshCore
import MeshTables

/// The initiator's side of the comparison with one peer: it compares digests, repairs tables and compares again.
final class Comparison {
    /// The result of comparing the digests of all tables.
    struct Outcome {
        var equal: [TableDigest] = []
        var different: [String] = []
        /// The tables that have other columns in the peer's database, as during a migration.
        var otherColumns: [String] = []
        /// The tables that the peer does not share.
        var unshared: [String] = []
        /// The tables of this database that have no digest.
        var unreadable: [String] = []

        var uncompared: [(name: String, reason: String)] {
            otherColumns.map { ($0, "it has other columns there") } + unshared.map { ($0, "it is not shared there") }
                + unreadable.map { ($0, "it is paused or cannot be read here") }
        }
    }

    /// What a step has produced.
    enum Event {
        case send(ComparisonMessage)
        case repaired(TableRepair)
        case finished(Outcome)
    }

    /// The number of times that tables are repaired before their difference counts as permanent.
    private static let repairLimit: Int = 2

    let location: String
    let isPeriodic: Bool
    /// The time of the last reply that advanced the comparison.
    private(set) var advanceTime: Double = Clocks.now
    private(set) var hasReplied: Bool = false
    /// The tables that are compared but not repaired.
    private let unrepairable: [String]

    private var request: ComparisonMessage?
    private var retryTime: Double = 0
    private var repairCount: Int = 0
    private var progress: SyncProgress = SyncProgress()
    /// The local digests that have no counterpart yet.
    private var uncompared: ArraySlice<TableDigest> = []
    private var outcome: Outcome = Outcome()
    private var unrepaired: [String] = []
    private var repair: TableRepair?

    init(location: String, isPeriodic: Bool, unrepairable: [String]) {
        self.location = location
        self.isPeriodic = isPeriodic
        self.unrepairable = unrepairable
    }

    /// Starts an attempt, or handles the reply to the current request.
    func step(_ reply: ComparisonMessage?, _ database: SharedDatabase, _ contents: LocalContents) throws -> [Event] {
        guard let request else {
            guard Clocks.now >= retryTime else { return [] }
            let start = Clocks.now
            guard let digests = try contents.digests(database, isPeriodic: isPeriodic) else { return [] }
            // The peer needs about as long for its digests.
            advanceTime += repairCount == 0 && !hasReplied ? 4 * (Clocks.now - start) : 0
            return [begin(with: digests, session: .random(in: 1 ... .max))]
        }
        guard let reply, reply.isReply(to: request) else { return [] }
        hasReplied = true
        let next: ComparisonMessage.Body?
        switch reply.body {
        case .digests(let digests):
            compare(digests)
            if !uncompared.isEmpty { return [send(compareRequest, session: request.session)] }
            unrepaired = outcome.different.filter { !unrepairable.contains($0) }
            outcome.unreadable = try database.unreadableTables
            if unrepaired.isEmpty || repairCount == Self.repairLimit { return [.finished(outcome)] }
            repairCount += 1
            next = nil
        case .symbols(let symbols): next = try repair?.add(symbols, database)
        case .resent(let count, let keys): next = repair?.addResent(count: count, keys: keys)
        case .ahead(let theirs):
            // The peer has sent its batches before this reply, and holds later ones back briefly.
            if try database.progress == theirs, let digests = try contents.digests(database, isPeriodic: isPeriodic),
                digests.progress == theirs
            {
                return [begin(with: digests, session: request.session)]
            }
            fallthrough
        case .unavailable, .compare, .encode, .resend:
            retry(after: isPeriodic ? 15 : 1)
            return []
        }
        advanceTime = max(advanceTime, Clocks.now)
        if let next { return [send(next, session: request.session)] }
        let events: [Event] = repair.map { [.repaired($0)] } ?? []
        guard let table = unrepaired.popLast() else {
            retry(after: 0.5)
            return events
        }
        let repair = try TableRepair(of: table, in: database, salt: request.session)
        self.repair = repair
        return events + [send(repair.symbolRequest, session: request.session)]
    }

    private func begin(with digests: LocalContents.Digests, session: UInt64) -> Event {
        (progress, uncompared, outcome) = (digests.progress, digests.tables[...], Outcome())
        return send(compareRequest, session: session)
    }

    private func retry(after delay: Double) { (request, repair, retryTime) = (nil, nil, Clocks.now + delay) }

    private func send(_ body: ComparisonMessage.Body, session: UInt64) -> Event {
        let message = ComparisonMessage(session: session, step: (request?.step ?? 0) + 1, body)
        request = message
        return .send(message)
    }

    /// The digests that fit in the next message.
    private var page: [TableDigest] {
        var size = 0
        let fitting = uncompared.prefix {
            size += $0.table.utf8.count + 32
            return size < Envelope.byteLimit / 2
        }
        return Array(uncompared.prefix(max(1, fitting.count)))
    }

    private var compareRequest: ComparisonMessage.Body {
        .compare(progress, page, isPeriodic: isPeriodic, isLast: page.count == uncompared.count)
    }

    private func compare(_ theirs: [TableDigest]) {
        for mine in page {
            uncompared.removeFirst()
            guard let other = theirs.first(where: { $0.table == mine.table }) else {
                outcome.unshared.append(mine.table)
                continue
            }
            if other == mine {
                outcome.equal.append(mine)
            } else if other.columns == mine.columns {
                outcome.different.append(mine.table)
            } else {
                outcome.otherColumns.append(mine.table)
            }
        }
    }
}
