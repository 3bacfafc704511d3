import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The actions that can concern several objects.
extension VaultSubcommand {
    @Sendable static func watch(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let target =
            request.arguments.has("--prefix") ? "/vault" + request.query(["follow"]) : request.target(["follow"])
        try client.streamLines(target) { line in
            Terminal.print(String(decoding: line, as: UTF8.self))
            return true
        }
        return .success
    }

    @Sendable static func stats(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let answer = try request.send("GET", "/vault" + request.query(["stats"]), [], &client)
        request.warnIfUnconfirmed(answer)
        guard !request.isJSON, case .object(let fields) = answer else { return .success }
        for (field, count) in fields where count.int != nil { Terminal.print("\(field)\t\(count)") }
        return .success
    }

    @Sendable static func getMany(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let names = JSON.texts(Array(request.arguments.operands.dropFirst(2)))
        return show(
            try request.send("POST", "/vault" + request.query(["get"]), names.encoded(.minimal), &client), request)
    }

    @Sendable static func putMany(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let words = Array(request.arguments.operands.dropFirst(2))
        guard words.count.isMultiple(of: 2) else { throw UsageError("the last name has no value") }
        let objects: [JSON] = stride(from: 0, to: words.count, by: 2).map {
            ["name": .text(words[$0]), "value": .text(words[$0 + 1])]
        }
        let body =
            words.isEmpty ? TextFile.normalized(try StoredValue.value(nil)) : JSON.list(objects).encoded(.minimal)
        return show(try request.send("POST", "/vault" + request.query(["put"]), body, &client), request)
    }

    static func deleteSeveral(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let answer = try request.send("DELETE", "/vault" + request.query([]), [], &client)
        guard answer["objects"]?.array?.isEmpty == true, !request.arguments.has("--all") else {
            return show(answer, request)
        }
        throw VaultRequest.NotFound(message: "no object of this owner has that prefix")
    }

    /// Prints the result for each object, and returns the status of the worst.
    private static func show(_ answer: JSON, _ request: VaultRequest) -> ExitStatus {
        var status = ExitStatus.success
        let objects = answer["objects"]?.array ?? []
        for object in objects {
            let name = ChannelSubcommand.line(object["name"])
            if let message = object["error"]?.string {
                Terminal.error("mesh: \(name): \(message)")
                status = status != .usage && object["reason"]?.string == "not-found" ? .failure : .usage
            } else if !request.isJSON {
                Terminal.print(object["value"].map { "\(name)\t\(ChannelSubcommand.line($0))" } ?? name)
            }
        }
        if let object = objects.first(where: { $0["value"] != nil && $0["confirmed"]?.bool == false }) {
            request.warnIfUnconfirmed(object)
        }
        return status
    }
}
