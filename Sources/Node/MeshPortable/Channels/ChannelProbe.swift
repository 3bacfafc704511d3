package import MeshCore

/// A question whether a peer has certain batches of a channel, or the answer to it.
///
/// Anti-entropy is silent when two replicas are equal, so only a probe can confirm that on demand. Nodes that do not
/// know probes ignore them.
package struct ChannelProbe: Sendable {
    /// The first bytes: a tag that is no version of ``ChannelEnvelope``, and the version of this format.
    private static let prefix: [UInt8] = [UInt8(ascii: "P"), 1]

    package enum Kind: UInt8, Sendable {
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

    package let channel: Bytes
    /// Pairs an answer with its question.
    package let ticket: UInt64
    package let kind: Kind
    /// The sender's latest batches, which imply all its others.
    package var heads: [Channel.BatchReference] = []
    /// The number of the sender's checkpoint, or in a question the least that the peer must have; 0 for none.
    package var checkpoint: UInt64 = 0
    /// Whether the sender of a question syncs or leaves, and so relies on the peer to keep the batches.
    package var isUrgent: Bool = false
    /// The hash of the sender's roster if the channel is closed; heads are comparable only under the same roster.
    package var roster: Channel.BatchHash?

    package init(
        channel: Bytes, ticket: UInt64, kind: Kind, heads: [Channel.BatchReference] = [], checkpoint: UInt64 = 0,
        isUrgent: Bool = false, roster: Channel.BatchHash? = nil
    ) {
        (self.channel, self.ticket, self.kind, self.heads) = (channel, ticket, kind, heads)
        (self.checkpoint, self.isUrgent, self.roster) = (checkpoint, isUrgent, roster)
    }

    package static func isProbe(_ content: [UInt8]) -> Bool { content.starts(with: prefix) }

    package static func decoded(_ content: [UInt8]) -> ChannelProbe? {
        guard isProbe(content) else { return nil }
        var reader = WireReader(Array(content.dropFirst(prefix.count)))
        guard let channel = try? reader.bytes(limit: Channel.Address.qualifiedLimit),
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
    package func needsProgress(before answer: Kind) -> Bool { isUrgent && answer != .lacksBatches }

    /// Returns an answer to this question that reveals nothing about a replica.
    package func answer(_ kind: Kind) -> ChannelProbe { ChannelProbe(channel: channel, ticket: ticket, kind: kind) }

    /// Returns a member's answer to this question, which must not be sent before the member's batches are durable.
    package func answer(from machine: Channel.Node, roster: Channel.BatchHash?) -> ChannelProbe {
        let hasAll = heads.allSatisfy { machine.contains(reference: $0) } && machine.checkpointNumber >= checkpoint
        return ChannelProbe(
            channel: channel, ticket: ticket, kind: hasAll ? .hasBatches : .lacksBatches, heads: machine.heads,
            checkpoint: machine.checkpointNumber, roster: roster)
    }

    /// Returns what the receiver's machine must take from the sender to exchange rosters; `nil` if they are equal.
    package func greeting(differingFrom own: Channel.BatchHash?) -> Channel.Message? {
        guard let roster, roster != own else { return nil }
        return .roster(roster, [])
    }

    package func envelope(to peer: NodeID) -> ChannelEnvelope { ChannelEnvelope(content, peer) }

    /// The encoding.
    package var content: [UInt8] {
        var writer = WireWriter(appendingTo: Self.prefix)
        writer.bytes(channel)
        writer.number(ticket)
        writer.byte(kind.rawValue)
        heads.encode(into: &writer)
        writer.number(checkpoint)
        writer.flag(isUrgent)
        roster?.encode(into: &writer)
        return writer.take()
    }
}
