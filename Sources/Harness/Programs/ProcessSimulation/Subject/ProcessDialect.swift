import HistoryCheckers
import MeshCore
import Scenarios
import Simulator
import VirtualHosts

/// Connects a run to the hosts of its processes.
struct ProcessDialect: OpaqueDialect {
    typealias Tested = ProcessSubject
    typealias Base = CustomDialect<ProcessSubject>

    var cluster: ProcessCluster
    var base: Base
    /// The properties of the history that the scenario names, and why each one is undecided.
    private var historyProperties: [Property] = []
    private var undecided: [Property: UntestedReason] = [:]
    /// What the history had tested at the end of the run.
    private var coverage: EvidenceAccount = EvidenceAccount()

    init(_ scenario: Scenario, _ simulation: Simulation<ProcessNode>) {
        cluster = ProcessCluster(scenario)
        base = Base(scenario, simulation)
        if scenario.disk.fileSystem == .ext4 {
            for index in 0..<cluster.nodeCount { cluster.hosts[index].settings.fileSystem = .ext4 }
        }
    }

    static var vocabulary: Scenario.Vocabulary {
        var vocabulary = Base.vocabulary
        vocabulary.custom?.runsProcesses = true
        vocabulary.custom?.modelError = { ClientHistory.validationError(of: $0) }
        return vocabulary
    }

    static func machines(for scenario: Scenario, on layout: NodeLayout) -> @Sendable (NodeID, Random) -> ProcessNode {
        { _, _ in ProcessNode() }
    }

    // MARK: Events

    mutating func willStep(_ input: Input<ProcessNode>, at node: NodeID, _ simulation: borrowing View) {
        switch input {
        case .receive(let message, _), .command(.receive(let message)):
            cluster.add(.packet(message.packet), to: cluster.index(of: node), after: simulation.now)
        case .command(.emit), .command(.lead), .timer, .persisted, .restarted: break
        }
    }

    mutating func willOutput(
        _ output: ProcessNode.Output, _ context: EventContext, in simulation: borrowing Simulation<ProcessNode>,
        _ recorder: inout RunRecorder
    ) {
        if case .packet(let message) = output { cluster.sendOverClientLink(message.packet, simulation) }
    }

    mutating func didChange(
        _ change: HostChange, at node: NodeID, _ simulation: borrowing View, _ recorder: inout RunRecorder
    ) {
        cluster.didChange(change, at: node, simulation.now)
        base.didChange(change, at: node, simulation, &recorder)
    }

    var nextHostTime: Instant? { cluster.nextTime }

    mutating func clockWasSet(of node: NodeID, at time: Instant) { cluster.wake(cluster.index(of: node), after: time) }

    static func perform(_ action: Scenario.Action, statement: Int, in run: inout BasicRun<ProcessSubject>) {
        if case .audit = action {
            let now: Instant = run.now
            run.dialect.cluster.beginInterimAudit(at: now)
            return run.didChange(NodeID(0), restarts: false)
        }
        guard case .operate(let operation, let target) = action else { return }
        for node in run.nodes(target, ofStatement: statement) {
            let now: Instant = run.now
            guard run.dialect.cluster.perform(operation, at: node, statement: statement, now) else { continue }
            if action.info.role == .fault { run.didInject(operation, at: node, statement: statement) }
            if ![.killProcess, .corruptFile, .preempt].contains(action.kind) {
                run.didChange(node, restarts: operation.restartsNode)
            }
        }
    }

    // MARK: Properties

    var violations: [Violation] { cluster.violations }
    var violationCount: Int { cluster.violations.count }

    static func promises(named name: Bytes) -> [Property] {
        guard name == "process-safety" else { return Base.promises(named: name) }
        return ProcessSubject.PropertyChecker.alwaysCheckedProperties
    }

    mutating func demand(_ properties: [Property], nodeCount: Int) {
        historyProperties += properties.filter {
            [ProcessProperties.history, LinearizabilityProperties.linearizable].contains($0)
        }
    }

