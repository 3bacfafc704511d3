/// A TCP or UDP socket of a program.
final class Socket: VirtualFile {
    /// What a datagram carries besides its payload.
    struct DatagramHeader {
        /// In a send, the address 0 leaves the choice to the host.
        var source: Endpoint
        var destination: Endpoint
        var hopLimit: Int
        var service: Int
    }

    /// The defaults of Linux: the size of a buffer and the most that a program may ask for, the longest backlog, and
    /// the hops that a packet may take.
    private static let defaultBufferSize: Int = 212_992
    static let backlogLimit: Int = 4_096
    private static let defaultHopLimit: Int = 64
    /// The least size of a buffer, or half of it for sending, and about what a datagram takes besides its payload.
    private static let smallestBufferSize: Int = 2_304, datagramOverhead: Int = 768

    let isStream: Bool
    /// Whether it was made for IPv6; it may still talk IPv4.
    let isIPv6: Bool
    var local: Endpoint?
    var remote: Endpoint?
    /// What ``local`` was before a socket of UDP was connected.
    var boundAddress: Endpoint?
    var options: [Int: [UInt8]] = [:]
    /// The connections that wait for `accept`; `nil` unless the socket listens.
    var backlog: [Link]?
    /// The argument of `listen`; Linux queues one more.
    var backlogSize: Int = 0
    /// The bytes in the pair that announce those connections, each with an edge for `epoll`, as far as they fit.
    var announcedCount: Int = 0
    var link: Link?
    /// The header of each datagram in the pair.
    private(set) var arrivals: [DatagramHeader] = []
    /// Whether the pair begins with an empty message, which wakes the program for a refusal.
    private var announcesRefusal: Bool = false
    private var queuedSize: Int = 0
    /// The bytes in the pair that keep the program's end from being writable until it is connected.
    var filler: Int = 0
    var error: Int?
    var wasReset: Bool = false
    var isReadShut: Bool = false
    /// Only for UDP; the pair of a stream knows it.
    var isWriteShut: Bool = false
    var isConnectionUnconfirmed: Bool = false

    init(isStream: Bool, isIPv6: Bool) { (self.isStream, self.isIPv6) = (isStream, isIPv6) }

    override var pairType: Int { isStream ? SocketKind.stream : SocketKind.packets }

    var isConnecting: Bool { link?.tcp.state == .connecting }

    /// Whether a connection has failed in the background, which no further `connect` has been told yet.
    var hasFailedToConnect: Bool { isConnectionUnconfirmed && end == nil && remote == nil }

    var isBacklogFull: Bool { backlog?.count ?? 0 > backlogSize }
    /// The address of a socket that is not bound.
    var anyAddress: Endpoint { Endpoint(address: 0, port: 0, isIPv6: isIPv6) }
    var use: PortUse? { local.map(use(of:)) }

    func use(of endpoint: Endpoint) -> PortUse {
        PortUse(
            local: endpoint, isStream: isStream, isListening: backlog != nil, isOnlyIPv6: isOn(SocketOption.isOnlyIPv6),
            reusesAddress: isOn(SocketOption.reuseAddress), reusesPort: isOn(SocketOption.reusePort))
    }

    func takeError() -> Int? { error.take() }

    /// Corrects what `poll` says of the program's end, where a Unix socket has no such state.
    func events(ofPair events: Int) -> Int {
        if isStream { return remote == nil && backlog == nil && link == nil ? events | PollEvent.hangUp : events }
        guard error != nil else { return events }
        return PollEvent.error | (arrivals.isEmpty && !isReadShut ? events & ~PollEvent.readable : events)
    }

    // MARK: Datagrams

    func header(to destination: Endpoint) -> DatagramHeader {
        let (hops, service) =
            destination.isIPv6
            ? (SocketOption.unicastHops, SocketOption.trafficClass) : (SocketOption.timeToLive, SocketOption.service)
        return DatagramHeader(
            source: anyAddress, destination: destination, hopLimit: number(of: hops), service: number(of: service))
    }

    /// Queues a datagram, unless the buffer is full.
    func deliver(_ payload: [UInt8], _ header: DatagramHeader) {
        guard queuedSize < number(of: SocketOption.receiveBuffer), end?.send(payload) ?? -1 >= 0 else { return }
        arrivals.append(header)
        queuedSize += payload.count + Self.datagramOverhead
    }

    /// Notes that nothing listens where it has sent a datagram.
    func noteRefusal() {
        error = Errno.refused
        if arrivals.isEmpty, !announcesRefusal { announcesRefusal = end?.send([]) == 0 }
    }

    /// Returns that error to the first call that asks.
    func takeRefusal(_ descriptor: Descriptor) -> Int? {
        if announcesRefusal { descriptor.receive(count: 1) }
        announcesRefusal = false
        return takeError()
    }

