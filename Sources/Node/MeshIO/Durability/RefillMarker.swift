import Glibc

/// The empty file `refilling`, which exists from when a node notices a loss of its data until it has all of it again.
///
/// Raft repairs the log within moments, and a restart after that must not make the node forget the rest.
package struct RefillMarker {
    private let path: String

    package init(in folder: String) { path = "\(folder)/refilling" }

    var exists: Bool { unsafe access(path, F_OK) == 0 }

    func create() throws(FileError) { if !exists { try WholeFile.replace(path, with: []) } }

    /// A marker that survives costs only a wait for all members after the next start.
    package func remove() { if unsafe unlink(path) == 0 { try? FileDirectory.syncName(of: path) } }
}
