/// The operations that clients invoked, and their outcomes, in the order in which they were observed.
///
/// A history is a collection of operations, ordered by invocation. Read one from a file's content with
/// ``init(parsing:progress:)``, or record one with ``invoke(process:_:_:time:fields:)`` and
/// ``complete(_:_:_:time:fields:)``. The order of these calls is the real-time order; times are only informational.
public struct History: Sendable, RandomAccessCollection {
    /// How an operation ended, in Jepsen's terms.
    public enum Outcome: UInt8, Sendable {
        /// The operation took effect.
        case ok
        /// The operation certainly had no effect.
        case fail
        /// The operation may take effect at any time after its invocation, or never.
        case info
    }

    /// An invocation together with its completion.
    public struct Operation: Hashable, Sendable {
        /// The client that invoked the operation.
        public let process: Datum
        /// The name of the operation, such as `read`.
        public let function: String
        /// The field `key`; `nil` if there is none.
        public let key: Datum?
        /// The value of the invocation.
        public let input: Datum
        /// The value of the completion; `nil` unless the outcome is `ok`.
        public let output: Datum?
        /// The outcome, which is `info` for an operation that never completed.
        public let outcome: Outcome
        /// The line of the invocation in the file, or in ``History/edn()`` for a recorded history.
        public let line: Int
    }

    /// The compact form of an operation, which the checkers read.
    struct Record: Sendable {
        /// `null` if the file names no process.
        var process: Value
        /// A keyword, also in JSON; `null` if the file names no function.
        var function: Value
        var outcome: Outcome = .info
        /// Equal to `completion` if the file has no invocation.
        var invocation: Event
        /// `nil` if the operation never completed.
        var completion: Event?

        var input: Value { invocation.value }
        /// The value of the completion, whatever the outcome; `null` if there is none.
        var output: Value { completion?.value ?? .null }
        /// The position of the invocation in the real-time order of all events.
        var invoked: Int { Int(invocation.position) }
        /// The position of the completion; `Int.max` if the outcome is `info`.
        var completed: Int { outcome == .info ? .max : Int(completion?.position ?? .max) }
        var hasInvocation: Bool { invocation.position != completion?.position }
        /// The line of the completion if there is one, since it holds the result.
        var line: Int { Int((completion ?? invocation).line) }
    }

    /// An invocation or a completion.
    struct Event: Sendable {
        var value: Value
        /// A map from keywords to the remaining fields, such as `:error` and `:key`; `null` if there are none.
        var fields: Value = .null
        /// Nanoseconds; negative if unknown.
        var time: Int64 = -1
        var position: Int32
        var line: Int32
        var column: Int32 = 1
        /// The column of the value; 0 if it is not in the same line.
        var valueColumn: Int32 = 0
    }

    var values: ValueStore = ValueStore()
    /// The operations of clients, in the order of their invocations.
    var records: [Record] = []
    /// The recorded faults, which only `edn()` reads.
    var faults: [Record] = []
    /// The events of the nemesis, recorded or read.
    var faultChanges: [FaultChange] = []
    /// Whether the history was read from `history.txt` or a log, which have no fields such as `final?`.
    var isFromText: Bool = false
    /// One more than the greatest position of an event.
    var eventCount: Int = 0
    /// The first invocation in a file whose time contradicts the order of the lines, as when logs were concatenated.
    var firstOutOfTime: Event?
    /// Whether the file has several events in one line, so that evidence needs columns too.
    var sharesLines: Bool = false

    /// Creates an empty history.
    public init() {}

    /// Zero.
    public var startIndex: Int { 0 }
    /// The number of operations.
    public var endIndex: Int { records.count }

    /// The operation with this index.
    ///
    /// - Complexity: O(size of its values).
    public subscript(index: Int) -> Operation {
        let record = records[index]
        return Operation(
            process: values.datum(record.process), function: values.name(record.function) ?? "",
            key: field(values.keyword("key"), of: record).map { values.datum($0) },
            input: values.datum(record.input), output: record.outcome == .ok ? values.datum(record.output) : nil,
            outcome: record.outcome, line: Int(record.invocation.line))
    }

