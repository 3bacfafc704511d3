import CLinux
import Glibc
import MeshCore

/// Wrappers around the socket system calls.
package enum Sockets {
    package static let nonblocking = Int32(SOCK_NONBLOCK.rawValue) | Int32(SOCK_CLOEXEC.rawValue)

    private static func open(_ kind: __socket_type, for endpoint: SocketAddress) -> Int32 {
        socket(endpoint.isIPv4 ? AF_INET : AF_INET6, Int32(kind.rawValue) | nonblocking, 0)
    }

    /// Passes an address buffer to a system call, and returns the call's result and the address that it wrote.
    private static func receiving<Result>(
        _ call: (UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Result
    ) -> (result: Result, address: SocketAddress?) {
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let result = unsafe withUnsafeMutablePointer(to: &storage) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe call($0, &length) }
        }
        return (result, SocketAddress(storage))
    }

    /// Opens a listener, and returns its descriptor and its address, including the port that the system chose.
    package static func listen(on wanted: Address) throws(TransportError) -> (Int32, Address) {
        guard let endpoint = SocketAddress(wanted) ?? Resolver.lookUp(wanted).first else { throw .unknownHost(wanted) }
        let descriptor = open(SOCK_STREAM, for: endpoint)
        guard descriptor >= 0 else { throw TransportError(listening: wanted, errno) }
        set(SO_REUSEADDR, at: SOL_SOCKET, to: 1, on: descriptor)
        // The system's default may differ (net.ipv6.bindv6only).
        if !endpoint.isIPv4 { set(IPV6_V6ONLY, at: Int32(IPPROTO_IPV6), to: 0, on: descriptor) }
        let isBound = unsafe endpoint.withSockaddr { unsafe bind(descriptor, $0, $1) } == 0
        guard isBound, Glibc.listen(descriptor, 512) == 0 else {
            let reason = errno
            _ = close(descriptor)
            throw TransportError(listening: wanted, reason)
        }
        return (descriptor, Address(host: wanted.host, port: localPort(of: descriptor) ?? wanted.port))
    }

    /// The index of a network interface, and the node's address on it.
    typealias Interface = (number: UInt32, address: SocketAddress)

    /// The interfaces of one family on which others can reach a listener.
    static func interfaces(reaching listener: SocketAddress, isIPv6: Bool) -> [Interface] {
        var first: UnsafeMutablePointer<ifaddrs>?
        guard unsafe getifaddrs(&first) == 0 else { return [] }
        defer { unsafe freeifaddrs(first) }
        var found: [Interface] = []
        var next = unsafe first
        while let entry = unsafe next {
            unsafe next = entry.pointee.ifa_next
            guard unsafe entry.pointee.ifa_flags & UInt32(IFF_UP) != 0,
                let address = unsafe entry.pointee.ifa_addr, let endpoint = unsafe SocketAddress(address),
                endpoint.isIPv4 != isIPv6
            else { continue }
            let isReached =
                listener.isWildcard || listener.bytes == endpoint.bytes || listener.isLoopback && endpoint.isLoopback
            let number = unsafe if_nametoindex(entry.pointee.ifa_name)
            guard isReached, number > 0, !found.contains(where: { $0.number == number }) else { continue }
            found.append((number, listener.isWildcard ? endpoint : listener))
        }
        return found
    }

    /// The port that a socket is bound to.
    static func localPort(of descriptor: Int32) -> UInt16? {
        let (status, address) = unsafe receiving { unsafe getsockname(descriptor, $0, $1) }
        return status == 0 ? address?.port : nil
    }

    /// Accepts a waiting connection.
    static func accept(_ listener: Int32) -> (descriptor: Int32, remote: SocketAddress?) {
        let (descriptor, remote) = unsafe receiving { unsafe accept4(listener, $0, $1, nonblocking) }
        return (descriptor, remote)
    }

    static func set(_ option: Int32, at level: Int32, to value: Int32, on descriptor: Int32) {
        var value = value
        _ = unsafe setsockopt(descriptor, level, option, &value, socklen_t(MemoryLayout<Int32>.size))
    }

    /// The error of a connection attempt; 0 if there is none.
    package static func pendingError(of descriptor: Int32) -> Int32 {
        var value: Int32 = 0
        var length = socklen_t(MemoryLayout<Int32>.size)
        let status = unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &value, &length)
        return status == 0 ? value : errno
    }

    /// Opens a UDP socket on a listener's port, or on any port if that one is in use; the descriptor is -1 on failure.
    package static func datagrams(beside listener: Address) -> (descriptor: Int32, port: UInt16, isIPv6: Bool) {
        guard var endpoint = SocketAddress(listener) ?? Resolver.lookUp(listener).first else { return (-1, 0, false) }
        let descriptor = open(SOCK_DGRAM, for: endpoint)
        guard descriptor >= 0 else { return (-1, 0, false) }
        if !endpoint.isIPv4 { set(IPV6_V6ONLY, at: Int32(IPPROTO_IPV6), to: 0, on: descriptor) }
        for port in [endpoint.port, 0] {
            endpoint.port = port
            if unsafe endpoint.withSockaddr({ unsafe bind(descriptor, $0, $1) }) == 0 {
                return (descriptor, localPort(of: descriptor) ?? 0, !endpoint.isIPv4)
            }
        }
        _ = close(descriptor)
        return (-1, 0, false)
    }

    /// Starts a connection; `nil` if it fails immediately.
    package static func connect(to endpoint: SocketAddress) -> Int32? {
        let descriptor = open(SOCK_STREAM, for: endpoint)
        guard descriptor >= 0 else { return nil }
        set(TCP_NODELAY, at: Int32(IPPROTO_TCP), to: 1, on: descriptor)
        let status = unsafe endpoint.withSockaddr { unsafe Glibc.connect(descriptor, $0, $1) }
        if status == 0 || errno == EINPROGRESS { return descriptor }
        _ = close(descriptor)
        return nil
    }

    /// Starts a connection to a numeric address; `nil` if it fails immediately.
    package static func connect(to address: Address) -> Int32? { SocketAddress(address).flatMap { connect(to: $0) } }

    /// Accepts a waiting connection and disables Nagle's algorithm on it; `nil` if none is waiting.
    package static func acceptClient(_ listener: Int32) -> Int32? {
        let descriptor = accept(listener).descriptor
        guard descriptor >= 0 else { return nil }
        set(TCP_NODELAY, at: Int32(IPPROTO_TCP), to: 1, on: descriptor)
        return descriptor
    }

    /// Receives a datagram; `nil` if none is waiting.
    package static func receive(from descriptor: Int32, into buffer: inout [UInt8]) -> (
        count: Int, sender: SocketAddress
    )? {
        let (count, sender) = unsafe receiving { unsafe recvfrom(descriptor, &buffer, buffer.count, 0, $0, $1) }
        return count >= 0 ? sender.map { (count, $0) } : nil
    }
}

