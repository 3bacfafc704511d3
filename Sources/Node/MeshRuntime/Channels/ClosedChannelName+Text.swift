package import MeshCore

/// The text forms of a closed channel's name.
extension ClosedChannelName {
    /// The maximum size of a qualified name, 129 bytes.
    static let qualifiedLimit: Int = Channel.Address.qualifiedLimit

    /// The creator's key in hexadecimal, a slash and the short name.
    package var qualified: Bytes { Bytes(Array("\(Bytes(creator.bytes).hexadecimalDigits)/".utf8) + shortName.slice) }

    /// The option of `mesh channel` that selects this channel on the node with a key.
    package func option(on own: PublicKey?) -> String { "--creator \(creator == own ? "self" : "\(creator.id)")" }

    /// Whether the name of an open channel is the short name, or looks like an attempt to qualify it.
    func resembles(_ name: Bytes) -> Bool {
        guard name.slice.suffix(shortName.count).elementsEqual(shortName.slice) else { return false }
        let prefix = name.slice.dropLast(shortName.count)
        return ["", "self/", "\(creator.id)/", "\(creator)/"].contains { prefix.elementsEqual($0.utf8) }
    }
}

extension ClosedChannelName: CustomStringConvertible {
    package var description: String { "closed channel \"\(shortName)\" of \(creator.id)" }
}

extension Channel.Node {
    /// Creates the machine of an open or a closed channel, without data.
    ///
    /// - Parameter key: The node's key. A closed channel gives a node without one no role.
    init(hosting closed: ClosedChannelName?, on id: NodeID, key: PublicKey?, settings: Channel.Settings) {
        self.init(
            hostingChannelOf: closed.map { Channel.Identity($0.creator) }, on: id, key: key?.bytes, settings: settings,
            random: Random(seed: .random(in: 0 ... .max)))
    }

    /// Returns for each entry some bytes that start with its author's key, if that is known.
    ///
    /// A checkpoint discards the signatures, but keeps the keys.
    func authorKeys(of entries: [Channel.Log.Entry]) -> [Bytes?] {
        zip(entries, signatures(of: entries)).map { $1 ?? key(of: $0.author) }
    }
}
