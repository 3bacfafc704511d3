import MeshCore
import MeshOverlay

// The links with members that TCP does not reach, which run through a room's tunnels.
extension TCPTransport {
    /// Accepts the tunnels that peers have started, and notices which peers the room reaches.
    mutating func acceptTunnels(at now: Instant) {
        guard let sockets = room?.takeTunnels() else { return }
        for socket in sockets { addTunnel(socket, target: nil, at: now) }
        nextCheck = .zero
    }

    /// Starts a tunnel to each member that is in the room but has no link; returns the time of the next check.
    mutating func dialTunnels(at now: Instant) -> Instant {
        guard let room else { return .distantFuture }
        let paths = Dictionary(room.status.peers.filter { $0.role == .member }.map { ($0.id, $0.path) }) { $1 }
        var next = Instant.distantFuture
        for (id, peer) in peers {
            guard let path = paths[id], peer.link == nil, !suspension.contains(id),
                overlay?.connector.wantsConnection(to: id) ?? true
            else {
                peer.dialer.cancelTunnel()
                continue
            }
            if peer.dialer.startsTunnel(isForwarded: path == .forwarded, limits, at: now),
                let socket = room.openTunnel(to: id)
            {
                addTunnel(socket, target: peer.contact.key, at: now)
            }
            next = min(next, peer.dialer.nextTunnel ?? next)
        }
        return next
    }

    private mutating func addTunnel(_ socket: Int32, target: PublicKey?, at now: Instant) {
        let nowhere = SocketAddress(ipv4: 0, port: 0)
        add(socket, remote: nowhere, isInitiator: target != nil, target: target, at: now).isTunnel = true
    }
}
