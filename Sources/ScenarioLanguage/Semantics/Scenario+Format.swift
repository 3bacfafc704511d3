import MeshCore

extension Scenario {
    /// The newest version of the language.
    package static var newestFormat: Int32 { 2 }

    /// A diagnostic about a valid line, such as one whose meaning differs between formats.
    public struct Warning: Equatable, Sendable {
        public var location: Location

        /// The length of the source range in Unicode scalars, at least 1.
        public var length: Int

        /// What the line means, and what to write instead.
        public var message: String

        public init(at location: Location, length: Int = 1, _ message: String) {
            self.location = location
            self.length = length
            self.message = message
        }

        /// Also compares source positions, which `Location.==` ignores.
        public static func == (left: Warning, right: Warning) -> Bool {
            left.location.isSame(as: right.location) && left.length == right.length
                && Bytes(left.message) == Bytes(right.message)
        }
    }

    /// The scenario's warnings, in source order.
    ///
    /// In an older format they flag the lines whose meaning differs in the newest format. A scenario in the newest
    /// format rarely has any.
    public var warnings: [Warning] {
        var found = parserWarnings
        if format < Scenario.newestFormat { found += format1Warnings }
        return found.sorted { $0.location.isBefore($1.location) }
    }

    /// The format declared by the canonical text: the newest, unless that would change the meaning of a statement.
    package var printedFormat: Int32 {
        format < Scenario.newestFormat && format1Warnings.isEmpty ? Scenario.newestFormat : format
    }

    /// Warnings for the statements whose semantics differ in format 1, however they are spelled.
    private var format1Warnings: [Warning] {
        var found: [Warning] = []
        for expectation in expectations {
            guard let message = expectation.claim.format1Meaning else { continue }
            found.append(Warning(at: expectation.location, length: 6, message))
        }
        for case .event(let event) in timeline where event.action.stopsNodes {
            guard event.action.targets.contains(where: { $0.mayChooseStoppedNodes }) else { continue }
            found.append(
                Warning(
                    at: event.location,
                    "format 1 may choose a node that is down; \"format 2\" chooses among running nodes"))
        }
        return found
    }
}

// MARK: - Differences between formats 1 and 2

extension Scenario.Claim {
    /// A description of the claim's format 1 semantics, or `nil` if all formats agree.
    ///
    /// The runner must consult ``Scenario/format`` for every claim that has such a description.
    fileprivate var format1Meaning: String? {
        guard case .within(_, let event, let condition) = self,
            event == nil ? condition.mayHoldAtStart : !condition.countsFromEvent
        else { return nil }
        return "format 1 accepts this if it is already true; in \"format 2\" it must stay true or become true again"
    }
}

extension Scenario.Condition {
    /// Whether only what happens after the event of a `within` can make the condition true.
    package var countsFromEvent: Bool {
        if case .answered = self { true } else { self == .progress }
    }

    /// Whether the condition can be true before any node has taken a step.
    fileprivate var mayHoldAtStart: Bool {
        switch self {
        case .oneLeader, .leader, .progress, .knows, .voters, .asleep, .fact, .answered, .same: return false
        case .among(let condition, _): return condition.mayHoldAtStart
        case .protocolConverged: return true
        case .noLeader, .caughtUp, .converged, .nobodyKnows, .membership, .nobodySuspects, .compares: return true
        }
    }
}

extension Scenario.Action {
    /// Whether the action stops running nodes.
    package var stopsNodes: Bool { kind == .crash || kind == .crashAtSync || kind == .pause }
}

extension Scenario.Target {
    /// Whether some of the target's nodes are chosen at random among nodes that may be down.
    fileprivate var mayChooseStoppedNodes: Bool {
        switch self {
        // Followers are running by definition.
        case .random(_, of: let set), .share(_, of: let set): return set != .followers
        case .allBut(let excluded): return excluded.mayChooseStoppedNodes
        case .list(let parts): return parts.contains { $0.mayChooseStoppedNodes }
        case .node, .nodes, .group, .region, .leader, .previousLeader, .followers, .minority, .majority, .all, .any,
            .rest, .crashed, .paused, .healthy:
            return false
        }
    }
}

extension Parser {
    /// Warns about a spelling that has a different meaning in format 1.
    ///
    /// The syntax tree records the intended meaning, so its canonical text means the same in every format.
    mutating func warnAboutFormat1Spelling(_ message: String, at token: Token) {
        scenario.parserWarnings.append(Scenario.Warning(at: location(of: token), length: length(of: token), message))
    }

    /// The number after the `format` keyword, wherever it appears in the file; 1 by default.
    ///
    /// The format also applies to the lines above the declaration. An invalid number is rejected when its line is
    /// parsed.
    var declaredFormat: Int32 {
        for line in TextFile.Lines(source) {
            let text = line.drop { $0 == 0x20 || $0 == 0x09 }
            guard text.first == UInt8(ascii: "f") else { continue }
            var lexer = Lexer(source: source, from: text.startIndex, to: text.endIndex, line: 1)
            if let word = try? lexer.next(), matches(word, "format"), let number = try? lexer.next() {
                return matches(number, "2") ? 2 : 1
            }
        }
        return 1
    }
}
