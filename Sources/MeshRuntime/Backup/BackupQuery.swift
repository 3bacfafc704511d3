import MeshCore

enum BackupQuery {
    static func answer(_ query: Bytes, about mesh: Mesh, _ emit: BackupExchange.ItemSink) async throws {
        throw CancellationError()
    }
}
