import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh signal`: links two nodes by WebRTC without a hub.
enum SignalSubcommand {
    static let definition = Subcommand(
        name: "signal",
        group: .cluster,
        summary: "link two nodes by WebRTC, with an offer and an answer that you carry",
        operands: "FOLDER KEY|OFFER|ANSWER",
        options: [],
        details: """
            Both nodes must run in the same room with the setting "signalling manual". Given the other node's public
            key, it prints an offer. Given an offer, it prints the answer. Given the answer, it waits for the link.
            An offer is valid for ten minutes. It contains the node's addresses, and no secret of the room.
            """,
        exitStatuses: [
            .success: "the signal was printed, or the nodes are linked",
            .failure: "the nodes refused each other, or did not link within 15 s",
            .usage: "invalid arguments, or the node is not running or does not signal manually",
        ],
        examples: [
            ("mesh signal a KEY", "an offer from a to the node with this key"),
            ("mesh signal b mesh-offer-...", "the answer of b, for \"mesh signal a mesh-answer-...\""),
        ],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        guard arguments.operands.count == 2 else {
            throw UsageError("\"mesh signal\" needs a folder, and a key, an offer or an answer")
        }
        let (folder, text) = (NodeFolder(arguments.operands[0]), arguments.operands[1])
        var (path, body) = ("/room/signals", Array(text.utf8))
        if !text.hasPrefix("mesh-") {
            do { (path, body) = ("/room/offers/\(try Contact(text).key)", []) } catch { throw UsageError("\(error)") }
        }
        var client = try await folder.connect()
        let answer = try JSON(parsing: try client.expect("POST", path, body))
        if let signal = answer["signal"]?.string {
            Terminal.print(signal)
            return .success
        }
        let peer = StatusTable.cell(answer["peer"])
        var reason: String?
        for _ in 0..<150 where reason == nil {
            let room = try JSON(parsing: try client.expect("GET", "/room"))
            func entry(in list: String) -> JSON? { room[list]?.array?.first { $0["id"]?.string == peer } }
            if let path = entry(in: "peers")?["path"]?.string, path != "forwarded" {
                Terminal.print("linked with \(peer): \(path)")
                return .success
            }
            reason = entry(in: "failures")?["reason"]?.displayText
            try await Task.sleep(for: .milliseconds(100))
        }
        Terminal.error(
            "mesh: no link with \(peer): " + (reason ?? "there is no route, or the answer is to an earlier offer"))
        return .failure
    }
}
