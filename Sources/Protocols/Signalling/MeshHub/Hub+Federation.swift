import MeshCore
import MeshSignalling

/// The links between hubs: dialling, and the handshake in which both sides prove the shared secret.
extension Hub {
    /// A hub that this one keeps a link to.
    struct Dial: Sendable {
        let url: Bytes
        var socket: Socket?
        /// The seconds until the next attempt.
        var wait: Int = 0
        var failures: Int = 0
        /// The last reported reason for a failure.
        var problem: Bytes?
        /// Whether the address leads to this hub, so that all hubs can be given the same list.
        var isSelf: Bool = false
    }

    mutating func tickFederation() {
        for index in dials.indices where dials[index].socket == nil && !dials[index].isSelf {
            dials[index].wait -= 1
            guard dials[index].wait <= 0 else { continue }
            let socket = makeSocket()
            dials[index].socket = socket
            connections[socket] = Connection(role: .dialledHub(index), address: id, source: nil, allowance: 10)
            let url = dials[index].url.storage
            let query = url.contains(UInt8(ascii: "?")) ? "&hub=1&peerId=" : "?hub=1&peerId="
            outputs.append(.dial(url: Bytes(url + query.utf8 + id.text.slice), socket))
        }
        expireRecords()
    }

    mutating func handleHub(_ message: SignallingMessage, on socket: Socket) {
        guard let (role, other) = connections[socket].map({ ($0.role, $0.address) }) else { return }
        let data = message.data
        switch (role, message.type) {
        case (.dialledHub(let index), "connected"):
            guard let hub = data["hub"]?.peerAddress, let theirs = data["challenge"]?.hexadecimalBytes else {
                return refuse(socket, nil, "the server is not a Mesh hub")
            }
            dials[index].isSelf = hub == id
            guard hub != id else { return close(socket, code: 1000, "the hub has connected to itself") }
            update(socket) { $0.address = hub }
            let reply = JSON.object([
                ("proof", .utf8(proof("dials", theirs, from: id, to: hub))),
                ("challenge", .utf8(challenge(for: socket).hexadecimalText)),
            ])
            send(SignallingMessage("federate", data: reply), to: socket)
        case (.acceptedHub, "federate"):
            guard isProved("dials", in: data, by: other, on: socket), let theirs = data["challenge"]?.hexadecimalBytes
            else { return refuse(socket, nil, "the federation secrets differ") }
            let reply = JSON.object([("proof", .utf8(proof("accepts", theirs, from: id, to: other)))])
            send(SignallingMessage("federated", data: reply), to: socket)
            link(socket, to: other)
        case (.dialledHub(let index), "federated"):
            guard isProved("accepts", in: data, by: other, on: socket) else {
                return refuse(socket, nil, "the federation secrets differ")
            }
            (dials[index].failures, dials[index].problem) = (0, nil)
            link(socket, to: other)
        case (.hub, "ping"): send(SignallingMessage("pong"), to: socket)
        case (.hub, "pong"): return
        case (.hub, "hub-signal"):
            guard let text = data["text"]?.utf8, let target = data["peerId"]?.peerAddress,
                let hub = data["hub"]?.peerAddress, let hops = data["hops"]?.count
            else { return refuse(socket, nil, "a hub sent a malformed signal") }
            if !deliver(text, to: target, at: hub, hops: hops) { statistics.undeliverable += 1 }
        case (.hub, _): if !handleRecord(message, on: socket) { refuse(socket, nil, "a hub sent a malformed record") }
        case _: refuse(socket, nil, "a hub must prove the federation secret first")
        }
    }

    /// Hashes the secret with a challenge, both hubs and the prover's role, so that no proof can be reflected.
    private func proof(_ role: Bytes, _ challenge: Bytes, from prover: PeerAddress, to verifier: PeerAddress) -> Bytes {
        var writer = WireWriter(appendingTo: [])
        writer.fields(settings.federationSecret ?? Bytes(), role, challenge, prover, verifier)
        // The second hash prevents length extension.
        return Bytes(SHA256.hash(SHA256.hash(writer.take()))).hexadecimalText
    }

    /// A wrong proof ends the socket and its challenge, so the time of the comparison reveals nothing useful.
    private func isProved(_ role: Bytes, in data: JSON, by hub: PeerAddress, on socket: Socket) -> Bool {
        hub != id && settings.federationSecret != nil
            && data["proof"]?.utf8 == proof(role, challenge(for: socket), from: hub, to: id)
    }

    private mutating func link(_ socket: Socket, to hub: PeerAddress) {
        if !neighbours.contains(hub) { report(.hubConnected(hub)) }
        update(socket) { ($0.role, $0.allowance) = (.hub, 0) }
        for hub in records.keys where hub == id || routes.contains(hub) { sendRecord(of: hub, to: socket) }
        publish(.links(neighbours))
    }

    /// Handles the end of a socket to another hub.
    mutating func unlink(_ socket: Socket, _ connection: Connection, reason: Bytes) {
        if let index = dials.firstIndex(where: { $0.socket == socket }) {
            dials[index].socket = nil
            dials[index].wait = 1 << min(dials[index].failures, 4)
            dials[index].failures += 1
            if connection.role != .hub, !dials[index].isSelf, dials[index].problem != reason {
                dials[index].problem = reason
                report(.hubUnreachable(url: dials[index].url, reason: reason))
            }
        }
        guard connection.role == .hub else { return }
        if !neighbours.contains(connection.address) { report(.hubDisconnected(connection.address, reason: reason)) }
        publish(.links(neighbours))
    }

    /// The sockets to other hubs.
    var links: [Socket] {
        guard settings.federationSecret != nil else { return [] }
        return zip(connections.keys, connections.values).compactMap { $1.role == .hub ? $0 : nil }
    }

    /// The hubs with a direct link, in order.
    private var neighbours: [PeerAddress] {
        var hubs: [PeerAddress] = []
        for socket in links {
            if let hub = connections[socket]?.address, !hubs.contains(hub) { hubs.insertInOrder(hub) }
        }
        return hubs
    }
}
