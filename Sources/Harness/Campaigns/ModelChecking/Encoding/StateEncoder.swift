import MeshCore
import RuntimeMetadata

/// Encodes every stored field of any value, so that two values of a type are interchangeable if their encodings are
/// equal.
///
/// It needs no conformance, so a machine cannot forget a field. It refuses values whose state it cannot see.
struct StateEncoder {
    /// A field that the encoder cannot look into.
    struct OpaqueField: Error {
        var type: String
        var path: String
    }

    /// The new index of each node, if the encoding is to be that of the value with its nodes renamed.
    private(set) var renaming: [Int]?

    /// For each set and dictionary of the last value with several elements, their hashes in the order of iteration.
    private(set) var orders: [[Int]] = []

    private var bytes: [UInt8] = []
    /// The fields of all types so far, their paths, and the range of each type's fields.
    private var fields: [Field] = []
    private var paths: [String] = []
    private var layouts: [ObjectIdentifier: Range<Int>] = [:]
    /// The fields of each payload of the enumerations so far; `nil` for one that is indirect.
    private var payloads: [Range<Int>?] = []

    /// A field of a ``TypeLayout`` with what is known about it, so that encoding it needs no lookup and no retain.
    private struct Field {
        let offset: Int
        let kind: TypeLayout.Kind
        /// The fields of an array's element or an optional's value, or the payloads of an enumeration's cases, once
        /// they have been needed.
        var nested: Range<Int>?
    }

    /// Returns the encoding of a value, padded to whole words.
    mutating func words(of value: some Any, renaming: [Int]? = nil) throws(OpaqueField) -> [UInt32] {
        self.renaming = renaming
        bytes.removeAll(keepingCapacity: true)
        orders = []
        try encode(value)
        bytes.append(1)
        var words = [UInt32](repeating: 0, count: (bytes.count + 3) / 4)
        unsafe words.withUnsafeMutableBytes { unsafe $0.copyBytes(from: bytes) }
        return words
    }

    mutating func encode<Value>(_ value: Value) throws(OpaqueField) {
        try unsafe withUnsafePointer(to: value) { pointer throws(OpaqueField) in
            try unsafe encode(at: UnsafeRawPointer(pointer), layout(of: Value.self))
        }
    }

    /// Appends a number in LEB128.
    @inline(__always)
    mutating func append(number: UInt64) {
        var rest = number
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
    }

    mutating func append(bytes new: some Collection<UInt8>) {
        append(number: UInt64(new.count))
        bytes.append(contentsOf: new)
    }

    /// Encodes elements in their order or, if that has no meaning, in the order of their encodings.
    ///
    /// - Parameter isHashed: Whether they come from a set or a dictionary.
    mutating func encode<Element>(
        elements: [Element], isOrdered: Bool = true, isHashed: Bool = false
    ) throws(OpaqueField) {
        // Every array is one reference, so this needs no metadata of the element's containers.
        let storage: AnyObject = unsafe unsafeBitCast(elements, to: AnyObject.self)
        try unsafe withUnsafePointer(to: storage) { array throws(OpaqueField) in
            try unsafe encode(
                arrayAt: array, of: Element.self, layout(of: Element.self), isOrdered: isOrdered, isHashed: isHashed)
        }
    }

    private mutating func encode(
        arrayAt array: UnsafeRawPointer, of element: Any.Type, _ layout: Range<Int>, isOrdered: Bool,
        isHashed: Bool = false
    ) throws(OpaqueField) {
        let metadata: TypeMetadata = TypeMetadata(element)
        let (first, count) = unsafe metadata.elements(ofArrayAt: array)
        append(number: UInt64(count))
        guard count > 0 else { return }
        var parts: [[UInt8]] = []
        for index in 0..<count {
            let start: Int = bytes.count
            try unsafe encode(at: first + index * metadata.stride, layout)
            guard !isOrdered else { continue }
            parts.append(Array(bytes[start...]))
            bytes.removeSubrange(start...)
        }
        guard !isOrdered else { return }
        if isHashed, parts.count > 1 { orders.append(parts.map { $0.hashValue }) }
        for part in parts.sorted(by: { $0.lexicographicallyPrecedes($1) }) { bytes += part }
    }

