import FoundationEssentials
import MeshCore
import MeshFollowers
import SQLitePages

/// The report of `--status` and `--metrics` for a database with one writer.
struct ReplicaStatus {
    private struct Peer {
        let node: NodeID
        let location: Location
        let isWriter: Bool
        let isReachable: Bool
        /// The seconds by which it is behind this writer, if that is known.
        let lag: Int?
    }

    private var name: String
    /// `nil` if the file has no role yet.
    private let record: RoleRecord?
    private var location: Location = Location()
    private var hasWriter: Bool
    /// The copies with changes that the writer may lack.
    private let keptCopies: [String]
    /// The seconds since a follower was last known to have had the writer's contents.
    private let age: Int?
    /// Whether an attachment is running; only it knows the remaining fields.
    private var isAttached: Bool = false
    private var error: String?
    private var peers: [Peer] = []
    private var foreign: [NodeID] = []

    init(_ role: RoleFile?, path: String) {
        (name, record, hasWriter) = (role?.name ?? "", role?.record, role?.record.isWriter == true)
        let url: URL = URL(fileURLWithPath: path)
        let folder: String = url.deletingLastPathComponent().path
        let files: [String] = ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()
        let prefix: String = url.lastPathComponent + SQLiteStore.copySuffix
        keptCopies = files.filter { $0.hasPrefix(prefix) && Int($0.dropFirst(prefix.count)) != nil }
        let time: UInt64? = hasWriter || record?.hasContents != true ? nil : LockFile.syncTime(of: path)
        age = time.map { max(0, Int(Clocks.unixTime) - Int(clamping: $0)) }
    }

    init(enrolling name: String, path: String, because reason: String) {
        self.init(nil, path: path)
        (self.name, isAttached, error) = (name, true, reason)
    }

    init(_ replica: Replica<SQLiteStore>, name: String, path: String, error: String?, at now: Instant) {
        self.init(RoleFile(name: name, record: replica.record), path: path)
        func seconds(_ interval: Interval) -> Int { Int(interval.nanoseconds / 1_000_000_000) }
        (isAttached, self.error, location) = (true, error, replica.location)
        hasWriter = hasWriter || replica.members.contains { replica.isWriting($0, at: now) }
        foreign = replica.peers.values.filter { replica.isForeign($0) && replica.isReachable($0, at: now) }.map(\.node)
        peers = replica.members.map { peer in
            Peer(
                node: peer.node, location: peer.location, isWriter: replica.isWriter(peer),
                isReachable: replica.isReachable(peer, at: now),
                lag: replica.record.isWriter ? replica.lag(of: peer, at: now).map(seconds) : nil)
        }
    }

    static func keptNotice(for name: String) -> String {
        "\(name) has contents that the writer may lack; take what you need from it, and then delete it"
    }

    static func foreignNotice(on node: NodeID) -> String {
        "\(node) has another database of this name, with which nothing is shared; to join the two, run --detach for "
            + "one of them, and attach it again"
    }

    private var isWriter: Bool { record?.isWriter == true }
    private var writer: Location? { isWriter ? location : peers.first(where: \.isWriter)?.location }

    func lines(_ format: AttachmentStatus.Format) -> [String] {
        switch format {
        case .text: text.map(Console.escaped)
        case .json: [json.description]
        case .metrics: metrics
        }
    }

    private var text: [String] {
        guard let record else { return [error ?? "not attached"] }
        var lines: [String] = ["\(isWriter ? "the writer" : "a follower") of \(name), in term \(record.term.number)"]
        if !isAttached { lines.append("no attachment is running") }
        if let error { lines.append(error) }
        if let text = writer?.text { lines.append("the writer is \(text)") }
        if isAttached, !hasWriter { lines.append("no writer can be reached; start it, or use \"--take-over --force\"") }
        if !isWriter {
            lines.append(
                age.map { "had the writer's contents \($0) s ago" }
                    ?? (record.hasContents
                        ? "has not heard from the writer yet" : "has yet to get the writer's contents"))
        }
        for peer in peers {
            let lag: String? = peer.lag.map { $0 == 0 ? "up to date" : "\($0) s behind" }
            let parts: [String?] = [peer.isWriter ? "writer" : "follower", peer.isReachable ? nil : "unreachable", lag]
            lines.append("\(peer.location.text ?? "\(peer.node)"): \(parts.compactMap { $0 }.joined(separator: ", "))")
        }
        return lines + foreign.map(Self.foreignNotice) + keptCopies.map(Self.keptNotice)
    }

    private var json: JSON {
        let peers: [JSON] = peers.map { peer in
            [
                "node": .text("\(peer.node)"), "name": .text("\(peer.location.name)"),
                "address": .text("\(peer.location.address)"), "role": .text(peer.isWriter ? "writer" : "follower"),
                "reachable": .flag(peer.isReachable), "lag_seconds": peer.lag.map { .count($0) } ?? .null,
            ]
        }
        return [
            "format": .count(1), "attached": .flag(isAttached), "error": error.map { .text($0) } ?? .null,
            "name": .text(name), "role": .text(isWriter ? "writer" : "follower"),
            "term": .number(record?.term.number ?? 0),
            "writer": writer.map { ["name": .text("\($0.name)"), "address": .text("\($0.address)")] } ?? .null,
            "has_writer": .flag(hasWriter), "age_seconds": age.map { .count($0) } ?? .null, "peers": .list(peers),
            "other_databases": .texts(foreign.map { "\($0)" }), "kept_copies": .texts(keptCopies),
        ]
    }

    private var metrics: [String] {
        let gauges: [(name: String, help: String, value: Int?)] = [
            ("up", "Whether an attachment is running without an error.", isAttached && error == nil ? 1 : 0),
            ("is_writer", "Whether this is the one writer.", isWriter ? 1 : 0),
            ("has_writer", "Whether this is the writer, or reaches it.", hasWriter ? 1 : 0),
            ("age_seconds", "The time since this follower has had the writer's contents.", age),
            ("kept_copies", "Copies with contents that the writer may lack.", keptCopies.count),
        ]
        return gauges.flatMap { name, help, value in
            ["# HELP mesh_attach_\(name) \(help)", "# TYPE mesh_attach_\(name) gauge"]
                + (value.map { ["mesh_attach_\(name) \($0)"] } ?? [])
        }
    }
}

extension Location {
    /// `nil` if it is unknown.
    var text: String? { name.isEmpty ? nil : "\(name)" + (address.isEmpty ? "" : " at \(address)") }
}
