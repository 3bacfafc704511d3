import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// The calls of one workload in a run, which it checks with the library of history checkers.
struct ExternalHistory {
    private let workload: ExternalWorkload
    /// The calls, each with its index among all calls of the run.
    private var calls: [(index: Int, recorded: RecordedCall, operation: TestOperation)] = []

    /// - Parameter running: The nodes that got final reads.
    init(_ all: [RecordedCall], of workload: ExternalWorkload, running: [NodeID]) {
        self.workload = workload
        let functions = workload.model.map { $0.operations + [$0.finalOperation].compactMap { $0 } }
        let isEventual = workload.model.map { $0.finalOperation != nil } ?? true
        for (index, recorded) in all.enumerated() where recorded.call.workload.isOwn == workload.isOwn {
            var operation = recorded.operation
            // A program cannot tell which workload an own operation belongs to, so all of them concern one object.
            guard functions?.contains(operation.kind) ?? (recorded.call.workload.name == workload.name) else {
                continue
            }
            // An update that was acknowledged by a node that is down or cut off may never have left that node.
            if isEventual, operation.isEventualUpdate || operation.kind == "enqueue", operation.outcome == .succeeded,
                !running.contains(recorded.context.node)
            {
                operation.answer = nil
            }
            calls.append((index, recorded, operation))
        }
    }

    func check(keepingIn kept: CheckedHistory) -> CheckResult {
        if let model = workload.model { return check(against: model, keepingIn: kept) }
        let models = workload.consistency.map { [$0] } ?? []
        guard let checker = try? TestWorkloads.make("\(workload.name)", consistencyModels: models) else {
            return .unknown("the consistency model does not apply")
        }
        var operations = calls.map(\.operation)
        if workload.name.hasPrefix("txn-") {
            for (index, process) in processes.enumerated() { operations[index].client = process }
        }
        if let finding = checker.check(operations, keepingIn: kept).first {
            return Self.broken(finding.property, finding.text, finding.evidence, details: finding.details)
        }
        return checker.missingEvidence(in: operations).map { .unknown($0) } ?? .holds
    }

    /// The process of each call.
    ///
    /// The clients of a scenario do not wait for replies, whereas a process makes one call at a time. So a client
    /// becomes a new process whenever its previous call is still open.
    private var processes: [Int] {
        var latest: [Int: (process: Int, freeFrom: Int)] = [:]
        var count = 0
        return calls.map { index, recorded, operation in
            let previous = recorded.call.isFinal ? nil : latest[recorded.call.client]
            let process = previous.flatMap { $0.freeFrom <= index ? $0.process : nil } ?? count
            if process == count { count += 1 }
            let freeFrom = operation.outcome == .unknown ? nil : recorded.answer?.callCount
            latest[recorded.call.client] = (process, freeFrom ?? .max)
            return process
        }
    }

    private func check(against model: History.Model, keepingIn kept: CheckedHistory) -> CheckResult {
        guard !calls.isEmpty else { return .unknown("no client called \(model.operations.joined(separator: " or "))") }
        var options = History.Options(
            consistencyModels: workload.consistency.map { [$0] } ?? [], hasIndependentKeys: model == .casRegister)
        options.requiresSuccessOfEveryKind = true
        let history = history(for: model)
        kept.keep(history, model, options.consistencyModels)
        let report: History.Report
        do {
            report = try history.check(model, options: options)
        } catch {
            return Self.broken("malformed-reply", error.message, [])
        }
        if let anomaly = report.anomalies.first {
            let details = history.explanation(of: anomaly) { calls[$0].operation.position() }
            return Self.broken(anomaly.name, anomaly.summary, [], details: details)
        }
        return report.unknownReason.map { .unknown($0) } ?? .holds
    }

    private func history(for model: History.Model) -> History {
        // A completion comes before the call whose index is the number of calls that it has seen.
        var events: [(position: Int, isCall: Bool, time: Instant, call: Int)] = []
        for (number, call) in calls.enumerated() {
            events.append((call.index, true, call.recorded.context.time, number))
            guard call.operation.outcome != .unknown, let answer = call.recorded.answer else { continue }
            events.append((answer.callCount, false, answer.time, number))
        }
        events.sort { ($0.position, $0.isCall ? 1 : 0, $0.time) < ($1.position, $1.isCall ? 1 : 0, $1.time) }
        let processes = processes
        var history = History()
        for (_, isCall, time, number) in events {
            let (_, recorded, operation) = calls[number]
            let request = CanonicalForm.parse(recorded.call.body.storage) ?? .null
            let fields: History.Datum = recorded.call.isFinal ? ["final?": true] : nil
            if isCall {
                let value = model.value(of: request, reply: nil)
                history.invoke(
                    process: processes[number], operation.kind, value, time: time.nanoseconds, fields: fields)
            } else if operation.outcome == .succeeded {
                let reply = recorded.answer.flatMap { CanonicalForm.parse($0.body.storage) }
                history.complete(
                    number, .ok, model.value(of: request, reply: reply), time: time.nanoseconds, fields: fields)
            } else {
                history.complete(number, .fail, time: time.nanoseconds, fields: fields)
            }
        }
        return history
    }

    private static func broken(
        _ name: String, _ text: String, _ operations: [(operation: TestOperation, remark: String)],
        details: [Evidence] = []
    ) -> CheckResult {
        let evidence = operations.map { operation, remark in
            let node = NodeID(UInt64(operation.node.dropFirst()) ?? 0)
            return Evidence(event: operation.event, time: operation.called, node: node, operation.text + remark)
        }
        return .broken(
            Violation(ExternalChecker.workload, "\(name): \(text)", evidence: details.isEmpty ? evidence : details)
                .classified(as: Bytes(name)))
    }
}
