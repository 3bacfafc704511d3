/// The behaviour of a data type when its operations run one at a time.
///
/// ```swift
/// struct Stack: SequentialModel {
///     let initialState: [History.Datum] = []
///
///     func step(_ state: [History.Datum], _ operation: History.Operation) -> [History.Datum]? {
///         if operation.function == "push" { return state + [operation.input] }
///         guard operation.outcome == .info || operation.output == state.last ?? .null else { return nil }
///         return state.dropLast()
///     }
/// }
/// ```
public protocol SequentialModel {
    /// The state of the data type, or of one key. The search keeps every state that it reaches.
    associatedtype State: Hashable

    /// The state before the first operation.
    var initialState: State { get }

    /// Returns the state after an operation, or `nil` if the operation cannot give its output in this state.
    ///
    /// Failed operations are never passed. One whose outcome is `info` has no output: return the state after it takes
    /// effect, and the search also tries leaving it out.
    func step(_ state: State, _ operation: History.Operation) -> State?

    /// The independent object that an operation acts on. Each key has its own state; the default is a single key.
    func key(of operation: History.Operation) -> History.Datum

    /// Describes a state in the evidence of a report. The default shows no state.
    func describe(_ state: State) -> String?
}

extension SequentialModel {
    /// The same key for every operation.
    public func key(of operation: History.Operation) -> History.Datum { .null }

    /// No description.
    public func describe(_ state: State) -> String? { nil }
}

extension History {
    /// Checks that the operations have a legal order in which each takes effect between its invocation and its
    /// completion.
    ///
    /// - Throws: An error if a completion has no invocation.
    /// - Complexity: Exponential in the number of concurrent and indeterminate operations on one key.
    public func checkLinearizability(_ model: some SequentialModel, budget: Budget = Budget()) throws(FormatError)
        -> Report
    {
        var checker = try checker(model, budget)
        return weighingEvidence(checker.checkLinearizability())
    }

    /// Checks that the operations of all keys have one legal order that keeps the order of each process.
    ///
    /// - Throws: An error if a completion has no invocation, or if a process runs two operations at once.
    /// - Complexity: Exponential in the number of processes, unless the history is linearizable.
    public func checkSequentialConsistency(
        _ model: some SequentialModel, budget: Budget = Budget()
    ) throws(FormatError) -> Report {
        var checker = try checker(model, budget)
        return weighingEvidence(try checker.checkSequentialConsistency())
    }

    private func checker<Custom: SequentialModel>(_ model: Custom, _ budget: Budget) throws(FormatError) -> OrderChecker
    {
        let operations = Array(self)
        var (history, calls) = (self, [Call]())
        for (index, record) in records.enumerated() where record.outcome != .fail {
            try requireInvocation(record)
            calls.append(Call(index, record, key: history.values.add(model.key(of: operations[index])), .custom))
        }
        // Hash values differ between runs, but states are numbered in the order in which the search reaches them.
        var (states, numbers) = ([Custom.State](), HashIndex())
        func number(_ state: Custom.State) -> Value {
            let hash = HashIndex.mix(0, UInt64(truncatingIfNeeded: state.hashValue))
            if let known = numbers.find(hash, where: { states[$0] == state }) { return Value(small: Int64(known)) }
            states.append(state)
            return Value(small: Int64(numbers.add(hash)))
        }
        var checker = OrderChecker(history, calls, budget: budget)
        checker.initial = number(model.initialState)
        checker.describe = { model.describe(states[Int($0.integer ?? 0)]).map { "the state is " + $0 } }
        checker.step = { state, call, _ in
            let old = states[Int(state.integer ?? 0)]
            return model.step(old, operations[call.index]).map(number)
        }
        return checker
    }
}
