import MeshCore

/// The index of a write-ahead log, which all connections share; see https://sqlite.org/walformat.html.
@safe struct LogIndex {
    /// The twelve words that describe the last commit.
    struct Header: Equatable {
        /// The version of the format, which has not changed since SQLite 3.7.0.
        static let version: UInt32 = 3_007_000

        fileprivate var words: [UInt32]

        var frameCount: Int { Int(words[4]) }
        var pageCount: Int { Int(words[5]) }
        /// The checksum of the last frame.
        var checksum: LogChecksum { LogChecksum(words[6], words[7], isBigEndian: bytes(of: 3)[1] != 0) }
        /// The bytes that distinguish the frames of the log from those before its last reset.
        var salt: [UInt8] { bytes(of: 8) + bytes(of: 9) }

        private func bytes(of index: Int) -> [UInt8] { unsafe withUnsafeBytes(of: words[index]) { unsafe Array($0) } }

        /// Describes an empty log with a new salt.
        mutating func reset() { (words[4], words[8], words[9]) = (0, .random(in: 0 ... .max), .random(in: 0 ... .max)) }

        mutating func commit(frameCount: Int, pageSize: Int, pageCount: Int, checksum: LogChecksum) {
            words[2] &+= 1
            // A flag that the index is initialized, the byte order of checksums, and the page size in 16 bits.
            let size: UInt16 = UInt16(pageSize & 0xff00 | pageSize >> 16)
            words[3] = unsafe unsafeBitCast((1 as UInt8, checksum.isBigEndian, size), to: UInt32.self)
            (words[4], words[5]) = (UInt32(frameCount), UInt32(pageCount))
            (words[6], words[7]) = (checksum.first, checksum.second)
        }

        fileprivate var ownChecksum: [UInt32] {
            var checksum: LogChecksum = LogChecksum(0, 0, isBigEndian: false)
            for index in stride(from: 0, to: 10, by: 2) { checksum.add(words[index], words[index + 1]) }
            return [checksum.first, checksum.second]
        }
    }

    static let writeLock: Range<Int32> = 0..<1
    static let checkpointLock: Range<Int32> = 1..<2
    /// The locks of the readers that use the log.
    private static let readLocks: Range<Int32> = 4..<8
    private static let regionSize: Int = 32_768
    /// A region has this many words for page numbers, and then twice as many slots of a hash table.
    private static let entryCount: Int = 4_096
    /// The words of the first region that hold two headers and the state of checkpoints instead.
    private static let reservedCount: Int = 34
    private static let backfillWord: Int = 24

    let database: OpenFile
    private let words: UnsafeMutablePointer<UInt32>

    init(of database: OpenFile) throws(PageFailure) {
        self.database = database
        unsafe words = try database.region(0, byteCount: Self.regionSize, creating: false)
            .assumingMemoryBound(to: UInt32.self)
    }

    /// `nil` while a writer changes the header, or after one has crashed meanwhile.
    var header: Header? {
        database.barrier()
        let first: Header = unsafe Header(words: Array(UnsafeBufferPointer(start: words, count: 12)))
        database.barrier()
        let second: Header = unsafe Header(words: Array(UnsafeBufferPointer(start: words + 12, count: 12)))
        let isValid: Bool = first.words[0] == Header.version && Array(first.words[10...]) == first.ownChecksum
        return first == second && isValid ? first : nil
    }

    /// The number of frames that checkpoints have copied into the database.
    var backfillCount: Int {
        database.barrier()
        return Int(unsafe words[Self.backfillWord])
    }

