package import MeshCore
import Synchronization

/// Notifies the readers of a stream when it changes.
///
/// Notifications carry no data: a reader fetches the current state itself, so a slow reader uses no extra memory.
package final class ChannelWatchers: Sendable {
    private struct Watcher {
        let channel: Bytes
        let stream: Bytes
        let changes: AsyncStream<Void>.Continuation
    }

    private struct State {
        var watchers: [Int: Watcher] = [:]
        var nextNumber = 0
        var hasEnded = false
        var replacementCounts: [Bytes: Int] = [:]
    }

    private let state = Mutex(State())

    /// Returns notifications of a stream's changes after this call; unread notifications are coalesced.
    package func changes(of channel: Bytes, _ stream: Bytes) -> AsyncStream<Void> {
        let (changes, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let number: Int? = state.withLock { state in
            guard !state.hasEnded else { return nil }
            state.nextNumber += 1
            state.watchers[state.nextNumber] = Watcher(channel: channel, stream: stream, changes: continuation)
            return state.nextNumber
        }
        if let number {
            continuation.onTermination = { [weak self] _ in self?.remove(number) }
        } else {
            continuation.finish()
        }
        return changes
    }

    private func remove(_ number: Int) { state.withLock { $0.watchers[number] = nil } }

    /// Returns the watchers of a stream, or with `nil` of all streams of the channel.
    private func watchers(of channel: Bytes, _ stream: Bytes?) -> [Watcher] {
        state.withLock { state in
            state.watchers.values.filter { $0.channel == channel && (stream == nil || $0.stream == stream) }
        }
    }

    /// Notifies the readers of a stream, or with `nil` of all streams of the channel.
    func notify(_ channel: Bytes, _ stream: Bytes?) {
        for watcher in watchers(of: channel, stream) { watcher.changes.yield() }
    }

    /// Notifies all readers of a channel whose contents have changed other than by additional batches.
    func notifyOfReplacement(_ channel: Bytes) {
        state.withLock { $0.replacementCounts[channel, default: 0] += 1 }
        notify(channel, nil)
    }

    /// How often a channel's contents were replaced; a reader of new batches must start again when this changes.
    package func replacementCount(of channel: Bytes) -> Int { state.withLock { $0.replacementCounts[channel] ?? 0 } }

    func isWatched(_ channel: Bytes) -> Bool { !watchers(of: channel, nil).isEmpty }

    /// Finishes the sequences of a channel's readers when the node leaves it.
    func finish(_ channel: Bytes) {
        for watcher in watchers(of: channel, nil) { watcher.changes.finish() }
    }

    /// Accepts readers again when the node restarts.
    func reopen() { state.withLock { $0.hasEnded = false } }

    /// Finishes the sequences of all readers when the node stops.
    func finishAll() {
        let remaining = state.withLock { state in
            state.hasEnded = true
            return Array(state.watchers.values)
        }
        for watcher in remaining { watcher.changes.finish() }
    }
}
