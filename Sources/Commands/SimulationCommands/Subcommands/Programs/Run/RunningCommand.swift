import MeshCore
import VirtualHosts

/// One run of `mesh run` on its host.
struct RunningCommand {
    /// A test suite may meet many long loops late in its run, and must not start again for each.
    private static let restartBudget: Duration = .seconds(10)

    let host: RecordedHost
    /// The next step.
    var request: HostRequest
    var result: RunResult
    private(set) var hasExited: Bool = false
    /// The thread whose loop has ended the run.
    private(set) var endlessThread: ThreadReport?
    private var inputCount: Int = 0

    init(_ settings: HostSettings, _ words: [String], _ variation: Variation, usesCache: Bool) {
        host = RecordedHost(settings, counters: variation.counters, usesCache: usesCache)
        (host.isSettled, host.restartBudget) = (variation.isSettled, Self.restartBudget)
        request = HostRequest(time: 0, actions: [.launch(0, arguments: ["-c", "exec \"$@\"", "mesh"] + words)])
        request.conditions.epoch = variation.date
        result = RunResult(program: words[0], variation)
    }

    /// Returns whether the run is over.
    mutating func step(_ input: SharedInput, _ options: RunOptions, _ duties: SimulatedCommand.Duties) -> Bool {
        let response: HostResponse = host.step(request)
        request.actions = []
        for event in response.events {
            switch event {
            case .output(_, .assertions, let bytes): result.takeAssertions(bytes)
            case .output(_, let stream, let bytes): result.output.append((stream, bytes))
            case .call(let text):
                if options.verifies { result.calls.append(text) }
                if options.printsCalls { result.output.append((.error, Array(text.utf8) + [10])) }
            case .leak(let text): HostWarnings.warnOnce(text)
            case .needsInput:
                request.actions.append(.input(input.piece(inputCount)))
                inputCount += 1
            case .exited(_, let status):
                (result.status, hasExited) = (Int32(status), true)
                return true
            case .failed(let reason): return end(.unknown, "unknown: \(reason)")
            case .threads(let event): if take(event, duties) { return true }
            case .reads(let path, let isOld): result.inputs.append((path, isOld))
            case .looksUp(let path): result.lookups.append(path)
            case .cannotChange(let path): result.unchangeable = path
            case .packet, .sync, .fault, .transferFault, .crashed, .lastProcessExited: break
            case .diskCall, .stopped, .killed, .corrupted, .findsEdited: break
            }
        }
        guard request.actions.isEmpty else { return false }
        request.time = response.wakeTime ?? request.time
        if let until = options.until, response.wakeTime == nil && options.attaches || request.time >= until {
            return end(.unknown, "the program was still running at \(Self.text(of: until))")
        }
        guard response.wakeTime == nil else { return false }
        result.isStuck = true
        let time: Int = max(request.time, result.preemptions.last?.thread.time ?? 0)
        return end(.failure, "at \(Self.text(of: time)), all threads wait forever")
    }

    private mutating func take(_ event: ThreadEvent, _ duties: SimulatedCommand.Duties) -> Bool {
        switch event {
        case .sample(let sample): result.profile.add(sample)
        case .preempted(let preemption, let thread):
            result.preemptions.append((preemption, thread))
            return preemption == duties.explained
        case .timedOut(let timeout):
            let cause = result.preemptions.max {
                $0.thread.time + $0.preemption.delay < $1.thread.time + $1.preemption.delay
            }
            guard let cause, timeout.length > result.longestTimeout?.timeout.length ?? 0 else { break }
            result.longestTimeout = (timeout, cause.preemption, cause.thread)
        case .endless(let thread):
            (result.isStuck, endlessThread) = (true, thread)
            return end(.failure, "\(thread.title) is in an endless loop, or needs a longer --spin-limit")
        case .stalled(let isCertain):
            result.isStuck = true
            let time: String = Self.text(of: request.time)
            guard !isCertain else { return end(.failure, "at \(time), some threads wait for each other forever") }
            return end(.unknown, "unknown: at \(time), only timers have run for over 10min; --until waits longer")
        case .described, .dumps, .computes, .needsCounter: break
        }
        return false
    }

    private mutating func end(_ status: ExitStatus, _ reason: String) -> Bool {
        (result.status, result.reason) = (status.rawValue, reason)
        return true
    }

    private static func text(of time: Int) -> String { "\(Interval(nanoseconds: Int64(time)))" }
}
