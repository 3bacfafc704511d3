import MeshCore

/// Parses the points in aims and in events.
extension Parser {
    /// Whether the current line has an aim, so that `any` can stand for the node that reaches the point.
    var hasAim: Bool { tokens.indices.dropFirst(position).contains { aimedKind(by: $0 - position) != nil } }

    /// Returns the kind of point if an aim begins this many tokens ahead.
    private func aimedKind(by distance: Int) -> Scenario.Point.Kind? {
        guard isAhead("before", by: distance) || isAhead("after", by: distance) else { return nil }
        let kind: Scenario.Point.Kind? = Scenario.Point.Kind.allCases.first { isAhead($0.noun, by: distance + 1) }
        // Without a path, "before sync 3" belongs to the crash.
        let hasPath: Bool = isAhead("of", by: distance + 2) || isAhead("of", by: distance + 3)
        return kind == .sync && !hasPath ? nil : kind
    }

    /// Parses an aim into ``lineAim`` if one comes next.
    mutating func aim() throws(Scenario.ParseError) {
        guard lineAim == nil else { return }
        guard let kind = aimedKind(by: 0) else { return try rejectUnknownPoint() }
        let side: Token = tokens[position]
        var aim: Scenario.Aim = Scenario.Aim(Scenario.Point(kind), isBefore: isAhead("before"))
        if aim.isBefore, !kind.hasBefore {
            let text: String = "\"\(kind.noun)\" is known only once it has happened: write \"after\""
            recordReference(.mistake(text), at: side)
        }
        advance()
        check(kind)
        advance()
        if let token = current, token.kind == .number {
            aim.count = Int64(clamping: try wholeNumber("the number of an occurrence"))
            if aim.count == 0 { recordReference(.mistake("occurrences count from 1"), at: token) }
        }
        if kind.verb != nil {
            try expect("of")
            aim.point.pattern = try pattern()
        }
        if accept("until") { aim.until = try moment(.fixed(.zero), .time) }
        lineAim = aim
    }

    /// Throws at `before WORD of`, if the word is no kind of point.
    private mutating func rejectUnknownPoint() throws(Scenario.ParseError) {
        guard isAhead("before") || isAhead("after"), isAhead("of", by: 2) || isAhead("of", by: 3) else { return }
        advance()
        expectedWords = Scenario.Point.Kind.allCases.map { $0.noun }
        throw expected("a point such as \"rename\" or \"send\"")
    }

    /// Parses `prints "elected"` if such words come next.
    mutating func acceptPoint() throws(Scenario.ParseError) -> Scenario.Point? {
        guard let kind = pointAhead else { return nil }
        if section?.word != "timeline" {
            recordReference(.mistake("only \"when\" and \"whenever\" can wait for a point"), at: tokens[position])
        }
        check(kind)
        advance()
        return Scenario.Point(kind, try pattern())
    }

    /// The kind of point whose verb and pattern come next.
    var pointAhead: Scenario.Point.Kind? {
        guard position + 1 < tokens.count, tokens[position + 1].kind == .string else { return nil }
        return Scenario.Point.Kind.allCases.first { kind in kind.verb.map { isAhead($0) } ?? false }
    }

    mutating func pattern() throws(Scenario.ParseError) -> Bytes {
        let token: Token? = current
        let text: Bytes = try string("a pattern")
        if text.isEmpty, let token { recordReference(.mistake("this text must not be empty"), at: token) }
        return text
    }

    /// Reports the next word if the subject has no such points.
    private mutating func check(_ kind: Scenario.Point.Kind) {
        let token: Token = tokens[position]
        if kind == .election || kind == .stepDown { requireLeaders(for: token) }
        guard knowsProcesses ? kind.isOfMachines : kind.isDiskCall else { return }
        let text: String =
            knowsProcesses
            ? "processes have no such point; theirs are create, write, truncate, sync, rename, unlink and print"
            : "only processes have such a point; state machines have send, receive, store, timer and reply"
        recordReference(.mistake(text), at: token)
    }
}