    mutating func judgeEnd(_ simulation: borrowing View) {
        cluster.quoteLastWords()
        cluster.nameCauses()
        coverage = ClientEvidence(cluster, at: simulation.now)?.coverage ?? coverage
        for property in historyProperties {
            switch cluster.checkHistory(property) {
            case .holds: break
            case .broken(let violation): cluster.violations.append(violation)
            case .unknown(let reason):
                let advice = "let the clients print each invocation and completion as a line of JSON, and flush it"
                undecided[property] = UntestedReason(
                    reason: reason,
                    advice: cluster.history.isEmpty ? advice : "\"mesh replay --output\" shows the lines")
            }
        }
    }

    func complete(_ metrics: inout Metrics) { metrics.evidence = coverage.counts }

    static func needsQuiet(_ property: Property) -> Bool { property == ProcessProperties.progress }

    static func judge(
        _ property: Property, after faultFreeTime: Interval, in run: BasicRun<ProcessSubject>
    ) -> CheckResult {
        let cluster = run.dialect.cluster
        let start = run.recoveryStart ?? run.now - faultFreeTime
        let progress: ClientEvidence.Progress =
            ClientEvidence(cluster, at: run.now)?.progress(since: start, canWait: run.recoveryStart != nil)
            ?? .missing(["no operation has succeeded again"], .operation)
        guard case .missing(let reasons, let topic) = progress else {
            if case .undecided(let reason) = progress { return .unknown(reason) }
            return .holds
        }
        guard cluster.hasRunningClient else { return .unknown("no client was running after the faults") }
        guard faultFreeTime >= ProcessSubject.PropertyChecker.settlingTime else {
            return .unknown("the run ended only \(faultFreeTime) after its last fault")
        }
        let context = EventContext(event: run.eventCount, time: run.now, node: NodeID(0))
        let evidence = (["the run ends"] + reasons.dropFirst()).map { context.evidence($0) }
        return .broken(Violation(property, reasons[0], evidence: evidence).labeled(Bytes(topic.noun(for: 1))))
    }

    static func obstacle(to property: Property, in run: BasicRun<ProcessSubject>) -> UntestedReason? {
        let cluster = run.dialect.cluster
        switch property {
        case CodeProperties.assertions where !cluster.hasEvaluatedAssertion:
            return UntestedReason(reason: "no assertion was evaluated", advice: "use an SDK of Antithesis in a program")
        case ProcessProperties.commands where !cluster.hasCheckedCommand:
            return UntestedReason(
                reason: "no command of the timeline ended", advice: "add: at 5s run \"COMMAND\" on n1")
        case _ where run.dialect.historyProperties.contains(property):
            var account: EvidenceAccount = run.dialect.coverage
            let last: Instant? = cluster.history.openRoutes.isEmpty ? cluster.history.entries.last?.context.time : nil
            account.merge(run.faultRows(lastOperation: last ?? run.now))
            var gap: EvidenceAccount.Gap? = account.gap
            if run.scenario.expectations.contains(where: { $0.claim == .always("cluster-recovers") }),
                gap?.advice.firstRange(of: "cluster-recovers") != nil
            {
                gap?.advice = "\"mesh replay --output\" shows the replies"
            }
            return run.dialect.undecided[property] ?? gap.map(UntestedReason.init)
        case _: return nil
        }
    }

    static func obstacle(to condition: Scenario.Condition, in run: BasicRun<ProcessSubject>) -> UntestedReason? {
        if case .compares = condition { return nil }
        if condition.concernsLeader { return nil }
        return UntestedReason(
            reason: "the state of a process is not visible", advice: "ask it with \"run\" in the timeline")
    }

    // MARK: Presentation

    func signature(_ simulation: borrowing View) -> UInt64 { base.signature(simulation) }

    mutating func changedFacts(
        _ effects: borrowing Outbox<Effect<ProcessNode>>, of node: NodeID, _ simulation: borrowing View
    ) -> [Diagram.Fact] {
        var facts: [Diagram.Fact] = []
        effects.forEach {
            if case .output(.line(let text)) = $0 { facts = [Diagram.Fact(name: "log", value: .text(text))] }
        }
        return facts + leadershipFacts(effects, of: node, simulation)
    }

    static func details(of node: NodeID, in run: BasicRun<ProcessSubject>) -> [String] {
        run.dialect.cluster.lastLines(of: run.dialect.cluster.index(of: node), count: 20).map {
            "\($0.time) \($0.text)"
        }
    }
}
