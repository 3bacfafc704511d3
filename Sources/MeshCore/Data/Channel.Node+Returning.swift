/// The return of a node that was away, that lost a part of its disk, or that is new.
///
/// Others have forgotten what it needs. It gets their state, which has everything that they have forgotten, and joins
/// it with what it has itself.
extension Channel.Node {
    /// Notes that this node has what others have.
    mutating func noteContact(at now: Instant) {
        if lacksContact(at: now) { memory.returnEnd = now + settings.interval * 60 }
        memory.contact = now
    }

    /// Whether others may have forgotten batches that this node never held.
    ///
    /// All others hold what everybody forgets, so a liar cannot give them a false state.
    func isAway(at now: Instant) -> Bool { now < memory.returnEnd || lacksContact(at: now) }

    private func lacksContact(at now: Instant) -> Bool {
        memory.contact.map { now - $0 > settings.silence / 2 } ?? true
    }

    /// Asks for the state that stands for batches which a peer has forgotten and this node lacks.
    mutating func recall(from peer: NodeID, at now: Instant, into outbox: inout Effects) {
        memory.claimants.insertInOrder(peer)
        memory.lost.removeAll { copy.graph.place(of: $0) != nil }
        guard !memory.lost.isEmpty || isAway(at: now) || hasWitness(for: peer, at: now) else { return }
        askForState(from: peer, isPromised: true, into: &outbox)
    }

    /// Whether a second member confirms a peer that claims unknown batches; a single one may lie.
    ///
    /// Nobody forgets without the receipt of another member. That receipt confirms it even if its author is gone.
    private func hasWitness(for peer: NodeID, at now: Instant) -> Bool {
        if memory.claimants.count > 1 { return true }
        #if MUTANTS
        if Mutant.lastHolderDistrusted.isPlanted { return false }
        #endif
        return holders.isAnyAhead(except: peer, since: now - settings.silence / 2)
    }

    /// Asks a peer for its state, unless one is on its way.
    ///
    /// Parts that are here count if it has the same state.
    mutating func askForState(from peer: NodeID, isPromised: Bool, into outbox: inout Effects) {
        var arriving = memory.arriving ?? Channel.Memory.Arriving(peer: peer)
        guard memory.arriving == nil || arriving.isOverdue else { return }
        (arriving.peer, arriving.idleRounds, arriving.isPromised) = (peer, 0, isPromised)
        memory.arriving = arriving
        outbox.send(arriving.request, to: peer)
    }

    /// Asks once more for a part of a state that is late, and gives the state up after a long time.
    mutating func awaitState(into outbox: inout Effects) {
        memory.arriving?.idleRounds += 1
        guard let arriving = memory.arriving else { return }
        if arriving.isRequestDue { outbox.send(arriving.request, to: arriving.peer) }
        if arriving.isAbandoned { memory.arriving = nil }
    }

    mutating func handleRecall(
        _ mark: Channel.Mark, from start: Int, by peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        // The newest state includes what any other member has forgotten.
        if mark == .none { forget(isAsked: true, at: now, into: &outbox) }
        let begin = mark == memory.mark && start <= memory.floor.count ? start : 0
        let end = min(begin + settings.bodyLimit - 64, memory.floor.count)
        outbox.send(
            .state(memory.mark, size: memory.floor.count, from: begin, memory.floor.part(begin..<end)), to: peer)
    }

    mutating func handleState(
        _ mark: Channel.Mark, size: Int, from start: Int, _ part: Bytes, by peer: NodeID, at now: Instant,
        into outbox: inout Effects
    ) {
        guard memory.arriving?.peer == peer else { return }
        guard !part.isEmpty else {
            // The peer has forgotten nothing.
            memory.arriving = nil
            return compare(with: peer, into: &outbox)
        }
        guard let count = memory.arriving?.add(part, of: mark, at: start) else { return }
        if count < size { return outbox.send(.recall(mark, from: count), to: peer) }
        guard let arriving = memory.arriving.take() else { return }
        let state = Bytes(arriving.bytes)
        guard Channel.Mark(hashing: arriving.bytes) == mark, let theirs = try? Channel.Copy(image: state) else {
            return outbox.output(.ignored(.malformed, from: peer))
        }
        install(theirs, state, mark, at: now, into: &outbox)
        compare(with: peer, into: &outbox)
    }

    private mutating func install(
        _ theirs: Channel.Copy, _ state: Bytes, _ mark: Channel.Mark, at now: Instant, into outbox: inout Effects
    ) {
        var base = memory.base
        let isNew = base.graph.vertices.isEmpty
        base.merge(theirs)
        var dropped: [Channel.Forgotten] = []
        for vertex in theirs.graph.vertices {
            if case .batch? = comparer.replica.store.item(Channel.Item.name(of: vertex))?.kind {
                dropped.append(Channel.Forgotten(vertex))
            }
        }
        if isNew { memory.set(state, mark) } else { memory.set(Bytes(base.image)) }
        storeFloor(of: base.graph, dropping: dropped, into: &outbox)
        rebuild(on: base)
        memory.claimants = []
        noteContact(at: now)
        memory.returnEnd = now + settings.interval * 60
        outbox.output(.recalled)
        confirm(into: &outbox)
        setReceiptTimer(at: now, into: &outbox)
    }
}
