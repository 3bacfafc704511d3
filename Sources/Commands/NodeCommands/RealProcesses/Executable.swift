import Glibc
import SimulationCommands

/// The running program.
enum Executable {
    /// Starts it again as a child.
    ///
    /// - Parameter streams: The child's first descriptors, in order.
    static func spawn(_ words: [String], streams: [Int32], hasOwnGroup: Bool) throws(UsageError) -> pid_t {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        for (number, stream) in streams.enumerated() {
            _ = unsafe posix_spawn_file_actions_adddup2(&actions, stream, Int32(number))
        }
        var attributes = posix_spawnattr_t()
        unsafe posix_spawnattr_init(&attributes)
        defer { unsafe posix_spawnattr_destroy(&attributes) }
        // The threads of Swift's pool block signals, which the child must not inherit.
        var noSignals: sigset_t = sigset_t()
        unsafe posix_spawnattr_setsigmask(&attributes, &noSignals)
        unsafe posix_spawnattr_setflags(
            &attributes, Int16(POSIX_SPAWN_SETSIGMASK | (hasOwnGroup ? POSIX_SPAWN_SETPGROUP : 0)))
        var arguments = unsafe (["mesh"] + words).map { unsafe strdup($0) } + [nil]
        defer {
            for index in words.indices { unsafe free(arguments[index + 1]) }
            unsafe free(arguments[0])
        }
        var process = pid_t()
        let status = unsafe posix_spawn(&process, "/proc/self/exe", &actions, &attributes, &arguments, environ)
        guard status == 0 else { throw UsageError("cannot start a process: \(Files.text(of: status))") }
        return process
    }
}
