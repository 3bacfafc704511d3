package import MeshCore

/// A signed or sealed message, as a simulated application submits it.
package struct ProtectedMessage: Sendable, FieldListable {
    let number: UInt64
    /// The nodes that it is for; empty for a broadcast.
    let recipients: [NodeID]
    let isSealed: Bool

    /// What the payload of every sealed message starts with, so that a checker can search for it.
    static var secretPrefix: Bytes { "secret: " }

    var payload: Bytes {
        var writer = WireWriter(appendingTo: (isSealed ? Self.secretPrefix : "signed: ").storage)
        writer.fixed64(number)
        return Bytes(writer.take())
    }

    /// Returns the number of the message with whose payload some bytes end.
    static func number(endOf bytes: Bytes) -> UInt64? {
        var reader = WireReader(bytes.part(max(bytes.count - 8, 0)..<bytes.count))
        return try? reader.fixed64()
    }

    package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(number, recipients, isSealed) }
}
