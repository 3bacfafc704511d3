import MeshCore
import Simulator

/// Measures the time from a start until a condition next changes from false to true.
struct Stopwatch: Sendable {
    let condition: Scenario.Condition
    /// The event that the scenario names as the start.
    let event: Scenario.Event?
    /// The latest occurrence of that event.
    var eventTime: Instant?
    /// Whether the event, if it is a condition, was true at the last check.
    var wasEventTrue: Bool = false
    /// Whether the condition was false at the last check.
    var wasFalse: Bool = false
    /// When the condition became true; a later start makes this obsolete.
    var stopped: Instant?
}

/// Measures `time until`.
extension BasicRun {
    /// Returns when a stopwatch started, or `nil` if its event has not happened.
    ///
    /// Without an event, that is when a fault last began or ended, or else the first change of the timeline.
    private func start(of stopwatch: Stopwatch) -> Instant? {
        stopwatch.event == nil ? lastFault ?? firstAction ?? .zero : stopwatch.eventTime
    }

    /// Restarts the stopwatches that name an event.
    mutating func restartStopwatches(at scenarioEvent: ScenarioEvent) {
        for index in stopwatches.indices {
            guard let event = stopwatches[index].event, matches(event, scenarioEvent) else { continue }
            stopwatches[index].eventTime = scenarioEvent.time
        }
    }

    /// Stops the stopwatches whose conditions have just become true.
    mutating func updateStopwatches() {
        for index in stopwatches.indices where recovery == nil {
            var stopwatch = stopwatches[index]
            if case .becameTrue(let event)? = stopwatch.event {
                let holds = poll(event.asEvent) && isMeaningful(event)
                if holds && !stopwatch.wasEventTrue { stopwatch.eventTime = simulation.now }
                stopwatch.wasEventTrue = holds
            }
            if !lacksNodes(for: stopwatch.condition) {
                let start = start(of: stopwatch) ?? simulation.now
                let holds = poll(stopwatch.condition, since: start)
                let isRunning = stopwatch.stopped.map { $0 < start } ?? true
                if holds && stopwatch.wasFalse && isRunning { stopwatch.stopped = simulation.now }
                // What counts from the start is false at every start.
                stopwatch.wasFalse = !holds || stopwatch.condition.countsFromEvent
            }
            stopwatches[index] = stopwatch
        }
    }

    private func stopwatch(until condition: Scenario.Condition, after event: Scenario.Event?) -> Stopwatch? {
        stopwatches.first { $0.condition == condition && $0.event == event }
    }

    /// Returns the one sample of `time until`; none without a start, or if the condition has not been false since.
    func samples(until condition: Scenario.Condition, after event: Scenario.Event?) -> Samples {
        guard let stopwatch = stopwatch(until: condition, after: event), let start = start(of: stopwatch) else {
            return Samples()
        }
        if let stopped = stopwatch.stopped, stopped >= start {
            return Samples(nanoseconds: [(stopped - start).nanoseconds])
        }
        return Samples().adding(open: stopwatch.wasFalse ? [simulation.now - start] : [])
    }

    /// Returns why `time until` has no value.
    func missingTimeReason(until condition: Scenario.Condition, after event: Scenario.Event?) -> UntestedReason {
        guard let stopwatch = stopwatch(until: condition, after: event), let start = start(of: stopwatch) else {
            return UntestedReason("its event did not happen", "add a line that causes it, or name another event")
        }
        guard !stopwatch.wasFalse else {
            return UntestedReason(
                "the condition was not true by the end at \(simulation.now)", "write a longer \"duration\"")
        }
        return UntestedReason(
            "the condition was never false after the start at \(start)",
            "make it false, or name an earlier start with \"after EVENT\"")
    }
}
