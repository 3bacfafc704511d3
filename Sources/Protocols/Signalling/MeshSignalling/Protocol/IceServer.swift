package import MeshCore

/// A STUN or TURN server that a hub recommends to its clients.
package struct IceServer: Hashable, Sendable, FieldListable, WireCodable {
    /// The address, such as `turn:turn.example:3478`.
    package var url: Bytes
    /// The user name for TURN; empty for STUN.
    package var username: Bytes
    /// The password for TURN; empty for STUN.
    package var credential: Bytes

    package init(url: Bytes, username: Bytes = Bytes(), credential: Bytes = Bytes()) {
        self.url = url
        self.username = username
        self.credential = credential
    }

    package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(url, username, credential) }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(url: try reader.field(), username: try reader.field(), credential: try reader.field())
    }

    /// The server in the form of `RTCIceServer`.
    package var json: JSON {
        .object([("urls", .utf8(url)), ("username", .utf8(username)), ("credential", .utf8(credential))])
    }

    init?(_ json: JSON) {
        guard let url = json["urls"]?.utf8 else { return nil }
        self.init(
            url: url, username: json["username"]?.utf8 ?? Bytes(), credential: json["credential"]?.utf8 ?? Bytes())
    }
}
