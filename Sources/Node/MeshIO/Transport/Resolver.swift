import Dispatch
import Glibc
import MeshCore
import Synchronization

/// Resolves host names on a background thread, because `getaddrinfo` blocks.
package final class Resolver: Sendable {
    private let wakeup: Wakeup
    private let queue = DispatchQueue(label: "mesh.resolver")
    private let answers = Mutex<[Answer]>([])

    /// The resolved addresses of a host, and the peer for which they were requested (`nil` for a search).
    typealias Answer = (asker: NodeID?, address: Address, endpoints: [SocketAddress])

    private let lookUp: @Sendable (Address) -> [SocketAddress]

    /// - Parameter names: Replaces the system's resolver.
    init(_ wakeup: Wakeup, names: (@Sendable (Address) -> [Address])? = nil) {
        self.wakeup = wakeup
        self.lookUp = { address in
            guard let names else { return Self.lookUp(address) }
            return names(address).compactMap { SocketAddress($0) }
        }
    }

    /// Starts resolving an address, and signals the wakeup when the answer is available.
    func resolve(_ address: Address, for asker: NodeID?) {
        queue.async { [self] in
            let endpoints = lookUp(address)
            answers.withLock { $0.append((asker, address, endpoints)) }
            wakeup.signal()
        }
    }

    /// Removes and returns the available answers.
    func take() -> [Answer] {
        answers.withLock { answers in
            defer { answers = [] }
            return answers
        }
    }

    /// Resolves an address synchronously; empty for an unknown host.
    package static func lookUp(_ address: Address) -> [SocketAddress] {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(address.host, "\(address.port)", &hints, &first) == 0 else { return [] }
        defer { unsafe freeaddrinfo(first) }
        var endpoints: [SocketAddress] = []
        var next = unsafe first
        while let entry = unsafe next {
            if let found = unsafe entry.pointee.ai_addr, let endpoint = unsafe SocketAddress(found),
                !endpoints.contains(endpoint)
            {
                endpoints.append(endpoint)
            }
            unsafe next = entry.pointee.ai_next
        }
        return endpoints
    }
}
