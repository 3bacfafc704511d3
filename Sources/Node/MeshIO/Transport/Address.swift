package import Glibc

extension Address {
    /// - Throws: ``TransportError/notAnAddress(text:)`` for an invalid string.
    public init(_ text: some StringProtocol) throws(TransportError) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else {
            throw .notAnAddress(text: String(text))
        }
        var host = text[..<colon]
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]")
        if isBracketed { host = host.dropFirst().dropLast() }
        guard !host.isEmpty, isBracketed == host.contains(":"), host.utf8.count <= Self.hostLimit else {
            throw .notAnAddress(text: String(text))
        }
        self.init(host: String(host), port: port)
    }

    /// Whether this is a loopback address.
    package var isLoopback: Bool { SocketAddress(self)?.isLoopback ?? (host == "localhost") }

    /// Whether this is a wildcard address such as `0.0.0.0`, to which peers cannot connect.
    package var isWildcard: Bool { SocketAddress(self)?.isWildcard ?? false }

    /// The address at which other machines reach a listener bound to this one; for a wildcard, the first external
    /// address.
    package var reachable: Address {
        guard let endpoint = SocketAddress(self), endpoint.isWildcard else { return self }
        let found = Sockets.interfaces(reaching: endpoint, isIPv6: !endpoint.isIPv4).map(\.address)
        let best = found.first { !$0.isLoopback && $0.scope == 0 }
        return Address(host: best?.address.host ?? (endpoint.isIPv4 ? "127.0.0.1" : "::1"), port: port)
    }
}

/// A resolved IP address with a port.
package struct SocketAddress: Hashable, IPEndpoint {
    /// The 16 bytes of an IPv6 address; IPv4 is stored as `::ffff:a.b.c.d`.
    package var bytes: [UInt8]
    var port: UInt16
    /// The interface of a link-local address.
    var scope: UInt32 = 0

    private static let mapped: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]

    package var isIPv4: Bool { bytes.starts(with: Self.mapped) }

    private init(bytes: [UInt8], port: UInt16, scope: UInt32) {
        self.bytes = bytes
        self.port = port
        self.scope = scope
    }

    /// Parses a numeric address; `nil` for a host name.
    package init?(_ address: Address) {
        var four = in_addr()
        var six = in6_addr()
        if unsafe inet_pton(AF_INET, address.host, &four) == 1 {
            let number = UInt32(bigEndian: four.s_addr)
            self.init(ipv4: number, port: address.port)
        } else if unsafe inet_pton(AF_INET6, address.host, &six) == 1 {
            let bytes = unsafe withUnsafeBytes(of: six) { unsafe Array($0) }
            self.init(bytes: bytes, port: address.port, scope: 0)
        } else {
            return nil
        }
    }

    package init(ipv4 number: UInt32, port: UInt16) {
        let parts = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> ($0 as UInt32)) }
        self.init(bytes: Self.mapped + parts, port: port, scope: 0)
    }

    /// An IPv4 address as a number.
    var ipv4: UInt32 { bytes[12...].reduce(0 as UInt32) { $0 << 8 | UInt32($1) } }

    /// Whether this is a wildcard address.
    var isWildcard: Bool { (isIPv4 ? bytes[12...] : bytes[...]).allSatisfy { $0 == 0 } }

    /// Whether this is a loopback address.
    var isLoopback: Bool { isIPv4 ? bytes[12] == 127 : bytes.last == 1 && bytes.dropLast().allSatisfy { $0 == 0 } }

    /// `nil` for an unsupported family.
    init?(_ found: UnsafePointer<sockaddr>) {
        let isIPv6 = unsafe Int32(found.pointee.sa_family) == AF_INET6
        let length = isIPv6 ? MemoryLayout<sockaddr_in6>.size : MemoryLayout<sockaddr_in>.size
        var storage = sockaddr_storage()
        unsafe withUnsafeMutableBytes(of: &storage) {
            unsafe $0.copyMemory(from: UnsafeRawBufferPointer(start: found, count: length))
        }
        self.init(storage)
    }

    /// `nil` for an unsupported family.
    init?(_ storage: sockaddr_storage) {
        switch Int32(storage.ss_family) {
        case AF_INET:
            let value = unsafe withUnsafeBytes(of: storage) { unsafe $0.load(as: sockaddr_in.self) }
            self.init(ipv4: UInt32(bigEndian: value.sin_addr.s_addr), port: UInt16(bigEndian: value.sin_port))
        case AF_INET6:
            let value = unsafe withUnsafeBytes(of: storage) { unsafe $0.load(as: sockaddr_in6.self) }
            let bytes = unsafe withUnsafeBytes(of: value.sin6_addr) { unsafe Array($0) }
            self.init(bytes: bytes, port: UInt16(bigEndian: value.sin6_port), scope: value.sin6_scope_id)
        default: return nil
        }
    }

    /// Calls `body` with the address as a `sockaddr`.
    ///
    /// - Parameter asIPv6: Whether the socket uses IPv6, and so needs IPv4 addresses in their mapped form.
    package func withSockaddr<Result>(
        asIPv6: Bool = false, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
    ) -> Result {
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_in6>.size)
        unsafe withUnsafeMutableBytes(of: &storage) { storage in
            if isIPv4 && !asIPv6 {
                var value = sockaddr_in()
                value.sin_family = sa_family_t(AF_INET)
                value.sin_port = port.bigEndian
                value.sin_addr.s_addr = ipv4.bigEndian
                length = socklen_t(MemoryLayout<sockaddr_in>.size)
                unsafe storage.storeBytes(of: value, as: sockaddr_in.self)
            } else {
                var value = sockaddr_in6()
                value.sin6_family = sa_family_t(AF_INET6)
                value.sin6_port = port.bigEndian
                value.sin6_scope_id = scope
                unsafe withUnsafeMutableBytes(of: &value.sin6_addr) { unsafe $0.copyBytes(from: bytes) }
                unsafe storage.storeBytes(of: value, as: sockaddr_in6.self)
            }
        }
        return unsafe withUnsafePointer(to: &storage) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe body($0, length) }
        }
    }

    /// The address in its readable form.
    package var address: Address {
        var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
        let family = isIPv4 ? AF_INET : AF_INET6
        let number = isIPv4 ? Array(bytes[12...]) : bytes
        _ = unsafe inet_ntop(family, number, &text, socklen_t(text.count))
        let host = String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        // A link-local address is only valid together with its interface.
        return Address(host: scope > 0 ? "\(host)%\(scope)" : host, port: port)
    }
}
