import MeshCore
import VirtualHosts

/// The part of a host that is inside the simulation: it puts the host's packets on the network.
///
/// ``ProcessDialect`` observes what arrives, and ``ProcessCluster`` runs the programs.
struct ProcessNode: StateMachine {
    typealias Message = PacketMessage

    enum Command: Traceable {
        /// What the programs of the host have just done.
        case emit([Output])
        /// A packet from a client.
        case receive(PacketMessage)
        /// The line `leader` has become true of the node, or false.
        case lead(term: UInt64?)

        var description: String {
            switch self {
            case .emit: "its programs run"
            case .lead(let term): term == nil ? "stops leading" : "becomes leader"
            case .receive(let message): message.description
            }
        }

        /// The packets and lines are in the digest already.
        func digest(into digest: inout Digest) {}
    }

    enum Output: Traceable {
        case packet(PacketMessage)
        case line(String)

        var description: String {
            switch self {
            case .packet(let message): message.description
            case .line(let text): text
            }
        }

        func digest(into digest: inout Digest) {}
    }

    private(set) var term: UInt64?

    mutating func step(_ input: consuming Input<ProcessNode>, at now: Instant, into outbox: inout Effects) {
        guard case .command(let command) = input else { return }
        if case .lead(let term) = command { self.term = term }
        guard case .emit(let outputs) = command else { return }
        for output in outputs {
            if case .packet(let message) = output, let node = message.node {
                outbox.send(message, to: node)
            } else {
                outbox.output(output)
            }
        }
    }
}

/// A packet as the simulated network carries it.
struct PacketMessage: NetworkMessage, Equatable {
    var packet: Packet

    static var kinds: [StaticString] { ["tcp", "udp"] }
    static var isAlwaysDecoded: Bool { false }

    var kind: MessageKind { MessageKind(packet.kind == .datagram || packet.kind == .unreachable ? 1 : 0) }
    /// With the headers of IP and TCP.
    var byteCount: Int { packet.payload.count + 40 }

    /// The receiver, if its address is that of a node.
    var node: NodeID? {
        let number = packet.destination.address - HostAddress.node(0)
        return (1..<1 << 16).contains(number) ? NodeID(UInt64(number)) : nil
    }

    var description: String {
        let ends = [packet.source, packet.destination].map { "\(HostAddress.name(of: $0.address)):\($0.port)" }
        let text = "\(packet.kind) \(ends[0]) > \(ends[1])"
        guard !packet.payload.isEmpty else { return text }
        let start = packet.payload.slice.prefix(48).map { (32..<127).contains($0) ? $0 : UInt8(ascii: ".") }
        return "\(text), \(packet.payload.count)B: \(String(decoding: start, as: UTF8.self))"
    }

    func digest(into digest: inout Digest) {
        digest.mix(UInt64(packet.kind.rawValue))
        for number in packet.numbers { digest.mix(number) }
        digest.mix(packet.payload)
    }
}
