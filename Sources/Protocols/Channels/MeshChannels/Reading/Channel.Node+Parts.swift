/// Reading part of a CRDT, at a cost that does not depend on the size of the stream's other values.
extension Channel.Node {
    /// All streams as they are stored: long values are manifests, and their pieces are streams of their own.
    package var storedStreams: SortedMap<Bytes, Channel.Content> { replica.contents }

    /// Whether a stream holds the pieces of a long value.
    package static func holdsPieces(_ stream: Bytes) -> Bool { stream.hasPrefix(KeyValueStore.Manifest.magicPrefix) }

    /// Returns the stored CRDTs of a stream, or those under a path of map keys.
    package func storedContent(of stream: Bytes, at keys: [Bytes] = []) -> Channel.Content {
        var content = replica.contents[stream]
        for key in keys { content = content?.map[key] }
        return content ?? Channel.Content()
    }

    /// Returns a stored entry with its whole value.
    package func reassembled(_ entry: Channel.Log.Entry) -> Channel.Log.Entry { replica.reassembled([entry])[0] }

    /// Returns the IDs of the elements in a range of one of this node's lists or texts.
    package func ids<Unit>(in range: Range<Int>, of list: Channel.List<Unit>) -> [Channel.EntryID] {
        (list.spans(at: range.lowerBound, count: range.count) ?? []).flatMap { span in
            (0..<span.count).map { Channel.EntryID(replica.graph.version(of: span.first.advanced(by: $0))) }
        }
    }

    /// Returns the index after an element, even if it was deleted, or `nil` if the list never had it.
    package func index<Unit>(after id: Channel.EntryID, in list: Channel.List<Unit>) -> Int? {
        guard let dot = locate(id)?.dot ?? forgottenDot(of: id), let part = list.part(from: dot, count: 1) else {
            return nil
        }
        return part.index + (part.isErased ? 0 : 1)
    }

    /// Returns the dot of an edit whose hash a checkpoint has dropped, if its number alone identifies it.
    private func forgottenDot(of id: Channel.EntryID) -> Channel.Dot? {
        let branches = replica.graph.branches(of: id.author)
        guard branches.count == 1, id.sequence > 0 else { return nil }
        let dot = Channel.Dot(branch: branches[0], number: id.sequence)
        return replica.graph.forgotten.floor.contains(dot) ? dot : nil
    }

    /// The batch that was applied last, or `nil` if there is none.
    package var lastAppliedBatch: Channel.BatchHash? { replica.graph.vertices.last?.hash }

    /// Returns the batch that was applied next, or `nil` if its operations are unavailable or there is none.
    package func batch(appliedAfter previous: Channel.BatchHash?) -> Channel.Batch? {
        var index = 0
        if let previous {
            guard let found = replica.graph.index(of: previous) else { return nil }
            index = found + 1
        }
        guard index < batchCount else { return nil }
        if let batch = storedBatch(index) { return batch }
        let hash = vertex(index).hash
        for slot in 0..<unsigned.count {
            if case .batch(let batch) = unsigned[slot].kind, batch.hash == hash { return batch }
        }
        return nil
    }
}

extension Channel.Register {
    /// The concurrent values as they are stored, with their authors and IDs, in the order of ``values``.
    package var storedEntries: [Channel.Log.Entry] {
        writes.filter { $0.mayShow }.map {
            Channel.Log.Entry(
                dot: $0.entry.dot, version: $0.entry.version, date: $0.entry.version.stamp, value: $0.value)
        }
    }
}

extension Channel.Counter {
    /// Whether there are additions that no reset has cancelled, even if their sum is 0.
    package var hasAdditions: Bool { !isEmpty }
}

extension Channel.ValueSet {
    /// Returns the index in ``values`` of the first element that is greater than the given one.
    package func index(after value: Bytes) -> Int { additions.keys.lowerBound { $0 <= value } }
}

extension Channel.List {
    /// Returns the visible elements in a range.
    ///
    /// - Complexity: O(runs + length of the range).
    package func elements(in range: Range<Int>) -> [Unit] {
        var result: [Unit] = []
        var start = 0
        forEachRun { run in
            guard !run.isErased else { return }
            let end = start + Int(run.count)
            if start < range.upperBound, end > range.lowerBound {
                result += units(of: run).prefix(range.upperBound - start).dropFirst(max(range.lowerBound - start, 0))
            }
            start = end
        }
        return result
    }
}
