import MeshCore

/// Appends literal text, optionally followed by a value, without intermediate arrays.
extension [UInt8] {
    mutating func add(_ text: StaticString) { text.withUTF8Buffer { unsafe append(contentsOf: $0) } }

    mutating func add(_ text: StaticString, _ number: UInt64) {
        add(text)
        unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 20) { digits in
            var (start, rest) = (20, number)
            repeat {
                start -= 1
                unsafe digits[start] = 48 + UInt8(rest % 10)
                rest /= 10
            } while rest > 0
            unsafe append(contentsOf: UnsafeBufferPointer(rebasing: digits[start..<20]))
        }
    }

    /// Appends a string as it is.
    mutating func add(_ text: StaticString, _ raw: String) {
        add(text)
        var raw = raw
        raw.withUTF8 { unsafe append(contentsOf: $0) }
    }

    mutating func add(_ text: StaticString, json: Bytes) {
        add(text)
        self += json.slice
    }

    mutating func add(_ text: StaticString, string: Bytes) {
        add(text)
        guard string.slice.allSatisfy({ $0 >= 0x20 && $0 < 0x7f && $0 != 34 && $0 != 92 }) else {
            return JSON.quote(String(decoding: string.slice, as: UTF8.self), .minimal, into: &self)
        }
        append(34)
        self += string.slice
        append(34)
    }
}
