import Foundation
import MeshCore
import VirtualHosts

/// A Maelstrom program as a node of a scenario, on a virtual host.
struct VirtualProcess: Sendable {
    /// Whether Maelstrom programs run under virtual time; otherwise they run in real time.
    static var isAvailable: Bool {
        ProcessInfo.processInfo.environment["MESH_REAL_TIME"] != "1" && VirtualHost.unavailableReason == nil
    }

    /// How much of its standard error a report chooses from, as for a program in real time.
    private static let errorLimit: Int = 16_384
    /// Makes a call take 40 µs, so that a request takes about as long as in real time, and overlaps as many others.
    private static let addedCallTime: Int = 38_000

    private var host: VirtualHost
    /// Keeps the files of the run.
    private let folder: ExternalFolder
    private var actions: [HostAction]
    private(set) var partialLine: [UInt8] = []
    private var errors: [UInt8] = []
    private var lastInput: Bytes = Bytes()
    /// The lines that wait until the program has answered `init`; `nil` once it has.
    private var held: [Bytes]? = []
    /// When the program wants to run again, in nanoseconds of virtual time.
    private(set) var wakeTime: Int?
    /// What it wrote to standard error in its latest moment.
    private(set) var latestErrors: [UInt8] = []
    /// Whether the host cannot continue.
    private(set) var hasFailed: Bool = false
    /// Whether it is a node of a test, which gives a program what it would find in real time.
    private var isOfTest: Bool = false

    init(_ command: String, start: [UInt8], node: NodeID, seed: UInt64, in folder: ExternalFolder)
        throws(ContractViolation)
    {
        PrivateFiles.checkUnedited(command)
        let (directory, place) = (FileManager.default.currentDirectoryPath, try folder.prepare())
        let environment = ProcessInfo.processInfo.environment.merging(place.variables) { $1 }.filter { $0.key != "_" }
        let address = HostAddress.node(Int(node.rawValue))
        var settings = HostSettings(
            address: address, seed: seed, hosts: [address], hasDisk: false, folder: directory,
            // A cache that the first run writes would make the second one differ.
            environment: (environment.map { "\($0)=\($1)" } + ["PYTHONDONTWRITEBYTECODE=1"]).sorted())
        settings.isolation = place.isolation?.id ?? 0
        (host, self.folder) = (VirtualHost(settings), folder)
        actions = [.launch(0, arguments: ["-c", command]), .input(start)]
    }

    /// Prepares a program for a test, whose clients send `init` and whose nodes share one host name.
    ///
    /// - Parameter number: Gives the processes other ids than those of other nodes and incarnations.
    init(_ command: String, number: Int, seed: UInt64, in folder: ExternalFolder) throws(ContractViolation) {
        try self.init(command, start: [], node: NodeID(1), seed: seed, in: folder)
        var settings = host.settings
        settings.lastProcessID = 1_000 + number * 31 % 30_000
        settings.addedCallTime = Self.addedCallTime
        // As in real time, Python's hashes are the same on all nodes.
        let script = "export PYTHONHASHSEED=${PYTHONHASHSEED-0}; " + command
        (host, actions, held, isOfTest) = (VirtualHost(settings), [.launch(0, arguments: ["-c", script])], nil, true)
    }

    /// - Parameter isReply: Whether a service sends the line, which a program may need during `init`.
    mutating func send(_ line: Bytes, isReply: Bool) {
        guard held == nil || isReply else { return held?.append(line) ?? () }
        lastInput = line
        actions.append(.input(line.storage + [10]))
    }

    var hasInput: Bool { !actions.isEmpty }

    /// Runs the program for a moment.
    ///
    /// - Parameter date: The node's own clock.
    mutating func run(at time: Int, date: Instant) -> [MaelstromProcess.Event] {
        var request = HostRequest(time: time, actions: actions)
        request.conditions.epoch = Int(date.nanoseconds) - time
        (actions, latestErrors) = ([], [])
        let response = host.step(request)
        wakeTime = response.wakeTime
        var events: [MaelstromProcess.Event] = []
        for event in response.events {
            switch event {
            case .output(_, .output, let bytes): events += lines(ending: bytes).map { .line($0) }
            case .output(_, _, let bytes):
                errors = Array((errors + bytes).suffix(Self.errorLimit))
                latestErrors += bytes
            case .exited(_, let status):
                events.append(end(status > 128 ? .signal(status - 128) : .exit(status: status)))
            case .failed(let reason):
                hasFailed = true
                events.append(end(.silent, "cannot be simulated: \(reason)"))
            case .threads(.endless(let thread)):
                events.append(end(.silent, "is in an endless loop, in \(thread.title)"))
            case .leak(let text): HostWarnings.warnOnce(text)
            case .packet, .sync, .fault, .transferFault, .needsInput, .crashed, .lastProcessExited, .call: break
            case .diskCall, .stopped, .killed, .corrupted, .threads, .reads, .looksUp, .cannotChange, .findsEdited:
                break
            }
        }
        if partialLine.count > ExternalProcess.byteLimit {
            events.append(end(.rubbish, "wrote more than 64 MiB without the end of a line"))
        }
        return events
    }

    private mutating func lines(ending bytes: [UInt8]) -> [Bytes] {
        partialLine += bytes
        guard bytes.contains(10) else { return [] }
        var pieces = partialLine.split(separator: 10, omittingEmptySubsequences: false)
        partialLine = Array(pieces.removeLast())
        let lines = pieces.filter { $0.contains { $0 > 32 || isOfTest } }.map { Bytes(Array($0)) }
        if held != nil, lines.contains(where: { MaelstromMessage($0)?.destination == "c0" }) {
            for line in held.take() ?? [] { send(line, isReply: false) }
        }
        return lines
    }

    private func end(_ kind: ContractViolation.Kind, _ text: String) -> MaelstromProcess.Event {
        end(ContractViolation(kind, text))
    }

    private func end(_ cause: ContractViolation) -> MaelstromProcess.Event {
        var fault = cause
        fault.input = "\(lastInput)"
        fault.errors = String(decoding: errors, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
        return .end(fault)
    }

    /// Kills the processes, so that none holds a file when the node restarts.
    func kill() {
        var host = host
        _ = host.step(HostRequest(time: 0, actions: [.kill]))
    }
}
