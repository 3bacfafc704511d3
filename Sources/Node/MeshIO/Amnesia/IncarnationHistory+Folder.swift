import CLinux
import Glibc
package import MeshCore

// The file of the history in a log folder, which this process must have locked to change it.
extension IncarnationHistory {
    private static let fileName: String = "node"

    static func path(in folder: String) -> String { "\(folder)/\(fileName)" }

    /// Reads the history in a log folder.
    init(in folder: String, as owner: NodeID) throws(MeshError) {
        let path = Self.path(in: folder)
        let content: [UInt8]?
        do { content = try WholeFile.read(path) } catch { throw .storage(error) }
        guard let content else {
            self.init(owner: owner)
            return
        }
        var status = stat()
        let stamp = unsafe stat(path, &status) == 0 ? FolderStamp(of: folder) : nil
        // A change of the owner, as Kubernetes makes at each mount, is no sign of a copy.
        let birth: Int = unsafe mesh_birth_time(AT_FDCWD, path)
        let changed: Int = birth > 0 ? max(birth, status.st_mtim.tv_sec) : status.st_ctim.tv_sec
        let place = stamp.map { (stamp: $0, changed: Int64(changed)) }
        do { try self.init(file: content, owner: owner, place: place) } catch {
            throw .configuration("\(folder): \(Self.explain(error, at: path, as: owner))")
        }
    }

    private static func explain(_ failure: Failure, at path: String, as owner: NodeID) -> String {
        switch failure {
        case .damaged: "the file \(fileName) is damaged; remove \(path) and start again"
        case .newer: "the file \(fileName) was written by a newer mesh; run that one"
        case .otherOwner(let other):
            "this is the log of \(other), but the key beside it is that of \(owner); "
                + "put the right key back, or join with a new folder"
        }
    }

    mutating func save(in folder: String) throws(FileError) {
        try WholeFile.replace(Self.path(in: folder), with: file(stamp: FolderStamp(of: folder)))
        hasChanged = false
    }

    /// Throws if the history in a log folder is damaged, or belongs to another node.
    package static func verify(in folder: String, as owner: NodeID) throws(MeshError) {
        _ = try IncarnationHistory(in: folder, as: owner)
    }

    /// Records in a log folder that the operator has accepted the loss of everything after `index`.
    package static func acceptLoss(in folder: String, as owner: NodeID, after index: Raft.LogIndex) throws(MeshError) {
        var history = try IncarnationHistory(in: folder, as: owner)
        history.acceptLoss(after: index, clusterID: .random(in: 2 ... .max))
        do { try history.save(in: folder) } catch { throw .storage(error) }
    }

    /// Returns the owner of a log folder and the nodes that it has been linked to; `nil` if the folder does not say.
    package static func nodes(in folder: String) -> (owner: NodeID, peers: [NodeID])? {
        (try? WholeFile.read(path(in: folder))).flatMap { nodes(inFile: $0) }
    }

    /// Creates the history in the log folder of a restored node, whose first start adds the owner.
    package static func create(in folder: String, clusterID: UInt64) throws(FileError) {
        try WholeFile.replace(path(in: folder), with: file(clusterID: clusterID))
    }
}

extension FolderStamp {
    /// Stamps a file that is about to be written to a folder.
    fileprivate init?(of folder: String) {
        var status = stat()
        guard unsafe stat(folder, &status) == 0 else { return nil }
        let seconds = SystemClock.now.wall.nanoseconds / 1_000_000_000
        self.init(inode: UInt64(status.st_ino), seconds: UInt64(clamping: seconds))
    }
}
