import MeshCore
import MeshTables

/// Keeps databases out that an earlier release has put into the ``SyncChannel`` only because of their file's name.
///
/// The keys of another database are held back until it is known to be related, so a *stranger* is no peer: nothing of
/// it is merged, waited for or deleted.  A database stays admitted.
struct Admission {
    private var admitted: Set<NodeID> = []
    /// The current keys and values of the other databases.
    private var held: [NodeID: [String: String]] = [:]
    /// The locations of the active strangers, as of the last review.
    private(set) var strangers: [String] = []

    static func notice(of location: String) -> String {
        "\(location) has the same name, but is not known to be the same database, so nothing is exchanged with it; "
            + "upgrade it, and give it this --name if it is, or else another"
    }

    var isHolding: Bool { !held.isEmpty }

    /// Holds a key back, or returns false if its database is admitted.
    mutating func hold(_ key: String, _ value: String, of author: NodeID) -> Bool {
        guard !admitted.contains(author) else { return false }
        held[author, default: [:]][key] = value.isEmpty ? nil : value
        if held[author]?.isEmpty == true { held[author] = nil }
        return true
    }

    /// Admits the databases that are related to this one, and returns their keys, each status before the others.
    ///
    /// - Parameter own: The current status of this database, whose author ID is `id`.
    mutating func review(own: PeerProgress, id: NodeID, at now: UInt64) -> [(key: String, value: String)] {
        var released: [(key: String, value: String)] = []
        strangers = []
        for (author, values) in held.sorted(by: { $0.key < $1.key }) {
            let text = values["\(author.rawValue)"]
            let status: PeerProgress? = text.flatMap { Base64Codec.decode($0) }
            // The batches of a build whose status is unreadable cannot be merged either, and `Peers` reports it.
            let isUnreadable = text != nil && status == nil
            let isKnown = own.progress[author] > .zero || status.map { Self.areRelated(own, id, $0) } == true
            if isUnreadable || isKnown {
                admitted.insert(author)
                held[author] = nil
                released += values.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
            } else if let status, status.origin != own.origin, status.time &+ Peers.timeout > now {
                strangers.append("\(status.location)")
            }
        }
        return released
    }

    /// Two databases are related if they share a change, or the other was given the name too.
    private static func areRelated(_ own: PeerProgress, _ id: NodeID, _ other: PeerProgress) -> Bool {
        if other.progress[id] > .zero || own.progress.intersection(with: other.progress) != SyncProgress() {
            return true
        }
        return other.hasChosenName
    }

    /// Forgets the held keys after a reconnect, which delivers all current ones again.
    mutating func reset() { held = [:] }
}
