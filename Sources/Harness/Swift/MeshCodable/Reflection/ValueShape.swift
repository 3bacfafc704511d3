import MeshCore
import RuntimeMetadata
@_spi(Reflection) import Swift

/// Where the values of a type keep their contents, read once from the runtime's metadata.
///
/// It yields a key that two values share only if all their stored fields are the same, whatever `Codable` and `==`
/// make of them.
final class ValueShape {
    /// The contents of a value.
    struct Key {
        var writer = WireWriter()
        /// Whether the value has a set or a dictionary, whose order differs between equal values.
        var isUnordered = false
    }

    private enum Part {
        case word
        case bits(size: Int)
        case bytes
        case string
        case collection(any ShapedCollection.Type, element: ValueShape)
        /// An enumeration, with the payload of each case that has one.
        case cases(TypeMetadata, payloads: [ValueShape])
        /// A reference, a function, a pointer, an existential or a recursive type.
        case opaque
    }

    private var parts: [(offset: Int, part: Part)] = []

    /// - Parameters:
    ///   - type: `nil` for an unknown type.
    ///   - outer: The types that contain this one.
    init(_ type: Any.Type?, within outer: [Any.Type] = []) { add(type, at: 0, within: outer) }

    private func add(_ type: Any.Type?, at offset: Int, within outer: [Any.Type]) {
        func append(_ part: Part) { parts.append((offset, part)) }
        // Deeper than messages are nested; a generic type can contain ever larger specialisations of itself.
        let depthLimit = 16
        guard let type, outer.count < depthLimit, !outer.contains(where: { $0 == type }) else { return append(.opaque) }
        let (metadata, outer) = (TypeMetadata(type), outer + [type])
        if type == Bytes.self { return append(.bytes) }
        if type == String.self { return append(.string) }
        if Self.numbers.contains(where: { $0 == type }) {
            return append(metadata.size == 8 ? .word : .bits(size: metadata.size))
        }
        if let collection = type as? any ShapedCollection.Type {
            return append(.collection(collection, element: ValueShape(collection.elementType, within: outer)))
        }
        // The metadata of a type from C omits its unions and bit fields.
        guard !String(reflecting: type).hasPrefix("__C.") else { return append(.opaque) }
        switch metadata.kind {
        case .structure, .tuple:
            var fields: [(type: Any.Type, offset: Int)] = []
            unsafe _forEachField(of: type) { _, offset, type, _ in
                fields.append((type, offset))
                return true
            }
            // A module can be compiled without the metadata of its fields.
            if fields.isEmpty, metadata.size > 0 { append(.opaque) }
            for field in fields { add(field.type, at: offset + field.offset, within: outer) }
        case .enumeration, .optional:
            append(.cases(metadata, payloads: metadata.payloadTypes.map { ValueShape($0, within: outer) }))
        case .builtin, nil: append(.opaque)
        }
    }

    private static var numbers: [Any.Type] {
        [
            Bool.self, Int.self, Int8.self, Int16.self, Int32.self, Int64.self, Int128.self, UInt.self, UInt8.self,
            UInt16.self, UInt32.self, UInt64.self, UInt128.self, Float.self, Double.self,
        ]
    }

    /// Returns the key of a value of this shape's type; `nil` if a part of the value cannot be seen.
    func key<Value>(of value: Value) -> Key? {
        var key = Key()
        return unsafe withUnsafePointer(to: value) { unsafe write($0, into: &key) } ? key : nil
    }

    fileprivate func write(_ value: UnsafeRawPointer, into key: inout Key) -> Bool {
        for (offset, part) in parts {
            let field = unsafe value + offset
            switch part {
            case .word: key.writer.number(unsafe field.loadUnaligned(as: UInt64.self))
            case .bits(let size):
                for index in 0..<size { key.writer.byte(unsafe field.load(fromByteOffset: index, as: UInt8.self)) }
            case .bytes: key.writer.bytes(unsafe field.load(as: Bytes.self))
            case .string: key.writer.bytes(Bytes(unsafe field.load(as: String.self)))
            case .collection(let type, let element):
                guard unsafe type.write(field, element: element, into: &key) else { return false }
            case .cases(let metadata, let payloads):
                let tag = unsafe metadata.tag(at: field)
                key.writer.number(tag)
                guard tag < payloads.count else { continue }
                guard unsafe metadata.withPayload(at: field, { unsafe payloads[tag].write($0, into: &key) }) else {
                    return false
                }
            case .opaque: return false
            }
        }
        return true
    }
}

/// A collection of the standard library, whose stored field is a reference to its elements.
private protocol ShapedCollection {
    static var elementType: Any.Type { get }
    static func write(_ value: UnsafeRawPointer, element: ValueShape, into key: inout ValueShape.Key) -> Bool
}

extension ShapedCollection where Self: Collection {
    static var elementType: Any.Type { Element.self }

    static func write(_ value: UnsafeRawPointer, element: ValueShape, into key: inout ValueShape.Key) -> Bool {
        key.isUnordered = true
        return unsafe withUnsafePointer(to: Array(value.load(as: Self.self))) {
            unsafe [Element].write($0, element: element, into: &key)
        }
    }
}

extension Set: ShapedCollection {}
extension Dictionary: ShapedCollection {}

extension Array: ShapedCollection {
    fileprivate static func write(_ value: UnsafeRawPointer, element: ValueShape, into key: inout ValueShape.Key)
        -> Bool
    {
        unsafe value.load(as: Self.self).withUnsafeBufferPointer { elements in
            key.writer.number(elements.count)
            guard let first = elements.baseAddress else { return true }
            for index in 0..<elements.count where unsafe !element.write(first + index, into: &key) { return false }
            return true
        }
    }
}
