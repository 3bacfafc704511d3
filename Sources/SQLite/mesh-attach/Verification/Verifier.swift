import MeshCore
import MeshTables

/// Detects and repairs divergence, on demand and periodically, by comparing the actual contents of the tables.
final class Verifier {
    /// A line of the report for `--verify`, which the log also gets if it describes a problem.
    typealias Line = (text: String, isLogged: Bool)

    /// The seconds that a comparison may go without advancing.
    private static let timeout: Double = 30
    /// The seconds after connecting to the node within which the peers become known.
    private static let startupTime: Double = 2
    /// The seconds after which tables are compared even if they have not changed.
    private static let idleInterval: Double = 86_400

    /// The seconds between periodic comparisons; zero turns them off.
    private let interval: Double
    private let contents: LocalContents = LocalContents()
    private var comparisons: [NodeID: Comparison] = [:]
    private var responders: [NodeID: ComparisonResponder] = [:]
    /// For each peer, the time of the next periodic comparison, and the time of the last one that was completed.
    private var dueTimes: [NodeID: Double] = [:]
    private var completionTimes: [NodeID: Double] = [:]
    private var changeTime: Double = Clocks.now

    /// The time of a request for a verification that has not started yet.
    private var requestTime: Double?
    /// Whether the requested verification has found all tables equal so far; `nil` if there is none.
    private var isEqualSoFar: Bool?
    private var lines: [Line] = []
    /// What the requested verification has last found about parked rows, with which equal tables are incomplete.
    private var parkingNotice: String?

    private(set) var records: [NodeID: VerificationRecord] = [:]
    /// The number of rows that either side of a comparison has sent again.
    private(set) var differingRows: Int = 0
    var missedChanges: Int { contents.missedChanges }

    init(interval: Double) { self.interval = interval }

    /// Requests a comparison with all peers, regardless of the cost.
    func start() { (requestTime, isEqualSoFar, comparisons) = (Clocks.now, true, [:]) }

    /// Returns whether the requested verification has found all tables equal, once it has ended.
    func takeResult() -> Bool? {
        guard requestTime == nil, comparisons.isEmpty else { return nil }
        return isEqualSoFar.take()
    }

    func takeLines() -> [Line] {
        if requestTime == nil, comparisons.isEmpty, let notice = parkingNotice.take() { fail(notice) }
        return exchange(&lines, with: [])
    }

    /// Records that the tables may have changed; see ``LocalContents/invalidate(isUnexplained:)``.
    func tablesChanged(isUnexplained: Bool) {
        contents.invalidate(isUnexplained: isUnexplained)
        changeTime = Clocks.now
    }

    /// Forgets what comparisons have found, because the file was replaced or restored.
    func fileChanged() {
        (records, responders, dueTimes) = ([:], [:], [:])
        tablesChanged(isUnexplained: true)
    }

    /// Handles the messages in the exchange's mailbox, and does the work that is due.
    func step(_ database: SharedDatabase, _ exchange: Exchange) throws {
        defer { reportMissedChanges() }
        try contents.scanIfDue(database)
        try respond(database, exchange)
        try startRequested(database, exchange)
        startPeriodic(exchange.peers.statuses)
        for (peer, comparison) in comparisons {
            let reply = exchange.mailbox.incoming[Mailbox.Slot(kind: .reply, peer: peer)]
            for event in try comparison.step(reply, database, contents) {
                reportMissedChanges()
                handle(event, of: comparison, with: peer, exchange)
            }
        }
        if isEqualSoFar != nil { parkingNotice = RowCounts.parkingNotice(for: try database.parkedRows) }
        for slot in exchange.mailbox.outgoing.keys where slot.kind == .request && comparisons[slot.peer] == nil {
            exchange.mailbox.send(nil, as: .request, to: slot.peer)
        }
    }

