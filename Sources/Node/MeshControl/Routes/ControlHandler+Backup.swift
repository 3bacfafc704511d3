import MeshCore
import MeshRuntime

extension ControlHandler {
    /// `GET /backup` streams a backup file; `?timeout=` limits each wait for other nodes, in milliseconds.
    static let backupRoutes: [Route] = [
        Route("GET /backup", options: ["timeout="]) { handler, request in
            let milliseconds = try request.number("timeout", in: 1...3_600_000) ?? 10_000
            let backup = OnlineBackup(handler.mesh, timeout: .milliseconds(Int64(milliseconds)))
            handler.stream(contentType: "application/octet-stream") { output in
                _ = try await backup.write { try await output.write($0) }
            }
        }
    ]
}