    /// Records that a client starts an operation.
    ///
    /// - Parameters:
    ///   - process: The client, which runs one operation at a time.
    ///   - function: The name of the operation, such as `read`.
    ///   - value: The argument.
    ///   - time: The time in nanoseconds.
    ///   - fields: A map of further fields, such as `["key": 1]`.
    /// - Returns: The index of the operation, for ``complete(_:_:_:time:fields:)``.
    @discardableResult
    public mutating func invoke(
        process: Int, _ function: String, _ value: Datum = nil, time: Int64? = nil,
        fields: Datum = nil
    ) -> Int {
        let event = event(value, time, fields)
        records.append(
            Record(
                process: values.add(integer: Int64(process)), function: values.add(.keyword(function)),
                invocation: event))
        return records.count - 1
    }

    /// Records the end of an operation, which must not have ended before.
    ///
    /// - Parameters:
    ///   - operation: The result of ``invoke(process:_:_:time:fields:)``.
    ///   - outcome: Whether the operation took effect.
    ///   - value: The result, such as the value that was read.
    ///   - time: The time in nanoseconds.
    ///   - fields: A map of further fields, such as `["error": "timeout"]`.
    public mutating func complete(
        _ operation: Int, _ outcome: Outcome, _ value: Datum, time: Int64? = nil,
        fields: Datum = nil
    ) {
        guard records[operation].completion == nil else { fatalError("an operation was completed twice") }
        let event = event(value, time, fields)
        records[operation].completion = event
        records[operation].outcome = outcome
    }

    /// Records the end of an operation that has no result; the completion repeats the argument, as in Jepsen.
    public mutating func complete(
        _ operation: Int, _ outcome: Outcome, time: Int64? = nil, fields: Datum = nil
    ) {
        complete(operation, outcome, .null, time: time, fields: fields)
        let input = records[operation].input
        records[operation].completion?.value = input
    }

    /// Records a fault, which ``edn()`` writes as a line of Jepsen's nemesis.
    ///
    /// Operations need not succeed between `start` and `stop`, `start-X` and `stop-X`, `kill` and `start`, or `pause`
    /// and `resume`.
    public mutating func recordFault(_ function: String, _ value: Datum = nil, time: Int64? = nil) {
        let event = event(value, time, nil)
        let name = values.add(.keyword(function))
        faults.append(Record(process: values.add(.keyword("nemesis")), function: name, invocation: event))
        faultChanges.append(FaultChange(function: name, position: Int(event.position), line: Int(event.line)))
    }

    private mutating func event(_ value: Datum, _ time: Int64?, _ fields: Datum) -> Event {
        var event = Event(
            value: values.add(value), time: time ?? -1, position: Int32(eventCount), line: Int32(eventCount + 1))
        if case .map(let entries) = fields, !entries.isEmpty {
            event.fields = values.add(
                .map, words: entries.flatMap { [values.add($0.key).asKeyword, values.add($0.value)] })
        }
        eventCount += 1
        return event
    }
}

extension History {
    /// A field of the completion or else of the invocation, such as `values.keyword("error")`; `nil` if it is missing.
    func field(_ name: Value, of record: Record) -> Value? {
        values.entry(name, in: record.completion?.fields ?? .null) ?? values.entry(name, in: record.invocation.fields)
    }

    /// Describes an operation, such as `process 3 read 7 (lines 4 to 9)`.
    func describe(_ index: Int) -> String {
        let record = records[index]
        var text = record.process == .null ? "" : "process \(values.label(record.process)) "
        if record.function != .null { text += values.label(record.function) + " " }
        text += values.text(record.outcome == .ok ? record.output : record.input)
        let lines = lines(of: record)
        switch record.outcome {
        case .ok: return text + " (\(lines))"
        case .fail: return text + " (failed, \(lines))"
        case .info: return text + " (outcome unknown, \(lines))"
        }
    }

    /// The line of an event for a report, such as `4`, or `4:17` if the line alone is ambiguous.
    func line(of event: Event) -> String { sharesLines ? "\(event.line):\(event.column)" : "\(event.line)" }

    /// Where an operation stands in the file, such as `lines 4 to 9`.
    func lines(of record: Record) -> String {
        guard let completion = record.completion, record.hasInvocation else {
            return "line " + line(of: record.invocation)
        }
        return "lines \(line(of: record.invocation)) to \(line(of: completion))"
    }

    /// An error that points to an event.
    func error(at event: Event, _ message: String) -> FormatError {
        FormatError(line: Int(event.line), column: Int(event.column), message: message)
    }

    /// An error that points to the value of an event.
    func error(inValueOf event: Event, _ message: String) -> FormatError {
        FormatError(line: Int(event.line), column: Int(Swift.max(event.valueColumn, event.column)), message: message)
    }
}
