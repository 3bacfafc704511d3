package import MeshCore

/// The file that says that a quorum has decided a history without this node's last block.
///
/// A node with this file takes no further part in consensus.
package struct BFTDivergence: Sendable {
    static let text: String =
        "the voters have decided two histories, so acknowledged writes may be missing: too many are faulty, or "
        + "run from older copies of their folders; stop them, and run \"mesh restore\" on the best folder"

    private let path: String

    /// - Parameter folder: The folder of the node's log.
    package init(in folder: String) { path = "\(folder)/\(BFTFolder.name)/diverged" }

    package var isRecorded: Bool { BFTFolder.exists(path) }

    func record() throws(FileError) { try WholeFile.replace(path, with: Array((Self.text + "\n").utf8)) }

    /// What a backup or a sync says of a node that has diverged.
    package static func text(of node: NodeID) -> String { "\(node) reports that \(text)" }
}

extension Mesh.Problem.Kind {
    /// A quorum has decided a history that contradicts this node's, which takes more faulty voters than are tolerated.
    public static let consensusDiverged: Self = Self("consensus-diverged")
}
