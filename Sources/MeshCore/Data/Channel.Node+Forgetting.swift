/// Batches that every member holds become a state, the ``Channel/Chronicle``.
///
/// Their names stay in memory. So no old batch comes back as a new one, two nodes have equal items whatever they have
/// forgotten, and a batch that names forgotten ones still has its place.
extension Channel.Node {
    /// The batches that all members but the silent ones hold.
    private func stableCut(at now: Instant) -> Channel.Cut {
        let awake = members.filter { $0 == id || !holders.isSilent($0, since: now - settings.silence) }
        return holders.cut(heldBy: awake, copy.graph)
    }

    private var mayForget: Bool { settings.maxHeldBytes > 0 && members.position(of: id).isPresent }

    /// Takes a census when many batches are held, and forgets when all of its batches are stable.
    mutating func forget(at now: Instant, into outbox: inout Effects) {
        memory.hasHurried = false
        guard mayForget else { return }
        if memory.census == nil, memory.heldBytes > max(settings.maxHeldBytes, stateBytes) {
            memory.census = (Channel.Census(of: copy), now)
        }
        guard let (census, time) = memory.census else { return }
        let stable = stableCut(at: now)
        // A liar with ever new keys is never silent for long.
        let cut = stable.covers(census.cut) ? stable : now - time > settings.silence ? census.cut : nil
        guard let cut, let batches = held(in: cut) else { return }
        forget(batches, into: &outbox)
    }

    /// Forgets before it is time, so that a peer that needs a state has few signatures to check; once a round at most.
    mutating func hurry(at now: Instant, into outbox: inout Effects) {
        guard mayForget, !memory.hasHurried, memory.heldBytes > settings.maxHeldBytes else { return }
        memory.hasHurried = true
        guard let batches = held(in: stableCut(at: now)),
            batches.reduce(0, { $0 + $1.byteCount }) > settings.maxHeldBytes
        else { return }
        if memory.census == nil { memory.census = (Channel.Census(of: copy), now) }
        forget(batches, into: &outbox)
    }

    private mutating func forget(_ batches: [Channel.Batch], into outbox: inout Effects) {
        memory.chronicle.add(batches, of: copy)
        if let (census, _) = memory.census, memory.chronicle.cut.covers(census.cut) {
            memory.chronicle.thin(by: census)
            memory.census = nil
        }
        dropForgotten(into: &outbox)
    }

    /// The applied batches of a cut that are not forgotten, causes first; `nil` if one of them is not stored.
    func held(in cut: Channel.Cut) -> [Channel.Batch]? {
        let graph = copy.graph
        var items = [Channel.Item.Kind](repeating: .forgotten, count: graph.vertices.count)
        comparer.replica.store.forEach { slot in
            guard case .batch(let batch) = slot.item.kind, let place = graph.place(of: batch.mark) else { return }
            items[place] = slot.item.kind
        }
        let places = items.indices.filter { cut.contains(graph.vertices[$0]) && !isForgotten(graph.vertices[$0]) }
        var batches: [Channel.Batch] = []
        batches.reserveCapacity(places.count)
        for place in places {
            guard case .batch(let batch) = items[place] else { return nil }
            batches.append(batch)
        }
        return batches
    }

    private func isForgotten(_ vertex: Channel.Graph.Vertex) -> Bool { memory.chronicle.cut.contains(vertex) }

    /// Stores the chronicle, and keeps only the names of the held batches that have entered it.
    mutating func dropForgotten(into outbox: inout Effects) {
        let (graph, cut) = (copy.graph, memory.chronicle.cut)
        var (dropped, byteCount) = ([Channel.Forgotten](), 0)
        comparer.replica.reform { item in
            guard case .batch(let batch) = item.kind, let place = graph.place(of: batch.mark),
                cut.contains(graph.vertices[place])
            else { return nil }
            byteCount += batch.byteCount
            dropped.append(Channel.Forgotten(batch))
            return item.forgotten
        }
        memory.heldBytes -= byteCount
        let floor = Channel.Floor(
            pages: memory.chronicle.takeChanges(), tips: memory.chronicle.tips, dropped: dropped,
            ends: memory.chronicle.ends)
        persist(.floor(floor), into: &outbox)
    }

    /// Adds the names of applied batches that were never held.
    mutating func keepNames(from place: Int) {
        let names = copy.graph.vertices[place...].map { Channel.Forgotten($0) }
        for item in Channel.Item.forgotten(names) { comparer.replica.put(item) }
    }

    /// Computes the contents: the state of the forgotten batches, then every held one.
    mutating func rebuild(from stable: Channel.Stable) {
        memory.inheritance = stable.inheritance
        copy = inherited
        memory.chronicle = Channel.Chronicle(stable.chapters, stable.tips, into: &copy)
        keepNames(from: 0)
        var receipts: [Channel.Receipt] = []
        var authors = copy.graph.ends.map { $0.author }
        stable.store.forEach { slot in
            switch slot.item.kind {
            case .batch(let batch):
                memory.heldBytes += batch.byteCount
                authors.insertInOrder(batch.author)
                _ = copy.take(batch)
            case .receipt(let receipt): receipts.append(receipt)
            case .forgotten: break
            }
        }
        for receipt in receipts {
            authors.insertInOrder(receipt.author)
            holders.note(receipt, copy.graph)
        }
        if isOpen { for author in authors { admit(author) } }
    }

    /// A record that this node wrote and its disk verified can be read.
    private var inherited: Channel.Copy { (try? memory.inheritance?.copy()) ?? Channel.Copy() }
}

extension Channel.Node {
    /// The views of a stream as they were at an earlier time; `nil` if a value that the channel had then is forgotten.
    ///
    /// A batch has the time of its author, or a later one if it had seen something later.
    ///
    /// - Complexity: O(all batches).
    public func content(of stream: Bytes, at time: Instant) -> Channel.Content? {
        let stamp = Channel.Stamp(wall: time)
        var past = inherited
        guard !past.graph.vertices.contains(where: { $0.stamp > stamp }) else { return nil }
        var batches = forgottenBatches
        for vertex in copy.graph.vertices where !isForgotten(vertex) {
            let name = Channel.Item.name(of: vertex)
            if case .batch(let batch)? = comparer.replica.store.item(name)?.kind { batches.append(batch) }
        }
        for batch in batches {
            guard let place = copy.graph.place(of: batch.mark), copy.graph.vertices[place].stamp <= stamp else {
                continue
            }
            _ = past.take(batch)
        }
        return past.showsHole(of: batches) ? nil : past.content(of: stream) ?? Channel.Content()
    }
}
