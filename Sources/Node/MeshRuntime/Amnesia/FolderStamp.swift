import Glibc
import MeshCore

/// Where and when a file was written, which reveals without any peer that its folder may have been rolled back.
struct FolderStamp {
    enum Doubt: UInt64 {
        /// The file was written long ago, as it is in any snapshot of a disk.
        case old = 1
        /// The folder or the file is not the one that was written.
        case copied
    }

    /// The age in seconds above which a file counts as old.
    private static let ageLimit: Int64 = 30
    /// The time in seconds that writing and renaming a file may take.
    private static let writeLimit: Int64 = 2

    /// The inode number of the folder.
    let inode: UInt64
    /// The wall-clock time.
    let seconds: UInt64

    /// Returns what speaks against a file with this stamp being the latest that was written.
    func doubt(about path: String, in folder: String) -> Doubt? {
        var status = stat()
        guard let current = FolderStamp(of: folder), unsafe stat(path, &status) == 0 else { return nil }
        let written = Int64(clamping: seconds)
        // No copy can preserve the time of the last change of an inode.
        if current.inode != inode || Int64(status.st_ctim.tv_sec) - Self.writeLimit > written { return .copied }
        return (0...Self.ageLimit).contains(Int64(clamping: current.seconds) - written) ? nil : .old
    }
}

extension FolderStamp {
    /// Stamps a file that is about to be written to a folder.
    init?(of folder: String) {
        var status = stat()
        guard unsafe stat(folder, &status) == 0 else { return nil }
        let seconds = SystemClock.now.wall.nanoseconds / 1_000_000_000
        self.init(inode: UInt64(status.st_ino), seconds: UInt64(clamping: seconds))
    }
}
