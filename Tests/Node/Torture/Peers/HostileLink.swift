import Glibc
import MeshCore
import MeshRuntime

/// A connection that can send anything: raw bytes, TLS with any key, and frames of any kind.
final class HostileLink {
    private let descriptor: Int32
    private let session: TLSSession
    private var plain: [UInt8] = []

    /// Connects to a loopback port, or returns `nil` if the connection fails.
    init?(to port: UInt16, _ context: TLSContext) {
        session = TLSSession(context, isClient: true)
        descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        var timeout = timeval(tv_sec: 20, tv_usec: 0)
        _ = unsafe setsockopt(
            descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        var isImmediate: Int32 = 1
        _ = unsafe setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &isImmediate, 4)
        let status = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        if status != 0 { return nil }
    }

    deinit { _ = close(descriptor) }

    /// Sends bytes without TLS.
    func sendRaw(_ bytes: [UInt8]) { _ = unsafe send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) }

    /// Performs the TLS handshake, and returns whether it succeeded.
    func secure() -> Bool {
        while true {
            let progress = session.handshake()
            flush()
            if progress == .done { return true }
            guard progress == .waiting, receive() else { return false }
        }
    }

    /// Sends bytes over TLS.
    func write(_ bytes: [UInt8]) {
        var index = 0
        while index < bytes.count {
            var count = 0
            guard session.write(bytes, from: index, count: &count) == .done else { return }
            index += count
            flush()
        }
    }

    private func flush() {
        while let count = unsafe session.withOutput({ unsafe send(descriptor, $0, $1, Int32(MSG_NOSIGNAL)) }), count > 0
        {}
    }

    private func receive() -> Bool { unsafe session.receive { unsafe recv(descriptor, $0, $1, 0) } > 0 }

    /// Reads the next frame, or returns `nil` if the peer has closed the connection.
    func nextFrame() -> (kind: LinkFrame.Kind, body: [UInt8])? {
        var record = [UInt8](repeating: 0, count: 16 << 10)
        while true {
            if plain.count >= LinkFrame.headerBytes {
                let length = (0..<4).reduce(0) { $0 | Int(plain[$1]) << ($1 * 8) }
                if plain.count >= 4 + length, let kind = LinkFrame.Kind(rawValue: plain[4]) {
                    let body = Array(plain[5..<4 + length])
                    plain.removeSubrange(..<(4 + length))
                    return (kind, body)
                }
            }
            var count = 0
            switch session.read(into: &record, at: 0, count: &count) {
            case .done: plain.append(contentsOf: record[..<count])
            case .waiting: if !receive() { return nil }
            case .closed, .failed: return nil
            }
        }
    }

    /// Waits until the peer closes the connection, and returns the reason that it gave.
    func closeReason() -> Refusal? {
        var reason: Refusal?
        while let frame = nextFrame() {
            if frame.kind == .goodbye { reason = frame.body.first.flatMap { Refusal(rawValue: $0) } }
        }
        return reason
    }

    /// Waits until the peer closes a connection that does not use TLS.
    func waitForClose() {
        var bytes = [UInt8](repeating: 0, count: 1_024)
        while unsafe recv(descriptor, &bytes, bytes.count, 0) > 0 {}
    }

    /// Sends a hello frame as a node does, and returns whether the peer answered with one.
    func sendHello(token: [UInt8] = []) -> Bool {
        var hello = LinkFrame.Hello(instance: UInt64.random(in: 1...UInt64.max))
        hello.token = token
        hello.datagramPort = 9
        write(Self.frame(.hello) { hello.encode(into: &$0) })
        return nextFrame()?.kind == .hello
    }

    var datagrams: DatagramSession? {
        session.export(DatagramSession.materialBytes).map { DatagramSession(material: $0, isInitiator: true) }
    }

    static func frame(_ kind: LinkFrame.Kind, _ body: (inout WireWriter) -> Void = { _ in }) -> [UInt8] {
        var frame: [UInt8] = []
        LinkFrame.append(kind, to: &frame, body)
        return frame
    }
}
