/// Reading the past, as far as no checkpoint has replaced it and compaction has not erased its values.
extension Channel.Node {
    /// The stored batches with their effective times, in an order that is causal and the same on all nodes.
    ///
    /// - Complexity: O(all batches), since the snapshot must be decoded.
    package var timeline: [(batch: Channel.Batch, time: Channel.Stamp)] { timeline(from: compactedBatches) }

    private func timeline(from compacted: [Channel.Batch]) -> [(batch: Channel.Batch, time: Channel.Stamp)] {
        let graph: Channel.CausalGraph = replica.graph
        let uncompacted: [Channel.Batch] = graph.vertices.indices.compactMap {
            isCompacted(graph.vertices[$0]) ? nil : storedBatch($0)
        }
        let all: [(batch: Channel.Batch, time: Channel.Stamp)] = (compacted + uncompacted).compactMap { batch in
            graph.index(of: batch.hash).map { (batch, graph.vertices[$0].stamp) }
        }
        return all.sorted { $0.batch.orderKey(at: $0.time) < $1.batch.orderKey(at: $1.time) }
    }

    /// Returns edits since the last checkpoint, oldest first; `nil` if this node does not know the edit `last`.
    ///
    /// An edit of a node that was offline takes its place by its time, which may be before `last`.
    ///
    /// - Parameter stream: `nil` for all streams.
    /// - Complexity: O(all batches).
    public func history(of stream: Bytes? = nil, after last: Channel.EntryID? = nil, limit: Int = .max)
        -> [Channel.Revision]?
    {
        var start: Channel.TotalOrderKey?
        if let last {
            guard let index = replica.graph.index(of: last.batch) else { return nil }
            let stamp: Channel.Stamp = replica.graph.vertices[index].stamp
            start = Channel.TotalOrderKey(stamp: stamp, author: last.author, number: last.sequence, hash: last.batch)
        }
        var (found, pieces): ([Channel.Revision], PastPieces) = ([], PastPieces())
        let compacted: [Channel.Batch] = compactedBatches
        let erasure: Channel.ErasedValues = Channel.ErasedValues(by: compacted)
        for (batch, time) in timeline(from: compacted) where found.count < limit {
            let isErased: (UInt32) -> Bool = { batch.isElided($0) || erasure.contains($0, of: batch.author) }
            var key: Channel.TotalOrderKey = batch.orderKey(at: time)
            for operation in batch.operations {
                defer { key.number += UInt32(operation.change.count) }
                guard !Self.holdsPieces(operation.stream) else {
                    pieces.add(operation, isErased: batch.isElided(key.number))
                    continue
                }
                guard found.count < limit, stream ?? operation.stream == operation.stream, !operation.isMarker,
                    start.map({ $0 < key }) ?? true
                else { continue }
                let (keys, change): ([Bytes], Channel.Change<Channel.OperationReference>) = operation.innermost
                guard let action = batch.action(of: change, number: key.number, pieces, isErased) else { continue }
                found.append(
                    Channel.Revision(
                        id: Channel.EntryID(key), time: time, date: date(of: batch), stream: operation.stream,
                        keys: keys, action: action))
            }
        }
        return found
    }

    /// Returns the CRDTs of a stream as of an earlier time, or `nil` if compaction has erased a value visible then.
    ///
    /// An edit counts from the millisecond of its ``Channel/Revision/time``. The result is also `nil` for a time before
    /// the last edit in the checkpoint.
    ///
    /// - Complexity: O(all batches).
    public func content(of stream: Bytes, at time: Instant) -> Channel.Content? {
        content(of: stream, at: time, now: .distantFuture)
    }

    package func content(of stream: Bytes, at time: Instant, now: Instant) -> Channel.Content? {
        rewound(to: time, for: stream, now: now).map { $0.content(of: stream) ?? Channel.Content() }
    }

    private func date(of batch: Channel.Batch) -> Channel.Stamp {
        replica.graph.index(of: batch.hash).map { replica.graph.vertices[$0].date } ?? batch.time
    }

    /// Returns a copy from which one stream can be read as of an earlier time; see ``content(of:at:)``.
    ///
    /// - Parameters:
    ///   - now: The reader's time. An edit with a later stamp builds on a wrong clock, and counts from its date.
    ///   - isRead: Whether the reader sees a CRDT under the keys of some maps.
    package func rewound(
        to time: Instant, for stream: Bytes, now: Instant = .distantFuture,
        reading isRead: (_ keys: [Bytes], Channel.ErasableType) -> Bool = { _, _ in true }
    ) -> Channel.Node? {
        let end: Channel.Stamp = Channel.Stamp(milliseconds: Channel.Stamp(wall: time).milliseconds, counter: .max)
        var past: Channel.Replica = baseReplica
        let present: Channel.Stamp = max(end, Channel.Stamp(wall: now))
        guard !past.graph.vertices.contains(where: { $0.stamp > end }) else { return nil }
        let compacted: [Channel.Batch] = compactedBatches
        let all: [(batch: Channel.Batch, time: Channel.Stamp)] = timeline(from: compacted)
        let last: Int? = all.lastIndex { ($0.time > present ? date(of: $0.batch) : $0.time) <= end }
        let batches: [Channel.Batch] = all.prefix(last.map { $0 + 1 } ?? 0).map { $0.batch }
        for batch in batches { _ = past.add(batch) }
        let pieces: [Bytes] = past.contents[stream]?.pieceStreams(under: [], isRead) ?? []
        let (live, erasure) = (Channel.LiveValues(of: past, hasAllTypes: true), Channel.ErasedValues(by: compacted))
        for batch in batches {
            guard let branch = past.graph.index(of: batch.hash).map({ past.graph.vertices[$0].branch }) else {
                continue
            }
            let isErased: (UInt32) -> Bool = { batch.isElided($0) || erasure.contains($0, of: batch.author) }
            let isExposed: Bool = batch.erasableNumbers(in: stream, pieces, isRead).contains {
                isErased($0) && !live.isReplaced(Channel.Dot(branch: branch, number: $0))
            }
            if isExposed { return nil }
        }
        var copy: Channel.Node = self
        copy.replica = past
        return copy
    }
}

