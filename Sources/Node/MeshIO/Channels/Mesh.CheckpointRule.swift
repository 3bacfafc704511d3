public import MeshCore

extension Mesh {
    /// Turns on checkpoints for some channels, and names the node that is trusted to make them.
    ///
    /// All members of a channel need the same rule for it; see ``SharedChannel/checkpoint()``.
    public struct CheckpointRule: Hashable, Sendable {
        /// The name of a channel, or a prefix of names followed by `*`.
        ///
        /// It names open channels if the rule has an ``author``, and closed ones if not. `*` alone, and a name that
        /// starts with a creator's key in hexadecimal and a slash, apply to closed channels in both cases.
        public var channels: Bytes
        /// The key of the checkpoint author; `nil` stands for the creator of a closed channel.
        ///
        /// Only its creator makes the checkpoints of a closed channel, so a rule with another key does not apply to it.
        public var author: PublicKey?

        /// Creates a rule, by default for all channels.
        public init(channels: Bytes = "*", author: PublicKey?) {
            self.channels = channels
            self.author = author
        }

        /// Returns the checkpoint author of a channel, or `nil` if the rule does not apply to it.
        fileprivate func author(of address: Channel.Address) -> PublicKey? {
            let isPrefix = channels.slice.last == UInt8(ascii: "*")
            let pattern = isPrefix ? channels.slice.dropLast() : channels.slice
            let isQualified = pattern.count > Channel.Address.nameLimit
            let name = (isQualified ? address.qualifiedName : address.name).slice
            guard isPrefix ? name.starts(with: pattern) : name.elementsEqual(pattern) else { return nil }
            guard let creator = address.creatorKey.flatMap({ PublicKey($0.storage) }) else { return author }
            return author == nil || author == creator && (isQualified || pattern.isEmpty) ? creator : nil
        }
    }
}

extension Mesh.Configuration {
    /// Returns the key that the first applicable rule names as the checkpoint author of a channel.
    func checkpointKey(of channel: Bytes) -> PublicKey? {
        guard !checkpoints.isEmpty, let address = Channel.Address(qualifiedName: channel) else { return nil }
        return checkpoints.lazy.compactMap { $0.author(of: address) }.first
    }

    /// Returns the settings of one channel.
    func settings(ofChannel name: Bytes) -> Channel.Settings {
        var settings = channels
        settings.checkpointAuthor = checkpointKey(of: name)?.id ?? channels.checkpointAuthor
        // These channels carry changes of tables that are deleted once delivered, so their history is of no use.
        // Every member would download each checkpoint, so channels with those keep the delay.
        if name.hasPrefix("tables/"), settings.checkpointAuthor == nil,
            settings.compactionDelay == Channel.Settings().compactionDelay
        {
            settings.compactionDelay = .seconds(15)
        }
        return settings
    }
}

extension Mesh.Configuration {
    /// Whether this node may have to make the checkpoints of channels that it has not joined yet.
    var isCheckpointAuthor: Bool {
        channels.checkpointAuthor == node.id || checkpoints.contains { $0.author?.id == node.id }
    }
}
