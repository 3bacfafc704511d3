import MeshHTTP

/// An HTTP request from a browser.
struct PageRequest {
    let head: RequestHead
    let body: [UInt8]

    var method: String { head.method }
    /// The path and query.
    var target: String { String(decoding: head.target, as: UTF8.self) }

    /// Whether the request is addressed to localhost and does not come from another origin.
    ///
    /// Checking the `Host` field defends against DNS rebinding.
    var isLocal: Bool {
        guard let host = head.field("host"), let name = host.split(separator: ":").first else { return false }
        let origin = "http://\(host)"
        return ["localhost", "127.0.0.1"].contains(name) && (head.field("origin") ?? origin) == origin
    }
}
