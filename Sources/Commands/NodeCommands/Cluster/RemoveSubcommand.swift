import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh remove`: removes a lost node from its cluster.
enum RemoveSubcommand {
    static let definition = Subcommand(
        name: "remove",
        group: .cluster,
        summary: "remove a lost node from its mesh",
        operands: "FOLDER NODE",
        options: [],
        details: """
            The running node in FOLDER removes NODE from the voters of the replicated log and revokes its key. This
            needs a running majority both before and after the removal.
            "mesh peers" shows the node ids. If NODE is still running or comes back, it exits with an error; to
            reuse the machine, run "mesh join" with a new folder. To remove a running node, use "mesh leave".
            With the setting "admins" or "introductions off", FOLDER must be one of the admins.
            """,
        exitStatuses: [
            .success: "NODE was removed",
            .failure: "NODE was not a member; its key is revoked anyway",
            .usage: "invalid arguments, the node is not running, or the request failed",
        ],
        examples: [("mesh remove a n13875499029064017598", "after the loss of its machine")],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            guard arguments.operands.count == 2, let node = NodeID(text: arguments.operands[1]) else {
                throw UsageError(
                    "\"mesh remove\" needs the folder of a running node, and the node to remove",
                    hint: "\"mesh status FOLDER --json\" lists the members, such as n7")
            }
            let folder = NodeFolder(arguments.operands[0])
            var client = try await folder.connect()
            let answer = try client.expect("DELETE", ControlClient.path("members", Bytes("\(node)")))
            try warnOfLostData(in: answer, of: node, through: folder)
            guard try JSON(parsing: answer)["removed"]?.bool == true else {
                Terminal.error("mesh: \(node) is not a member of the group")
                return .failure
            }
            return .success
        })

    /// Warns of the data that, according to the answer to a removal or a revocation, only that node may have had.
    static func warnOfLostData(in answer: [UInt8], of node: NodeID, through folder: NodeFolder) throws {
        let json = try JSON(parsing: answer)
        let losses = json["losses"]?.strings ?? []
        for loss in losses { Terminal.error("mesh: warning: \(node): \(Mesh.Problem.escaped(loss))") }
        let wasMember: Bool = json["removed"]?.bool != false || json["wasMember"]?.bool == true
        if wasMember, json["losses"]?.array == nil {
            for service in ServiceLog.all(in: folder.logPath) {
                Terminal.error("mesh: warning: \(service.loss(without: "\(node)"))")
            }
        }
        let names = (json["lostChannels"]?.array ?? []).map(ChannelSubcommand.line)
        let count = json["unknownClosedChannels"]?.int ?? 0
        let incomplete = (json["incompleteChannels"]?.array ?? []).map(ChannelSubcommand.line)
        let isUnasked = json["answered"]?.bool != true && wasMember
        let hasWithdrawnEdits = json["withdrawnEdits"]?.bool == true
        guard !(losses + names + incomplete).isEmpty || count > 0 || isUnasked || hasWithdrawnEdits else { return }
        if isUnasked {
            Terminal.error(
                "mesh: warning: \(node) could not be asked what it alone holds (it is down, unreachable or too old); "
                    + "gossip writes, channels and edits that it has not reported may be only in its folder")
        }
        if hasWithdrawnEdits {
            Terminal.error("mesh: warning: \(node) may have the only copy of its withdrawn edits in a closed channel")
        }
        if !incomplete.isEmpty {
            Terminal.error(
                "mesh: warning: \(node) had edits that no connected node has confirmed, which are lost unless another "
                    + "member has them, in these channels: \(incomplete.joined(separator: ", "))")
        }
        if !names.isEmpty {
            Terminal.error("mesh: warning: only \(node) had these channels: \(names.joined(separator: ", "))")
        }
        if count > 0 {
            Terminal.error(
                "mesh: warning: \(node) had \(count) closed channel\(count == 1 ? "" : "s") of which this node is not "
                    + "a member, and no connected node has confirmed a copy; check \"mesh channel list\" on the "
                    + "other nodes"
            )
        }
        Terminal.error("if its folder still exists, keep it; \(Mesh.Problem.offlineBackupAdvice)")
    }
}
