import MeshCore
import MeshRuntime

/// `mesh leave`: makes a running node leave its cluster permanently.
enum LeaveSubcommand {
    static let definition = Subcommand(
        name: "leave",
        group: .cluster,
        summary: "make a running node leave its mesh permanently",
        operands: "FOLDER",
        options: [
            Option(name: "--force", value: nil, summary: "even if some of its data is damaged or on no other node")
        ],
        details: """
            The node gives up its vote in the replicated log, notifies its peers and exits. No member trusts its key
            again. To stop a node temporarily, terminate its process instead.
            The node refuses to leave, and keeps running, unless a majority of the remaining voters is up. Otherwise
            they could not commit anything, not even the admission of another node.
            It also refuses unless other nodes confirm that they have stored its gossip state, its channels, its DHT
            values and its vault objects, and while one of its channels is damaged or its log has diverged. It must own
            no private vault object.
            With --force it still hands over what it can, and prints what it leaves behind; the other nodes then warn.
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
            let unchecked = try client.checksParameters() ? [] : try heldData(&client)
            let answer = try client.expect("POST", arguments.has("--force") ? "/leave?force" : "/leave")
            let warnings = try JSON(parsing: answer)["warnings"]?.strings ?? []
            for warning in warnings { Terminal.error("mesh: warning: \(Mesh.Problem.escaped(warning))") }
            if !warnings.isEmpty {
                Terminal.error("keep the node's folder; \(OfflineBackup.advice)")
            }
            guard !unchecked.isEmpty else { return .success }
            let names = unchecked.prefix(10) + (unchecked.count > 10 ? ["..."] : [])
            Terminal.error(
                "mesh: warning: this node is too old to hand over its data (\(names.joined(separator: ", "))); "
                    + "some writes may be only in its folder, so keep that; \"mesh backup --offline\" saves them")
            return .success
        })

    /// Names the data of a node that needs no majority, and so may be on no other node.
    private static func heldData(_ client: inout ControlClient) throws -> [String] {
        let keyCount = try JSON(parsing: client.expect("GET", "/status"))["keys"]?["state"]?.int ?? 0
        return try (keyCount > 0 ? ["the gossip state"] : [])
            + ChannelResolver.channelNames(&client).map { "channel \($0)" }
    }
}
