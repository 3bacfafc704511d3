import MeshCore
import SimulationCommands

/// The settings of a node process that decide how soon a silent member counts as suspect and as dead.
struct FailureDetectionSettings: Sendable {
    private var probeInterval: Interval = Swim.Settings().period
    private var probeTimeout: Interval?
    private var suspicionTimeout: Interval?
    private var heartbeatInterval: Interval?
    private var suspectAfter: Interval?
    private var deadAfter: Interval?

    static let definitions: [NodeSetting] = [
        setting("probe-interval", "the time between two probes of SWIM (default: 1s)") { $0.probeInterval = $1 },
        setting("probe-timeout", "the wait for a reply before others probe too (default: half of probe-interval)") {
            $0.probeTimeout = $1
        },
        setting("suspicion-timeout", "the minimum time from suspect to dead in SWIM (default: 4 probe intervals)") {
            $0.suspicionTimeout = $1
        },
        setting("heartbeat", "the time between heartbeats, which detect failures by fixed timeouts (default: none)") {
            $0.heartbeatInterval = $1
        },
        setting("suspect-after", "the time without a heartbeat until a member is suspect (default: 3 heartbeats)") {
            $0.suspectAfter = $1
        },
        setting("dead-after", "the time without a heartbeat until a member is dead (default: twice suspect-after)") {
            $0.deadAfter = $1
        },
    ]

    private static func setting(
        _ name: String, _ summary: String, _ set: @escaping @Sendable (inout Self, Interval) -> Void
    ) -> NodeSetting {
        NodeSetting(name: name, value: "D", summary: summary) { settings, text in
            let interval = try OptionValueParser.interval(text)
            guard interval >= .milliseconds(10), interval <= .seconds(3_600) else {
                throw UsageError("\(name) must be between 10ms and 1h")
            }
            set(&settings.failureDetection, interval)
        }
    }

    var swim: Swim.Settings {
        var settings = Swim.Settings()
        settings.period = probeInterval
        settings.probeTimeout = probeTimeout ?? probeInterval / 2
        if let suspicionTimeout {
            settings.suspicionMultiplier = Int((suspicionTimeout.nanoseconds - 1) / probeInterval.nanoseconds + 1)
        }
        settings.deadRetention = max(settings.deadRetention, probeInterval)
        settings.rejoinInterval = max(settings.rejoinInterval, probeInterval)
        settings.syncInterval = max(settings.syncInterval, probeInterval)
        return settings
    }

    /// The settings of heartbeats, in which any given time determines the others; `nil` if none is given.
    var heartbeat: Heartbeat.Settings? {
        guard let interval = heartbeatInterval ?? suspectAfter.map({ $0 / 3 }) ?? deadAfter.map({ $0 / 6 }) else {
            return nil
        }
        var settings = Heartbeat.Settings()
        settings.interval = interval
        settings.suspectTimeout = suspectAfter ?? interval * 3
        settings.deadTimeout = deadAfter ?? settings.suspectTimeout * 2
        return settings
    }

    /// Throws if the times contradict each other.
    func check() throws {
        do { try swim.check() } catch {
            throw UsageError("probe-interval, probe-timeout and suspicion-timeout do not fit together: \(error)")
        }
        do { try heartbeat?.check() } catch {
            throw UsageError("heartbeat, suspect-after and dead-after do not fit together: \(error)")
        }
    }
}
