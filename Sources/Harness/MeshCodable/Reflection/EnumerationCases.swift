import MeshCore

/// The cases of an enumeration, read from the runtime's metadata, because `Mirror` needs a value of each.
///
/// Source: the stable ABI of Swift, `docs/ABI/TypeMetadata.rst` and `include/swift/RemoteInspection/Records.h`.
@safe
struct EnumerationCases<Value> {
    private let metadata: UnsafeRawPointer
    /// The field descriptor, which lists the cases in the order of their tags.
    private let fields: UnsafeRawPointer

    private static var word: Int { MemoryLayout<Int>.size }

    /// Returns `nil` if the type is not an enumeration.
    init?() {
        unsafe metadata = unsafeBitCast(Value.self as Any.Type, to: UnsafeRawPointer.self)
        guard unsafe metadata.load(as: Int.self) == 0x201 else { return nil }
        let descriptor = unsafe metadata.load(fromByteOffset: Self.word, as: UnsafeRawPointer.self)
        unsafe fields = Self.target(of: descriptor + 16)
    }

    private var count: Int { Int(unsafe fields.load(fromByteOffset: 12, as: UInt32.self)) }

    /// The names, first of the cases with values and then of the others.
    var names: [StaticString] {
        (0..<count).map { index in
            let name = unsafe Self.target(of: fields + 16 + 12 * index + 8)
            var length = 0
            while unsafe name.load(fromByteOffset: length, as: UInt8.self) != 0 { length += 1 }
            // The frozen layout of `StaticString`, which has no initialiser for a constant in the executable.
            return unsafe unsafeBitCast((UInt(bitPattern: name), length, UInt8(0)), to: StaticString.self)
        }
    }

    /// The position of a value's case in ``names``.
    func index(of value: Value) -> Int {
        typealias GetEnumTag = @convention(c) (UnsafeRawPointer, UnsafeRawPointer) -> UInt32
        let witnesses = unsafe (metadata - Self.word).load(as: UnsafeRawPointer.self)
        let tag = unsafe witnesses.load(fromByteOffset: 10 * Self.word + 8, as: GetEnumTag.self)
        return unsafe withUnsafePointer(to: value) { Int(unsafe tag($0, metadata)) }
    }

    /// Follows a relative pointer.
    private static func target(of pointer: UnsafeRawPointer) -> UnsafeRawPointer {
        let offset = unsafe pointer.load(as: Int32.self)
        invariant(offset != 0, "an enumeration that uses MeshCodable is compiled with reflection metadata")
        return unsafe pointer + Int(offset)
    }
}
