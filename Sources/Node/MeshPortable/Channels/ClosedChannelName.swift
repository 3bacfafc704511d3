package import MeshCore

/// The two parts of a closed channel's name.
///
/// Tables, envelopes, signatures and URLs use the qualified name, which is longer than that of any open channel.
package struct ClosedChannelName: Hashable, Sendable {
    package let creator: PublicKey
    package let shortName: Bytes

    /// An invalid size of the name is reported when the channel is used.
    package init(_ shortName: Bytes, creator: PublicKey) { (self.shortName, self.creator) = (shortName, creator) }

    /// Returns `nil` for the name of an open channel, and for an invalid name.
    package init?(qualified name: Bytes) {
        guard name.count > Channel.Address.nameLimit, let address = Channel.Address(qualifiedName: name),
            let creator = address.creatorKey.flatMap({ PublicKey($0.storage) })
        else { return nil }
        self.init(address.name, creator: creator)
    }

    /// Whether a name is that of an open channel, or the qualified name of a closed one.
    package static func isOpenOrQualified(_ name: Bytes) -> Bool {
        (1...Channel.Address.nameLimit).contains(name.count) || ClosedChannelName(qualified: name) != nil
    }
}

extension ClosedChannelName: CustomStringConvertible {
    package var description: String { "closed channel \"\(shortName)\" of \(creator.id)" }

    /// The option of `mesh channel` that selects this channel on the node with a key.
    package func option(on own: PublicKey?) -> String { "--creator \(creator == own ? "self" : "\(creator.id)")" }

    /// Whether the name of an open channel is the short name, or looks like an attempt to qualify it.
    func resembles(_ name: Bytes) -> Bool {
        guard name.slice.suffix(shortName.count).elementsEqual(shortName.slice) else { return false }
        let prefix = name.slice.dropLast(shortName.count)
        return ["", "self/", "\(creator.id)/", "\(creator)/"].contains { prefix.elementsEqual($0.utf8) }
    }
}
