import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh sync`: waits until a node has caught up.
enum SyncSubcommand {
    static let definition = Subcommand(
        name: "sync",
        group: .cluster,
        summary: "wait until a running node has caught up, and report what it has",
        operands: "FOLDER",
        options: [
            Option(name: "--peer", value: "NODE", summary: "the id or folder of one peer (default: all peers)"),
            Option(name: "--without", value: "NODE,...", summary: "stop waiting for these members and their data"),
        ],
        details: """
            Returns when the node has applied every previously committed entry of the replicated log, and its gossip
            state and channels match those of its connected peers. The exchange starts at once. A channel that is
            damaged or unwritable is a failure, and damage that the node has repaired is reported once.
            A connected member whose log has diverged is a failure too, and so is one that does not answer, or holds
            data that the node has yet to fetch. A member that is down only causes a warning, unless the node has lost
            its disk. It then is not ready until that member answers, is removed, or is named in --without.
            """,
        exitStatuses: [
            .success: "the node is up to date",
            .failure:
                "a channel is or was damaged, a peer's log has diverged, or a peer did not match within \"patience\"",
            .usage: "invalid arguments, the node is not running, or its log has diverged or has no majority",
        ],
        examples: [("mesh sync c", "before you stop another node"), ("mesh sync c --peer n7", "with one peer")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        guard arguments.operands.count == 1 else { throw UsageError("\"mesh sync\" needs one folder") }
        let folder = NodeFolder(arguments.operands[0])
        var parameters: [String] = try arguments.value("--peer").map { ["peer=\(try NodeID(operand: $0))"] } ?? []
        if let names = arguments.value("--without")?.split(separator: ",", omittingEmptySubsequences: false) {
            let nodes: [String] = try names.map { "\(try NodeID(operand: String($0)))" }
            parameters.append("without=" + nodes.joined(separator: ","))
        }
        let query: String = parameters.isEmpty ? "" : "?" + parameters.joined(separator: "&")
        var client = try await folder.connect()
        let answer = try client.request("POST", "/sync" + query)
        guard answer.status == 200 else {
            #if MUTANTS
            if RuntimeMutant.excuseUnannounced.isEnabled { throw UsageError(ControlClient.reason(answer)) }
            #endif
            // The node stops waiting before it syncs, because it may have no leader otherwise.
            if [503, 504].contains(answer.status), let names = arguments.value("--without") {
                Terminal.error("mesh: warning: \(folder.path) no longer waits for \(names), although the sync fails")
            }
            throw UsageError(ControlClient.reason(answer))
        }
        let report = try JSON(parsing: answer.body)
        let isSettled = report["settled"]?.bool == true
        let peers = report["peers"]?.strings ?? report["peer"]?.string.map { [$0] } ?? []
        func count(_ value: JSON?) -> String { value?.literal ?? "0" }
        Terminal.print(
            """
            \(folder.path): has the log up to entry \(count(report["applied"])) (\(count(report["new"])) new), \
            \(count(report["keys"]?["store"])) keys of the store and \(count(report["keys"]?["state"])) of the \
            gossip state
            """)
        if let nodes = report["separateLogs"]?.strings, !nodes.isEmpty {
            Terminal.error("mesh: warning: \(SeparateLogMonitor.warning(about: nodes))")
        }
        if let nodes = report["unheard"]?.strings, !nodes.isEmpty {
            let names: String = nodes.joined(separator: ", ")
            Terminal.error("mesh: warning: no answer from \(names), which may hold data that this node lacks")
        }
        let dataProblems = ["logProblems", "stateProblems"].flatMap { report[$0]?.strings ?? [] }
        for problem in dataProblems { Terminal.error("mesh: \(Mesh.Problem.escaped(problem))") }
        if !isSettled {
            Terminal.error(
                "mesh: the gossip state has not matched a peer's: that does not answer, or it keeps changing")
        }
        for peer in peers { Terminal.print("\(peer) has the same gossip state") }
        guard let channels = report["channels"]?.int else {
            let problems = report["channelProblems"]?.strings ?? ["the channels have not matched any member's"]
            for problem in problems { Terminal.error("mesh: \(problem)") }
            return .failure
        }
        let matched = report["channelsMatched"]?.int ?? channels
        if matched > 0 { Terminal.print("another member has the same channels: \(matched)") }
        if matched < channels {
            Terminal.print("channels that are paused or have no other member online: \(channels - matched)")
        }
        return isSettled && dataProblems.isEmpty ? .success : .failure
    }
}
