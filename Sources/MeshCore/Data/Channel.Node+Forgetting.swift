/// Batches that every member holds become a state.
///
/// Their names stay, about 200 bytes each. So no old batch comes back as a new one, two nodes have equal items whatever
/// they have forgotten, and a batch that names forgotten ones still has its place.
extension Channel.Node {
    /// The members that forgetting waits for: all but the silent ones, as long as the others are more than half.
    private func awaited(at now: Instant) -> [NodeID] {
        let awake = members.filter { $0 == id || !holders.isSilent($0, since: now - settings.silence) }
        // Of two halves that do not meet only one may forget, or both would need what the other one has forgotten.
        let isMost = 2 * awake.count > members.count || (2 * awake.count == members.count && awake[0] == members[0])
        return isMost ? awake : members
    }

    /// Forgets the operations of batches that every member holds, if there are many.
    ///
    /// - Parameter isAsked: Whether a member needs the state, so that few are enough.
    mutating func forget(isAsked: Bool = false, at now: Instant, into outbox: inout Effects) {
        let isFull = memory.heldBytes > max(settings.maxHeldBytes, memory.floor.count)
        guard settings.maxHeldBytes > 0, isFull || isAsked, !members.isEmpty else { return }
        let awaited = awaited(at: now)
        var forgotten: [Channel.Batch] = []
        var bytes = 0
        for place in copy.graph.vertices.indices where holders.areAll(awaited, holding: place, copy.graph) {
            let name = Channel.Item.name(of: copy.graph.vertices[place])
            guard case .batch(let batch)? = comparer.replica.store.item(name)?.kind else { continue }
            forgotten.append(batch)
            bytes += batch.byteCount
        }
        guard bytes > (isAsked ? 0 : memory.heldBytes / 2) else { return }
        var base = memory.base
        // The order of arrival has causes before their effects.
        for batch in forgotten { _ = base.take(batch) }
        let names = forgotten.map { Channel.Forgotten($0) }
        memory.set(Bytes(base.image))
        storeFloor(of: base.graph, dropping: names, into: &outbox)
        memory.heldBytes -= bytes
        for item in Channel.Item.forgotten(names) { comparer.replica.put(item) }
    }

    mutating func storeFloor(of graph: Channel.Graph, dropping names: [Channel.Forgotten], into outbox: inout Effects) {
        persist(.floor(Channel.Floor(state: memory.floor, dropped: names, ends: graph.ends)), into: &outbox)
    }

    /// Computes the contents anew: the state of the forgotten batches, then every held one.
    mutating func rebuild(on base: consuming Channel.Copy) {
        let old = copy.graph
        copy = base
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
        var past = memory.base
        guard !past.graph.vertices.contains(where: { $0.stamp > stamp }) else { return nil }
        for vertex in copy.graph.vertices where vertex.stamp <= stamp {
            let name = Channel.Item.name(of: vertex)
            if case .batch(let batch)? = comparer.replica.store.item(name)?.kind { _ = past.take(batch) }
        }
        return past.content(of: stream) ?? Channel.Content()
    }
}
