import MeshCore

extension NodeSetting {
    /// The settings that apply to every channel of the node.
    static let channels: [NodeSetting] = [
        NodeSetting(
            name: "channel-fanout", value: "N",
            summary: "the number of members to which an edit is pushed (default: 3)",
            apply: { $0.channels.fanout = try OptionValueParser.count($1, of: "channel-fanout") }),
        NodeSetting(
            name: "channel-interval", value: "D",
            summary: "the time between a channel's anti-entropy rounds (default: 1s)",
            apply: { $0.channels.interval = try OptionValueParser.interval($1) }),
        NodeSetting(
            name: "channel-acknowledgement", value: "D",
            summary: "the delay before a channel acknowledges edits (default: 50ms)",
            apply: { $0.channels.acknowledgementDelay = try OptionValueParser.interval($1) }),
        NodeSetting(
            name: "channel-presence", value: "D",
            summary: "the time between presence heartbeats, the same on all nodes (default: 3s)",
            apply: { $0.channels.presenceInterval = try OptionValueParser.interval($1) }),
        NodeSetting(
            name: "channel-member-timeout", value: "D",
            summary: "how long an unresponsive member delays compaction (default: 24h)",
            apply: { $0.channels.memberTimeout = try OptionValueParser.interval($1) }),
        NodeSetting(
            name: "channel-compaction", value: "BYTES|off",
            summary: "the uncompacted size at which a channel compacts (default: 65536)",
            apply: {
                $0.channels.compactionThreshold =
                    $1 == "off" ? 0 : try OptionValueParser.count($1, of: "channel-compaction")
            }),
        NodeSetting(
            name: "channel-message-limit", value: "BYTES",
            summary: "the size limit of a channel's messages, the same on all nodes (default: 32768)",
            apply: { $0.channels.maxMessageBytes = try OptionValueParser.count($1, of: "channel-message-limit") }),
        NodeSetting(
            name: "channel-waiting", value: "N",
            summary: "the limit on waiting batches per author, the same on all nodes (default: 16384)",
            apply: { $0.channels.maxWaiting = try OptionValueParser.count($1, of: "channel-waiting") }),
    ]
}
