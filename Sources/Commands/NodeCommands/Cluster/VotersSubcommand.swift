import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh voters`: promotes the learners of Raft, and shows and changes the voters of Byzantine consensus.
enum VotersSubcommand {
    static let definition = Subcommand(
        name: "voters",
        group: .cluster,
        summary: "promote a learner, or list and change the voters of Byzantine consensus",
        operands: "FOLDER...",
        options: [
            Option(name: "--promote", value: "NODE", summary: "Raft: make a learner a voter"),
            Option(name: "--count", value: "N", summary: "Raft: promote learners whenever fewer than N nodes vote"),
            Option(name: "--add", value: "KEY", summary: "approve a new voter"),
            Option(name: "--remove", value: "NODE", summary: "approve the removal of a voter"),
            Option(name: "--force", value: nil, summary: "with --remove: approve even if data would be lost"),
            Option(name: "--withdraw", value: nil, summary: "withdraw the node's approval"),
            Option(name: "--invite", value: nil, summary: "print the options of \"mesh init\" for a new node"),
        ],
        details: """
            With Raft, the leader promotes a learner when a voter leaves or is removed. --count sets the number of
            voters that it restores, and demotes none. --promote needs a learner that runs and has caught up.
            With Byzantine consensus, a change takes effect once a quorum of the voters, such as three of four, has
            approved exactly the same one. Each FOLDER is a running voter that approves; its approval replaces its
            earlier one. Start a new node before you approve it. The key of a removed node is revoked, and only the
            store is handed over, so --remove refuses if that node has the only copy of other data.
            A node refuses to approve new voters of which too few are running for a quorum.
            """,
        exitStatuses: [
            .success: "the voters were listed or changed, or the approval was recorded",
            .usage: "invalid arguments, the change is impossible or would lose data, or no quorum is running",
        ],
        examples: [
            ("mesh voters a --promote n7", "give a learner a vote"),
            ("mesh init e $(mesh voters a --invite)", "create a fifth node"),
            ("mesh voters a b c --add $(mesh keys e) --remove n7", "replace n7 by it"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let folders = arguments.operands.map { NodeFolder($0) }
        let query = ["add", "remove"].compactMap { name in
            arguments.value("--\(name)").map { "\(name)=\(ControlClient.encoded(Bytes($0)))" }
        }
        let modes = ["--withdraw", "--invite", "--promote", "--count"].count { arguments.has($0) }
        guard modes + (query.isEmpty ? 0 : 1) <= 1 else {
            throw UsageError("--withdraw, --invite, --promote and --count take no other option")
        }
        guard arguments.has("--remove") || !arguments.has("--force") else { throw UsageError("--force needs --remove") }
        let approves = !query.isEmpty || arguments.has("--withdraw")
        guard approves ? !folders.isEmpty : folders.count == 1 else {
            throw UsageError("\"mesh voters\" needs one folder", hint: "write \"mesh voters a\"")
        }
        if let node = arguments.value("--promote") { return try await promote(node, through: folders[0]) }
        if let count = arguments.value("--count") { return try await choose(count, through: folders[0]) }
        guard approves else { return try await list(folders[0], arguments) }
        if let node = arguments.value("--remove").flatMap({ NodeID(text: $0) }) {
            try await checkLosses(of: node, through: folders[0], isForced: arguments.has("--force"))
        }
        for folder in folders {
            var client = try await folder.connect()
            let path = query.isEmpty ? "/voters" : "/voters?" + query.joined(separator: "&")
            func epoch() throws -> String {
                StatusTable.cell(try JSON(parsing: client.expect("GET", "/voters"))["epoch"])
            }
            let before = try epoch()
            let isChanged = try JSON(parsing: client.expect("POST", path))["changed"]?.bool == true
            var outcome = isChanged ? "the change is decided" : "approved; the change waits for a quorum"
            if isChanged, try epoch() == before {
                outcome = "these are the voters already; to change an address, edit the settings of each node"
            }
            Terminal.print("\(folder.path): \(query.isEmpty ? "withdrawn" : outcome)")
            // The remaining nodes may include the removed one, which could not answer.
            if isChanged, !query.isEmpty { break }
        }
        return .success
    }

    private static func promote(_ text: String, through folder: NodeFolder) async throws -> ExitStatus {
        guard let node = NodeID(text: text) else {
            throw UsageError("--promote needs a node", hint: "\"mesh status FOLDER --json\" lists the ids, such as n7")
        }
        var client = try await folder.connect()
        let isPromoted = try JSON(parsing: client.expect("PUT", "/voters/\(node)"))["promoted"]?.bool == true
        Terminal.print(isPromoted ? "\(node) is a voter" : "\(node) is a voter already")
        return .success
    }

    private static func choose(_ text: String, through folder: NodeFolder) async throws -> ExitStatus {
        let count = try OptionValueParser.count(text, of: "--count")
        var client = try await folder.connect()
        _ = try client.expect("PUT", "/voters?count=\(count)")
        Terminal.print("the leader promotes learners whenever fewer than \(count) nodes vote")
        return .success
    }

    /// Throws if the removal of a voter would lose data, unless it is forced.
    private static func checkLosses(of node: NodeID, through folder: NodeFolder, isForced: Bool) async throws {
        #if MUTANTS
        if RuntimeMutant.voterRemovalUnchecked.isEnabled { return }
        #endif
        var client = try await folder.connect()
        let voters = try JSON(parsing: client.expect("GET", "/voters"))["voters"]?.array ?? []
        guard voters.contains(where: { $0["id"]?.string == "\(node)" }) else { return }
        let answer = try client.request("GET", "/members/\(node)/losses")
        guard answer.status == 200 else {
            let text = "\(folder.path) cannot tell what only \(node) holds"
            guard isForced else {
                throw UsageError("\(text): \(ControlClient.reason(answer))", hint: "to approve anyway, add --force")
            }
            let reason = ControlClient.reason(answer)
            return Terminal.error("mesh: warning: \(text): \(reason); keep the folder of \(node)")
        }
        let losses = try JSON(parsing: answer.body)
        let warnings = losses["warnings"]?.strings ?? []
        guard warnings.isEmpty || isForced else {
            throw UsageError(
                "nothing was approved, because removing \(node) would lose data: " + warnings.joined(separator: "; "),
                hint: "copy that data to another node, such as with \"mesh channel join\", or add --force")
        }
        for warning in warnings { Terminal.error("mesh: warning: \(warning)") }
        if losses["answered"]?.bool != true {
            Terminal.error("mesh: warning: \(node) could not be asked what it alone holds; keep its folder")
        }
    }

    private static func list(_ folder: NodeFolder, _ arguments: Arguments) async throws -> ExitStatus {
        var client = try await folder.connect()
        let answer = try JSON(parsing: client.expect("GET", "/voters"))
        let settings = try NodeSettings(folder, arguments)
        let key = try folder.publicKey()
        let own = Contact(key: key, address: settings.contact.port == 0 ? nil : settings.contact)
        let configured = (settings.peers + settings.voters).filter { $0.address != nil }
        let rows = (answer["voters"]?.array ?? []).map { voter in
            let id = StatusTable.cell(voter["id"])
            // The node goes on using the address that a moved voter had at its own start.
            let contact = ([own] + configured).first { id == "\($0.key.id)" }
            return [id, contact?.description ?? StatusTable.cell(voter["contact"])]
        }
        if arguments.has("--invite") {
            let founders = settings.voters.map(\.description).joined(separator: ",")
            let peers = rows.map { $0[1] }.joined(separator: ",")
            let signing: String = BFTFolder.signsGossip(in: folder.logPath) ? " --signed-gossip on" : ""
            Terminal.print("--consensus bft --founders \(founders) --peers \(peers)\(signing)")
        } else {
            TextPrinter.table(["node", "contact"], rows)
            let (epoch, quorum) = (StatusTable.cell(answer["epoch"]), StatusTable.cell(answer["quorum"]))
            Terminal.print("epoch \(epoch); a quorum is \(quorum) of \(rows.count)")
        }
        return .success
    }
}
