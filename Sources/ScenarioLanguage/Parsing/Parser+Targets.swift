import MeshCore

extension Parser {
    /// The context of a target, which determines the targets allowed.
    enum TargetUse {
        /// The nodes that an action applies to.
        case nodes

        /// Link endpoints and partition groups, where `rest` and `any` are allowed.
        case links

        /// The subject of an event, where `any` is allowed.
        case event

        /// Nodes that are known before the run.
        case setup
    }

    /// Parses a target: one, or several separated by commas.
    package mutating func target(_ use: TargetUse) throws(Scenario.ParseError) -> Scenario.Target {
        let first = try oneTarget(use)
        guard isAhead(",") else { return first }
        if case .allBut = first { throw error("ambiguous: write all but {leader, n2} or {all but leader, n2}") }
        var parts = [first]
        while accept(",") { parts.append(try oneTarget(use)) }
        return .list(parts)
    }

    /// Parses a target without commas.
    private mutating func oneTarget(_ use: TargetUse) throws(Scenario.ParseError) -> Scenario.Target {
        try enterNesting()
        defer { depth -= 1 }
        let start = position
        if accept("{") { return try listed(use) }
        let target: Scenario.Target
        if let token = current, let first = nodeNumber(token) {
            target = try nodes(from: first, at: token)
        } else if isShareAhead {
            target = try shareTarget()
            try check(target, is: use, from: tokens[start])
        } else if !aliases.contains(where: { $0.name == "healthy" }), accept("healthy") {
            _ = accept("nodes") || accept("node")
            target = .healthy
            try check(target, is: use, from: tokens[start])
        } else if let form = try accept(Parser.targetForms) {
            target = form
            try check(target, is: use, from: tokens[start])
        } else {
            target = try group()
        }
        let token = tokens[start]
        let last = tokens[position - 1]
        let length = last.column + self.length(of: last) - token.column
        namedTargets.append(NamedTarget(target: target, location: location(of: token), length: length))
        return target
    }

    /// Parses the rest of `{a, b}`.
    private mutating func listed(_ use: TargetUse) throws(Scenario.ParseError) -> Scenario.Target {
        if isAhead("}") { throw error("an empty set of nodes") }
        var parts = [try oneTarget(use)]
        while accept(",") { parts.append(try oneTarget(use)) }
        try expect("}")
        return .list(parts)
    }

    /// The number in a node name such as `n3`, or `nil` if the token is not a node name.
    func nodeNumber(_ token: Token) -> UInt64? {
        guard token.kind == .word, token.end - token.start > 1, token.canonical != nil || source[token.start] == 0x6e
        else {
            return nil
        }
        return Parser.number(bytes(of: token), after: "n")
    }

    /// The number after a prefix, such as 3 in `n3`, or `nil` if the name has another form.
    static func number(_ name: [UInt8], after prefix: Bytes) -> UInt64? {
        guard name.count > prefix.count, name.starts(with: prefix.storage) else { return nil }
        var number: UInt64 = 0
        for byte in name[prefix.count...] {
            guard Lexer.isDigit(byte) else { return nil }
            if number < 1_000_000_000 { number = number * 10 + UInt64(byte - 0x30) }
        }
        return number
    }

    /// Parses `n1` or `n1..n3`.
    private mutating func nodes(from first: UInt64, at token: Token) throws(Scenario.ParseError) -> Scenario.Target {
        advance()
        recordReference(.node(first), at: token)
        guard accept("..") else { return .node(NodeID(first)) }
        guard let end = current, let last = nodeNumber(end) else { throw expected("a node such as n3") }
        recordReference(.node(last), at: end)
        advance()
        try checkOrder(Int64(first), Int64(last), from: token)
        return .nodes(from: NodeID(first), to: NodeID(last))
    }

    /// Parses a group name, once every other interpretation of the word has failed.
    private mutating func group() throws(Scenario.ParseError) -> Scenario.Target {
        offerCompletions { $0.nodePhrases }
        guard let token = current, token.kind == .word else { throw expected("a node such as n1, leader or random 2") }
        if accept("anyone") { return .any }
        for other in aliases where matches(token, other.name) {
            guard case .target(let target) = other.meaning else {
                throw error(
                    "no node or group is called \(displayText(token))",
                    suggestion: nearest(to: bytes(of: token), among: Keywords.targets))
            }
            if case .node(let node) = target { recordReference(.node(node.rawValue), at: token) }
            if case .nodes(_, let last) = target { recordReference(.node(last.rawValue), at: token) }
            advance()
            return target
        }
        if isRewriting ? !isNameKnown(token) : Keywords.connectives.contains(where: { matches(token, $0) }) {
            throw expected("a node such as n1, leader or random 2")
        }
        let name = try name("a node")
        recordReference(.group(name), at: token)
        return .group(name)
    }

