import MeshCore

/// The other databases of a ``Board``, and the keys that they have left there.
struct Others {
    /// A database that is away for longer no longer keeps the others from forgetting; 7 days, in seconds.
    private static let patience: UInt64 = 7 * 86_400

    /// Those that count: no former names of this file, and none that are away for too long.
    private(set) var cards: [NodeID: Card] = [:]
    /// The time of each one's last sign of life, and the time on that card.
    private var signs: [NodeID: (time: UInt64, written: UInt64)] = [:]
    private var keys: [NodeID: Set<String>] = [:]
    /// Those of a newer build, whose keys stay.
    private var unreadable: Set<NodeID> = []

    /// Notes a card; an empty text stands for a deleted one.
    mutating func note(card text: String, of author: NodeID, at now: UInt64) {
        let card: Card? = Text.decode(text)
        cards[author] = card
        if card == nil, !text.isEmpty { unreadable.insert(author) } else { unreadable.remove(author) }
        guard let card, card.time != signs[author]?.written else { return }
        // The clock of a database matters only until it was seen to write.
        signs[author] = (signs[author] == nil ? min(card.time, now) : now, card.time)
    }

    mutating func note(_ key: String, of author: NodeID, isThere: Bool) {
        if isThere { keys[author, default: []].insert(key) } else { keys[author]?.remove(key) }
    }

    /// Drops the cards that do not count.
    mutating func review(home: Bytes, at now: UInt64) {
        cards = cards.filter { $0.value.home != home && signs[$0.key, default: (0, 0)].time + Self.patience > now }
    }

    /// The keys of databases that do not count.
    var leftovers: [String] {
        keys.filter { cards[$0.key] == nil && !unreadable.contains($0.key) }.flatMap { $0.value }.sorted()
    }

    /// Every present key comes again.
    mutating func forgetKeys() { (cards, keys) = ([:], [:]) }
}
