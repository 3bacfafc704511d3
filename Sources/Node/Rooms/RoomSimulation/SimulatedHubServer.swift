import MeshCore
import MeshCryptography
import MeshHub

/// The real hub machine behind simulated sockets, whose first message is the request's target.
struct SimulatedHubServer: Sendable {
    private struct Client: Sendable {
        var stream: SimulatedStream
        var socket: Hub.Socket?
    }

    private var hub: Hub
    private var clients: SortedMap<UInt64, Client> = SortedMap()
    private var intervals: Int = 0
    var outgoing: [(SimulatedPacket, NodeID)] = []

    init(nonce: UInt64) { hub = Hub(settings: Hub.Settings(), seed: Bytes(SHA256.hash(hexadecimalDigits(nonce)))) }

    mutating func receive(_ packet: SimulatedPacket, from node: NodeID, at now: Instant) {
        let name = packet.stream
        guard packet.type != .close else { return drop(name, at: now) }
        if packet.type == .data, packet.number == 0, !clients.contains(name) {
            clients[name] = Client(stream: SimulatedStream(to: node, isSocket: true, name: name))
        }
        guard let (messages, reply) = clients[name]?.stream.receive(packet) else {
            return outgoing.append((SimulatedPacket(type: .close, isSocket: true, stream: name), node))
        }
        if let reply { outgoing.append((reply, node)) }
        if let socket = clients[name]?.socket { step(.heartbeat(socket), at: now) }
        for message in messages where clients.contains(name) {
            if let socket = clients[name]?.socket {
                step(.received(message, socket), at: now)
            } else {
                let socket = hub.makeSocket()
                clients[name]?.socket = socket
                step(.accepted(socket, target: message, source: nil), at: now)
            }
        }
    }

    /// Lets another ``SimulatedStream/interval`` pass.
    mutating func advance(at now: Instant) {
        intervals += 1
        if intervals % 5 == 0 { step(.tick, at: now) }
        for (name, client) in clients {
            for packet in clients[name]?.stream.retransmit() ?? [] { outgoing.append((packet, client.stream.peer)) }
            if client.stream.stalls > 40 { drop(name, at: now) }
        }
    }

    private mutating func drop(_ name: UInt64, at now: Instant) {
        if let socket = clients.removeValue(forKey: name)?.socket { step(.closed(socket, reason: "reset"), at: now) }
    }

    private mutating func step(_ input: Hub.Input, at now: Instant) {
        for output in hub.handle(input, at: now) {
            switch output {
            case .write(let text, let socket):
                guard let (name, client) = clients.first(where: { $0.value.socket == socket }),
                    let packet = clients[name]?.stream.send(text)
                else { continue }
                outgoing.append((packet, client.stream.peer))
            case .close(let socket, _, _):
                guard let (name, client) = clients.first(where: { $0.value.socket == socket }) else { continue }
                clients[name] = nil
                outgoing.append((client.stream.packet(.close), client.stream.peer))
            case .verify(let request):
                let result = SimulatedKeys.perform(request.operation, as: SimulatedKeys.issuer)
                step(.verified(Cryptography.Answer(id: request.id, result)), at: now)
            case .dial, .ping, .event: break
            }
        }
    }
}
