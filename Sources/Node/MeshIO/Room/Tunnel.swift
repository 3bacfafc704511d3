import Glibc
import MeshCore
import MeshRoom

/// A byte stream between two native nodes, carried in a room's frames; the transport has its ends as sockets.
///
/// The transport runs its ordinary TLS link through it. Members that are linked by WebRTC therefore have the same
/// admission and the same checks as all others, and peers that forward the frames can read nothing.
final class Tunnel {
    /// What the two ends send each other.
    struct Message: WireCodable {
        enum Kind: UInt8 { case open, data, credit, close }

        let kind: Kind
        let number: UInt64
        /// The position of the bytes in the stream, or for a credit the number of bytes that were delivered.
        var offset: UInt64 = 0
        var bytes: Bytes = Bytes()

        var frame: Room.Frame { Room.Frame(.tunnel, Room.encode(self)) }

        func encode(into writer: inout WireWriter) {
            writer.byte(kind.rawValue)
            writer.number(number)
            writer.number(offset)
            writer.block(bytes)
        }
    }

    static let limitPerPeer: Int = 8
    /// The most bytes that may be undelivered, which is far below what makes a room drop frames.
    private static let window: UInt64 = 1 << 20
    /// The most bytes in a frame, so that the frame is one message of a data channel.
    private static let pieceLimit: Int = 16_000

    let peer: NodeID
    let number: UInt64
    /// Whether ``pump()`` has work.
    var isDue: Bool = true
    private(set) var hasEnded: Bool = false
    private let socket: Int32
    /// The numbers of bytes that were sent, and that the peer has delivered.
    private var sent: UInt64 = 0, credited: UInt64 = 0
    /// The numbers of bytes that were received, and whose delivery the peer knows of.
    private var received: UInt64 = 0, reported: UInt64 = 0
    /// The received bytes that the socket has not taken yet.
    private var undelivered: ArraySlice<UInt8> = []
    private var isClosing: Bool = false

    init(to peer: NodeID, number: UInt64, socket: Int32) {
        (self.peer, self.number, self.socket) = (peer, number, socket)
    }

    deinit { _ = close(socket) }

    static func makeSockets() -> (Int32, Int32)? {
        var ends: [Int32] = [-1, -1]
        let type = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        return unsafe socketpair(AF_UNIX, Int32(type), 0, &ends) == 0 ? (ends[0], ends[1]) : nil
    }

    var opening: Room.Frame { Message(kind: .open, number: number).frame }

    /// What to wait for; `poll` ignores a negative descriptor.
    var interest: pollfd {
        let events = (sent - credited < Self.window ? POLLIN : 0) | (undelivered.isEmpty ? 0 : POLLOUT)
        return pollfd(fd: events == 0 ? -1 : socket, events: Int16(events), revents: 0)
    }

    func receive(_ message: Message) {
        isDue = true
        switch message.kind {
        case .data where message.offset == received && undelivered.count < 2 * Self.window && !isClosing:
            undelivered += message.bytes.slice
            received += UInt64(message.bytes.count)
        case .credit: credited = max(credited, min(message.offset, sent))
        // A frame is lost when its route changes. The transport then starts another tunnel.
        case .data, .open, .close: isClosing = true
        }
    }

    /// Moves bytes in both directions, and returns the frames to send.
    func pump() -> [Room.Frame] {
        isDue = false
        var messages: [Message] = []
        deliver()
        let delivered = received - UInt64(undelivered.count)
        if delivered - reported >= Self.window / 4 {
            reported = delivered
            messages.append(Message(kind: .credit, number: number, offset: delivered))
        }
        var buffer = [UInt8](repeating: 0, count: Self.pieceLimit)
        while !isClosing, sent - credited < Self.window {
            let count = unsafe read(socket, &buffer, buffer.count)
            if count < 0, errno == EAGAIN || errno == EINTR { break }
            isClosing = count <= 0
            guard count > 0 else { break }
            messages.append(Message(kind: .data, number: number, offset: sent, bytes: Bytes(Array(buffer[..<count]))))
            sent += UInt64(count)
        }
        if isClosing { messages.append(Message(kind: .close, number: number)) }
        hasEnded = isClosing
        return messages.map(\.frame)
    }

    private func deliver() {
        while !undelivered.isEmpty {
            let count = unsafe undelivered.withUnsafeBytes {
                unsafe send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            if count < 0, errno == EAGAIN || errno == EINTR { return undelivered = Array(undelivered)[...] }
            // After an error the transport has closed its end, and its last bytes are still to be read.
            undelivered = count > 0 ? undelivered.dropFirst(count) : []
        }
        undelivered = []
    }
}

extension Tunnel.Message {
    init(from reader: inout WireReader) throws(WireError) {
        let tag = try reader.byte()
        guard let kind = Kind(rawValue: tag) else { throw .unknownTag(UInt64(tag)) }
        self.init(kind: kind, number: try reader.number(), offset: try reader.number(), bytes: reader.rest())
    }
}
