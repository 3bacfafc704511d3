import CommandSupport
import Synchronization

/// Limits the wall time of each run, so that none can use up a campaign.
///
/// Only the thread that calls ``tick()`` reads the clock; runs check a flag.
final class RunWatchdog: Sendable {
    private struct Watched {
        let expiry: StopFlag
        var file: String?
        var elapsed: Duration = .zero
    }

    private struct State {
        var runs: [UInt64: Watched] = [:]
        /// The time of the longest finished run of each file.
        var longest: [String?: Duration] = [:]
        var lastTick: ContinuousClock.Instant = .now
    }

    /// How long the check of a history may take after its run was cut short.
    static let checkTime: Duration = .seconds(2)
    /// How long a run may take to notice its limit and to be checked, before it is considered stuck in one step.
    static let gracePeriod: Duration = .seconds(10)

    private let settings: CampaignSettings
    private let isRealTime: Bool
    private let state: Mutex<State> = Mutex(State())

    init(_ settings: CampaignSettings) {
        self.settings = settings
        isRealTime = !settings.isDeterministic
    }

    /// The limit of a run; the defaults are guesses that leave room for a loaded machine.
    private func limit(longest: Duration?) -> Duration? {
        // A run in real time ends with its scenario.
        guard settings.runTime == nil, !isRealTime else { return settings.runTime }
        let ceiling: Duration = .seconds(longest == nil ? 600 : 60)
        let share = settings.time.map { min(max($0 / 2, .seconds(5)), ceiling) } ?? ceiling
        return max(share, (longest ?? .zero) * 5)
    }

    /// Runs `body` with a flag that is raised when the run with this index reaches its limit.
    func watching<Value>(_ index: UInt64, file: String?, _ body: (StopFlag) throws -> Value) rethrows -> Value {
        let expiry = StopFlag()
        state.withLock { $0.runs[index] = Watched(expiry: expiry, file: file) }
        defer { state.withLock { $0.runs[index] = nil } }
        return try body(expiry)
    }

    /// Notes that a run has finished, and starts the time of its next branch or repetition.
    func restart(_ index: UInt64) {
        state.withLock { state in
            guard let run = state.runs[index], !run.expiry.isRaised else { return }
            state.longest[run.file] = max(state.longest[run.file] ?? .zero, run.elapsed)
            state.runs[index]?.elapsed = .zero
        }
    }

    /// Whether a run that is still in progress has reached its limit.
    func hasExpired(_ index: UInt64) -> Bool { state.withLock { $0.runs[index]?.expiry.isRaised ?? false } }

    /// Advances the time of all runs, and returns whether one is stuck.
    func tick() -> Bool {
        state.withLock { state in
            let now = ContinuousClock.now
            // A long gap means that the process was suspended.
            let step = min(now - state.lastTick, .seconds(1))
            state.lastTick = now
            var isStuck = false
            for (index, run) in state.runs {
                state.runs[index]?.elapsed += step
                guard let limit = limit(longest: state.longest[run.file]), run.elapsed > limit else { continue }
                run.expiry.raise()
                if run.elapsed > limit * 2 + Self.gracePeriod { isStuck = true }
            }
            return isStuck
        }
    }
}
