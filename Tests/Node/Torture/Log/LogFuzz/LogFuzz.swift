public import MeshCore

/// Support for fuzzing the log format: seed inputs from simulated runs, mutations, and the properties to check.
public enum LogFuzz {
    /// The storage settings of every seed, so small that a few hundred bytes contain segments, snapshots and batches.
    public static var settings: Storage.Settings {
        var settings = Storage.Settings()
        settings.sectorBytes = 64
        settings.segmentBytes = 512
        settings.snapshotAfterBytes = 1_024
        settings.snapshotChunkBytes = 256
        return settings
    }
}

/// An in-memory directory with the files of a log.
public struct MemoryDirectory: StorageDirectory, Sendable, Hashable {
    /// The files in any order; if a name appears twice, the first entry is used.
    public var entries: [Entry] = []

    /// A file and its bytes.
    public struct Entry: Sendable, Hashable {
        public var file: Storage.File
        public var bytes: [UInt8]

        public init(file: Storage.File, bytes: [UInt8]) {
            self.file = file
            self.bytes = bytes
        }
    }

    public init() {}

    /// The names of the files.
    public func files() throws(Storage.Failure) -> [Storage.File] { entries.map { $0.file } }

    /// The size of a file.
    public func byteCount(of file: Storage.File) throws(Storage.Failure) -> Int64 {
        Int64(entries[try position(of: file)].bytes.count)
    }

    /// Reads `count` bytes, or fewer at the end of the file.
    public func read(_ file: Storage.File, at offset: Int64, count: Int) throws(Storage.Failure) -> [UInt8] {
        let bytes = entries[try position(of: file)].bytes
        guard offset < Int64(bytes.count) else { return [] }
        return Array(bytes[Int(offset)..<min(Int(offset) + count, bytes.count)])
    }

    private func position(of file: Storage.File) throws(Storage.Failure) -> Int {
        guard let position = entries.firstIndex(where: { $0.file == file }) else { throw .missing(file) }
        return position
    }

    /// Performs an operation immediately and durably.
    mutating func perform(_ operation: Storage.Operation) throws(Storage.Failure) {
        switch operation {
        case .create(let file, let byteCount):
            entries.removeAll { $0.file == file }
            entries.append(Entry(file: file, bytes: [UInt8](repeating: 0, count: Int(byteCount))))
        case .write(let file, at: let offset, let new):
            let position = try position(of: file)
            let end = Int(offset) + new.count
            let missing = end - entries[position].bytes.count
            if missing > 0 { entries[position].bytes += [UInt8](repeating: 0, count: missing) }
            entries[position].bytes.replaceSubrange(Int(offset)..<end, with: new)
        case .rename(let file, to: let other):
            let bytes = entries[try position(of: file)].bytes
            entries.removeAll { $0.file == file || $0.file == other }
            entries.append(Entry(file: other, bytes: bytes))
        case .delete(let file): entries.removeAll { $0.file == file }
        case .sync, .syncDirectory: break
        }
    }

    /// Applies a repair plan.
    mutating func apply(_ plan: Storage.RepairPlan) throws(Storage.Failure) {
        for step in plan.steps {
            switch step {
            case .moveAside(let file, _): entries.removeAll { $0.file == file }
            case .cut(let file, at: let offset, byteCount: let count):
                try perform(.write(file, at: offset, [UInt8](repeating: 0, count: Int(count))))
            case .writeHeader(let file, let header): try perform(.write(file, at: 0, header.bytes(for: file)))
            }
        }
    }
}

// MARK: - Conversion to and from libFuzzer inputs

extension MemoryDirectory {
    /// The maximum number of files in one input.
    private static let fileLimit = 16

    /// Interprets arbitrary bytes as files, each with a kind (1 byte), a number (1 byte), a length (2 bytes) and
    /// content.
    ///
    /// The first byte selects whether checksums are repaired; without that, few mutations would get past them.
    public init(input: [UInt8]) {
        guard let first = input.first else { return }
        var position = 1
        while position + 4 <= input.count, entries.count < Self.fileLimit {
            let number = UInt64(input[position + 1])
            let file: Storage.File =
                switch input[position] % 3 {
                case 0: .segment(number)
                case 1: .image(number)
                default: .newImage(number)
                }
            let wanted = Int(input[position + 2]) | Int(input[position + 3]) << 8
            position += 4
            let end = min(position + wanted, input.count)
            if !entries.contains(where: { $0.file == file }) {
                entries.append(Entry(file: file, bytes: Array(input[position..<end])))
            }
            position = end
        }
        if first & 1 == 1 { for place in entries.indices { entries[place].repairChecksums() } }
    }

    /// The directory encoded as a fuzzer input that leaves checksums unchanged.
    public var input: [UInt8] {
        var bytes: [UInt8] = [0]
        for entry in entries {
            let kind: UInt8 =
                switch entry.file {
                // A log ignores files that were moved aside, so encode them as their original kind.
                case .segment, .newSegment, .damagedSegment: 0
                case .image, .damagedImage: 1
                case .newImage, .closed: 2
                }
            bytes += [kind, UInt8(truncatingIfNeeded: entry.file.number)]
            bytes += [UInt8(truncatingIfNeeded: entry.bytes.count), UInt8(truncatingIfNeeded: entry.bytes.count >> 8)]
            bytes += entry.bytes
        }
        return bytes
    }
}

extension MemoryDirectory.Entry {
    /// Recomputes the checksums of the header and of every frame whose length is still plausible.
    public mutating func repairChecksums() {
        guard bytes.count >= 36 else { return }
        put(Checksum.crc32c(bytes, count: 32), at: 32)
        // The seed of a frame's checksum, as in Storage.FrameHeader.
        let number = file.number
        let seed = UInt32(truncatingIfNeeded: number) ^ UInt32(truncatingIfNeeded: number >> 32) &* 0x9e37_79b1
        if bytes.count >= 48, bytes[36..<48].contains(where: { $0 != 0 }) {
            put(Checksum.crc32c(bytes, from: 36, count: 8, seed: seed), at: 44)
        }
        var position = 64
        while position + 24 <= bytes.count {
            let length = Int(bytes[position + 4]) | Int(bytes[position + 5]) << 8 | Int(bytes[position + 6]) << 16
            let isFrame = bytes[position..<position + 24].contains { $0 != 0 }
            guard isFrame, bytes[position + 7] == 0, position + 24 + length <= bytes.count else {
                position += 64 - position % 64
                continue
            }
            put(Checksum.crc32c(bytes, from: position + 24, count: length), at: position + 20)
            put(Checksum.crc32c(bytes, from: position + 4, count: 20, seed: seed), at: position)
            position += 24 + (length + 7) & ~7
        }
    }

    private mutating func put(_ value: UInt32, at position: Int) {
        for byte in 0..<4 { bytes[position + byte] = UInt8(truncatingIfNeeded: value >> UInt32(8 * byte)) }
    }
}
