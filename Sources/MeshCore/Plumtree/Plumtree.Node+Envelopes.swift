/// Carrying the envelopes of ``Broadcast``; see ``MeshNode/Configuration/broadcastTree``.
///
/// A node may have a link with every other. Only about log2 N of those are *near*: they start eager, and get
/// announcements. The others get a summary in each round of anti-entropy, so that any connected mesh is covered.
extension Plumtree.Node {
    /// What an envelope has besides its payload; it is boxed, because most of the seen-set has dropped its own.
    enum Route: Sendable {
        /// The envelope that this node sends, with its age when it arrived.
        indirect case held(Broadcast.Envelope, age: Interval, since: Instant)
    }

    /// Up to this many links are all near, as are those of an overlay with its default settings.
    private static var nearLimit: Int { 8 }

    /// Takes an envelope that a peer has sent, or that this node sends if it is the peer.
    mutating func handleEnvelope(
        _ envelope: Broadcast.Envelope, age: Interval, isPushedToAll: Bool, from peer: NodeID, at now: Instant,
        into outbox: inout Effects
    ) {
        guard carriesEnvelopes, age >= .zero, age <= settings.payloadRetention * 2 else { return }
        if hasNewLinks { chooseNearLinks() }
        hasNews = true
        var state: MessageState = MessageState(payload: envelope.payload)
        state.route = .held(peer == id ? envelope : envelope.relayed(by: id), age: age, since: now)
        guard peer == id else {
            (state.hops, state.parent) = (envelope.hops, peer)
            state.age = UInt32(clamping: age.nanoseconds / settings.sweepInterval.nanoseconds)
            return handlePayload(envelope.id, state, isPushedToAll: isPushedToAll, from: peer, at: now, into: &outbox)
        }
        guard recent.index(of: envelope.id) == nil else { return }
        store(envelope.id, state, at: now, into: &outbox)
        let copy: Plumtree.Message = .envelope(envelope, age: .zero, isPushedToAll: isPushedToAll)
        guard isPushedToAll else { return push(envelope.id, copy, hops: 0, notTo: nil, at: now, into: &outbox) }
        for link in links { outbox.send(copy, to: link.peer) }
        push(envelope.id, nil, hops: 0, notTo: nil, at: now, into: &outbox)
    }

    func has(_ message: Broadcast.MessageID) -> Bool {
        recent.index(of: message).map { !recent[$0].value.isMissing } ?? watermarks.covers(message)
    }

    /// For how long this node has had a message; the sweeps bound what a jump of the clock can add.
    func waitingTime(at index: Int, _ now: Instant) -> Interval {
        guard case .held(_, _, let since)? = recent[index].value.route else { return .zero }
        return min(max(now - since, .zero), settings.sweepInterval * Int64(sweep - recent[index].sweep + 1))
    }

    /// Chooses the links at distances 1, 4, 16 and so on in the ring of their ids, as both ends of each do in a mesh.
    private mutating func chooseNearLinks() {
        hasNewLinks = false
        let ring: [NodeID] = (links.map { $0.peer } + [id]).sorted()
        let own: Int = ring.position(of: id).index
        func isPowerOfFour(_ number: Int) -> Bool {
            number.nonzeroBitCount == 1 && number.trailingZeroBitCount & 1 == 0
        }
        for index in links.indices {
            let distance: Int = abs(ring.position(of: links[index].peer).index - own)
            let isNear: Bool =
                links.count <= Self.nearLimit || isPowerOfFour(distance) || isPowerOfFour(ring.count - distance)
            if links[index].isNear == nil, isNear { links[index].isEager = true }
            links[index].isNear = isNear
        }
    }

    mutating func offerToFarLinks(_ runs: [Plumtree.Run], into outbox: inout Effects) {
        if hasNewLinks { chooseNearLinks() }
        #if MUTANTS
        if Mutant.farLinksNeverTold.isEnabled { return }
        #endif
        for link in links where link.isNear == false { outbox.send(.summary(runs, wantsAnswer: false), to: link.peer) }
    }
}

extension Plumtree.Node.MessageState {
    /// Returns what this node sends for a message; `nil` once it has dropped the payload.
    ///
    /// - Parameter age: In sweeps.
    func copy(of message: Broadcast.MessageID, age: UInt32, waited: Interval) -> Plumtree.Message? {
        guard case .held(let envelope, let earlier, _)? = route else {
            return payload.map { .payload(message, hops: hops + 1, age: UInt8(clamping: age), $0) }
        }
        #if MUTANTS
        if Mutant.repairRenewsTime.isEnabled, waited > .zero {
            let renewed: Broadcast.Envelope = Broadcast.Envelope(
                id: message, timeToLive: envelope.timeToLive, path: envelope.path, payload: envelope.payload,
                sent: envelope.sent.map { $0 + waited })
            return .envelope(renewed, age: earlier + waited, isPushedToAll: false)
        }
        #endif
        return .envelope(envelope, age: earlier + waited, isPushedToAll: false)
    }
}
