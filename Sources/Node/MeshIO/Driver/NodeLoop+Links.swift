import MeshCore
import MeshRoom

/// Links that open, close, or are suspended.
extension NodeLoop where TransportType: ~Copyable, Log: ~Copyable {
    mutating func didConnect(_ peer: NodeID, at now: ClockReading) {
        removeGuest(peer, "it has become a member", at: now)
        room.forgetGateway(of: peer)
        signer?.isDue = true
        if !peers.linked.contains(peer) { peers.linked.append(peer) }
        peers.lastSeen[peer] = now.wall
        hasNewTopology = true
        if !updateReachable(at: now).contains(peer) { channels.greet(peer) }
        handler.bft?.greet(peer)
        greetBroadcasts(of: peer, at: now)
        handler.notifier.problems.clear(.revokedByMember, subject: "\(peer)")
        // On-demand links come and go too often to reconcile over each.
        let catchesUp = !hasLinksOnDemand || peers.linked.count == 1
        handler.tracker.noteLink(with: peer, catchesUp: catchesUp, driver.machine, at: now.elapsed)
        let reason = overlay?.reason(forLinkWith: peer)
        log("linked with \(peer)" + (reason.map { ": \($0)" } ?? ""), at: now)
        handler.notifier.publish(Mesh.Event(.connected, peer: peer, text: reason))
    }

    mutating func greetBroadcasts(of peer: NodeID, at now: ClockReading) {
        sendNotices(to: peer)
        if driver.machine.hasTree { step(.broadcast(.greet(peer)), at: now) }
    }

    /// Tells the channels and the services which peers they can reach, and returns the new ones.
    @discardableResult
    mutating func updateReachable(at now: ClockReading) -> [NodeID] {
        guard let gained = peers.updateReachable(from: driver.machine, hasOverlay: overlay != nil) else { return [] }
        for peer in gained { channels.identify(peer) { transport.overview.connections.mapValues(\.contact.key) } }
        channels.update(linked: peers.reachable)
        space.measureSoon()
        for peer in gained {
            channels.greet(peer)
            if !peers.linked.contains(peer) { sendNotices(to: peer) }
            monitorHeartbeats(of: peer, at: now)
        }
        if !gained.isEmpty { services.invalidateMembers() }
        return gained
    }

    mutating func didDisconnect(_ peer: NodeID, _ reason: String, at now: ClockReading) {
        peers.linked.removeAll { $0 == peer }
        hasNewTopology = true
        updateReachable(at: now)
        handler.tracker.noteLostLink(with: peer)
        step(.raft(.reportUnreachable(peer)), at: now)
        log("lost \(peer): \(reason)", at: now)
        handler.notifier.publish(Mesh.Event(.disconnected, peer: peer, text: reason))
    }

    /// Adds a peer to the heartbeat detector, which starts only with the configured ones.
    mutating func monitorHeartbeats(of peer: NodeID, at now: ClockReading) {
        guard let heartbeat = driver.machine.heartbeat, heartbeat.status(of: peer) == nil else { return }
        step(.heartbeat(.addPeer(peer)), at: now)
    }

    /// Ends a pause, and returns whether there was one.
    mutating func resume(at now: ClockReading) -> Bool {
        guard handler.tracker.resume() else { return false }
        peers.suspension.isTotal = false
        channels.setAllPaused(false)
        services.setPaused(false)
        copies.noteStall()
        log("resumed", at: now)
        handler.notifier.publish(Mesh.Event(.resumed))
        applySuspension(at: now)
        return true
    }

    mutating func beginPause(at now: ClockReading) {
        peers.suspension.isTotal = true
        channels.setAllPaused(true)
        services.setPaused(true)
        applySuspension(at: now)
        log("paused", at: now)
        handler.notifier.publish(Mesh.Event(.paused))
    }

    mutating func setSuspended(
        _ isSuspended: Bool, _ peer: NodeID, at now: ClockReading
    ) -> Result<Bool, MeshError> {
        let wasSuspended = peers.suspension.peers.contains(peer)
        guard wasSuspended || peers.open.contains(peer) || transport.overview.connections[peer] != nil else {
            return .failure(.configuration("\(peer) is not a trusted peer of this node"))
        }
        if isSuspended { peers.suspension.peers.insert(peer) } else { peers.suspension.peers.remove(peer) }
        applySuspension(at: now)
        return .success(isSuspended != wasSuspended)
    }

    /// Gives up the suspended links, and uses those again that the transport kept open.
    private mutating func applySuspension(at now: ClockReading) {
        hasNewTopology = true
        transport.suspend(peers.suspension, into: &arrived)
        let reason = peers.suspension.isTotal ? "this node is paused" : "disconnected on request"
        for peer in peers.linked where peers.suspension.contains(peer) { didDisconnect(peer, reason, at: now) }
        for peer in peers.open where !peers.suspension.contains(peer) && !peers.linked.contains(peer) {
            didConnect(peer, at: now)
        }
    }
}
