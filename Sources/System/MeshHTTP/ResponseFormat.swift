/// The properties of a request that determine how its response is written.
package struct ResponseFormat: Sendable {
    package var isHead: Bool = false
    package var isVersion10: Bool = false
    package var keepsAlive: Bool = false
    /// Headers for browsers, each ending with CRLF.
    package var fields: String = ""

    /// Appends the status line and the fields that every response has; the caller adds others, and the empty line.
    ///
    /// - Parameters:
    ///   - length: The size of the body, or `nil` if that is unknown.
    ///   - seconds: The time since 1970.
    package func beginHead(
        status: Int, contentType: String, length: Int?, isChunked: Bool = false, seconds: Int64,
        in output: inout [UInt8]
    ) {
        // Append part by part: a concatenated string of this length would need an allocation.
        output +=
            (status == 200 ? "HTTP/1.1 200 OK" : "HTTP/1.1 \(status) \(Self.reasonPhrases[status] ?? "Error")").utf8
        output += "\r\nDate: ".utf8
        HTTPDate.append(seconds: seconds, to: &output)
        if status != 204, status != 304 {
            output += "\r\nContent-Type: ".utf8
            output += contentType.utf8
            if let length {
                output += "\r\nContent-Length: ".utf8
                output += String(length).utf8
            } else if isChunked {
                output += "\r\nTransfer-Encoding: chunked".utf8
            }
        }
        if !keepsAlive {
            output += "\r\nConnection: close".utf8
        } else if isVersion10 {
            output += "\r\nConnection: keep-alive".utf8
        }
        output += "\r\n".utf8
        if !fields.isEmpty { output += fields.utf8 }
    }

    private static let reasonPhrases: [Int: String] = [
        204: "No Content", 304: "Not Modified", 400: "Bad Request", 401: "Unauthorized", 403: "Forbidden",
        404: "Not Found", 405: "Method Not Allowed", 408: "Request Timeout", 409: "Conflict", 410: "Gone",
        413: "Content Too Large", 414: "URI Too Long", 415: "Unsupported Media Type", 417: "Expectation Failed",
        426: "Upgrade Required", 431: "Request Header Fields Too Large", 500: "Internal Server Error",
        501: "Not Implemented", 503: "Service Unavailable", 504: "Gateway Timeout", 507: "Insufficient Storage",
    ]
}
