/// The durable bytes of a simulated file.
///
/// A log pads each write to whole sectors, so most of its bytes are zeros. Appended writes are stored without their
/// padding until the file is read or changed in place, which is rare; a run then touches an eighth of the memory.
struct FileContent: Sendable {
    /// The bytes before the appended writes.
    private var head: [UInt8] = []
    /// The appended writes, without the zeros at their ends.
    private var tail: [UInt8] = []
    private var writes: [Write] = []
    private(set) var count: Int = 0

    private struct Write: Sendable {
        var storedCount: Int
        var zeroCount: Int
    }

    /// - Complexity: O(`count`) after an append, otherwise O(1).
    var bytes: [UInt8] {
        get {
            guard !writes.isEmpty else { return head }
            var bytes = head
            expandTail(into: &bytes)
            return bytes
        }
        _modify {
            expand()
            defer { count = head.count }
            yield &head
        }
    }

    mutating func append(_ bytes: [UInt8]) {
        let stored = Self.countWithoutPadding(bytes.span)
        tail.append(contentsOf: bytes[..<stored])
        writes.append(Write(storedCount: stored, zeroCount: bytes.count - stored))
        count += bytes.count
    }

    /// Restores the padding, so that later reads copy nothing.
    mutating func expand() {
        guard !writes.isEmpty else { return }
        var bytes: [UInt8] = []
        swap(&bytes, &head)
        expandTail(into: &bytes)
        (head, tail, writes) = (bytes, [], [])
    }

    private func expandTail(into bytes: inout [UInt8]) {
        var (source, target) = (0, bytes.count)
        bytes.append(contentsOf: [UInt8](repeating: 0, count: count - bytes.count))
        for write in writes {
            bytes.replaceSubrange(target..<target + write.storedCount, with: tail[source..<source + write.storedCount])
            source += write.storedCount
            target += write.storedCount + write.zeroCount
        }
    }

    /// Skips zeros in blocks of 32, which compiles to vector instructions.
    private static func countWithoutPadding(_ bytes: Span<UInt8>) -> Int {
        var count = bytes.count
        while count >= 32 {
            let block = bytes.extracting(count - 32..<count)
            var bits: UInt8 = 0
            for index in block.indices { bits |= block[index] }
            guard bits == 0 else { break }
            count -= 32
        }
        return count
    }
}