    private mutating func layout(of type: Any.Type) -> Range<Int> {
        if let known = layouts[ObjectIdentifier(type)] { return known }
        let start: Int = fields.count
        for field in TypeLayout.of(type).fields {
            fields.append(Field(offset: field.offset, kind: field.kind))
            paths.append(field.path)
        }
        layouts[ObjectIdentifier(type)] = start..<fields.count
        return start..<fields.count
    }

    private mutating func layout(of type: Any.Type, nestedIn index: Int) -> Range<Int> {
        if let known = fields[index].nested { return known }
        let nested: Range<Int> = layout(of: type)
        fields[index].nested = nested
        return nested
    }

    private mutating func addPayloads(of type: Any.Type, nestedIn index: Int) -> Range<Int> {
        let start: Int = payloads.count
        for payload in TypeMetadata(type).payloadTypes { payloads.append(payload.map { layout(of: $0) }) }
        fields[index].nested = start..<payloads.count
        return start..<payloads.count
    }

    private mutating func encode(at value: UnsafeRawPointer, _ layout: Range<Int>) throws(OpaqueField) {
        for index in layout {
            do {
                try unsafe encodeField(index, at: value + fields[index].offset)
            } catch {
                throw OpaqueField(type: error.type, path: paths[index] + error.path)
            }
        }
    }

    @inline(__always)
    private mutating func encodeField(_ index: Int, at field: UnsafeRawPointer) throws(OpaqueField) {
        switch fields[index].kind {
        case .scalar(size: 8): append(number: unsafe field.loadUnaligned(as: UInt64.self))
        case .scalar(let size):
            for offset in 0..<size { bytes.append(unsafe field.load(fromByteOffset: offset, as: UInt8.self)) }
        case .node:
            let number = unsafe field.load(as: NodeID.self).rawValue
            guard let renaming, number >= 1, number <= renaming.count else { return append(number: number) }
            append(number: UInt64(renaming[Int(number) - 1] + 1))
        case .optional(let type, let wrapped):
            let isPresent = unsafe TypeMetadata(type).tag(at: field) == 0
            bytes.append(isPresent ? 1 : 0)
            // The only payload of an enumeration is stored unchanged at its start.
            if isPresent { try unsafe encode(at: field, layout(of: wrapped, nestedIn: index)) }
        case .enumeration(let type):
            let tag: Int = unsafe TypeMetadata(type).tag(at: field)
            append(number: UInt64(tag))
            let cases: Range<Int> = fields[index].nested ?? addPayloads(of: type, nestedIn: index)
            if tag < cases.count { try unsafe encodePayload(at: field, of: type, payloads[cases.lowerBound + tag]) }
        case .array(let element):
            guard unsafe TypeMetadata.count(ofArrayAt: field) > 0 else { return bytes.append(0) }
            // A list of nodes counts as a set when they are renamed; otherwise no list of peers would be symmetric.
            let isOrdered: Bool = renaming == nil || element != NodeID.self
            try unsafe encode(arrayAt: field, of: element, layout(of: element, nestedIn: index), isOrdered: isOrdered)
        case .container(let type, let startsWithArray):
            if startsWithArray, unsafe TypeMetadata.count(ofArrayAt: field) == 0 { return bytes.append(0) }
            try unsafe type.encode(at: field, into: &self)
        case .opaque(let type): throw OpaqueField(type: "\(type)", path: "")
        }
    }

    /// Encodes the payload of an enumeration's case; without a layout, it uses `Mirror`, which is much slower.
    @inline(never)
    private mutating func encodePayload(
        at field: UnsafeRawPointer, of type: Any.Type, _ layout: Range<Int>?
    ) throws(OpaqueField) {
        if let layout {
            return try unsafe TypeMetadata(type).withPayload(at: field) { payload in
                Result { () throws(OpaqueField) in try unsafe encode(at: payload, layout) }
            }.get()
        }
        func reflect<Value>(_: Value.Type) -> Mirror { Mirror(reflecting: unsafe field.load(as: Value.self)) }
        let mirror = _openExistential(type, do: reflect)
        guard mirror.displayStyle == .enum, let payload = mirror.children.first?.value else {
            throw OpaqueField(type: "\(type)", path: "")
        }
        try encode(payload)
    }
}
