import CommandArguments
import FoundationEssentials
import Glibc
import MeshCore
import MeshFollowers

/// Runs the command of an attachment as its `Supervision` says, in a process group that cannot outlive this process.
final class Application {
    /// The values of `POSIX_SPAWN_SETSID` and `F_SETSIG`, which Swift does not import.
    private static let (newSession, setSignal): (Int32, Int32) = (0x80, 10)

    /// The first argument with which this program only waits for a byte on a descriptor, and then becomes the command.
    private static let gateOption: String = "--start-when-told"

    private let words: [String]
    private let mask: mode_t
    private var supervision: Supervision = Supervision()
    /// The group, the exit status of its first process, and the pipe whose closing kills the others.
    private var running: (group: pid_t, status: Int32?, pipe: [Int32], isEnding: Bool)?

    /// - Parameter umask: That with which the attachment was started.
    init(_ words: [String], umask: mode_t) throws(UsageError) {
        (self.words, self.mask) = (words, umask)
        let folders: [Substring] = (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin").split(
            separator: ":")
        let paths: [String] = words[0].contains("/") ? [words[0]] : folders.map { "\($0)/\(words[0])" }
        guard paths.contains(where: { unsafe access($0, X_OK) == 0 }) else {
            throw UsageError("\(words[0]): there is no such program")
        }
    }

    /// Does not return if this process was started to become the command.
    ///
    /// The command must not run before its group is tied to the attachment, which may be killed in between.
    static func becomeCommandIfAsked() {
        let arguments: [String] = CommandLine.arguments
        guard arguments.count > 3, arguments[1] == gateOption, let gate = Int32(arguments[2]) else { return }
        var byte: UInt8 = 0
        guard unsafe read(gate, &byte, 1) == 1 else { _exit(1) }
        close(gate)
        unsafe execvp(arguments[3], CommandLine.unsafeArgv + 3)
        Console.print("mesh: \(arguments[3]): \(unsafe String(cString: strerror(errno)))", to: STDERR_FILENO)
        _exit(2)
    }

    /// Returns the status with which the attachment is to end, if it is.
    func advance(role: Supervision.Role?, isStopping: Bool, at now: Instant) -> Int32? {
        if let status = takeExitStatus() {
            supervision.noteExit(status, role: role, at: now)
        }
        switch supervision.step(role: role, isStopping: isStopping, at: now) {
        case .start(let role)?:
            Console.print("starting \(words[0]) on \(role == .writer ? "the writer" : "a follower")")
            if let error = start(as: role) {
                Console.print("mesh: \(words[0]): \(error)", to: STDERR_FILENO)
                return 2
            }
        case .terminate?:
            running?.isEnding = true
            if let running { kill(-running.group, SIGTERM) }
        case .kill?:
            running?.isEnding = false
            if let running { kill(-running.group, SIGKILL) }
        case .finish(let status)?: return status
        case nil: break
        }
        return nil
    }

    private func takeExitStatus() -> Int32? {
        var result: Int32 = 0
        // As the first process of a container, this also inherits the orphans.
        while case let child = unsafe waitpid(-1, &result, WNOHANG), child > 0 {
            if child == running?.group {
                running?.status = result & 0x7f == 0 ? result >> 8 & 0xff : 128 + result & 0x7f
            }
        }
        // A script may have ended before its server.
        guard let (group, code, pipe, isEnding) = running, let status = code, !isEnding || kill(-group, 0) != 0 else {
            return nil
        }
        for end in pipe { close(end) }
        running = nil
        if !isEnding { Console.print("\(words[0]) has ended with status \(status)") }
        return status
    }

    /// Returns why the command cannot be started.
    private func start(as role: Supervision.Role) -> String? {
        let variables: [String] = ProcessInfo.processInfo.environment.merging(["MESH_ROLE": role.rawValue]) { $1 }.map {
            "\($0)=\($1)"
        }
        var gate: [Int32] = [-1, -1]
        guard unsafe pipe(&gate) == 0 else { return unsafe String(cString: strerror(errno)) }
        defer { for end in gate { close(end) } }
        _ = fcntl(gate[1], F_SETFD, FD_CLOEXEC)
        let arguments: [String] = ["mesh-attach", Self.gateOption, "\(gate[0])"] + words
        let lists = unsafe [arguments, variables].map { list in unsafe list.map { unsafe strdup($0) } + [nil] }
        defer { unsafe lists.joined().forEach { unsafe free($0) } }
        var (attributes, signals, child): (posix_spawnattr_t, sigset_t, pid_t) = (posix_spawnattr_t(), sigset_t(), 0)
        unsafe posix_spawnattr_init(&attributes)
        defer { unsafe posix_spawnattr_destroy(&attributes) }
        unsafe sigaddset(&signals, SIGPIPE)
        unsafe posix_spawnattr_setsigdefault(&attributes, &signals)
        unsafe posix_spawnattr_setflags(&attributes, Int16(Self.newSession | POSIX_SPAWN_SETSIGDEF))
        let own: mode_t = umask(mask)
        let code: Int32 = unsafe posix_spawn(&child, "/proc/self/exe", nil, &attributes, lists[0], lists[1])
        _ = umask(own)
        guard code == 0 else { return unsafe String(cString: strerror(code)) }
        // When one end closes, even at a crash, the kernel signals the owner of the other.
        var ends: [Int32] = [-1, -1]
        _ = unsafe pipe(&ends)
        for end in ends {
            for (command, value) in [
                (F_SETFD, FD_CLOEXEC), (F_SETOWN, -child), (Self.setSignal, SIGKILL), (F_SETFL, O_ASYNC),
            ] {
                _ = fcntl(end, command, value)
            }
        }
        running = (child, nil, ends, false)
        _ = unsafe write(gate[1], "1", 1)
        return nil
    }
}
