/// Values that a batch can lose without losing its mark.
///
/// The mark covers a value of a register or an element of a list by its hash. When a later edit has replaced the value,
/// the hash takes its place: a **hole**. The author's signature fits as before.
extension Channel.Batch {
    /// The size of a hash, and so of the shortest value that has one: 16 bytes.
    static var hashSize: Int { 16 }

    func isHole(_ number: UInt32) -> Bool { holes.position(of: number).isPresent }

    /// What stands for a value.
    static func hash(of value: Bytes) -> Bytes {
        var writer = WireWriter()
        writer.field(Channel.Mark(hashing: value.storage))
        return Bytes(writer.take())
    }
}

extension [Channel.Operation] {
    /// Whether there is a value that a hash can stand for.
    var hasHashableValues: Bool { contains { $0.change.hasHashableValues } }

    /// The same operations with other bytes for those values, which come in the order of their numbers.
    func replacingValues(from first: UInt32, _ replace: (Bytes, _ number: UInt32) -> Bytes) -> [Channel.Operation] {
        var number = first
        return map { operation in
            defer { number &+= UInt32(truncatingIfNeeded: operation.change.count) }
            guard operation.change.hasHashableValues else { return operation }
            return Channel.Operation(operation.stream, operation.change.replacingValues(from: number, replace))
        }
    }
}

extension Channel.Change {
    fileprivate var hasHashableValues: Bool {
        switch self {
        case .write(let value?, over: _): value.count >= Channel.Batch.hashSize
        case .place(let elements, under: _, isLeft: _): elements.contains { $0.count >= Channel.Batch.hashSize }
        case .at(_, let change): change.hasHashableValues
        case .pass, .write(nil, over: _), .add, .reset, .insert, .remove, .append, .type, .erase, .drop: false
        }
    }

    fileprivate func replacingValues(from first: UInt32, _ replace: (Bytes, UInt32) -> Bytes) -> Self {
        switch self {
        case .write(let value?, let old): return .write(replace(value, first), over: old)
        case .place(var elements, let parent, let isLeft):
            for place in elements.indices where elements[place].count >= Channel.Batch.hashSize {
                elements[place] = replace(elements[place], first &+ UInt32(place))
            }
            return .place(elements, under: parent, isLeft: isLeft)
        case .at(let key, let change): return .at(key, change.replacingValues(from: first, replace))
        case .pass, .write(nil, over: _), .add, .reset, .insert, .remove, .append, .type, .erase, .drop: return self
        }
    }
}
