/// The encoding of a replica in a checkpoint: its pruned graph, followed by its contents and its authors' keys.
extension Channel.Replica {
    /// Encodes the contents, and of the batches below a frontier only those that still have a visible value.
    func checkpointEncoding(floor: Channel.BranchVersionVector) -> Bytes {
        var isKept = [Bool](repeating: false, count: graph.vertices.count)
        let contents = pruned(contents, &isKept)
        let graph = graph.pruned(below: floor, keeping: isKept)
        var (writer, encoder) = (WireWriter(), Channel.CanonicalEncoder(graph))
        graph.write(to: &writer)
        encoder.write(map: contents)
        writer.block(Bytes(encoder.writer.bytes))
        if !keys.identities.isEmpty { writer.field(keys.identities) }
        return Bytes(writer.take())
    }

    /// Returns a map without its unused keys, and marks the batches that give visible values their IDs and order.
    private func pruned(
        _ map: SortedMap<Bytes, Channel.Content>, _ isKept: inout [Bool]
    ) -> SortedMap<Bytes, Channel.Content> {
        var result = SortedMap<Bytes, Channel.Content>()
        for (key, var content) in map {
            for entry in content.register.entries { isKept[graph.index(of: entry.dot)] = true }
            for entry in content.log.entries { isKept[graph.index(of: entry.dot)] = true }
            content.list.forEachRun { run in
                guard !run.isErased else { return }
                for offset in 0..<Int(run.count) { isKept[graph.index(of: run.first.advanced(by: offset))] = true }
            }
            content.map = pruned(content.map, &isKept)
            // A concurrent edit may refer to the totals of a counter, and to the positions of deleted elements.
            let isUnused = content.counter.sums.isEmpty && content.text.isUnused && content.list.isUnused
            if !isUnused || !content.map.isEmpty || !content.isEmpty || !content.register.entries.isEmpty {
                result[key] = content
            }
        }
        return result
    }

    init(checkpoint: Bytes, hash: Channel.BatchHash) throws(WireError) {
        var reader = WireReader(checkpoint)
        self.graph = try Channel.CausalGraph.read(from: &reader, sum: hash.low)
        var decoder = Channel.CanonicalDecoder(reader.rest(), graph)
        self.contents = try decoder.map(depth: 0)
        keys.pin(try decoder.identities())
    }

    /// Applies batches in causal order, assuming that their missing dependencies have been forgotten.
    ///
    /// Other nodes cannot make that assumption consistently, so the result must become a checkpoint.
    ///
    /// - Parameters:
    ///   - history: Also the known batches that the new ones depend on; they tell what each new one had seen.
    ///   - includingDependents: Whether a batch that seems forgotten counts as new if it depends on a new one.
    /// - Returns: The batches that were new.
    mutating func attach(_ history: [Channel.Batch], includingDependents: Bool = false) -> [Channel.Batch] {
        var forgotten = Channel.ForgottenDependencies()
        let knownCount = graph.vertices.count
        return history.filter { batch in
            let isDependent =
                includingDependents && graph.index(of: batch.hash) == nil
                && (batch.dependencies + [batch.previous]).contains { graph.index(of: $0) ?? -1 >= knownCount }
            guard isDependent || !graph.contains(batch) else {
                forgotten.add(batch, of: graph)
                return false
            }
            guard graph.canAttach(batch) else { return false }
            let past = forgotten.past(of: batch, in: graph)
            let index = graph.add(batch).index
            graph.restore(past: past)
            applyOperations(of: batch, at: index)
            return true
        }
    }

    /// Numbers the log entries so that a ``Channel/Log/Position`` in an earlier replica remains valid.
    mutating func keepArrivalOrder(of old: Channel.Replica) {
        for index in 0..<contents.count {
            let earlier = old.contents[contents.keys[index]]?.log ?? Channel.Log()
            contents[at: index].log.keepArrivalOrder(of: earlier)
        }
    }
}

extension Channel.Log {
    fileprivate mutating func keepArrivalOrder(of earlier: Channel.Log) {
        // The effective timestamps may differ between checkpoints.
        func name(_ entry: Entry) -> (Channel.BatchHash, UInt32) { (entry.version.hash, entry.version.number) }
        let sorted = earlier.entries.sorted { name($0) < name($1) }
        var next = earlier.arrivalCount
        for index in entries.indices {
            let wanted = name(entries[index])
            let slot = sorted.lowerBound { name($0) < wanted }
            let isOld = slot < sorted.count && name(sorted[slot]) == wanted
            entries[index].arrival = isOld ? sorted[slot].arrival : next
            if !isOld { next += 1 }
        }
        withdrawnCount = next - entries.count
    }
}
