/// The meaning of an operation's name.
enum Verb: Equatable, Sendable {
    case read, write, cas, append, delete, acquire, release, add, remove, enqueue, dequeue, drain, transfer
    case generate, echo, send, poll, assign, subscribe, commit, listCommitted
    /// `txn`, or no name at all.
    case transaction
    /// An operation of the test harness, such as the deliberate crash of a client.
    case harness
    case other

    init(_ name: String?) {
        switch name {
        case "read", "get", "r", "final-read": self = .read
        case "write", "put", "w": self = .write
        case "cas": self = .cas
        case "append": self = .append
        case "delete": self = .delete
        case "acquire", "lock": self = .acquire
        case "release", "unlock": self = .release
        case "add", "broadcast": self = .add
        case "remove": self = .remove
        case "enqueue": self = .enqueue
        case "dequeue": self = .dequeue
        case "drain": self = .drain
        case "transfer": self = .transfer
        case "generate": self = .generate
        case "echo": self = .echo
        case "send": self = .send
        case "poll": self = .poll
        case "assign": self = .assign
        case "subscribe": self = .subscribe
        case "commit": self = .commit
        case "list-committed": self = .listCommitted
        case "txn", nil: self = .transaction
        case "crash", "debug-topic-partitions": self = .harness
        case _: self = .other
        }
    }
}

extension History {
    /// The verb of each operation.
    var verbs: [Verb] {
        var functions = Numbering()
        var known: [Verb] = []
        return records.map { record in
            let number = functions.add(record.function)
            if number == known.count { known.append(Verb(values.name(record.function))) }
            return known[number]
        }
    }

    /// The verb of each operation, for a model that has only some verbs and needs every invocation.
    ///
    /// - Parameter names: The allowed verbs in words, for the error.
    func verbs(among allowed: [Verb], _ names: String) throws(FormatError) -> [Verb] {
        let verbs = verbs
        for (record, verb) in zip(records, verbs) {
            try requireInvocation(record)
            if allowed.contains(verb) { continue }
            guard record.function != .null else { throw error(at: record.invocation, "this line has no function (f)") }
            throw error(
                at: record.invocation,
                "this model has no operation \"\(values.label(record.function))\"; it has \(names)")
        }
        return verbs
    }

    func requireInvocation(_ record: Record) throws(FormatError) {
        if record.hasInvocation { return }
        let message = "process \(values.label(record.process)) has no open operation"
        throw error(at: record.invocation, record.process == .null ? "this line has no process" : message)
    }

    /// Whether each operation is marked as one of the reads after the last fault.
    var finalMarks: [Bool] {
        let (name, plainName) = (values.keyword("final?"), values.keyword("final"))
        let finalRead = values.keyword("final-read")
        return records.map {
            $0.function == finalRead || field(name, of: $0) ?? field(plainName, of: $0) == Value(true)
        }
    }

    /// Why the last successful read cannot stand in for final reads that are not marked; `nil` if it can.
    var failedLastRead: String? {
        let verbs = verbs
        guard !finalMarks.contains(true), let last = verbs.lastIndex(of: .read), records[last].outcome != .ok,
            let read = indices.last(where: { verbs[$0] == .read && records[$0].outcome == .ok }),
            indices.contains(where: {
                verbs[$0] == .add && records[$0].outcome == .ok && records[$0].completed > records[read].invoked
            })
        else { return nil }
        return "the last read did not succeed: " + describe(last)
    }

    /// An error that points to the result of an operation.
    func error(inResultOf record: Record, _ message: String) -> FormatError {
        error(inValueOf: record.completion ?? record.invocation, message)
    }

    /// The elements that a successful operation returned; `nil` counts as none.
    func elements(returnedBy record: Record) throws(FormatError) -> Elements {
        if record.output == .null { return Elements(words: [], start: 0, endIndex: 0) }
        guard let elements = values.elements(record.output) else {
            throw error(inResultOf: record, "a \(values.label(record.function)) must return a list or a set")
        }
        return elements
    }
}