    /// Rejects a target that is not allowed in its context.
    private func check(
        _ target: Scenario.Target, is use: TargetUse, from token: Token
    ) throws(Scenario.ParseError) {
        if target == .any, use == .nodes, !hasAim {
            throw error("\"any\" is not allowed here: write \"all\" or \"random 1\"", at: token)
        }
        if target == .rest, use != .links {
            throw error("\"rest\" needs other nodes in the same statement", at: token)
        }
        if use == .setup, !target.isKnownBeforeTheRun {
            throw error("\(displayText(token)) is not known before the run: name the nodes", at: token)
        }
    }

    /// The words a target can begin with.
    static let targetForms: [Form<Scenario.Target>] = [
        Form(word: "leader") { (parser: inout Parser) throws(Scenario.ParseError) in parser.raftTarget(.leader) },
        Form(word: "previous") { (parser: inout Parser) throws(Scenario.ParseError) in
            try parser.expect("leader")
            return parser.raftTarget(.previousLeader)
        },
        Form(word: "followers") { (parser: inout Parser) throws(Scenario.ParseError) in parser.raftTarget(.followers) },
        Form(word: "follower") { (parser: inout Parser) throws(Scenario.ParseError) in
            parser.raftTarget(.random(.fixed(1), of: .followers))
        },
        Form(word: "random") { (parser: inout Parser) throws(Scenario.ParseError) in try parser.randomTarget() },
        Form(word: "minority") { (_: inout Parser) throws(Scenario.ParseError) in .minority },
        Form(word: "majority") { (_: inout Parser) throws(Scenario.ParseError) in .majority },
        Form(word: "all") { (parser: inout Parser) throws(Scenario.ParseError) in
            guard parser.accept("but") else { return .all }
            let outer = parser.namedTargets
            let excluded = try parser.oneTarget(.nodes)
            parser.namedTargets = outer
            return .allBut(excluded)
        },
        Form(word: "rest") { (_: inout Parser) throws(Scenario.ParseError) in .rest },
        Form(word: "crashed") { (_: inout Parser) throws(Scenario.ParseError) in .crashed },
        Form(word: "paused") { (_: inout Parser) throws(Scenario.ParseError) in .paused },
        Form(word: "any") { (_: inout Parser) throws(Scenario.ParseError) in .any },
        Form(word: "region") { (parser: inout Parser) throws(Scenario.ParseError) in
            let token = parser.current
            let name = try parser.name("the name of a region")
            if let token { parser.recordReference(.region(name), at: token) }
            return .region(name)
        },
    ]

    /// Records that the previous token requires a leader-based protocol.
    private mutating func raftTarget(_ target: Scenario.Target) -> Scenario.Target {
        requireLeaders(for: tokens[position - 1])
        return target
    }

    /// Whether the next tokens name message kinds (`of raft.vote`) instead of nodes.
    private var isKindAhead: Bool {
        guard isAhead("of"), position + 1 < tokens.count, tokens[position + 1].kind == .word else { return false }
        let name = protocolName(of: bytes(of: tokens[position + 1]))
        return name == vocabulary.custom?.name || Keywords.protocols.contains { $0.word == name }
    }

    /// Whether a percentage, or a range of percentages, comes next.
    var isShareAhead: Bool {
        guard current?.kind == .number else { return false }
        let last = isAhead("..", by: 1) && position + 2 < tokens.count ? 2 : 0
        return bytes(of: tokens[position + last]).last == 0x25 || isAhead("%", by: last + 1)
            || isAhead("percent", by: last + 1)
    }

    /// Parses `30%`, `30% of nodes` or `30% of eu`.
    private mutating func shareTarget() throws(Scenario.ParseError) -> Scenario.Target {
        let token = current
        let share: Scenario.Setting<Ratio> = try setting(.share)
        guard share.highest.millionths > 0 else { throw error("0% of the nodes is no node", at: token) }
        let outer = namedTargets
        defer { namedTargets = outer }
        guard !isKindAhead, accept("of") else { return .share(share, of: .all) }
        return .share(share, of: accept("nodes") ? .all : try oneTarget(.nodes))
    }

    /// Parses the text after `random`: a number, a set, or both.
    private mutating func randomTarget() throws(Scenario.ParseError) -> Scenario.Target {
        if isShareAhead { return try shareTarget() }
        var count: Scenario.Setting<Int64>?
        if let token = current, token.kind == .number { count = try setting(.count) }
        let outer = namedTargets
        defer { namedTargets = outer }
        if !isKindAhead, accept("of") { return .random(count ?? .fixed(1), of: try oneTarget(.nodes)) }
        if accept("node") || accept("nodes") { return .random(count ?? .fixed(1), of: .all) }
        if accept("follower") || accept("followers") {
            return raftTarget(.random(count ?? .fixed(1), of: .followers))
        }
        guard let count else { throw expected("a number or a set, such as \"random 2\" or \"random follower\"") }
        return .random(count, of: .all)
    }
}
