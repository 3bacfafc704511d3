import Glibc

/// Resolving the names of servers, because libnice never ends its gathering if one does not resolve.
extension ICEServer {
    /// Whether the host is a name, and not an IP address.
    var hasName: Bool { !host.contains(":") && host.contains { $0.isLetter } }

    /// Returns the server under its first IPv4 and its first IPv6 address, if it has any; this may block for seconds.
    func resolved() -> [ICEServer] {
        guard hasName else { return [self] }
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(host, nil, &hints, &first) == 0 else { return [] }
        defer { unsafe freeaddrinfo(first) }
        return [AF_INET, AF_INET6].compactMap { family in
            var next = unsafe first
            while let entry = unsafe next?.pointee, unsafe entry.ai_family != family { unsafe next = entry.ai_next }
            var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
            guard let entry = unsafe next?.pointee,
                unsafe getnameinfo(
                    entry.ai_addr, entry.ai_addrlen, &text, socklen_t(NI_MAXHOST), nil, 0, NI_NUMERICHOST)
                    == 0
            else { return nil }
            var server = self
            server.host = String(terminated: text)
            return server
        }
    }
}
