import MeshCore

/// Parsing the arguments of commands for a Raft group.
extension Conformance.Case {
    /// Removes a word from the arguments.
    ///
    /// - Returns: Whether it was there.
    mutating func takeWord(_ word: Bytes) -> Bool {
        guard let index = arguments.firstIndex(where: { $0.key == word && $0.values == nil }) else { return false }
        arguments.remove(at: index)
        return true
    }

    private func nodeIndex(
        _ word: Bytes, in group: Conformance.Group, _ argument: Conformance.Argument
    ) throws(Scenario.ParseError) -> Int {
        let id = try node(word, argument)
        guard let index = group.allNodes.firstIndex(of: id) else {
            throw parseError("there is no node \(word)", at: argument)
        }
        return index
    }

    private func node(_ word: Bytes, _ argument: Conformance.Argument) throws(Scenario.ParseError) -> NodeID {
        guard word.hasPrefix("n") else { throw parseError("\"\(word)\" is not a node: write n1", at: argument) }
        return NodeID(try number(Bytes(Array(word.storage.dropFirst())), of: argument))
    }

    /// The indices of the nodes named by the words of this case.
    func nodes(in group: Conformance.Group) throws(Scenario.ParseError) -> [Int] {
        var indices: [Int] = []
        for argument in arguments where argument.values == nil {
            indices.append(try nodeIndex(argument.key, in: group, argument))
        }
        return indices
    }

    /// The index of the one node that the first word names.
    func node(in group: Conformance.Group, allowsMore: Bool = false) throws(Scenario.ParseError) -> Int {
        let words = arguments.filter { $0.values == nil }
        guard let first = words.first, allowsMore || words.count == 1 else {
            throw parseError("\"\(name)\" needs one node: \(name) n1")
        }
        return try nodeIndex(first.key, in: group, first)
    }

    /// The nodes that an argument lists; `nil` if it is absent.
    func nodes(_ key: Bytes, among known: [NodeID]) throws(Scenario.ParseError) -> [NodeID]? {
        guard let argument = argument(key) else { return nil }
        var nodes: [NodeID] = []
        for value in argument.values ?? [] {
            let node = try node(value, argument)
            guard known.contains(node) else { throw parseError("there is no node \(value)", at: argument) }
            nodes.append(node)
        }
        return nodes
    }

    /// The number in an argument; `nil` if it is absent.
    func count(_ key: Bytes) throws(Scenario.ParseError) -> Int? {
        guard let argument = argument(key) else { return nil }
        guard let value = argument.values?.first else { throw parseError("\(key) needs a number", at: argument) }
        let number = try number(value, of: argument)
        guard number < 1 << 30 else { throw parseError("\(key) is too large", at: argument) }
        return Int(number)
    }

    /// The messages that the arguments select; bare words name receivers.
    func selection(in group: Conformance.Group) throws(Scenario.ParseError) -> Conformance.Selection {
        var test = self
        var selection = Conformance.Selection()
        selection.isNewestFirst = test.takeWord("newest")
        let allNodes = group.allNodes
        let receivers = try test.nodes(in: group).map { allNodes[$0] }
        selection.to = try test.nodes("to", among: allNodes) ?? (receivers.isEmpty ? nil : receivers)
        selection.from = try test.nodes("from", among: allNodes)
        selection.count = try test.count("count")
        if let argument = test.argument("kind") {
            let known = Raft.Message.kinds.map { Bytes(stringLiteral: $0) }
            for kind in argument.values ?? [] where !known.contains(kind) {
                throw parseError("there is no message \"\(kind)\"", at: argument, unknown: kind, among: known)
            }
            selection.kinds = argument.values
        }
        return selection
    }

    func settings() throws(Scenario.ParseError) -> Raft.Settings {
        var settings = Raft.Settings()
        for argument in arguments {
            guard let value = argument.values?.first else { continue }
            switch argument.key {
            case "pre-vote": settings.preVote = try flag(value, argument)
            case "check-quorum": settings.checkQuorum = try flag(value, argument)
            case "no-op": settings.appendsNoOp = try flag(value, argument)
            case "inflight": settings.maxInflight = try count(argument.key) ?? 0
            case "entries": settings.maxEntriesPerAppend = try count(argument.key) ?? 0
            case "bytes": settings.maxBytesPerAppend = try count(argument.key) ?? 0
            case "uncommitted": settings.maxUncommittedBytes = try count(argument.key) ?? 0
            case "snapshot-after": settings.snapshotAfter = try count(argument.key) ?? 0
            case "forwards": settings.maxForwards = try count(argument.key) ?? 0
            case "inflight-bytes": settings.maxInflightBytes = try count(argument.key) ?? 0
            case "chunk": settings.snapshotChunkBytes = try count(argument.key) ?? 0
            case "chunk-window": settings.snapshotWindow = try count(argument.key) ?? 0
            case "trailing": settings.trailingEntries = try count(argument.key) ?? 0
            case "sleep-after": settings.quiesceAfter = try count(argument.key) ?? 0
            case "promotion": settings.promotionDistance = try count(argument.key) ?? 0
            case "reads": settings.maxReads = try count(argument.key) ?? 0
            case "drift": settings.readMode = .lease(driftBound: .percent(Int64(try count(argument.key) ?? 0)))
            case "voters", "learners", "witnesses", "program", "sessions": break
            case _: throw parseError("there is no setting \"\(argument.key)\"", at: argument)
            }
        }
        do throws(Raft.SettingsError) { try settings.check() } catch { throw parseError(error.description) }
        return settings
    }

    private func flag(_ value: Bytes, _ argument: Conformance.Argument) throws(Scenario.ParseError) -> Bool {
        switch value {
        case "on": return true
        case "off": return false
        case _: throw parseError("\(argument.key) must be on or off", at: argument)
        }
    }
}

/// Parsing the arguments of a configuration change.
extension Conformance.Case {
    /// The changes in the input: `v4` makes node 4 a voter, `l4` a learner, `w4` a witness, `r4` removes it, `u4`
    /// changes nothing.
    func changes() throws(Scenario.ParseError) -> [Raft.Change] {
        var changes: [Raft.Change] = []
        for word in input.slice.split(whereSeparator: { $0 <= 0x20 }) {
            switch (word.first, word.dropFirst().decimal.map { NodeID($0) }) {
            case (0x76, let node?): changes.append(.addVoter(node))
            case (0x6c, let node?): changes.append(.addLearner(node))
            case (0x77, let node?): changes.append(.addWitness(node))
            case (0x72, let node?): changes.append(.remove(node))
            case (0x75, let node?): changes.append(.update(node))
            case (_, _): throw parseError("\"\(Bytes(Array(word)))\" is not a change: write v4, l4, w4, r4 or u4")
            }
        }
        return changes
    }

    func transition() throws(Scenario.ParseError) -> Raft.Transition {
        guard let argument = argument("transition") else { return .automatic }
        switch argument.values?.first {
        case "automatic": return .automatic
        case "implicit": return .implicit
        case "explicit": return .explicit
        case _: throw parseError("a transition must be automatic, implicit or explicit", at: argument)
        }
    }
}

extension Conformance.Argument {
    /// Wraps a word of the input, to report an error at it.
    init(_ word: Bytes) {
        self.init(key: word, values: nil, column: 1)
    }
}
