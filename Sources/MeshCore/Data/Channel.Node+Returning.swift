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
    func isAway(at now: Instant) -> Bool { now < memory.returnEnd || lacksContact(at: now) }

    private func lacksContact(at now: Instant) -> Bool {
        memory.contact.map { now - $0 > settings.silence / 2 } ?? true
    }

    /// Asks for the state that stands for batches which a peer has forgotten and this node lacks.
    mutating func recall(from peer: NodeID, at now: Instant, into outbox: inout Effects) {
        memory.claimants.insertInOrder(peer)
        memory.lost.removeAll { copy.graph.place(of: $0) != nil }
        guard !memory.lost.isEmpty || isAway(at: now) || isConfirmed(peer, at: now) else { return }
        askForState(from: peer, isPromised: true, at: now, into: &outbox)
    }

    /// Whether a second member confirms a peer that claims unknown batches; a single one may lie.
    ///
    /// Nobody forgets without the receipt of another member. That receipt confirms it even if its author is gone. In an
    /// open channel nothing can: the peer may have begun alone.
    private func isConfirmed(_ peer: NodeID, at now: Instant) -> Bool {
        if memory.claimants.count > 1 { return true }
        #if MUTANTS
        if Mutant.lastHolderDistrusted.isPlanted { return false }
        if Mutant.lonerNeverAsked.isPlanted, isOpen { return false }
        #endif
        return isOpen || holders.isAnyAhead(except: peer, since: now - settings.silence / 2)
    }

    /// Asks a peer for its state, unless one is on its way.
    ///
    /// Parts that are here count if it has the same state.
    mutating func askForState(from peer: NodeID, isPromised: Bool, at now: Instant, into outbox: inout Effects) {
        guard memory.offer == nil, memory.refused[peer].map({ $0 < now }) ?? true else { return }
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
        if mark == .none, sealing.askers.position(of: peer).isPresent {
            // It asks again: the seals are late.
            sealing.askers.removeInOrder(peer)
        } else if mark == .none {
            forget(.question, at: now, into: &outbox)
            if sealing.draft != nil, sealing.draftCount > 0 { return sealing.askers.insertInOrder(peer) }
        }
        let isKnown = mark == memory.archive.mark && start <= memory.archive.bytes.count
        sendState(from: isKnown ? start : 0, to: peer, into: &outbox)
    }

    func sendState(from start: Int, to peer: NodeID, into outbox: inout Effects) {
        let bytes = memory.archive.bytes
        let end = min(start + settings.bodyLimit - 64, bytes.count)
        outbox.send(.state(memory.archive.mark, size: bytes.count, from: start, bytes.part(start..<end)), to: peer)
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
        guard let archive = try? Channel.Archive(Bytes(arriving.bytes)), archive.mark == mark,
            let copies = archive.checkedCopies
        else { return refuseState(of: peer, as: .malformed, at: now, into: &outbox) }
        parcels.lastTicket += 1
        let seals = archive.parts.map { ofWitnesses($0.seals) }
        let offer = Channel.Memory.Offer(
            ticket: parcels.lastTicket, peer: peer, archive: archive, copies: copies, seals: seals)
        #if MUTANTS
        if Mutant.stateTakenUnsealed.isPlanted { return install(offer, at: now, into: &outbox) }
        #endif
        guard isWitnessed else { return install(offer, at: now, into: &outbox) }
        guard seals.allSatisfy({ isSealed(by: $0) }) else {
            return refuseState(of: peer, as: .unsealed, at: now, into: &outbox)
        }
        var claims: [Channel.Claim] = []
        for (place, part) in archive.parts.enumerated() {
            let mark = Channel.Statement(of: copies[place].graph, state: part.mark).mark
            claims += seals[place].map { Channel.Claim(author: $0.author, mark: mark, signature: $0.bytes) }
        }
        memory.offer = offer
        outbox.output(.judge(ticket: offer.ticket, claims))
    }

    /// Takes the offered state if enough of its seals are genuine.
    mutating func handleVerdicts(onSeals verdicts: [Bool], at now: Instant, into outbox: inout Effects) {
        guard let offer = memory.offer.take() else { return }
        var verdicts = verdicts[...]
        for seals in offer.seals {
            let genuine = seals.filter { _ in verdicts.popFirst() == true }
            guard isSealed(by: genuine) else {
                return refuseState(of: offer.peer, as: .unsealed, at: now, into: &outbox)
            }
        }
        install(offer, at: now, into: &outbox)
    }

    /// Leaves some rounds to the other peers.
    private mutating func refuseState(
        of peer: NodeID, as reason: Channel.Ignored, at now: Instant, into outbox: inout Effects
    ) {
        memory.refused[peer] = now + settings.interval * 4
        memory.refusalCount += 1
        outbox.output(.ignored(reason, from: peer))
    }

    /// The number of states since the start that were damaged, or lacked the seals of most ``witnesses``.
    public var refusedStateCount: Int { memory.refusalCount }

    private mutating func install(_ offer: Channel.Memory.Offer, at now: Instant, into outbox: inout Effects) {
        let (archive, base) = memory.archive.joined(with: offer.archive, offer.copies)
        var dropped: [Channel.Forgotten] = []
        for vertex in base.graph.vertices {
            if case .batch? = comparer.replica.store.item(Channel.Item.name(of: vertex))?.kind {
                dropped.append(Channel.Forgotten(vertex))
            }
        }
        memory.archive = archive
        storeArchive(dropping: dropped, ends: base.graph.ends, into: &outbox)
        rebuild(on: base)
        memory.claimants = []
        noteContact(at: now)
        memory.returnEnd = now + settings.interval * 60
        outbox.output(.recalled)
        confirm(into: &outbox)
        setReceiptTimer(at: now, into: &outbox)
        compare(with: offer.peer, into: &outbox)
    }
}
