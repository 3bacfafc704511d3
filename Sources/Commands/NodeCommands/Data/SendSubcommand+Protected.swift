import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

// `mesh send --sign` and `--seal`.
extension SendSubcommand {
    static let protectionOptions: [Option] = [
        Option(name: "--sign", value: nil, summary: "sign the message, so that relays cannot alter or replay it"),
        Option(name: "--seal", value: nil, summary: "sign and encrypt the message, so that only receivers can read it"),
    ]

    /// The route for the options; `nil` for an unprotected message.
    static func protectedRoute(_ arguments: Arguments) -> String? {
        arguments.has("--seal") ? "/sealed-messages" : arguments.has("--sign") ? "/signed-messages" : nil
    }

    /// Sends a protected message, waits for the signed receipts of its receivers, and prints the id of each copy.
    static func send(
        _ text: @autoclosure () throws -> [UInt8], _ route: String, to receivers: [NodeID], through folder: NodeFolder
    ) async throws -> ExitStatus {
        var client = try await folder.connect()
        let path = receivers.isEmpty ? route : route + "/" + receivers.map(\.description).joined(separator: ",")
        let answer = try client.request("POST", path, text())
        guard answer.status == 200 || answer.status == 504 else {
            let hint = "the signature needs about 190 bytes of that, and each receiver 32; nothing was sent"
            throw UsageError(ControlClient.reason(answer), hint: answer.status == 413 ? hint : nil)
        }
        let json = try JSON(parsing: answer.body)
        for id in json["ids"]?.strings ?? [json["id"]?.string].compactMap({ $0 }) { Terminal.print(id) }
        guard answer.status == 504 else { return .success }
        if json["sent"] == nil { Terminal.error("mesh: \(ControlClient.reason(answer))") }
        for node in json["stale"]?.strings ?? [] {
            Terminal.error("mesh: \(node) dropped the message because of its time; check the clocks of both nodes")
        }
        for node in json["unconfirmed"]?.strings ?? [] {
            Terminal.error("mesh: \(node) did not confirm the message, which may or may not have arrived")
        }
        return .failure
    }
}
