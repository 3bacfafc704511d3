package import MeshCore

// Which writes a nearly full disk refuses.

extension KeyValueStore.Operation {
    /// The size of the new data; `nil` for a read or a deletion.
    package var newByteCount: Int? {
        switch self {
        case .put(let key, let value): key.count + value.count
        case .compareAndSwap(let key, let expected, let value): key.count + (expected?.count ?? 0) + value.count
        case .get, .delete, .openSession, .closeSession: nil
        }
    }
}

extension Channel.Edit {
    fileprivate var isDeletion: Bool {
        switch self {
        case .write(let value): value == nil
        case .reset, .remove, .erase, .drop, .clear: true
        case .add, .insert, .append, .type, .place: false
        case .at(_, let edit): edit.isDeletion
        }
    }
}

extension [Channel.EditRequest] {
    /// The size of the new data; `nil` if the edits only delete.
    package var newByteCount: Int? {
        guard !allSatisfy({ $0.edit.isDeletion }) else { return nil }
        var writer: WireWriter = WireWriter.counting()
        for request in self { request.encode(into: &writer) }
        return writer.count
    }
}
