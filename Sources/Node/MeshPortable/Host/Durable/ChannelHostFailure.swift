package import MeshCore

/// The error of a ``ChannelRequest``, in the platform's own type.
package protocol ChannelHostFailure: Error, CustomStringConvertible {
    associatedtype FileFailure: ChannelFileFailure

    static var notRunning: Self { get }
    static var outcomeUnknown: Self { get }
    static var tooLarge: Self { get }
    static func configuration(_ text: String) -> Self
    static func accessDenied(_ text: String) -> Self
    static func channelLeft(_ text: String) -> Self
    static func creatorOmitted(_ text: String) -> Self
    static func channelNotCreated(_ text: String) -> Self
    static func storage(_ failure: FileFailure) -> Self
    /// Whether the request certainly had no effect.
    var isDefinite: Bool { get }
}

/// The explanations that several refusals and warnings share.
package enum ChannelRefusalText {
    package static var erasureWithoutCreator: String {
        "copy the contents to a new channel and delete this one, since only its creator makes its checkpoints"
    }

    static var conflictRemedy: String {
        "on the side that has lost data, usually the checkpoint author, save any new edits with \"mesh backup\" and "
            + "then run \"mesh channel delete\" and \"mesh channel join\""
    }

    package static func unknownChannel(_ name: Bytes) -> String {
        "no node is known to have a channel \"\(name)\"; check the name, and that its members are connected"
    }

    package static func conflictingCheckpoint(of channel: Bytes) -> String {
        "channel \(channel) does not sync, because a peer's checkpoint lacks part of this node's; " + conflictRemedy
    }
}

extension ChannelHostFailure {
    package static var invalidChannelName: Self {
        .configuration("a channel name must be 1 to \(Channel.Address.nameLimit) bytes long")
    }

    package static var noKeyForClosedChannels: Self {
        .configuration(
            "closed channels need nodes with keys; create the node with a TCP transport, or with an identity")
    }

    static func left(channel: Bytes) -> Self {
        .channelLeft("this node has left channel \(channel); to return, edit it or use \"mesh channel join\"")
    }

    static func omittedCreator(of name: Bytes, options: String) -> Self {
        .creatorOmitted(
            "\"\(name)\" alone names an open channel, which every node can read; "
                + "for the closed one, name its creator: \(options); "
                + "for the open one, first run \"mesh channel join --open\"")
    }

    package static func closedElsewhere(_ name: Bytes) -> Self {
        .creatorOmitted(
            "nothing was done: another node has a closed channel \"\(name)\", which needs --creator and a role; to "
                + "create an open channel of that name, run \"mesh channel join FOLDER \(name) --open\" first")
    }

    private static func forbidden(_ text: String) -> Self { .accessDenied("access denied: " + text) }

    static func notMember(of channel: ClosedChannelName) -> Self {
        forbidden(
            "this node is not a member of the \(channel), or no connected member has told it so; "
                + "the creator can add its key with \"mesh channel add\"")
    }

    static func removed(from channel: ClosedChannelName) -> Self {
        forbidden("this node was removed from the \(channel); \"mesh channel delete\" discards its old copy")
    }

    static func notWriter(of channel: ClosedChannelName) -> Self {
        forbidden("this node may only read the \(channel); the creator can make it a writer")
    }

    package static func notCreator(of channel: ClosedChannelName) -> Self {
        forbidden(
            "only the creator can change the members of the \(channel); "
                + "if it is gone, \"mesh channel add --key\" adds members with its key")
    }

    static func demotion(in channel: ClosedChannelName) -> Self {
        forbidden(
            "only the creator's node can take a right in the \(channel) away; "
                + "to exclude a node, revoke its key with \"mesh keys --revoke\"")
    }

    static func restored(_ channel: ClosedChannelName) -> Self {
        forbidden("the \(channel) was restored from a backup and is read-only; copy its contents to a new channel")
    }

    static func unconfirmed(_ channel: ClosedChannelName) -> Self {
        .configuration(
            "this node may have lost removals of members of the \(channel), "
                + "so it makes no edits until it has reached the creator")
    }

    static func notCreated(_ channel: ClosedChannelName) -> Self {
        .channelNotCreated(
            "this node has no closed channel \"\(channel.shortName)\" of its own; "
                + "if it has lost its log, start another member; otherwise create it with \"mesh channel create\"")
    }
}
