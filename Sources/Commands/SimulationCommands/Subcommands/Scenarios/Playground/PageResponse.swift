import Foundation
import MeshHTTP

/// An HTTP response to a browser.
struct PageResponse {
    var status = "200 OK"
    var type = "text/plain; charset=utf-8"
    var content: [UInt8]
    var extraHeaders = ""

    /// An error response with a plain-text explanation.
    static func error(_ status: String, _ text: String, extraHeaders: String = "") -> PageResponse {
        PageResponse(status: status, content: Array((text + "\n").utf8), extraHeaders: extraHeaders)
    }

    /// The response to a request that the parser rejected.
    static func rejection(_ error: RequestError) -> PageResponse {
        let phrases = [413: "Content Too Large", 431: "Request Header Fields Too Large"]
        return .error("\(error.status) \(phrases[error.status] ?? "Bad Request")", error.reason)
    }

    static var badRequest: PageResponse { error("400 Bad Request", "this is not a request for a file") }
    static var notFound: PageResponse { error("404 Not Found", "there is no such file") }

    /// Creates a response with a file's content; the file name determines the content type.
    init(_ content: [UInt8], of name: String) {
        self.content = content
        type =
            switch URL(fileURLWithPath: name).pathExtension {
            case "html": "text/html; charset=utf-8"
            case "js": "text/javascript; charset=utf-8"
            case "css": "text/css; charset=utf-8"
            case "json": "application/json"
            case "wasm": "application/wasm"
            case _: "application/octet-stream"
            }
    }

    init(status: String = "200 OK", content: [UInt8], extraHeaders: String = "") {
        self.status = status
        self.content = content
        self.extraHeaders = extraHeaders
    }

    /// Serializes the status line, the header fields and, except for a HEAD request, the body.
    func bytes(includesBody: Bool) -> [UInt8] {
        let head =
            "HTTP/1.1 \(status)\r\nContent-Type: \(type)\r\nContent-Length: \(content.count)\r\n"
            + "Cache-Control: no-cache\r\nX-Content-Type-Options: nosniff\r\n\(extraHeaders)Connection: close\r\n\r\n"
        return Array(head.utf8) + (includesBody ? content : [])
    }
}
