extension History {
    /// The model that the names and the values of the operations suggest; `nil` if none does.
    ///
    /// Where several fit, such as `set` and `set-full`, it is the one that checks more. A long-fork history is one of
    /// `rw-register`, unless it has no write.
    public var inferredModel: Model? {
        let verbs = verbs
        let telling: [(verbs: [Verb], model: Model)] = [
            ([.send, .poll], .kafka), ([.transfer], .bank), ([.acquire, .release], .mutex), ([.generate], .uniqueIDs),
            ([.echo], .echo), ([.drain], .totalQueue), ([.enqueue, .dequeue], .fifoQueue),
        ]
        if let match = telling.first(where: { $0.verbs.contains(where: verbs.contains) }) { return match.model }
        if let model = transactionModel { return model }
        let isKeyed = namesKeys
        let plain = (try? separatingKeys(isKeyed).history) ?? self
        let results = indices.filter { verbs[$0] == .read && records[$0].outcome == .ok }.map {
            plain.records[$0].output.kind
        }
        if verbs.contains(.remove) { return .set }
        if verbs.contains(.add) {
            let addsIntegers = indices.allSatisfy { verbs[$0] != .add || plain.records[$0].input.integer != nil }
            let isBroadcast = records.contains { [name = values.keyword("broadcast")] in $0.function == name }
            if results.contains(.list) || results.contains(.set) || !addsIntegers || isBroadcast { return .setFull }
            return finalMarks.contains(true) ? .pnCounter : .counter
        }
        if verbs.contains(.append) || verbs.contains(.delete) { return .keyValue }
        if verbs.contains(.write) || verbs.contains(.cas) { return .casRegister }
        return !verbs.contains(.read) ? nil : results.contains(.map) ? .bank : .casRegister
    }

    /// The model for values that are lists of steps such as `[:r key value]`.
    private var transactionModel: Model? {
        let (read, write, append) = (values.keyword("r"), values.keyword("w"), values.keyword("append"))
        let knossos = [values.keyword("read"), values.keyword("write")]
        var model: Model?
        for record in records where record.input != .null || record.output != .null {
            guard let steps = values.elements(record.outcome == .ok ? record.output : record.input) else { return nil }
            for step in steps {
                guard let parts = values.elements(step), parts.count == 3 else { return nil }
                let name = parts[0].asKeyword
                if name == append || name == read && parts[2].kind == .list { return .listAppend }
                if name == write { return .rwRegister }
                if knossos.contains(name) { return .multiRegister }
                guard name == read else { return nil }
                model = record.function == knossos[0] ? .longFork : .rwRegister
            }
        }
        return model
    }
}
