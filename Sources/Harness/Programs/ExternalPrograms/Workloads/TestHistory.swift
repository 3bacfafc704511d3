package import HistoryCheckers
import MeshCore

/// The requests of a test, and the same operations as a history in Jepsen's shape, with equal indices.
package struct TestHistory: Sendable {
    package private(set) var operations: [TestOperation] = []
    package private(set) var history: History = History()
    /// The invocations and completions in order; the process is that of an invocation.
    private var events: [(index: Int, process: Int?)] = []

    init() {}

    /// Records finished operations in the order of their times; of equal times, invocations come first.
    package init(_ operations: [TestOperation], processes: [Int]) {
        var events: [(time: Instant, phase: Int, index: Int)] = []
        for (index, operation) in operations.enumerated() {
            events.append((operation.called, 0, index))
            if let returned = operation.returned { events.append((max(returned, operation.called), 1, index)) }
        }
        var indices = [Int](repeating: 0, count: operations.count)
        for event in events.sorted(by: { $0 < $1 }) {
            if event.phase == 0 {
                indices[event.index] = invoke(operations[event.index], process: processes[event.index])
            } else {
                complete(indices[event.index], as: operations[event.index])
            }
        }
    }

    /// Records the start of an operation, and returns its index.
    mutating func invoke(_ operation: TestOperation, process: Int) -> Int {
        events.append((operations.count, process))
        operations.append(operation)
        let (function, value) = Self.invocation(of: operation)
        var fields = [History.Datum.Entry(.keyword("node"), .string(operation.node))]
        if operation.isFinal { fields.append(.init(.keyword("final?"), true)) }
        if operation.kind == "poll" { fields.append(.init(.keyword("offsets"), operation.request.datum("offsets"))) }
        return history.invoke(
            process: process, function, value, time: operation.called.nanoseconds, fields: .map(fields))
    }

    /// Records that an operation got its reply, or that its client gave up.
    mutating func complete(_ index: Int, as operation: TestOperation) {
        events.append((index, nil))
        operations[index] = operation
        let time = operation.returned?.nanoseconds
        var fields: [History.Datum.Entry] = operation.isFinal ? [.init(.keyword("final?"), true)] : []
        guard operation.outcome == .succeeded else {
            fields.append(.init(.keyword("error"), Self.error(of: operation)))
            return history.complete(
                index, operation.outcome == .failed ? .fail : .info, time: time, fields: .map(fields))
        }
        guard let value = Self.result(of: operation) else {
            return history.complete(index, .ok, time: time, fields: .map(fields))
        }
        history.complete(index, .ok, value, time: time, fields: .map(fields))
    }

    /// The same history with the start and the end of each fault, before the other events of their instants.
    func adding(_ faults: [TestFault]) -> TestHistory {
        guard !faults.isEmpty else { return self }
        var (result, changes) = (TestHistory(), faults.flatMap(\.changes).sorted { $0.time < $1.time }[...])
        func addChanges(until time: Instant) {
            while let change = changes.first, change.time <= time {
                result.history.recordFault(change.function, .string(change.text), time: change.time.nanoseconds)
                changes.removeFirst()
            }
        }
        for (index, process) in events {
            let operation = operations[index]
            addChanges(until: process == nil ? operation.returned ?? operation.called : operation.called)
            if let process {
                _ = result.invoke(operation, process: process)
            } else {
                result.complete(index, as: operation)
            }
        }
        addChanges(until: .distantFuture)
        return result
    }

    // MARK: - Checking

    package func check(
        _ model: History.Model, _ consistencyModels: [String],
        budget: History.Budget = History.Budget()
    ) -> Result<History.Report, History.FormatError> {
        var options = History.Options(
            consistencyModels: consistencyModels, hasIndependentKeys: model == .casRegister)
        options.requiresSuccessOfEveryKind = true
        return Result { () throws(History.FormatError) in try history.check(model, options: options, budget: budget) }
    }

    /// The anomalies of a check, with the messages that they are about.
    package func findings(of result: Result<History.Report, History.FormatError>, nodes: [String] = []) -> [TestFinding]
    {
        switch result {
        case .failure(let error):
            return [TestFinding("malformed-reply", "line \(error.line) of the history: \(error.message)")]
        case .success(let report):
            return report.anomalies.map { anomaly in
                let shown = anomaly.operations.suffix(10).map { operations[$0] }
                var finding = TestFinding(anomaly.name, anomaly.summary, shown)
                finding.details = history.explanation(of: anomaly) { operations[$0].position(among: nodes) }
                return finding
            }
        }
    }

    // MARK: - Translation

    /// The function and the value that Maelstrom records for a request.
    private static func invocation(of operation: TestOperation) -> (function: String, value: History.Datum) {
        let (request, kind) = (operation.request, operation.kind)
        switch kind {
        case "echo": return (kind, request.datum("echo"))
        case "broadcast": return (kind, request.datum("message"))
        case "add": return (kind, request.datum(request["delta"] == nil ? "element" : "delta"))
        case "read": return (kind, request["key"] == nil ? .null : [request.datum("key"), nil])
        case "write": return (kind, [request.datum("key"), request.datum("value")])
        case "cas": return (kind, [request.datum("key"), [request.datum("from"), request.datum("to")]])
        case "txn": return (kind, steps(of: request))
        case "send": return (kind, [[.keyword(kind), request.datum("key"), request.datum("msg")]])
        case "poll": return (kind, [[.keyword(kind)]])
        case "commit_offsets": return ("commit", request.datum("offsets"))
        case "list_committed_offsets": return ("list-committed", request.datum("keys"))
        case _: return (kind, .null)
        }
    }

    /// The value of a successful completion; `nil` if it repeats that of the invocation.
    private static func result(of operation: TestOperation) -> History.Datum? {
        let (request, reply) = (operation.request, operation.reply ?? .null)
        switch operation.kind {
        // Maelstrom records the body, from which the checker takes this member.
        case "echo": return .map([.init(.keyword("echo"), reply.datum("echo"))])
        case "generate": return reply.datum("id")
        case "read" where request["key"] != nil:
            return [request.datum("key"), operation.code == nil ? reply.datum("value") : .null] as History.Datum
        case "read": return reply.datum(reply["messages"] == nil ? "value" : "messages", ifNull: .list([]))
        case "txn": return steps(of: reply)
        case "send":
            let message: History.Datum = [reply.datum("offset"), request.datum("msg")]
            return .list([[.keyword("send"), request.datum("key"), message]])
        case "poll":
            let logs = (reply["msgs"] ?? .null).members.filter { _, log in !log.isNull }
            return .list([[.keyword("poll"), History.Datum(JSON.object(logs))]])
        case "list_committed_offsets": return reply.datum("offsets", ifNull: .map([]))
        case _: return .none
        }
    }

    private static func steps(of body: JSON) -> History.Datum {
        .list(
            (body["txn"]?.array ?? []).map { step in
                guard let parts = step.array, parts.count == 3, let function = parts[0].string else {
                    return History.Datum(step)
                }
                // No transaction writes 0, which is what a Go program reads from a missing key.
                let value = function == "r" && parts[2].int == 0 ? .null : History.Datum(parts[2])
                return [.keyword(function), History.Datum(parts[1]), value]
            })
    }

    private static func error(of operation: TestOperation) -> History.Datum {
        if let member = operation.undefinedMember { return [.keyword("undefined-member"), .string(member)] }
        guard let code = operation.code, let reply = operation.reply else { return .keyword("net-timeout") }
        return [.keyword(TestOperation.errorName(code) ?? "unknown"), reply.datum("text")]
    }
}

extension JSON {
    fileprivate func datum(_ name: String, ifNull empty: History.Datum = .null) -> History.Datum {
        guard let value = self[name], !value.isNull else { return empty }
        return History.Datum(value)
    }
}
