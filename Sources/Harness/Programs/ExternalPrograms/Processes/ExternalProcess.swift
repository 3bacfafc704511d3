import CommandSupport
import Foundation
import MeshCore
import Synchronization
import VirtualHosts

/// A running program with its standard streams.
///
/// The value is a handle: its owner must call ``end()`` or hand it to ``ExternalPool``.
struct ExternalProcess: Sendable {
    let command: String
    let process: pid_t
    let input: Int32
    let output: Int32
    /// An unlinked temporary file that collects its standard error.
    let errors: Int32
    let folder: ExternalFolder
    private var pipes: StepPipes
    private var stepCount = 0

    /// Serializes process creation, so that concurrent children do not inherit each other's pipes.
    private static let starting = Mutex(())

    /// Runs a shell command; the program replaces the shell where possible.
    init(_ command: String, in folder: ExternalFolder) throws(ContractViolation) {
        guard !command.isEmpty else { throw ContractViolation(.cannotStart, "has no command") }
        PrivateFiles.checkUnedited(command)
        (self.command, self.folder) = (command, folder)
        let (directory, place) = (FileManager.default.currentDirectoryPath, try folder.prepare())
        let change = "cd '\(directory.replacingOccurrences(of: "'", with: "'\\''"))' || exit; "
        let script = change + (Self.isSimple(command) ? "exec " : "") + command
        signal(SIGPIPE, SIG_IGN)
        let streams = Self.starting.withLock { _ in Self.start(script, place) }
        guard let streams else {
            throw ContractViolation(.cannotStart, "cannot start: \(unsafe String(cString: strerror(errno)))")
        }
        (process, input, output, errors) = streams
        pipes = StepPipes(input: input, output: output)
        ProcessGroups.add(process)
    }

    private static func start(_ script: String, _ place: ExternalFolder.Place) -> (pid_t, Int32, Int32, Int32)? {
        var toProgram: [Int32] = [0, 0]
        var fromProgram: [Int32] = [0, 0]
        guard unsafe pipe(&toProgram) == 0, unsafe pipe(&fromProgram) == 0 else { return nil }
        var name = Array((NSTemporaryDirectory() + "/mesh-XXXXXX").utf8CString)
        let errors = unsafe mkstemp(&name)
        _ = unsafe unlink(name)
        let ours = [toProgram[1], fromProgram[0], errors]
        for descriptor in toProgram + fromProgram + [errors] { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
        _ = fcntl(errors, F_SETFL, O_APPEND)
        defer { for descriptor in [toProgram[0], fromProgram[1]] { _ = close(descriptor) } }
        guard errors >= 0, let process = spawn(script, place, [toProgram[0], fromProgram[1], errors]) else {
            for descriptor in ours { _ = close(descriptor) }
            return nil
        }
        for descriptor in ours.prefix(2) { _ = fcntl(descriptor, F_SETFL, O_NONBLOCK) }
        return (process, ours[0], ours[1], ours[2])
    }

    private static func spawn(_ script: String, _ place: ExternalFolder.Place, _ streams: [Int32]) -> pid_t? {
        // Without this, Python iterates over sets of strings in a different order in each process, and writes caches.
        let variables: [String] = ProcessInfo.processInfo.environment.merging([
            "PYTHONHASHSEED": "0", "PYTHONDONTWRITEBYTECODE": "1",
        ]) { own, _ in own }
        .merging(place.variables) { _, new in new }.map { "\($0.key)=\($0.value)" }
        guard let isolation = place.isolation else { return spawnInPlace(script, variables, streams) }
        let result: Int = isolation.spawn(script: script, environment: variables, streams: streams.map(Int.init))
        if result < 0 { errno = Int32(-result) }
        return result < 0 ? nil : pid_t(result)
    }

    private static func spawnInPlace(_ script: String, _ variables: [String], _ streams: [Int32]) -> pid_t? {
        #if canImport(Darwin)
        var actions: posix_spawn_file_actions_t?
        var attributes: posix_spawnattr_t?
        #else
        var actions = unsafe posix_spawn_file_actions_t()
        var attributes = posix_spawnattr_t()
        #endif
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        for (number, stream) in streams.enumerated() {
            _ = unsafe posix_spawn_file_actions_adddup2(&actions, stream, Int32(number))
        }
        // Use a new process group, so that the program's children are killed with it.
        unsafe posix_spawnattr_init(&attributes)
        defer { unsafe posix_spawnattr_destroy(&attributes) }
        // This process ignores SIGPIPE and its threads block signals, but the program should inherit neither.
        var signals = sigset_t()
        unsafe sigemptyset(&signals)
        unsafe posix_spawnattr_setsigmask(&attributes, &signals)
        unsafe sigaddset(&signals, SIGPIPE)
        unsafe posix_spawnattr_setsigdefault(&attributes, &signals)
        let flags: Int32 = POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK
        unsafe posix_spawnattr_setflags(&attributes, Int16(flags))
        let words = ["/bin/sh", "-c", script]
        var arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        var environment = unsafe variables.map { unsafe strdup($0) } + [nil]
        defer { unsafe (arguments + environment).forEach { unsafe free($0) } }
        var process = pid_t()
        let status = unsafe posix_spawn(&process, "/bin/sh", &actions, &attributes, &arguments, &environment)
        if status != 0 { errno = status }
        return status == 0 ? process : nil
    }

    /// Whether the command can be run with `exec`, so that no shell hides the signal that terminates it.
    private static func isSimple(_ command: String) -> Bool {
        let isFirstWordSetting = command.prefix { $0 != " " }.contains("=")
        return !isFirstWordSetting && !command.contains { "&;|()\n".contains($0) }
    }

    /// Kills the program and everything that it started.
    func end() {
        ProcessGroups.remove(process)
        _ = kill(-process, SIGKILL)
        var status: Int32 = 0
        _ = unsafe waitpid(process, &status, 0)
        for descriptor in [input, output, errors] { _ = close(descriptor) }
    }

    /// The tail of what it wrote to standard error since ``clearErrors()``.
    var errorText: String {
        let size = lseek(errors, 0, SEEK_END)
        let length = min(size, 16_384)
        guard length > 0 else { return "" }
        var bytes = [UInt8](repeating: 0, count: Int(length))
        let count = unsafe pread(errors, &bytes, bytes.count, size - length)
        return String(decoding: bytes.prefix(max(count, 0)), as: UTF8.self)
    }

    func clearErrors() { _ = ftruncate(errors, 0) }
}

// MARK: - Lines

extension ExternalProcess {
    /// The maximum output of one step, in bytes.
    static let byteLimit: Int = StepPipes.byteLimit

