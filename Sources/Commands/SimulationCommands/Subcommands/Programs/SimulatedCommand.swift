import Foundation
import MeshCore
import VirtualHosts

/// The command of `mesh run`, which may run with several seeds.
struct SimulatedCommand {
    struct Result {
        var status: Int32 = 0
        /// Why the run ended before the program did.
        var reason: String?
        /// The output that has not been printed.
        var output: [(stream: HostEvent.Stream, bytes: [UInt8])] = []
        var calls: [String] = []

        func printOutput() {
            for (stream, bytes) in output {
                Terminal.write(Data(bytes), to: stream == .error ? .standardError : .standardOutput)
            }
        }
    }

    let until: Int?
    private var settings: HostSettings
    private let arguments: Arguments
    /// The standard input so far, which every seed gets in the same pieces; an empty one is the end.
    private var input: [[UInt8]] = []
    private var unread: [UInt8] = []

    init(_ arguments: Arguments) throws {
        self.arguments = arguments
        until = try arguments.value("--until").map { Int(try OptionValueParser.instant($0).nanoseconds) }
        // A shell sets "_" to the path by which it started mesh.
        let variables = ProcessInfo.processInfo.environment.filter { $0.key != "_" }.map { "\($0)=\($1)" }.sorted()
        settings = HostSettings(
            address: HostAddress.node(1), seed: 0, hosts: [HostAddress.node(1)], hasDisk: false,
            folder: FileManager.default.currentDirectoryPath, environment: variables)
        settings.isInteractive = true
        if let text = arguments.value("--spin-limit") {
            settings.spinLimit = max(Int(try OptionValueParser.interval(text).nanoseconds / 1_000_000_000), 1)
        }
    }

    /// - Parameter isLive: Whether to print the output at once.
    mutating func run(seed: UInt64, isLive: Bool, progress: (_ time: Int) -> Void, beforeOutput: () -> Void) -> Result {
        settings.seed = seed
        let host = HostConnection(settings)
        var request = HostRequest(
            time: 0, actions: [.launch(0, arguments: ["-c", "exec \"$@\"", "mesh"] + arguments.operands)])
        request.conditions.reportsCalls = arguments.has("--calls") || arguments.has("--verify")
        var (result, inputCount) = (Result(), 0)
        while true {
            let response = host.exchange(request)
            request.actions = []
            let isOver = take(response.events, into: &result) { piece in
                request.actions.append(.input(piece(inputCount)))
                inputCount += 1
            }
            if isLive, !result.output.isEmpty {
                beforeOutput()
                result.printOutput()
                result.output = []
            }
            if isOver { return result }
            guard request.actions.isEmpty else { continue }
            request.time = response.wakeTime ?? request.time
            let isLate =
                until.map { response.wakeTime == nil && arguments.has("--attach") || request.time >= $0 } ?? false
            guard isLate || response.wakeTime == nil else {
                progress(request.time)
                continue
            }
            let time = Interval(nanoseconds: Int64(isLate ? until ?? 0 : request.time))
            result.status = (isLate ? ExitStatus.unknown : .failure).rawValue
            result.reason = isLate ? "the program was still running at \(time)" : "at \(time), all threads wait forever"
            if arguments.has("--attach") {
                _ = host.exchange(HostRequest(time: 0, actions: [.detach]))
                withExtendedLifetime(host) {
                    ProcessWatch.waitForDebugger(host.processes.map { ("n1", $0.id, $0.command) })
                }
            }
            return result
        }
    }

    /// Returns whether the run is over.
    private mutating func take(
        _ events: [HostEvent], into result: inout Result, needsInput: ((Int) -> [UInt8]) -> Void
    ) -> Bool {
        for event in events {
            switch event {
            case .output(_, let stream, let bytes): result.output.append((stream, bytes))
            case .call(let text):
                if arguments.has("--verify") { result.calls.append(text) }
                if arguments.has("--calls") { result.output.append((.error, Array(text.utf8) + [10])) }
            case .leak(let text): HostWarnings.warnOnce(text)
            case .needsInput: needsInput { piece($0) }
            case .exited(_, let status):
                result.status = Int32(status)
                return true
            case .failed(let reason):
                (result.status, result.reason) = (ExitStatus.unknown.rawValue, "unknown: \(reason)")
                return true
            case .packet, .sync, .fault, .transferFault, .crashed, .lastProcessExited: break
            case .diskCall, .stopped, .killed, .corrupted: break
            }
        }
        return false
    }

    /// Returns a line of standard input, or 64 KiB of a longer one, however the bytes arrive.
    private mutating func piece(_ index: Int) -> [UInt8] {
        let limit = 1 << 16
        while index == input.count {
            if let end = unread.prefix(limit).firstIndex(of: 10) ?? (unread.count >= limit ? limit - 1 : nil) {
                input.append(Array(unread[...end]))
                unread.removeFirst(end + 1)
                continue
            }
            var buffer = [UInt8](repeating: 0, count: 4_096)
            let count = unsafe read(STDIN_FILENO, &buffer, buffer.count)
            unread += buffer.prefix(max(count, 0))
            if count <= 0 { (input, unread) = (input + [unread], []) }
        }
        return input[index]
    }

    /// Runs a seed again, and describes the first call that differs.
    mutating func difference(from first: Result, seed: UInt64) -> String? {
        let second = run(seed: seed, isLive: false) { _ in
        } beforeOutput: {
        }
        let index = zip(first.calls, second.calls).prefix { $0 == $1 }.count
        guard index < max(first.calls.count, second.calls.count) else { return nil }
        let calls = [first, second].map { $0.calls.dropFirst(index).first ?? "(none)" }
        return "  call \(index + 1) is the first that differs\n    first   \(calls[0])\n    second  \(calls[1])"
    }
}
