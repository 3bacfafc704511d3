import MeshCore
import RuntimeMetadata
@_spi(Reflection) import Swift
import Synchronization

/// The stored fields of a type, with those of nested structures and tuples flattened, read from the runtime's metadata.
///
/// Unlike `Mirror`, it cannot be customised to hide a field, and it is computed once per type.
struct TypeLayout: Sendable {
    struct Field: Sendable {
        var offset: Int
        var kind: Kind
        /// The names of the fields that lead to this one, such as `.raft.log`.
        var path: String
    }

    enum Kind: Sendable {
        /// A number or a Boolean of this many bytes, at most eight.
        case scalar(size: Int)
        case node
        case optional(Any.Type, wrapped: Any.Type)
        case enumeration(Any.Type)
        case array(element: Any.Type)
        /// A type with its own encoding; if it starts with an array, it has no contents while that is empty.
        case container(any CanonicalContainer.Type, startsWithArray: Bool)
        /// A reference, a function or a pointer, whose value does not describe its state.
        case opaque(Any.Type)
    }

    private(set) var fields: [Field] = []

    private static let cache = Mutex<[ObjectIdentifier: TypeLayout]>([:])

    static func of(_ type: Any.Type) -> TypeLayout {
        if let known = cache.withLock({ $0[ObjectIdentifier(type)] }) { return known }
        var layout = TypeLayout()
        layout.add(type, at: 0, path: "")
        cache.withLock { [layout] in $0[ObjectIdentifier(type)] = layout }
        return layout
    }

    private mutating func add(_ type: Any.Type, at offset: Int, path: String) {
        let metadata = TypeMetadata(type)
        func append(_ kind: Kind) { fields.append(Field(offset: offset, kind: kind, path: path)) }
        guard metadata.size > 0 else { return }
        if type == NodeID.self { return append(.node) }
        if let array = type as? any ArrayType.Type { return append(.array(element: array.element)) }
        if let container = type as? any CanonicalContainer.Type {
            return append(.container(container, startsWithArray: Self.startsWithArray(type)))
        }
        if let optional = type as? any OptionalType.Type { return append(.optional(type, wrapped: optional.wrapped)) }
        switch metadata.kind {
        case .structure, .tuple:
            var members: [(type: Any.Type, offset: Int, name: String)] = []
            unsafe _forEachField(of: type) { name, offset, type, _ in
                members.append((type, offset, unsafe String(cString: name)))
                return true
            }
            // A module can be compiled without the metadata of its fields.
            if members.isEmpty { append(.opaque(type)) }
            for member in members {
                let isHidden = member.name.hasPrefix("_") || member.name.hasPrefix(".")
                add(member.type, at: offset + member.offset, path: isHidden ? path : "\(path).\(member.name)")
            }
        case .enumeration: append(type is any CustomReflectable.Type ? .opaque(type) : .enumeration(type))
        case .builtin where Self.isNumeric(builtin: "\(type)"):
            for start in stride(from: 0, to: metadata.size, by: 8) {
                let kind = Kind.scalar(size: min(metadata.size - start, 8))
                fields.append(Field(offset: offset + start, kind: kind, path: path))
            }
        case .builtin, .optional, nil: append(.opaque(type))
        }
    }

    private static func startsWithArray(_ type: Any.Type) -> Bool {
        var isArray: Bool = false
        unsafe _forEachField(of: type) { _, offset, type, _ in
            isArray = offset == 0 && type is any ArrayType.Type
            return false
        }
        return isArray
    }

    /// Whether a type such as `Builtin.Int64` or `Builtin.Vec4xFPIEEE32` holds only numbers.
    private static func isNumeric(builtin name: String) -> Bool {
        let element = name.split { $0 == "." || $0 == "x" }.last ?? ""
        return element.hasPrefix("Int") || element.hasPrefix("FPIEEE") || element == "Word"
    }
}

private protocol OptionalType {
    static var wrapped: Any.Type { get }
}

extension Optional: OptionalType {
    fileprivate static var wrapped: Any.Type { Wrapped.self }
}

private protocol ArrayType {
    static var element: Any.Type { get }
}

extension Array: ArrayType {
    fileprivate static var element: Any.Type { Element.self }
}
