package import MeshCore

/// An address and a port.
package struct Endpoint: Hashable, Sendable {
    /// The IPv4 address, or the one whose twin in IPv6 is meant.
    package var address: Int
    package var port: Int
    var isIPv6: Bool = false

    package init(address: Int, port: Int, isIPv6: Bool = false) {
        (self.address, self.port, self.isIPv6) = (address, port, isIPv6)
    }

    var isLoopback: Bool { address >> 24 == 127 }
}

/// The addresses of hosts: 10.0.0.1 for `n1`, and 10.1.0.1 for the client `c1`.
package enum HostAddress {
    static let network: Int = 0x0a00_0000
    private static let nodes: Int = network
    private static let clients: Int = 0x0a01_0000
    static let loopback: Int = 0x7f00_0001

    package static func node(_ number: Int) -> Int { nodes + number }
    package static func client(_ number: Int) -> Int { clients + number }

    package static func name(of address: Int) -> String {
        isNode(address)
            ? "n\(address - nodes)" : address >> 16 == clients >> 16 ? "c\(address - clients)" : text(of: address)
    }

    static func text(of address: Int) -> String {
        [24, 16, 8, 0].map { "\(address >> $0 & 255)" }.joined(separator: ".")
    }

    static func isNode(_ address: Int) -> Bool { address >> 16 == nodes >> 16 }
    static func isSimulated(_ address: Int) -> Bool { address >> 24 == 10 }
}

/// A TCP segment or a UDP datagram between hosts.
package struct Packet: Equatable, Sendable {
    package enum Kind: UInt8, Sendable, CaseIterable {
        case syn, synAck, data, ack, fin, reset
        /// Asks for an acknowledgement, to keep a connection alive or to learn of an open window.
        case probe
        case datagram
        /// Tells the sender of a datagram that nothing listens on the port.
        case unreachable
    }

    package var kind: Kind
    package var source: Endpoint
    package var destination: Endpoint
    /// Tells the connections between two endpoints apart, as TCP's initial sequence numbers do.
    var connection: Int = 0
    /// The position of the payload in the stream, from 0.
    var sequence: Int = 0
    var acknowledged: Int = 0
    /// How many bytes after `acknowledged` the sender of this packet accepts.
    var window: Int = 0
    /// The fields of IP that the receiver of a datagram can ask for.
    var hopLimit: UInt8 = 0
    var service: UInt8 = 0
    package var payload: Bytes = Bytes()

    /// Returns an empty packet in the opposite direction.
    package func reply(_ kind: Kind) -> Packet {
        Packet(kind: kind, source: destination, destination: source, connection: connection)
    }

    package var numbers: [Int] {
        [
            source.address, source.port, destination.address, destination.port, connection, sequence, acknowledged,
            window,
        ]
    }
}

extension Packet: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.byte(kind.rawValue)
        for number in numbers { writer.integer(number) }
        writer.flag(source.isIPv6)
        for byte in [hopLimit, service] { writer.byte(byte) }
        writer.bytes(payload)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        kind = try reader.choice()
        source = try Endpoint(address: reader.integer(), port: reader.integer())
        destination = try Endpoint(address: reader.integer(), port: reader.integer())
        connection = try reader.integer()
        sequence = try reader.integer()
        acknowledged = try reader.integer()
        window = try reader.integer()
        source.isIPv6 = try reader.flag()
        destination.isIPv6 = source.isIPv6
        (hopLimit, service) = try (reader.byte(), reader.byte())
        payload = try reader.bytes(limit: .max)
    }
}
