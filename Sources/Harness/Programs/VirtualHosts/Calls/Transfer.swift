/// The arguments of any of the calls that read or write.
struct Transfer {
    private var segments: [(address: Int, count: Int)] = []
    /// The bytes to write, if they do not come from the program's memory.
    private var content: [UInt8]?
    /// The position in the file, if the call names one.
    var offset: Int?
    var flags: Int = 0
    /// Whether the call is one for sockets only.
    var isMessage: Bool = false
    var isSynchronous: Bool = false
    /// The address of the peer's `sockaddr`, and of its length if the call reads.
    var name: Int = 0
    var nameLength: Int = 0
    /// The address of the `msghdr`, if there is one.
    var header: Int = 0
    var hasControl: Bool = false

    init(_ content: [UInt8]) { self.content = content }

    init(_ thread: TracedThread) {
        switch thread.call.number {
        case .read?, .write?: segments = [(thread[1], thread[2])]
        case .pread64?, .pwrite64?: (segments, offset) = ([(thread[1], thread[2])], thread[3])
        case .recvfrom?, .sendto?:
            (segments, isMessage) = ([(thread[1], thread[2])], true)
            (flags, name, nameLength) = (thread[3], thread[4], thread[5])
        case .recvmsg?, .sendmsg?, .recvmmsg?, .sendmmsg?:
            let fields = thread.read(thread[1], 48)
            segments = Self.segments(fields.field(at: 16), fields.field(at: 24), thread)
            (header, isMessage, hasControl) = (thread[1], true, fields.field(at: 40) != 0)
            (flags, name, nameLength) = (thread[Self.isBatch(thread) ? 3 : 2], fields.field(at: 0), header + 8)
        case let call:
            segments = Self.segments(thread[1], thread[2], thread)
            if call != .readv, call != .writev, thread[3] >= 0 { offset = thread[3] }
            isSynchronous = call == .pwritev2 && thread[5].has(6)
        }
    }

    private static func segments(_ address: Int, _ count: Int, _ thread: TracedThread) -> [(Int, Int)] {
        let vector = thread.read(address, 16 * min(count.int32, 1_024))
        return stride(from: 0, to: vector.count, by: 16).map { (vector.field(at: $0), vector.field(at: $0 + 8)) }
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
        thread.write([UInt8](count, size: 4), at: header + 56)
        return .result(1)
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
