import MeshCore

extension Channel {
    /// The types whose values a later edit can take back.
    package enum ErasableType: Sendable { case register, list, text, set }

    /// The values that compacted batches have replaced or removed, which no reader of the past sees.
    ///
    /// A batch keeps the short ones, text and the elements of sets, because its signature covers them.
    struct ErasedValues {
        /// Ranges of operation numbers, in ascending order, of which none overlap.
        private var ranges: [(author: NodeID, first: UInt64, end: UInt64)] = []

        /// - Complexity: O(operations × log operations).
        init(by batches: [Batch]) {
            var all: [(author: NodeID, first: UInt64, end: UInt64)] = []
            func add(_ author: NodeID, _ first: UInt32, count: Int = 1) {
                all.append((author, UInt64(first), UInt64(first) + UInt64(clamping: count)))
            }
            for batch in batches {
                var number: UInt32 = batch.first
                for operation in batch.operations {
                    switch operation.innermost.change {
                    case .write(_, over: let old): for value in old { add(value.author, value.number) }
                    case .remove(_, over: let old):
                        // The removal names the element too.
                        add(batch.author, number)
                        for value in old { add(value.author, value.number) }
                    case .insert(_, over: let old): for value in old { add(value.author, value.number) }
                    case .erase(let spans), .drop(let spans):
                        for span in spans { add(span.first.author, span.first.number, count: span.count) }
                    case .pass, .add, .reset, .append, .type, .place, .at: break
                    }
                    number &+= UInt32(truncatingIfNeeded: operation.change.count)
                }
            }
            for range in all.sorted(by: { ($0.author, $0.first) < ($1.author, $1.first) }) {
                guard let last = ranges.last, last.author == range.author, range.first <= last.end else {
                    ranges.append(range)
                    continue
                }
                ranges[ranges.count - 1].end = max(last.end, range.end)
            }
        }

        func contains(_ number: UInt32, of author: NodeID) -> Bool {
            let next: Int = ranges.lowerBound { ($0.author, $0.first) <= (author, UInt64(number)) }
            return next > 0 && ranges[next - 1].author == author && UInt64(number) < ranges[next - 1].end
        }
    }
}
