import MeshCore
import MeshRuntime

/// `mesh leave`: makes a running node leave its cluster permanently.
enum LeaveSubcommand {
    static let definition = Subcommand(
        name: "leave",
        group: .cluster,
        summary: "make a running node leave its mesh permanently",
        operands: "FOLDER",
        options: [Option(name: "--force", value: nil, summary: "even if no other node has all of its channels")],
        details: """
            The node gives up its vote in the replicated log, notifies its peers and exits. No member trusts its key
            again. To stop a node temporarily, terminate its process instead.
            The node refuses to leave, and keeps running, unless a majority of the remaining voters is up. Otherwise
            they could not commit anything, not even the admission of another node.
            It also refuses until, for each of its channels, another member has confirmed that it has every edit.
            """,
        exitStatuses: [
            .success: "the node is leaving",
            .usage: "invalid arguments, the node is not running, or it refused to leave",
        ],
        examples: [("mesh leave c", "the node in folder c")],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            guard arguments.operands.count == 1 else { throw UsageError("\"mesh leave\" needs one folder") }
            var client = try await NodeFolder(arguments.operands[0]).connect()
            let unchecked = try client.checksParameters() ? [] : try ChannelResolver.channelNames(&client)
            _ = try client.expect("POST", arguments.has("--force") ? "/leave?force" : "/leave")
            guard !unchecked.isEmpty else { return .success }
            let names = unchecked.prefix(10).map(\.description) + (unchecked.count > 10 ? ["..."] : [])
            Terminal.error(
                "mesh: warning: this node is too old to hand over its channels (\(names.joined(separator: ", "))); "
                    + "some edits may be only in its folder, so keep that or save it with \"mesh backup --offline\"")
            return .success
        })
}
