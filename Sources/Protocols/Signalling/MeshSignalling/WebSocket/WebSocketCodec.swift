package import MeshCore

/// The framing of one WebSocket connection after its opening handshake, without I/O and without extensions.
///
/// It reassembles fragments, answers pings and closing handshakes, and fails the connection on any protocol error.
/// Its events do not depend on how the input was split into reads.
///
/// Source: RFC 6455, sections 5 to 8.
package struct WebSocketCodec: Sendable {
    package enum Role: Sendable {
        case server
        /// A client masks its frames with keys derived from a seed, which must be unpredictable.
        case client(KeyedHash.Key)
    }

    package enum Event: Equatable, Sendable {
        case text(Bytes)
        case binary(Bytes)
        /// A ping, which has been answered, or a pong.
        case heartbeat
        /// The peer closed the connection, or broke the protocol. No event follows.
        case closed(code: UInt16, reason: Bytes)
    }

    private enum Opcode: UInt8 { case continuation, text, binary, close = 8, ping, pong }

    private struct Violation: Error {
        let code: UInt16
        let reason: Bytes
    }

    private let role: Role
    private let messageLimit: Int
    private var input: [UInt8] = []
    private var output: [UInt8] = []
    /// The type of the fragmented message that is being received.
    private var partialOpcode: Opcode?
    private var partial: [UInt8] = []
    private var framesSent: UInt64 = 0

    /// Whether a close frame has been sent, after which nothing else is.
    package private(set) var isClosing: Bool = false
    /// Whether ``Event/closed(code:reason:)`` has been reported.
    package private(set) var isClosed: Bool = false

    /// Creates a codec that refuses messages of more than `messageLimit` bytes.
    package init(_ role: Role, messageLimit: Int) {
        self.role = role
        self.messageLimit = messageLimit
    }

    // MARK: - Sending

    /// Removes and returns the bytes to write to the socket.
    package mutating func takeOutput() -> [UInt8] {
        defer { output = [] }
        return output
    }

    package mutating func send(text: Bytes) { send(.text, text.slice) }

    package mutating func ping() { send(.ping, []) }

    /// Starts the closing handshake; a reason is cut to the 123 bytes that fit.
    package mutating func close(code: UInt16, reason: Bytes) {
        var length = min(reason.count, 123)
        while length > 0, length < reason.count, reason[length] & 0xc0 == 0x80 { length -= 1 }
        let status: [UInt8] = [UInt8(code >> 8), UInt8(code & 255)]
        send(.close, code == 1005 ? [] : (status + reason.slice.prefix(length))[...])
        isClosing = true
    }

    private mutating func send(_ opcode: Opcode, _ payload: ArraySlice<UInt8>) {
        guard !isClosing else { return }
        let lengthBytes = payload.count < 126 ? 0 : payload.count < 65_536 ? 2 : 8
        let length = lengthBytes == 0 ? UInt8(payload.count) : lengthBytes == 2 ? 126 : 127
        output += [0x80 | opcode.rawValue, isServer ? length : length | 0x80]
        for index in (0..<lengthBytes).reversed() {
            output.append(UInt8(truncatingIfNeeded: UInt64(payload.count) >> UInt64(8 * index)))
        }
        guard case .client(let key) = role else { return output += payload }
        framesSent += 1
        var hash = KeyedHash(key)
        hash.mix(framesSent)
        let bits = hash.finish()
        let mask = (0..<4).map { UInt8(truncatingIfNeeded: bits >> UInt64(8 * $0)) }
        output += mask
        output += Self.masked(Array(payload), with: mask)
    }

    private var isServer: Bool { if case .server = role { true } else { false } }

    private static func masked(_ payload: consuming [UInt8], with mask: [UInt8]) -> [UInt8] {
        for index in payload.indices { payload[index] ^= mask[index & 3] }
        return payload
    }

    // MARK: - Receiving

    /// Takes bytes from the socket, and returns the events that they complete.
    ///
    /// - Complexity: O(number of bytes), amortised. At most one message and one frame are buffered.
    package mutating func receive(_ bytes: ArraySlice<UInt8>) -> [Event] {
        guard !isClosed else { return [] }
        input += bytes
        var (events, position) = ([Event](), 0)
        do throws(Violation) {
            while !isClosed, let frame = try readFrame(at: &position) {
                if let event = try handle(frame.opcode, frame.payload, isFinal: frame.isFinal) { events.append(event) }
            }
        } catch {
            events.append(end(code: error.code, reason: error.reason))
        }
        if isClosed || position == input.count { input = [] } else if position > 0 { input.removeFirst(position) }
        return events
    }

    /// Reads a frame; `nil` if it is incomplete.
    ///
    /// A bad header is refused before its payload has arrived.
    private func readFrame(at position: inout Int) throws(Violation) -> (
        opcode: Opcode, payload: [UInt8], isFinal: Bool
    )? {
        guard input.count - position >= 2 else { return nil }
        let (first, second) = (input[position], input[position + 1])
        let (isFinal, isControl, shortLength) = (first & 0x80 != 0, first & 8 != 0, second & 0x7f)
        guard first & 0x70 == 0 else { throw Violation(code: 1002, reason: "a reserved bit is set") }
        guard let opcode = Opcode(rawValue: first & 15) else { throw Violation(code: 1002, reason: "unknown opcode") }
        guard (second & 0x80 != 0) == isServer else { throw Violation(code: 1002, reason: "incorrect masking") }
        guard !isControl || (isFinal && shortLength < 126) else {
            throw Violation(code: 1002, reason: "a control frame is fragmented or too long")
        }
        guard isControl || (opcode == .continuation) == (partialOpcode != nil) else {
            throw Violation(code: 1002, reason: "fragments are out of order")
        }
        let lengthEnd = position + 2 + (shortLength < 126 ? 0 : shortLength == 126 ? 2 : 8)
        guard input.count >= lengthEnd else { return nil }
        let length =
            shortLength < 126 ? UInt64(shortLength) : input[position + 2..<lengthEnd].reduce(0) { $0 << 8 | UInt64($1) }
        guard isControl || length <= UInt64(messageLimit - partial.count) else {
            throw Violation(code: 1009, reason: Bytes("a message has at most \(messageLimit) bytes"))
        }
        let start = lengthEnd + (isServer ? 4 : 0)
        guard input.count - start >= Int(length) else { return nil }
        position = start + Int(length)
        let payload = Array(input[start..<position])
        return (opcode, isServer ? Self.masked(payload, with: Array(input[lengthEnd..<start])) : payload, isFinal)
    }

    private mutating func handle(_ opcode: Opcode, _ payload: [UInt8], isFinal: Bool) throws(Violation) -> Event? {
        switch opcode {
        case .ping:
            send(.pong, payload[...])
            return .heartbeat
        case .pong: return .heartbeat
        case .close:
            guard !payload.isEmpty else { return end(code: 1005, reason: Bytes()) }
            let code = payload.count < 2 ? 0 : UInt16(payload[0]) << 8 | UInt16(payload[1])
            guard (1000...1003).contains(code) || (1007...1014).contains(code) || (3000...4999).contains(code) else {
                throw Violation(code: 1002, reason: "invalid close code")
            }
            return end(code: code, reason: try Self.text(Array(payload[2...])))
        case .text, .binary, .continuation:
            let type = partialOpcode ?? opcode
            partial += payload
            partialOpcode = isFinal ? nil : type
            guard isFinal else { return nil }
            defer { partial = [] }
            return type == .text ? .text(try Self.text(partial)) : .binary(Bytes(partial))
        }
    }

    private mutating func end(code: UInt16, reason: Bytes) -> Event {
        close(code: code, reason: reason)
        isClosed = true
        return .closed(code: code, reason: reason)
    }

    private static func text(_ bytes: [UInt8]) throws(Violation) -> Bytes {
        // Decoding replaces invalid sequences, so only valid UTF-8 comes back unchanged.
        guard String(decoding: bytes, as: UTF8.self).utf8.elementsEqual(bytes) else {
            throw Violation(code: 1007, reason: "text is not UTF-8")
        }
        return Bytes(bytes)
    }
}