    /// Ends the comparisons that do not advance, which also works while the node or the database is unavailable.
    func expire() {
        let now = Clocks.now
        if let time = requestTime, now - time > Self.timeout {
            requestTime = nil
            fail("nothing was compared, because the node or the database is unavailable")
        }
        for (peer, comparison) in comparisons where now - comparison.advanceTime > Self.timeout {
            comparisons[peer] = nil
            guard !comparison.isPeriodic else { continue }
            records[peer]?.isEqual = false
            let reason = comparison.hasReplied ? "the databases did not catch up with each other" : "it did not reply"
            fail("\(comparison.location) was not compared: \(reason) within \(Int(Self.timeout)) s")
        }
        responders = responders.filter { now - $0.value.activeTime < 10 * Self.timeout }
    }

    // MARK: - Starting

    private func startRequested(_ database: SharedDatabase, _ exchange: Exchange) throws {
        guard requestTime != nil, let time = exchange.connectionTime, Clocks.now - time > Self.startupTime else {
            return
        }
        contents.invalidate(isUnexplained: false)
        let tables = try contents.digests(database, isPeriodic: false)?.tables ?? []
        requestTime = nil
        lines.append(("this database has \(Self.summary(of: tables))", false))
        for changes in try database.waitingChanges where changes.isForSchema {
            let text: String = "remote changes are waiting for \(changes.reason)"
            if changes.count > 0 { fail(text) } else { lines.append((text, false)) }
        }
        if exchange.peers.statuses.isEmpty { fail("nothing was compared, because no other database is attached") }
        for (id, peer) in exchange.peers.statuses {
            if let reason = peer.incompatibility {
                fail("\(peer.location) was not compared: \(reason)")
            } else {
                lines.append(("comparing with \(peer.location)", false))
                comparisons[id] = Comparison(location: "\(peer.location)", isPeriodic: false, unrepairable: [])
            }
        }
    }

    private func startPeriodic(_ peers: [NodeID: PeerProgress]) {
        guard interval > 0, isEqualSoFar == nil else { return }
        let now = Clocks.now
        for (id, peer) in peers where peer.incompatibility == nil && comparisons[id] == nil {
            guard let time = dueTimes[id] else {
                dueTimes[id] = now + min(interval, 60) * .random(in: 1...1.5)
                continue
            }
            let completionTime = completionTimes[id] ?? -.infinity
            guard now >= time, changeTime > completionTime || now - completionTime > Self.idleInterval else { continue }
            comparisons[id] = Comparison(
                location: "\(peer.location)", isPeriodic: true, unrepairable: records[id]?.differentTables ?? [])
            postpone(id)
        }
    }

    /// Schedules the next periodic comparison; the jitter lets one of two peers start it for both.
    private func postpone(_ peer: NodeID) { dueTimes[peer] = Clocks.now + interval * .random(in: 1...1.25) }

    // MARK: - Messages

    private func respond(_ database: SharedDatabase, _ exchange: Exchange) throws {
        for slot in exchange.mailbox.outgoing.keys where slot.kind == .reply {
            guard exchange.mailbox.incoming[Mailbox.Slot(kind: .request, peer: slot.peer)] == nil else { continue }
            exchange.mailbox.send(nil, as: .reply, to: slot.peer)
            responders[slot.peer] = nil
        }
        for (slot, request) in exchange.mailbox.incoming where slot.kind == .request {
            let previous = exchange.mailbox.outgoing[Mailbox.Slot(kind: .reply, peer: slot.peer)]
            guard previous?.isReply(to: request) != true else { continue }
            let known = responders[slot.peer].flatMap { $0.session == request.session ? $0 : nil }
            let responder = known ?? ComparisonResponder(session: request.session)
            responders[slot.peer] = responder
            guard let body = try responder.reply(to: request.body, database, contents) else { continue }
            let reply = ComparisonMessage(session: request.session, step: request.step, body)
            exchange.mailbox.send(reply, as: .reply, to: slot.peer)
            if case .ahead(let progress) = body { exchange.sendLimit = progress[exchange.id] }
            if case .resent(let count, let keys) = body, count > 0, case .resend(let table, _) = request.body {
                let peer = exchange.peers.statuses[slot.peer].map { "\($0.location)" } ?? "\(slot.peer)"
                let rows = TableRepair.Resent(count: count, keys: keys).summary
                differingRows += count
                lines.append(("\(table) differs from that of \(peer): sent \(rows) again", true))
            }
            if responder.isEqual == true {
                complete(
                    slot.peer,
                    VerificationRecord(equalTime: Clocks.unixTime, isEqual: true, equalTables: responder.comparedTables)
                )
            } else if responder.isEqual == false {
                records[slot.peer]?.isEqual = false
            }
        }
    }

