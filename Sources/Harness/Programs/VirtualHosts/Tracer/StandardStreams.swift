/// The standard streams of a host's commands.
///
/// They are pipes, but the tracer takes the output from each write, so nothing ever waits in them.
struct StandardStreams {
    private(set) var outputs: [FileID: (command: Int, stream: HostEvent.Stream)] = [:]
    /// The pipe whose reads are answered from `pendingInput`, if the host asks for input.
    private(set) var requestedInput: FileID?
    /// On a host with a disk: the input of the first command, an adapter, until that first reads it.
    var unreadInput: FileID?
    var pendingInput: [UInt8] = []
    var hasInputEnded: Bool = false

    private let isInteractive: Bool
    private let hasAdapter: Bool
    private var inputPipe: Descriptor?
    /// By command; a probe runs under one number again and again.
    private var openEnds: [Int: [Descriptor]] = [:]

    init(_ settings: HostSettings) {
        (isInteractive, hasAdapter) = (settings.isInteractive, settings.hasDisk)
        if settings.hasDisk, let status = FileStatus(path: "\(HostSettings.assertionsFile)") {
            outputs[status.id] = (0, .assertions)
        }
    }

    /// Returns the input, output and error streams for a new command; only command 0 gets any input.
    mutating func open(for command: Int) -> [Descriptor]? {
        let pipes = (0..<3).compactMap { _ in Descriptor.pair { system(.pipe2, $0, OpenFlag.closeOnExec) } }
        let ids = pipes.compactMap { $0.0.status?.id }
        guard ids.count == 3 else { return nil }
        outputs[ids[1]] = (command, .output)
        outputs[ids[2]] = (command, .error)
        openEnds[command] = [pipes[1].0, pipes[2].0]
        if command == 0 {
            (inputPipe, unreadInput) = (pipes[0].1, hasAdapter ? ids[0] : nil)
            inputPipe?.flags |= OpenFlag.nonblocking
        }
        if command == 0, isInteractive {
            // The byte is never read. It makes the pipe readable, so that no program waits for input in vain.
            system(.write, pipes[0].1, "\n", 1)
            requestedInput = ids[0]
        }
        return [pipes[0].0, pipes[1].1, pipes[2].1]
    }

    mutating func reportAssertions(in file: FileID) { outputs[file] = (0, .assertions) }

    /// Writes as much of the pending input as the pipe takes.
    mutating func pumpInput() {
        guard requestedInput == nil, let pipe = inputPipe else { return }
        if !pendingInput.isEmpty {
            pendingInput.removeFirst(max(system(.write, pipe, pendingInput, pendingInput.count), 0))
        }
        if pendingInput.isEmpty, hasInputEnded { inputPipe = nil }
    }
}

extension Tracer {
    /// Opens ``HostSettings/assertionsPath``.
    func openAssertions(_ thread: TracedThread) -> Int {
        let closeOnExec = 1
        let number = execute(thread, .memfd_create, [scratch([0], for: thread), closeOnExec])
        if number >= 0, let file = thread.descriptor(number)?.status { streams.reportAssertions(in: file.id) }
        return number
    }

    func provideInput(_ bytes: [UInt8]) {
        streams.pendingInput += bytes
        if bytes.isEmpty { streams.hasInputEnded = true }
        queues.wakeAll(.input)
    }

    /// Reads input that the host asks for; no time passes until it arrives.
    func readRequestedInput(_ thread: TracedThread, _ transfer: Transfer) -> Outcome {
        guard !streams.pendingInput.isEmpty || streams.hasInputEnded else {
            events.append(.needsInput)
            isHalted = true
            return .wait(.input)
        }
        let bytes = Array(streams.pendingInput.prefix(transfer.count))
        streams.pendingInput.removeFirst(bytes.count)
        return .result(transfer.scatter(bytes, to: thread))
    }
}
