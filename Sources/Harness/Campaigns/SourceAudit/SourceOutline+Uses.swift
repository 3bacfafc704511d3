/// Finds what the source of a protocol asks to have tested.
extension SourceOutline {
    /// The marks in the named top-level types and in all that they mention, directly or not.
    func marks(reachableFrom roots: [String]) -> [Mark] {
        var names = Set(roots)
        var count = 0
        while names.count > count {
            count = names.count
            for body in types where names.contains(body.path[0]) { names.formUnion(body.words) }
        }
        return types.filter { names.contains($0.path[0]) }.flatMap(\.marks)
    }

    /// Whether a mark depends on the build or on the environment of the process, which no scenario can vary.
    func isConfigurable(_ mark: Mark) -> Bool {
        let sources: Set<String> = ["ProcessInfo", "getenv", "CommandLine"]
        return mark.conditions.contains { word in
            word == "#" || sources.contains(word) || declarations(of: word).contains { !sources.isDisjoint(with: $0) }
        }
    }

    /// Whether a property is a constant that nothing mentions but the lists of properties, so that it cannot fail.
    func isOnlyListed(property name: String, by checker: [String]) -> Bool {
        let literal = "\"" + name
        guard wordCounts[literal] == 1, let index = tokens.firstIndex(of: literal),
            tokens[..<index].suffix(3) == ["=", "Property", "("], let start = tokens[..<index].lastIndex(of: "let"),
            !tokens[start..<index].contains("var")
        else { return false }
        let constant = tokens[start + 1]
        var listings = 0
        for list in ["properties", "alwaysCheckedProperties", "conditionalProperties"] {
            // The checker can also take a property from its list.
            guard !types.contains(where: { $0.path == checker && $0.uses.contains(list) }) else { return false }
            listings += declarations(of: list).joined().count { $0 == constant }
        }
        return wordCounts[constant] == 1 + listings
    }

    /// For each variable with this name, the tokens up to the next declaration.
    private func declarations(of name: String) -> [ArraySlice<String>] {
        let keywords: Set<String> = ["let", "var", "func", "init", "struct", "enum", "extension", "import"]
        let starts = tokens.indices.dropFirst().filter {
            tokens[$0] == name && ["let", "var"].contains(tokens[$0 - 1])
        }
        return starts.map { tokens[($0 + 1)...].prefix { !keywords.contains($0) } }
    }
}
