import Dispatch
import Synchronization

/// Runs pieces of work on several threads, with results that do not depend on their number.
struct Workers: Sendable {
    let count: Int

    /// Splits `0..<total` into consecutive ranges, and returns the result for each in order.
    func map<Result: Sendable>(
        over total: Int, leastPerPiece: Int, _ work: @Sendable (Range<Int>) -> Result
    ) -> [Result] {
        let pieces = count == 1 ? 1 : min(count * 4, total / leastPerPiece)
        guard pieces > 1 else { return [work(0..<total)] }
        let next = Atomic<Int>(0)
        let results = Mutex([Result?](repeating: nil, count: pieces))
        DispatchQueue.concurrentPerform(iterations: min(count, pieces)) { _ in
            while case let piece = next.add(1, ordering: .relaxed).oldValue, piece < pieces {
                let result = work(total * piece / pieces..<total * (piece + 1) / pieces)
                results.withLock { $0[piece] = result }
            }
        }
        return results.withLock { $0.compactMap { $0 } }
    }
}
