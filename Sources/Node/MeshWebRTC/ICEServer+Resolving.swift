import Glibc
import Synchronization

/// Resolving the names of servers, because libnice never ends its gathering if one does not resolve.
extension ICEServer {
    /// What the threads that resolve names have found, for each server.
    private final class Lookups: Sendable {
        let results: Mutex<[[ICEServer]?]>

        init(_ results: [[ICEServer]?]) { self.results = Mutex(results) }
    }

    /// The system asks its second name server after 5 s, and both peers may wait within the 15 s of one attempt.
    private static let lookupLimit: Duration = .milliseconds(5_500)

    /// Whether the host is anything but an IP address; a mistyped address is a name that does not resolve.
    var hasName: Bool {
        var address = [UInt8](repeating: 0, count: 16)
        return unsafe inet_pton(host.contains(":") ? AF_INET6 : AF_INET, host, &address) != 1
    }

    /// Resolves all names at once, and leaves out those that take too long; this may block for seconds.
    static func resolve(_ servers: [ICEServer]) -> [ICEServer] {
        let lookups = Lookups(servers.map { $0.hasName ? nil : [$0] })
        for (index, server) in servers.enumerated() where server.hasName {
            try? DetachedThread.start {
                let found = server.resolved()
                lookups.results.withLock { $0[index] = found }
            }
        }
        let deadline = ContinuousClock.now + lookupLimit
        while ContinuousClock.now < deadline, lookups.results.withLock({ $0.contains(nil) }) { usleep(10_000) }
        return lookups.results.withLock { results in results.flatMap { $0 ?? [] } }
    }

    /// Returns the server under its first IPv4 and its first IPv6 address, if it has any; this may block for seconds.
    private func resolved() -> [ICEServer] {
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
