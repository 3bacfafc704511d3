import MeshCore
import RuntimeMetadata

/// The cases of an enumeration, read from the runtime's metadata, because `Mirror` needs a value of each.
struct EnumerationCases<Value> {
    private let metadata = TypeMetadata(Value.self)

    /// Returns `nil` if the type is not an enumeration.
    init?() { guard metadata.kind == .enumeration else { return nil } }

    /// The names, first of the cases with values and then of the others.
    var names: [StaticString] {
        let names = metadata.caseNames
        invariant(names != nil, "an enumeration that uses MeshCodable is compiled with reflection metadata")
        return names ?? []
    }

    /// The position of a value's case in ``names``.
    func index(of value: Value) -> Int { unsafe withUnsafePointer(to: value) { unsafe metadata.tag(at: $0) } }
}
