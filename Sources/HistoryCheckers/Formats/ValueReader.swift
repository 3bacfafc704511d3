struct ValueReader {
    /// Whether the byte is whitespace, a control character or one of `,;"()[]{}`.
    static func endsWord(_ byte: UInt8) -> Bool {
        switch byte {
        case 0...0x20, 0x2c, 0x3b, 0x22, 0x28, 0x29, 0x5b, 0x5d, 0x7b, 0x7d: true
        case _: false
        }
    }
}
