import CLinux
import Glibc
import MeshCore
import MeshWebSocket

/// The hub's listening socket.
struct Listener {
    /// An accepted connection.
    struct Arrival {
        let descriptor: Int32
        /// The IPv4 address, or the IPv6 prefix of 64 bits, which one subscriber usually has to itself.
        let source: Bytes
        let isLoopback: Bool
    }

    let descriptor: Int32
    /// The port, which the system has chosen if 0 was asked for.
    let port: UInt16

    init(host: String, port: UInt16) throws(SocketError) {
        let action = "cannot listen on \(host.contains(":") ? "[\(host)]" : host):\(port)"
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        let status = unsafe getaddrinfo(host == "localhost" ? "127.0.0.1" : host, String(port), &hints, &found)
        guard status == 0, let entry = unsafe found?.pointee else {
            throw SocketError("\(action): \(unsafe String(cString: gai_strerror(status)))")
        }
        defer { unsafe freeaddrinfo(found) }
        let descriptor = unsafe socket(entry.ai_family, Int32(SOCK_STREAM.rawValue) | Self.flags, 0)
        var (on, off): (Int32, Int32) = (1, 0)
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, 4)
        _ = unsafe setsockopt(descriptor, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &off, 4)
        guard unsafe bind(descriptor, entry.ai_addr, entry.ai_addrlen) == 0, listen(descriptor, 1_024) == 0 else {
            throw SocketError(action, number: errno)
        }
        let address = unsafe Self.address { unsafe getsockname(descriptor, $0, $1) }.bytes
        self.descriptor = descriptor
        self.port = UInt16(address[2]) << 8 | UInt16(address[3])
    }

    /// Accepts a waiting connection; `nil` if there is none.
    func accept() throws(SocketError) -> Arrival? {
        let (client, address) = unsafe Self.address { unsafe accept4(descriptor, $0, $1, Self.flags) }
        guard client >= 0 else {
            guard [EMFILE, ENFILE, ENOMEM, ENOBUFS].contains(errno) else { return nil }
            throw SocketError("cannot accept a connection", number: errno)
        }
        let isIPv4 = address.count == MemoryLayout<sockaddr_in>.size
        let ip = Array(isIPv4 ? address[4..<8] : address[8..<24])
        let zeros = [UInt8](repeating: 0, count: 10)
        let source = isIPv4 || ip.starts(with: zeros + [255, 255]) ? Array(ip.suffix(4)) : Array(ip.prefix(8))
        let isLoopback = source.count == 4 ? source[0] == 127 : ip == zeros + [0, 0, 0, 0, 0, 1]
        return Arrival(descriptor: client, source: Bytes(source), isLoopback: isLoopback)
    }

    private static let flags: Int32 = Int32(SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)

    /// Makes a system call that writes a socket address, and returns its result and the address's bytes.
    private static func address(
        _ call: (UnsafeMutablePointer<sockaddr>?, UnsafeMutablePointer<socklen_t>) -> Int32
    ) -> (result: Int32, bytes: [UInt8]) {
        var bytes = [UInt8](repeating: 0, count: MemoryLayout<sockaddr_storage>.size)
        var length = socklen_t(bytes.count)
        let result = unsafe bytes.withUnsafeMutableBytes {
            unsafe call($0.baseAddress?.assumingMemoryBound(to: sockaddr.self), &length)
        }
        return (result, Array(bytes.prefix(Int(length))))
    }
}
