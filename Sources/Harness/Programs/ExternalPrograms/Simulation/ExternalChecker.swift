import CampaignEngine
import Foundation
import MeshCore
import Scenarios
import Simulator
import Synchronization

/// Checks that programs follow the contract, that their claims hold, and that their replies and states are correct.
///
/// Of a node that is or was Byzantine, it checks only the contract. It does not check the linearizability of
/// `workload kv`, which a scenario requests with `always linearizable`.
struct ExternalChecker: OutputChecker, StepChecker, HostChecker, ReleaseChecker, InjectionChecker, TwinChecker {
    typealias Machine = ExternalNode

    static let contract = Property(
        "program-contract", "a program answers every input as docs/guides/writing-a-stepped-program.md says")
    static let agreement = Property("program-agreement", "nodes agree on what they name with \"agree\"")
    static let claims = Property("program-claims", "no program reports \"broken\"")
    static let invariants: Property = Property(
        "program-invariants", "the states of all nodes satisfy the declared invariants")
    static var properties: [Property] { [contract, agreement, claims, invariants] }
    static var alwaysCheckedProperties: [Property] { properties }
    static var conditionalProperties: [Property] { [agreement, invariants] }

    /// Checked at the end of a run; see `ExternalChecker+Workloads.swift`.
    static let workload = Property("program-workload", "answers are as the workload or its model demands")
    static let convergence: Property = Property(
        "program-convergence", "the nodes end in the states that the program declares")
    static var eventualProperties: [Property] { [workload, convergence] }
    static var settlingTime: Interval { .seconds(3) }
    static var exemptsByzantineNodes: Bool { true }

