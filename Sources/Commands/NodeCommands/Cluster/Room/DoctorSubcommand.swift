import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh doctor`: explains why peers do not connect.
enum DoctorSubcommand {
    static let definition = Subcommand(
        name: "doctor",
        group: .cluster,
        summary: "explain why a peer does not connect",
        operands: "FOLDER",
        options: [Option(name: "--json", value: nil, summary: "print one JSON object")],
        details: """
            Checks the link with each member of the running node in FOLDER. In a room it also checks the hub and the
            WebRTC links, asks each STUN and TURN server for an address, and recognises a symmetric NAT if there are
            two servers. Each finding says what to change. It contacts no server that is not configured.
            """,
        exitStatuses: [
            .success: "nothing is wrong",
            .failure: "something is wrong",
            .usage: "invalid arguments, or the node is not running",
        ],
        examples: [("mesh doctor a", "the links of the node in folder a")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let folder = try NodeFolder(onlyOperandOf: arguments, command: "doctor")
        var client = try await folder.connect()
        let peers = try JSON(parsing: try client.expect("GET", "/peers"))
        let answer = try client.request("GET", "/room")
        let room = answer.status == 200 ? try JSON(parsing: answer.body) : nil
        var servers: [JSON] = []
        if room?["iceServers"]?.strings.isEmpty == false {
            Terminal.showStatus("asking the STUN and TURN servers")
            defer { Terminal.clearStatus() }
            servers = try JSON(parsing: try client.expect("POST", "/room/checks"))["servers"]?.array ?? []
        }
        let findings = Diagnosis(peers: peers, room: room, servers: servers).findings
        if arguments.has("--json") {
            Terminal.print("\(["findings": .list(findings.map(\.json))] as JSON)")
        } else {
            for finding in findings { Terminal.print(finding.line) }
        }
        return findings.contains { !$0.isGood } ? .failure : .success
    }
}
