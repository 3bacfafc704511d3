import MeshCore

/// The inferred meaning of a name that is not a declared group.
enum NameAlias {
    /// A target that follows from the cluster: `eu-west` is a region, and `eu1` is the first node of the group `eu`.
    case target(Scenario.Target)

    /// A synonym of a keyword.
    case synonym
}

extension Parser {
    /// The aliases for referenced names that are not groups but can still be resolved.
    ///
    /// Sections may appear in any order, so the declared names are known only at the end of the file. If there are
    /// aliases, the file is parsed a second time.
    var inferredAliases: [(name: Bytes, meaning: NameAlias)] {
        let groups = scenario.cluster.groups
        guard !groups.isEmpty else { return [] }
        var names: [(name: Bytes, meaning: NameAlias)] = []
        // A group or region may be called "healthy", which then does not mean the healthy nodes.
        if groups.contains(where: { $0.name == "healthy" }) {
            names.append(("healthy", .target(.group("healthy"))))
        } else if groups.contains(where: { $0.region == "healthy" }) {
            names.append(("healthy", .target(.region("healthy"))))
        }
        for reference in references {
            guard case .group(let name) = reference.kind, !groups.contains(where: { $0.name == name }),
                !names.contains(where: { $0.name == name })
            else { continue }
            if groups.contains(where: { $0.region == name }) {
                names.append((name, .target(.region(name))))
            } else if let nodes = nodes(called: name.storage) {
                names.append((name, .target(nodes)))
            } else if let node = node(called: name.storage) {
                names.append((name, .target(.node(NodeID(node)))))
            } else if Synonym.all.contains(where: { $0.pattern == [.word(name)] })
                || Synonym.hints.contains(where: { $0.pattern.contains(.word(name)) })
                || Parser.normalized(name.storage) != name.storage
            {
                names.append((name, .synonym))
            }
        }
        return names
    }

    /// Whether a name refers to nodes, given the part of the file parsed so far.
    func isNameKnown(_ token: Token) -> Bool {
        let groups = scenario.cluster.groups
        let name = bytes(of: token)
        return groups.isEmpty || groups.contains { $0.name?.storage == name || $0.region?.storage == name }
            || nodes(called: name) != nil || node(called: name) != nil
    }

    /// Resolves a range of nodes such as `n1-n3`.
    private func nodes(called name: [UInt8]) -> Scenario.Target? {
        let ends = name.split(separator: 0x2d).map { Parser.number(Array($0), after: "n") }
        guard ends.count == 2, let first = ends[0], let last = ends[1], first <= last else { return nil }
        return .nodes(from: NodeID(first), to: NodeID(last))
    }

    /// Resolves a node named after its group or a generic noun, such as `eu1`, `eu-1` or `node1`.
    private func node(called name: [UInt8]) -> UInt64? {
        var end = name.count
        while end > 0, Lexer.isDigit(name[end - 1]) { end -= 1 }
        guard end < name.count, let number = Parser.number(Array(name[end...]), after: ""), number > 0 else {
            return nil
        }
        while end > 0, !Lexer.isLetter(name[end - 1]) || name[end - 1] == 0x5f { end -= 1 }
        let stem = Bytes(Array(name[..<end]))
        var first: UInt64 = 1
        for group in scenario.cluster.groups {
            let count = UInt64(group.count.value)
            if group.name == stem { return number <= count ? first + number - 1 : nil }
            // After a group of random size, node numbers are unknown until the run.
            guard case .fixed = group.count else { break }
            first += count
        }
        return Parser.nodeNouns.contains(stem) ? number : nil
    }

    /// Generic nouns for a node.
    private static let nodeNouns: [Bytes] = [
        "node", "Node", "N", "server", "replica", "peer", "member", "machine", "host", "s", "r",
    ]
}