    /// Returns the region with a frame, and the frame's position among the page numbers there, from 1.
    private func place(of frame: Int, creating: Bool) throws(PageFailure) -> (
        numbers: UnsafeMutablePointer<UInt32>, slots: UnsafeMutablePointer<UInt16>, position: Int, capacity: Int
    ) {
        let (number, word) = (frame - 1 + Self.reservedCount).quotientAndRemainder(dividingBy: Self.entryCount)
        let region = unsafe try database.region(number, byteCount: Self.regionSize, creating: creating)
        let skipped: Int = number == 0 ? Self.reservedCount : 0
        return unsafe (
            region.assumingMemoryBound(to: UInt32.self) + skipped,
            (region + 4 * Self.entryCount).assumingMemoryBound(to: UInt16.self), word - skipped + 1,
            Self.entryCount - skipped
        )
    }

    /// Returns the page in a frame; those are numbered from 1.
    func page(in frame: Int) throws(PageFailure) -> UInt32 {
        let place = unsafe try place(of: frame, creating: false)
        return unsafe place.numbers[place.position - 1]
    }

    // MARK: - With the write lock

    /// Adds the frame after the last one that was added or committed.
    func add(_ page: UInt32, in frame: Int) throws(PageFailure) {
        let (numbers, slots, position, capacity) = unsafe try place(of: frame, creating: true)
        let slotCount: Int = 2 * Self.entryCount
        // What follows is from before a reset, or from a transaction that was not committed.
        if unsafe position == 1 || numbers[position - 1] != 0 {
            for slot in 0..<slotCount where unsafe slots[slot] >= position { unsafe slots[slot] = 0 }
            unsafe (numbers + position - 1).update(repeating: 0, count: capacity - position + 1)
        }
        let first: Int = Int(page &* 383)
        guard let slot = (first..<first + slotCount).first(where: { unsafe slots[$0 % slotCount] == 0 }) else {
            throw PageFailure("the index of the write-ahead log is damaged")
        }
        unsafe numbers[position - 1] = page
        unsafe slots[slot % slotCount] = UInt16(position)
    }

    /// Makes a commit visible.
    ///
    /// Readers compare the two copies, and read them in the opposite order.
    func publish(_ header: Header) {
        let new: [UInt32] = header.words[..<10] + header.ownChecksum
        for start in [12, 0] {
            database.barrier()
            unsafe (words + start).update(from: new, count: new.count)
        }
        database.barrier()
    }

    /// Lets the log begin again, if all of it is in the database and no reader uses it.
    func resetIfUnused(_ header: inout Header) {
        guard header.frameCount > 0, backfillCount == header.frameCount, database.lock(Self.readLocks) else { return }
        header.reset()
        publish(header)
        // The frames that are copied, the marks of the readers 1 to 4, and the frames that a checkpoint has attempted.
        for (word, value) in [(Self.backfillWord, 0), (26, 0), (27, .max), (28, .max), (29, UInt32.max), (32, 0)] {
            unsafe words[word] = value
        }
        database.unlock(Self.readLocks)
    }
}

/// The running checksum of a write-ahead log; see https://sqlite.org/fileformat2.html#checksum_algorithm.
struct LogChecksum {
    private(set) var first: UInt32
    private(set) var second: UInt32
    let isBigEndian: Bool

    init(_ first: UInt32, _ second: UInt32, isBigEndian: Bool) {
        (self.first, self.second, self.isBigEndian) = (first, second, isBigEndian)
    }

    mutating func add(_ even: UInt32, _ odd: UInt32) {
        first &+= even &+ second
        second &+= odd &+ first
    }

    mutating func add(_ bytes: [UInt8]) {
        invariant(bytes.count % 8 == 0, "the checksum takes pairs of words")
        let span: RawSpan = unsafe bytes.span.bytes
        for offset in stride(from: 0, to: bytes.count, by: 8) {
            let even: UInt32 = unsafe span.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt32.self)
            let odd: UInt32 = unsafe span.unsafeLoadUnaligned(fromByteOffset: offset + 4, as: UInt32.self)
            isBigEndian ? add(even.bigEndian, odd.bigEndian) : add(even.littleEndian, odd.littleEndian)
        }
    }

    var bytes: [UInt8] { first.bigEndianBytes + second.bigEndianBytes }
}