// MARK: - Streams

extension Sockets {
    /// The state of a socket or a pipe after a read or a write.
    package enum StreamState: Equatable, Sendable {
        case open
        /// The other side has closed it.
        case closed
        /// The system reported an error, with its `errno`.
        case failed(Int32)
    }

    /// Reads from a stream until it is drained or the consumer stops; links and control connections all read this way.
    ///
    /// An interrupted call is retried. A short read means that the stream is drained. The function returns after 1 MiB,
    /// to be fair to other streams.
    ///
    /// - Parameters:
    ///   - withBuffer: Calls its argument with a buffer to fill, and returns its result.
    ///   - take: Consumes this many bytes from that buffer; returns `false` to stop reading.
    package static func read(
        _ descriptor: Int32, withBuffer: ((UnsafeMutableRawPointer, Int) -> Int) -> Int, take: (Int) -> Bool
    ) -> StreamState {
        var budget = 1 << 20
        while budget > 0 {
            var space = 0
            let count = unsafe withBuffer { start, size in
                space = size
                return unsafe Glibc.read(descriptor, start, size)
            }
            if count == 0 { return .closed }
            if count > 0 {
                budget -= count
                guard take(count), count == space else { return .open }
            } else if errno != EINTR {
                return errno == EAGAIN ? .open : .failed(errno)
            }
        }
        return .open
    }

    /// Reads from a stream through a scratch buffer.
    package static func read(
        _ descriptor: Int32, by buffer: inout [UInt8], take: (ArraySlice<UInt8>) -> Bool
    ) -> StreamState {
        unsafe read(
            descriptor,
            withBuffer: { read in
                unsafe buffer.withUnsafeMutableBytes { space in
                    guard let start = space.baseAddress else { return 0 }
                    return unsafe read(start, space.count)
                }
            }, take: { take(buffer[..<$0]) })
    }

    /// Reads up to 256 KiB from a stream, and appends it to `bytes`.
    package static func read(_ descriptor: Int32, into bytes: inout [UInt8]) -> StreamState {
        var buffer = [UInt8](repeating: 0, count: 1 << 18)
        return read(descriptor, by: &buffer) { arrived in
            bytes += arrived
            return false
        }
    }

    /// Writes as many bytes from `offset` on as the socket accepts, and advances `offset`.
    package static func write(_ bytes: [UInt8], from offset: inout Int, to descriptor: Int32) -> StreamState {
        while offset < bytes.count {
            let count = unsafe bytes.withUnsafeBytes { [offset] bytes in
                unsafe send(
                    descriptor, bytes.baseAddress?.advanced(by: offset), bytes.count - offset, Int32(MSG_NOSIGNAL))
            }
            if count > 0 {
                offset += count
            } else if errno != EINTR {
                return errno == EAGAIN ? .open : .failed(errno)
            }
        }
        return .open
    }
}
