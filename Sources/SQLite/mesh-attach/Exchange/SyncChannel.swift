import MeshControl
import MeshCore
import MeshRuntime

/// The map CRDT through which databases with the same name sync: stream `changes` of channel `tables/NAME`.
///
/// | key | value |
/// | --- | --- |
/// | `ID` | the ``PeerProgress`` of a database, which is written before its other keys |
/// | `ID/sidecar` | a copy of its sidecar, which is written before the changes that it covers |
/// | `ID/N` | an ``Envelope`` with batches that peers lack |
/// | `ID/state/N` | a part of a snapshot, for a database that lacks compacted batches |
/// | `ID/request/PEER`, `ID/reply/PEER` | the latest ``ComparisonMessage`` of each kind for a peer |
struct SyncChannel: Sendable {
    /// A key with its new value; `nil` deletes it.
    typealias Write = (key: String, value: [UInt8]?)

    /// The maximum size of a database name, so that the channel name fits in 64 bytes.
    static let nameLimit = 57
    /// The maximum size of the writes in one channel batch.
    private static let batchByteLimit = 28_000

    /// The folder of the node.
    let folder: String
    /// The path of the stream in the node's control API.
    let path: String

    init(folder: String, name: String) {
        self.folder = folder
        self.path = "/channels/\(ControlClient.encoded(Bytes("tables/\(name)")))/changes"
    }

    /// The ID of the node.
    var node: String {
        get throws {
            var client = try connect()
            guard let id = try JSON(parsing: client.request("GET", "/status").body)["id"]?.string else {
                throw NodeUnavailable(folder: folder, reason: "its status has no ID")
            }
            return id
        }
    }

    /// Writes keys in order, in as few channel batches as possible.
    func write(_ writes: [Write]) throws {
        var rest = writes[...]
        guard !rest.isEmpty else { return }
        var client = try connect()
        while !rest.isEmpty {
            var body: [UInt8] = []
            var size = 0
            while let (key, value) = rest.first {
                // Allow 64 bytes for the stream name and the references to the replaced values.
                size += key.utf8.count + (value?.count ?? 0) + 64
                guard size <= Self.batchByteLimit || body.isEmpty else { break }
                body += Array("&\(key)".utf8) + (value.map { [UInt8(ascii: "=")] + $0 } ?? [])
                rest.removeFirst()
            }
            let answer = try client.request("PATCH", path, body)
            guard answer.status == 200 else {
                throw WriteRejected(reason: String(decoding: answer.body, as: UTF8.self))
            }
        }
    }

    private func connect() throws -> ControlClient {
        do { return try ControlClient(folder: folder) } catch {
            throw NodeUnavailable(folder: folder, reason: "\(error)")
        }
    }

    private struct WriteRejected: Error, CustomStringConvertible {
        let reason: String
        var description: String { "the node rejected the changes: \(reason)" }
    }

    struct NodeUnavailable: Error, CustomStringConvertible {
        let folder: String
        let reason: String
        var description: String { "no node is running in \(folder); waiting for it (\(reason))" }
    }
}
