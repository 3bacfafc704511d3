import MeshCore

extension Shrinker {
    /// When the failure ended the run; `nil` if it showed only at the end.
    private var failureTime: Interval? {
        let time: Interval = report.end - Instant.zero
        return time < best.end ? time : nil
    }

    /// The shortest duration that leaves the margin after the failure and after each line that has run.
    private var shortestDuration: Interval {
        var last: Interval = failureTime ?? .zero
        for (index, time) in trial.firstActions where best.timeline.indices.contains(index) {
            var end: Interval = time - Instant.zero
            if case .event(let event) = best.timeline[index], let lasting = event.lasting, !ending.hasRecovery {
                end = end + lasting.longest
            }
            // A changed program may reach a point later.
            if best.timeline[index].isAimed { end = end + ClientTracker.requestTimeout }
            last = max(last, end)
        }
        // Such a line ends a fault that was active at the failure.
        for line in best.timeline where line.isCleanup { last = max(last, line.moment ?? .zero) }
        return last == .zero ? .seconds(1) : (last + ending.margin).roundedUp(to: .seconds(1))
    }

    @discardableResult
    private mutating func attemptDuration(_ length: Interval) -> Bool {
        let margin: Interval = ending.margin
        return length < best.end && attempt(mayGrow: true) { $0.shorten(to: length, margin: margin) }
    }

    /// Ends the run soon after its failure.
    mutating func truncateAfterFailure() {
        pass = "end"
        if failureTime != nil { attemptDuration(shortestDuration) }
        // A run that exhausts its budget cannot hold.
        if report.abortReason != nil { attempt { $0.budget.events = nil } }
    }

    /// Bisects the duration, if the failure is detected at the end.
    mutating func endEarlier() {
        pass = "end"
        var low: Interval = shortestDuration
        guard failureTime == nil, !attemptDuration(low) else { return }
        while best.end - low >= .seconds(2), !isOver {
            let middle: Interval = (low + (best.end - low) / 2).roundedDown(to: .seconds(1))
            if !attemptDuration(middle) { low = middle }
        }
    }

    /// Moves all lines to an earlier time, as far as the first one allows.
    mutating func startEarlier() {
        pass = "start"
        guard best.timeline.allSatisfy({ $0.moment != nil && !$0.isAimed }) else { return }
        var step: Interval = best.end
        while !isOver, failureTime == nil {
            step = min(step, (best.timeline.compactMap { $0.moment }.min() ?? .zero) / 2).roundedDown(to: .seconds(1))
            guard step > .zero else { return }
            if !attempt(mayGrow: true, { $0.beginEarlier(by: step) }) { step = step / 2 }
        }
    }
}
