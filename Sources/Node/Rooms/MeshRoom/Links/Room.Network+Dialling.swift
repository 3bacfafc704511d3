package import MeshCore
import MeshCryptography
import MeshSignalling

/// Chooses the peers to link with, and exchanges offers, answers and candidates with them.
extension Room.Network {
    /// A peer that this node wants a link with.
    struct Target: Sendable {
        let key: PeerKey
        /// The tick of the next attempt.
        var due: Int64
        var failures: Int64 = 0
        /// Whether the hub may know the peer.
        var isAtHub: Bool = true
    }

    /// The ticks that the smaller id waits for the other side's offer, so that offers seldom cross.
    private func offerDelay(to peer: NodeID) -> Int64 { id > peer ? 0 : 8 }

    mutating func want(_ key: PeerKey) {
        let peer = Room.id(of: key)
        guard peer != id, !blocked.contains(peer), !targets.contains(peer), targets.count < Self.memberLimit else {
            return
        }
        targets[peer] = Target(key: key, due: tick + offerDelay(to: peer))
    }

    /// Refuses new connections with a peer; the owner ends those that exist.
    package mutating func block(_ peer: NodeID) {
        blocked.append(peer)
        targets[peer] = nil
    }

    /// Allows connections with a peer again, from the next input on.
    package mutating func unblock(_ peer: NodeID) {
        blocked.removeAll { $0 == peer }
        if let member = members[peer] { want(member.profile.pass.holder) } else { stepHub(.discover) }
    }

    mutating func handleIntroduction(to key: PeerKey) {
        guard key.id.word0 != 0 else { return }
        awaitsIntroduction = false
        // The peer has just come online, so its earlier failures say little.
        targets[Room.id(of: key)] = nil
        want(key)
        dialDueTargets()
    }

    /// Handles a signal that the hub could not deliver.
    mutating func handleAbsence(of peer: NodeID) {
        if hub.isOnline { targets[peer]?.isAtHub = false }
        guard let number = attempt(with: peer), connections[number]?.viaPeers == false else { return }
        close(number, telling: nil)
    }

    mutating func retry() {
        stepHub(.retry)
        for peer in targets.keys {
            let due = tick + offerDelay(to: peer)
            targets[peer]?.due = due
        }
        dialDueTargets()
    }

    /// The reachable peers that the topology links this node with: all, or those 2^k places away in order of id.
    ///
    /// Those places shift as a room grows, so a node with enough links wants only its two nearest peers.
    private var chosenPeers: [NodeID] {
        var ring = reachable
        guard ring.count >= settings.fullMeshLimit else { return ring }
        ring.insertInOrder(id)
        let place = ring.firstIndex(of: id) ?? 0
        let hasEnough = links.count >= 2 * (Int.bitWidth - 1 - ring.count.leadingZeroBitCount)
        return ring.indices.filter { index in
            let distance = min(abs(index - place), ring.count - abs(index - place))
            return hasEnough ? distance == 1 : distance.nonzeroBitCount == 1
        }.map { ring[$0] }
    }

    mutating func dialDueTargets() {
        hasNewRoutes = false
        let chosen = chosenPeers
        for peer in chosen where !links.contains(peer) {
            if let member = members[peer] { want(member.profile.pass.holder) }
        }
        for (peer, target) in targets where attempt(with: peer) == nil {
            let (hasRoute, isAtHub) = (members[peer]?.nextHop != nil, target.isAtHub && hub.isOnline)
            if links.contains(peer) || (hasRoute ? !chosen.contains(peer) : !target.isAtHub || !hasHubs) {
                targets[peer] = nil
            } else if hasRoute || isAtHub, target.due <= tick, links.count < settings.linkLimit, mayOffer(to: peer) {
                // Alternate between the two ways, since either may be the one that fails.
                dial(target.key, viaPeers: hasRoute && (!isAtHub || target.failures & 1 == 1))
            }
        }
    }

    /// Whether few enough attempts have begun in the last 3 s; a browser that makes all at once finishes none in time.
    ///
    /// The smaller id waits for all of its attempts, since the peer may only be waiting for its own turn.
    private func mayOffer(to peer: NodeID) -> Bool {
        let recentCount = connections.keys.count {
            connections[$0]?.phase != .linked && connections[$0]?.idleTicks ?? 0 < 12
        }
        return recentCount < (id > peer ? 3 : 1)
    }