/// The pieces of the long values that a history has come across, including those that were deleted later.
private struct PastPieces {
    private var streams: SortedMap<Bytes, SortedMap<Bytes, Bytes>> = SortedMap()

    mutating func add(_ operation: Channel.Operation, isErased: Bool) {
        guard !isErased, case .at(let key, .write(let part?, _)) = operation.change else { return }
        streams[operation.stream, default: SortedMap()][key] = part
    }

    /// Returns the value that a stored one stands for; `nil` if its pieces are erased or in a checkpoint.
    func whole(_ value: Bytes) -> Bytes? {
        guard let manifest = KeyValueStore.Manifest(value) else { return value }
        return streams[manifest.keyPrefix].flatMap { manifest.value(from: zip($0.keys, $0.values).map { ($0, $1) }) }
    }
}

extension Channel.Content {
    /// The streams with the pieces of the long values in the registers that are read.
    fileprivate func pieceStreams(under path: [Bytes], _ isRead: ([Bytes], Channel.ErasableType) -> Bool) -> [Bytes] {
        var streams: [Bytes] =
            isRead(path, .register) ? register.values.compactMap { KeyValueStore.Manifest($0)?.keyPrefix } : []
        for (key, inner) in zip(map.keys, map.values) { streams += inner.pieceStreams(under: path + [key], isRead) }
        return streams
    }
}

extension Channel.Operation {
    /// Its change of a CRDT other than a map, with the keys of the maps around that.
    package var innermost: (keys: [Bytes], change: Channel.Change<Channel.OperationReference>) {
        var (keys, inner): ([Bytes], Channel.Change<Channel.OperationReference>) = ([], change)
        while case .at(let name, let next) = inner { (keys, inner) = (keys + [name], next) }
        return (keys, inner)
    }
}

extension Channel.Batch {
    fileprivate func orderKey(at time: Channel.Stamp) -> Channel.TotalOrderKey {
        Channel.TotalOrderKey(stamp: time, author: author, number: first, hash: hash)
    }

    fileprivate func erasableNumbers(
        in stream: Bytes, _ pieces: [Bytes], _ isRead: ([Bytes], Channel.ErasableType) -> Bool
    ) -> [UInt32] {
        var (numbers, start): ([UInt32], UInt32) = ([], first)
        for operation in operations {
            let end: UInt32 = start + UInt32(operation.change.count)
            defer { start = end }
            let (keys, change): ([Bytes], Channel.Change<Channel.OperationReference>) = operation.innermost
            let type: Channel.ErasableType
            switch change {
            case .write(let stored?, _) where isElided(start) || Channel.Register.Header.split(stored).0.hasValue:
                type = .register
            case .place: type = .list
            case .type: type = .text
            case .insert: type = .set
            case _: continue
            }
            #if MUTANTS
            if Mutant.erasureHidesStream.isEnabled, operation.stream == stream { numbers += start..<end }
            #endif
            if operation.stream == stream ? isRead(keys, type) : pieces.contains(operation.stream) {
                numbers += start..<end
            }
        }
        return numbers
    }

    /// Returns `nil` for a change that does nothing, and for one of a set or a text of which all is erased.
    fileprivate func action(
        of change: Channel.Change<Channel.OperationReference>, number: UInt32, _ pieces: PastPieces,
        _ isErased: (UInt32) -> Bool
    ) -> Channel.Revision.Action? {
        #if MUTANTS
        if Mutant.historyShowsHashes.isEnabled, case .write(let value?, _) = change { return .write(value) }
        #endif
        switch change {
        case .pass, .at: return nil
        case .write(let stored?, _):
            guard !isElided(number) else { return .write(nil) }
            let (header, value): (Channel.Register.Header, Bytes) = Channel.Register.Header.split(stored)
            guard header.hasValue else { return header.kind == .deletion ? .clear : nil }
            return .write(isErased(number) ? nil : pieces.whole(value))
        case .write(nil, _): return .clear
        case .add(let amount): return .add(amount)
        case .reset: return .reset
        case .insert(let value, _): return isErased(number) ? nil : .insert(value)
        case .remove(let value, _): return isErased(number) ? nil : .remove(value)
        case .append(let value): return .append(pieces.whole(value))
        case .type(let text, _, _):
            let kept: [UInt8] = (0..<text.count).compactMap { isErased(number + UInt32($0)) ? nil : text[$0] }
            return kept.isEmpty ? nil : .insertText(Bytes(kept))
        case .erase(let spans): return .removeText(byteCount: spans.reduce(0) { $0 &+ $1.count })
        case .place(let elements, _, _):
            return .insertElements(elements.indices.map { isErased(number + UInt32($0)) ? nil : elements[$0] })
        case .drop(let spans): return .removeElements(count: spans.reduce(0) { $0 &+ $1.count })
        }
    }
}
