import MeshCore
import MeshTables

/// Prints the conditions of an attachment when they begin and end.
final class StatusLog {
    /// The seconds for which changes may wait for other changes unreported, because batches arrive in any order.
    private static let reorderingTime: Double = 10

    /// The reason why the last step failed.
    private(set) var error: String?
    /// The time since which changes have waited for each reason, and the reasons that have been printed.
    private var waitingTimes: [String: Double] = [:]
    private var printedReasons: Set<String> = []
    private var otherRules: [String] = []
    private var peersAhead: Set<NodeID> = []
    private var counts: RowCounts = RowCounts()
    private var areCountsStale: Bool = true
    private let budget: WorkBudget = WorkBudget()

    static func otherRuleNotice(for column: String) -> String {
        "a peer has another merge rule for \(column); its changes are applied, but the merged values can differ"
    }

    static func clockNotice(of location: String, lead: UInt64) -> String {
        "the clock of \(location) is \(lead) s ahead of this machine's, so its writes win against later ones; "
            + "correct the wrong one"
    }

    /// Prints the peers whose clocks have got ahead.
    func update(_ peers: Peers) {
        let earlier = exchange(&peersAhead, with: [])
        for (id, status) in peers.statuses {
            guard let lead = peers.clockLead(of: id) else { continue }
            peersAhead.insert(id)
            if !earlier.contains(id) { Console.print(Self.clockNotice(of: "\(status.location)", lead: lead)) }
        }
    }

    /// Prints an error unless it repeats the previous one.
    func report(_ error: any Error) {
        let text = "\(error)"
        for line in Console.lines(of: text) where text != self.error { Console.print(line) }
        self.error = text
    }

    func clearError() { error = nil }

    func tablesChanged() { areCountsStale = true }

    func update(_ database: SharedDatabase) throws {
        let (waiting, now) = (try database.waitingChanges, Clocks.now)
        waitingTimes = Dictionary(waiting.map { ($0.reason, waitingTimes[$0.reason] ?? now) }, uniquingKeysWith: min)
        for reason in printedReasons.sorted() where waitingTimes[reason] == nil {
            printedReasons.remove(reason)
            Console.print("remote changes are no longer waiting for \(reason)")
        }
        for changes in waiting
        where changes.isForSchema || now - waitingTimes[changes.reason, default: now] > Self.reorderingTime {
            if printedReasons.insert(changes.reason).inserted {
                Console.print("remote changes are waiting for \(changes.reason)")
            }
        }
        let columns = try database.columnsWithOtherRules
        for column in columns where !otherRules.contains(column) { Console.print(Self.otherRuleNotice(for: column)) }
        otherRules = columns
        _ = try rowCounts(database)
    }

    /// Returns the counts, which lag behind large tables, and prints them if one has grown.
    func rowCounts(_ database: SharedDatabase) throws -> RowCounts {
        guard areCountsStale, budget.isAvailable else { return counts }
        let new = try budget.spend { try RowCounts(database) }
        if new.conflicts > counts.conflicts || new.parkedRows > counts.parkedRows || new.orphans > counts.orphans {
            Console.print("\(new.summary); --conflicts lists them")
            if new.parkedRows > counts.parkedRows, let notice = new.parkingNotice { Console.print(notice) }
        }
        (counts, areCountsStale) = (new, false)
        return counts
    }
}
