import Glibc

/// A temporary file beside the database.
///
/// It has no name, so that a crash leaves nothing behind.
package final class SpoolFile {
    private let path: String
    private let descriptor: Int32
    private(set) var byteCount: Int = 0

    /// - Parameter keepsName: Whether the file is to be renamed by ``finish(as:)``.
    init(at path: String, keepsName: Bool = false) throws(PageFailure) {
        self.path = path
        descriptor = unsafe open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw PageFailure(errnoAt: path) }
        if !keepsName { _ = unsafe unlink(path) }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    func append(_ bytes: [UInt8]) throws(PageFailure) {
        var done: Int = 0
        while done < bytes.count {
            let count: Int = unsafe bytes[done...].withUnsafeBytes {
                unsafe pwrite(descriptor, $0.baseAddress, $0.count, byteCount + done)
            }
            guard count > 0 || errno == EINTR else { throw PageFailure(errnoAt: path) }
            done += max(0, count)
        }
        byteCount += done
    }

    func read(_ range: Range<Int>) throws(PageFailure) -> [UInt8] {
        var (bytes, done): ([UInt8], Int) = ([UInt8](repeating: 0, count: range.count), 0)
        while done < range.count {
            let count: Int = unsafe bytes[done...].withUnsafeMutableBytes {
                unsafe pread(descriptor, $0.baseAddress, $0.count, range.lowerBound + done)
            }
            guard count > 0 || count < 0 && errno == EINTR else { throw PageFailure(errnoAt: path) }
            done += max(0, count)
        }
        return bytes
    }

    /// Makes the file durable under another name in its folder.
    func finish(as name: String) throws(PageFailure) {
        guard fsync(descriptor) == 0, unsafe rename(path, name) == 0 else { throw PageFailure(errnoAt: name) }
        let folder: String = name.lastIndex(of: "/").map { String(name[...$0]) } ?? "."
        let opened: Int32 = unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if opened >= 0 { close(opened) } }
        guard opened >= 0, fsync(opened) == 0 else { throw PageFailure(errnoAt: folder) }
    }
}
