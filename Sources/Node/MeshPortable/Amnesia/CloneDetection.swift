package import MeshCore

/// Decides between two processes with one key.
///
/// A copied folder must neither run beside its original nor replace it with an older log, unless it has that log
/// repaired.
package enum CloneDetection {
    /// What to do with a process that has sent a hello.
    package enum Verdict: Sendable {
        case link
        case refuseAsCopy
        /// Close the connection; the process will dial again.
        case refuseAsDuplicate
        /// Ping the process that has the link, and let a ``Challenge`` decide.
        case challenge
    }

    /// The question whether the process that has a peer's link is still running.
    package struct Challenge: Sendable {
        private let requiredPongCount: Int
        /// The time after which that process counts as gone.
        package let deadline: Instant

        /// Begins to wait, for 2 s, for the answer to the last of this many pings.
        package init(pingCount: Int, at now: Instant) { (requiredPongCount, deadline) = (pingCount, now + .seconds(2)) }

        /// Whether the old process has answered, which proves that the new one is a copy.
        package func provesCopy(pongCount: Int) -> Bool { pongCount >= requiredPongCount }

        /// Whether the new process takes over.
        package func isConceded(isLinked: Bool, at now: Instant) -> Bool { !isLinked || deadline <= now }
    }

    /// Whether a peer's process that does not have its log checked is a valid successor of the last one seen.
    private static func isSuccessor(
        _ starts: IncarnationHistory.Starts, of peer: NodeID, checksLog: Bool, _ exchange: LogExchange
    ) -> Bool {
        guard !(checksLog && exchange.checksLog), let last = exchange.history.last[peer] else { return true }
        // Without Raft, an empty folder does no harm.
        guard starts.count > 1 || (exchange.checksLog && last.mark.term > 0) else { return true }
        return starts.includes(last)
    }

    /// Judges the process that has sent a hello.
    ///
    /// - Parameters:
    ///   - linked: The number of the process that has the peer's link. The kernel closes the links of a process that
    ///     exits, so that one is running or its machine is unreachable.
    ///   - mayWait: Whether the process has dialed, and no other one waits for the end of a challenge.
    package static func verdict(
        on hello: LinkFrame.Hello, of peer: NodeID, linked: UInt64?, mayWait: Bool, _ exchange: LogExchange
    ) -> Verdict {
        guard let starts = hello.starts else { return .link }
        guard isSuccessor(starts, of: peer, checksLog: hello.checksLog, exchange) else { return .refuseAsCopy }
        guard let linked, linked != hello.instance else { return .link }
        return mayWait ? .challenge : .refuseAsDuplicate
    }
}
