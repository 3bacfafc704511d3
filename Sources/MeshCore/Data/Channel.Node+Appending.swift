/// Edits of this node.
extension Channel.Node {
    /// The views of a stream; `nil` if nobody has used it.
    ///
    /// - Complexity: O(log streams).
    public func content(of stream: Bytes) -> Channel.Content? { copy.content(of: stream) }

    /// The entries of a log that have arrived behind a position, in the order of the log, and the position behind them.
    ///
    /// - Complexity: O(entries behind the first new one).
    public func entries(
        of stream: Bytes, after position: Channel.Log.Position
    ) -> (entries: [Channel.Log.Entry], position: Channel.Log.Position) {
        let all = copy.contents[stream]?.log.entries ?? []
        var next = position
        next.batches = copy.graph.vertices.count
        next.entries = all.count
        if position.entries == 0 { return (copy.whole(all), next) }
        var found: [Channel.Log.Entry] = []
        var place = all.count
        while found.count < all.count - position.entries, place > 0 {
            place -= 1
            if copy.graph.place(of: all[place].dot) >= position.batches { found.append(all[place]) }
        }
        return (copy.whole(found.reversed()), next)
    }

    /// Ascending.
    public var streams: [Bytes] { copy.streams }

    /// The number of applied batches.
    public var batchCount: Int { copy.graph.vertices.count }

    /// The number of batches that wait for others.
    public var waitingCount: Int { copy.waitingCount }

    /// The last time at which another member had the same batches and receipts; `nil` if there was none.
    public var lastAgreement: Instant? { memory.agreement }

    /// The size of the batches that are held whole.
    public var heldBytes: Int { memory.heldBytes }

    /// The size of the state that stands for the forgotten ones.
    public var stateBytes: Int { memory.chronicle.byteCount + (memory.inheritance?.state.count ?? 0) }

    /// Whether a part of that state is of a build that kept no proofs, so that no peer can take it.
    public var hasUnprovenState: Bool { memory.inheritance != nil }

    /// A hash of the applied batches: nodes with equal ones have equal contents.
    public var stateHash: UInt64 { copy.graph.sum }

    /// The contents in bytes that are equal on all nodes which have applied the same batches.
    ///
    /// - Complexity: O(batches log batches + size of the contents).
    public var image: [UInt8] { copy.image }

    mutating func handleAppend(
        _ wishes: [Channel.Wish], id request: UInt64, others: Int, at now: Instant, into outbox: inout Effects
    ) {
        guard members.position(of: id).isPresent else { return outbox.output(.refused(id: request, .notMember)) }
        // A member that is alone can still write for itself.
        guard unsigned.count < settings.maxWaiting, others == 0 || holders.open.count < settings.maxWaiting else {
            return outbox.output(.refused(id: request, .crowded))
        }
        guard wishes.allSatisfy({ $0.edit.depth <= Channel.Change<Channel.Reference>.depthLimit }) else {
            return outbox.output(.refused(id: request, .tooDeep))
        }
        joinHeads(at: now, into: &outbox)
        let leftovers = copy.leftovers(of: wishes)
        if let refusal = append(wishes, id: request, others: others, at: now, into: &outbox) {
            return outbox.output(.refused(id: request, refusal))
        }
        guard !leftovers.isEmpty, let batch = copy.batch(leftovers, by: id, time: Channel.Stamp(wall: now)),
            isShort(batch)
        else { return }
        append(batch, into: &outbox)
    }

    private func isShort(_ batch: Channel.Batch) -> Bool {
        batch.byteCount + Channel.Batch.signatureLimit + Reconciliation.listOverhead <= settings.bodyLimit
    }

