import FoundationEssentials
import MeshCore
import MeshRuntime

/// The map in which the databases of one name write: the stream `changes` of the channel `tables/NAME`.
///
/// | key | value |
/// | --- | --- |
/// | `ID` | the ``Card`` of a database; it is written before its other keys |
/// | `ID/N` | a ``Letter`` with batches that others lack |
/// | `ID/state/N` | a part of the whole state, for a database that lacks forgotten batches |
struct Board: Sendable {
    /// A key with its new value; `nil` deletes it.
    typealias Write = (key: String, value: [UInt8]?)

    /// The longest name of a database; that of a channel has up to 64 bytes.
    static let nameLimit = 57
    /// The most bytes of writes that become one batch of the channel.
    private static let callLimit = 28_000

    /// The folder of the node.
    let folder: String
    /// The stream in the node's control interface.
    let path: String

    init(folder: String, name: String) {
        self.folder = folder
        self.path = "/channels/\(ControlClient.encoded(Bytes("tables/\(name)")))/changes"
    }

    /// The id of the node.
    var node: String {
        get throws {
            struct Status: Decodable { let id: String }
            var client = try connect()
            return try JSONDecoder().decode(Status.self, from: Data(try client.ask("GET", "/status").body)).id
        }
    }

    /// Writes keys in their order, as few batches of the channel as possible.
    func write(_ writes: [Write]) throws {
        var rest = writes[...]
        guard !rest.isEmpty else { return }
        var client = try connect()
        while !rest.isEmpty {
            var body: [UInt8] = []
            var size = 0
            while let (key, value) = rest.first {
                // The operation has the name of the stream, and of the values that it replaces.
                size += key.utf8.count + (value?.count ?? 0) + 64
                guard size <= Self.callLimit || body.isEmpty else { break }
                body += Array("&\(key)".utf8) + (value.map { [UInt8(ascii: "=")] + $0 } ?? [])
                rest.removeFirst()
            }
            let answer = try client.ask("PATCH", path, body)
            guard answer.status == 200 else { throw Refusal(reason: String(decoding: answer.body, as: UTF8.self)) }
        }
    }

    private func connect() throws -> ControlClient {
        do { return try ControlClient(folder: folder) } catch { throw Absence(folder: folder, reason: "\(error)") }
    }

    private struct Refusal: Error, CustomStringConvertible {
        let reason: String
        var description: String { "the node refuses changes: \(reason)" }
    }

    struct Absence: Error, CustomStringConvertible {
        let folder: String
        let reason: String
        var description: String { "no node runs in \(folder); waiting for it (\(reason))" }
    }
}
