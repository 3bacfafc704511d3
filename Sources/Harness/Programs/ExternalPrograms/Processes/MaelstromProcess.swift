import Foundation
import MeshCore
import Synchronization

/// A Maelstrom program as a node of a scenario, which runs in real time and may write at any moment.
///
/// Copies of the node's state machine share it. All lines in both directions are kept, so that a debugger can step back
/// and see them again. A copy that sends different input from an earlier point loses the program.
package final class MaelstromProcess: Sendable {
    /// A line that the program wrote, or its termination.
    enum Event: Sendable {
        case line(Bytes)
        case end(ContractViolation)
    }

    fileprivate struct State: Sendable {
        var process: BufferedProcess?
        var isPaused = false
        /// The lines sent to the program.
        var sent: [Bytes] = []
        /// The position from which those lines belong to final reads, which the run itself does not repeat.
        var finalReadStart: Int?
        /// The program's events, each with the virtual time at which its node observed it.
        var events: [(time: Instant?, event: Event)] = []
    }

    private let state: Mutex<State>

    /// - Parameter lines: The lines that the process has already written.
    init(_ process: ExternalProcess, after lines: [ArraySlice<UInt8>]) {
        var state = State(process: BufferedProcess(process))
        state.events = lines.map { (nil, .line(Bytes(Array($0)))) }
        self.state = Mutex(state)
    }

    /// Wraps a new process and sends it its first line.
    init(_ process: ExternalProcess, sent line: [UInt8]) {
        var state = State(process: BufferedProcess(process))
        state.process?.send(line)
        self.state = Mutex(state)
    }

    deinit { end() }

    /// Kills the process and keeps its events.
    func end() {
        let process = state.withLock { state in
            defer { state.process = nil }
            return state.process
        }
        process?.process.end()
    }

    func pause(_ isPaused: Bool) {
        state.withLock { state in
            guard state.isPaused != isPaused else { return }
            state.isPaused = isPaused
            state.process?.signal(isPaused ? SIGSTOP : SIGCONT)
        }
    }

    /// Whether a command starts a real-time program; the command is run once to find out.
    package static func isStarted(by command: String) -> Bool {
        let nodes = [NodeID(1), NodeID(2), NodeID(3)]
        let start = ExternalInput.start(nodes[0], among: nodes, ExternalDisk())
        return isStarted(by: command, start: start.line(now: .zero, random: 0))
    }

    /// The same, with the program's first input; one that fails counts as stepped, and its run reports the failure.
    static func isStarted(by command: String, start: [UInt8]) -> Bool {
        known.withLock { known in
            if let answer = known[command] { return answer }
            var process = try? ExternalProcess(command, in: ExternalFolder(isStepped: true))
            let lines = try? process?.exchange(start, timeout: ExternalIncarnation.startTimeout)
            process?.end()
            known[command] = lines?.last.map(ExternalProcess.isMessage) ?? false
            return known[command] == true
        }
    }

    /// Whether a command is already known to start a real-time program.
    static func isKnown(_ command: String) -> Bool { known.withLock { $0[command] == true } }
    static func record(_ command: String, isRealTime: Bool) { known.withLock { $0[command] = isRealTime } }

    private static let known = Mutex<[String: Bool]>([:])

    // MARK: Input and output

    /// Sends a line to the program.
    ///
    /// - Parameter count: The number of lines sent before this one.
    /// - Returns: `false` if a different line was already sent at this position, other than during final reads.
    func send(_ line: Bytes, after count: Int) -> Bool {
        state.withLock { state in
            if count < state.sent.count {
                if state.sent[count] == line { return true }
                guard let start = state.finalReadStart, start <= count else { return false }
                state.sent.removeSubrange(count...)
                state.finalReadStart = nil
            }
            state.sent.append(line)
            state.process?.send(line.storage + [10])
            return true
        }
    }

    /// Lets the run continue after this many lines, although a copy of it is about to make final reads.
    func beginFinalReads(after count: Int) { state.withLock { $0.finalReadStart = count } }

    /// The event at index `count`, with its time if it has been observed before.
    func event(after count: Int) -> (time: Instant?, event: Event)? {
        state.withLock { state in
            if count >= state.events.count { state.readOutput() }
            return count < state.events.count ? state.events[count] : nil
        }
    }

    func record(_ time: Instant, after count: Int) { state.withLock { $0.events[count].time = time } }

    /// The descriptors to poll: the program's output, and its input while unsent data is pending.
    var streams: [pollfd] { state.withLock { $0.process?.streams ?? [] } }
}

extension MaelstromProcess.State {
    /// Reads what the program has written so far.
    fileprivate mutating func readOutput() {
        guard process != nil else { return }
        process?.flush()
        do throws(ContractViolation) {
            for line in try process?.lines() ?? [] { events.append((nil, .line(Bytes(line)))) }
        } catch {
            var fault = error
            fault.input = sent.last.map { "\($0)" } ?? ""
            fault.errors = process?.process.errorText ?? ""
            process?.process.end()
            process = nil
            events.append((nil, .end(fault)))
        }
    }
}
