import CLinux
import Glibc
import MeshCore
import MeshWebSocket
import Synchronization

/// Clocks, randomness and files.
enum System {
    static var wallTime: Instant { read(CLOCK_REALTIME) }
    static var elapsedTime: Instant { read(CLOCK_MONOTONIC) }

    private static func read(_ clock: clockid_t) -> Instant {
        var time = timespec()
        _ = unsafe clock_gettime(clock, &time)
        return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
    }

    /// The time in ISO 8601, such as `2026-01-31T12:00:00.000Z`.
    static var timestamp: String {
        let milliseconds = wallTime.nanoseconds / 1_000_000
        var (seconds, parts) = unsafe (time_t(milliseconds / 1_000), tm())
        var text = [CChar](repeating: 0, count: 32)
        _ = unsafe gmtime_r(&seconds, &parts)
        let count = unsafe strftime(&text, text.count, "%Y-%m-%dT%H:%M:%S", &parts)
        let time = String(decoding: text[..<count].map { UInt8($0) }, as: UTF8.self)
        return "\(time).\(String(1_000 + milliseconds % 1_000).dropFirst())Z"
    }

    /// Returns bytes from the system's cryptographic generator.
    static func randomBytes(_ count: Int) -> Bytes { Bytes((0..<count).map { _ in UInt8.random(in: 0...255) }) }

    /// The resident memory of the process, in bytes.
    static var residentBytes: Int {
        let fields = ((try? contents(of: "/proc/self/statm")) ?? []).split(separator: 32)
        return (fields.dropFirst().first.flatMap { Int(String(decoding: $0, as: UTF8.self)) } ?? 0) * Int(getpagesize())
    }

    static func environment(_ name: String) -> String? { unsafe getenv(name).map { unsafe String(cString: $0) } }

    /// Resolves symbolic links; `nil` if the path does not exist.
    static func realPath(_ path: String) -> String? {
        guard let resolved = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    /// The attributes of a path that has this type, such as `S_IFREG`.
    static func attributes(of path: String, type: mode_t) -> stat? {
        var attributes = stat()
        return unsafe stat(path, &attributes) == 0 && attributes.st_mode & S_IFMT == type ? attributes : nil
    }

    /// Reads a file of at most 32 MiB.
    static func contents(of path: String) throws(SocketError) -> [UInt8] {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw SocketError("cannot read \(path)", number: errno) }
        defer { _ = close(file) }
        var (bytes, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
        while bytes.count <= 32 << 20 {
            let count = unsafe Glibc.read(file, &buffer, buffer.count)
            if count == 0 { return bytes }
            guard count > 0 || errno == EINTR else { throw SocketError("cannot read \(path)", number: errno) }
            bytes += buffer[..<max(count, 0)]
        }
        throw SocketError("\(path) is larger than 32 MiB")
    }
}

/// Unbuffered lines, with control characters escaped, because they may quote clients.
enum Console {
    static func print(_ text: String) { write(Bytes(text).description, to: STDOUT_FILENO) }

    static func warn(_ text: String) { write(Bytes(text).description, to: STDERR_FILENO) }

    /// Prints an event as one line of JSON, with the time.
    static func print(event: JSON) {
        var event = event
        event.add("timestamp", .text(System.timestamp))
        write(event.description, to: STDOUT_FILENO)
    }

    private static func write(_ text: String, to file: Int32) {
        let line = Array("\(text)\n".utf8)
        _ = unsafe Glibc.write(file, line, line.count)
    }
}

/// Turns signals into flags, and wakes the event loop.
enum Signals {
    /// Readable after a signal, or after another thread has called ``wake()``.
    static let wakeup: Int32 = eventfd(0, O_NONBLOCK | O_CLOEXEC)
    private static let stop: Atomic<Bool> = Atomic(false)
    private static let reload: Atomic<Bool> = Atomic(false)

    /// Whether `SIGINT` or `SIGTERM` has arrived; a second one ends the process at once.
    static var asksToStop: Bool { stop.load(ordering: .relaxed) }

    /// Returns whether `SIGHUP` has arrived since the last call.
    static func takeReload() -> Bool { reload.exchange(false, ordering: .relaxed) }

    static func wake() { _ = eventfd_write(wakeup, 1) }

    static func install() {
        // A signal handler must not be the first to use a lazy global.
        _ = (wakeup, asksToStop, takeReload())
        signal(SIGPIPE, SIG_IGN)
        for number in [SIGINT, SIGTERM] {
            signal(number) { number in
                Signals.stop.store(true, ordering: .relaxed)
                signal(number, SIG_DFL)
                Signals.wake()
            }
        }
    }

    /// Makes `SIGHUP` a request to reload instead of ending the process.
    static func handleHangUp() {
        signal(SIGHUP) { _ in
            Signals.reload.store(true, ordering: .relaxed)
            Signals.wake()
        }
    }
}
