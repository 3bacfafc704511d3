import MeshCore

/// Checks append-only logs, like Jepsen's `kafka` without its search for cycles between transactions.
///
/// Offsets may be sparse. A poll with the field `offsets` must start there; any other continues where the previous
/// poll of its process ended, unless the process was assigned new keys in between.
struct KafkaChecker {
    private typealias Failure = History.FormatError

    /// A message that an operation sent or polled.
    private struct Message {
        var operation: Int
        var key: Value
        var offset: Int64?
        var value: Value
    }

    private let history: History
    private let verbs: [Verb]
    private var sends: [Message] = []
    /// The messages of successful polls, in the order of the operations.
    private var polled: [Message] = []
    /// The pairs of key and message that polls with unknown outcomes returned.
    private var perhapsPolled: Numbering = Numbering()
    /// Whether each operation is a successful poll whose result the history omits, so that it may have been anything.
    private var lacksResult: [Bool]
    /// Numbers the pairs of key and offset; `slots` has the first report of each.
    private var offsets: Numbering = Numbering()
    private var slots: [Message] = []
    private var report: History.Report = History.Report(property: "")

    init(_ history: History) throws(History.FormatError) {
        self.history = history
        lacksResult = [Bool](repeating: false, count: history.count)
        verbs = try history.verbs(
            among: [.send, .poll, .transaction, .assign, .subscribe, .commit, .listCommitted, .harness],
            "send, poll, txn, assign, subscribe, commit and list-committed")
        for (index, record) in history.records.enumerated() where [.send, .poll, .transaction].contains(verbs[index]) {
            try decode(index, record)
            if record.outcome == .info { noteUncertainPolls(in: record.output) }
        }
    }

    consuming func check() -> History.Report {
        checkOffsets()
        checkOrigins()
        let log = slots.sorted { ($0.key, $0.offset ?? 0) < ($1.key, $1.offset ?? 0) }
        checkPolls(log)
        checkSends()
        checkDelivery()
        checkCommits(log)
        noteForgottenCommits()
        if polled.isEmpty { report.unknownReason = "no poll returned a message" }
        if verbs.contains(.transaction) { report.notChecked.append("cycles between transactions") }
        if verbs.contains(.subscribe) { report.notChecked.append("the order between two polls of a subscriber") }
        return report
    }

    private mutating func decode(_ index: Int, _ record: History.Record) throws(Failure) {
        let (values, isOK) = (history.values, record.outcome == .ok)
        let event = try history.stepsEvent(of: record)
        let malformed = history.error(
            inValueOf: event,
            "expected steps such as [:send key [offset message]] and [:poll {key [[offset message]]}], "
                + "with offsets of at most 62 bits"
        )
        guard let steps = values.elements(event.value) else { throw malformed }
        for step in steps {
            guard let parts = values.elements(step), let verb = parts.first.map({ Verb(values.name($0)) }) else {
                throw malformed
            }
            if verb == .send, parts.count == 3 {
                let result = isOK ? values.pair(parts[2]) : nil
                if isOK, result?.first != .null, result?.first.integer == nil { throw malformed }
                sends.append(
                    Message(
                        operation: index, key: values.keyIdentity(parts[1]), offset: result?.first.integer,
                        value: result?.second ?? parts[2]))
                continue
            }
            guard verb == .poll else { throw malformed }
            guard isOK else { continue }
            guard parts.count > 1, parts[1] != .null else {
                lacksResult[index] = true
                continue
            }
            guard let logs = values.entries(parts[1]) else { throw malformed }
            for entry in 0..<logs.count / 2 where logs[2 * entry + 1] != .null {
                guard let pairs = values.elements(logs[2 * entry + 1]) else { throw malformed }
                let key = values.keyIdentity(logs[2 * entry])
                for pair in pairs {
                    guard let (offset, value) = values.pair(pair), offset.integer != nil else { throw malformed }
                    polled.append(Message(operation: index, key: key, offset: offset.integer, value: value))
                }
            }
        }
    }

