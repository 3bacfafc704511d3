import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh voters`: shows the voters of a cluster with Byzantine consensus, and approves changes to them.
enum VotersSubcommand {
    static let definition = Subcommand(
        name: "voters",
        group: .cluster,
        summary: "list the voters of a cluster with Byzantine consensus, or approve a change",
        operands: "FOLDER...",
        options: [
            Option(name: "--add", value: "KEY", summary: "approve a new voter"),
            Option(name: "--remove", value: "NODE", summary: "approve the removal of a voter"),
            Option(name: "--withdraw", value: nil, summary: "withdraw the node's approval"),
            Option(name: "--invite", value: nil, summary: "print the options of \"mesh init\" for a new node"),
        ],
        details: """
            A change takes effect once a quorum of the voters, such as three of four, has approved exactly the same
            one. Each FOLDER is a running voter that approves; its approval replaces its earlier one. Start a new node
            before you approve it. The key of a removed node is revoked, and only the store is handed over.
            A node refuses to approve new voters of which too few are running for a quorum.
            """,
        exitStatuses: [
            .success: "the voters were listed, or the approval was recorded",
            .usage: "invalid arguments, the change is impossible, no quorum is running, or the cluster runs Raft",
        ],
        examples: [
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
        guard [!query.isEmpty, arguments.has("--withdraw"), arguments.has("--invite")].count(where: { $0 }) <= 1 else {
            throw UsageError("--withdraw and --invite take no other option")
        }
        let approves = !query.isEmpty || arguments.has("--withdraw")
        guard approves ? !folders.isEmpty : folders.count == 1 else {
            throw UsageError("\"mesh voters\" needs one folder", hint: "write \"mesh voters a\"")
        }
        guard approves else { return try await list(folders[0], arguments) }
        for folder in folders {
            var client = try await folder.connect()
            try client.requireCheckedParameters()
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

    private static func list(_ folder: NodeFolder, _ arguments: Arguments) async throws -> ExitStatus {
        var client = try await folder.connect()
        let answer = try JSON(parsing: client.expect("GET", "/voters"))
        let settings = try NodeSettings(folder, arguments)
        let key = try folder.publicKey()
        let own = Contact(key: key, address: settings.contact.port == 0 ? nil : settings.contact)
        let rows = (answer["voters"]?.array ?? []).map { voter in
            let id = StatusTable.cell(voter["id"])
            return [id, id == "\(key.id)" ? "\(own)" : StatusTable.cell(voter["contact"])]
        }
        if arguments.has("--invite") {
            let founders = settings.voters.map(\.description).joined(separator: ",")
            let peers = rows.map { $0[1] }.joined(separator: ",")
            Terminal.print("--consensus bft --founders \(founders) --peers \(peers)")
        } else {
            TextPrinter.table(["node", "contact"], rows)
            let (epoch, quorum) = (StatusTable.cell(answer["epoch"]), StatusTable.cell(answer["quorum"]))
            Terminal.print("epoch \(epoch); a quorum is \(quorum) of \(rows.count)")
        }
        return .success
    }
}
