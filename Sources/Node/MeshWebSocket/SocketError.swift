import COpenSSL
import Glibc

/// Why a connection or its configuration failed, as a sentence for the user.
package struct SocketError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    /// An error of the system, with its `errno`.
    package init(_ action: String, number: Int32) {
        description = "\(action): \(unsafe String(cString: strerror(number)))"
    }

    /// The oldest error in OpenSSL's queue, which is then cleared.
    static func openSSL(_ action: String) -> SocketError {
        defer { ERR_clear_error() }
        let code = ERR_peek_error()
        // OpenSSL 3 marks an `errno` with the top bit of 32.
        if code & 0x8000_0000 != 0 { return SocketError(action, number: Int32(code & 0x7fff_ffff)) }
        guard let reason = unsafe ERR_reason_error_string(code) else { return SocketError(action) }
        return SocketError("\(action): \(unsafe String(cString: reason))")
    }
}
