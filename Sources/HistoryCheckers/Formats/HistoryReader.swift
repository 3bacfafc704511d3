extension History {
    /// The notation of a history file.
    package enum Syntax: Sendable {
        case edn
        /// One array of objects, or a sequence of them.
        case json
        /// Lines such as `3 :invoke :cas [1 2]`, as in `history.txt`, or the same after the prefix of a logger.
        case log

        /// Detects the notation from the start of a file.
        package init(of source: [UInt8]) {
            var rest = source.drop { $0 <= 0x20 || $0 >= 0x80 || $0 == UInt8(ascii: "[") }
            let afterProcess = rest.drop { $0 &- 0x30 < 10 }
            let isColumns = afterProcess.count < rest.count && afterProcess.first { $0 > 0x20 } == UInt8(ascii: ":")
            if isColumns || LogLine(source, from: rest.startIndex).isFromLogger || rest.starts(with: ":nemesis".utf8) {
                self = .log
            } else {
                let isMap = rest.popFirst() == UInt8(ascii: "{")
                self = isMap && rest.first { $0 > 0x20 } == UInt8(ascii: "\"") ? .json : .edn
            }
        }
    }

    /// Reads a history in Jepsen's format, and detects from the content whether it is EDN, JSON or JSON lines.
    ///
    /// Lines of the nemesis only say when faults last.
    ///
    /// - Parameters:
    ///   - source: The content of the file.
    ///   - progress: Called regularly with the number of bytes read.
    /// - Throws: The first error, with its line and column.
    /// - Complexity: O(size of the file).
    public init(parsing source: [UInt8], progress: (Progress) -> Void = { _ in }) throws(FormatError) {
        try self.init(parsing: source, as: nil, progress: progress)
    }

    package init(
        parsing source: [UInt8], as syntax: Syntax?, progress: (Progress) -> Void = { _ in }
    ) throws(FormatError) {
        if source.starts(with: [0x1f, 0x8b]) || source.prefix(64).contains(0) {
            let message = "this is not a text file in UTF-8; save it as UTF-8, or unpack it if it is compressed"
            throw FormatError(line: 1, column: 1, message: message)
        }
        let syntax = syntax ?? Syntax(of: source)
        var reader = HistoryReader(source, isJSON: syntax == .json)
        if syntax == .log { try reader.readLog() } else { try reader.readMaps(progress) }
        self = reader.finish()
    }
}

/// Reads the events of a history, and pairs each invocation with its completion.
private struct HistoryReader {
    typealias Failure = History.FormatError

    private enum Word: Int, CaseIterable {
        case process, type, f, value, time, index, invoke, ok, fail, info, nemesis, txn, error, mismatch

        static var names: [Substring] {
            "process type f value time index invoke ok fail info nemesis txn error mismatch".split(separator: " ")
        }

        /// The words are the first texts in the store.
        var keyword: Value { Value(.keyword, index: rawValue) }
    }

    private var reader: ValueReader
    private var history: History = History()
    private var processes: Numbering = Numbering()
    /// The open operation of each process that has invoked one, or -1.
    private var open: [Int] = []
    private var fields: [Value] = []
    private var latestLine: Int32 = 0
    private var latestCompletionTime: Int64 = -1

    init(_ source: [UInt8], isJSON: Bool) {
        reader = ValueReader(source, isJSON: isJSON)
        for name in Word.names { _ = reader.values.add(.keyword(String(name))) }
    }

    consuming func finish() -> History {
        history.values = reader.values
        return history
    }

