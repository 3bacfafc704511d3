import MeshCore
import Simulator

/// Builds a history by pairing each invocation with its completion.
struct HistoryBuilder {
    private typealias Action = Linearizability.Action
    private typealias Value = Linearizability.Value

    private let format: Histories.Format
    private let model: Linearizability.Model
    var history = Histories.History()
    var keys: DatumSpelling = DatumSpelling()
    var values: DatumSpelling = DatumSpelling()
    private var time: Int64 = 0
    /// The pending operation of each process.
    private var open = SortedMap<Bytes, PendingOperation>()
    private var processes = SortedMap<Bytes, UInt64>()
    /// Whether each operation certainly had no effect, by index.
    private var hadNoEffect: [Bool] = []

    private struct PendingOperation: Sendable {
        var index: Int
        var call: HistoryEvent
    }

    init(_ format: Histories.Format, _ model: Linearizability.Model) {
        self.format = format
        self.model = model
        if format == .porcupineKV { history.initial = .text("") }
        if model == .listAppend { history.initial = .list([]) }
    }

    /// The history without operations that had no effect.
    consuming func finish() -> Histories.History {
        var result = Histories.History()
        result.initial = history.initial
        for index in 0..<history.operations.count where !hadNoEffect[index] {
            result.operations.append(history.operations[index])
            result.calls.append(history.calls[index])
            result.returns.append(history.returns[index])
        }
        return result
    }

    /// Processes the next line.
    mutating func add(_ event: HistoryEvent) throws(Scenario.ParseError) {
        time += 1
        switch event.kind {
        case .invoke: try call(event)
        case .ok, .failed, .indeterminate: try complete(event)
        }
    }

    private mutating func call(_ event: HistoryEvent) throws(Scenario.ParseError) {
        if let before = open[event.process] {
            throw event.parseError(
                "process \(event.process) starts an operation before that of line \(before.call.location.line) has "
                    + "ended; use info for an unknown outcome")
        }
        let request = try Request(event, model, &keys, &values)
        let number = UInt64(UInt(bitPattern: processes.count))
        let client = processes[event.process] ?? event.process.slice.decimal ?? number
        processes[event.process] = client
        open[event.process] = PendingOperation(index: history.operations.count, call: event)
        history.operations.append(
            Linearizability.Operation(
                client: client, key: request.key, request.action, called: time, returned: nil))
        history.calls.append(event.location)
        history.returns.append(nil)
        hadNoEffect.append(false)
    }

    private mutating func complete(_ event: HistoryEvent) throws(Scenario.ParseError) {
        guard let operation = open.removeValue(forKey: event.process) else {
            // Jepsen also logs `info` events for a process without a pending operation.
            if event.kind == .indeterminate { return }
            throw event.parseError("process \(event.process) has no open operation")
        }
        guard event.function == operation.call.function else {
            throw event.parseError(
                "process \(event.process) called \(operation.call.function) in line \(operation.call.location.line), "
                    + "not \(event.function)")
        }
        let index = operation.index
        switch event.kind {
        case .invoke, .indeterminate: return
        case .ok:
            let answer = try Request(event, model, &keys, &values, answers: operation.call)
            if answer.key != history.operations[index].key {
                throw event.parseError(
                    "the key differs from the one that was called, \(history.operations[index].key)")
            }
            history.operations[index].action = Self.answered(history.operations[index].action, answer.action)
        case .failed:
            guard case .swap(let expected, let new, _) = history.operations[index].action, isMismatch(event) else {
                hadNoEffect[index] = true
                return
            }
            history.operations[index].action = .swap(expected: expected, new: new, .failed)
        }
        history.operations[index].returned = time
        history.returns[index] = event.location
    }

    /// The invoked action, completed with its result.
    private static func answered(_ called: Action, _ answer: Action) -> Action {
        switch (called, answer) {
        case (_, .read(let value)): return .read(value)
        case (.swap(let expected, let new, _), _): return .swap(expected: expected, new: new, .succeeded)
        case (_, _): return called
        }
    }

