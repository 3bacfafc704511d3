import Glibc
import MeshCore

/// A UDP socket that sends to and receives from a multicast group on the local network.
final class MulticastSocket: Sendable {
    let descriptor: Int32
    private let group: SocketAddress
    private let isIPv6: Bool
    /// The address of the node's listener: only networks that can reach it are used.
    private let listener: SocketAddress

    /// The groups 239.192.77.69 in the organization-local scope (RFC 2365), and ff02::6d65:7368 in the link-local scope
    /// (RFC 4291).
    private static let groups = (ipv4: "239.192.77.69", ipv6: "ff02::6d65:7368")

    /// Joins the group on every interface that can reach the listener; `nil` if there is none.
    init?(_ port: UInt16, isIPv6: Bool, reaching listener: SocketAddress) {
        self.isIPv6 = isIPv6
        self.listener = listener
        // A listener on [::] is reachable by both families.
        guard listener.isIPv4 != isIPv6 || isIPv6 == false && listener.isWildcard else { return nil }
        let host = isIPv6 ? Self.groups.ipv6 : Self.groups.ipv4
        guard let group = SocketAddress(Address(host: host, port: port)) else { return nil }
        self.group = group
        let kind = Int32(SOCK_DGRAM.rawValue) | Sockets.nonblocking
        descriptor = socket(isIPv6 ? AF_INET6 : AF_INET, kind, 0)
        guard descriptor >= 0 else { return nil }
        // All nodes on a machine listen on the same port.
        Sockets.set(SO_REUSEADDR, at: SOL_SOCKET, to: 1, on: descriptor)
        Sockets.set(SO_REUSEPORT, at: SOL_SOCKET, to: 1, on: descriptor)
        if isIPv6 { Sockets.set(IPV6_V6ONLY, at: Int32(IPPROTO_IPV6), to: 1, on: descriptor) }
        let wildcard = Address(host: isIPv6 ? "::" : "0.0.0.0", port: port)
        guard let endpoint = SocketAddress(wildcard),
            unsafe endpoint.withSockaddr({ unsafe bind(descriptor, $0, $1) }) == 0
        else { return nil }
        guard interfaces.count(where: { join($0) }) > 0 else { return nil }
    }

    deinit { if descriptor >= 0 { _ = close(descriptor) } }

    private var interfaces: [Sockets.Interface] { Sockets.interfaces(reaching: listener, isIPv6: isIPv6) }

    /// Joins the group on an interface, and returns whether the socket is a member afterwards.
    private func join(_ interface: Sockets.Interface) -> Bool {
        var status: Int32
        if isIPv6 {
            var request = ipv6_mreq()
            request.ipv6mr_interface = interface.number
            unsafe withUnsafeMutableBytes(of: &request.ipv6mr_multiaddr) { unsafe $0.copyBytes(from: group.bytes) }
            let size = socklen_t(MemoryLayout<ipv6_mreq>.size)
            status = unsafe setsockopt(descriptor, Int32(IPPROTO_IPV6), IPV6_JOIN_GROUP, &request, size)
        } else {
            var request = request(interface)
            let size = socklen_t(MemoryLayout<ip_mreqn>.size)
            status = unsafe setsockopt(descriptor, Int32(IPPROTO_IP), IP_ADD_MEMBERSHIP, &request, size)
        }
        return status == 0 || errno == EADDRINUSE
    }

    private func request(_ interface: Sockets.Interface) -> ip_mreqn {
        var request = ip_mreqn()
        request.imr_ifindex = Int32(interface.number)
        request.imr_multiaddr.s_addr = group.ipv4.bigEndian
        // The source address of the datagrams, which others use to find the node.
        request.imr_address.s_addr = interface.address.ipv4.bigEndian
        return request
    }

    /// Sends a datagram to the group on every interface, including new ones.
    func send(_ bytes: [UInt8]) {
        for interface in interfaces where join(interface) {
            if isIPv6 {
                Sockets.set(IPV6_MULTICAST_IF, at: Int32(IPPROTO_IPV6), to: Int32(interface.number), on: descriptor)
            } else {
                var request = request(interface)
                let size = socklen_t(MemoryLayout<ip_mreqn>.size)
                _ = unsafe setsockopt(descriptor, Int32(IPPROTO_IP), IP_MULTICAST_IF, &request, size)
            }
            _ = unsafe group.withSockaddr { address, length in
                unsafe sendto(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL), address, length)
            }
        }
    }

    /// Receives up to 64 waiting datagrams, each with its sender's host.
    func receive() -> [(bytes: [UInt8], host: String)] {
        var buffer = [UInt8](repeating: 0, count: 512)
        var received: [(bytes: [UInt8], host: String)] = []
        while received.count < 64, let (count, sender) = Sockets.receive(from: descriptor, into: &buffer) {
            received.append((Array(buffer[..<count]), sender.address.host))
        }
        return received
    }
}