    /// Jepsen records what a transaction polled even if its commit timed out.
    private mutating func noteUncertainPolls(in result: Value) {
        let values = history.values
        guard let steps = values.elements(result) else { return }
        for step in steps {
            guard let logs = values.pair(step).flatMap({ values.entries($0.second) }) else { continue }
            for entry in 0..<logs.count / 2 {
                guard let pairs = values.elements(logs[2 * entry + 1]) else { continue }
                for pair in pairs {
                    perhapsPolled.add(values.keyIdentity(logs[2 * entry]), values.pair(pair)?.second ?? .absent)
                }
            }
        }
    }

    /// Each offset holds one message.
    private mutating func checkOffsets() {
        for message in sends + polled {
            guard let offset = message.offset else { continue }
            let number = offsets.add(message.key, Value(small: offset))
            if number == slots.count { slots.append(message) }
            guard slots[number].value != message.value else { continue }
            add(
                "inconsistent-offsets", "\(text(slots[number])), and also \(history.values.text(message.value))",
                [slots[number], message])
        }
    }

    /// Each message was sent, without failing, at least as often as it is in its log.
    private mutating func checkOrigins() {
        var numbers = Numbering()
        var origins: [(send: Message, attempts: Int, slots: [Message])] = []
        for send in sends {
            let number = numbers.add(send.key, send.value)
            if number == origins.count { origins.append((send, 0, [])) }
            guard history.records[send.operation].outcome != .fail else { continue }
            if origins[number].attempts == 0 { origins[number].send = send }
            origins[number].attempts += 1
        }
        for message in polled {
            guard let number = numbers.find(message.key, message.value) else {
                add("unexpected", "\(text(message)), which nobody sent", [message])
                continue
            }
            let send = origins[number].send
            if origins[number].attempts == 0 {
                add("aborted-read", "\(text(message)), whose send failed", [send, message])
            } else if history.records[send.operation].invoked > history.records[message.operation].completed {
                add("unexpected", "\(text(message)), which was only sent later", [message, send])
            }
        }
        for slot in slots {
            guard let number = numbers.find(slot.key, slot.value), origins[number].attempts > 0 else { continue }
            origins[number].slots.append(slot)
            guard origins[number].slots.count > origins[number].attempts else { continue }
            let first = origins[number].slots[0]
            add("duplicate", "\(text(slot)), and so does offset \(first.offset ?? 0)", [first, slot])
        }
    }

    /// Polls neither go back nor skip a message.
    private mutating func checkPolls(_ log: [Message]) {
        let (requested, rebalances) = (history.values.keyword("offsets"), history.values.keyword("rebalance-log"))
        var (processes, cursors) = (Numbering(), Numbering())
        // The last operation after which the position of each process is unknown, and whether the process subscribes.
        var resets = [(operation: Int, isSubscribed: Bool)](repeating: (-1, false), count: history.count)
        var (previous, rest) = ([Message](), polled[...])
        for (index, record) in history.records.enumerated() {
            let process = processes.add(record.process)
            if verbs[index] == .assign || verbs[index] == .subscribe {
                resets[process] = (index, verbs[index] == .subscribe)
            }
            let isRebalanced = history.field(rebalances, of: record).flatMap(history.values.elements)?.isEmpty == false
            let isUncertain =
                lacksResult[index] || record.outcome != .ok && [.poll, .transaction, .harness].contains(verbs[index])
            if resets[process].isSubscribed || isRebalanced || isUncertain { resets[process].operation = index }
            let asked = history.field(requested, of: record)
            while let message = rest.first, message.operation == index, let offset = message.offset {
                rest.removeFirst()
                let cursor = cursors.add(record.process, message.key)
                var last = cursor < previous.count ? previous[cursor] : nil
                if last == nil { previous.append(message) } else { previous[cursor] = message }
                if let earlier = last?.operation, earlier != index, asked != nil || earlier <= resets[process].operation
                {
                    last = nil
                }
                guard
                    let start = last?.offset.map({ $0 + 1 }) ?? asked.flatMap({ self.offset(of: message.key, in: $0) })
                else { continue }
                let evidence = (last.map { [$0] } ?? []) + [message]
                if offset == start { continue }
                let place = "a poll of key \(history.values.text(message.key)) that was to continue at offset \(start)"
                if offset < start {
                    add("nonmonotonic-poll", "\(place) returned offset \(offset)", evidence)
                } else if let next = Self.first(in: log, message.key, from: start), next.offset ?? 0 < offset {
                    add("poll-skip", "\(place) skipped offset \(next.offset ?? 0)", [next] + evidence)
                }
            }
        }
    }

