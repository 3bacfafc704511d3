import CLinux
import Glibc
package import MeshCore
import MeshSignalling
import Synchronization

/// One outgoing WebSocket for text, with a thread of its own, so that name resolution blocks no event loop.
package final class WebSocketClient: Sendable {
    package enum Event: Sendable {
        case opened
        case text(Bytes)
        /// The last event, which always comes. Code 1006 means that the connection failed, and `reason` says why.
        case closed(code: UInt16, reason: String)
    }

    private struct Requests {
        var texts: [Bytes] = []
        var closeCode: UInt16?
    }

    /// The maximum size of an incoming message, in bytes.
    package static let messageLimit: Int = 4 << 20
    /// The most bytes that may wait for a server that does not read.
    private static let queueLimit: Int = 16 << 20
    /// The seconds allowed for connecting to one address, and for the handshakes.
    private static let timeout: Int = 10

    private let url: String
    private let authorityFile: String?
    private let onEvent: @Sendable (Event) -> Void
    private let requests: Mutex<Requests> = Mutex(Requests())
    private let wakeup: Int32 = eventfd(0, O_NONBLOCK | O_CLOEXEC)

    /// Starts to connect.
    ///
    /// - Parameters:
    ///   - authorityFile: PEM certificates to trust besides the system's.
    ///   - onEvent: Called on the client's thread.
    package init(url: String, authorityFile: String? = nil, onEvent: @escaping @Sendable (Event) -> Void) {
        self.url = url
        self.authorityFile = authorityFile
        self.onEvent = onEvent
        var thread = pthread_t()
        let reference = unsafe Unmanaged.passRetained(self)
        let status = unsafe pthread_create(
            &thread, nil,
            { pointer in
                if let pointer = unsafe pointer {
                    unsafe Unmanaged<WebSocketClient>.fromOpaque(pointer).takeRetainedValue().run()
                }
                return nil
            }, reference.toOpaque())
        guard status == 0 else {
            unsafe reference.release()
            onEvent(.closed(code: 1006, reason: SocketError("cannot start a thread", number: status).description))
            return
        }
        pthread_detach(thread)
    }

    deinit { _ = Glibc.close(wakeup) }

    /// Sends a text frame, after the handshake if that is still under way.
    package func send(_ text: Bytes) {
        requests.withLock { if $0.closeCode == nil { $0.texts.append(text) } }
        _ = eventfd_write(wakeup, 1)
    }

    /// Sends what is queued, and closes the connection.
    package func close(code: UInt16 = 1000) {
        requests.withLock { $0.closeCode = $0.closeCode ?? code }
        _ = eventfd_write(wakeup, 1)
    }

    // MARK: - The client's thread

    private func run() {
        do throws(SocketError) {
            let url = try WebSocketURL(url)
            let tls: WebTLS? = if url.isSecure { try WebTLS.client(authorityFile: authorityFile) } else { nil }
            let stream = try SocketStream(try connect(to: url), tls: tls, serverName: url.host)
            let surplus = try shakeHands(on: stream, url)
            onEvent(.opened)
            onEvent(try exchange(on: stream, after: surplus))
        } catch {
            // Later texts are dropped instead of queued.
            close()
            onEvent(.closed(code: 1006, reason: error.description))
        }
    }

    private static var seconds: Int {
        var time = timespec()
        _ = unsafe clock_gettime(CLOCK_MONOTONIC, &time)
        return time.tv_sec
    }

    /// Waits for a descriptor or a request, and returns whether the descriptor is ready.
    private func wait(for descriptor: Int32, events: Int32, until deadline: Int?) -> Bool {
        var waiting = [
            pollfd(fd: descriptor, events: Int16(events), revents: 0),
            pollfd(fd: wakeup, events: Int16(POLLIN), revents: 0),
        ]
        _ = unsafe Glibc.poll(&waiting, 2, deadline == nil ? -1 : 250)
        var count: eventfd_t = 0
        if waiting[1].revents != 0 { _ = unsafe eventfd_read(wakeup, &count) }
        return waiting[0].revents != 0
    }

    private func checkNotAbandoned() throws(SocketError) {
        if requests.withLock({ $0.closeCode != nil }) { throw SocketError("closed before it was open") }
    }

    private func connect(to url: WebSocketURL) throws(SocketError) -> Int32 {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        let status = unsafe getaddrinfo(url.host, String(url.port), &hints, &first)
        guard status == 0 else {
            throw SocketError("cannot resolve \(url.host): \(unsafe String(cString: gai_strerror(status)))")
        }
        defer { unsafe freeaddrinfo(first) }
        var (next, failure) = unsafe (first, ETIMEDOUT)
        var attempts: [pollfd] = []
        defer { for attempt in attempts { _ = Glibc.close(attempt.fd) } }
        var deadline = Self.seconds
        while unsafe next != nil || !attempts.isEmpty && Self.seconds < deadline {
            try checkNotAbandoned()
            if let entry = unsafe next?.pointee {
                unsafe next = entry.ai_next
                let type = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
                let descriptor = unsafe socket(entry.ai_family, type, 0)
                guard descriptor >= 0,
                    unsafe Glibc.connect(descriptor, entry.ai_addr, entry.ai_addrlen) == 0 || errno == EINPROGRESS
                else {
                    failure = errno
                    _ = Glibc.close(descriptor)
                    continue
                }
                attempts.append(pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0))
                deadline = Self.seconds + Self.timeout
            }
            let count = nfds_t(attempts.count)
            // The next address is tried after this wait, beside the earlier ones (RFC 8305, section 5).
            _ = unsafe Glibc.poll(&attempts, count, 250)
            guard let index = attempts.firstIndex(where: { $0.revents != 0 }) else { continue }
            let descriptor = attempts.remove(at: index).fd
            var length = socklen_t(MemoryLayout<Int32>.size)
            if unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &length) != 0 { failure = errno }
            if failure == 0 { return descriptor }
            _ = Glibc.close(descriptor)
        }
        throw SocketError("cannot connect to \(url.authority)", number: attempts.isEmpty ? failure : ETIMEDOUT)
    }

    /// Writes what is queued, then waits for input or a request.
    private func poll(_ stream: SocketStream, until deadline: Int?) throws(SocketError) -> [UInt8] {
        try stream.flush()
        if let deadline, Self.seconds >= deadline { throw SocketError("the server did not answer in time") }
        guard stream.queuedCount <= Self.queueLimit else { throw SocketError("the server does not read") }
        let events = POLLIN | (stream.queuedCount > 0 ? POLLOUT : 0)
        guard wait(for: stream.descriptor, events: events, until: deadline) else { return [] }
        guard let bytes = try stream.read() else { throw SocketError("the server closed the connection") }
        return bytes
    }

    /// Performs the opening handshake, and returns the bytes that followed it.
    private func shakeHands(on stream: SocketStream, _ url: WebSocketURL) throws(SocketError) -> [UInt8] {
        let key = WebSocketHandshake.base64((0..<16).map { _ in UInt8.random(in: 0...255) })
        stream.write(WebSocketHandshake.request(for: url, key: key))
        let deadline = Self.seconds + Self.timeout
        var input: [UInt8] = []
        while true {
            try checkNotAbandoned()
            input += try poll(stream, until: deadline)
            if let length = try WebSocketHandshake.checkResponse(input, key: key) { return Array(input[length...]) }
        }
    }

    /// Exchanges frames, and returns the last event.
    private func exchange(on stream: SocketStream, after surplus: [UInt8]) throws(SocketError) -> Event {
        let seed = KeyedHash.Key(UInt64.random(in: 0...UInt64.max), UInt64.random(in: 0...UInt64.max))
        var codec = WebSocketCodec(.client(seed), messageLimit: Self.messageLimit)
        var (input, deadline): ([UInt8], Int?) = (surplus, nil)
        while true {
            for event in codec.receive(input[...]) {
                switch event {
                case .text(let text): onEvent(.text(text))
                case .binary: close(code: 1003)
                case .heartbeat: continue
                case .closed(let code, let reason):
                    close()
                    stream.write(codec.takeOutput())
                    _ = try? stream.flush()
                    stream.finish()
                    return .closed(code: code, reason: String(decoding: reason.slice, as: UTF8.self))
                }
            }
            let taken = requests.withLock { requests in
                defer { requests.texts = [] }
                return requests
            }
            for text in taken.texts { codec.send(text: text) }
            if let code = taken.closeCode, deadline == nil {
                codec.close(code: code, reason: Bytes())
                deadline = Self.seconds + 3
            }
            stream.write(codec.takeOutput())
            input = try poll(stream, until: deadline)
        }
    }
}
