import Glibc
import MeshCore

/// Decodes and verifies a backup whose bytes arrive in pieces; it buffers one block.
package struct BackupReader {
    private let name: String
    private var summarizer: BackupSummarizer = BackupSummarizer()
    private var buffer: [UInt8] = []
    /// The position of the buffer in the file.
    private var offset: Int = 0
    /// The hash of the previous block; `nil` before the header.
    private var hash: [UInt8]?

    /// - Parameter name: What errors call the backup.
    package init(_ name: String) { self.name = name }

    /// Reads a whole file, and passes on its items.
    static func read(_ path: String, progress: (Int) -> Void, _ sink: (BackupItem) -> Void) throws -> Backup {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw FileError(errno, at: path) }
        defer { _ = close(file) }
        var reader = BackupReader(path)
        var part = [UInt8](repeating: 0, count: BackupFormat.blockBytes)
        while true {
            let count = unsafe Glibc.read(file, &part, part.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw FileError(errno, at: path) }
            guard count > 0 else { return try reader.finish() }
            try reader.add(part[..<count], sink)
            progress(reader.offset + reader.buffer.count)
        }
    }

    /// Verifies the next bytes.
    package mutating func add(_ bytes: ArraySlice<UInt8>) throws(BackupError) { try add(bytes) { _ in } }

    /// Returns the summary after the last bytes.
    package func finish() throws(BackupError) -> Backup {
        guard offset + buffer.count > 0 else { throw damage("is empty") }
        guard summarizer.hasEnded else {
            throw damage("is truncated: it ends after \(offset + buffer.count) bytes; use another copy")
        }
        var summary = summarizer.summary
        (summary.byteCount, summary.path) = (offset, name)
        return summary
    }

    private mutating func add(_ bytes: ArraySlice<UInt8>, _ sink: (BackupItem) -> Void) throws(BackupError) {
        buffer += bytes
        while !buffer.isEmpty {
            guard !summarizer.hasEnded else {
                throw damage("has other data after its end at offset \(offset); use another copy")
            }
            guard let count = hash == nil ? try readHeader() : try readBlock(sink) else { return }
            buffer.removeFirst(count)
            offset += count
        }
    }

    /// Returns the size of the header, or `nil` if it is incomplete.
    private mutating func readHeader() throws(BackupError) -> Int? {
        let magic = Array(BackupFormat.magic.utf8)
        guard buffer.starts(with: magic) || magic.starts(with: buffer) else {
            let compressed: [[UInt8]] = [
                [0x1f, 0x8b], [0x28, 0xb5, 0x2f, 0xfd], [0xfd, 0x37, 0x7a], [0x50, 0x4b, 3, 4],
            ]
            throw damage(
                compressed.contains { buffer.starts(with: $0) }
                    ? "is compressed; decompress it first" : "is not a backup of a mesh, or its beginning is damaged")
        }
        let end = buffer.prefix(64).firstIndex(of: UInt8(ascii: "\n"))
        guard end != nil || buffer.count >= 64 else { return nil }
        let line = Array(buffer[...(end ?? 63)])
        let digits = line.dropFirst(magic.count).prefix { $0 != UInt8(ascii: " ") }
        guard let version = Int(String(decoding: digits, as: UTF8.self)), version >= 1,
            line == BackupFormat.header(version: version)
        else {
            throw damage(
                line.suffix(2) == [13, 10]
                    ? "was copied as text, which changed its line endings; copy it again in binary mode"
                    : "is damaged in its first line; use another copy")
        }
        guard version == BackupFormat.version else { throw newer }
        hash = SHA256.digest(of: line)
        return line.count
    }

    /// Returns the size of the next block, or `nil` if it is incomplete.
    private mutating func readBlock(_ sink: (BackupItem) -> Void) throws(BackupError) -> Int? {
        var lengths = WireReader(Array(buffer.prefix(8)))
        guard let length = try? lengths.fixed32(), let complement = try? lengths.fixed32() else { return nil }
        let damaged = damage("is damaged in the block at offset \(offset); use another copy")
        guard length == ~complement, length <= Storage.Settings.recordByteLimit + 2 * BackupFormat.blockBytes else {
            throw damaged
        }
        let end = 8 + Int(length)
        guard buffer.count >= end + BackupFormat.hashBytes else { return nil }
        let content = (hash ?? []) + buffer[8..<end]
        let next = SHA256.digest(of: content)
        guard next[...] == buffer[end..<(end + BackupFormat.hashBytes)] else { throw damaged }
        hash = next
        var items = WireReader(Bytes(content, in: BackupFormat.hashBytes..<content.count))
        do throws(WireError) {
            while items.remaining > 0 {
                var reader = WireReader(try items.sharedBytes(limit: content.count))
                let item = try BackupItem(from: &reader)
                try summarizer.add(item)
                sink(item)
            }
        } catch .unknownTag, .unknownVersion {
            // The checksum matches, so the record is as it was written.
            throw newer
        } catch {
            throw damage("has an invalid record in the block at offset \(offset): \(error)")
        }
        return end + BackupFormat.hashBytes
    }

    private var newer: BackupError { BackupError(FileError.newer(name).description) }

    private func damage(_ text: String) -> BackupError { BackupError("\(name) \(text)", isDamage: true) }
}
