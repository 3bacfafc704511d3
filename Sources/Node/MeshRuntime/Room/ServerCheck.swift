import Glibc
import MeshCore
package import MeshWebRTC
import Synchronization

/// The result of asking one STUN or TURN server for an address.
package struct ServerCheck: Sendable {
    private static let timeout: Interval = .seconds(3)
    /// The type and the length of a binding request, and the magic cookie; see RFC 8489, section 5.
    private static let requestHead: [UInt8] = [0, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42]

    let server: ICEServer
    /// The address from which the server has seen this node, if it answers over UDP.
    var mapped: Address?
    /// The address that a TURN server has allocated.
    var relayed: Address?

    /// Asks all servers, and blocks for a few seconds at most.
    ///
    /// All binding requests leave from one port, so different mapped addresses reveal a symmetric NAT.
    package static func run(_ settings: PeerConnection.Settings) -> [ServerCheck] {
        var checks = settings.servers.map { ServerCheck(server: $0) }
        let allocations = checks.map { $0.server.kind == .stun ? nil : Allocation($0.server, settings) }
        bind(&checks, from: settings.addresses.first ?? "::")
        for (index, allocation) in allocations.enumerated() { checks[index].relayed = allocation?.wait() }
        return checks
    }

    /// Why the server is of no use; `nil` if it works.
    var failure: String? {
        guard (server.kind == .stun ? mapped : relayed) == nil else { return nil }
        if mapped != nil { return "answers, but allocates no address; check the credentials and the quota" }
        return server.kind == .turnOverTCP
            ? "allocates no address; check its name, its port and the credentials"
            : "does not answer; check its name and its port, and whether a firewall blocks UDP"
    }

    package var json: JSON {
        func text(_ value: (some CustomStringConvertible)?) -> JSON { value.map { .text("\($0)") } ?? .null }
        return ["server": text(server), "mapped": text(mapped), "relayed": text(relayed), "failure": text(failure)]
    }

    // MARK: - STUN

    private static func bind(_ checks: inout [ServerCheck], from host: String) {
        var socket = Sockets.datagrams(beside: Address(host: host, port: 0))
        if socket.descriptor < 0 { socket = Sockets.datagrams(beside: Address(host: "0.0.0.0", port: 0)) }
        guard socket.descriptor >= 0 else { return }
        defer { _ = close(socket.descriptor) }
        var pending: [(index: Int, endpoints: [SocketAddress], request: [UInt8])] = []
        for (index, check) in checks.enumerated() where check.server.kind != .turnOverTCP {
            let found = Resolver.lookUp(Address(host: check.server.host, port: check.server.port))
            let request = requestHead + (0..<12).map { _ in UInt8.random(in: .min ... .max) }
            pending.append((index, found.contains(where: \.isIPv4) ? found.filter(\.isIPv4) : found, request))
        }
        var buffer = [UInt8](repeating: 0, count: 1_500)
        let deadline = SystemClock.now.elapsed + timeout
        while !pending.isEmpty, SystemClock.now.elapsed < deadline {
            for (_, endpoints, request) in pending {
                _ = unsafe endpoints.first?.withSockaddr(asIPv6: socket.isIPv6) {
                    unsafe sendto(socket.descriptor, request, request.count, Int32(MSG_NOSIGNAL), $0, $1)
                }
            }
            usleep(250_000)
            for _ in 0..<64 {
                guard let (count, _) = Sockets.receive(from: socket.descriptor, into: &buffer) else { break }
                pending.removeAll { index, _, request in
                    checks[index].mapped = mappedAddress(in: Array(buffer[..<count]), answering: request)
                    return checks[index].mapped != nil
                }
            }
        }
    }

    /// Reads the attribute XOR-MAPPED-ADDRESS of a success response; see RFC 8489, section 14.2.
    private static func mappedAddress(in response: [UInt8], answering request: [UInt8]) -> Address? {
        guard response.count >= 20, response.starts(with: [1, 1]), response[4..<20] == request[4...] else { return nil }
        var rest = Array(response[20...])
        while rest.count >= 4 {
            let length = Int(rest[2]) << 8 | Int(rest[3])
            if rest.starts(with: [0, 0x20]), length == 8 || length == 20, rest.count >= 4 + length {
                let port = UInt16(rest[6] ^ request[4]) << 8 | UInt16(rest[7] ^ request[5])
                let number = zip(rest[8..<4 + length], request[4...]).map { $0 ^ $1 }
                var address = SocketAddress(ipv4: 0, port: port)
                address.bytes.replaceSubrange((16 - number.count)..., with: number)
                return address.address
            }
            rest = Array(rest.dropFirst(4 + (length + 3) / 4 * 4))
        }
        return nil
    }

    // MARK: - TURN

    /// An attempt to allocate an address, made by the code that connections use.
    private final class Allocation: Sendable {
        private let state: Mutex<(connection: PeerConnection?, progress: ConnectionProgress)> = Mutex(
            (nil, ConnectionProgress()))
        private let deadline: Instant = SystemClock.now.elapsed + timeout * 2

        init(_ server: ICEServer, _ settings: PeerConnection.Settings) {
            var settings = settings
            settings.servers = [server]
            let connection = try? PeerConnection(settings) { [weak self] event in
                if case .progressed(let progress) = event { self?.state.withLock { $0.progress = progress } }
            }
            state.withLock { $0.connection = connection }
            connection?.offer()
        }

        package func wait() -> Address? {
            while true {
                let progress = state.withLock { $0.progress }
                if let found = progress.localCandidates.first(where: { $0.kind == .relayed }) {
                    return Address(host: found.address, port: found.port)
                }
                guard !progress.isGathered, SystemClock.now.elapsed < deadline else { return nil }
                usleep(20_000)
            }
        }
    }
}
