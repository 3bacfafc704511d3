import MeshCore
import MeshTables

/// The report of `--status` and `--metrics`.
struct AttachmentStatus {
    /// The form of the report.
    enum Format: String {
        case text, json, metrics
    }

    /// Another database with the same name.
    struct Peer {
        let id: NodeID
        let location: String
        /// The number of batches that the peer has not acknowledged, and the age of the oldest in seconds.
        let batches: Int
        let lag: Int
        let incompatibility: String?
        /// The seconds by which its clock is ahead, if that is too much.
        let clockLead: UInt64?
        let verification: VerificationRecord
    }

    /// The version of the JSON form.
    private static let version: Int = 1

    private let tables: [String]
    private let waiting: [WaitingChanges]
    private let otherRules: [String]
    private let pause: String?
    private let counts: RowCounts
    /// Whether an attachment is running; only it knows the remaining fields.
    var isAttached: Bool = false
    var error: String?
    var peers: [Peer] = []
    /// The locations of the databases that have the same name, but are not known to be related.
    var strangers: [String] = []
    var missedChanges: Int = 0
    var differingRows: Int = 0

    init(_ database: SharedDatabase, _ counts: RowCounts) throws {
        self.tables = try database.sharedTables
        self.waiting = try database.waitingChanges
        self.otherRules = try database.columnsWithOtherRules
        self.counts = counts
        self.pause = try database.pauseReason
    }

    /// Returns the report for a database that cannot be read.
    static func lines(_ format: Format, failure: String) -> [String] {
        switch format {
        case .text: return [Console.escaped(failure)]
        case .json:
            let json: JSON = ["format": .count(version), "attached": .flag(true), "error": .text(failure)]
            return [json.description]
        case .metrics: return ["# \(Console.escaped(failure))", "# TYPE mesh_attach_up gauge", "mesh_attach_up 0"]
        }
    }

    /// Returns the lines of the report, with control characters escaped.
    func lines(_ format: Format) -> [String] {
        switch format {
        case .text: text.map { Console.escaped($0) }
        case .json: [json.description]
        case .metrics: metrics
        }
    }

    private var text: [String] {
        var lines = ["\(isAttached ? "attached" : "not attached through this node"): \(tables.joined(separator: ", "))"]
        if let text = pause.map({ "paused: \($0)" }) ?? error.map({ "error: \($0)" }) {
            lines += Console.lines(of: text)
        }
        if isAttached, peers.isEmpty { lines.append("no other database is attached") }
        for peer in peers {
            let batches = Console.count(peer.batches, "batch", plural: "batches")
            let lag = peer.batches == 0 ? "up to date" : "\(batches) unacknowledged, lag \(peer.lag) s"
            let age = peer.verification.equalTime.map { Int(Clocks.unixTime) - Int($0) }
            let verdict = age.map {
                peer.verification.isEqual ? "verified \($0) s ago" : "not verified, last found equal \($0) s ago"
            }
            lines.append("\(peer.location): \(lag), \(verdict ?? "not verified yet")")
            if let reason = peer.incompatibility { lines.append("  \(reason)") }
            if let lead = peer.clockLead { lines.append("  \(StatusLog.clockNotice(of: peer.location, lead: lead))") }
            lines += peer.verification.differentTables.map { "  \($0) differs, and cannot be repaired" }
            lines += peer.verification.uncomparedTables.map { "  \($0.name) was not compared: \($0.reason)" }
        }
        lines += strangers.map(Admission.notice)
        lines += waiting.map { "remote changes are waiting for \($0.reason)" }
        lines += otherRules.map { StatusLog.otherRuleNotice(for: $0) }
        lines.append(counts.summary)
        if let notice = counts.parkingNotice { lines.append(notice) }
        if isAttached {
            let (missed, differing) = (Console.count(missedChanges, "missed change"), differingRows)
            lines.append("found since the start: \(missed), \(Console.count(differing, "differing row"))")
        }
        return lines
    }

