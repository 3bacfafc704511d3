import Glibc
package import MeshCore

/// Reads and replaces small files as a whole.
package enum WholeFile {
    /// The content of a file; `nil` if it does not exist.
    package static func read(_ path: String) throws(FileError) -> [UInt8]? {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else {
            guard errno == ENOENT else { throw FileError(errno, at: path) }
            return nil
        }
        defer { _ = close(file) }
        var content: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count = unsafe Glibc.read(file, &part, part.count)
            guard count >= 0 else { throw FileError(errno, at: path) }
            guard count > 0 else { return content }
            content.append(contentsOf: part[..<count])
        }
    }

    /// The content of a text file; `nil` if it does not exist.
    package static func readText(_ path: String) throws(FileError) -> TextFile? {
        guard let content = try read(path) else { return nil }
        do { return try TextFile(content) } catch { throw .explained(error.message(in: path)) }
    }

    /// Replaces a file durably, so that a crash leaves the old content or the new one.
    package static func replace(_ path: String, with content: [UInt8]) throws(FileError) {
        let new = path + ".new"
        let file = unsafe open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw FileError(errno, at: new) }
        defer { _ = close(file) }
        try FileLane.writeAll(content, to: file, at: 0, new)
        guard fsync(file) == 0, unsafe rename(new, path) == 0 else { throw FileError(errno, at: path) }
        try FileDirectory.syncName(of: path)
    }
}
