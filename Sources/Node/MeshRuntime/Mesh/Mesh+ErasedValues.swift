import MeshBFT
package import MeshCore

extension Mesh.LogEntry {
    /// `nil` unless the entry is for the store.
    package var operation: KeyValueStore.Operation? {
        guard case .command(let command) = payload else { return nil }
        var reader: WireReader = WireReader(command)
        let request: KeyValueStore.Request? = try? KeyValueStore.Request(from: &reader)
        return reader.remaining == 0 ? request?.operation : nil
    }
}

extension Mesh {
    /// Returns for each entry whether it has a value that the store has since replaced or deleted.
    package func haveErasedValues(_ entries: [LogEntry]) async throws(MeshError) -> [Bool] {
        let operations: [KeyValueStore.Operation?] = entries.map(\.operation)
        let test: @Sendable (KeyValueStore?) -> [Bool] = { store in
            operations.map { operation in
                switch operation {
                case .put(let key, let value)?: store?.value(of: key) != value
                case .compareAndSwap(let key, let expected, let value)?:
                    expected != nil || store?.value(of: key) != value
                case _: false
                }
            }
        }
        guard let host = configuration.bftHost else { return try await inspect { test($0.node.store) } }
        return try await host.service.inspect { test($0.ledger.store) }
    }
}
