/// The ports of a host: which sockets have them, and which connections still hold them.
struct PortTable {
    /// Linux's range of ephemeral ports.
    private static let ephemeralPorts: ClosedRange<Int> = 32_768...60_999
    /// How long Linux keeps a connection in `TIME_WAIT`, and one that its program has closed in `FIN_WAIT2`.
    static let lingeringTime: Int = 60 * Time.second

    /// The open sockets that have a port of their own.
    private var sockets: [Int: [Socket]] = [:]
    /// The connections in `TIME_WAIT`, and some that have left it, in the order of their ends.
    private var lingering: ArraySlice<Link> = []
    private var nextPort: Int

    init(_ random: inout RandomStream) { nextPort = random.number(below: Self.ephemeralPorts.count) }

    var allSockets: [Socket] { sockets.values.joined().sorted { $0.number < $1.number } }

    func lingeringLinks(at now: Int) -> [Link] { lingering.filter { $0.heldUntil > now } }

    mutating func add(_ socket: Socket, at endpoint: Endpoint) {
        socket.local = endpoint
        sockets[endpoint.port, default: []].append(socket)
    }

    mutating func remove(_ socket: Socket) {
        guard let port = socket.local?.port, let others = sockets[port]?.filter({ $0 !== socket }) else { return }
        sockets[port] = others.isEmpty ? nil : others
    }

    mutating func linger(_ link: Link, at now: Int) {
        link.heldUntil = now + Self.lingeringTime
        lingering = lingering.drop { $0.heldUntil <= now }
        lingering.append(link)
    }

    mutating func removeAll() { (sockets, lingering) = ([:], []) }

    /// Returns the next ephemeral port that no socket has, and that is not refused.
    mutating func freePort(unless isRefused: (Int) -> Bool) -> Int? {
        for _ in Self.ephemeralPorts {
            nextPort += 1
            let port: Int = Self.ephemeralPorts.lowerBound + nextPort % Self.ephemeralPorts.count
            if sockets[port] == nil, !isRefused(port) { return port }
        }
        return nil
    }

    /// Whether another socket, or a connection that is open or lingers, keeps a socket from an endpoint.
    func isTaken(_ endpoint: Endpoint, for socket: Socket, _ links: some Sequence<Link>, at now: Int) -> Bool {
        let wanted: PortUse = socket.use(of: endpoint)
        func blocks(_ link: Link) -> Bool { link.heldUntil > now && link.use.excludes(wanted) }
        return sockets[endpoint.port]?.contains { $0 !== socket && $0.use?.excludes(wanted) == true } == true
            || links.contains(where: blocks) || lingering.contains(where: blocks)
    }

    /// The sockets that take packets for an endpoint, those that name its address first.
    func sockets(at endpoint: Endpoint) -> [Socket] {
        let all: [Socket] = sockets[endpoint.port]?.filter { $0.use?.covers(endpoint) == true } ?? []
        return all.filter { $0.local == endpoint } + all.filter { $0.local != endpoint }
    }
}

/// How a socket or a connection uses a port.
struct PortUse {
    let local: Endpoint
    let isStream: Bool
    var isListening: Bool
    let isOnlyIPv6: Bool
    let reusesAddress: Bool
    let reusesPort: Bool

    /// Whether its address includes that of an endpoint.
    func covers(_ endpoint: Endpoint) -> Bool {
        guard local.address == 0 else { return local.address == endpoint.address && local.isIPv6 == endpoint.isIPv6 }
        return local.isIPv6 == endpoint.isIPv6 || local.isIPv6 && !isOnlyIPv6
    }

    func excludes(_ new: PortUse) -> Bool {
        guard local.port == new.local.port, isStream == new.isStream, covers(new.local) || new.covers(local) else {
            return false
        }
        return !(reusesPort && new.reusesPort) && !(reusesAddress && new.reusesAddress && !isListening)
    }
}
