package import MeshCore
package import MeshCryptography

/// One text frame between a hub and a client: a JSON object with a `type`, as PeerPigeon 1.1.3 defines it.
package struct SignallingMessage: Sendable {
    /// Why a frame is not a message.
    package struct Problem: Error, CustomStringConvertible {
        package let description: String
    }

    /// The maximum nesting depth of arrays and objects.
    package static var depthLimit: Int { 16 }
    /// The maximum number of values in a message, which bounds the memory of the parsed form.
    package static var valueLimit: Int { 1_024 }
    /// The maximum length of a network's name, in bytes.
    package static var networkNameLimit: Int { 128 }
    /// The network of a client that names none, and of the global fallback.
    package static var globalNetwork: Bytes { "global" }
    /// The context of the signature with which a client proves its key.
    package static var proofContext: Bytes { "hub proof" }

    package let type: Bytes
    /// The whole object.
    package private(set) var json: JSON

    package var data: JSON { json["data"] ?? .null }

    package init(_ type: Bytes, data: JSON? = nil) {
        self.type = type
        json = .object([("type", .utf8(type))])
        json.add("data", data)
    }

    /// Parses a frame from an untrusted sender.
    package init(parsing text: Bytes) throws(Problem) {
        try Self.checkBounds(of: text)
        do throws(JSON.ParseError) { json = try JSON(parsing: text.storage) } catch {
            throw Problem(description: error.description)
        }
        guard let type = json["type"]?.utf8 else { throw Problem(description: "a message is an object with a type") }
        self.type = type
    }

    /// Returns the message with one more member, unless the value is `nil`.
    package func adding(_ name: String, _ value: JSON?) -> SignallingMessage {
        var message = self
        message.json.add(name, value)
        return message
    }

    /// The text of the frame.
    package var text: Bytes { Bytes(json.encoded(.minimal)) }

    /// Counts depth and values before the parser recurses or allocates.
    private static func checkBounds(of text: Bytes) throws(Problem) {
        var (depth, values, isInString, isEscaped) = (0, 0, false, false)
        for byte in text.slice {
            if isInString {
                isInString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
                continue
            }
            switch byte {
            case UInt8(ascii: "\""): isInString = true
            case UInt8(ascii: "["), UInt8(ascii: "{"): (depth, values) = (depth + 1, values + 1)
            case UInt8(ascii: "]"), UInt8(ascii: "}"): depth -= 1
            case UInt8(ascii: ","): values += 1
            case _: continue
            }
            if depth > depthLimit { throw Problem(description: "a message nests at most \(depthLimit) levels deep") }
            if values > valueLimit { throw Problem(description: "a message has at most \(valueLimit) values") }
        }
    }
}

extension JSON {
    /// A string with these UTF-8 bytes.
    package static func utf8(_ bytes: Bytes) -> JSON { .text(String(decoding: bytes.slice, as: UTF8.self)) }

    /// The bytes of a string.
    package var utf8: Bytes? { string.map { Bytes($0) } }

    /// The bytes that a string of hexadecimal digits encodes.
    package var hexadecimalBytes: Bytes? { utf8.flatMap { Bytes(hexadecimal: $0) } }

    package var peerAddress: PeerAddress? { utf8.flatMap { PeerAddress(hexadecimal: $0) } }

    package var peerKey: PeerKey? { hexadecimalBytes.flatMap { PeerKey(bytes: $0.storage) } }

    package init(_ address: PeerAddress) { self = .utf8(address.text) }

    package init(_ key: PeerKey) { self = .utf8(Bytes(key.bytes).hexadecimalText) }
}
