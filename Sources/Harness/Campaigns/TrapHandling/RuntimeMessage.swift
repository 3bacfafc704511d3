/// What the Swift runtime prints for a trap, such as `Store/Log.swift:12: Fatal error: the log is empty`.
struct RuntimeMessage {
    let text: String
    /// The file and line, unless they are in the standard library or in Mesh.
    let ownLine: String?

    private static let libraries: [Substring] = [
        "Swift", "_Concurrency", "Synchronization", "Foundation", "FoundationEssentials", "MeshCore",
    ]

    /// Returns `nil` if nothing was printed.
    init?(_ printed: String) {
        let line = printed.split(whereSeparator: \.isNewline).joined(separator: " ")
        guard !line.isEmpty else { return nil }
        var rest = line[...]
        var ownLine: String?
        if let match = line.prefixMatch(of: #/([^:]+\.swift:[0-9]+): /#) {
            let path = match.1.split(separator: "/")
            if !Self.libraries.contains(path[0]) { ownLine = path.last.map(String.init) }
            rest = line[match.range.upperBound...]
        }
        self.ownLine = ownLine
        text = String(rest.trimmingPrefix("Fatal error: "))
    }
}
