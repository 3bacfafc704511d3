import MeshCore

extension JSON {
    /// The value for a report; a long list is shown where it differs from the others, or else by its end.
    func excerpt(among others: [JSON]) -> String {
        // As many elements as the history checkers show.
        let (shown, whole) = (7, 12)
        guard let list = array?.map(\.description), list.count > whole else { return String(description.prefix(400)) }
        let other = others.map { $0.array?.map(\.description) ?? [] }.first { $0 != list } ?? list
        // The order of a set means nothing, so a missing element says more than a position.
        let (own, theirs) = (Set(list), Set(other))
        let (extra, missing) = (list.filter { !theirs.contains($0) }, other.filter { !own.contains($0) })
        func text(_ elements: some Collection<String>) -> String {
            elements.prefix(shown).joined(separator: " ") + (elements.count > shown ? " ..." : "")
        }
        guard extra.isEmpty else { return "\(list.count) elements, with \(text(extra))" }
        guard missing.isEmpty else { return "\(list.count) elements, without \(text(missing))" }
        let start = max(zip(list, other).prefix { $0 == $1 }.count - shown / 2, 0)
        return "\(list.count) elements: \(start > 0 ? "... " : "")\(text(list[start...]))"
    }
}
