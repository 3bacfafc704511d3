/// The fields by which a client asks for a representation, or says that it has one.
extension RequestHead {
    /// Whether `Accept-Encoding` allows a coding, which must be in lower case (RFC 9110, 12.5.3).
    package func accepts(coding: String) -> Bool {
        var isWildcardAccepted = false
        for element in elements(of: "accept-encoding") {
            let parts = element.lowercased().filter { !$0.isWhitespace }.split(separator: ";")
            let weight = parts.first { $0.hasPrefix("q=") }.map { Double($0.dropFirst(2)) ?? 0 } ?? 1
            if parts.first == coding[...] { return weight > 0 }
            if parts.first == "*" { isWildcardAccepted = weight > 0 }
        }
        return isWildcardAccepted
    }

    /// Whether `If-None-Match` names an entity tag without a comma, by the weak comparison (RFC 9110, 13.1.2).
    package func hasCached(tag: String) -> Bool {
        elements(of: "if-none-match").contains { $0 == "*" || $0 == tag || $0 == "W/" + tag }
    }
}
