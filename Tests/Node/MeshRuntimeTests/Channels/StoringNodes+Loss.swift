import Foundation
import MeshCore
import MeshRuntime

/// Losing a node's files, or setting them back.
extension StoringNodes {
    /// Stops a node and removes some of its files, or with `""` all of them.
    func wipe(_ index: Int, _ paths: [String] = [""]) async throws {
        await stop(index)
        for name in paths { try FileManager.default.removeItem(atPath: path(index, name)) }
    }

    /// Restarts a node, and keeps a copy of some of its files, or of all, that the returned function puts back.
    func snapshot(_ index: Int, of paths: [String] = [""]) async throws -> () async throws -> Void {
        let originals = paths.map { URL(fileURLWithPath: path(index, $0)).path }
        await stop(index)
        for original in originals { try FileManager.default.copyItem(atPath: original, toPath: original + ".copy") }
        try await start(index)
        return { [self] in
            try await wipe(index, paths)
            for original in originals { try FileManager.default.moveItem(atPath: original + ".copy", toPath: original) }
            try await start(index)
        }
    }
}