    func didRead(count: Int) {
        arrivals.removeFirst()
        queuedSize -= count + Self.datagramOverhead
    }

    // MARK: Options

    func isOn(_ option: Int) -> Bool { options[option].map { $0.field(at: 0, size: 4) != 0 } ?? false }
    func number(of option: Int) -> Int { value(of: option).field(at: 0, size: 4) }

    func set(_ option: Int, to value: [UInt8]) {
        let number: Int = value.field(at: 0, size: 4)
        switch option {
        case SocketOption.sendBuffer, SocketOption.receiveBuffer:
            // Linux doubles the size for its own bookkeeping.
            let least: Int = Self.smallestBufferSize * (option == SocketOption.sendBuffer ? 2 : 1)
            let size: Int = max(2 * min(number, Self.defaultBufferSize), least)
            options[option] = [UInt8](size, size: 4)
            if !isStream, option == SocketOption.receiveBuffer, size > Self.defaultBufferSize {
                end?.setOption(SocketOption.sendBuffer, size / 2)
            }
        case SocketOption.unicastHops, SocketOption.timeToLive, SocketOption.trafficClass:
            options[option] = number.int32 == -1 ? nil : [UInt8](number, size: 4)
        case _: options[option] = SocketOption.switches.contains(option) ? [UInt8](min(number, 1), size: 4) : value
        }
    }

    /// Returns what `getsockopt` does: what was set, or Linux's default.
    func value(of option: Int) -> [UInt8] {
        if let value = options[option] { return value }
        let number: Int
        switch option {
        case SocketOption.error: number = -(takeError() ?? 0)
        case SocketOption.type: number = isStream ? SocketKind.stream : SocketKind.datagram
        case SocketOption.domain: number = isIPv6 ? SocketKind.internet6 : SocketKind.internet
        case SocketOption.protocolNumber: number = isStream ? SocketKind.tcp : SocketKind.udp
        case SocketOption.isListening: number = backlog == nil ? 0 : 1
        case SocketOption.sendBuffer, SocketOption.receiveBuffer: number = Self.defaultBufferSize
        case SocketOption.timeToLive, SocketOption.unicastHops: number = Self.defaultHopLimit
        case SocketOption.packetSize, SocketOption.packetSize6: number = 1_500
        case SocketOption.receiveMinimum: number = 1
        case SocketOption.segmentSize: number = 1_448
        case SocketOption.keepIdle: number = 7_200
        case SocketOption.keepInterval: number = 75
        case SocketOption.keepCount: number = 9
        case SocketOption.linger: return [UInt8](zeros: 8)
        case SocketOption.ipOptions: return []
        case SocketOption.information:
            let state: ListedState = backlog != nil ? .listening : link.map { ListedState(of: $0.tcp) } ?? .closed
            return [UInt8(state == .timeWait ? ListedState.closed.rawValue : state.rawValue)] + [UInt8](zeros: 231)
        case _: number = 0
        }
        return [UInt8](number, size: 4)
    }

    /// Whether closing the socket resets its connection.
    var resetsOnClose: Bool { number(of: SocketOption.linger) != 0 && value(of: SocketOption.linger).field(at: 4) == 0 }

    /// The size that the program has set for a buffer of its connection.
    func bufferSize(_ option: Int) -> Int {
        let sizes: ClosedRange<Int> = TCPConnection.bufferSizes
        return min(max(options[option]?.field(at: 0, size: 4) ?? .max, sizes.lowerBound), sizes.upperBound)
    }

    /// The pair holds bytes too, so the end that writes them must take fewer when the program asks for a small buffer.
    func shrinkBuffer(_ option: Int, of writer: Descriptor?) {
        guard isStream, case let size = bufferSize(option), size < TCPConnection.bufferSize else { return }
        writer?.setOption(SocketOption.sendBuffer, size / 4)
    }

    func applyOptions() {
        guard let link else { return }
        link.use = use(of: link.tcp.header.source)
        link.tcp.sendBufferSize = bufferSize(SocketOption.sendBuffer)
        link.tcp.receiveBufferSize = bufferSize(SocketOption.receiveBuffer)
        shrinkBuffer(SocketOption.receiveBuffer, of: end)
        let timeout = number(of: SocketOption.userTimeout)
        link.tcp.userTimeout = timeout == 0 ? nil : timeout * Time.millisecond
        // Probes within a host cannot fail, and would only keep a deadlock from being noticed.
        guard link.tcp.header.source.address != link.tcp.header.destination.address else { return }
        let keepAlive = TCPConnection.KeepAlive(
            idle: max(number(of: SocketOption.keepIdle), 1) * Time.second,
            interval: max(number(of: SocketOption.keepInterval), 1) * Time.second,
            count: number(of: SocketOption.keepCount))
        link.tcp.keepAlive = number(of: SocketOption.keepAlive) == 0 ? nil : keepAlive
    }
}
