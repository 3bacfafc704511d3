/// The runtime's description of a type.
///
/// What is read for each value is inlinable, because it takes fewer instructions than a call.
///
/// Source: the stable ABI of Swift, `docs/ABI/TypeMetadata.rst`, `include/swift/ABI/ValueWitness.def` and
/// `include/swift/RemoteInspection/Records.h`.
@safe
@usableFromInline
package struct TypeMetadata {
    @usableFromInline
    package enum Kind: Int {
        case structure = 0x200
        case enumeration = 0x201
        case optional = 0x202
        case builtin = 0x300
        case tuple = 0x301
    }

    @usableFromInline let address: UnsafeRawPointer

    @inlinable static var word: Int { MemoryLayout<Int>.size }

    @inlinable
    package init(_ type: Any.Type) { unsafe address = unsafeBitCast(type, to: UnsafeRawPointer.self) }

    /// `nil` for a class, a function, an existential and other types whose values do not contain their state.
    @usableFromInline package var kind: Kind? { Kind(rawValue: unsafe address.load(as: Int.self)) }

    /// The size of a value in bytes, which follows the eight witnesses that every type has.
    @inlinable package var size: Int { unsafe witnesses.load(fromByteOffset: 8 * Self.word, as: Int.self) }

    /// The distance between the elements of an array, which follows the size.
    @inlinable package var stride: Int { unsafe witnesses.load(fromByteOffset: 9 * Self.word, as: Int.self) }

    @inlinable var witnesses: UnsafeRawPointer { unsafe (address - Self.word).load(as: UnsafeRawPointer.self) }

    /// What all specialisations of a structure or an enumeration share.
    private var descriptor: UnsafeRawPointer {
        unsafe address.load(fromByteOffset: Self.word, as: UnsafeRawPointer.self)
    }

    /// Follows a relative pointer.
    private static func target(of pointer: UnsafeRawPointer) -> UnsafeRawPointer? {
        let offset = unsafe pointer.load(as: Int32.self)
        return unsafe offset == 0 ? nil : pointer + Int(offset)
    }

    // MARK: - Collections

    /// The number of values that a `Set` or a `Dictionary`, whose order differs between processes, encodes for each
    /// element; `nil` for any other type.
    package var unorderedEntryWidth: Int? {
        guard kind == .structure else { return nil }
        if unsafe descriptor == TypeMetadata(Set<Int>.self).descriptor { return 1 }
        return unsafe descriptor == TypeMetadata([Int: Int].self).descriptor ? 2 : nil
    }

    /// Returns the elements of an array of this type, which must outlive their use.
    ///
    /// An array refers to an object with a header of two words, its count and capacity, and then its elements.
    /// Asking the array itself would look up generic metadata several times.
    @inlinable
    package func elements(ofArrayAt array: UnsafeRawPointer) -> (start: UnsafeRawPointer, count: Int) {
        let storage: UnsafeRawPointer = unsafe array.load(as: UnsafeRawPointer.self)
        let alignmentMask: Int = Int(unsafe witnesses.load(fromByteOffset: 10 * Self.word, as: UInt32.self) & 0xff)
        let start: Int = (4 * Self.word + alignmentMask) & ~alignmentMask
        return unsafe (storage + start, Self.count(ofArrayAt: array))
    }

    @inlinable
    package static func count(ofArrayAt array: UnsafeRawPointer) -> Int {
        unsafe array.load(as: UnsafeRawPointer.self).load(fromByteOffset: 2 * word, as: Int.self)
    }

    // MARK: - Enumerations

    /// The record of the case with a tag; `nil` if the module is compiled without reflection metadata.
    private func record(_ tag: Int) -> UnsafeRawPointer? {
        unsafe Self.target(of: descriptor + 16).map { unsafe $0 + 16 + 12 * tag }
    }

    private var payloadCaseCount: Int { Int(unsafe descriptor.load(fromByteOffset: 20, as: UInt32.self) & 0xff_ffff) }

    /// The names of the cases in the order of their tags, first of those with payloads; `nil` without the metadata.
    package var caseNames: [StaticString]? {
        var names: [StaticString] = []
        for tag in 0..<payloadCaseCount + Int(unsafe descriptor.load(fromByteOffset: 24, as: UInt32.self)) {
            guard let record = unsafe record(tag), let name = unsafe Self.target(of: record + 8) else { return nil }
            var length = 0
            while unsafe name.load(fromByteOffset: length, as: UInt8.self) != 0 { length += 1 }
            // The frozen layout of `StaticString`, which has no initialiser for a constant in the executable.
            names.append(unsafe unsafeBitCast((UInt(bitPattern: name), length, UInt8(0)), to: StaticString.self))
        }
        return names
    }

    /// The types of the payloads by tag; `nil` for one that is indirect or unknown.
    package var payloadTypes: [Any.Type?] {
        (0..<payloadCaseCount).map { tag in
            guard let record = unsafe record(tag), unsafe record.load(as: UInt32.self) & 1 == 0,
                let name = unsafe Self.target(of: record + 4)?.assumingMemoryBound(to: UInt8.self)
            else { return nil }
            // A control character starts a relative or an absolute pointer, which may contain zeros.
            var length = 0
            while case let byte = unsafe name[length], byte != 0 {
                length += 1 + (byte < 0x18 ? 4 : byte < 0x20 ? Self.word : 0)
            }
            return unsafe _getTypeByMangledNameInContext(
                name, UInt(length), genericContext: descriptor, genericArguments: address + 2 * Self.word)
        }
    }

    /// The tag of a value's case; for an optional, 0 means that it has a value.
    @inlinable
    package func tag(at value: UnsafeRawPointer) -> Int {
        typealias GetEnumTag = @convention(c) (UnsafeRawPointer, UnsafeRawPointer) -> UInt32
        return Int(unsafe witnesses.load(fromByteOffset: 10 * Self.word + 8, as: GetEnumTag.self)(value, address))
    }

    /// Lends the payload of a value that has one.
    @inlinable
    package func withPayload<Result>(at value: UnsafeRawPointer, _ body: (UnsafeRawPointer) -> Result) -> Result {
        // The only payload of an optional is stored unchanged at its start.
        if kind == .optional { return unsafe body(value) }
        typealias ProjectEnumData = @convention(c) (UnsafeMutableRawPointer, UnsafeRawPointer) -> Void
        let project = unsafe witnesses.load(fromByteOffset: 11 * Self.word + 8, as: ProjectEnumData.self)
        // Projecting clears the tag in spare bits, so it is done to a bitwise copy, which owns nothing.
        return unsafe withUnsafeTemporaryAllocation(byteCount: max(size, 1), alignment: 16) { copy in
            guard let payload = copy.baseAddress else {
                fatalError("an allocation of at least one byte has an address")
            }
            unsafe payload.copyMemory(from: value, byteCount: size)
            unsafe project(payload, address)
            return unsafe body(payload)
        }
    }
}