    /// Reads successive maps, or vectors of them.
    mutating func readMaps(_ progress: (History.Progress) -> Void) throws(Failure) {
        var list: (start: ValueReader.Mark, closing: UInt8)?
        var nextReport = 1 << 20
        while true {
            try reader.skipBlanks(0)
            guard !reader.isAtEnd else { break }
            let byte = reader.peek()
            if byte == 0x7b {
                try readMap(list == nil ? 0 : 1)
            } else if list == nil, byte == 0x5b || byte == 0x28 && !reader.isJSON {
                list = (reader.mark, byte == 0x5b ? 0x5d : 0x29)
                reader.position += 1
            } else if byte == list?.closing {
                list = nil
                reader.position += 1
            } else {
                let start = reader.mark
                _ = try reader.value(list == nil ? 0 : 1)
                throw reader.error(at: start, "a line of a history must be a map, such as {:process 0 ...}")
            }
            if reader.position >= nextReport {
                nextReport = reader.position + 1 << 20
                progress(.init(phase: "reading", done: UInt64(reader.position), total: UInt64(reader.source.count)))
            }
        }
        if let list { throw reader.error(at: list.start, "this bracket is never closed") }
    }

    private mutating func newEvent() -> History.Event {
        History.Event(
            value: .null, position: Int32(clamping: history.eventCount), line: Int32(clamping: reader.line),
            column: Int32(clamping: reader.column(reader.mark)))
    }

    private mutating func readMap(_ depth: Int) throws(Failure) {
        let start = reader.mark
        var event = newEvent()
        var (process, function, type, typeStart) = (Value.null, Value.null, Value.null, start)
        var seen = 0
        reader.position += 1
        while let key = try reader.key(ofMapAt: start, depth)?.asKeyword {
            let valueStart = reader.mark
            let value = try reader.value(depth + 1)
            if key.kind == .keyword, key.index <= Word.index.rawValue {
                guard seen >> key.index & 1 == 0 else {
                    throw reader.error(at: valueStart, "this line has \(reader.values.text(key)) twice")
                }
                seen |= 1 << key.index
            }
            switch key {
            case Word.process.keyword: process = value.asKeyword
            case Word.f.keyword: function = value.asKeyword
            case Word.type.keyword: (type, typeStart) = (value.asKeyword, valueStart)
            case Word.time.keyword: event.time = value.integer ?? -1
            case Word.index.keyword: break
            case Word.value.keyword:
                event.value = value
                if valueStart.line == start.line { event.valueColumn = Int32(clamping: reader.column(valueStart)) }
            case _: fields += [key, value]
            }
        }
        if !fields.isEmpty { event.fields = reader.values.add(.map, popping: &fields, from: 0) }
        if process == Word.nemesis.keyword { return addFault(function, at: event) }
        guard type != .null else { throw history.error(at: event, "this line has no type") }
        try add(event, type, at: typeStart, process, function)
    }

    /// Reads lines whose fields are separated by spaces or tabs.
    mutating func readLog() throws(Failure) {
        history.isFromText = true
        try reader.skipBlanks(0)
        let isLogger =
            LogLine(reader.source, from: reader.position).isFromLogger && LogLine.hasLoggedEvent(reader.source)
        var isInMessage = false
        while !reader.isAtEnd {
            let line = LogLine(reader.source, from: reader.position)
            if isLogger, let start = line.loggedEvent {
                reader.position = start
                _ = try readEventLine(after: [], isLogger: true)
            } else if isLogger || isInMessage && !line.isEvent {
                reader.skipRestOfLine()
            } else {
                let isOldLog = reader.source[reader.position...].starts(with: "INFO".utf8)
                isInMessage = try readEventLine(after: isOldLog ? ["INFO", "jepsen.util", "-"] : [], isLogger: false)
            }
            try reader.skipBlanks(0)
        }
    }

