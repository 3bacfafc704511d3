import CWebRTC
import Glibc
import Synchronization

/// The thread on which all connections of the process run, because usrsctp's state is global.
///
/// It starts when the libraries are loaded, and sleeps while there is no connection.
package final class ConnectionThread: Sendable {
    private static let instance: Mutex<ConnectionThread?> = Mutex(nil)

    private let jobs: Mutex<[@Sendable () -> Void]> = Mutex([])
    /// The open connections; only the thread uses them.
    nonisolated(unsafe) private var connections: [ConnectionState] = []

    /// Returns the thread, after loading libnice and usrsctp if this is the first call.
    ///
    /// `MESH_LIBNICE` and `MESH_LIBUSRSCTP` name other files than those of the system.
    @discardableResult
    package static func shared() throws(WebRTCError) -> ConnectionThread {
        try instance.withLock { thread throws(WebRTCError) in
            if let thread { return thread }
            try loadLibraries()
            let started = try start()
            thread = started
            return started
        }
    }

    private static func loadLibraries() throws(WebRTCError) {
        let nice = unsafe getenv("MESH_LIBNICE").map { unsafe String(cString: $0) } ?? "libnice.so.10"
        let sctp = unsafe getenv("MESH_LIBUSRSCTP").map { unsafe String(cString: $0) } ?? "libusrsctp.so.2"
        var reason = [CChar](repeating: 0, count: 512)
        let failed = unsafe mesh_rtc_load(nice, sctp, &reason, reason.count)
        guard failed != 0 else { return }
        let (library, name) = failed == 1 ? ("libnice 0.1.19", "libnice10") : ("usrsctp 0.9.5", "libusrsctp2")
        throw WebRTCError(
            "WebRTC needs \(library) or later; on Debian and Ubuntu: apt-get install \(name) "
                + "(\(String(terminated: reason)))")
    }

    private static func start() throws(WebRTCError) -> ConnectionThread {
        let thread = ConnectionThread()
        try DetachedThread.start { thread.run() }
        return thread
    }

    /// Runs a job on the thread, after all earlier ones.
    func perform(_ job: @escaping @Sendable () -> Void) {
        let isFirst = jobs.withLock { jobs in
            jobs.append(job)
            return jobs.count == 1
        }
        if isFirst { mesh_rtc_wake() }
    }

    /// Waits until the earlier jobs are done, so that their packets are sent before the process ends.
    package func waitUntilIdle() {
        let isDone = Atomic(false)
        perform { isDone.store(true, ordering: .releasing) }
        while !isDone.load(ordering: .acquiring) { usleep(1_000) }
    }

    /// Serves a connection until it has ended; called on the thread.
    func add(_ connection: ConnectionState) { unsafe connections.append(connection) }

    private func run() {
        while true {
            for job in jobs.withLock({ exchange(&$0, with: []) }) { job() }
            unsafe connections.removeAll { !$0.advance() }
            mesh_rtc_serve()
        }
    }
}

extension String {
    /// Reads the text that a C function has written into a buffer.
    init(terminated buffer: [CChar]) {
        self.init(decoding: buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
