import Dispatch
import Glibc
import MeshCore
import MeshRuntime

/// A box that moves a transport to another thread.
final class TransportBox: @unchecked Sendable {
    private var transport: TCPTransport?

    init(_ transport: consuming TCPTransport) { self.transport = consume transport }

    /// Removes the transport from the box, which may be done only once.
    func take() -> TCPTransport {
        guard let transport = transport.take() else { fatalError("the transport was already taken") }
        return transport
    }
}

/// Runs a closure on another thread and lets the caller wait for it.
struct BackgroundJob {
    private let done = DispatchSemaphore(value: 0)

    init(_ body: @escaping @Sendable () -> Void) {
        DispatchQueue(label: "other end").async { [done] in
            body()
            done.signal()
        }
    }

    func wait() { done.wait() }

    /// Calls `body` repeatedly until the job has finished.
    func wait(repeating body: () -> Void) {
        while done.wait(timeout: .now()) == .timedOut { body() }
    }
}

/// Two nodes on the loopback interface that trust each other.
struct NodePair {
    let first = Identity()
    let second = Identity()

    func sender() throws -> TCPTransport {
        var configuration = TCPTransport.Configuration(
            identity: first, listen: Address(host: "127.0.0.1", port: 0),
            peers: [Contact(key: second.publicKey, address: nil)])
        configuration.usesDatagrams = false
        return try TCPTransport(configuration)
    }

    func receiver(of address: Address?) throws -> TCPTransport {
        var configuration = TCPTransport.Configuration(
            identity: second, peers: [Contact(key: first.publicKey, address: address)])
        configuration.usesDatagrams = false
        configuration.limits.dialDelay = .zero
        return try TCPTransport(configuration)
    }
}

/// Creates a numbered message with a payload of `byteCount` bytes.
func message(_ number: UInt64, _ byteCount: Int) -> MeshNode.Message {
    let load = Bytes([UInt8](repeating: 7, count: byteCount))
    return .raft(.forward(Raft.Forward(term: Raft.Term(1), id: number, sequence: number, commands: [load])))
}

/// Returns the two ends of a plain TCP connection on the loopback interface.
func bareSockets() -> (Int32, Int32) {
    let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let client = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    unsafe withUnsafeMutablePointer(to: &address) { pointer in
        unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { socketAddress in
            _ = unsafe bind(listener, socketAddress, length)
            _ = listen(listener, 1)
            _ = unsafe getsockname(listener, socketAddress, &length)
            _ = unsafe connect(client, socketAddress, length)
        }
    }
    let server = accept(listener, nil, nil)
    close(listener)
    var isImmediate: Int32 = 1
    for end in [client, server] { _ = unsafe setsockopt(end, Int32(IPPROTO_TCP), TCP_NODELAY, &isImmediate, 4) }
    return (client, server)
}

/// Reads and discards `byteCount` bytes.
func readBytes(_ byteCount: Int, from descriptor: Int32, _ buffer: inout [UInt8]) {
    var missing = byteCount
    while missing > 0 {
        let count = unsafe read(descriptor, &buffer, min(missing, buffer.count))
        guard count > 0 else { return }
        missing -= count
    }
}
