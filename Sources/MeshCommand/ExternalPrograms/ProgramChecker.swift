import MeshCore
import Scenarios
import Simulator

/// Checks that programs follow the contract, that their claims hold, and that their Maelstrom workloads are correct.
///
/// It does not check the linearizability of `workload kv`, which a scenario requests with `always linearizable`.
struct ProgramChecker: Checker {
    typealias Machine = ProgramNode

    static let contract = Property(
        "program-contract", "a program answers every input as docs/guides/external-programs.md says")
    static let agreement = Property("program-agreement", "nodes agree on what they name with \"agree\"")
    static let claims = Property("program-claims", "no program reports \"broken\"")
    static var properties: [Property] { [contract, agreement, claims] }
    static var alwaysCheckedProperties: [Property] { properties }

    /// Checked at the end of a run; see `ProgramChecker+Workloads.swift`.
    static let workload = Property("program-workload", "answers are as the workload of Maelstrom demands")
    static var eventualProperties: [Property] { [workload] }
    static var settlingTime: Interval { .seconds(3) }

    private(set) var violations: [Violation] = []
    /// The client calls, in order.
    var calls: [RecordedCall] = []
    var callIndices: [UInt64: Int] = [:]
    /// How many events of its program each node has received.
    var eventCounts = SortedMap<NodeID, Int>()
    /// The Maelstrom services, and their in-flight replies in order of arrival.
    var services = MaelstromServices()
    var serviceReplies: [(due: Instant, node: NodeID, line: Bytes)] = []
    var random = TestRandom(seed: 1)
    private var values = SortedMap<Bytes, (value: Bytes, evidence: Evidence)>()
    /// Whether a program has done anything but refuse requests.
    private var hasActed: Bool = false
    /// Whether two claims about the same subject were compared.
    private var hasCompared: Bool = false

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<ProgramNode>>, at node: NodeID,
        in simulation: borrowing Simulation<ProgramNode>
    ) {
        // Inspect the effects immediately, because a crash can lose an output that is waiting for the disk.
        var found: ContractViolation?
        var asked: ProgramCall?
        effects.forEach { effect in
            if case .output(.fault(let fault)) = effect { found = fault }
            if case .output(.asked(let call)) = effect { asked = call }
            if case .send = effect { hasActed = true }
        }
        let context = EventContext(event: simulation.eventCount, time: simulation.now, node: node)
        if let asked { record(asked, context) }
        guard let found else { return }
        ContractViolation.record()
        violations.append(
            Violation(
                Self.contract, "the program of \(node) \(found.text)",
                evidence: found.evidence.map { context.evidence($0) }
            ).labeled(Bytes(found.kind.rawValue)))
    }

    mutating func didOutput(_ output: ProgramOutput, _ context: EventContext) {
        switch output {
        case .note, .fault, .asked, .external: break
        case .answer(let reply): if reply.result != nil { hasActed = true }
        case .answered(let id, let body):
            guard let index = callIndices[id], calls[index].answer == nil else { return }
            calls[index].answer = (body, context.time)
        case .broken(let text):
            violations.append(
                Violation(Self.claims, "\(context.node) reports: \(text)", evidence: [context.evidence("\(output)")]))
        case .agree(let subject, let value):
            let evidence = context.evidence("\(output)")
            hasActed = true
            guard let other = values[subject] else { return values[subject] = (value, evidence) }
            hasCompared = true
            guard other.value != value else { return }
            let text =
                "\(subject): \(Self.quoted(other.value)) on \(other.evidence.node), "
                + "\(Self.quoted(value)) on \(context.node)"
            violations.append(Violation(Self.agreement, text, evidence: [other.evidence, evidence]).labeled(subject))
        }
    }

    /// Encloses a JSON value in quotes, unless it is a string and has them already.
    private static func quoted(_ value: Bytes) -> String { value.hasPrefix("\"") ? "\(value)" : "\"\(value)\"" }

    func untestedReason(for property: Property) -> UntestedReason? {
        if property == Self.workload { return untestedWorkloadReason }
        if property == Self.agreement {
            guard !hasCompared else { return nil }
            return UntestedReason(
                reason: "no name was reported twice with \"agree\"", advice: "let the nodes report what they decide")
        }
        guard !hasActed, !calls.contains(where: { $0.operation.outcome == .succeeded }) else { return nil }
        return UntestedReason(
            reason: "the program sent no message and served no request", advice: "add a workload that it serves")
    }
}
