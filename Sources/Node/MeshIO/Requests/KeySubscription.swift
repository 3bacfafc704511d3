public import MeshCore
import Synchronization

/// A subscriber's buffer of unread key changes or messages.
///
/// Only the newest change of each key is kept, so a slow reader misses intermediate values but never the latest one,
/// and memory is bounded by the number of keys.
package final class KeySubscription: Sendable {
    /// A key, or a key prefix followed by `*`; `nil` subscribes to the messages sent to this node.
    package let pattern: Bytes?
    /// The most buffered messages, beyond which the oldest are dropped; one repair can bring 4,096 at once.
    private static let messageLimit = 5_120

    private struct State {
        /// The changed keys, in the order of their first change since they were last taken.
        var order = Ring<Bytes>()
        var newest: [Bytes: Mesh.Change] = [:]
        var messages = Ring<Mesh.Message>()
        /// The messages that were dropped since the last one was taken.
        var missedCount: Int = 0
        var waiters: [CheckedContinuation<Void, Never>] = []
        var hasEnded = false
    }

    private let state = Mutex(State())
    private let onUpdate: @Sendable () -> Void

    /// Creates a subscription whose `onUpdate` is called from the node's loop after each change, and when it ends.
    package init(_ pattern: Bytes?, onUpdate: @escaping @Sendable () -> Void = {}) {
        self.pattern = pattern
        self.onUpdate = onUpdate
    }

    func publish(_ change: Mesh.Change) {
        update { state in
            if state.newest.updateValue(change, forKey: change.key) == nil { state.order.append(change.key) }
        }
    }

    /// Returns whether an older message had to be dropped.
    func publish(_ message: Mesh.Message) -> Bool {
        guard pattern == nil else { return false }
        var isFull: Bool = false
        update { state in
            #if MUTANTS
            if RuntimeMutant.readerOverflowsSilently.isEnabled, state.messages.count == 1_024 { return }
            #endif
            isFull = state.messages.count == Self.messageLimit
            if isFull, state.messages.popFirst() != nil { state.missedCount += 1 }
            state.messages.append(message)
        }
        return isFull
    }

    func noteMissed(_ count: Int) { state.withLock { $0.missedCount += min(count, .max - $0.missedCount) } }

    /// Removes and returns the next message, if there is one, with the number of those lost since the last.
    package func takeMessage() -> (message: Mesh.Message, missedCount: Int)? {
        state.withLock { state in
            state.messages.popFirst().map { ($0, exchange(&state.missedCount, with: 0)) }
        }
    }

    /// Ends the sequence of changes.
    func end() { update { $0.hasEnded = true } }

    private func update(_ change: (inout State) -> Void) {
        let waiters = state.withLock { state in
            guard !state.hasEnded else { return [] as [CheckedContinuation<Void, Never>] }
            change(&state)
            defer { state.waiters = [] }
            return state.waiters
        }
        for waiter in waiters { waiter.resume() }
        onUpdate()
    }

    /// Removes and returns the next change, if there is one.
    package func take() -> Mesh.Change? {
        state.withLock { state in state.order.popFirst().flatMap { state.newest.removeValue(forKey: $0) } }
    }

    /// Whether no changes will follow the buffered ones.
    package var hasEnded: Bool { state.withLock { $0.hasEnded } }

    /// Waits for the next change; `nil` at the end.
    func next() async -> Mesh.Change? {
        while true {
            if let change = take() { return change }
            if hasEnded { return nil }
            await withTaskCancellationHandler {
                await withCheckedContinuation { waiter in
                    let isDue = state.withLock { state in
                        guard state.order.isEmpty && !state.hasEnded else { return true }
                        state.waiters.append(waiter)
                        return false
                    }
                    if isDue { waiter.resume() }
                }
            } onCancel: {
                end()
            }
        }
    }
}

extension Mesh {
    /// A change of a key in the gossip state.
    public struct Change: Hashable, Sendable {
        public let key: Bytes
        /// `nil` if the key was deleted or has expired.
        public let value: Bytes?
        public let version: Gossip.Version
    }

    /// The changes of the keys that match a pattern, beginning with their current values.
    ///
    /// A slow reader misses intermediate values, but never the latest one. A value may be repeated. The sequence ends
    /// when the node stops, or when the reading task is cancelled.
    public struct Changes: AsyncSequence, Sendable {
        let mesh: Mesh
        let pattern: Bytes

        /// Subscribes to the keys.
        public func makeAsyncIterator() -> Iterator { Iterator(mesh: mesh, pattern: pattern) }

        /// The position of one reader.
        public final class Iterator: AsyncIteratorProtocol {
            private let mesh: Mesh
            private let subscription: KeySubscription

            fileprivate init(mesh: Mesh, pattern: Bytes) {
                self.mesh = mesh
                self.subscription = KeySubscription(pattern)
                mesh.post(.subscribe(subscription))
            }

            /// Returns the next change, or `nil` at the end.
            public func next() async -> Change? { await subscription.next() }

            deinit { mesh.post(.unsubscribe(subscription)) }
        }
    }
}
