package import Foundation
import MeshCore
import Scenarios

/// A message of the Maelstrom protocol: one line of JSON with a source, a destination and a body.
///
/// Source: Maelstrom, doc/protocol.md. Unknown keys, such as the `id` in messages from clients, are ignored.
package struct MaelstromMessage {
    package var source: String
    package var destination: String
    package var body: [String: Any]

    package init(from source: String, to destination: String, _ body: [String: Any]) {
        self.source = source
        self.destination = destination
        self.body = body
    }

    /// Parses a line; `nil` if it is not a valid message.
    package init?(_ text: Data) {
        guard let object = CanonicalJSON.object(text),
            let source = object["src"] as? String, let destination = object["dest"] as? String,
            let body = object["body"] as? [String: Any]
        else { return nil }
        self.init(from: source, to: destination, body)
    }

    init?(_ text: Bytes) { self.init(Data(text.storage)) }

    var isForClient: Bool { destination.hasPrefix("c") }
    package var kind: String { body["type"] as? String ?? "" }

    /// The line, including the line break.
    package var text: Data {
        var data = CanonicalJSON.text(["src": source, "dest": destination, "body": body])
        data.append(10)
        return data
    }
}
