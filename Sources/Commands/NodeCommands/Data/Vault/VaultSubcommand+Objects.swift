import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The actions on objects and documents.
extension VaultSubcommand {
    @Sendable static func put(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        try request.send("PUT", request.target(), request.value, &client)
        return .success
    }

    @Sendable static func get(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        guard !request.isJSON || !request.arguments.has("--raw") else {
            throw UsageError("--json and --raw exclude each other")
        }
        if let key = try request.otherKey { return try get(with: key, request, &client) }
        guard !request.isJSON else {
            try request.send("GET", request.target(["json"]), [], &client)
            return .success
        }
        let response = try client.request("GET", request.target(["described"]))
        let body = try request.checked(response)
        let end = body.firstIndex(of: UInt8(ascii: "\n")) ?? body.endIndex
        request.warnIfUnconfirmed(try JSON(parsing: Array(body[..<end])))
        var value = response
        value.body = Array(body[end...].dropFirst())
        return try StoredValue.show(value, request.arguments)
    }

    @Sendable static func delete(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        if request.arguments.operands.count == 2 { return try deleteSeveral(request, &client) }
        try request.send("DELETE", request.target(isDocument: request.arguments.has("--document")), [], &client)
        return .success
    }

    @Sendable static func grant(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let (key, role) = (try request.key, request.arguments.has("--write") ? "writer" : "reader")
        let target = request.target(isDocument: request.arguments.has("--document"), ["grant=\(key)", "role=\(role)"])
        warnIfDropped(try request.send("POST", target, [], &client))
        if !request.isJSON { Terminal.print("\(key.id) is a \(role)") }
        if try !ChannelResolver.trustedKeys(&client).contains(key) {
            Terminal.error(
                "mesh: warning: \(key.id) is not a trusted peer; a node reads the object once it is trusted, "
                    + "and a tab while it is in this cluster's room")
        }
        return .success
    }

    @Sendable static func revoke(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let key = try request.key
        let target = request.target(isDocument: request.arguments.has("--document"), ["revoke=\(key)"])
        let answer = try request.send("POST", target, [], &client)
        warnIfDropped(answer)
        guard answer["hadGrant"]?.bool == true else {
            Terminal.error("mesh: \(key.id) had no grant, so nobody has lost access")
            return .failure
        }
        let isPublic = answer["space"]?.string == "public"
        if !request.isJSON { Terminal.print("\(key.id) cannot \(isPublic ? "write" : "read") later values") }
        let unreached = (answer["unreached"]?.array ?? []).map { ChannelSubcommand.line($0) }
        if unreached.contains(where: { $0 != "\(key.id)" }) {
            Terminal.error("mesh: note: \(unreached.joined(separator: ", ")) did not answer, and will be told later")
        }
        return .success
    }

    private static func warnIfDropped(_ answer: JSON) {
        guard answer["droppedValue"]?.bool == true else { return }
        Terminal.error(
            "mesh: warning: a writer had stored a value that cannot be decrypted, so the object is deleted with its "
                + "grants")
    }

    @Sendable static func info(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let answer = try request.send("GET", request.target(["info"]), [], &client)
        guard !request.isJSON else { return .success }
        request.warnIfUnconfirmed(answer)
        for field in ["owner", "space", "bytes", "epoch"] {
            Terminal.print("\(field)\t\(ChannelSubcommand.line(answer[field]))")
        }
        if let milliseconds = answer["expires"]?.int {
            let date: Date = Date(timeIntervalSince1970: Double(milliseconds) / 1_000)
            Terminal.print("expires\t\(date.formatted(.iso8601))")
        }
        if case .object(let pairs)? = answer["metadata"] {
            for (key, value) in pairs {
                Terminal.print("meta\t\(ChannelSubcommand.line(.text(key + "=" + (value.string ?? ""))))")
            }
        }
        for grant in answer["grants"]?.array ?? [] {
            Terminal.print("\(ChannelSubcommand.line(grant["role"]))\t\(ChannelSubcommand.line(grant["key"]))")
        }
        return .success
    }

    /// Runs `list` and `search`.
    @Sendable static func list(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let isSearch = request.arguments.operands[0] == "search"
        let query = request.query(isSearch ? ["search=\(ControlClient.encoded(Bytes(request.name)))"] : [])
        let answer = try request.send("GET", "/vault" + query, [], &client)
        let objects = answer["objects"]?.array ?? []
        for object in objects where !request.isJSON {
            let columns = ["name", "space", "bytes", "owner"].map { ChannelSubcommand.line(object[$0]) }
            Terminal.print(columns.joined(separator: "\t"))
        }
        request.warnIfUnconfirmed(answer)
        if let count = answer["corrupt"]?.int, count > 0 {
            Terminal.error("mesh: warning: objects that cannot be decrypted, and are left out: \(count)")
        }
        return isSearch && objects.isEmpty ? .failure : .success
    }

    @Sendable static func create(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        try request.send("PUT", request.target(isDocument: true), [], &client)
        return .success
    }

    @Sendable static func append(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        try request.send("POST", request.target(isDocument: true), request.value, &client)
        return .success
    }

    @Sendable static func read(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let answer =
            try request.otherKey.map { try entries(with: $0, request, &client) }
            ?? request.send("GET", request.target(isDocument: true), [], &client)
        for entry in answer["entries"]?.array ?? [] where !request.isJSON {
            if entry["value"]?.isNull == false {
                Terminal.print(ChannelSubcommand.line(entry["value"]))
            } else {
                Terminal.error(
                    "mesh: warning: an entry of \(ChannelSubcommand.line(entry["author"])) cannot be decrypted")
            }
        }
        return .success
    }
}