    /// The offsets of one process's sends to a key increase.
    private mutating func checkSends() {
        var (cursors, previous) = (Numbering(), [Message]())
        for send in sends {
            guard let offset = send.offset else { continue }
            let cursor = cursors.add(history.records[send.operation].process, send.key)
            if cursor == previous.count { previous.append(send) }
            if let earlier = previous[cursor].offset, offset < earlier {
                add(
                    "nonmonotonic-send", "\(text(send)), which its process sent after offset \(earlier)",
                    [previous[cursor], send])
            }
            previous[cursor] = send
        }
    }

    /// Acknowledged messages are polled: by the final polls, and before any later message of their log.
    private mutating func checkDelivery() {
        let isFinal = history.finalMarks
        var rewound = Numbering()
        let (seek, requested) = (history.values.keyword("seek-to-beginning?"), history.values.keyword("offsets"))
        var (finalStart, areFinalsKnown): (Int?, Bool) = (nil, true)
        for (index, record) in history.records.enumerated() where record.outcome == .ok {
            if history.field(seek, of: record) == Value(true) { rewound.add(record.process) }
            guard verbs[index] == .poll, isFinal[index] || rewound.find(record.process) != nil else { continue }
            finalStart = finalStart ?? record.invoked
            areFinalsKnown = areFinalsKnown && !lacksResult[index]
        }
        let unknownPolls = history.indices.filter { lacksResult[$0] }.map { history.records[$0] }
        /// Whether a poll without a result may have returned a message before another poll passed over it.
        func mayBeTaken(_ send: Message, before later: Message) -> Bool {
            let (sent, passed) = (history.records[send.operation].invoked, history.records[later.operation].completed)
            return unknownPolls.contains { $0.completed > sent && $0.invoked < passed }
        }
        let hasMarks = history.indices.contains {
            isFinal[$0] && verbs[$0] == .poll && history.records[$0].outcome == .ok
        }
        var (seen, kept) = (perhapsPolled, hasMarks ? Numbering() : perhapsPolled)
        var (keys, highest) = (Numbering(), [Message]())
        for message in polled {
            seen.add(message.key, message.value)
            if isFinal[message.operation] || !hasMarks { kept.add(message.key, message.value) }
            // A poll that chose its own start says nothing about the messages before it.
            guard history.field(requested, of: history.records[message.operation]) == nil else { continue }
            let key = keys.add(message.key)
            if key == highest.count { highest.append(message) }
            if highest[key].offset ?? 0 < message.offset ?? 0 { highest[key] = message }
        }
        let acknowledged = sends.filter { history.records[$0.operation].outcome == .ok }
        var unseen = 0
        for send in acknowledged where kept.find(send.key, send.value) == nil {
            let wasSeen = seen.find(send.key, send.value) != nil
            if let later = keys.find(send.key).map({ highest[$0] }), send.offset ?? .max < later.offset ?? 0, !wasSeen,
                !mayBeTaken(send, before: later)
            {
                add(
                    "lost-write", "\(text(send)), which no poll returned, although one returned a later offset",
                    [send, later])
            } else if let finalStart, areFinalsKnown, history.records[send.operation].completed < finalStart {
                add("lost-write", "\(text(send)), which no final poll returned", [send])
            } else if !wasSeen {
                unseen += 1
            }
        }
        report.count("acknowledged", acknowledged.count)
        report.count("polled", seen.count)
        if unseen > 0 { report.notChecked.append("whether the last messages survived: \(unseen) were never polled") }
        if !unknownPolls.isEmpty {
            report.notChecked.append("polls whose result the history omits (\(unknownPolls.count) of them)")
        }
    }