    /// Appends all wishes in one batch, or long values in several.
    ///
    /// - Returns: Why nothing is appended; `nil` if all is.
    private mutating func append(
        _ wishes: [Channel.Wish], id request: UInt64, others: Int, at now: Instant, into outbox: inout Effects
    ) -> Channel.Refusal? {
        let stamp = Channel.Stamp(wall: now)
        // A batch that is certainly too long is not hashed in vain.
        if wishes.reduce(0, { $0 + $1.edit.valueByteCount }) <= settings.bodyLimit {
            guard let batch = copy.batch(wishes, by: id, time: stamp) else { return .noSuchPlace }
            if isShort(batch) {
                holders.open.append(Channel.Holders.Open(id: request, mark: batch.mark, others: others))
                append(batch, into: &outbox)
                return nil
            }
        }
        // The rest is for the names of the batches that its author had seen, and for the wish itself.
        let parts = copy.parts(of: wishes, pieceByteCount: settings.bodyLimit - 2_048, at: now) { [random, id] place in
            random.bits(.channelPieces, id.rawValue, UInt64(bitPattern: now.nanoseconds), UInt64(UInt(place)))
        }
        guard let parts, let last = parts.last else { return .tooLarge }
        // Pieces of values are in vain if what they belong to is refused; those of a text follow each other.
        if parts[0][0].stream != last[0].stream {
            guard let batch = copy.batch(last, by: id, time: stamp) else { return .noSuchPlace }
            guard isShort(batch) else { return .tooLarge }
        }
        for (place, part) in parts.enumerated() {
            guard let batch = copy.batch(part, by: id, time: stamp) else { return .noSuchPlace }
            if place == parts.count - 1 {
                holders.open.append(Channel.Holders.Open(id: request, mark: batch.mark, others: others))
            }
            append(batch, into: &outbox)
        }
        return nil
    }

    /// Joins the latest batches as long as there are more than one batch can name.
    ///
    /// Only forks make so many.
    private mutating func joinHeads(at now: Instant, into outbox: inout Effects) {
        while copy.graph.heads.count > Channel.Batch.seenLimit {
            guard let batch = copy.batch([], by: id, time: Channel.Stamp(wall: now)) else { return }
            append(batch, into: &outbox)
        }
    }

    private mutating func append(_ batch: Channel.Batch, into outbox: inout Effects) {
        _ = copy.take(batch)
        unsigned.append(Channel.Item(batch))
        outbox.output(.applied(batch))
        outbox.output(.sign(batch.mark))
    }

    /// Publishes an own item: stores it, reports it, and pushes it.
    mutating func handleSigned(
        _ mark: Channel.Mark, _ signature: Bytes, at now: Instant, into outbox: inout Effects
    ) {
        guard let first = unsigned.first, first.mark == mark else { return }
        _ = unsigned.popFirst()
        let item = first.signed(signature)
        keep(item, into: &outbox)
        switch item.kind {
        case .batch:
            confirm(into: &outbox)
            setReceiptTimer(at: now, into: &outbox)
        case .receipt(let receipt): holders.note(receipt, copy.graph)
        case .forgotten: break
        }
        push([item], except: nil, at: now, into: &outbox)
    }
}

extension Channel.Node {
    /// The authors who are known to have signed two batches with one number, ascending.
    public var forkers: [NodeID] { members.filter { copy.graph.hasForked($0) } }

    /// Whether a batch is part of the contents.
    public func hasApplied(_ mark: Channel.Mark) -> Bool { copy.graph.place(of: mark) != nil }

    /// The forgotten batches, causes first; the last one of each author has its signature.
    ///
    /// - Complexity: O(size of the state).
    package var forgottenBatches: [Channel.Batch] {
        (try? Channel.Offer(memory.chronicle.excerpt(behind: [])))?.batches ?? []
    }

    /// Some of the held items, for liars in simulations.
    package func items(_ count: Int, from bits: UInt64) -> [Channel.Item] {
        var items: [Channel.Item] = []
        let held = comparer.replica.count
        guard held > 0 else { return [] }
        var skipped = Random.place(in: held, from: bits)
        comparer.replica.store.forEach { slot in
            if skipped > 0 { skipped -= 1 } else if items.count < count { items.append(slot.item) }
        }
        return items
    }
}
