import COpenSSL
import MeshCore
package import MeshHTTP

/// The opening handshake, for both sides.
///
/// Source: RFC 6455, section 4.
package enum WebSocketHandshake {
    /// Returns whether a request asks for a WebSocket.
    package static func isRequested(by head: RequestHead) -> Bool {
        head.elements(of: "upgrade").contains { $0.lowercased() == "websocket" }
    }

    /// Checks a request for a WebSocket, and returns the response that accepts it.
    package static func response(to head: RequestHead) throws(RequestError) -> [UInt8] {
        guard head.method == "GET", !head.isVersion10,
            head.elements(of: "connection").contains(where: { $0.lowercased() == "upgrade" })
        else {
            throw RequestError("a WebSocket needs GET, HTTP/1.1 and Connection: Upgrade")
        }
        guard head.field("sec-websocket-version") == "13" else {
            throw RequestError(status: 426, "only version 13 is supported", field: "Sec-WebSocket-Version: 13")
        }
        guard let key = head.field("sec-websocket-key"), key.utf8.count == 24, key.hasSuffix("==") else {
            throw RequestError("Sec-WebSocket-Key is not 16 bytes in base64")
        }
        let lines = ["HTTP/1.1 101 Switching Protocols"] + upgrade + ["Sec-WebSocket-Accept: \(accept(key))"]
        return Array((lines + ["", ""]).joined(separator: "\r\n").utf8)
    }

    static func request(for url: WebSocketURL, key: String) -> [UInt8] {
        let fields = ["Host: \(url.authority)", "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: \(key)"]
        return Array((["GET \(url.target) HTTP/1.1"] + upgrade + fields + ["", ""]).joined(separator: "\r\n").utf8)
    }

    /// Checks the server's response, and returns its length; `nil` if it is incomplete.
    static func checkResponse(_ input: [UInt8], key: String) throws(SocketError) -> Int? {
        guard let end = input.indices.first(where: { input[$0...].starts(with: "\r\n\r\n".utf8) }) else {
            guard input.count < 16_384 else { throw SocketError("the server does not speak HTTP") }
            return nil
        }
        let lines = input[..<end].split { $0 == 13 || $0 == 10 }.map { String(decoding: $0, as: UTF8.self) }
        func field(_ name: String) -> String? {
            lines.first { $0.lowercased().hasPrefix(name + ":") }
                .map { String($0.dropFirst(name.count + 1).filter { !$0.isWhitespace }) }
        }
        guard let status = lines.first, status.split(separator: " ").prefix(2) == ["HTTP/1.1", "101"] else {
            throw SocketError("the server refused the WebSocket: \(Bytes(String((lines.first ?? "").prefix(100))))")
        }
        guard list(field("upgrade"), contains: "websocket"), list(field("connection"), contains: "upgrade"),
            field("sec-websocket-accept") == accept(key), field("sec-websocket-extensions") == nil,
            field("sec-websocket-protocol") == nil
        else { throw SocketError("the server's WebSocket handshake is invalid") }
        return end + 4
    }

    /// Encodes bytes as base64, with padding.
    package static func base64(_ bytes: [UInt8]) -> String {
        var text = [UInt8](repeating: 0, count: (bytes.count + 2) / 3 * 4 + 1)
        let count = unsafe EVP_EncodeBlock(&text, bytes, Int32(bytes.count))
        return String(decoding: text[..<Int(count)], as: UTF8.self)
    }

    private static let upgrade: [String] = ["Upgrade: websocket", "Connection: Upgrade"]

    private static func accept(_ key: String) -> String {
        let text = Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8)
        var digest = [UInt8](repeating: 0, count: 20)
        _ = unsafe EVP_Digest(text, text.count, &digest, nil, EVP_sha1(), nil)
        return base64(digest)
    }

    private static func list(_ field: String?, contains token: Substring) -> Bool {
        (field ?? "").lowercased().split { $0 == "," || $0.isWhitespace }.contains(token)
    }
}
