/// Where and when a file was written, which reveals without any peer that its folder may have been rolled back.
package struct FolderStamp: Sendable {
    enum Doubt: UInt64, Sendable {
        /// The file was written long ago, as it is in any snapshot of a disk.
        case old = 1
        /// The folder or the file is not the one that was written.
        case copied
    }

    /// The age in seconds above which a file counts as old.
    private static var ageLimit: Int64 { 30 }
    /// The time in seconds that writing and renaming a file may take.
    private static var writeLimit: Int64 { 2 }

    /// The inode number of the folder.
    let inode: UInt64
    /// The wall-clock time.
    let seconds: UInt64

    package init(inode: UInt64, seconds: UInt64) { (self.inode, self.seconds) = (inode, seconds) }

    /// Returns what speaks against a file with this stamp being the latest that was written.
    ///
    /// - Parameters:
    ///   - current: The stamp that the file would get now.
    ///   - changed: When the file's inode was created or last changed, in seconds; no copy can preserve that.
    func doubt(current: FolderStamp, changed: Int64) -> Doubt? {
        let written = Int64(clamping: seconds)
        if current.inode != inode || changed - Self.writeLimit > written { return .copied }
        return (0...Self.ageLimit).contains(Int64(clamping: current.seconds) - written) ? nil : .old
    }
}