    /// Whether a compare-and-swap failed because of another value, and not for another reason.
    private func isMismatch(_ event: HistoryEvent) -> Bool {
        switch format {
        case .jepsenEtcd: event.error == nil
        case .edn, .jsonl, .porcupineKV: event.error?.word == "mismatch"
        }
    }
}

/// The invocation or the result in one line of a history.
private struct Request {
    var key = Bytes()
    var action: Linearizability.Action

    /// Reads the key, the function and the value of a line.
    init(
        _ event: HistoryEvent, _ model: Linearizability.Model, _ keys: inout DatumSpelling,
        _ values: inout DatumSpelling, answers call: HistoryEvent? = nil
    ) throws(Scenario.ParseError) {
        var function = event.function
        var key = event.key
        var value = event.value
        if model == .listAppend, function == "txn" {
            (function, key, value) = try Self.single(event)
        } else if key == nil, model != .register {
            guard let pair = value.elements, pair.count == 2 else {
                throw value.parseError("this model needs a key: in a field of its own, or a value that is [key value]")
            }
            key = pair[0]
            value = pair[1]
        }
        if let key { self.key = keys.bytes(of: key) }
        self.action = .unseenRead
        self.action = try Self.action(function, value, event, model, &values, isAnswer: call != nil)
    }

    /// The only operation of a transaction.
    private static func single(
        _ event: HistoryEvent
    ) throws(Scenario.ParseError) -> (function: Bytes, key: Datum?, value: Datum) {
        guard let operations = event.value.elements else {
            throw event.value.parseError("a transaction must be a list")
        }
        guard operations.count == 1, let parts = operations[0].elements, parts.count == 3, let name = parts[0].word
        else {
            throw event.value.parseError(
                "only transactions of one operation, such as [[:append 1 2]], are supported: the order of several "
                    + "is a question of serializability")
        }
        return (name, parts[1], parts[2])
    }

    private static func action(
        _ function: Bytes, _ value: Datum, _ event: HistoryEvent, _ model: Linearizability.Model,
        _ values: inout DatumSpelling, isAnswer: Bool
    ) throws(Scenario.ParseError) -> Linearizability.Action {
        switch function {
        case "read", "get", "r": return isAnswer ? .read(try Self.value(value, model, &values)) : .unseenRead
        case "write" where model != .listAppend, "put" where model == .keyValue:
            return .write(try requiredValue(value, model, &values))
        case "append" where model != .register: return .append(try appended(value, model, &values))
        case "delete" where model == .keyValue: return .delete
        case "cas" where model != .listAppend:
            guard let pair = value.elements, pair.count == 2 else {
                throw value.parseError("a cas takes two values: [expected new]")
            }
            return .swap(
                expected: try Self.value(pair[0], model, &values), new: try requiredValue(pair[1], model, &values),
                .unknown)
        case _:
            let known: StaticString
            switch model {
            case .register: known = "read, write and cas"
            case .keyValue: known = "get, put, append, cas and delete"
            case .listAppend: known = "read, append and txn"
            }
            throw event.parseError("this model has no operation \"\(function)\"; it has \(known)")
        }
    }

    /// A value that may be absent.
    private static func value(
        _ datum: Datum, _ model: Linearizability.Model, _ values: inout DatumSpelling
    ) throws(Scenario.ParseError) -> Linearizability.Value? {
        if datum.isNull { return nil }
        guard model == .listAppend else { return .text(values.bytes(of: datum)) }
        guard let elements = datum.elements else { throw datum.parseError("a read of a list must return a list") }
        return .list(elements.map { values.bytes(of: $0) })
    }

    private static func requiredValue(
        _ datum: Datum, _ model: Linearizability.Model, _ values: inout DatumSpelling
    ) throws(Scenario.ParseError) -> Linearizability.Value {
        guard let value = try value(datum, model, &values) else { throw datum.parseError("a write needs a value") }
        return value
    }

    private static func appended(
        _ datum: Datum, _ model: Linearizability.Model, _ values: inout DatumSpelling
    ) throws(Scenario.ParseError) -> Linearizability.Value {
        if datum.isNull { throw datum.parseError("an append needs a value") }
        values.isText = model != .listAppend
        return model == .listAppend ? .list([values.bytes(of: datum)]) : .text(values.bytes(of: datum))
    }
}
