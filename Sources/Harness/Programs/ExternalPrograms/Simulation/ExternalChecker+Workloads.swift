import Foundation
import HistoryCheckers
import MeshCore
import Scenarios
import Simulator
import Synchronization

/// A client call with its response, if any.
struct RecordedCall: Sendable {
    var call: ClientCall
    var context: EventContext
    /// The response, and the number of calls that began before it.
    var answer: (body: Bytes, time: Instant, callCount: Int)?

    var operation: TestOperation {
        var operation = call.operation(at: "\(context.node)", context.time, answeredBy: answer?.body)
        operation.returned = answer?.time
        operation.event = context.event
        return operation
    }
}

/// Why the latest check of the workloads decided nothing.
///
/// A checker cannot change during its final check, which alone sees the final reads, so this is a reference.
final class UndecidedCheck: Sendable {
    let reason: Mutex<String?> = Mutex(nil)
    /// The number of calls before the first final reads.
    let firstCallCount: Mutex<Int?> = Mutex(nil)
}

// MARK: - Clients

extension ExternalChecker {
    mutating func record(_ call: ClientCall, _ context: EventContext) {
        callIndices[call.id] = calls.count
        calls.append(RecordedCall(call: call, context: context))
        if call.workload.isChecked, !workloads.contains(call.workload) { workloads.append(call.workload) }
    }

    func workloadViolation(atEndOf simulation: borrowing Simulation<ExternalNode>) -> Violation? {
        // The final reads happen in a separate branch of the run.
        var branch = copy simulation
        for machine in branch.nodes.flatMap({ [branch[$0], branch.twin(of: $0)] }) {
            if let machine { machine.program?.beginFinalReads(after: machine.sentCount) }
        }
        var observer = FinalReadObserver(environment: self)
        return observer.checkWorkloads(&branch)
    }

    /// Checks the workloads that need no final reads; in the others, what is missing may yet arrive.
    func violationOfRepliesSoFar(nodes: [NodeID]) -> Violation? {
        for workload in workloads {
            let hasFinalReads: Bool? =
                workload.model.map { $0.finalOperation != nil }
                ?? (try? TestWorkloads.make("\(workload.name)"))?.hasFinalRequests
            guard hasFinalReads == false else { continue }
            let result = ExternalHistory(calls, of: workload, running: nodes).check(keepingIn: checkedHistory)
            if case .broken(let violation) = result { return violation }
        }
        return nil
    }

    /// Why the responses to one of the workloads prove nothing; `nil` if all were tested.
    var untestedWorkloadReason: UntestedReason? {
        guard !calls.isEmpty else {
            return UntestedReason(reason: "no client called the program", advice: "add clients: \"workload program\"")
        }
        guard !workloads.isEmpty else {
            return UntestedReason(
                reason: "the operations are the program's own, and have no model",
                advice: "name a \"model\" or one of Maelstrom's workloads, or check the nodes' states instead")
        }
        return undecided.reason.withLock { $0 }.map {
            UntestedReason(reason: $0, advice: "name a workload that the program serves, and let it run longer")
        }
    }
}

extension FinalReadObserver {
    private var calls: [RecordedCall] { environment.calls }

    fileprivate mutating func checkWorkloads(_ simulation: inout Simulation<ExternalNode>) -> Violation? {
        let (end, count, lastCall) = (simulation.now, calls.count, calls.last?.context.time ?? .zero)
        let first = environment.undecided.firstCallCount.withLock { first in
            if first == nil { first = count }
            return first
        }
        // A real-time program cannot go back to before an earlier drain, whose values the run has not seen.
        if !environment.isStepped, first != count { environment.workloads.removeAll { $0.model == .totalQueue } }
        guard checkResponses(&simulation) != nil else { return nil }
        // Some programs exchange state only every few seconds, so a value is lost only if it is still missing then.
        // A queue stays drained, whereas other final reads are repeated.
        if !environment.workloads.contains(where: { $0.model == .totalQueue }) {
            environment.calls.removeSubrange(count...)
        }
        let recovery = (environment.published?.declaration ?? ExternalDeclaration()).settlingTime
        let later = max(end + recovery - ExternalChecker.settlingTime, lastCall + recovery, simulation.now)
        _ = RealTimeRunner.run(&simulation, until: later, observing: &self)
        return checkResponses(&simulation)
    }

