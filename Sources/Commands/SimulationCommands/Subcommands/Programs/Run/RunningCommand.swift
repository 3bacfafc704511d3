import MeshCore
import VirtualHosts

/// One run of `mesh run` on its host.
struct RunningCommand {
    let host: HostConnection
    /// The next step.
    var request: HostRequest
    var result: RunResult
    private(set) var hasExited: Bool = false
    private(set) var fileUses: [String: FileUse] = [:]
    private var inputCount: Int = 0

    init(_ settings: HostSettings, _ words: [String], date: Int) {
        host = HostConnection(settings)
        request = HostRequest(time: 0, actions: [.launch(0, arguments: ["-c", "exec \"$@\"", "mesh"] + words)])
        request.conditions.epoch = date
        result = RunResult(program: words[0], processorCount: settings.processorCount)
    }

    /// Returns whether the run is over.
    mutating func step(_ input: SharedInput, _ options: RunOptions, _ duties: SimulatedCommand.Duties) -> Bool {
        let response: HostResponse = host.exchange(request)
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
            case .opens(let path, let access, let size):
                fileUses[path, default: FileUse(first: access, size: size)].add(access, size: size)
            case .packet, .sync, .fault, .transferFault, .crashed, .lastProcessExited: break
            case .diskCall, .stopped, .killed, .corrupted: break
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
        case .loops(let slices):
            guard !duties.endsAtLoop else {
                result.loop = slices
                return end(.unknown, "unknown: too many loops of \(slices.program) make no system call")
            }
            Terminal.error("mesh: a loop makes no system call; to repeat such runs, add --preempt \(slices.text)")
        case .computes(let pause):
            result.missingPauses.append(pause)
            return duties.endsAtComputation
        case .stalled(let isCertain):
            result.isStuck = true
            let time: String = Self.text(of: request.time)
            guard !isCertain else { return end(.failure, "at \(time), some threads wait for each other forever") }
            return end(.unknown, "unknown: at \(time), only timers have run for over 10min; --until waits longer")
        case .described, .dumps, .hangs: break
        }
        return false
    }

    private mutating func end(_ status: ExitStatus, _ reason: String) -> Bool {
        (result.status, result.reason) = (status.rawValue, reason)
        return true
    }

    private static func text(of time: Int) -> String { "\(Interval(nanoseconds: Int64(time)))" }
}
