package import MeshCore

/// A decimal number of any size, as JSON writes it.
package struct DecimalNumber {
    package private(set) var isNegative: Bool = false
    /// The ASCII digits without leading and trailing zeros; empty for zero.
    package private(set) var digits: [UInt8] = []
    /// The number of digits before the decimal point, which may be negative or exceed those stored.
    package private(set) var point: Int = 0

    /// Parses a number such as `-1.5e3`; fails for any other text.
    package init?(_ text: Bytes) {
        var rest = text.storage[...]
        let isNegative = rest.first == 0x2d
        if isNegative { rest.removeFirst() }
        let whole = Self.takeDigits(&rest)
        var fraction: [UInt8] = []
        if rest.first == 0x2e {
            rest.removeFirst()
            fraction = Self.takeDigits(&rest)
            if fraction.isEmpty { return nil }
        }
        var exponent = 0
        if rest.first == 0x65 || rest.first == 0x45 {
            rest.removeFirst()
            let sign = rest.first == 0x2d ? -1 : 1
            if rest.first == 0x2d || rest.first == 0x2b { rest.removeFirst() }
            let written = Self.takeDigits(&rest)
            guard (1...8).contains(written.count) else { return nil }
            exponent = sign * written.reduce(0) { $0 * 10 + Int($1 - 0x30) }
        }
        guard !whole.isEmpty, rest.isEmpty else { return nil }
        let all = whole + fraction
        guard let first = all.firstIndex(where: { $0 != 0x30 }), let last = all.lastIndex(where: { $0 != 0x30 }) else {
            return
        }
        self.isNegative = isNegative
        digits = Array(all[first...last])
        point = whole.count - first + exponent
    }

    private static func takeDigits(_ text: inout ArraySlice<UInt8>) -> [UInt8] {
        let digits = Array(text.prefix { $0 >= 0x30 && $0 <= 0x39 })
        text.removeFirst(digits.count)
        return digits
    }

    /// The text that all ways of writing this number share.
    var canonical: Bytes {
        guard !digits.isEmpty else { return "0" }
        var text: [UInt8] = isNegative ? [0x2d] : []
        if point > 100 || point < -100 {
            text += digits + Array("e\(point - digits.count)".utf8)
        } else if point >= digits.count {
            text += digits + [UInt8](repeating: 0x30, count: point - digits.count)
        } else if point > 0 {
            text += Array(digits[..<point]) + [0x2e] + Array(digits[point...])
        } else {
            text += [0x30, 0x2e] + [UInt8](repeating: 0x30, count: -point) + digits
        }
        return Bytes(text)
    }
}
