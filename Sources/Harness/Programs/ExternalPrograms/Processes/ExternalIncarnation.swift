import MeshCore
import Synchronization

/// The inputs and responses of a node since its last start, and the process that produced them.
///
/// Copies of a state machine share it. A process cannot be copied, so a copy that diverges starts a new process and
/// replays the inputs up to that point. The same inputs must then produce the same responses.
final class ExternalIncarnation: Sendable {
    private struct LockedState: Sendable {
        var steps: [(line: [UInt8], response: ExternalResponse)] = []
        /// At most one of the two is set.
        var process: ExternalProcess?
        var instance: SharedProcess.Instance?
        var parser: ResponseParser
        /// Whether the process has served another incarnation before.
        var isReused: Bool = false
        /// The violation that ended the process.
        var fault: ContractViolation?
    }

    let command: String
    private let nodes: [NodeID]
    /// The folder of the run, in which a real-time program finds the files of its earlier incarnations.
    let folder: ExternalFolder
    private let state: Mutex<LockedState>

    /// The timeout for one response; the first gets longer, because the program may need to be compiled.
    private static let stepTimeout: Duration = .seconds(10)
    static let startTimeout: Duration = .seconds(60)

    init(_ command: String, among nodes: [NodeID], in folder: ExternalFolder = ExternalFolder(isStepped: false)) {
        (self.command, self.nodes, self.folder) = (command, nodes, folder)
        state = Mutex(LockedState(parser: ResponseParser(among: nodes)))
    }

    deinit {
        let (process, isReusable) = state.withLock { ($0.process, $0.isReused || $0.parser.isReusable == true) }
        guard let process else { return }
        if isReusable { ExternalPool.put(process) } else { process.end() }
    }

    /// Returns the response to the input at `position`, and a new incarnation if the input diverges from the recorded
    /// one.
    ///
    /// - Parameter isAwaited: Whether to wait until a real-time program is ready.
    func response(_ line: [UInt8], after position: Int, isAwaited: Bool) -> (ExternalResponse, ExternalIncarnation) {
        let known: ExternalResponse? = state.withLock { state in
            guard position == state.steps.count else {
                return state.steps[position].line == line ? state.steps[position].response : nil
            }
            let response = next(line, isFirst: position == 0, isAwaited, &state)
            state.steps.append((line, response))
            return response
        }
        if let known { return (known, self) }
        let branch = ExternalIncarnation(command, among: nodes, in: folder)
        for (index, past) in state.withLock({ Array($0.steps[..<position]) }).enumerated()
        where !branch.response(past.line, after: index, isAwaited: isAwaited).0.isSame(as: past.response) {
            var fault = ContractViolation(.different, "answers the same inputs differently the second time")
            fault.input = String(decoding: past.line, as: UTF8.self)
            return (ExternalResponse(fault: fault), branch)
        }
        return branch.response(line, after: position, isAwaited: isAwaited)
    }

    /// Starts the program as the first node, with an empty disk, unless it has been started.
    func start() -> ExternalResponse {
        let input = ExternalInput.start(nodes[0], among: nodes, ExternalDisk())
        return response(input.line(now: .zero, random: 0), after: 0, isAwaited: true).0
    }

    /// Returns the response of a started program to an input that does not change its state, without recording it.
    func query(_ line: [UInt8]) -> ExternalResponse { state.withLock { next(line, isFirst: false, true, &$0) } }

    /// Sends an input to the process, and kills the process if it violates the contract.
    private func next(
        _ line: [UInt8], isFirst: Bool, _ isAwaited: Bool, _ state: inout LockedState
    ) -> ExternalResponse {
        do throws(ContractViolation) {
            if isFirst, MaelstromProcess.isStarted(by: command, start: line) {
                let process = try ExternalProcess(command, in: folder)
                guard isAwaited else { return ExternalResponse(program: MaelstromProcess(process, sent: line)) }
                state.process = process
            } else if isFirst {
                try findSteppedProcess(&state)
            }
            let timeout = isFirst ? Self.startTimeout : Self.stepTimeout
            let output =
                if let instance = state.instance {
                    try instance.exchange(line, timeout: timeout)
                } else {
                    try state.process?.exchange(line, timeout: timeout)
                }
            guard let lines = output else {
                return state.instance == nil ? ExternalResponse(fault: state.fault) : resume(with: line, &state)
            }
            if isFirst, let process = state.process, let last = lines.last, ExternalProcess.isMessage(last) {
                state.process = nil
                MaelstromProcess.record(command, isRealTime: true)
                return ExternalResponse(program: MaelstromProcess(process, after: lines))
            }
            let effects: [ExternalEffect]
            do { effects = try state.parser.effects(in: lines) } catch {
                throw ContractViolation(error, timeout: timeout)
            }
            if isFirst, state.parser.isShared, SharedProcess.isEnabled.load(ordering: .relaxed), let own = state.process
            {
                (state.instance, state.process) = (SharedProcess.adopt(own, run: folder.run), nil)
            }
            return ExternalResponse(effects: effects)
        } catch {
            var fault = error
            fault.input = String(decoding: line.dropLast(), as: UTF8.self)
            if fault.errors.isEmpty { fault.errors = state.process?.errorText ?? state.instance?.errorText ?? "" }
            state.process?.end()
            (state.process, state.instance, state.fault) = (nil, nil, fault)
            return ExternalResponse(fault: fault)
        }
    }

    /// Joins a shared process, or else takes an idle one, or else starts one.
    private func findSteppedProcess(_ state: inout LockedState) throws(ContractViolation) {
        state.instance = SharedProcess.makeInstance(of: command, run: folder.run)
        guard state.instance == nil else { return }
        state.process = ExternalPool.take(command)
        state.isReused = state.process != nil
        guard state.process == nil else { return }
        // Its disk is simulated, so no file may reach another incarnation.
        state.process = try ExternalProcess(command, in: ExternalFolder(isStepped: true))
    }

    /// Replays the inputs in a new process, because another incarnation has ended the shared one, and then continues.
    private func resume(with line: [UInt8], _ state: inout LockedState) -> ExternalResponse {
        (state.instance, state.parser) = (nil, ResponseParser(among: nodes))
        for (index, past) in state.steps.enumerated() {
            let response = next(past.line, isFirst: index == 0, true, &state)
            if response.fault != nil { return response }
        }
        return next(line, isFirst: state.steps.isEmpty, true, &state)
    }
}
