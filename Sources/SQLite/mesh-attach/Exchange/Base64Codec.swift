import FoundationEssentials
import MeshCore

/// Encodes values as versioned Base64, because the node's control API would return binary values in hexadecimal.
enum Base64Codec {
    static func encode(_ value: some WireCodable, version: UInt8 = 1) -> [UInt8] {
        var writer = WireWriter()
        writer.byte(version)
        value.encode(into: &writer)
        return Array(Data(writer.take()).base64EncodedData())
    }

    /// Decodes a value, or returns `nil` if it is invalid or has another format version.
    static func decode<Value: WireCodable>(_ text: String, version: UInt8 = 1) -> Value? {
        guard let data = Data(base64Encoded: text) else { return nil }
        var reader = WireReader([UInt8](data))
        guard (try? reader.byte()) == version else { return nil }
        return try? Value(from: &reader)
    }

}
