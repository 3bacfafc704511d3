import MeshCore

// Forwarding of packets.
extension Overlay.Node {
    /// Delivers a packet, or forwards it to the neighbour that is closest to its target.
    ///
    /// While the ring is whole, that neighbour is strictly closer than this node, so a packet cannot loop. Otherwise
    /// the target has failed or lacks a link on this side. The packet then makes a short detour, on which it visits no
    /// node twice.
    func route(_ packet: Overlay.Packet, into outbox: inout Effects) {
        guard packet.target != id else { return outbox.output(.delivered(packet)) }
        var packet = packet
        let target = directory.position(of: packet.target)
        var best: (id: NodeID, position: Overlay.Position)?
        for neighbour in neighbours where !packet.detour.contains(neighbour.id) {
            #if MUTANTS
            if Mutant.routesWithoutProgress.isEnabled, let other = best {
                if neighbour.position.bits ^ target.bits < other.position.bits ^ target.bits {
                    best = (neighbour.id, neighbour.position)
                }
                continue
            }
            #endif
            if let best, !neighbour.position.isCloser(to: target, than: best.position) { continue }
            best = (neighbour.id, neighbour.position)
        }
        if !packet.detour.isEmpty || best?.position.isCloser(to: target, than: position) != true {
            packet.detour.append(id)
        }
        #if MUTANTS
        if Mutant.routesWithoutProgress.isEnabled { (packet.detour, best) = ([], packet.hops < 10 ? best : nil) }
        #endif
        guard let best, packet.hops < Overlay.Packet.hopLimit, packet.detour.count <= Overlay.Packet.detourLimit else {
            return outbox.output(.dropped(origin: packet.origin, target: packet.target))
        }
        packet.hops += 1
        outbox.send(.packet(packet), to: best.id)
    }
}
