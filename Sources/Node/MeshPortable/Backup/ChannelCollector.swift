package import MeshCore

/// Decides from which node a backup takes each channel, and what it then lacks.
///
/// Until the deadline, it tries to get a channel from a node that has everybody's edits. Then it takes what it can get.
package struct ChannelCollector: Sendable {
    /// What the backup does next.
    package enum Step: Equatable, Sendable {
        /// Saves a node's answer to ``PeerQuery/channel(_:including:)``, and reports the outcome.
        case fetch(Bytes, including: [Channel.BatchReference], from: NodeID)
        case wait(until: Instant)
        case gap(String)
    }

    /// The time between two attempts, in which the members exchange batches.
    private static var pause: Interval { .milliseconds(100) }

    private let own: NodeID
    private let deadline: Instant
    /// The channels that are not saved yet; the last is the current one.
    private var channels: [ChannelSources]
    /// The remaining steps of the current attempts.
    private var steps: [Step] = []
    private var hasTried: Bool = false
    private var isPartial: Bool = false
    /// The nodes that have stopped answering, each of which would cost a timeout for each channel.
    private var silent: [NodeID] = []

    package init(_ channels: [ChannelSources], by own: NodeID, until deadline: Instant) {
        (self.channels, self.own, self.deadline) = (channels.reversed(), own, deadline)
    }

    /// Returns the next step, or `nil` after the last.
    package mutating func next(at now: Instant) -> Step? {
        while true {
            while steps.isEmpty {
                guard let channel = channels.last else { return nil }
                plan(channel, at: now)
            }
            let step: Step = steps.removeFirst()
            if case .fetch(_, _, from: let node) = step, silent.contains(node) { continue }
            return step
        }
    }

    /// Takes the outcome of a fetch.
    ///
    /// - Parameter hasAnswered: Whether the answer was whole, although it may have been empty.
    package mutating func note(isSaved: Bool, from node: NodeID, hasAnswered: Bool) {
        if isSaved { finish(takenFrom: node) } else if !hasAnswered { silent.append(node) }
    }

    private mutating func plan(_ channel: ChannelSources, at now: Instant) {
        func fetches(_ attempt: ChannelSources.Attempt) -> [Step] {
            attempt.nodes.map { .fetch(channel.name, including: attempt.heads, from: $0) }
        }
        let complete: ChannelSources.Attempt = channel.completeAttempt(by: own)
        if !exchange(&hasTried, with: true) {
            steps = channel.gaps.map { .gap($0) } + fetches(complete)
        } else if isPartial {
            finish(takenFrom: nil)
        } else if now < deadline, !complete.nodes.allSatisfy(silent.contains) {
            steps = [.wait(until: now + Self.pause)] + fetches(complete)
        } else {
            (steps, isPartial) = (channel.partialAttempts(by: own).flatMap(fetches), true)
        }
    }

    private mutating func finish(takenFrom source: NodeID?) {
        guard let channel = channels.popLast() else { return }
        steps = isPartial ? [.gap(channel.gap(takenFrom: source))] : []
        (hasTried, isPartial) = (false, false)
    }
}