    /// Reads an event, and returns whether it ends with an error message, which is free text of any number of lines.
    private mutating func readEventLine(after prefix: [String], isLogger: Bool) throws(Failure) -> Bool {
        var event = newEvent()
        var words: [(value: Value, start: ValueReader.Mark)] = []
        var hasMessage = false
        while !reader.isAtEnd, reader.line == Int(event.line) {
            let start = reader.mark
            words.append((try reader.value(0), start))
            if words.count == prefix.count + 3, words[prefix.count].value == Word.nemesis.keyword {
                addFault(words[prefix.count + 2].value, at: event)
                reader.skipRestOfLine()
                return prefix.isEmpty
            }
            hasMessage = prefix.isEmpty && words.count == 4 && (isLogger || reader.peek() == 0x09)
            if hasMessage { reader.skipRestOfLine() }
            try reader.skipBlanks(0)
        }
        guard words.count == prefix.count + 4, zip(words, prefix).allSatisfy({ reader.values.name($0.value) == $1 })
        else {
            let form = (prefix.isEmpty ? "" : "INFO  jepsen.util - ") + "PROCESS :TYPE :FUNCTION VALUE"
            throw history.error(at: event, "not of the form \(form)")
        }
        words.removeFirst(prefix.count)
        event.value = words[3].value
        event.valueColumn = Int32(clamping: reader.column(words[3].start))
        // In an old log, a failure without a response has its reason in place of the value; any other is a mismatch.
        if !prefix.isEmpty, words[1].value == Word.fail.keyword, event.value.kind != .keyword {
            event.fields = reader.values.add(.map, words: [Word.error.keyword, Word.mismatch.keyword])
        }
        try add(event, words[1].value, at: words[1].start, words[0].value, words[2].value)
        return hasMessage
    }

    private mutating func addFault(_ function: Value, at event: History.Event) {
        history.faultChanges.append(.init(function: function, position: Int(event.position), line: Int(event.line)))
    }

    private mutating func add(
        _ event: History.Event, _ type: Value, at typeStart: ValueReader.Mark, _ process: Value, _ function: Value
    ) throws(Failure) {
        history.eventCount += 1
        if event.line == latestLine { history.sharesLines = true }
        latestLine = event.line
        if type != Word.invoke.keyword {
            latestCompletionTime = max(latestCompletionTime, event.time)
        } else if event.time >= 0, event.time < latestCompletionTime, history.firstOutOfTime == nil {
            history.firstOutOfTime = event
        }
        switch type {
        case Word.invoke.keyword: try invoke(event, process, function)
        case Word.ok.keyword: try complete(event, .ok, process, function)
        case Word.fail.keyword: try complete(event, .fail, process, function)
        case Word.info.keyword: try complete(event, .info, process, function)
        case _: throw reader.error(at: typeStart, "the type \"\(name(type))\" is not invoke, ok, fail or info")
        }
    }

    private mutating func invoke(_ event: History.Event, _ process: Value, _ function: Value) throws(Failure) {
        let number = processes.add(process)
        if number == open.count { open.append(-1) }
        guard open[number] < 0 else {
            guard process != .null else {
                throw history.error(at: event, "this line has no process, which operations need if they overlap")
            }
            throw history.error(
                at: event,
                "process \(name(process)) starts an operation before that of line "
                    + "\(history.line(of: history.records[open[number]].invocation)) has ended; "
                    + "use info for an unknown outcome"
            )
        }
        open[number] = history.records.count
        history.records.append(History.Record(process: process, function: function, invocation: event))
    }

    private mutating func complete(
        _ event: History.Event, _ outcome: History.Outcome, _ process: Value, _ function: Value
    ) throws(Failure) {
        guard let number = processes.find(process) else {
            // Elle's histories may consist of completions only.
            guard outcome != .info || function == .null || function == Word.txn.keyword else { return }
            return history.records.append(
                History.Record(
                    process: process, function: function, outcome: outcome, invocation: event, completion: event))
        }
        let index = open[number]
        open[number] = -1
        guard index >= 0 else {
            // Jepsen also logs `info` events for a process without an open operation.
            if outcome == .info { return }
            throw history.error(at: event, "process \(name(process)) has no open operation")
        }
        let call = history.records[index]
        guard function == call.function else {
            throw history.error(
                at: event,
                "process \(name(process)) called \(name(call.function)) in line "
                    + "\(history.line(of: call.invocation)), not \(name(function))"
            )
        }
        history.records[index].completion = event
        history.records[index].outcome = outcome
    }

    private func name(_ value: Value) -> String { reader.values.label(value) }
}
