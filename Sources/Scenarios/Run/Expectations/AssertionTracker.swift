public import MeshCore
import Simulator

/// A coverage mark or fault point in a machine's code that campaigns should reach.
public struct CodeMark: Equatable, Sendable {
    public var name: Bytes
    /// Whether this is a fault point rather than a `sometimes`.
    public var isFault: Bool
    /// How often it was reached with its condition true or its fault enabled.
    public var count: UInt64

    /// The mark as campaign reports show it.
    public var text: String { "\(isFault ? "fault" : "sometimes") \"\(name)\"" }
}

/// Collects the results of assertions, coverage marks and fault points in machine code; see `Outbox.always(_:_:)`.
@usableFromInline
struct AssertionTracker: Sendable {
    private(set) var violations: [Violation] = []
    @usableFromInline private(set) var violationCount = 0
    private(set) var marks: [CodeMark] = []
    /// Whether an assertion was evaluated, which is a check even in a scenario without expectations.
    private(set) var hasEvaluated: Bool = false
    /// How often each node has reached each of its enabled fault points.
    private var faultCounts: SortedMap<NodeID, SortedMap<Bytes, Int>> = SortedMap()
    /// The Byzantine nodes whose assertions do not count.
    var exemptNodes: [NodeID] = []

    func count(ofFault name: Bytes, at node: NodeID) -> Int { faultCounts[node]?[name] ?? 0 }

    mutating func note(_ notes: [Probe.Note], _ context: EventContext) {
        for note in notes where !note.isLogLine {
            guard note.kind == .always else {
                count(note)
                if note.kind == .fault, note.isTrue {
                    faultCounts[context.node, default: SortedMap()][note.key, default: 0] += 1
                }
                continue
            }
            if exemptNodes.contains(context.node) { continue }
            hasEvaluated = true
            guard !note.isTrue, violations.isEmpty else { continue }
            let reason = note.reason.isEmpty ? "" : ": \(note.reason)"
            let text = "\(context.node) breaks \"\(note.name)\"\(reason)"
            let evidence = [context.evidence("it is false")]
            add(Violation(CodeProperties.assertions, text, evidence: evidence).labeled(note.key))
        }
    }

    /// Adds a violation that breaks every run as an assertion does, unless there is one already.
    mutating func add(_ violation: Violation) {
        if violations.isEmpty { (violations, violationCount) = ([violation], 1) }
    }

    /// Counts a mark whose name is known only at run time.
    mutating func count(mark name: Bytes, isTrue: Bool) {
        let index = marks.firstIndex { !$0.isFault && $0.name == name } ?? marks.count
        if index == marks.count { marks.append(CodeMark(name: name, isFault: false, count: 0)) }
        if isTrue { marks[index].count += 1 }
    }

    private mutating func count(_ note: Probe.Note) {
        let isFault = note.kind == .fault
        if let index = marks.indices.first(where: { marks[$0].isFault == isFault && marks[$0].name.equals(note.name) })
        {
            if note.isTrue { marks[index].count += 1 }
        } else {
            marks.append(CodeMark(name: note.key, isFault: isFault, count: note.isTrue ? 1 : 0))
        }
    }
}

extension Probe.Note {
    /// Whether the note is a line of the node's log, which has a text but no name.
    var isLogLine: Bool { !reason.isEmpty && name.equals("") }
}
