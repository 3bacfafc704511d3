import MeshCore
import Scenarios

/// The unit of the generator, so that its timelines have round times.
typealias Milliseconds = Int

extension Milliseconds {
    init(_ interval: Interval) { self = Int(interval.nanoseconds / 1_000_000) }
    init(_ time: Instant) { self.init(time - Instant.zero) }

    var interval: Interval { .milliseconds(Int64(self)) }
    var setting: Scenario.Setting<Interval> { .fixed(interval) }
}

extension Scenario.TimelineEvent {
    init(at time: Milliseconds, _ action: Scenario.Action, for length: Milliseconds? = nil) {
        let lasting: Scenario.JitteredInterval? = length.map { Scenario.JitteredInterval($0.setting) }
        self.init(.at(time.setting), action, lasting: action.canBeUndone ? lasting : nil)
    }
}
