package import MeshCore

/// Decides whether the channel thread waits for further appends, so that more of them share a signature and a sync.
///
/// Callers that have just been answered tend to append again. Without a wait they split into groups that take turns,
/// each of which pays for a batch. A single caller never waits.
package struct GroupCommit: Sendable {
    /// The longest wait, however steadily requests arrive.
    package static let maxDelay: Interval = .milliseconds(10)
    /// The number of concurrent appends from which waiting pays.
    private static let minCount: Int = 4

    /// The appends that have been posted and not answered.
    private var count: Int = 0
    /// The maximum of ``count`` since the last iteration started.
    private var peak: Int = 0
    /// The other requests since then, which may come from callers that read before they append again.
    private var otherCount: Int = 0
    /// Whether the thread is waiting, so that other input need not wake it.
    package private(set) var isWaiting: Bool = false

    package init() {}

    /// The number of callers that have not returned; 0 unless the thread is waiting.
    package var missingCount: Int { isWaiting ? peak - count - otherCount : 0 }

    private var expectsMore: Bool { count + otherCount < peak }

    package mutating func addRequest(isAppend: Bool) {
        if isAppend { count += 1 } else { otherCount += 1 }
        peak = max(peak, count)
        isWaiting = isWaiting && expectsMore
    }

    package mutating func removeAppend() { count -= 1 }

    /// Starts to wait if fewer appends are in progress than during the last iteration, and returns whether it did.
    package mutating func beginWaiting() -> Bool {
        isWaiting = peak >= Self.minCount && expectsMore
        return isWaiting
    }

    package mutating func beginIteration() { (peak, otherCount, isWaiting) = (count, 0, false) }
}
