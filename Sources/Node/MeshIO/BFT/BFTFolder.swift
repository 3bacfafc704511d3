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

    /// What to do with a node whose log is missing or damaged.
    package static let loss: String =
        "this node has lost its votes, and could contradict them; create a node with a new key, and let the "
        + "others replace this one with \"mesh voters\""

    /// Replaces the advice for a damaged log, which is that for Raft.
    package static func explaining(_ error: FileError) -> FileError {
        guard case .storage(let folder, let failure) = error, case .damaged = failure, !failure.isNewer else {
            return error
        }
        return .explained("\(folder): \(failure); unless `mesh wal repair \(folder)` succeeds, \(loss)")
    }

    /// Whether a log folder has been used with Byzantine consensus.
    package static func exists(in folder: String) -> Bool { exists("\(folder)/\(name)") }

    static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    /// Checks the directory in a locked log folder, and creates it at the node's first start.
    static func prepare(
        in folder: String, _ settings: Mesh.BFTSettings, _ storage: Storage.Settings, as own: PublicKey, isFirst: Bool
    ) throws(MeshError) {
        guard IncarnationHistory.nodes(in: folder) == nil else {
            throw .configuration("\(folder): this node has run with Raft, and cannot change its consensus")
        }
        let problem: String?
        do { problem = try open(in: folder, settings, storage, as: own, isFirst: isFirst) } catch {
            throw .storage(error)
        }
        if let problem { throw .configuration("\(folder): \(problem)") }
    }

    /// - Returns: Why the node must not start; `nil` if it may.
    private static func open(
        in folder: String, _ settings: Mesh.BFTSettings, _ storage: Storage.Settings, as own: PublicKey, isFirst: Bool
    ) throws(FileError) -> String? {
        let path = "\(folder)/\(name)"
        if let problem = try ownershipProblem(in: folder, own, settings) { return problem }
        if exists("\(path)/owner") {
            guard try hasRecords(path) else { return loss }
        } else {
            guard isFirst || (try? hasRecords(path)) == true else { return loss }
            var log = try LogDriver<BFT.Stable>(opening: path, settings: ServiceThread.logSettings(storage))
            try log.close()
            try claim(in: folder, own, settings)
        }
        return nil
    }

    /// Writes the file that names the owner of the directory.
    package static func claim(in folder: String, _ own: PublicKey, _ settings: Mesh.BFTSettings) throws(FileError) {
        try WholeFile.replace("\(folder)/\(name)/owner", with: ownership(own, settings))
    }

    /// Describes the conflict if the directory names another owner or other initial voters.
    package static func ownershipProblem(
        in folder: String, _ own: PublicKey, _ settings: Mesh.BFTSettings
    ) throws(FileError) -> String? {
        let path = "\(folder)/\(name)/owner"
        guard let found = try WholeFile.readText(path) else { return nil }
        guard TextFile.content(of: found.lines) != ownership(own, settings) else { return nil }
        return "this log belongs to another key or to other initial voters; restore those in \(path)"
    }

    private static func ownership(_ own: PublicKey, _ settings: Mesh.BFTSettings) -> [UInt8] {
        let founders = settings.founders.sorted { $0.id < $1.id }.map { "founder \($0)\n" }.joined()
        return Array("owner \(own)\n\(founders)".utf8)
    }

    /// Whether a node that has been started before lacks its votes.
    ///
    /// - Parameter path: The directory itself.
    package static func hasLostVotes(at path: String) -> Bool {
        exists("\(path)/owner") && (try? hasRecords(path)) == false
    }

    /// Whether a log has a segment, which it keeps even when a snapshot holds all records.
    private static func hasRecords(_ path: String) throws(FileError) -> Bool {
        try ChannelDirectory.entries(of: path).contains { name in
            if case .segment? = Storage.File(name: Bytes(name)) { true } else { false }
        }
    }
}
