extension Channel {
    /// Batches that wait for others.
    struct Backlog: Sendable {
        /// A waiting batch; those that their author wrote earlier come first.
        private struct Place: Comparable, Sendable {
            let first: UInt32
            let mark: Mark
            /// The batch that it waits for.
            var missing = Mark.none

            static func < (left: Place, right: Place) -> Bool { (left.first, left.mark) < (right.first, right.mark) }
        }

        /// By the mark of the first batch that they lack.
        private var batches = SortedMap<Mark, [Batch]>()
        /// Those of each author, ascending.
        private var queues = SortedMap<NodeID, [Place]>()
        private(set) var count = 0

        var all: [Batch] { batches.values.flatMap { $0 } }

        func count(of author: NodeID) -> Int { queues[author]?.count ?? 0 }

        func contains(_ batch: Batch) -> Bool {
            queues[batch.author]?.position(of: Place(first: batch.first, mark: batch.mark)).isPresent ?? false
        }

        /// Whether a batch comes behind all waiting ones of its author.
        func wouldEnd(with batch: Batch) -> Bool {
            queues[batch.author]?.last.map { $0 < Place(first: batch.first, mark: batch.mark) } ?? true
        }

        /// - Complexity: O(``count``), for moving memory.
        mutating func add(_ batch: Batch, lacking missing: Mark) {
            batches[missing, default: []].append(batch)
            let place = Place(first: batch.first, mark: batch.mark, missing: missing)
            queues[batch.author, default: []].insertInOrder(place)
            count += 1
        }

        /// Removes and returns the batches that wait for one.
        mutating func release(after mark: Mark) -> [Batch] {
            guard count > 0, let released = batches.removeValue(forKey: mark) else { return [] }
            for batch in released {
                queues[batch.author, default: []].removeInOrder(Place(first: batch.first, mark: batch.mark))
            }
            count -= released.count
            return released
        }

        /// Removes and returns the last waiting batch of an author.
        mutating func removeLast(of author: NodeID) -> Batch? {
            guard let last = queues[author, default: []].popLast(),
                var others = batches.removeValue(forKey: last.missing),
                let index = others.lastIndex(where: { $0.mark == last.mark })
            else { return nil }
            let batch = others.remove(at: index)
            if !others.isEmpty { batches[last.missing] = others }
            count -= 1
            return batch
        }
    }
}
