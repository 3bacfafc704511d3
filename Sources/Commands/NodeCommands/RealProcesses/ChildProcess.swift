import Glibc
import MeshCore
import MeshRuntime
import Scenarios
import SimulationCommands

/// The parent's handle on one node of `mesh replay --real`: its process, folder and recording.
struct ChildProcess {
    let node: NodeID
    let folder: String
    /// The port on which it listens; `nil` until the process has reported it.
    private(set) var port: UInt16?
    private(set) var process: pid_t?
    private var input: Int32 = -1
    private var output: Int32 = -1
    private var outputBuffer: [UInt8] = []
    private var commands: [UInt8] = []
    private var recording: Int32 = -1
    private var readCount: off_t = 0
    private var reader: Recording.Reader?
    private(set) var resourceUsage: ResourceUsage

    init(_ node: NodeID, in folder: String) {
        self.node = node
        self.folder = "\(folder)/\(node)"
        self.resourceUsage = ResourceUsage(of: node)
        _ = unsafe mkdir(self.folder, 0o755)
    }

    /// Starts a process in the node's folder, whose log survives restarts.
    mutating func start(_ configuration: MeshNode.Configuration, contacts: [Contact]) throws {
        let launch = ChildNode.LaunchConfiguration(configuration, contacts: contacts)
        try Files.write(Frame.encode(launch), to: ChildNode.launchPath(folder))
        let pipes = [try Self.pipe(), try Self.pipe()]
        let errors = unsafe open(folder + "/stderr", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
        // Ctrl-C reaches only the parent, which then stops the node.
        process = try Executable.spawn(
            [NodeSupport.childArgument, folder], streams: [pipes[0].0, pipes[1].1, errors], hasOwnGroup: true)
        for descriptor in [pipes[0].0, pipes[1].1, errors] { _ = close(descriptor) }
        (input, output) = (pipes[0].1, pipes[1].0)
        for descriptor in [input, output] { _ = fcntl(descriptor, F_SETFL, O_NONBLOCK) }
        (port, outputBuffer, commands) = (nil, [], [])
    }

    private static func pipe() throws -> (Int32, Int32) {
        var ends: [Int32] = [0, 0]
        guard unsafe Glibc.pipe(&ends) == 0 else { throw UsageError("cannot create a pipe: \(Files.text(of: errno))") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        return (ends[0], ends[1])
    }

    /// Reads the process's output, and writes the queued commands.
    mutating func pump() {
        if output >= 0 { readOutput() }
        guard input >= 0, !commands.isEmpty else { return }
        let count = unsafe commands.withUnsafeBytes { unsafe write(input, $0.baseAddress, $0.count) }
        if count > 0 { commands.removeFirst(count) }
    }

    /// Parses the process's output: first its listening port, then its timer counts.
    private mutating func readOutput() {
        _ = Sockets.read(output, into: &outputBuffer)
        while let end = outputBuffer.firstIndex(of: 10) {
            let number = Int(String(decoding: outputBuffer[..<end], as: UTF8.self)) ?? 0
            outputBuffer.removeSubrange(...end)
            if port == nil { port = UInt16(clamping: number) } else { resourceUsage.timerCount = number }
        }
    }

    mutating func measure() { if let process { resourceUsage.sample(at: process) } }

    mutating func command(_ command: MeshNode.Command) { commands += ChildNode.bytes(of: command) }

    /// Whether the process has exited on its own.
    mutating func hasEnded() -> Bool {
        var status: Int32 = 0
        guard let process, unsafe waitpid(process, &status, WNOHANG) == process else { return false }
        cleanUp()
        return true
    }

    func signal(_ number: Int32) { if let process { _ = kill(process, number) } }

    /// Kills the process and waits for it to exit.
    mutating func end() {
        guard let process else { return }
        var status: Int32 = 0
        _ = kill(process, SIGKILL)
        _ = unsafe waitpid(process, &status, 0)
        cleanUp()
    }

    private mutating func cleanUp() {
        resourceUsage.finish()
        for descriptor in [input, output] where descriptor >= 0 { _ = close(descriptor) }
        (process, input, output, port) = (nil, -1, -1, nil)
    }

    /// The events recorded since the last call.
    mutating func newEvents() throws -> [Recording.Event] {
        if recording < 0 {
            recording = unsafe open(ChildNode.recordingPath(folder), O_RDONLY | O_CLOEXEC)
            guard recording >= 0 else { return [] }
        }
        defer { if process == nil { dropPartialFrame() } }
        var fresh: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 1 << 18)
        while true {
            let count = unsafe buffer.withUnsafeMutableBytes {
                unsafe pread(recording, $0.baseAddress, $0.count, readCount)
            }
            guard count > 0 else { break }
            readCount += off_t(count)
            fresh += buffer[..<count]
        }
        guard !fresh.isEmpty else { return [] }
        if reader == nil {
            // The header is written in one piece, so a shorter file has nothing to read yet.
            guard fresh.count >= Recording.fileHeader.count else {
                readCount = 0
                return []
            }
            reader = try Recording.Reader(fresh)
        } else {
            reader?.append(fresh)
        }
        var events: [Recording.Event] = []
        do throws(Recording.Damage) {
            while let event = try reader?.next() { events.append(event) }
        } catch {
            // The next call reads the rest of a frame that is still being written.
            guard case .truncated = error else { throw error }
        }
        return events
    }

    /// Skips an incomplete frame, which the next process will truncate.
    private mutating func dropPartialFrame() {
        reader?.discardPartialFrame()
        if let offset = reader?.offset { readCount = off_t(offset) }
    }
}
