import MeshChannels
import MeshCore
import Scenarios

/// Compares the history of a node, and its contents at an earlier time, with the batches that their authors wrote.
extension ChannelModel {
    /// Returns what is wrong; the node must have no checkpoint, and no batch that waits for its signature.
    func historyFault(of node: Channel.Node, applied: BitSet) -> String? {
        let (timeline, history) = (node.timeline, node.history() ?? [])
        let order: [Int] = timeline.compactMap { indices[$0.batch.hash] }
        guard order.sorted() == applied.members else { return "has other batches than the node has applied" }
        let compacted: SortedSet<Channel.BatchHash> = SortedSet(node.compactedBatches.map { $0.hash })
        var revisions: ArraySlice<Channel.Revision> = history[...]
        for index in order {
            let isCompacted: Bool = compacted.contains(batches[index].hash)
            for edit in Self.edits(of: batches[index]) {
                let mayBeErased: Bool = isCompacted && edit.isOfSetOrText
                guard let revision = revisions.first, edit.id == "\(revision.id.author):\(revision.id.sequence)" else {
                    if mayBeErased { continue }
                    return "lacks the edit \(edit.id)"
                }
                revisions.removeFirst()
                guard let written = edit.value, let shown = revision.action.values.first ?? nil,
                    KeyValueStore.Manifest(written) == nil, shown != written
                else { continue }
                var rest: ArraySlice<UInt8> = shown.slice
                for byte in written.slice where rest.first == byte { rest.removeFirst() }
                if !mayBeErased || !rest.isEmpty { return "has another value for \(edit.id)" }
            }
        }
        guard revisions.isEmpty else { return "has an edit too many" }
        guard !history.isEmpty else { return nil }
        let middle: Channel.Revision = history[history.count / 2]
        var state: NodeState = NodeState()
        for (index, entry) in zip(order, timeline) where entry.time.milliseconds <= middle.time.milliseconds {
            apply(index, in: &state)
        }
        let time: Instant = .zero + .milliseconds(Int64(clamping: middle.time.milliseconds))
        guard let content = node.content(of: middle.stream, at: time) else {
            if node.compactedBatches.isEmpty { return "has no content at \(time)" }
            return Self.refusesIntactPart(of: middle.stream, at: time, node, history)
                ? "refuses to read at \(time) a part of a stream in which nothing is erased" : nil
        }
        let difference = state.streams[middle.stream]?.difference(from: content)
        return difference.map { text, _ in "has a stream that at \(time) \(text)" }
    }

    /// Whether a reader is refused although it avoids the registers and lists in which the history shows an erasure.
    private static func refusesIntactPart(
        of stream: Bytes, at time: Instant, _ node: Channel.Node, _ history: [Channel.Revision]
    ) -> Bool {
        let erased: [(keys: [Bytes], isRegister: Bool)] = history.compactMap { revision in
            guard revision.stream == stream, revision.action.values.contains(nil) else { return nil }
            return (revision.keys, revision.action == .write(nil))
        }
        return node.rewound(to: time, for: stream) { keys, type in
            (type == .register || type == .list)
                && !erased.contains { $0.keys == keys && $0.isRegister == (type == .register) }
        } == nil
    }

    /// The edits of the application, each with the first value that it adds.
    private static func edits(of batch: Channel.Batch) -> [(id: String, value: Bytes?, isOfSetOrText: Bool)] {
        var (edits, number): ([(id: String, value: Bytes?, isOfSetOrText: Bool)], Int) = ([], Int(batch.first))
        for operation in batch.operations {
            var change: Channel.Change<Channel.OperationReference> = operation.change
            while case .at(_, let inner) = change { change = inner }
            let (value, count): (Bytes?, Int) =
                switch change {
                case .write(let value, _): (value, 1)
                case .append(let value), .insert(let value, _), .remove(let value, _): (value, 1)
                case .type(let text, _, _): (text, text.count)
                case .place(let elements, _, _): (elements.first, elements.count)
                case .pass, .add, .reset, .erase, .drop, .at: (nil, 1)
                }
            if change != .pass, !operation.isMarker, !Channel.Node.holdsPieces(operation.stream) {
                let isOfSetOrText: Bool =
                    switch change {
                    case .insert, .remove, .type: true
                    case _: false
                    }
                edits.append(("\(batch.author):\(number)", value, isOfSetOrText))
            }
            number += count
        }
        return edits
    }
}