    var violations: [Violation] = []
    let checkedHistory: CheckedHistory = CheckedHistory()
    private(set) var logs: ExternalLog = ExternalLog()
    /// The client calls, in order.
    var calls: [RecordedCall] = []
    var callIndices: [UInt64: Int] = [:]
    /// The workloads that can be checked, in order of their first call.
    var workloads: [ExternalWorkload] = []
    let undecided: UndecidedCheck = UndecidedCheck()
    /// `nil` unless the program has written `declare`.
    var published: PublishedStates?
    /// Whether a duplicated or reordered message would deserve a warning.
    var needsOrderedLinks: Bool = false
    /// Whether a node has started, and its program was not written for Maelstrom.
    private(set) var isStepped: Bool = false
    private var hasStarted: Bool = false
    /// How many events of its program each node has received.
    var eventCounts = SortedMap<NodeID, Int>()
    /// The same for the latest twin of each node, with the twin's number.
    var twinEventCounts: SortedMap<NodeID, (twin: UInt64, count: Int)> = SortedMap()
    private(set) var byzantineNodes: [NodeID] = []
    /// The Maelstrom services, and their in-flight replies in order of arrival.
    var services = MaelstromServices()
    var serviceReplies: [(due: Instant, node: NodeID, line: Bytes)] = []
    var random = TestRandom(seed: 1)
    /// The value of each subject, with its first report by each honest node.
    private var values = SortedMap<Bytes, (value: Bytes, evidence: [Evidence])>()
    /// The honest nodes whose programs have done anything but refuse requests.
    private var activeNodes: [NodeID] = []
    /// For each honest node, the honest nodes with whose claims its own were compared.
    private var comparisons = SortedMap<NodeID, [NodeID]>()

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<ExternalNode>>, at node: NodeID,
        in simulation: borrowing Simulation<ExternalNode>
    ) {
        // Inspect the effects immediately, because a crash can lose an output that is waiting for the disk.
        var outputs: [ExternalOutput]?
        effects.forEach { effect in
            switch effect {
            case .output(let output): outputs = (outputs ?? []) + [output]
            case .send: noteActivity(of: node)
            case _: break
            }
        }
        if !hasStarted { (hasStarted, isStepped) = (true, simulation[node].isStepped) }
        if needsOrderedLinks { warnIfUnordered(simulation.network.statistics) }
        exemptByzantineNodes(of: simulation)
        if !isStepped { logs.add(simulation[node].latestErrors, of: node, at: simulation.now) }
        guard let outputs else { return }
        let context = simulation.eventContext(at: node)
        var state: ExternalState?
        for output in outputs {
            switch output {
            case .fault(let fault): violations.append(Self.violation(fault, by: "the program of \(node)", context))
            case .asked(let call): record(call, context)
            case .declared(let declaration, _): declare(declaration, context, simulation)
            case .published(let latest): state = latest
            case .note(let text): logs.add(text.storage + [10], of: node, at: context.time)
            case .answer, .agree, .broken, .answered, .external: break
            }
        }
        if let state, !byzantineNodes.contains(node) { publish(state, context) }
    }

    mutating func willInject(
        _ message: ExternalMessage, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<ExternalNode>
    ) { exempt(from) }

    mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<ExternalNode>>, at node: NodeID,
        in simulation: borrowing Simulation<ExternalNode>
    ) {
        exempt(node)
        let context = simulation.eventContext(at: node)
        effects.forEach { effect in
            guard case .output(.fault(let fault)) = effect else { return }
            violations.append(Self.violation(fault, by: "the program of the twin of \(node)", context))
        }
    }

    private mutating func noteActivity(of node: NodeID) {
        if !byzantineNodes.contains(node) { activeNodes.insertInOrder(node) }
    }

    /// Exempts a node from the start of its fault, even if it takes no step for a while.
    mutating func exemptByzantineNodes(of simulation: borrowing Simulation<ExternalNode>) {
        for node in simulation.everByzantineNodes { exempt(node) }
    }

    /// Ignores a node's claims and states, including the earlier ones, which it may now contradict.
    private mutating func exempt(_ node: NodeID) {
        guard !byzantineNodes.contains(node) else { return }
        byzantineNodes.append(node)
        published?.forget(node)
        activeNodes.removeAll { $0 == node }
        comparisons[node] = nil
        for other in comparisons.keys { comparisons[other]?.removeAll { $0 == node } }
        for subject in values.keys { values[subject]?.evidence.removeAll { $0.node == node } }
    }

    static func violation(_ fault: ContractViolation, by culprit: String, _ context: EventContext) -> Violation {
        ContractViolation.record()
        let violation: Violation = Violation(
            contract, "\(culprit) \(fault.text)", evidence: fault.evidence.map { context.evidence($0) }
        )
        .labeled(Bytes(fault.kind.rawValue))
        guard fault.kind == .exited else { return violation }
        return CrashCause.added(to: violation, quotedAfter: ContractViolation.quotePrefix, isExit: fault.isExit)
    }

    private static let hasWarned: Atomic<Bool> = Atomic(false)

    private mutating func warnIfUnordered(_ statistics: NetworkStatistics) {
        guard statistics.duplicated > 0 || statistics.reordered > 0 else { return }
        needsOrderedLinks = false
        guard !Self.hasWarned.exchange(true, ordering: .relaxed) else { return }
        let text = "warning: the program declares ordered links, but the scenario duplicates or reorders messages\n"
        try? FileHandle.standardError.write(contentsOf: Data(text.utf8))
    }

    func violation(of property: Property, atEndOf simulation: borrowing Simulation<ExternalNode>) -> Violation? {
        if property == .repliesSoFar { return violationOfRepliesSoFar(nodes: simulation.nodes) }
        if property == Self.convergence { return convergenceViolation(atEndOf: simulation) }
        if property == CodeProperties.converged, Self.runningStates(simulation).contains(where: { $1 != nil }) {
            return divergence(in: simulation)
        }
        return workloadViolation(atEndOf: simulation)
    }

    mutating func didOutput(_ output: ExternalOutput, _ context: EventContext) {
        switch output {
        case .note, .fault, .asked, .external, .declared, .published: break
        case .answer(let reply):
            if reply.result != nil { noteActivity(of: context.node) }
            // A node cannot tell that it answers a call if another node or incarnation got it.
            guard let index = callIndices[reply.request] else { return }
            didOutput(.answered(reply.request, calls[index].call.reply(reply.result)), context)
        case .answered(let id, let body):
            guard let index = callIndices[id], calls[index].answer == nil else { return }
            calls[index].answer = (body, context.time, calls.count)
        case .broken(let text):
            guard !byzantineNodes.contains(context.node) else { return }
            violations.append(
                Violation(Self.claims, "\(context.node) reports: \(text)", evidence: [context.evidence("\(output)")]))
        case .agree(let subject, let value):
            guard !byzantineNodes.contains(context.node) else { return }
            let evidence = context.evidence("\(output)")
            noteActivity(of: context.node)
            guard let other = values[subject], let first = other.evidence.first else {
                return values[subject] = (value, [evidence])
            }
            for earlier in other.evidence { comparisons[context.node, default: []].insertInOrder(earlier.node) }
            guard other.value != value else {
                if !other.evidence.contains(where: { $0.node == context.node }) {
                    values[subject]?.evidence.append(evidence)
                }
                return
            }
            let text =
                "\(subject): \(Self.quoted(other.value)) on \(first.node), "
                + "\(Self.quoted(value)) on \(context.node)"
            violations.append(Violation(Self.agreement, text, evidence: [first, evidence]).labeled(subject))
        }
    }

    /// Encloses a value in one pair of quotes, so that the signature of a failure leaves out all of it.
    static func quoted(_ value: Bytes) -> String {
        let text = CanonicalForm.parse(value.storage)?.string.map { "\(Bytes($0))" } ?? "\(value)"
        return "\"\(ContractViolation.short(String(text.map { $0 == "\"" ? "'" : $0 })))\""
    }

    func requires(_ property: Property, after operations: [Bytes]) -> Bool {
        property == Self.invariants && published?.declaration.invariants.isEmpty == false
    }

    func untestedReason(for property: Property) -> UntestedReason? {
        switch property {
        case Self.workload: return untestedWorkloadReason
        case Self.invariants: return untestedInvariantsReason
        case Self.convergence: return untestedConvergenceReason
        case CodeProperties.converged: return published?.declaration.converging == nil ? nil : untestedConvergenceReason
        case Self.agreement:
            guard comparisons.values.allSatisfy(\.isEmpty) else { return nil }
            guard byzantineNodes.isEmpty else {
                return UntestedReason(
                    reason: "honest nodes reported no name twice with \"agree\"",
                    advice: "leave two nodes honest, and let them report what they decide")
            }
            return UntestedReason(
                reason: "no name was reported twice with \"agree\"", advice: "let the nodes report what they decide")
        case _: return idleReason
        }
    }

    /// Why any safety property would have held, because the program did nothing.
    var idleReason: UntestedReason? {
        guard activeNodes.isEmpty,
            !calls.contains(where: { $0.operation.outcome == .succeeded && !byzantineNodes.contains($0.context.node) })
        else { return nil }
        return UntestedReason(
            reason: "the program sent no message and served no request", advice: "add a workload that it serves")
    }
}
