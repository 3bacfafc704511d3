import MeshCore

/// A packet between hosts, which the scenario's network may lose, delay or duplicate.
enum Packet: NetworkMessage, FieldListable {
    /// A connection request, with the ID of the initiating endpoint.
    case open(UInt64)
    /// A stream segment and its offset; an empty segment ends the stream.
    case data(Endpoints, at: Int, Bytes)
    /// Acknowledges that the process has read the stream up to an offset.
    case ack(Endpoints, read: Int)
    case reset(Endpoints)
    case datagram(Bytes)

    /// The random IDs of a connection's endpoints from the sender's point of view; 0 means unknown.
    struct Endpoints: Sendable {
        var local: UInt64
        var remote: UInt64
    }

    static var kinds: [StaticString] { ["open", "data", "ack", "reset", "datagram"] }

    var byteCount: Int {
        switch self {
        case .data(_, _, let bytes), .datagram(let bytes): 40 + bytes.count
        case .open, .ack, .reset: 40
        }
    }

    var description: String {
        switch self {
        case .open: "open"
        case .data(_, let offset, let bytes): bytes.isEmpty ? "end" : "data \(offset)..<\(offset + bytes.count)"
        case .ack(_, let offset): "ack \(offset)"
        case .reset: "reset"
        case .datagram(let bytes): "datagram of \(bytes.count) bytes"
        }
    }

    func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        case .open(let end): sink.tag(0, end)
        case .data(let endpoints, let offset, let bytes): sink.tag(1, endpoints.local, offset, bytes)
        case .ack(let endpoints, let offset): sink.tag(2, endpoints.local, offset)
        case .reset(let endpoints): sink.tag(3, endpoints.remote)
        case .datagram(let bytes): sink.tag(4, bytes)
        }
    }
}
