import Foundation
import MeshHTTP

/// A minimal HTTP/1.1 server on the loopback address, with one request per connection.
struct PageServer: Sendable {
    /// The port, which the system may have chosen.
    let port: UInt16
    private let listener: Int32
    /// The maximum size of a request body, 1 MiB, which is also the limit for a scenario.
    static let bodyLimit = 1 << 20
    /// The head may have 64 KiB, because browsers send the cookies of every application on localhost.
    private static let limits = RequestHead.Limits(head: 64 << 10, body: bodyLimit)

    /// Listens on the loopback address.
    ///
    /// - Parameter port: 0 lets the system choose.
    /// - Throws: `UsageError` when the port is taken or not allowed.
    init(port: UInt16) throws {
        #if canImport(Darwin)
        let listener = socket(AF_INET, SOCK_STREAM, 0)
        #else
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        #endif
        var isReused: Int32 = 1
        _ = unsafe setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &isReused, socklen_t(MemoryLayout<Int32>.size))
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let status = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                guard unsafe bind(listener, address, length) == 0, listen(listener, 64) == 0 else { return errno }
                return unsafe getsockname(listener, address, &length) == 0 ? 0 : errno
            }
        }
        guard status == 0 else {
            close(listener)
            throw UsageError(
                "cannot use port \(port): \(SystemError(code: status))",
                hint: "choose another port, or --port 0 for any free one")
        }
        self.listener = listener
        self.port = UInt16(bigEndian: address.sin_port)
    }

    /// Serves forever, handling each request on its own thread.
    func run(_ answer: @escaping @Sendable (PageRequest) -> PageResponse) -> Never {
        while true {
            let connection = accept(listener, nil, nil)
            guard connection >= 0 else {
                // Either too many files are open or a client disconnected; both conditions are transient.
                usleep(10_000)
                continue
            }
            Thread.detachNewThread { serve(connection, answer) }
        }
    }

    private func serve(_ connection: Int32, _ answer: (PageRequest) -> PageResponse) {
        defer { close(connection) }
        #if canImport(Darwin)
        // A closed connection must make `send` fail rather than kill the process.
        var isQuiet: Int32 = 1
        _ = unsafe setsockopt(connection, SOL_SOCKET, SO_NOSIGPIPE, &isQuiet, socklen_t(MemoryLayout<Int32>.size))
        let flags: Int32 = 0
        #else
        let flags = Int32(MSG_NOSIGNAL)
        #endif
        // Browsers open connections that they may never use, so reads need a timeout.
        var timeout = timeval(tv_sec: 10, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            _ = unsafe setsockopt(
                connection, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
        }
        do {
            guard let request = try readRequest(connection) else { return }
            write(answer(request).bytes(includesBody: request.method != "HEAD"), to: connection, flags)
        } catch {
            write(PageResponse.rejection(error).bytes(includesBody: true), to: connection, flags)
        }
    }

    /// Reads a request with its body; `nil` if the client disconnects or times out first.
    private func readRequest(_ connection: Int32) throws(RequestError) -> PageRequest? {
        var bytes: [UInt8] = []
        while let more = read(connection) {
            bytes += more
            guard let head = try RequestHead.parse(bytes[...], limits: Self.limits) else { continue }
            let body = bytes[head.bodyStart...].prefix(head.bodyLength)
            if body.count == head.bodyLength { return PageRequest(head: head, body: Array(body)) }
        }
        return nil
    }

    private func read(_ connection: Int32) -> ArraySlice<UInt8>? {
        var buffer = [UInt8](repeating: 0, count: 65_536)
        let count = unsafe buffer.withUnsafeMutableBytes { unsafe recv(connection, $0.baseAddress, $0.count, 0) }
        return count > 0 ? buffer[..<count] : nil
    }

    private func write(_ bytes: [UInt8], to connection: Int32, _ flags: Int32) {
        var sent = 0
        while sent < bytes.count {
            let count = unsafe bytes[sent...].withUnsafeBytes {
                unsafe send(connection, $0.baseAddress, $0.count, flags)
            }
            guard count > 0 else { return }
            sent += count
        }
    }
}
