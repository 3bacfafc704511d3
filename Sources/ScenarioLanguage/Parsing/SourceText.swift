import MeshCore

/// The contents of a source file, normalized to UTF-8 with line feeds.
struct SourceText {
    /// The normalized text.
    var bytes: [UInt8]

    /// The original encoding, or `nil` for UTF-8.
    var encoding: Encoding?

    /// An encoding other than UTF-8.
    enum Encoding: Equatable, Sendable {
        /// UTF-16, whose byte order is detected from a byte order mark or from the zero bytes of ASCII characters.
        case utf16

        /// The Windows variant of Latin-1 (Windows-1252).
        case latin1
    }

    /// Decodes the bytes of a file.
    ///
    /// Invalid UTF-8 without any valid multi-byte sequence is decoded as Latin-1, in which every byte is a character.
    ///
    /// - Complexity: O(size of the file); text that is UTF-8 with line feeds is not copied.
    init(_ file: [UInt8]) {
        bytes = file
        if let isBigEndian = SourceText.byteOrder(file) {
            bytes = SourceText.fromUTF16(file, isBigEndian: isBigEndian)
            encoding = .utf16
        } else if firstInvalidUTF8(in: file) != nil, SourceText.isLatin1(file) {
            bytes = SourceText.fromLatin1(file)
            encoding = .latin1
        }
        if bytes.starts(with: [0xef, 0xbb, 0xbf]) { bytes.removeFirst(3) }
        // Classic Mac OS ends lines with a lone carriage return.
        for index in bytes.indices where bytes[index] == 0x0d && (index + 1 == bytes.count || bytes[index + 1] != 0x0a)
        {
            bytes[index] = 0x0a
        }
    }

    /// Whether the file is big-endian UTF-16, or `nil` if it is not UTF-16.
    private static func byteOrder(_ file: [UInt8]) -> Bool? {
        guard file.count >= 4, file.count % 2 == 0 else { return nil }
        switch (file[0], file[1]) {
        case (0xfe, 0xff): return true
        case (0xff, 0xfe): return false
        // A file begins with a letter, a comment or an empty line.
        case (0, 1...0x7f) where file[2] == 0: return true
        case (1...0x7f, 0) where file[3] == 0: return false
        case _: return nil
        }
    }

    /// Whether the file is plausibly Latin-1: it has no multi-byte UTF-8 sequence and no byte below 0x09.
    private static func isLatin1(_ file: [UInt8]) -> Bool {
        for index in file.indices where file[index] < 0x09 || scalarLength(file, at: index) > 1 { return false }
        return true
    }

    private static func fromUTF16(_ file: [UInt8], isBigEndian: Bool) -> [UInt8] {
        var text: [UInt8] = []
        var high: UInt32 = 0
        for index in stride(from: 0, to: file.count, by: 2) {
            let (first, second) = (UInt32(file[index]), UInt32(file[index + 1]))
            let unit = isBigEndian ? first << 8 | second : second << 8 | first
            if unit & 0xfc00 == 0xd800 {
                high = unit
            } else if unit & 0xfc00 == 0xdc00, high != 0 {
                append(0x10000 + (high & 0x3ff) << 10 + unit & 0x3ff, to: &text)
                high = 0
            } else {
                append(unit, to: &text)
            }
        }
        return text
    }

    private static func fromLatin1(_ file: [UInt8]) -> [UInt8] {
        var text: [UInt8] = []
        for byte in file {
            append(byte & 0xe0 == 0x80 ? windows[Int(byte & 0x1f)] : UInt32(byte), to: &text)
        }
        return text
    }

    /// Appends a scalar as UTF-8; an unpaired surrogate becomes U+FFFD.
    private static func append(_ value: UInt32, to text: inout [UInt8]) {
        var scalar = ""
        scalar.unicodeScalars.append(Unicode.Scalar(value) ?? "\u{fffd}")
        text += Array(scalar.utf8)
    }

    /// The Windows-1252 characters for the bytes 0x80 to 0x9f.
    private static let windows: [UInt32] = [
        0x20ac, 0x81, 0x201a, 0x192, 0x201e, 0x2026, 0x2020, 0x2021, 0x2c6, 0x2030, 0x160, 0x2039, 0x152, 0x8d, 0x17d,
        0x8f, 0x90, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014, 0x2dc, 0x2122, 0x161, 0x203a, 0x153, 0x9d,
        0x17e, 0x178,
    ]
}