    /// What the program wrote after the end of its last step.
    var rest: [UInt8] { pipes.rest }

    /// Writes an input, and returns the lines up to the one that ends the step or is the first Maelstrom message.
    mutating func exchange(_ line: [UInt8], timeout: Duration) throws(ContractViolation) -> [ArraySlice<UInt8>] {
        stepCount += 1
        // A program that logs every step must not fill the disk.
        if stepCount % 10_000 == 0, lseek(errors, 0, SEEK_END) > 16 << 20 { clearErrors() }
        let lines: [ArraySlice<UInt8>]
        var isLast: ((ArraySlice<UInt8>) -> Bool)?
        if stepCount == 1 { isLast = Self.isMessage }
        do {
            lines = try pipes.exchange(line, timeout: timeout, isLast: isLast)
        } catch {
            if case .closed = error { throw termination() }
            throw ContractViolation(error, timeout: timeout)
        }
        if stepCount == 1, let last = lines.last, Self.isEcho(last) {
            throw ContractViolation(.rubbish, "wrote its first input back instead of an answer")
        }
        return lines
    }

    static func invalidOutput(_ line: ArraySlice<UInt8>) -> ContractViolation {
        ContractViolation(.notAnObject(line), timeout: .zero)
    }

    /// Whether a line is in Maelstrom's format; a program may call a service before it replies to `init`.
    static func isMessage(_ line: ArraySlice<UInt8>) -> Bool { MaelstromMessage(Data(line)) != nil }

    private static func isEcho(_ line: ArraySlice<UInt8>) -> Bool { MaelstromMessage(Data(line))?.kind == "init" }

    /// Writes as much as the pipe accepts without blocking.
    ///
    /// - Returns: The number of bytes written; `errno` is `EPIPE` if the program has closed its input.
    func write<Source: Collection<UInt8>>(_ bytes: Source) -> Int {
        errno = 0
        let count = bytes.withContiguousStorageIfAvailable {
            unsafe Foundation.write(input, $0.baseAddress, $0.count)
        }
        return max(count ?? 0, 0)
    }

    /// Reads the available output, and returns whether the stream is still open.
    func read(into bytes: inout [UInt8]) -> Bool {
        let size = 65_536
        let count = unsafe withUnsafeTemporaryAllocation(byteCount: size, alignment: 1) { buffer in
            let count = unsafe Foundation.read(output, buffer.baseAddress, size)
            if count > 0 { unsafe bytes.append(contentsOf: buffer[0..<count]) }
            return count
        }
        return count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR))
    }

    /// Describes how the program terminated, after it has closed its output.
    func termination() -> ContractViolation {
        // The process may still be exiting.
        for _ in 0..<100 {
            // `WNOWAIT` leaves the process for `end()` to reap.
            var details = unsafe siginfo_t()
            let result = unsafe waitid(P_PID, id_t(process), &details, WEXITED | WNOHANG | WNOWAIT)
            if result == 0, unsafe details.si_signo != 0 {
                let status = unsafe Self.status(of: details)
                let hasExited = unsafe details.si_code == CLD_EXITED
                return hasExited ? .exit(status: Int(status)) : .signal(Int(status))
            }
            usleep(10_000)
        }
        return ContractViolation(.closed, timeout: .zero)
    }

    private static func status(of details: siginfo_t) -> Int32 {
        #if canImport(Darwin)
        unsafe details.si_status
        #else
        unsafe details._sifields._sigchld.si_status
        #endif
    }
}

/// A pool of idle processes that can reset themselves and serve another node.
package enum ExternalPool {
    private static let idle = Mutex<[ExternalProcess]>([])

    static func take(_ command: String) -> ExternalProcess? {
        idle.withLock { idle in
            idle.lastIndex { $0.command == command }.map { idle.remove(at: $0) }
        }
    }

    static func put(_ process: ExternalProcess) {
        process.clearErrors()
        guard process.folder.empty() else { return process.end() }
        idle.withLock { $0.append(process) }
    }

    /// Kills all idle and all shared processes.
    package static func endAll() {
        while let process = idle.withLock({ $0.popLast() }) { process.end() }
        SharedProcess.endAll()
        ExternalFolder.dropSpares()
    }
}