    private var json: JSON {
        let peers = peers.map { peer -> JSON in
            [
                "id": .text("\(peer.id)"), "location": .text(peer.location),
                "unacknowledged_batches": .count(peer.batches), "lag_seconds": .count(peer.lag),
                "incompatibility": peer.incompatibility.map { .text($0) } ?? .null,
                "clock_lead_seconds": .number(peer.clockLead ?? 0),
                "verified": .flag(peer.verification.isEqual),
                "verified_at": peer.verification.equalTime.map { .number($0) } ?? .null,
                "different_tables": .texts(peer.verification.differentTables),
                "uncompared_tables": .texts(peer.verification.uncomparedTables.map { $0.name }),
            ]
        }
        return [
            "format": .count(Self.version), "attached": .flag(isAttached), "error": error.map { .text($0) } ?? .null,
            "tables": .texts(tables), "peers": .list(peers),
            "waiting": .list(waiting.map { ["reason": .text($0.reason), "batches": .count($0.count)] }),
            "different_rules": .texts(otherRules), "unrelated": .texts(strangers),
            "paused": pause.map { .text($0) } ?? .null,
            "conflicts": .count(counts.conflicts), "parked_rows": .count(counts.parkedRows),
            "orphans": .count(counts.orphans), "missed_changes": .count(missedChanges),
            "differing_rows": .count(differingRows),
        ]
    }

    /// The report in the text format of Prometheus.
    private var metrics: [String] {
        func label(_ name: String, _ value: String) -> String {
            let escaped = Console.escaped(value).replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
            return "\(name)=\"\(escaped)\""
        }
        func family(_ name: String, _ help: String, _ samples: [(labels: String, value: Int)]) -> [String] {
            let (name, kind) = ("mesh_attach_\(name)", name.hasSuffix("_total") ? "counter" : "gauge")
            return ["# HELP \(name) \(help)", "# TYPE \(name) \(kind)"]
                + samples.map { "\(name)\($0.labels.isEmpty ? "" : "{\($0.labels)}") \($0.value)" }
        }
        func single(_ name: String, _ help: String, _ value: Int) -> [String] { family(name, help, [("", value)]) }
        func perPeer(_ name: String, _ help: String, _ value: (Peer) -> Int) -> [String] {
            family(
                name, help, peers.map { ("\(label("peer", "\($0.id)")),\(label("location", $0.location))", value($0)) })
        }
        let reasons = Set(waiting.map { $0.reason }).sorted().map { (label("reason", $0), 1) }
        let families: [[String]] = [
            single("up", "Whether an attachment is running without an error.", isAttached && error == nil ? 1 : 0),
            perPeer("lag_seconds", "The age of the oldest batch that a peer has not acknowledged.") { $0.lag },
            perPeer("unacknowledged_batches", "Batches that a peer has not acknowledged.") { $0.batches },
            perPeer("verified_timestamp_seconds", "When a peer's tables were last found equal, or 0.") {
                Int($0.verification.equalTime ?? 0)
            },
            perPeer("clock_lead_seconds", "How far a peer's clock is ahead, or 0 if by a minute at most.") {
                Int(clamping: $0.clockLead ?? 0)
            },
            perPeer("different_tables", "Tables that still differ after their repair.") {
                $0.verification.differentTables.count
            },
            perPeer("uncompared_tables", "Tables that the last comparison left out.") {
                $0.verification.uncomparedTables.count
            },
            single("different_rules", "Columns for which a peer has another merge rule.", otherRules.count),
            family("waiting", "1 for each reason for which remote changes are waiting.", reasons),
            single("conflicts", "Values that lost to a concurrent write.", counts.conflicts),
            single("paused", "Whether syncing is paused until the operator acts.", pause == nil ? 0 : 1),
            single("parked_rows", "Rows that are withheld from their table.", counts.parkedRows),
            single("orphans", "Rows whose foreign key refers to a missing row.", counts.orphans),
            single("missed_changes_total", "Changed rows that only a scan has found.", missedChanges),
            single("differing_rows_total", "Rows that were sent again because their table differed.", differingRows),
        ]
        return families.flatMap { $0 }
    }
}
