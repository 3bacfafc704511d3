import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh recover`: the last resort for a group that has permanently lost a majority of its voters.
enum RecoverSubcommand {
    static let definition = Subcommand(
        name: "recover",
        group: .cluster,
        summary: "make one node the only voter after the permanent loss of a majority",
        operands: "FOLDER...",
        options: [
            Option(name: "--accept-loss", value: nil, summary: "perform the recovery; without it nothing changes")
        ],
        details: """
            Without a majority of its voters, the replicated log cannot make progress. Restart them if you can,
            because then nothing is lost. Only if their disks are permanently gone, stop the survivors and compare
            their logs with "mesh recover FOLDER...". Then recover the one with the most up-to-date log.
            That node becomes the only voter, with the entries in its own log. Writes that were acknowledged without
            it are lost. The keys of all other members are revoked, so none of them can come back; other survivors
            must join with a new folder ("mesh token", "mesh join").
            The comparison also lists the channel edits, gossip writes, DHT records and vault objects that the
            recovered node would lack, and the vault objects that it cannot decrypt.
            A voter whose log was emptied or rolled back does not count toward the majority until a leader has
            repaired it. If it was the only voter, recovering it lets it continue with what it has. A node with an
            empty log cannot be recovered if it knows other nodes.
            """,
        exitStatuses: [
            .success: "the logs were compared, or the node was recovered",
            .usage:
                "invalid arguments, the node is running, empty or already the only voter, or another voter responds",
        ],
        examples: [
            ("mesh recover a b", "compare the logs of the survivors"),
            ("mesh recover b --accept-loss", "continue with b as the only voter"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        let folders = arguments.operands.map { NodeFolder($0) }
        let accepts = arguments.has("--accept-loss")
        guard !folders.isEmpty, !accepts || folders.count == 1 else {
            throw UsageError(
                accepts ? "only one node can be recovered" : "\"mesh recover\" needs a folder",
                hint: "write \"mesh recover a\"\(accepts ? " --accept-loss" : "")")
        }
        if accepts { return try recover(folders[0], arguments) }
        var rows: [[String]] = []
        var logEnds: [(term: Raft.Term, index: Raft.LogIndex, name: String)] = []
        var members: Set<NodeID> = []
        var sources: [StoppedNode] = []
        for folder in folders {
            let recovery = try open(folder, arguments)
            let status = recovery.status
            members.formUnion(status.configuration.members.map(\.id))
            sources.append(recovery.source)
            sources[sources.count - 1].name = folder.path
            rows.append([
                folder.path, "\(status.id)", "\(status.configuration.voters.count)", "\(status.lastTerm)",
                "\(status.lastIndex)",
            ])
            logEnds.append((status.lastTerm, status.lastIndex, folder.path))
        }
        TextPrinter.table(["folder", "node", "voters", "last term", "last entry"], rows)
        guard let best = logEnds.max(by: { ($0.term, $0.index) < ($1.term, $1.index) }) else { return .success }
        guard best.index > .zero else {
            Terminal.print("No log has an entry. Nothing has changed.")
            return .success
        }
        let index = folders.firstIndex { $0.path == best.name } ?? 0
        if DiscardedDataWarning.print(for: sources[index], in: folders[index], survivors: sources) {
            Terminal.error(
                """
                to keep a survivor's data, run the survivors and "mesh channel join \(best.name) CHANNEL", or \
                "mesh channel add" on the creator of a closed channel
                channels and gossip sync without a majority; then stop the nodes, and compare again
                """)
        }
        DiscardedDataWarning.printDependencies(
            of: sources[index], in: folders[index], members: members.sorted(), survivors: sources)
        Terminal.print(
            """
            \(folders.count > 1 ? "\(best.name) has the most up-to-date log. " : "")Nothing has changed.
            If the other voters are permanently lost: mesh recover \(best.name) --accept-loss
            """)
        return .success
    }

    private static func open(_ folder: NodeFolder, _ arguments: Arguments) throws -> QuorumLossRecovery {
        let identity = try folder.identity()
        let settings = try NodeSettings(folder, arguments)
        do { return try QuorumLossRecovery(settings.configuration(identity, folder), identity) } catch {
            throw UsageError("\(error)")
        }
    }

    private static func recover(_ folder: NodeFolder, _ arguments: Arguments) throws -> ExitStatus {
        let settings = try NodeSettings(folder, arguments)
        var recovery = try open(folder, arguments)
        let others = recovery.otherVoters
        guard !others.isEmpty || recovery.status.isAmnesiac || recovery.status.lastIndex == .zero else {
            throw UsageError("\(folder.path): is already the only voter of its group", hint: "run it")
        }
        let status = recovery.status
        do { try recovery.forceSingleVoter(trustFile: folder.trustPath, settings.voters + settings.peers) } catch {
            throw UsageError("\(folder.path): \(error)")
        }
        if DiscardedDataWarning.print(for: recovery.source, in: folder) {
            Terminal.error("keep the folder of each of those nodes; \(Mesh.Problem.offlineBackupAdvice)")
        }
        let members = status.configuration.members.map(\.id)
        DiscardedDataWarning.printDependencies(of: recovery.source, in: folder, members: members)
        if !others.isEmpty, !settings.isOpen || !settings.admins.isEmpty,
            !settings.admins.contains(where: { $0.id == status.id })
        {
            Terminal.error(
                """
                mesh: warning: this node is not one of the admins, so the other voters do not stop when it refuses \
                them; never start them again, because they accept writes until they reach this node
                to admit new nodes, name this node's key in the setting "admins"
                """)
        }
        let gone = others.map(\.description).joined(separator: ", ")
        let loss =
            others.isEmpty
            ? "Writes that were only in the lost part of its log are gone."
            : "Writes that the others acknowledged without it are lost. \(gone) cannot come back."
        Terminal.print(
            """
            \(folder.path): \(status.id) is the only voter now, with everything up to entry \(status.lastIndex) of \
            term \(status.lastTerm)
            \(loss)
            Run "mesh node run \(folder.path)", and let new nodes join: mesh join NEW $(mesh token \(folder.path))
            """)
        return .success
    }
}
