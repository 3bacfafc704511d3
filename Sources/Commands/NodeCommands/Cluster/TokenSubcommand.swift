import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh token`: issues a token with which a new node can join a running cluster.
enum TokenSubcommand {
    static let definition = Subcommand(
        name: "token",
        group: .cluster,
        summary: "print a token that lets a new node join a running mesh",
        operands: "FOLDER",
        options: [
            Option(name: "--life", value: "D", summary: "the token's lifetime (default: 1h)"),
            Option(name: "--reusable", value: nil, summary: "let any number of nodes join with this token"),
        ],
        details: """
            Prints the address and the token for "mesh join". The new node joins through the node in FOLDER, which
            must be running by then. The token admits one node, unless it is --reusable. Keep it secret: every
            member trusts the node that presents it.
            With the setting "admins", only those nodes issue tokens, and the output passes the setting on.
            It also passes on "max-peers".
            """,
        exitStatuses: [
            .success: "the token was printed",
            .usage: "invalid arguments, the folder contains no node with a fixed port, or it may not admit nodes",
        ],
        examples: [("mesh join d $(mesh token a)", "a fourth node, on the same machine")],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            guard arguments.operands.count == 1 else { throw UsageError("\"mesh token\" needs one folder") }
            let folder = NodeFolder(arguments.operands[0])
            let identity = try folder.identity()
            let settings = try NodeSettings(folder, arguments)
            guard !settings.consensus.isBFT else {
                throw UsageError(
                    "\(folder.path): in a cluster with Byzantine consensus, no single node can admit a member",
                    hint: "see \"mesh voters --help\"")
            }
            guard settings.isOpen else {
                throw UsageError(
                    "\(folder.path): this node may not admit members: introductions are off",
                    hint: "add the new node's key to \"peers\" in the settings of every node")
            }
            guard settings.admins.isEmpty || settings.admins.contains(identity.publicKey) else {
                let admins = try Trust.remainingAdmins(
                    among: settings.admins, in: folder.trustPath, of: identity.publicKey)
                throw UsageError(
                    "\(folder.path): this node may not admit members: it is not one of the admins",
                    hint: admins.isEmpty
                        ? "all of them are revoked; set \"admins \(identity.publicKey)\" in the settings of every "
                            + "node, and restart those"
                        : "use \(admins.map(\.id.description).joined(separator: " or "))")
            }
            let address = settings.contact
            guard address.port != 0 else {
                throw UsageError(
                    "\(folder.path): the port of this node is unknown", hint: "set \"listen\" to a fixed port")
            }
            let lifetime = try OptionValueParser.interval(arguments.value("--life") ?? "1h")
            let token = JoinToken(
                by: identity, for: lifetime, at: SystemClock.now.wall, isReusable: arguments.has("--reusable"))
            let admins = settings.admins.map(\.description).joined(separator: ",")
            // A node without a maximum would link with every member of an overlay.
            let limit = settings.overlay.maxPeers.map { " --max-peers \($0)" } ?? ""
            Terminal.print("\(address) \(token)" + (admins.isEmpty ? "" : " --admins \(admins)") + limit)
            return .success
        })
}
