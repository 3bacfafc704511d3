import MeshCore

/// A reference, with its source range, that can only be validated after the whole file is parsed.
struct DeferredReference {
    enum Kind {
        /// A node that must exist: `n7`.
        case node(UInt64)

        /// The name of a group that must exist.
        case group(Bytes)

        /// The name of a region that must contain a group.
        case region(Bytes)

        /// A word that requires one of these protocols; `what` is the word as it appears in diagnostics.
        case needs([Scenario.ProtocolName], what: String)

        /// A word about leaders, which processes have only with a line `leader`.
        case leaders(what: String)

        /// A time that must not be after the end of the run.
        case moment(Interval)

        /// The value of a setting, identified by its index in ``Scenario/ExplicitSettings``.
        case setting(Int)

        /// Clients that must exist and wait for responses.
        case clients(Scenario.Clients)

        /// An error in a well-formed line; if it were thrown, the search for synonyms would replace its message.
        case mistake(String)

        /// The groups of a partition, none of which may be a subset of another.
        case partition([[NamedTarget]])
    }

    var kind: Kind

    var location: Scenario.Location

    /// The length of the source range in Unicode scalars.
    var length: Int
}

/// A target with its source range.
struct NamedTarget {
    /// A single target, never a list.
    var target: Scenario.Target

    var location: Scenario.Location

    /// The length of the source range in Unicode scalars.
    var length: Int
}

extension Parser {
    /// Records a reference for validation after the whole file is parsed.
    mutating func recordReference(_ kind: DeferredReference.Kind, at token: Token) {
        references.append(DeferredReference(kind: kind, location: location(of: token), length: length(of: token)))
    }

    /// Records that a token requires one of the protocols.
    mutating func require(oneOf names: [Scenario.ProtocolName], for token: Token) {
        if !names.isEmpty { recordReference(.needs(names, what: displayText(token)), at: token) }
    }

    mutating func require(_ name: Scenario.ProtocolName, for token: Token) {
        recordReference(.needs([name], what: displayText(token)), at: token)
    }

    /// Records that a token requires a leader-based protocol.
    mutating func requireLeaders(for token: Token) {
        require(oneOf: [.raft, .own], for: token)
        requireLeaderProbe(for: token)
    }

    mutating func requireLeaderProbe(for token: Token) {
        if knowsProcesses { recordReference(.leaders(what: displayText(token)), at: token) }
    }
}
