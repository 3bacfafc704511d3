package import MeshCore

/// Letting a host skip the rounds of a channel in which nothing happens.
extension Channel.Node {
    /// For how long a round may be late without delaying anything noticeably, unless another input arrives.
    package var restLimit: Interval {
        guard presenceTracker.online.isEmpty, acknowledgementTracker.pendingAppend.isEmpty, waitingCount == 0,
            !isCheckpointInProgress
        else { return .zero }
        let isAgeing: Bool =
            batchCount > compaction.examinedCount || compaction.liveValues != nil || !acknowledgementSchedule.isIdle
            || isCheckpointAuthor
        return isAgeing ? settings.compactionDelay / 30 : .seconds(600)
    }

    /// Counts the time by which the next round is late, because the delays of erasure are measured in rounds.
    package mutating func noteRest(of duration: Interval) {
        if batchCount > compaction.examinedCount { compaction.age = compaction.age + duration }
        if isCheckpointAuthor, batchCount > checkpoints.baseCount { checkpoints.age = checkpoints.age + duration }
        acknowledgementSchedule.noteRest(of: duration)
    }
}
