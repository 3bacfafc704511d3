package import MeshCore

/// A write of a large value to the replicated store, proposed one chunk at a time.
///
/// The operation itself follows the last chunk, so an earlier failure changes nothing. Chunks of at most 1 MiB do not
/// hold up other writers.
package struct ChunkedStoreWrite: Sendable {
    /// What the driver does next.
    package enum Step: Equatable, Sendable {
        case propose(KeyValueStore.Operation)
        /// Answer the caller with the outcome of the last proposal.
        case finish
        /// Propose ``ChunkedStoreWrite/cleanUp``, and answer with this failure or else with the last outcome.
        case abort(RequestFailure?)
    }

    /// The outcome of a proposal.
    package enum Outcome: Sendable {
        case applied(KeyValueStore.Result)
        case failed(isDefinite: Bool)
    }

    /// The age in milliseconds at which unreferenced chunks are garbage, far longer than a write may take.
    private static var garbageAge: UInt64 { 600_000 }

    private let key: Bytes
    private let value: Bytes
    /// The value that a compare-and-swap expects; `nil` for a put.
    private let expected: Bytes??
    private let manifest: KeyValueStore.Manifest
    private let deadline: Instant
    /// The number of chunks that are stored.
    private var storedCount: Int = 0

    /// Whether an operation writes a value that does not fit in one command.
    package static func isNeeded(for operation: KeyValueStore.Operation) -> Bool {
        switch operation {
        case .put(_, let value), .compareAndSwap(_, _, let value): value.count > KeyValueStore.valueByteLimit
        case .get, .delete, .openSession, .closeSession: false
        }
    }

    /// Returns `nil` unless the operation writes a value of at most 8 MiB.
    ///
    /// - Parameter number: A random number, which tells this write from others of the same time.
    package init?(_ operation: KeyValueStore.Operation, number: UInt64, at now: ClockReading, timeout: Interval) {
        switch operation {
        case .put(let key, let value): (self.key, self.value, self.expected) = (key, value, .none)
        case .compareAndSwap(let key, let expected, let value):
            (self.key, self.value, self.expected) = (key, value, .some(expected))
        case .get, .delete, .openSession, .closeSession: return nil
        }
        guard value.count <= KeyValueStore.longValueByteLimit else { return nil }
        deadline = now.elapsed + timeout
        manifest = KeyValueStore.Manifest(
            milliseconds: UInt64(max(0, now.wall.nanoseconds / 1_000_000)), number: number, valueByteCount: value.count)
    }

    /// The deletions of the chunks of writers that crashed halfway.
    package func garbage(in store: KeyValueStore) -> [KeyValueStore.Operation] {
        store.abandonedKeyPrefixes(before: max(manifest.milliseconds, Self.garbageAge) - Self.garbageAge)
            .map { .delete(key: $0) }
    }

    /// The deletion of this write's chunks, unless a value refers to them.
    package var cleanUp: KeyValueStore.Operation { .delete(key: manifest.keyPrefix) }

    /// The next step, given the outcome of the last proposal; `nil` at the start.
    package mutating func step(after outcome: Outcome?, at now: Instant) -> Step {
        switch (outcome, storedCount == manifest.pieceCount) {
        case (nil, _): break
        case (.applied, false): storedCount += 1
        // Whether or not the chunk was written, the key keeps its current value.
        case (.failed(let isDefinite), false): return .abort(isDefinite ? nil : .rejected(.busy))
        // If the key had the expected value, a node with a wrong clock has collected the chunks as garbage.
        case (.applied(.mismatch(let found)), true):
            return .abort(expected.map { $0 != found } == true ? nil : .rejected(.busy))
        case (_, true): return .finish
        }
        guard storedCount < manifest.pieceCount else {
            let swap = expected.map {
                KeyValueStore.Operation.compareAndSwap(key: key, expected: $0, value: manifest.bytes)
            }
            return .propose(swap ?? .put(key: key, value: manifest.bytes))
        }
        guard now < deadline else { return .abort(.rejected(.busy)) }
        return .propose(.put(key: manifest.key(of: storedCount), value: manifest.piece(storedCount, of: value)))
    }
}
