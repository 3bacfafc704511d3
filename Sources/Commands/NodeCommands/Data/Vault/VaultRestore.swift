import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// Sends the objects of a backup to a node, several at a time, and prints their results in order.
struct VaultRestore {
    /// Lets an array hold a client; a node serves the requests of one connection in turn.
    private final class Connection {
        var client: ControlClient

        init(to folder: String) throws { client = try ControlClient(folder: folder) }
    }

    private let backup: VaultBackup
    /// The key of the objects' owner, if that is not the node.
    private let oldKey: Identity?
    private let request: VaultRequest
    private(set) var keptCount: Int = 0
    private(set) var failedCount: Int = 0

    init(_ backup: VaultBackup, oldKey: Identity?, _ request: VaultRequest) {
        self.backup = backup
        self.oldKey = oldKey
        self.request = request
    }

    mutating func run() throws {
        var connections: [Connection] = []
        var status = StatusLine()
        defer { status.clear() }
        for group in backup.groups {
            status.show { _ in "\(group.lowerBound) of \(backup.count) objects" }
            // A connection that a smaller group leaves idle could time out.
            connections = Array(connections.prefix(group.count))
            while connections.count < group.count {
                connections.append(try Connection(to: request.arguments.operands[1]))
            }
            let sent = try zip(group, connections).filter { try send($0, &$1.client) }
            let responses = sent.map { index, connection in (index, Result { try connection.client.finishWrite() }) }
            status.clear()
            // The objects beside one that ends the restore may have been restored, so they are reported too.
            let results: [Result<Void, any Error>] = responses.map { index, response in
                Result { try report(response.get(), of: index) }
            }
            for result in results { try result.get() }
        }
    }

    /// Returns `false` if the object is damaged.
    private mutating func send(_ index: Int, _ client: inout ControlClient) throws -> Bool {
        guard let oldKey else {
            try client.beginWrite("POST", "/vault" + request.query(["restore"]), backup.part(index))
            return true
        }
        let (value, info): (Bytes, VaultStore.Info)
        do { (value, info) = try backup.open(index, with: oldKey) } catch {
            guard error.reason == .corrupt else { throw UsageError(error.description) }
            fail(index, error.description)
            return false
        }
        for grant in info.grants { Self.noteGrant("\(grant.role.rawValue) \(grant.key)", of: "\(info.name)") }
        var parameters: [String] = ["restore", "space=\(info.space.rawValue)"]
        if let expires = info.expires { parameters.append("expires=\(expires.nanoseconds / 1_000_000)") }
        if !info.metadata.isEmpty { parameters.append(VaultRequest.parameter(metadata: info.metadataJSON)) }
        let query: String = request.query(parameters)
        try client.beginWrite("PUT", ControlClient.path("vault", info.name) + query, value.storage)
        return true
    }

    private mutating func report(_ response: ControlClient.Response, of index: Int) throws {
        guard response.status != 403 else {
            throw UsageError(ControlClient.reason(response), hint: "name a folder that has that key with --key")
        }
        // One damaged object, or one that is now frozen or in another space, does not stop the others.
        guard response.status != 409 else { return fail(index, ControlClient.reason(response)) }
        for object in try JSON(parsing: request.checked(response))["objects"]?.array ?? [] {
            let name: String = ChannelSubcommand.line(object["name"])
            let result: String = ChannelSubcommand.line(object["result"])
            Terminal.print(request.isJSON ? "\(object)" : "\(name)\t\(result)")
            if result == "kept" { keptCount += 1 }
            guard result == "restored" else { continue }
            if name.hasPrefix("document/") {
                Terminal.error(
                    "mesh: note: \(name) has only the keys of a document; this command restores no entries"
                        + (oldKey == nil ? ", unlike \"mesh restore\"" : ", which cannot move to another owner"))
            }
            for grant in object["missingGrants"]?.array ?? [] {
                Self.noteGrant(
                    "\(ChannelSubcommand.line(grant["role"])) \(ChannelSubcommand.line(grant["key"]))", of: name)
            }
        }
    }

    private mutating func fail(_ index: Int, _ reason: String) {
        Terminal.error("mesh: object \(index + 1) of \(backup.count): \(reason)")
        failedCount += 1
    }

    private static func noteGrant(_ grant: String, of name: String) {
        Terminal.error("mesh: note: \(name) had the \(grant); grant it again unless it was revoked")
    }
}
