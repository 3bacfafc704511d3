import MeshCore
import Scenarios
import Simulator

/// A static space-time diagram of a short part of a run, for a document or a bug report.
struct StaticDiagram {
    struct Arrow {
        var from: NodeID
        var to: NodeID
        var sent: Instant
        /// When the message was delivered or lost; `nil` while it is in flight.
        var end: Instant?
        var text: String
        var kind = Kind.usual

        enum Kind: String {
            case usual, lost, late, again, damaged
        }
    }

    /// A period in which a node has a role, is down or is paused.
    struct Span {
        var node: NodeID
        var kind: Kind
        var label = ""
        var start: Instant
        var end: Instant?

        enum Kind: String {
            case leader, candidate, down, paused
        }
    }

    /// A fault of the network, a disk or a node.
    struct FaultPeriod {
        var id: Int
        var text: String
        var start: Instant
        var end: Instant?
    }

    private(set) var title = ""
    private(set) var seed: UInt64?
    private(set) var nodeCount = 0
    private(set) var arrows: [Arrow] = []
    private(set) var spans: [Span] = []
    private(set) var faults: [FaultPeriod] = []
    private(set) var violation: Violation?
    /// The range of virtual time shown.
    private(set) var start = Instant.zero
    private(set) var end = Instant.zero
    private var texts: [String] = []
    private var roles: [NodeID: String] = [:]
    private var terms: [NodeID: UInt64] = [:]

    /// The maximum number of messages drawn.
    static let arrowLimit = 100

    /// Creates a diagram from the diagram records of a run.
    init(_ records: [Diagram.Record]) {
        for record in records { read(record) }
    }

    private mutating func read(_ record: Diagram.Record) {
        switch record {
        case .run(let head):
            (title, seed, nodeCount) = (head.title, head.seed, head.nodeCount)
            (start, end) = (head.start, head.start)
        case .passes(let length): end = end + length
        case .text(let text): texts.append(text)
        case .leaves(let from, let to, let text, _):
            arrows.append(Arrow(from: from, to: to, sent: end, text: texts[text]))
        case .takes(_, let message, let fate): take(message, fate)
        case .lost(let message, _):
            arrows[message].end = end
            arrows[message].kind = .lost
        case .state(let node, let facts): note(facts, of: node)
        case .host(let node, let kind, _): note(kind, of: node)
        case .begins(let fault):
            faults.append(FaultPeriod(id: fault.id, text: fault.label, start: end))
        case .ends(let id):
            if let index = faults.firstIndex(where: { $0.id == id }) { faults[index].end = end }
        case .violation(let broken): violation = violation ?? broken.violation
        case .input, .takesUnknown, .output, .deed, .asks, .answer, .end: break
        }
    }

    private mutating func take(_ message: Int, _ fate: Diagram.DeliveryFlags) {
        guard !fate.contains(.again) else {
            // A duplicate gets its own arrow in a separate array, so that message indices stay valid.
            var copy = arrows[message]
            (copy.end, copy.kind) = (end, .again)
            return copies.append(copy)
        }
        arrows[message].end = end
        if fate.contains(.late) { arrows[message].kind = .late }
        if fate.contains(.damaged) { arrows[message].kind = .damaged }
    }

    /// The messages that arrived a second time.
    private(set) var copies: [Arrow] = []

    private mutating func note(_ facts: [Diagram.Fact], of node: NodeID) {
        var isNew = false
        for fact in facts {
            if fact.name == "role", case .text(let role) = fact.value { (roles[node], isNew) = (role, true) }
            // Custom protocols and stepped programs state only the term that they lead.
            if fact.name == "leads" {
                (roles[node], isNew) = (fact.value == .none ? "follower" : "leader", true)
                if case .number(let term) = fact.value { terms[node] = term }
            }
            if fact.name == "term", case .number(let term) = fact.value { (terms[node], isNew) = (term, true) }
        }
        guard isNew else { return }
        close(node) { $0 == .leader || $0 == .candidate }
        guard let role = roles[node], role != "follower" else { return }
        let kind: Span.Kind = role == "leader" ? .leader : .candidate
        spans.append(Span(node: node, kind: kind, label: "term \(terms[node] ?? 0)", start: end))
    }

    private mutating func note(_ kind: Diagram.HostKind, of node: NodeID) {
        switch kind {
        case .up, .resumed: close(node) { $0 == .down || $0 == .paused }
        case .paused: spans.append(Span(node: node, kind: .paused, start: end))
        case .down:
            close(node) { _ in true }
            spans.append(Span(node: node, kind: .down, start: end))
        }
    }

    private mutating func close(_ node: NodeID, _ matches: (Span.Kind) -> Bool) {
        for index in spans.indices where spans[index].node == node && spans[index].end == nil {
            if matches(spans[index].kind) { spans[index].end = end }
        }
    }
}

// MARK: - Choosing the period

extension StaticDiagram {
    /// Draws the given period, or by default the one around the broken property or the last new leader.
    ///
    /// - Parameter make: Creates the run, which ends at the given virtual time, if any.
    init(from: Instant?, to: Instant?, of make: (Instant?) -> any ErasedRun) {
        let moment = from == nil && to == nil ? Self.moment(of: make(nil)) : nil
        let start = from ?? moment?.start ?? .zero
        var run = make(to ?? moment.map { $0.time + .milliseconds(40) })
        _ = run.advance(to: start)
        run.beginDiagram()
        _ = run.advance()
        self.init(run.takeDiagramRecords())
        // A property that is checked at the end of the run is not yet broken at the end of the diagram.
        violation = violation ?? moment?.violation
        // If there are too many messages, the last ones before the moment are the most relevant.
        if moment != nil, arrows.count > Self.arrowLimit {
            self.start = arrows[arrows.count - Self.arrowLimit].sent
            arrows.removeFirst(arrows.count - Self.arrowLimit)
        } else if arrows.count > Self.arrowLimit {
            end = arrows[Self.arrowLimit].sent
            arrows.removeLast(arrows.count - Self.arrowLimit)
        }
        copies.removeAll { $0.sent < self.start || $0.sent > end }
    }

    /// The most relevant moment of a run, and where the diagram should start.
    private static func moment(of fresh: any ErasedRun) -> (time: Instant, start: Instant, violation: Violation?)? {
        var run = fresh
        run.beginDiagram()
        var clock = Instant.zero
        var lastLeader: Instant?
        var isOver = false
        while !isOver {
            isOver = run.advance(events: 20_000)
            for record in run.takeDiagramRecords() {
                if case .passes(let length) = record { clock = clock + length }
                guard case .state(_, let facts) = record else { continue }
                for fact in facts where fact.name == "role" && fact.value == .text("leader") { lastLeader = clock }
            }
        }
        let violation = run.report.violation
        let evidence = violation?.evidence.map { $0.time } ?? []
        guard let time = evidence.last ?? lastLeader else { return nil }
        let usual = max(.zero, time - .milliseconds(300))
        // The first evidence is included if it is less than 2 s older.
        guard let first = evidence.first(where: { time - $0 < .seconds(2) }) else { return (time, usual, violation) }
        return (time, max(.zero, min(usual, first - .milliseconds(10))), violation)
    }
}