    /// A consumer that starts at a listed offset skips no message beyond those that were committed.
    private mutating func checkCommits(_ log: [Message]) {
        var (keys, limits) = (Numbering(), [Int64]())
        let lists = history.indices.filter { verbs[$0] == .listCommitted && history.records[$0].outcome == .ok }
        var commits = history.indices.filter { verbs[$0] == .commit && history.records[$0].outcome != .fail }[...]
        for list in lists.sorted(by: { history.records[$0].completed < history.records[$1].completed }) {
            while let commit = commits.first, history.records[commit].invoked < history.records[list].completed {
                for (key, offset) in entries(history.records[commits.removeFirst()].input) {
                    let number = keys.add(key)
                    if number == limits.count { limits.append(offset) }
                    limits[number] = max(limits[number], offset)
                }
            }
            for (key, offset) in entries(history.records[list].output) {
                let start = keys.find(key).map { limits[$0] + 1 } ?? .min
                guard let next = Self.first(in: log, key, from: start), next.offset ?? 0 < offset else { continue }
                let summary = "offset \(offset) was listed, but \(text(next)), which nobody committed"
                report.add("uncommitted-offset", summary, [next.operation, list], in: history)
            }
        }
    }

    /// Notes listed offsets that do not reflect the commits, which at worst make a consumer read again.
    private mutating func noteForgottenCommits() {
        var (committed, keys) = (Numbering(), Numbering())
        // For each key, the first acknowledged commit, and the first of a higher offset than that.
        var firsts: [(offset: Int64, completed: Int, exceeded: Int)] = []
        for (index, record) in history.records.enumerated() where verbs[index] == .commit && record.outcome != .fail {
            for (key, offset) in entries(record.input) {
                committed.add(key, Value(small: offset))
                guard record.outcome == .ok else { continue }
                let number = keys.add(key)
                if number == firsts.count { firsts.append((offset, record.completed, .max)) }
                if offset > firsts[number].offset {
                    firsts[number].exceeded = min(firsts[number].exceeded, record.completed)
                }
            }
        }
        var (strays, advances) = ([(offset: Int64, list: Int)](), [Bool]())
        for (index, record) in history.records.enumerated()
        where verbs[index] == .listCommitted && record.outcome == .ok {
            for (key, offset) in entries(record.output) {
                let first = keys.find(key).map { firsts[$0] }
                if let first, first.exceeded < record.invoked { advances.append(offset > first.offset) }
                // A store may list the next offset to read, and 0 or -1 before the first commit.
                let isKnown = [offset, offset - 1].contains { committed.find(key, Value(small: $0)) != nil }
                if !isKnown, offset < -1 || first?.completed ?? .max < record.invoked { strays.append((offset, index)) }
            }
        }
        if let (offset, list) = strays.first {
            report.notes.append(
                "offsets were listed that nobody committed (\(strays.count) of them), such as \(offset) in "
                    + history.describe(list))
        } else if !advances.isEmpty, !advances.contains(true) {
            report.notes.append("no listed offset advanced with the commits, so nothing shows that commits are kept")
        }
    }

    private func entries(_ map: Value) -> [(key: Value, offset: Int64)] {
        guard let words = history.values.entries(map) else { return [] }
        return (0..<words.count / 2).compactMap { entry in
            words[2 * entry + 1].integer.map { (history.values.keyIdentity(words[2 * entry]), $0) }
        }
    }

    private func offset(of key: Value, in map: Value) -> Int64? { entries(map).first { $0.key == key }?.offset }

    /// The first message of a sorted log that is not before this key and offset.
    private static func first(in log: [Message], _ key: Value, from offset: Int64) -> Message? {
        var (low, high) = (0, log.count)
        while low < high {
            let middle = (low + high) / 2
            if (log[middle].key, log[middle].offset ?? 0) < (key, offset) { low = middle + 1 } else { high = middle }
        }
        return low < log.count && log[low].key == key ? log[low] : nil
    }

    private func text(_ message: Message) -> String {
        let place = message.offset.map { "offset \($0) of " } ?? ""
        return "\(place)key \(history.values.text(message.key)) holds \(history.values.text(message.value))"
    }

    private mutating func add(_ name: String, _ summary: String, _ messages: [Message]) {
        var operations: [Int] = []
        for message in messages where !operations.contains(message.operation) { operations.append(message.operation) }
        report.add(name, summary, operations, in: history)
    }
}
