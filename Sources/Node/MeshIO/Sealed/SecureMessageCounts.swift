package import Synchronization

/// How many signed and sealed messages a node has made and delivered, for its metrics.
package final class SecureMessageCounts: Sendable {
    /// The messages that were signed but not sealed.
    package let signed: Atomic<UInt64> = Atomic(0)
    package let sealed: Atomic<UInt64> = Atomic(0)
    package let verified: Atomic<UInt64> = Atomic(0)
}
