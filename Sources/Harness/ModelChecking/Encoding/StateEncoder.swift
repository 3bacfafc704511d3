import MeshCore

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
    private var layouts: [ObjectIdentifier: TypeLayout] = [:]
    /// For each enumeration, the tags that are known to have no payload.
    private var plainTags: [ObjectIdentifier: [UInt32]] = [:]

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
            try unsafe encode(arrayAt: array, of: Element.self, isOrdered: isOrdered, isHashed: isHashed)
        }
    }

    private mutating func encode(
        arrayAt array: UnsafeRawPointer, of element: Any.Type, isOrdered: Bool, isHashed: Bool = false
    ) throws(OpaqueField) {
        let metadata: TypeMetadata = TypeMetadata(element)
        let (first, count) = unsafe metadata.elements(ofArrayAt: array)
        append(number: UInt64(count))
        guard count > 0 else { return }
        let layout: TypeLayout = layout(of: element)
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

    private mutating func layout(of type: Any.Type) -> TypeLayout {
        if let known = layouts[ObjectIdentifier(type)] { return known }
        let layout = TypeLayout.of(type)
        layouts[ObjectIdentifier(type)] = layout
        return layout
    }

    private mutating func encode(at value: UnsafeRawPointer, _ layout: TypeLayout) throws(OpaqueField) {
        for index in 0..<layout.fields.count {
            do {
                try unsafe encode(at: value + layout.fields[index].offset, layout.fields[index].kind)
            } catch {
                throw OpaqueField(type: error.type, path: layout.fields[index].path + error.path)
            }
        }
    }

    private mutating func encode(at field: UnsafeRawPointer, _ kind: TypeLayout.Kind) throws(OpaqueField) {
        switch kind {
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
            if isPresent { try unsafe encode(at: field, layout(of: wrapped)) }
        case .enumeration(let type): try unsafe encodeCase(at: field, of: type)
        case .array(let element):
            // A list of nodes counts as a set when they are renamed; otherwise no list of peers would be symmetric.
            try unsafe encode(arrayAt: field, of: element, isOrdered: renaming == nil || element != NodeID.self)
        case .container(let type): try unsafe type.encode(at: field, into: &self)
        case .opaque(let type): throw OpaqueField(type: "\(type)", path: "")
        }
    }

    private mutating func encodeCase(at field: UnsafeRawPointer, of type: Any.Type) throws(OpaqueField) {
        let tag = unsafe TypeMetadata(type).tag(at: field)
        append(number: UInt64(tag))
        guard plainTags[ObjectIdentifier(type)]?.contains(tag) != true else { return }
        func reflect<Value>(_: Value.Type) -> Mirror { Mirror(reflecting: unsafe field.load(as: Value.self)) }
        let mirror = _openExistential(type, do: reflect)
        guard mirror.displayStyle == .enum else { throw OpaqueField(type: "\(type)", path: "") }
        guard let payload = mirror.children.first?.value else {
            return plainTags[ObjectIdentifier(type), default: []].append(tag)
        }
        // A payload that is declared as a protocol can have any type.
        append(number: UInt64(UInt(bitPattern: ObjectIdentifier(Swift.type(of: payload)))))
        try encode(payload)
    }
}
