import COpenSSL
import Glibc

/// Facts about the running process, read from `/proc`.
package enum CurrentProcess {
    /// Eight hexadecimal digits that tell builds apart.
    package static let buildFingerprint: String = {
        let file = unsafe open("/proc/self/exe", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return "unknown" }
        defer { _ = close(file) }
        // Hashing the executable takes longer than the rest of a node's start, and most linkers have done so.
        guard let digest = buildID(of: file) ?? sha256(of: file) else { return "unknown" }
        return digest.prefix(4).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }()

    /// The start of the note `NT_GNU_BUILD_ID`, which linkers put in the first page of an executable.
    private static func buildID(of file: Int32) -> [UInt8]? {
        var page = [UInt8](repeating: 0, count: 4_096)
        guard unsafe pread(file, &page, page.count, 0) == page.count else { return nil }
        let typeAndOwner: [UInt8] = [3, 0, 0, 0] + "GNU\0".utf8
        let offset: Int? = stride(from: 0, to: page.count - 12, by: 4).first { page[$0...].starts(with: typeAndOwner) }
        return offset.map { Array(page[$0 + 8..<$0 + 12]) }
    }

    private static func sha256(of file: Int32) -> [UInt8]? {
        guard let context = unsafe EVP_MD_CTX_new() else { return nil }
        defer { unsafe EVP_MD_CTX_free(context) }
        var buffer = [UInt8](repeating: 0, count: 1 << 20)
        var digest = [UInt8](repeating: 0, count: 32)
        var isOK = unsafe EVP_DigestInit_ex(context, EVP_sha256(), nil) == 1
        while isOK {
            let count = unsafe read(file, &buffer, buffer.count)
            guard count > 0 else { break }
            isOK = unsafe EVP_DigestUpdate(context, buffer, count) == 1
        }
        guard isOK, unsafe EVP_DigestFinal_ex(context, &digest, nil) == 1 else { return nil }
        return digest
    }

    /// The resident set size in bytes; `nil` if `/proc` is unavailable.
    static var residentBytes: UInt64? {
        guard let text = try? WholeFile.read("/proc/self/statm") else { return nil }
        let words = String(decoding: text, as: UTF8.self).split(separator: " ")
        return words.count > 1 ? UInt64(words[1]).map { $0 * UInt64(sysconf(Int32(_SC_PAGESIZE))) } : nil
    }
}
