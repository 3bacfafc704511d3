import Glibc
import MeshBFT
import MeshCore

/// The directory of a node's votes and blocks, which also names its owner and the cluster's initial voters.
///
/// A voter that has forgotten its votes may contradict them, and peers cannot be trusted to say what they were. A node
/// therefore never starts without its log, except for the first time.
package enum BFTFolder {
    /// The name of the directory in a node's log folder.
    package static let name: String = "bft"

    /// Whether a log folder has been used with Byzantine consensus.
    static func exists(in folder: String) -> Bool { exists("\(folder)/\(name)") }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    /// Checks the directory in a locked log folder, and creates it at the node's first start.
    static func prepare(
        in folder: String, _ settings: Mesh.BFTSettings, _ storage: Storage.Settings,
        _ transport: TCPTransport.Configuration
    ) throws(MeshError) {
        guard IncarnationHistory.nodes(in: folder) == nil else {
            throw .configuration("\(folder): this node has run with Raft, and cannot change its consensus")
        }
        let problem: String?
        do { problem = try open("\(folder)/\(name)", settings, storage, transport) } catch { throw .storage(error) }
        if let problem { throw .configuration("\(folder): \(problem)") }
    }

    /// - Returns: Why the node must not start; `nil` if it may.
    private static func open(
        _ path: String, _ settings: Mesh.BFTSettings, _ storage: Storage.Settings,
        _ transport: TCPTransport.Configuration
    ) throws(FileError) -> String? {
        let founders = settings.founders.sorted { $0.id < $1.id }.map { "founder \($0)\n" }.joined()
        let expected = Array("owner \(transport.identity.publicKey)\n\(founders)".utf8)
        let marker = transport.firstStartMarker.flatMap { exists($0) ? $0 : nil }
        let loss =
            "this node has lost its votes, and could contradict them; create a node with a new key, and let the "
            + "others replace this one with \"mesh voters\""
        if let found = try WholeFile.read("\(path)/owner") {
            guard found == expected else {
                return "this log belongs to another key or to other initial voters; restore those in \(path)/owner"
            }
            guard try FolderInventory(of: path).hasLog else { return loss }
        } else {
            guard marker != nil || transport.presumesFirstStart || exists(path) && hasVotes(path) else { return loss }
            var log = try LogDriver<BFT.Stable>(opening: path, settings: ServiceLoop.logSettings(storage))
            try log.close()
            try WholeFile.replace("\(path)/owner", with: expected)
        }
        guard let marker else { return nil }
        guard unsafe unlink(marker) == 0 else { throw FileError(errno, at: marker) }
        try FileDirectory.syncName(of: marker)
        return nil
    }

    private static func hasVotes(_ path: String) -> Bool { (try? FolderInventory(of: path))?.hasLog == true }
}
