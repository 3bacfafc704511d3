package import MeshCore

/// The text forms of a closed channel's name.
extension ClosedChannelName {
    /// The maximum size of a qualified name, 129 bytes.
    static let qualifiedLimit: Int = Channel.Address.qualifiedLimit

    /// The creator's key in hexadecimal, a slash and the short name.
    package var qualified: Bytes { Bytes(Array("\(Bytes(creator.bytes).hexadecimalDigits)/".utf8) + shortName.slice) }
}

extension Channel.Node {
    /// Creates the machine of an open or a closed channel, without data.
    ///
    /// - Parameter key: The node's key. A closed channel gives a node without one no role.
    package init(hosting closed: ClosedChannelName?, on id: NodeID, key: PublicKey?, settings: Channel.Settings) {
        self.init(
            hostingChannelOf: closed.map { Channel.Identity($0.creator) }, on: id, key: key?.bytes, settings: settings,
            random: Random(seed: .random(in: 0 ... .max)))
    }

    /// Returns for each entry some bytes that start with its author's key, if that is known.
    ///
    /// A checkpoint discards the signatures, but keeps the keys.
    package func authorKeys(of entries: [Channel.Log.Entry]) -> [Bytes?] {
        zip(entries, signatures(of: entries)).map { $1 ?? key(of: $0.author) }
    }
}