    /// Schedules the next attempt after a failure, with a back-off from half a second to a minute.
    mutating func backOff(from key: PeerKey, after failure: Room.Failure) {
        let peer = Room.id(of: key)
        guard !failure.isPermanent else { return targets[peer] = nil }
        want(key)
        guard let failures = targets[peer]?.failures else { return }
        let due = tick + (2 << min(failures, 7)) + offerDelay(to: peer)
        targets[peer]?.failures = failures + 1
        targets[peer]?.due = due
        if links.isEmpty, failures == 1 { stepHub(.discover) }
    }

    func attempt(with peer: NodeID) -> UInt32? {
        connections.keys.first { connections[$0]?.phase != .linked && connections[$0]?.peer == peer }
    }

    mutating func dial(_ key: PeerKey, viaPeers: Bool) {
        guard key != pass.holder, key.id.word0 != 0, attempt(with: Room.id(of: key)) == nil else { return }
        let attempt = random.bits(.roomAttempt, UInt64(lastConnection))
        open(Room.Connection(key: key, attempt: attempt, isOfferer: true, viaPeers: viaPeers, phase: .offering), .offer)
    }

    private mutating func open(_ connection: Room.Connection, _ action: ConnectionAction) {
        guard connections.count - links.count < settings.linkLimit, !blocked.contains(connection.peer) else { return }
        lastConnection += 1
        connections[lastConnection] = connection
        outputs += [.connection(lastConnection, .create(peer: connection.peer)), .connection(lastConnection, action)]
    }

    // MARK: - Signals

    mutating func handle(_ signal: Signal, from key: PeerKey, viaPeers: Bool) {
        guard key != pass.holder, key.id.word0 != 0 else { return }
        let current = connections.keys.first {
            connections[$0]?.attempt == signal.attempt && connections[$0]?.key == key
        }
        switch signal.kind {
        case .offer: if current == nil { handleOffer(signal, from: key, viaPeers: viaPeers) }
        case .answer:
            guard let current, connections[current]?.phase == .offering else { return }
            connections[current]?.phase = .connecting
            outputs.append(.connection(current, .accept(answer: signal.text)))
        case .candidate:
            guard let current, connections[current]?.phase != .offering else { return }
            outputs.append(.connection(current, .candidate(signal.text)))
        }
    }

    /// Answers an offer; an existing link stays until the new one is authenticated, so a hub cannot break it.
    private mutating func handleOffer(_ offer: Signal, from key: PeerKey, viaPeers: Bool) {
        let peer = Room.id(of: key)
        if let number = attempt(with: peer), let earlier = connections[number] {
            if earlier.phase == .offering, id > peer {
                // The smaller id gives way. It may have missed this side's offer, so repeat that.
                connections[number]?.viaPeers = viaPeers
                if earlier.signals.first?.kind == .offer { for signal in earlier.signals { send(signal, on: number) } }
                return
            }
            // The peer has given up that attempt, which ICE on this side may take much longer to do.
            if earlier.phase == .connecting, earlier.idleTicks > 1 { fail(number, Room.Failure(.noPath)) }
            close(number, telling: nil)
        }
        open(
            Room.Connection(key: key, attempt: offer.attempt, isOfferer: false, viaPeers: viaPeers, phase: .connecting),
            .answer(offer: offer.text))
    }

    /// Sends a description or a candidate of this side; candidates wait for the description.
    mutating func signal(_ kind: Signal.Kind, _ text: Bytes, on number: UInt32) {
        guard let connection = connections[number], connection.signals.count < 256 else { return }
        let signal = Signal(kind, text, attempt: connection.attempt)
        if kind == .candidate {
            connections[number]?.signals.append(signal)
            if connection.signals.first?.kind ?? .candidate != .candidate { send(signal, on: number) }
        } else {
            connections[number]?.signals.insert(signal, at: 0)
            for signal in [signal] + connection.signals { send(signal, on: number) }
        }
    }

    private mutating func send(_ signal: Signal, on number: UInt32) {
        guard let connection = connections[number] else { return }
        if connection.viaPeers || connection.phase == .linked {
            send(Room.Frame(.signal, Room.encode(signal)), to: connection.peer)
        } else if hasHubs {
            stepHub(.send(signal, to: PeerAddress(connection.key)))
        } else {
            outputs.append(.signal(signal, to: connection.key))
        }
    }
}
