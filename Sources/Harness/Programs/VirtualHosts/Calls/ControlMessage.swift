/// The positions of the fields of a `msghdr`, and that of the length in an `mmsghdr`.
enum MessageHeader {
    static let name: Int = 0, nameLength: Int = 8, vector: Int = 16, vectorCount: Int = 24
    static let control: Int = 32, controlLength: Int = 40, flags: Int = 48, transferred: Int = 56
}

/// A `cmsghdr` with its data.
struct ControlMessage {
    private static let headerSize: Int = 16

    /// A ``SocketOption``.
    let kind: Int
    let data: [UInt8]

    /// Reads a list; `nil` if it is malformed.
    static func all(in bytes: [UInt8]) -> [ControlMessage]? {
        var (messages, offset): ([ControlMessage], Int) = ([], 0)
        while offset + headerSize <= bytes.count {
            let length: Int = bytes.field(at: offset)
            guard (headerSize...bytes.count - offset).contains(length) else { return nil }
            let kind: Int = bytes.field(at: offset + 8, size: 4) << 16 | bytes.field(at: offset + 12, size: 2)
            messages.append(ControlMessage(kind: kind, data: Array(bytes[offset + headerSize..<offset + length])))
            offset += aligned(length)
        }
        return messages
    }

    /// Writes as much of a list as fits, as Linux does.
    static func encode(_ messages: [ControlMessage], room: Int) -> (bytes: [UInt8], isTruncated: Bool) {
        var (bytes, isTruncated): ([UInt8], Bool) = ([], false)
        for message in messages {
            let (left, length) = (room - bytes.count, headerSize + message.data.count)
            if left < length { isTruncated = true }
            guard left >= headerSize else { continue }
            let header: [UInt8] = [UInt8](words: [
                min(length, left), message.kind >> 16 | (message.kind & 0xffff) << 32,
            ])
            bytes += (header + message.data + [UInt8](zeros: aligned(length) - length)).prefix(left)
        }
        return (bytes, isTruncated)
    }

    private static func aligned(_ length: Int) -> Int { (length + 7) & ~7 }
}
