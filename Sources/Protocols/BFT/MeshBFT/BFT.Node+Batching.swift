import MeshCore

extension BFT {
    /// The state of a wait that a timer ends.
    enum Wait: Sendable {
        case unstarted
        case running
        case over

        mutating func expire() { if self == .running { self = .over } }

        /// Returns whether to keep waiting, and starts or stops the timer.
        fileprivate mutating func continues(
            unless isComplete: Bool, _ timer: Timer, for interval: Interval, at now: Instant,
            _ outbox: inout Node.Effects
        ) -> Bool {
            guard !isComplete, self != .over, interval > .zero else {
                if self == .running { outbox.cancelTimer(timer) }
                self = .unstarted
                return false
            }
            if self == .unstarted { outbox.setTimer(timer, at: now + interval) }
            self = .running
            return true
        }
    }

    /// The load that a node has seen at the last decisions.
    struct Load: Sendable {
        /// The number of its own commands that were unanswered when it last answered some.
        var commandCount: Int = 0
        /// The number of origins with undecided submissions at the last decision, and at the one before.
        var originCounts: (last: Int, previous: Int) = (0, 0)
        /// The time from the node's vote for a recent block to the block's execution.
        var blockTime: Interval = .zero
        /// The vote from which that time is being measured.
        var timedVote: (view: UInt64, time: Instant)?
        /// The leader's wait for submissions, and the view to which it belongs.
        var wait: Wait = .unstarted
        var waitingView: UInt64 = 0
    }
}

/// Fills submissions and blocks, whose signatures and syncs cost more than their commands (group commit).
///
/// Clients that have just been answered tend to return at once. An origin therefore waits for as many commands, and a
/// leader for as many origins, as were active at the last decision. A lone client never waits.
extension BFT.Node {
    /// How long a wait may take, which is short beside both a decision and a timeout.
    private var patience: Interval { min(load.blockTime, settings.viewTimeout / 16) }

    /// Returns whether the queued commands should wait for more.
    mutating func waitsForCommands(at now: Instant, _ outbox: inout Effects) -> Bool {
        let isComplete =
            queue.waiting.count >= min(load.commandCount, BFT.Submission.entryLimit)
            || queue.byteCount >= settings.batchBytes
        // The clients of an undecided submission return only after its block.
        let interval = queue.undecided.isEmpty ? patience : patience * 3
        return queue.wait.continues(unless: isComplete, .commands, for: interval, at: now, &outbox)
    }

    /// Returns whether the leader should wait for more submissions than these.
    mutating func waitsForOrigins(beside selected: [BFT.Submission], at now: Instant, _ outbox: inout Effects) -> Bool {
        if load.waitingView != view { (load.waitingView, load.wait) = (view, .unstarted) }
        let isComplete =
            originCount(of: selected) >= max(load.originCounts.last, load.originCounts.previous)
            || selected.reduce(0) { $0 + $1.byteCount } >= settings.batchBytes / 2
        return load.wait.continues(unless: isComplete, .submissions, for: patience, at: now, &outbox)
    }

    private func originCount(of submissions: [BFT.Submission]) -> Int {
        submissions.reduce(0 as UInt64) { $0 | 1 &<< UInt64($1.origin) }.nonzeroBitCount
    }

    // MARK: - Measuring

    /// Notes the active origins before blocks are executed; a leader that is waiting for them starts again.
    mutating func noteOrigins() {
        load.originCounts = (originCount(of: pool), load.originCounts.last)
        load.wait = .unstarted
    }

    /// Notes the node's own commands before some are answered; the queued ones start to wait again.
    mutating func noteCommands() {
        load.commandCount = queue.undecided.reduce(queue.waiting.count) { $0 + $1.ids.count }
        queue.wait = .unstarted
    }

    mutating func noteBlockTime(at now: Instant) {
        guard let vote = load.timedVote, ledger.tip.view >= vote.view else { return }
        (load.blockTime, load.timedVote) = (now - vote.time, nil)
    }
}
