import Foundation
import MeshCore
import Scenarios
import Simulator

/// Watches the programs and the clients of `run maelstrom`, and checks the history when the clients have finished.
struct MaelstromChecker: OutputChecker, HostChecker, InputChecker, ReleaseChecker, LossChecker {
    typealias Machine = MaelstromMachine

    enum Ending {
        /// The clients have finished, or a program has violated the contract.
        case finished
        /// The test is cut short for this reason.
        case aborted(String)
    }

    static let workload: Property = Property("maelstrom-workload", "the history is as the workload demands")
    static var properties: [Property] { [ExternalChecker.contract, workload] }
    static var alwaysCheckedProperties: [Property] { properties }

    /// How often, in real time, logs are copied and progress is shown.
    static let tickInterval: Interval = .milliseconds(50)

    private(set) var violations: [Violation] = []
    let checkedHistory: CheckedHistory = CheckedHistory()
    private(set) var logs: ExternalLog = ExternalLog()
    private(set) var isOver: Bool = false
    var hadFault: Bool = false
    let isInRealTime: Bool
    /// By how much real time is ahead of virtual time, as far as the simulation need not catch up.
    var skipped: Interval = .zero

    /// `nil` if the scenario is not run by `mesh test`.
    private let test: MaelstromTest? = MaelstromTest.running
    private let folder: ExternalFolder = ExternalFolder(isStepped: false)
    private let origin: ContinuousClock.Instant = .now
    private var nextTick: Instant = .zero
    private var commands: [(command: MaelstromMachine.Command, node: NodeID)] = []
    private var launchCount: Int = 0
    /// The end of the standard error of each node's present process.
    private var errors: [NodeID: [UInt8]] = [:]
    private var violation: (node: NodeID, found: ContractViolation)?

    /// `mesh test` uses real time, because virtual time hides races between threads and the cost of computing.
    init() { isInRealTime = test != nil || !VirtualProcess.isAvailable }

    /// The real time since the run began.
    var wallTime: Instant { .zero + Interval(origin.duration(to: .now)) }

    mutating func takeCommands() -> [(command: MaelstromMachine.Command, node: NodeID)] {
        defer { commands = [] }
        return commands
    }

    func untestedReason(for property: Property) -> UntestedReason? {
        isOver ? nil : UntestedReason(reason: "the clients did not finish", advice: "lengthen the duration")
    }

    // MARK: - Events

    mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        guard case .receive(let envelope, from: let sender) = copy input else { return }
        test?.log.received(envelope, from: sender, at: node, cause: simulation.cause, simulation.now)
    }

    mutating func willRelease(
        _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        guard case .send(let envelope, to: let receiver) = copy effect, violation == nil else { return }
        func exists(_ name: String) -> Bool {
            simulation[node].node?.router.isNodeOrService(name) != false
                || simulation[simulation.clientsNode].clients?.client(named: name) != nil
        }
        // A node may forward a message in the name of its sender.
        guard exists(envelope.source) else { return violation = (node, .forged(envelope.source)) }
        guard exists(envelope.destination) else {
            let text = "sent a message to \"\(envelope.destination)\", which does not exist"
            return violation = (node, ContractViolation(.unknown, text))
        }
        test?.log.sent(envelope, from: node, to: receiver, cause: simulation.eventCount, simulation.now)
    }

    mutating func didLose(_ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing Simulation<Machine>)
    {
        test?.log.lost(from: from, to: to, cause: simulation.cause, isAtOnce: reason == .network, simulation.now)
    }

    mutating func didOutput(_ output: MaelstromMachine.Output, _ context: EventContext) {
        switch output {
        case .log(let bytes): log(bytes, of: context.node, at: context.time)
        case .violation(let found, let index): violation = violation ?? (NodeID(UInt64(index + 1)), found)
        }
    }

    mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>) {
        guard !isOver, simulation[node].node != nil else { return }
        let notice: MaelstromMachine.NodeChange
        switch change {
        case .started:
            commands.append((.launch(in: folder, number: launchCount, isInRealTime: isInRealTime), node))
            (notice, launchCount, errors[node]) = (.started, launchCount + 1, nil)
        case .crashed:
            stop(node, simulation)
            commands.removeAll { $0.node == node }
            notice = .killed
        case .paused, .resumed:
            simulation[node].node?.process?.signal(change == .paused ? SIGSTOP : SIGCONT)
            notice = change == .paused ? .paused : .resumed
        case .storageFailed, .refused, .salvaged: return
        }
        commands.append((.notice(notice, node: Int(node.rawValue) - 1), simulation.clientsNode))
        if simulation.now > .zero { test?.log.note(notice.rawValue, at: node, simulation.now) }
    }

    private mutating func stop(_ node: NodeID, _ simulation: borrowing Simulation<Machine>) {
        simulation[node].node?.virtualProgram?.kill()
        log(simulation[node].node?.process?.end() ?? [], of: node, at: simulation.now)
        test?.log.endLog(of: node)
    }

    private mutating func log(_ bytes: [UInt8], of node: NodeID, at time: Instant) {
        guard !bytes.isEmpty else { return }
        logs.add(bytes, of: node, at: time)
        test?.log.logged(bytes, by: node)
        errors[node, default: []] += bytes
        if let count = errors[node]?.count, count > 1 << 15 { errors[node]?.removeFirst(count - 1 << 14) }
    }
}

