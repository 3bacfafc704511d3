import Glibc
import MeshCore

/// The markers in a node's folder that tell a log that was never used from one that is lost.
///
/// They lie beside the log folder, so that they outlast it. See docs/internals/lost-logs.md.
package struct StartMarkers {
    /// The start of a comment in the settings, which survive a new volume; older builds ignore it.
    package static let foundedPrefix: String = "# founded:"

    private let nodeFolder: String

    package init(in nodeFolder: String) { self.nodeFolder = nodeFolder }

    /// Finds the markers of a log folder; `nil` unless it is named `log`, since its parent may then hold other nodes.
    init?(besideLog folder: String) {
        let names = folder.split(separator: "/")
        guard names.last == "log" else { return nil }
        self.init(in: ([folder.hasPrefix("/") ? "" : "."] + names.dropLast()).joined(separator: "/"))
    }

    /// The file that marks a node that has never run.
    package var newPath: String { "\(nodeFolder)/new" }

    /// Whether the node has founded its cluster unless it is new, so that as the only voter it must not do so again.
    package var isFounded: Bool {
        let settings = (try? WholeFile.read("\(nodeFolder)/settings")) ?? []
        return TextFile.Lines(settings).contains { $0.starts(with: Self.foundedPrefix.utf8) }
    }

    /// Whether a command has created the folder, and so has marked the first start.
    var hasSettings: Bool { (try? WholeFile.read("\(nodeFolder)/settings")) != nil }

    /// Whether the node has never run.
    var isNew: Bool {
        var status = stat()
        return unsafe stat(newPath, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    }

    /// Removes the file `new` durably; call it once the log folder records the first start.
    func noteStart() throws(FileError) {
        guard isNew else { return }
        guard unsafe unlink(newPath) == 0 else { throw FileError(errno, at: newPath) }
        try FileDirectory.syncName(of: newPath)
    }
}
