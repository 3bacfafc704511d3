import Foundation
import MeshCore
import MeshRuntime
import Testing

extension StoringNodes {
    /// Starts nodes whose channels have short rounds, and joins the channel on all of them.
    ///
    /// - Parameter hasCheckpoints: Whether the first node is the checkpoint author.
    static func joined(
        _ count: Int, hasCheckpoints: Bool, delay: Interval = .seconds(3_600), timeout: Interval = .seconds(86_400)
    ) async throws -> StoringNodes {
        let nodes = try await StoringNodes(count) { settings in
            (settings.interval, settings.acknowledgementDelay) = (.milliseconds(50), .milliseconds(5))
            (settings.compactionDelay, settings.memberTimeout) = (delay, timeout)
            settings.checkpointAuthor = hasCheckpoints ? NodeID(1) : nil
        }
        for index in 0..<count { try await nodes[index].channel("c").join() }
        return nodes
    }

    /// Returns a value that compression leaves readable.
    static func secret() -> Bytes { Bytes((0..<32).map { _ in UInt8.random(in: 0 ... .max) }) }

    /// Returns the files in a node's folder that contain a value.
    func files(_ index: Int, containing value: Bytes) -> [String] {
        let all = FileManager.default.subpaths(atPath: path(index, "")) ?? []
        return all.filter { name in
            let content = FileManager.default.contents(atPath: path(index, name)) ?? Data()
            return content.range(of: Data(value.slice)) != nil
        }
    }
}
