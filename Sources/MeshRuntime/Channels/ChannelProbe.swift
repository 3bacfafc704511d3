import MeshCore

/// A question whether a peer has certain batches of a channel, or the answer to it.
///
/// Anti-entropy is silent when two replicas are equal, so only a probe can confirm that on demand. Nodes that do not
/// know probes ignore them.
struct ChannelProbe {
    /// The first bytes: a tag that is no version of ``ChannelEnvelope``, and the version of this format.
    private static let prefix: [UInt8] = [UInt8(ascii: "P"), 1]

    enum Kind: UInt8 {
        case question
        /// The sender is not a member of the channel.
        case absent
        /// The sender is a member, but the channel is paused, has failed, or is being left.
        case unavailable
        case lacksBatches
        /// The sender has durably stored all batches of the question.
        case hasBatches
        /// No answer: the sender rejects the receiver's checkpoint, which lacks part of its own.
        case conflict
    }

    let channel: Bytes
    /// Pairs an answer with its question.
    let ticket: UInt64
    let kind: Kind
    /// The sender's latest batches, which imply all its others.
    var heads: [Channel.BatchReference] = []
    /// The number of the sender's checkpoint, or in a question the least that the peer must have; 0 for none.
    var checkpoint: UInt64 = 0
    /// Whether the sender of a question syncs or leaves, and so relies on the peer to keep the batches.
    var isUrgent: Bool = false
    /// The hash of the sender's roster if the channel is closed; heads are comparable only under the same roster.
    var roster: Channel.BatchHash?

    static func isProbe(_ content: [UInt8]) -> Bool { content.starts(with: prefix) }

    static func decoded(_ content: [UInt8]) -> ChannelProbe? {
        guard isProbe(content) else { return nil }
        var reader = WireReader(Array(content.dropFirst(prefix.count)))
        guard let channel = try? reader.bytes(limit: ClosedChannelName.qualifiedLimit),
            let ticket = try? reader.number(), let kind = try? Kind(rawValue: reader.byte()),
            let heads = try? [Channel.BatchReference](from: &reader), let checkpoint = try? reader.number(),
            let isUrgent = try? reader.flag()
        else { return nil }
        let roster = channel.count > Channel.Address.nameLimit ? try? Channel.BatchHash(from: &reader) : nil
        return ChannelProbe(
            channel: channel, ticket: ticket, kind: kind, heads: heads, checkpoint: checkpoint, isUrgent: isUrgent,
            roster: roster)
    }

    /// Whether the peer's marks of progress must be durable before it gives an answer to this question.
    func needsProgress(before answer: Kind) -> Bool { isUrgent && answer != .lacksBatches }

    func envelope(to peer: NodeID) -> ChannelEnvelope {
        var writer = WireWriter(appendingTo: Self.prefix)
        writer.bytes(channel)
        writer.number(ticket)
        writer.byte(kind.rawValue)
        heads.encode(into: &writer)
        writer.number(checkpoint)
        writer.flag(isUrgent)
        roster?.encode(into: &writer)
        return ChannelEnvelope(writer.take(), peer)
    }
}
