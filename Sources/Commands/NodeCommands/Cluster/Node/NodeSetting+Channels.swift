import MeshCore
import MeshRuntime
import SimulationCommands

extension NodeSetting {
    /// The settings that apply to every channel of the node.
    static let channels: [NodeSetting] = [
        NodeSetting(
            name: "channel-copies", value: "N",
            summary: "the number of nodes that store an open channel, the same on all nodes (default: 3)",
            apply: { $0.channelCopies = try OptionValueParser.count($1, of: "channel-copies") }),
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
            name: "channel-compaction-delay", value: "D",
            summary: "the time after which a channel below that size compacts (default: 10m)",
            apply: { $0.channels.compactionDelay = try OptionValueParser.interval($1) }),
        NodeSetting(
            name: "channel-checkpoints", value: "[CHANNEL=]KEY,...",
            summary: "the node whose checkpoints erase a channel's history, the same on all nodes (default: off)",
            apply: { $0.checkpoints = try checkpointRules($1) }),
        NodeSetting(
            name: "channel-message-limit", value: "BYTES",
            summary: "the size limit of a channel's messages, the same on all nodes (default: 32768)",
            apply: { $0.channels.maxMessageBytes = try OptionValueParser.count($1, of: "channel-message-limit") }),
        NodeSetting(
            name: "channel-waiting", value: "N",
            summary: "the limit on waiting batches per author, the same on all nodes (default: 16384)",
            apply: { $0.channels.maxWaiting = try OptionValueParser.count($1, of: "channel-waiting") }),
    ]

    /// Parses `channel-checkpoints`, in which the word `creator` may stand in place of a key.
    private static func checkpointRules(_ text: String) throws -> [Mesh.CheckpointRule] {
        guard text != "off" else { return [] }
        let hint = "write KEY for all channels, CHANNEL=KEY, PREFIX*=KEY, \"creator\" for closed channels, or \"off\""
        return try text.split(separator: ",", omittingEmptySubsequences: false).map { rule in
            let separator = rule.lastIndex(of: "=")
            let channels = separator.map { String(rule[..<$0]) } ?? "*"
            let author = separator.map { rule[$0...].dropFirst() } ?? rule
            guard channels.hasSuffix("*") || Channel.Address(qualifiedName: Bytes(channels)) != nil,
                channels.first != " ", !channels.dropLast().contains("*")
            else { throw UsageError("\"\(channels)\" is neither a channel nor a prefix followed by *", hint: hint) }
            do {
                let key = author == "creator" ? nil : try Contact(author).key
                return Mesh.CheckpointRule(channels: Bytes(channels), author: key)
            } catch {
                throw UsageError("\(error)", hint: hint)
            }
        }
    }
}
