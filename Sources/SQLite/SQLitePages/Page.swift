/// The few fields of a database's pages that Mesh reads; see https://sqlite.org/fileformat2.html.
enum Page {
    /// The offsets of fields in the first page.
    static let writeVersion: Int = 18
    static let schemaCookie: Int = 40

    /// The write version of a file in WAL mode, and one that SQLite refuses to write.
    static let versions: (writable: UInt8, readOnly: UInt8) = (2, 3)

    /// Returns the size of the database that its first page states; `nil` if an old SQLite has left it outdated.
    static func statedPageCount(in first: [UInt8]) -> Int? {
        first.word(at: 24) == first.word(at: 92) && first.word(at: 28) > 0 ? Int(first.word(at: 28)) : nil
    }

    /// Hashes a page without the two fields that differ among the members, with the round of xxHash.
    static func hash(_ page: [UInt8], number: UInt32) -> UInt64 {
        var page: [UInt8] = page
        if number == 1 {
            page[writeVersion] = 0
            page.setWord(0, at: schemaCookie)
        }
        func round(_ state: UInt64, _ word: UInt64) -> UInt64 {
            let sum: UInt64 = state &+ word &* 0xc2b2_ae3d_27d4_eb4f
            return (sum << 31 | sum >> 33) &* 0x9e37_79b1_85eb_ca87
        }
        let span: RawSpan = unsafe page.span.bytes
        var state: UInt64 = round(UInt64(page.count), UInt64(number))
        for offset in stride(from: 0, to: span.byteCount, by: 8) {
            state = round(state, unsafe span.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian)
        }
        // The hashes of a file are combined by exclusive or, so every bit must depend on all others.
        for _ in 0..<2 { state = round(state ^ state >> 32, 0) }
        return state ^ state >> 29
    }
}

extension UInt32 {
    var bigEndianBytes: [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: self >> $0) } }
}

extension [UInt8] {
    /// The big-endian number at an offset.
    func word(at offset: Int) -> UInt32 { self[offset..<offset + 4].reduce(0) { $0 << 8 | UInt32($1) } }

    mutating func setWord(_ value: UInt32, at offset: Int) {
        replaceSubrange(offset..<offset + 4, with: value.bigEndianBytes)
    }
}
