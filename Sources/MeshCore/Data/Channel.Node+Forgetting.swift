/// Batches that every member holds become a state.
///
/// Their names stay, about 800 bytes each. So no old batch comes back as a new one, two nodes have equal items whatever
/// they have forgotten, and a batch that names forgotten ones still has its place.
extension Channel.Node {
    /// The reasons to look whether something can be forgotten.
    enum Occasion {
        case round
        /// A witness has sealed a state.
        case seal
        /// A member needs the state, so that few batches are enough.
        case question
    }

    /// The batches that all members hold; silent ones do not count, as long as the others are most of them.
    private func stableCut(at now: Instant) -> Channel.Cut {
        let awake = members.filter { $0 == id || !holders.isSilent($0, since: now - settings.silence) }
        return holders.cut(heldBy: awake.isMost(of: members) ? awake : members, copy.graph)
    }

    private var floorCut: Channel.Cut { Channel.Cut(memory.floor.heads, in: copy.graph) }

    /// Drafts the state that witnesses have sealed, or a new one if many batches are stable.
    mutating func forget(_ occasion: Occasion, at now: Instant, into outbox: inout Effects) {
        if occasion == .round { sealing.draftCount = 0 }
        guard settings.maxHeldBytes > 0, !members.isEmpty else { return }
        let isFull = memory.heldBytes > max(settings.maxHeldBytes, memory.archive.bytes.count)
        let mayBegin = (occasion == .question || occasion == .round && isFull) && (isWitness || !isWitnessed)
        guard mayBegin || sealing.seals.count > 0 || !memory.archive.parts.isEmpty else { return }
        let drafted = Channel.Cut(ownStatement.heads, in: copy.graph)
        var cut = joinedWithSeals(drafted)
        if mayBegin, cut == drafted {
            let more = cut.joined(with: stableCut(at: now))
            let bytes = batches(in: more, behind: cut)?.reduce(0) { $0 + $1.byteCount } ?? 0
            // Seals take time, in which a few batches would have arrived one by one.
            let few = occasion == .round ? memory.heldBytes / 2 : isWitnessed ? settings.maxHeldBytes : 0
            if bytes > few { cut = more }
        }
        if cut != drafted || (sealing.draft == nil && !isArchiveSettled) { draft(cut) }
        signOwnStatement(into: &outbox)
        finishDraft(at: now, into: &outbox)
    }

    /// The batches of one cut that another one lacks, causes first; `nil` if one of them is not stored.
    private func batches(in cut: Channel.Cut, behind other: Channel.Cut) -> [Channel.Batch]? {
        var batches: [Channel.Batch] = []
        for vertex in copy.graph.vertices where cut.contains(vertex) && !other.contains(vertex) {
            let item = comparer.replica.store.item(Channel.Item.name(of: vertex))
            guard case .batch(let batch)? = item?.kind else { return nil }
            batches.append(batch)
        }
        return batches
    }

    /// Computes the state of a cut, at most twice a round.
    private mutating func draft(_ cut: Channel.Cut) {
        guard sealing.draftCount < 2, let batches = batches(in: cut, behind: floorCut) else { return }
        sealing.draftCount += 1
        var state = copy
        if cut != Channel.Cut(everythingIn: copy.graph) {
            state = memory.archive.copy
            for batch in batches { _ = state.take(batch) }
        }
        let part = Channel.Archive.Part(Bytes(state.image))
        sealing.draft = Channel.Sealing.Draft(
            part: part, statement: Channel.Statement(of: state.graph, state: part.mark),
            names: batches.map { Channel.Forgotten($0) }, byteCount: batches.reduce(0) { $0 + $1.byteCount },
            ends: state.graph.ends)
    }

    /// Forgets the batches of the draft, if they are stable and most witnesses have sealed it.
    mutating func finishDraft(at now: Instant, into outbox: inout Effects) {
        guard let draft = sealing.draft else { return }
        var part = draft.part
        part.seals = signatures(of: draft.statement)
        guard isSealed(by: part.seals) else { return }
        let safe = floorCut.joined(with: stableCut(at: now))
        guard safe.joined(with: Channel.Cut(draft.statement.heads, in: copy.graph)) == safe else { return }
        (memory.archive, memory.floor, sealing.draft) = (Channel.Archive([part]), draft.statement, nil)
        storeArchive(dropping: draft.names, ends: draft.ends, into: &outbox)
        memory.heldBytes -= draft.byteCount
        for item in Channel.Item.forgotten(draft.names) { comparer.replica.put(item) }
        for peer in sealing.askers { sendState(from: 0, to: peer, into: &outbox) }
        sealing.askers = []
    }

    mutating func storeArchive(
        dropping names: [Channel.Forgotten], ends: [Channel.Reference], into outbox: inout Effects
    ) {
        persist(.floor(Channel.Floor(state: memory.archive.bytes, dropped: names, ends: ends)), into: &outbox)
    }

    /// Computes the contents anew: the state of the forgotten batches, then every held one.
    mutating func rebuild(on base: consuming Channel.Copy) {
        let old = copy.graph
        copy = base
        memory.floor = Channel.Statement(of: copy.graph, state: memory.archive.onlyState ?? .none)
        sealing.draft = nil
        let names = copy.graph.vertices.map { Channel.Forgotten($0) }
        for item in Channel.Item.forgotten(names) { comparer.replica.put(item) }
        holders.forgetClocks()
        memory.heldBytes = 0
        var receipts: [Channel.Receipt] = []
        var authors = copy.graph.ends.map { $0.author }
        comparer.replica.store.forEach { slot in
            switch slot.item.kind {
            case .batch(let batch):
                memory.heldBytes += batch.byteCount
                authors.insertInOrder(batch.author)
                _ = copy.take(batch)
            case .receipt(let receipt): receipts.append(receipt)
            case .seal(let seal): sealing.seals[seal.author] = seal
            case .forgotten: break
            }
        }
        for place in 0..<unsigned.count {
            if case .batch(let batch) = unsigned[place].kind { _ = copy.take(batch) }
        }
        for receipt in receipts {
            authors.insertInOrder(receipt.author)
            holders.note(receipt, copy.graph)
        }
        if isOpen { for author in authors { admit(author) } }
        copy.graph.keepArrivals(of: old)
    }
}

extension Channel.Node {
    /// The views of a stream as they were at an earlier time; `nil` if batches from then on are forgotten.
    ///
    /// A batch has the time of its author, or a later one if it had seen something later.
    ///
    /// - Complexity: O(held batches and the state of the forgotten ones).
    public func content(of stream: Bytes, at time: Instant) -> Channel.Content? {
        let stamp = Channel.Stamp(wall: time)
        var past = memory.archive.copy
        guard !past.graph.vertices.contains(where: { $0.stamp > stamp }) else { return nil }
        for vertex in copy.graph.vertices where vertex.stamp <= stamp {
            let name = Channel.Item.name(of: vertex)
            if case .batch(let batch)? = comparer.replica.store.item(name)?.kind { _ = past.take(batch) }
        }
        return past.content(of: stream) ?? Channel.Content()
    }
}
