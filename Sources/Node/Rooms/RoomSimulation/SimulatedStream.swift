package import MeshCore

/// What simulated sockets and data channels send over the simulated network.
package struct SimulatedPacket: NetworkMessage, FieldListable {
    enum Kind: UInt8, Tagged {
        case data, acknowledgement
        /// A message of the unreliable data channel.
        case datagram
        /// An ICE connectivity check.
        case check
        case close
    }

    var type: Kind
    /// Whether the packet is of a WebSocket, and not of a WebRTC connection.
    var isSocket: Bool
    /// The number of the socket, or the receiver's certificate.
    var stream: UInt64
    var number: UInt64 = 0
    var payload: Bytes = Bytes()

    package static var kinds: [StaticString] { ["data", "ack", "datagram", "check", "close"] }

    package var byteCount: Int { payload.count + 64 }

    package func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.tag(type.rawValue, isSocket, stream, number, payload)
    }
}

/// One end of a reliable, ordered stream of messages over a network that loses and reorders packets.
struct SimulatedStream: Sendable {
    /// The time between retransmissions.
    static var interval: Interval { .milliseconds(200) }

    let peer: NodeID
    let isSocket: Bool
    /// The name of the stream at the other end.
    let name: UInt64
    private var unacknowledged: Ring<Bytes> = Ring()
    private var acknowledged: UInt64 = 0
    private var received: UInt64 = 0
    private var early: SortedMap<UInt64, Bytes> = SortedMap()
    /// The number of intervals for which the oldest message has waited.
    private(set) var stalls: Int = 0

    init(to peer: NodeID, isSocket: Bool, name: UInt64) {
        (self.peer, self.isSocket, self.name) = (peer, isSocket, name)
    }

    func packet(_ kind: SimulatedPacket.Kind, _ number: UInt64 = 0, _ payload: Bytes = Bytes()) -> SimulatedPacket {
        SimulatedPacket(type: kind, isSocket: isSocket, stream: name, number: number, payload: payload)
    }

    mutating func send(_ message: Bytes) -> SimulatedPacket {
        unacknowledged.append(message)
        return packet(.data, acknowledged + UInt64(unacknowledged.count) - 1, message)
    }

    /// Returns the messages that a packet makes available, and the acknowledgement to send.
    mutating func receive(_ arrived: SimulatedPacket) -> (messages: [Bytes], reply: SimulatedPacket?) {
        guard arrived.type == .data else {
            while arrived.type == .acknowledgement, acknowledged < arrived.number, unacknowledged.popFirst() != nil {
                (acknowledged, stalls) = (acknowledged + 1, 0)
            }
            return (arrived.type == .datagram ? [arrived.payload] : [], nil)
        }
        if arrived.number >= received { early[arrived.number] = arrived.payload }
        var messages: [Bytes] = []
        while let message = early.removeValue(forKey: received) {
            messages.append(message)
            received += 1
        }
        return (messages, packet(.acknowledgement, received))
    }

    /// Returns the packets to send again after another ``interval``.
    mutating func retransmit() -> [SimulatedPacket] {
        stalls = unacknowledged.isEmpty ? 0 : stalls + 1
        guard stalls > 1 else { return [] }
        return (0..<min(unacknowledged.count, 32)).map { packet(.data, acknowledged + UInt64($0), unacknowledged[$0]) }
    }
}
