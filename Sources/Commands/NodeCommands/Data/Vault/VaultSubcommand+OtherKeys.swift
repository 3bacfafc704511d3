import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The actions with `--key`, which decrypt in this process so that the node never sees that key.
extension VaultSubcommand {
    static func get(with key: Identity, _ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        var response = try client.request("GET", request.target(request.storedQuery(for: key)))
        let (value, info) = try open(request.checked(response), with: key)
        var json = info.json
        guard !request.isJSON else {
            json.add("value", .bytes(value))
            Terminal.print("\(json)")
            return .success
        }
        request.warnIfUnconfirmed(json)
        response.body = value.storage
        return try StoredValue.show(response, request.arguments)
    }

    /// Returns the entries of a document as a node would answer with them, which `--json` also prints.
    static func entries(with key: Identity, _ request: VaultRequest, _ client: inout ControlClient) throws -> JSON {
        let target = request.target(isDocument: true, request.storedQuery(for: key))
        let stored = try request.checked(client.request("GET", target))
        let entries: [VaultDocument.Entry]
        do { entries = try StoredDocument(stored).open(with: key) } catch { throw UsageError(error.description) }
        let list: [JSON] = entries.map { ["author": .node($0.author), "value": $0.value.map { .bytes($0) } ?? .null] }
        let answer: JSON = ["entries": .list(list)]
        if request.isJSON { Terminal.print("\(answer)") }
        return try JSON(parsing: Array("\(answer)".utf8))
    }

    private static func open(_ stored: [UInt8], with key: Identity) throws -> (value: Bytes, info: VaultStore.Info) {
        do { return try StoredVaultObject(stored).open(with: key) } catch { throw UsageError(error.description) }
    }
}

extension VaultRequest {
    /// The key that `--key` names.
    var otherKey: Identity? { get throws { try arguments.value("--key").map { try NodeFolder($0).identity() } } }

    /// The parameters that ask for ciphertext, whose owner is the reading key unless `--owner` names another.
    fileprivate func storedQuery(for key: Identity) -> [String] {
        arguments.has("--owner") ? ["stored"] : ["stored", "owner=\(key.publicKey)"]
    }
}