    private func handle(_ event: Comparison.Event, of comparison: Comparison, with peer: NodeID, _ exchange: Exchange) {
        switch event {
        case .send(let request):
            exchange.mailbox.send(request, as: .request, to: peer)
            // The peer can reply only while it has no later batch, so hold those of a busy application back briefly.
            if case .compare(let progress, _, _, _) = request.body { exchange.sendLimit = progress[exchange.id] }
            if case .encode(let table, 0, _) = request.body {
                lines.append(("looking for the rows of \(table) that differ in \(comparison.location)", false))
            }
        case .repaired(let repair):
            guard repair.local.count + repair.remote.count > 0 else { return }
            differingRows += repair.local.count + repair.remote.count
            let rows = "merging \(repair.local.summary) from here and \(repair.remote.summary) from there"
            lines.append(("\(repair.table) differs from that of \(comparison.location): \(rows)", true))
        case .finished(let outcome):
            comparisons[peer] = nil
            report(outcome, of: comparison, previous: records[peer]?.differentTables ?? [])
            let isEqual = outcome.different.isEmpty && outcome.uncompared.isEmpty && !outcome.equal.isEmpty
            let equalTime = isEqual ? Clocks.unixTime : records[peer]?.equalTime
            let record = VerificationRecord(
                equalTime: equalTime, differentTables: outcome.different, uncomparedTables: outcome.uncompared,
                isEqual: isEqual, equalTables: Set(outcome.equal.map { $0.table }))
            complete(peer, record)
        }
    }

    private func complete(_ peer: NodeID, _ record: VerificationRecord) {
        (records[peer], completionTimes[peer]) = (record, Clocks.now)
        postpone(peer)
    }

    // MARK: - Reporting

    private func report(_ outcome: Comparison.Outcome, of comparison: Comparison, previous: [String]) {
        let peer = comparison.location
        for table in outcome.different {
            let advice = "compare the column types, indexes, constraints and merge rules of the two"
            fail("\(table) still differs from that of \(peer): \(advice)", isLogged: !previous.contains(table))
        }
        for table in outcome.otherColumns { fail("\(table) was not compared: it has other columns in \(peer)") }
        for table in outcome.unshared {
            fail("\(table) was not compared: \(peer) does not share it, or has another name for it")
        }
        for table in outcome.unreadable { fail("\(table) was not compared: it is paused or cannot be read here") }
        if outcome.equal.isEmpty, outcome.different.isEmpty { return fail("no table was compared with \(peer)") }
        guard !outcome.equal.isEmpty else { return }
        let names = outcome.equal.map { $0.table }.joined(separator: ", ")
        lines.append(("equal in \(peer): \(Self.summary(of: outcome.equal)) (\(names))", false))
    }

    private func reportMissedChanges() {
        let count = exchange(&contents.unreportedChanges, with: 0)
        guard count > 0 else { return }
        lines.append(("sending changes of \(Console.count(count, "row")) that no trigger had recorded", true))
    }

    private func fail(_ text: String, isLogged: Bool = false) {
        lines.append((text, isLogged))
        if isEqualSoFar != nil { isEqualSoFar = false }
    }

    private static func summary(of tables: [TableDigest]) -> String {
        let rows = tables.reduce(0) { $0 + $1.rowCount }
        return "\(Console.count(tables.count, "table")) with \(Console.count(rows, "row"))"
    }
}
