import CTracer

/// A value that can be passed to a system call.
protocol Argument {
    func withWord(_ body: (Int) -> Int) -> Int
}

extension Int: Argument {
    func withWord(_ body: (Int) -> Int) -> Int { body(self) }
}

extension String: Argument {
    func withWord(_ body: (Int) -> Int) -> Int { unsafe withCString { body(Int(bitPattern: $0)) } }
}

/// The kernel may only read an array.
extension Array: Argument where Element: FixedWidthInteger {
    func withWord(_ body: (Int) -> Int) -> Int { unsafe withUnsafeBytes { body(Int(bitPattern: $0.baseAddress)) } }
}

/// An `iovec`, which needs no allocation.
struct MemoryRange: Argument {
    static let byteCount: Int = 16

    let address: Int
    let count: Int

    func withWord(_ body: (Int) -> Int) -> Int { unsafe withUnsafePointer(to: self) { body(Int(bitPattern: $0)) } }
}

/// Makes a system call, and returns its result or an ``Errno``.
@discardableResult
func system(
    _ call: SystemCall, _ a: some Argument = 0, _ b: some Argument = 0, _ c: some Argument = 0,
    _ d: some Argument = 0, _ e: some Argument = 0, _ f: Int = 0
) -> Int {
    a.withWord { a in
        b.withWord { b in
            c.withWord { c in d.withWord { d in e.withWord { e in mesh_system_call(call.rawValue, a, b, c, d, e, f) } }
            }
        }
    }
}

/// Memory with a fixed address, into which the kernel can write.
@safe
final class Buffer: Argument {
    let count: Int
    private let start: UnsafeMutableRawPointer
    private let isOwned: Bool

    /// Allocates memory without initialising it.
    init(count: Int) {
        self.count = count
        unsafe start = .allocate(byteCount: max(count, 1), alignment: 16)
        isOwned = true
    }

    /// Refers to memory that is mapped for the life of the process.
    init(mapped address: Int, count: Int) {
        self.count = count
        unsafe start = UnsafeMutableRawPointer(bitPattern: address).unsafelyUnwrapped
        isOwned = false
    }

    convenience init(_ bytes: [UInt8]) {
        self.init(count: bytes.count)
        write(bytes, at: 0)
    }

    deinit { if isOwned { unsafe start.deallocate() } }

    var address: Int { unsafe Int(bitPattern: start) }

    func withWord(_ body: (Int) -> Int) -> Int { withExtendedLifetime(self) { body(address) } }

    /// The 64-bit word with this index.
    subscript(word: Int) -> Int {
        get {
            check(word * 8, 8)
            return unsafe start.load(fromByteOffset: word * 8, as: Int.self)
        }
        set {
            check(word * 8, 8)
            unsafe start.storeBytes(of: newValue, toByteOffset: word * 8, as: Int.self)
        }
    }

    /// The first bytes; none for a negative length, such as the result of a failed call.
    func prefix(_ length: Int) -> [UInt8] {
        check(0, max(length, 0))
        return unsafe Array(UnsafeRawBufferPointer(start: start, count: max(length, 0)))
    }

    func write(_ bytes: [UInt8], at offset: Int) {
        check(offset, bytes.count)
        unsafe UnsafeMutableRawBufferPointer(start: start + offset, count: bytes.count).copyBytes(from: bytes)
    }

    private func check(_ offset: Int, _ length: Int) {
        if offset < 0 || offset + length > count { fatalError("an access outside a buffer") }
    }
}

extension Array where Element: BitwiseCopyable {
    /// Lets a call change the elements.
    mutating func updating(_ call: (_ address: Int) -> Int) -> Int {
        unsafe withUnsafeMutableBytes { call(Int(bitPattern: $0.baseAddress)) }
    }
}

/// The fields of the kernel's structures, which are little-endian.
extension [UInt8] {
    init(words: [Int]) { self = unsafe words.withUnsafeBytes { unsafe Array($0) } }

    init(_ value: Int, size: Int) { self = (0..<size).map { UInt8(truncatingIfNeeded: value >> ($0 * 8)) } }

    /// Takes the bytes that a call writes at an address, and whose number it returns.
    init(capacity: Int, reading call: (_ address: Int) -> Int) {
        unsafe self.init(unsafeUninitializedCapacity: capacity) { memory, count in
            count = Swift.min(Swift.max(call(Int(bitPattern: memory.baseAddress)), 0), capacity)
        }
    }

    init(zeros count: Int) { self.init(repeating: 0, count: count) }

    /// Reads an unsigned field, of which missing bytes are zero.
    func field(at offset: Int, size: Int = 8) -> Int {
        var value = 0
        for index in 0..<size where offset + index < count { value |= Int(self[offset + index]) &<< (index * 8) }
        return value
    }

    mutating func setField(at offset: Int, size: Int = 8, to value: Int) {
        for index in 0..<size { self[offset + index] = UInt8(truncatingIfNeeded: value >> (index * 8)) }
    }

    var text: String { String(decoding: self, as: UTF8.self) }
}

extension Int {
    /// Returns the result of a call, and the word that it writes at an address.
    static func reading(_ call: (_ address: Int) -> Int) -> (result: Int, word: Int) {
        var word = 0
        let result = unsafe withUnsafeMutablePointer(to: &word) { call(Int(bitPattern: $0)) }
        return (result, word)
    }

    /// The value as a C `int`, whose register may have any upper half.
    var int32: Int { Int(Int32(truncatingIfNeeded: self)) }
}
