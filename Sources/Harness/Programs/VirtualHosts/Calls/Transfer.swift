/// The arguments of any of the calls that read or write.
struct Transfer {
    /// The most bytes that one attempt moves; no pipe or socket holds more.
    static let attemptLimit: Int = 1 << 18
    /// The most segments that Linux takes.
    private static let segmentLimit: Int = 1_024

    private var segments: [(address: Int, count: Int)] = []
    /// The bytes to write, if they do not come from the program's memory.
    private var content: [UInt8]?
    /// The position in the file, if the call names one.
    var offset: Int?
    var flags: Int = 0
    /// Whether the call is one for sockets only.
    var isMessage: Bool = false
    var isSynchronous: Bool = false
    /// The address of the peer's `sockaddr`; its length if the call writes, and otherwise the address of that.
    var name: Int = 0
    var nameLength: Int = 0
    /// The address of the `msghdr`, if there is one, and the place of its control messages.
    var header: Int = 0
    var control: (address: Int, count: Int) = (0, 0)

    init(_ content: [UInt8]) { self.content = content }

    init(_ thread: TracedThread, isReading: Bool) {
        isMessage = thread.has(.message) || thread.has(.address)
        if isMessage { flags = thread[.flags] }
        if thread.has(.offset), thread[.offset] >= 0 || !thread.has(.vector) { offset = thread[.offset] }
        let synchronous = 6
        isSynchronous = thread.call.number == .pwritev2 && thread[.flags].has(synchronous)
        guard thread.has(.message) else {
            let (vector, count) = (thread[.vector], thread[.count])
            segments = thread.has(.vector) ? Self.segments(vector, count, thread) : [(thread[.buffer], count)]
            (name, nameLength) = (thread[.address], thread[.addressLength])
            return
        }
        header = thread[.message]
        let fields = thread.read(header, MessageHeader.flags)
        segments = Self.segments(
            fields.field(at: MessageHeader.vector), fields.field(at: MessageHeader.vectorCount), thread)
        control = (fields.field(at: MessageHeader.control), fields.field(at: MessageHeader.controlLength))
        name = fields.field(at: MessageHeader.name)
        nameLength = isReading ? header + MessageHeader.nameLength : fields.field(at: MessageHeader.nameLength, size: 4)
    }

    private static func segments(_ address: Int, _ count: Int, _ thread: TracedThread) -> [(Int, Int)] {
        let vector = thread.read(address, MemoryRange.byteCount * min(count.int32, segmentLimit))
        return stride(from: 0, to: vector.count, by: MemoryRange.byteCount).map {
            (vector.field(at: $0), vector.field(at: $0 + 8))
        }
    }

    /// Whether the call takes several messages, of which the tracer transfers only the first.
    static func isBatch(_ thread: TracedThread) -> Bool {
        thread.call.number == .recvmmsg || thread.call.number == .sendmmsg
    }

    /// Converts the result of a transfer to that of its call.
    func finish(_ outcome: Outcome, _ thread: TracedThread) -> Outcome {
        guard Self.isBatch(thread), !thread.call.wasExecuted, case .result(let count) = outcome, count >= 0 else {
            return outcome
        }
        thread.write([UInt8](count, size: 4), at: header + MessageHeader.transferred)
        return .result(1)
    }

    /// Writes what a call that reads returns besides the bytes.
    func describe(
        sender: [UInt8] = [], control messages: [ControlMessage] = [], isTruncated: Bool = false,
        to thread: TracedThread
    ) {
        thread.write(socketAddress: sender, at: name, length: nameLength)
        guard header != 0 else { return }
        let (bytes, isShort) = ControlMessage.encode(messages, room: control.address == 0 ? 0 : control.count)
        thread.write(bytes, at: control.address)
        let flags = (isTruncated ? MessageFlag.truncated : 0) | (isShort ? MessageFlag.controlTruncated : 0)
        thread.write([UInt8](words: [bytes.count]) + [UInt8](flags, size: 4), at: header + MessageHeader.controlLength)
    }

    /// The number of bytes, up to the most that Linux transfers at once.
    var count: Int { content?.count ?? segments.reduce(0) { min($0 + min(max($1.count, 0), 1 << 31), 0x7fff_f000) } }

    /// The same transfer with at most this many bytes.
    func prefix(_ limit: Int) -> Transfer {
        var part = self
        (part.segments, part.content) = (parts(from: 0, limit: limit), content.map { Array($0.prefix(limit)) })
        return part
    }

    /// The part of each segment that lies in a range of the transfer.
    private func parts(from start: Int, limit: Int) -> [(address: Int, count: Int)] {
        var (skipped, left) = (start, limit)
        return segments.compactMap { segment in
            let skip = min(skipped, segment.count)
            let count = min(segment.count - skip, left)
            (skipped, left) = (skipped - skip, left - max(count, 0))
            return count > 0 ? (segment.address + skip, count) : nil
        }
    }

    func gather(from thread: TracedThread, start: Int = 0, limit: Int = .max) -> [UInt8] {
        if let content { return Array(content.dropFirst(start).prefix(limit)) }
        let parts = parts(from: start, limit: min(limit, count))
        return parts.count == 1 ? thread.read(parts[0].address, parts[0].count) : parts.flatMap { thread.read($0, $1) }
    }

    /// Writes as many of the bytes as fit, and returns their number or an error.
    func scatter(_ bytes: [UInt8], to thread: TracedThread, start: Int = 0) -> Int {
        var position = 0
        for part in parts(from: start, limit: bytes.count) {
            let piece = part.count == bytes.count ? bytes : Array(bytes[position..<position + part.count])
            guard thread.write(piece, at: part.address) == 0 else { return Errno.fault }
            position += part.count
        }
        return position
    }
}
