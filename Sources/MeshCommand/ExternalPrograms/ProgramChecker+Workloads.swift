import Foundation
import MeshCore
import Scenarios
import Simulator

/// A client call with its response, if any.
struct RecordedCall: Sendable {
    var call: ProgramCall
    var context: EventContext
    var answer: (body: Bytes, time: Instant)?

    var operation: TestOperation {
        var operation = call.operation(at: "\(context.node)", context.time, answeredBy: answer?.body)
        operation.returned = answer?.time
        operation.event = context.event
        return operation
    }
}

// MARK: - Clients

extension ProgramChecker {
    mutating func record(_ call: ProgramCall, _ context: EventContext) {
        callIndices[call.id] = calls.count
        calls.append(RecordedCall(call: call, context: context))
    }

    func violation(of property: Property, atEndOf simulation: borrowing Simulation<ProgramNode>) -> Violation? {
        // The final reads happen in a separate branch of the run.
        var branch = copy simulation
        var observer = FinalReadObserver(environment: self)
        return observer.checkWorkloads(&branch)
    }

    /// The workloads that clients have called, in order of their first call.
    var workloadNames: [Bytes] {
        var names: [Bytes] = []
        for call in calls where !names.contains(call.call.workload) { names.append(call.call.workload) }
        return names
    }

    /// Why the responses to one of the workloads prove nothing; `nil` if all were tested.
    var untestedWorkloadReason: UntestedReason? {
        guard !calls.isEmpty else {
            return UntestedReason(reason: "no client called the program", advice: "add clients: \"workload program\"")
        }
        for name in workloadNames {
            let history = calls.filter { $0.call.workload == name }.map(\.operation)
            guard let missing = (try? TestWorkloads.make("\(name)"))?.missingEvidence(in: history) else { continue }
            return UntestedReason(
                reason: "in \(name), \(missing)",
                advice: "name a workload that the program serves, and let it run longer")
        }
        return nil
    }
}

extension FinalReadObserver {
    private var calls: [RecordedCall] { environment.calls }

    /// How long `mesh test` waits without faults or requests before its final reads.
    private static let recovery = Interval.seconds(10)

    fileprivate mutating func checkWorkloads(_ simulation: inout Simulation<ProgramNode>) -> Violation? {
        let (end, count) = (simulation.now, calls.count)
        guard checkResponses(&simulation) != nil else { return nil }
        // Some programs exchange state only every few seconds, so a value is lost only if it is still missing then.
        environment.calls.removeSubrange(count...)
        _ = RealTimeRunner.run(&simulation, until: end + Self.recovery - ProgramChecker.settlingTime, observing: &self)
        return checkResponses(&simulation)
    }

    private mutating func checkResponses(_ simulation: inout Simulation<ProgramNode>) -> Violation? {
        let running = simulation.nodes.filter { simulation.status(of: $0) == .running }
        for name in environment.workloadNames {
            guard let workload = try? TestWorkloads.make("\(name)") else { continue }
            for node in running {
                var last: TestOperation?
                while let body = workload.finalRequest(after: last) {
                    last = finalRead(node, Bytes(Array(CanonicalJSON.text(body))), name, &simulation)
                    guard last == nil else { continue }
                    let evidence = simulation.eventContext(at: node).evidence("is silent")
                    return Violation(
                        ProgramChecker.workload, "\(node) \(ContractViolation.noFinalResponse)", evidence: [evidence])
                }
            }
            let history = calls.filter { $0.call.workload == name }.map { call in
                var operation = call.operation
                // An update that was acknowledged by a node that is down or cut off may never have left that node.
                if operation.isEventualUpdate, operation.outcome == .succeeded, !running.contains(call.context.node) {
                    operation.answer = nil
                }
                return operation
            }
            if let finding = workload.check(history).first { return Self.violation(finding) }
        }
        return nil
    }

    /// Sends a final read to a node, with up to three attempts.
    ///
    /// - Returns: The successful operation; `nil` if there is none.
    private mutating func finalRead(
        _ node: NodeID, _ body: Bytes, _ workload: Bytes, _ simulation: inout Simulation<ProgramNode>
    ) -> TestOperation? {
        for _ in 0..<3 {
            let id = UInt64.max - UInt64(calls.count)
            let call = ProgramCall(workload: workload, client: 0, id: id, body: body, isFinal: true)
            simulation.command(.call(call), at: node, observing: &self)
            guard let index = environment.callIndices[id] else { return nil }
            for _ in 0..<40 where calls[index].answer == nil {
                _ = RealTimeRunner.run(&simulation, until: simulation.now + .milliseconds(50), observing: &self)
            }
            if calls[index].operation.outcome == .succeeded { return calls[index].operation }
        }
        return nil
    }

    private static func violation(_ finding: TestFinding) -> Violation {
        let evidence = finding.evidence.map { operation, remark in
            let node = NodeID(UInt64(operation.node.dropFirst()) ?? 0)
            return Evidence(
                event: operation.event, time: operation.called, node: node, operation.text + remark)
        }
        return Violation(ProgramChecker.workload, "\(finding.property): \(finding.text)", evidence: evidence)
            .labeled(Bytes(finding.property))
    }
}

// MARK: - Services and crashes

extension ProgramChecker {
    mutating func willRelease(
        _ effect: borrowing Effect<ProgramNode>, at node: NodeID, in simulation: borrowing Simulation<ProgramNode>
    ) {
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
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<ProgramNode>
    ) {
        guard case .crashed = change else { return }
        simulation[node].program?.end()
        serviceReplies.removeAll { $0.node == node }
        eventCounts[node] = nil
    }
}
