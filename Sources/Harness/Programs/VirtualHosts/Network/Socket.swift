/// A TCP or UDP socket of a program.
final class Socket: VirtualFile {
    let isStream: Bool
    var local: Endpoint?
    var remote: Endpoint?
    var options: [Int: [UInt8]] = [:]
    /// The connections that wait for `accept`, each with a byte in the pair; `nil` unless the socket listens.
    var backlog: [Link]?
    var link: Link?
    /// The sender of each datagram in the pair; `nil` stands for a report that a datagram was refused.
    var senders: [Endpoint?] = []
    /// The bytes in the pair that keep the program's end from being writable until it is connected.
    var filler: Int = 0
    var error: Int?
    var wasReset: Bool = false
    var isReadShut: Bool = false
    var isConnectionUnconfirmed: Bool = false

    init(isStream: Bool) { self.isStream = isStream }

    override var pairType: Int { isStream ? SocketKind.stream : SocketKind.packets }

    var isConnecting: Bool { link?.tcp.state == .connecting }

    func takeError() -> Int? { error.take() }

    func number(of option: Int) -> Int { value(of: option).field(at: 0, size: 4) }

    /// Returns what `getsockopt` does: what was set, or Linux's default.
    func value(of option: Int) -> [UInt8] {
        if let value = options[option] { return value }
        let number: Int
        switch option {
        case SocketOption.error: number = -(takeError() ?? 0)
        case SocketOption.type: number = isStream ? SocketKind.stream : SocketKind.datagram
        case SocketOption.domain: number = SocketKind.internet
        case SocketOption.protocolNumber: number = isStream ? 6 : 17
        case SocketOption.isListening: number = backlog == nil ? 0 : 1
        case SocketOption.sendBuffer, SocketOption.receiveBuffer: number = 212_992
        case SocketOption.segmentSize: number = 1_448
        case SocketOption.keepIdle: number = 7_200
        case SocketOption.keepInterval: number = 75
        case SocketOption.keepCount: number = 9
        case SocketOption.linger: return [UInt8](zeros: 8)
        case SocketOption.ipOptions: return []
        case SocketOption.information:
            let (established, closed, listening): (UInt8, UInt8, UInt8) = (1, 7, 10)
            return [backlog != nil ? listening : link == nil ? closed : established] + [UInt8](zeros: 231)
        case _: number = 0
        }
        return [UInt8](number, size: 4)
    }

    /// Whether closing the socket resets its connection.
    var resetsOnClose: Bool { number(of: SocketOption.linger) != 0 && value(of: SocketOption.linger).field(at: 4) == 0 }

    /// The size that the program has set for a buffer of its connection, which Linux doubles.
    func bufferSize(_ option: Int) -> Int {
        min(max(2 * number(of: option), TCPConnection.bufferSizes.lowerBound), TCPConnection.bufferSizes.upperBound)
    }

    /// The pair holds bytes too, so the end that writes them must take fewer when the program asks for a small buffer.
    func shrinkBuffer(_ option: Int, of writer: Descriptor?) {
        guard isStream, case let size = bufferSize(option), size < TCPConnection.bufferSize else { return }
        writer?.setOption(SocketOption.sendBuffer, size / 4)
    }

    func applyOptions() {
        guard let link else { return }
        link.tcp.sendBufferSize = bufferSize(SocketOption.sendBuffer)
        link.tcp.receiveBufferSize = bufferSize(SocketOption.receiveBuffer)
        shrinkBuffer(SocketOption.receiveBuffer, of: end)
        // Probes within a host cannot fail, and would only keep a deadlock from being noticed.
        guard link.tcp.header.source.address != link.tcp.header.destination.address else { return }
        let keepAlive = TCPConnection.KeepAlive(
            idle: max(number(of: SocketOption.keepIdle), 1) * Time.second,
            interval: max(number(of: SocketOption.keepInterval), 1) * Time.second,
            count: number(of: SocketOption.keepCount))
        link.tcp.keepAlive = number(of: SocketOption.keepAlive) == 0 ? nil : keepAlive
        let timeout = number(of: SocketOption.userTimeout)
        link.tcp.userTimeout = timeout == 0 ? nil : timeout * Time.millisecond
    }
}

/// A connection, which exists before a program accepts it and after the program has closed it.
final class Link {
    var tcp: TCPConnection
    weak var socket: Socket?
    var hasDeliveredEnd: Bool = false
    /// When the socket gets more of the bytes that have arrived, if a short read holds them back.
    var nextPieceTime: Int = .max

    init(_ tcp: TCPConnection) { self.tcp = tcp }

    var deadline: Int { min(tcp.deadline, nextPieceTime) }
}
