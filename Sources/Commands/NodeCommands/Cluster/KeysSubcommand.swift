import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh keys`: shows a node's public key, or trusts and revokes keys.
enum KeysSubcommand {
    static let definition = Subcommand(
        name: "keys",
        group: .cluster,
        summary: "show the public key of a node, change which keys it trusts, or protect its private key",
        operands: "FOLDER...",
        options: [
            Option(name: "--trust", value: "KEY[@HOST:PORT]", summary: "trust this key from now on"),
            Option(name: "--revoke", value: "KEY", summary: "never trust this key again, on this node and all members"),
            Option(name: "--force", value: nil, summary: "--revoke: even if no majority would be left"),
        ] + storageOptions,
        details: """
            The folder's "key" file holds the private key, and its "trusted" file lists the trusted keys. --trust
            and --revoke need a running node. A revoked node also loses its vote in the replicated log, so --revoke
            refuses unless a majority of the remaining voters is up. The setting "admins" limits both options to
            certain nodes. Trust does not merge two clusters: each keeps its own replicated log, DHT and vault.
            --revoke warns of channel edits that no other node has confirmed, but does not wait for them.
            A passphrase comes from the terminal, from MESH_PASSPHRASE, or from the file in MESH_PASSPHRASE_FILE. To
            change one without a terminal, also set MESH_NEW_PASSPHRASE or MESH_NEW_PASSPHRASE_FILE.
            """,
        exitStatuses: [
            .success: "the key was printed, trusted, revoked or stored",
            .failure: "nothing changed: the key is already revoked, or belongs to the node itself",
            .usage: "invalid arguments, the node is not running, or the request was refused or failed",
        ],
        examples: [
            ("mesh keys a", "KEY@HOST:PORT, for the settings of another node"),
            ("mesh keys a --revoke KEY", "after its machine was stolen"),
            ("mesh keys a --protect", "set or change the passphrase of the private key"),
        ],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            let folders = arguments.operands.map { NodeFolder($0) }
            guard !folders.isEmpty else {
                throw UsageError("\"mesh keys\" needs a folder", hint: "write \"mesh keys a\" for the node in folder a")
            }
            guard arguments.has("--revoke") || !arguments.has("--force") else {
                throw UsageError("--force applies only to --revoke")
            }
            if storageOptions.contains(where: { arguments.has($0.name) }) {
                return try changeStorage(folders, arguments)
            }
            if arguments.has("--trust") || arguments.has("--revoke") { return try await change(folders, arguments) }
            for folder in folders {
                let key = try folder.publicKey()
                let settings = try NodeSettings(folder, arguments)
                let address = settings.listen.port == 0 ? nil : settings.contact
                Terminal.print("\(Contact(key: key, address: address))")
            }
            return .success
        })

    /// Changes the trusted keys of running nodes.
    private static func change(_ folders: [NodeFolder], _ arguments: Arguments) async throws -> ExitStatus {
        var isDone = true
        for folder in folders {
            var client = try await folder.connect()
            for (method, option) in [("PUT", "--trust"), ("DELETE", "--revoke")] {
                guard let text = arguments.value(option) else { continue }
                let query = method == "DELETE" && arguments.has("--force") ? "?force" : ""
                let answer = try client.expect(method, ControlClient.path("trust", Bytes(text)) + query)
                let node = try Contact(text).key.id
                if try JSON(parsing: answer)["changed"]?.bool == false {
                    Terminal.error(
                        "mesh: \(folder.path): no change: the key is already revoked, or belongs to this node")
                    isDone = false
                } else if method == "DELETE" {
                    try RemoveSubcommand.warnOfLostData(in: answer, of: node, through: folder)
                    try warnIfStillVoter(of: node, &client)
                } else {
                    try await warnIfSeparateLog(of: node, &client)
                }
            }
        }
        return isDone ? .success : .failure
    }

    /// Waits briefly for a link with a newly trusted node, and says if trust does not give the two a common log.
    private static func warnIfSeparateLog(of node: NodeID, _ client: inout ControlClient) async throws {
        let start = ContinuousClock.now
        while true {
            let status = try JSON(parsing: client.expect("GET", "/status"))
            guard status["voters"]?.strings.contains("\(node)") != true else { return }
            let problem = status["problems"]?.array?.first { $0["kind"]?.string == "separate-logs" }
            if let text = problem?["text"]?.displayText { return Terminal.error("mesh: warning: \(text)") }
            let isLinked = status["peers"]?.strings.contains("\(node)") == true
            guard ContinuousClock.now - start < .milliseconds(isLinked ? 5_000 : 1_500) else { break }
            try await Task.sleep(for: .milliseconds(100))
        }
        Terminal.error(
            """
            mesh: \(node) is trusted, but is not a voter of this cluster
            trust shares gossip state and channels; clusters keep separate logs, and "mesh join" adds a voter
            """)
    }

    /// Warns if a revoked node still counts towards the majority because too few other voters are running.
    private static func warnIfStillVoter(of node: NodeID, _ client: inout ControlClient) throws {
        let status = try JSON(parsing: client.expect("GET", "/status"))
        guard status["voters"]?.strings.contains("\(node)") == true else { return }
        Terminal.error(
            """
            mesh: the key is revoked, but \(node) still counts towards the majority: too few other voters are up
            it loses its vote once a majority of them is up; if they are permanently lost, see "mesh recover --help"
            """)
    }
}
