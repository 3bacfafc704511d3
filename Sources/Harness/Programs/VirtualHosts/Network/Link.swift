/// A connection, which exists before a program accepts it and after the program has closed it.
final class Link: Waiter {
    /// What tells the connections of a host apart.
    struct Key: Hashable {
        let local: Endpoint
        let remote: Endpoint
        let connection: Int
    }

    var tcp: TCPConnection
    /// Its position in the order of creation.
    let number: Int
    /// Whether its socket was made for IPv6.
    let isIPv6: Bool
    weak var socket: Socket?
    var use: PortUse
    /// Until when it keeps other sockets from its port.
    var heldUntil: Int = .max
    var hasDeliveredEnd: Bool = false
    /// When the socket gets more of the bytes that have arrived, if a short read holds them back.
    var nextPieceTime: Int = .max
    var ticket: Int = 0

    /// - Parameter owner: The socket that connects or listens.
    init(_ tcp: TCPConnection, number: Int, for owner: Socket) {
        (self.tcp, self.number, isIPv6, use) = (tcp, number, owner.isIPv6, owner.use(of: tcp.header.source))
        use.isListening = false
    }

    var key: Key { Key(local: tcp.header.source, remote: tcp.header.destination, connection: tcp.header.connection) }
    var deadline: Int { min(tcp.deadline, nextPieceTime) }
}
