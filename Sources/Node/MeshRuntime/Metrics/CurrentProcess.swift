import COpenSSL
import Glibc

/// Facts about the running process, read from `/proc`.
package enum CurrentProcess {
    /// The first eight hexadecimal digits of the executable's SHA-256, which tell builds apart.
    package static let buildFingerprint: String = {
        let file = unsafe open("/proc/self/exe", O_RDONLY | O_CLOEXEC)
        guard file >= 0, let context = unsafe EVP_MD_CTX_new() else { return "unknown" }
        defer {
            unsafe EVP_MD_CTX_free(context)
            _ = close(file)
        }
        var buffer = [UInt8](repeating: 0, count: 1 << 20)
        var digest = [UInt8](repeating: 0, count: 32)
        var isOK = unsafe EVP_DigestInit_ex(context, EVP_sha256(), nil) == 1
        while isOK {
            let count = unsafe read(file, &buffer, buffer.count)
            guard count > 0 else { break }
            isOK = unsafe EVP_DigestUpdate(context, buffer, count) == 1
        }
        guard isOK, unsafe EVP_DigestFinal_ex(context, &digest, nil) == 1 else { return "unknown" }
        return digest.prefix(4).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }()

    /// The resident set size in bytes; `nil` if `/proc` is unavailable.
    static var residentBytes: UInt64? {
        guard let text = try? WholeFile.read("/proc/self/statm") else { return nil }
        let words = String(decoding: text, as: UTF8.self).split(separator: " ")
        return words.count > 1 ? UInt64(words[1]).map { $0 * UInt64(sysconf(Int32(_SC_PAGESIZE))) } : nil
    }
}
