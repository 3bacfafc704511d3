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

    /// Evaluates `If-Match`, and returns whether `If-None-Match` says that the client has the representation.
    ///
    /// Source: RFC 9110, 13.1.1, 13.1.2 and 13.2.2.
    ///
    /// - Parameter tag: The entity tag, which must not contain a comma; `nil` if the representation has none.
    package func hasCached(tag: String?) throws(RequestError) -> Bool {
        // Another tag may contain commas, so a star counts only if it stands alone.
        let (required, cached) = (elements(of: "if-match"), elements(of: "if-none-match"))
        guard field("if-match") == nil || required == ["*"] || required.contains(where: { $0 == tag }) else {
            throw RequestError(status: 412, "If-Match does not name the current entity tag")
        }
        let forms = tag.map { [$0, "W/" + $0] } ?? []
        return cached == ["*"] || cached.contains { forms.contains($0) }
    }
}
