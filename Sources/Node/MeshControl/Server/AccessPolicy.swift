import MeshHTTP
package import MeshRuntime

/// Decides which requests a TCP listener serves, so that web pages and strangers cannot use a node.
///
/// `Origin` and `Sec-Fetch-Site` reveal a page of another origin. A page whose own name was made to resolve to the node
/// (DNS rebinding) sends neither, but is revealed by `Host`.
package struct AccessPolicy: Sendable {
    /// The host names besides `localhost` and IP addresses; `*.name` matches subdomains, and `*` everything.
    package var allowedHosts: [String] = []
    /// The names in the node's own addresses.
    package var ownHosts: [String] = []
    /// The origins whose pages may use the listener, as browsers write them.
    package var allowedOrigins: [String] = []
    /// The bearer tokens, one of which a request must have unless the list is empty.
    package var tokens: [[UInt8]] = []

    package init() {}

    /// The canonical form of an entry of ``allowedHosts``; `nil` if it is malformed.
    package static func hostPattern(_ text: Substring) -> String? {
        guard let authority = try? Authority(Array(text.utf8)[...]), authority.port == nil else { return nil }
        let name = authority.host.trimmingPrefix("*.")
        return authority.host == "*" || !name.isEmpty && !name.contains("*") ? authority.host : nil
    }

    /// An origin as browsers write it (RFC 6454, 6.2); `nil` if it is malformed, or `null`, which any page can send.
    package static func origin(_ text: Substring) -> String? {
        let parts = text.lowercased().split(separator: "://")
        guard parts.count == 2,
            parts[0].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "+-.".contains($0)) })
        else { return nil }
        var site = parts[1].dropLast(parts[1].hasSuffix("/") ? 1 : 0)
        guard let authority = try? Authority(Array(site.utf8)[...]), !authority.host.isEmpty, !site.contains("*")
        else { return nil }
        if let port = ["http": ":80", "https": ":443"][parts[0]], site.hasSuffix(port) { site.removeLast(port.count) }
        return "\(parts[0])://\(site)"
    }

    /// The warning for a listener that other machines can use without a token.
    package func warning(for address: Address, mayWrite: Bool) -> String? {
        guard tokens.isEmpty, !address.isLoopback else { return nil }
        return "warning: http://\(address) is not on loopback and has no token, so anyone who can reach it can "
            + (mayWrite ? "read and change everything" : "read the status and the metrics") + "; set bearer-token-file"
    }

    /// The headers that keep other sites from loading a value as a script or an image, which needs no `Origin`.
    private static let isolation: String =
        "Cross-Origin-Resource-Policy: same-origin\r\nX-Content-Type-Options: nosniff\r\n"

    /// Checks that a request does not come from a foreign page.
    ///
    /// - Parameters:
    ///   - access: The access of the request's route.
    ///   - isBeyondLoopback: Whether other machines can reach the listener.
    /// - Returns: The headers for the response.
    func checkSite(
        _ head: RequestHead, host: Authority?, access: Route.Access, isBeyondLoopback: Bool
    ) throws(RequestError) -> String {
        // Probes and scrapers use service names that the node cannot know, unless the operator has listed them.
        let acceptsAnyHost = isBeyondLoopback && access <= .metrics && allowedHosts.isEmpty
        if let host, !acceptsAnyHost, !allows(host) {
            throw RequestError(
                status: 403, "the host \"\(host.host)\" is not allowed; add it to the setting allowed-hosts")
        }
        if let origin = head.origin {
            if allowedOrigins.contains(origin) { return "Access-Control-Allow-Origin: \(origin)\r\nVary: Origin\r\n" }
            guard origin.hasPrefix("http://"), let host, host == (try? Authority(Array(origin.utf8)[7...])) else {
                let name = PercentEncoding.encoded(Array(origin.utf8.prefix(100))[...]).replacing("%2f", with: "/")
                throw RequestError(status: 403, "the origin \"\(name)\" is not in the setting allowed-origins")
            }
        } else if let site = head.fetchSite, site != "none", site != "same-origin" {
            // A dashboard may link to the metrics, and cannot read the tab that opens.
            guard access <= .monitor, head.field("sec-fetch-dest") == "document" else {
                throw RequestError(status: 403, "a page of another origin sent this request without an Origin header")
            }
        }
        return head.method == "GET" ? Self.isolation : ""
    }

    /// Checks the bearer token (RFC 6750).
    func checkToken(_ head: RequestHead) throws(RequestError) {
        guard !tokens.isEmpty else { return }
        let challenge = "WWW-Authenticate: Bearer realm=\"mesh\""
        guard let value = head.authorization, String(decoding: value.prefix(7), as: UTF8.self).lowercased() == "bearer "
        else {
            throw RequestError(
                status: 401, "this address needs the header \"Authorization: Bearer TOKEN\"", field: challenge)
        }
        let presented = value.dropFirst(7).drop { $0 == UInt8(ascii: " ") }
        guard tokens.count(where: { Self.isEqual(presented, $0) }) > 0 else {
            throw RequestError(status: 401, "the bearer token is wrong", field: challenge + ", error=\"invalid_token\"")
        }
    }

    private func allows(_ authority: Authority) -> Bool {
        let host = authority.host
        return authority.isAddress || host == "localhost" || ownHosts.contains(host)
            || allowedHosts.contains { $0.hasPrefix("*") ? host.hasSuffix($0.dropFirst()) : $0 == host }
    }

    /// Compares in a time that depends only on the length of the token, not on where the two differ.
    @inline(never)
    private static func isEqual(_ presented: ArraySlice<UInt8>, _ token: [UInt8]) -> Bool {
        var difference = presented.count ^ token.count
        var bytes = presented.makeIterator()
        for byte in token { difference |= Int(byte ^ (bytes.next() ?? 0)) }
        return difference == 0
    }
}