    private mutating func checkResponses(_ simulation: inout Simulation<ExternalNode>) -> Violation? {
        let running = ExternalChecker.runningStates(simulation).map { $0.0 }
        let known = environment.violations.count
        var undecided: String?
        for workload in environment.workloads {
            for node in running where !makeFinalReads(of: workload, at: node, &simulation) {
                if environment.violations.count > known { return environment.violations[known] }
                let evidence = simulation.eventContext(at: node).evidence("is silent")
                return Violation(
                    ExternalChecker.workload, "\(node) \(ContractViolation.noFinalResponse)", evidence: [evidence])
            }
            switch ExternalHistory(calls, of: workload, running: running).check(keepingIn: environment.checkedHistory) {
            case .broken(let violation): return violation
            case .unknown(let reason):
                undecided = undecided ?? "in \(workload.model?.name ?? "\(workload.name)"), \(reason)"
            case .holds: break
            }
        }
        environment.undecided.reason.withLock { $0 = undecided }
        return nil
    }

    /// Returns whether a node answers the final reads of a workload.
    private mutating func makeFinalReads(
        of workload: ExternalWorkload, at node: NodeID, _ simulation: inout Simulation<ExternalNode>
    ) -> Bool {
        if let model = workload.model {
            guard let name = model.finalOperation else { return true }
            return finalRead(node, Bytes("{\"type\":\"\(name)\",\"client\":0,\"random\":0}"), workload, &simulation)
                != nil
        }
        guard let generator = try? TestWorkloads.make("\(workload.name)") else { return true }
        var last: TestOperation?
        while let body = generator.finalRequest(after: last) {
            last = finalRead(node, Bytes(Array(CanonicalJSON.text(body))), workload, &simulation)
            if last == nil { return false }
        }
        return true
    }

    /// Sends a final read to a node, with up to three attempts.
    ///
    /// - Returns: The successful operation; `nil` if there is none.
    private mutating func finalRead(
        _ node: NodeID, _ body: Bytes, _ workload: ExternalWorkload, _ simulation: inout Simulation<ExternalNode>
    ) -> TestOperation? {
        for _ in 0..<3 {
            let id = UInt64.max - UInt64(calls.count)
            let call = ClientCall(workload: workload, client: 0, id: id, body: body, isFinal: true)
            simulation.command(.call(call), at: node, observing: &self)
            guard let index = environment.callIndices[id] else { return nil }
            for _ in 0..<40 where calls[index].answer == nil {
                _ = RealTimeRunner.run(&simulation, until: simulation.now + .milliseconds(50), observing: &self)
            }
            if calls[index].operation.outcome == .succeeded { return calls[index].operation }
        }
        return nil
    }
}

// MARK: - Services and crashes

extension ExternalChecker {
    mutating func willRelease(
        _ effect: borrowing Effect<ExternalNode>, at node: NodeID, in simulation: borrowing Simulation<ExternalNode>
    ) {
        exemptByzantineNodes(of: simulation)
        guard case .output(.external(let text)) = copy effect, let line = MaelstromMessage(text) else { return }
        if line.isForClient, let number = line.body["in_reply_to"] as? Int {
            let nodes = simulation.nodes
            serviceReplies.insert((simulation.now, nodes[number % nodes.count], text), at: 0)
            return
        }
        let answer = MaelstromMessage(from: line.destination, to: line.source, services.answer(line, &random))
        // Each direction has the same latency as a link between nodes.
        let latency = simulation.network.base.latency
        let due = simulation.now + latency.sample(random.bits()) + latency.sample(random.bits())
        let index = serviceReplies.firstIndex { $0.due > due } ?? serviceReplies.count
        serviceReplies.insert((due, node, Bytes(Array(answer.text.dropLast()))), at: index)
    }

    mutating func didChange(
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<ExternalNode>
    ) {
        guard case .crashed = change else { return }
        simulation[node].program?.end()
        simulation[node].virtualProgram?.kill()
        serviceReplies.removeAll { $0.node == node }
        eventCounts[node] = nil
        published?.latest[node] = nil
    }
}
