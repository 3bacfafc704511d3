import MeshCore
import MeshHTTP

/// A `ws` or `wss` address.
package struct WebSocketURL: Sendable {
    let isSecure: Bool
    /// The host and port as written.
    let authority: String
    let host: String
    let port: UInt16
    /// The path and query.
    let target: String

    package init(_ text: String) throws(SocketError) {
        // The query is left out, because it may hold a credential.
        let malformed = SocketError(
            "\(Bytes(String(text.prefix { $0 != "?" }))) is not written as ws://HOST or wss://HOST")
        isSecure = text.hasPrefix("wss://")
        guard isSecure || text.hasPrefix("ws://"), text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f && $0 != 35 }) else {
            throw malformed
        }
        let rest = text.dropFirst(isSecure ? 6 : 5)
        authority = String(rest.prefix { $0 != "/" && $0 != "?" })
        guard let parsed = try? Authority(Array(authority.utf8)[...]), !parsed.host.isEmpty else { throw malformed }
        (host, port) = (parsed.host, parsed.port ?? (isSecure ? 443 : 80))
        let path = rest.dropFirst(authority.count)
        target = path.hasPrefix("/") ? String(path) : "/" + path
    }
}
