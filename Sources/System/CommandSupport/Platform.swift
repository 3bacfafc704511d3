package import Foundation

/// The system calls of the simulation subcommands, hiding the differences between operating systems.
///
/// It supports Linux and macOS; Foundation imports the C library of either.
package enum Platform {
    package static var executable: URL? {
        #if canImport(Darwin)
        Bundle.main.executableURL?.resolvingSymlinksInPath()
        #else
        // This link is correct even if the executable was started under another name.
        (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")).map { URL(fileURLWithPath: $0) }
        #endif
    }

    /// Gives each new `Set` and `Dictionary` an order of its own again, if something has fixed the hash seeds.
    ///
    /// Existing ones store their seed, and so stay valid.
    package static func varyHashOrders() {
        // The runtime's parameters are two seeds of 64 bits, followed by the flag.
        let parameters = unsafe dlsym(dlopen(nil, RTLD_NOW), "_swift_stdlib_Hashing_parameters")
        unsafe parameters?.storeBytes(of: false, toByteOffset: 16, as: Bool.self)
    }

    // MARK: - Terminal and signals

    /// Whether a descriptor, such as `STDOUT_FILENO`, is a terminal.
    package static func isTerminal(_ descriptor: Int32) -> Bool { isatty(descriptor) == 1 }

    /// Ignores SIGXFSZ, so that exceeding the file size limit is an error like a full disk.
    package static func ignoreFileSizeSignal() { signal(SIGXFSZ, SIG_IGN) }

    /// Installs a handler for SIGINT and SIGTERM, which must be async-signal-safe.
    static func onTerminationSignal(_ handler: @convention(c) (Int32) -> Void) {
        for number in [SIGINT, SIGTERM] { signal(number, handler) }
    }

    /// Replaces this process with another program, which then receives its signals and sets its exit status.
    ///
    /// - Parameter words: The name of the program, then its arguments.
    /// - Returns: The error, if the program could not be executed.
    package static func replaceProcess(by path: String, _ words: [String]) -> SystemError {
        // The threads of Swift concurrency block signals, and the new program would inherit that mask.
        var none = sigset_t()
        _ = unsafe sigemptyset(&none)
        _ = unsafe pthread_sigmask(SIG_SETMASK, &none, nil)
        var pointers = unsafe words.map { unsafe strdup($0) } + [nil]
        _ = unsafe execv(path, &pointers)
        return SystemError(code: errno)
    }

    // MARK: - Files

    /// The purpose of opening a file.
    package enum Purpose {
        case reading
        /// Truncates the file, or creates it.
        case replacing
        /// Keeps the content, or creates the file.
        case locking

        fileprivate var flags: Int32 {
            switch self {
            case .reading: O_RDONLY
            case .replacing: O_WRONLY | O_CREAT | O_TRUNC
            case .locking: O_RDWR | O_CREAT
            }
        }
    }

    /// Opens a file that child processes do not inherit.
    ///
    /// - Parameter isPrivate: Whether only the owner may read the file, even if it exists with another mode.
    package static func openFile(
        _ path: String, for purpose: Purpose, isPrivate: Bool = false
    ) throws(SystemError) -> FileHandle {
        let descriptor = unsafe open(path, purpose.flags | O_CLOEXEC, isPrivate ? 0o600 : 0o644)
        guard descriptor >= 0 else { throw SystemError(code: errno) }
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        var status = stat()
        guard isPrivate, unsafe fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return file }
        // The owner fails only on a file system without modes.
        guard fchmod(descriptor, 0o600) == 0 || status.st_uid == geteuid() else { throw SystemError(code: EPERM) }
        return file
    }

    /// Reads a file in pieces, so that its content is in memory only once.
    static func read(_ file: FileHandle, expecting size: Int, upTo limit: Int) throws -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(size)
        while bytes.count < limit, let piece = try file.read(upToCount: min(1 << 20, limit - bytes.count)),
            !piece.isEmpty
        {
            bytes.append(contentsOf: piece)
        }
        return bytes
    }

    /// Flushes a file so that its content survives a power failure, as far as the file system can guarantee.
    static func synchronize(_ file: FileHandle) throws(SystemError) {
        #if canImport(Darwin)
        // On macOS, fsync leaves the data in the cache of the disk.
        if fcntl(file.fileDescriptor, F_FULLFSYNC) == 0 { return }
        #endif
        // EINVAL: a pipe or a terminal, which has nothing to synchronize.
        guard fsync(file.fileDescriptor) == 0 || errno == EINVAL else { throw SystemError(code: errno) }
    }

    /// Renames a file durably, atomically replacing any file that has the new name.
    static func moveFile(_ path: String, to name: String) throws(SystemError) {
        guard unsafe rename(path, name) == 0 else { throw SystemError(code: errno) }
        try synchronizeName(of: name)
    }

    /// Makes the directory entry of a file or folder durable.
    package static func synchronizeName(of path: String) throws(SystemError) {
        let end = path.lastIndex(of: "/")
        try synchronize(try openFile(end.map { String(path[...$0]) } ?? ".", for: .reading))
    }

    /// Removes a file if it exists; does not remove a folder.
    package static func removeFile(_ path: String) { _ = unsafe unlink(path) }

    /// Locks a file until it is closed.
    ///
    /// - Returns: `false` when another process holds the lock. On a file system without locks the result is `true`.
    package static func lock(_ file: FileHandle) -> Bool {
        flock(file.fileDescriptor, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK
    }
}

package struct SystemError: Error, CustomStringConvertible {
    package let code: Int32

    package init(code: Int32) { self.code = code }

    package var description: String { unsafe String(cString: strerror(code)) }
}