// MARK: - The end of a test

extension MaelstromChecker {
    /// Returns why the test ends now, if it does.
    mutating func ending(of simulation: borrowing Simulation<Machine>) -> Ending? {
        let clientsNode = simulation.clientsNode
        guard let phase = simulation[clientsNode].clients?.phase else {
            return .aborted("the text after \"run maelstrom\" names no workload and command")
        }
        test?.log.workloadStart = simulation[clientsNode].clients?.start
        if test?.console.isInterrupted == true { return .aborted("the test was interrupted") }
        if let (node, found) = violation {
            let hasFailed = simulation[node].node?.virtualProgram?.hasFailed == true
            return hasFailed ? .aborted("the program of \(node) \(found.text)") : .finished
        }
        if phase == .over { return .finished }
        guard simulation.status(of: clientsNode) == .running else { return .aborted("the clients' node was stopped") }
        if simulation.now >= test?.end ?? .distantFuture { return .aborted("the clients did not finish") }
        guard case let wallTime = wallTime, wallTime >= nextTick else { return nil }
        nextTick = wallTime + Self.tickInterval
        for node in simulation.nodes {
            log(simulation[node].node?.process?.takeErrors() ?? [], of: node, at: simulation.now)
        }
        test?.tick(phase.rawValue, requestCount: simulation[clientsNode].clients?.history.operations.count ?? 0)
        return nil
    }

    /// Stops the programs and checks the history.
    ///
    /// - Returns: Why the verdict is unknown, if it is.
    mutating func conclude(_ ending: Ending, _ simulation: borrowing Simulation<Machine>) -> String? {
        let found = violation.map { explained($0.found, of: $0.node, simulation) }
        for node in simulation.nodes where simulation.status(of: node) != .crashed { stop(node, simulation) }
        isOver = true
        let reason: String? = if case .aborted(let text) = ending { text } else { nil }
        guard let clients = simulation[simulation.clientsNode].clients else { return reason }
        var outcome = TestOutcome(clients, faults: test?.faults ?? [], at: simulation.now)
        if var found, let node = violation?.node, reason == nil {
            found.errors = String(decoding: errors[node, default: []].suffix(1 << 14), as: UTF8.self)
            outcome.violation = (clients.options.nodes[Int(node.rawValue) - 1], found)
            violations.append(
                ExternalChecker.violation(found, by: "the program of \(node)", simulation.eventContext(at: node)))
        } else {
            outcome.check(hadFault: hadFault, hasLoss: simulation.network.base.loss > .zero, console: test?.console)
            outcome.unknownReason = reason ?? outcome.unknownReason
        }
        checkedHistory.keep(outcome.history.history, outcome.model, clients.options.consistencyModels)
        test?.finish(with: outcome, files: folder)
        let context = simulation.eventContext(at: simulation.clientsNode)
        for finding in outcome.findings where reason == nil {
            let evidence = finding.details.isEmpty ? finding.lines.map { context.evidence($0) } : finding.details
            let text = "\(finding.property): \(finding.text)"
            let violation: Violation = Violation(Self.workload, text, evidence: evidence)
            violations.append(violation.classified(as: Bytes(finding.property)))
        }
        return violations.isEmpty ? outcome.unknownReason : nil
    }

    /// Adds to a missing reply what the program did instead.
    private func explained(
        _ violation: ContractViolation, of id: NodeID, _ simulation: borrowing Simulation<Machine>
    ) -> ContractViolation {
        guard violation.kind == .silent, let node = simulation[id].node else { return violation }
        var violation = violation
        if let length = node.process?.unfinishedCount ?? node.virtualProgram?.partialLine.count, length > 0 {
            violation.text += "; its output ends with \(length) bytes without the end of a line"
        }
        if let stray = simulation[simulation.clientsNode].clients?.strayReplies, stray.count > 0 {
            violation.text += "; \(stray.first)"
        }
        if !node.held.isEmpty { violation.text += "; other nodes' messages for it are held until it answers" }
        return violation
    }
}

extension Simulation<MaelstromMachine> {
    fileprivate var clientsNode: NodeID { NodeID(UInt64(nodeCount)) }
}
