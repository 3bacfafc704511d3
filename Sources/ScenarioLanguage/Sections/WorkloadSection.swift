package import MeshCore

/// `workload kv`: `clients 3  rate 100/s  keys 10 zipf`, `mix put 50% get 40% cas 10%`, `reads index`,
/// `sessions on  retry 500ms`, `from 1s until 18s`.
enum WorkloadSection {
    /// The maximum number of workloads in a file.
    private static var limit: Int { 64 }

    static let words: [Bytes] = Scenario.Workload(.kv).words

    static func open(_ parser: inout Parser) throws(Scenario.ParseError) {
        var workload = Scenario.Workload(.kv)
        workload.location = parser.location(of: parser.tokens[0])
        let token = parser.current
        var kind = parser.accept(Keywords.workloads)
        if kind == nil, let custom = parser.vocabulary.custom, parser.accept(custom.name) { kind = .own }
        if kind == nil, parser.knowsProcesses {
            workload.generated = parser.accept(Scenario.GeneratedWorkload.allCases.map { (word: $0.word, value: $0) })
            if workload.generated != nil { kind = .own }
        }
        workload.kind = kind ?? .kv
        parser.scenario.workloads.append(workload)
        guard parser.scenario.workloads.count <= limit else {
            throw parser.error("a file has at most \(limit) workloads", at: parser.tokens[0])
        }
        guard let kind, let token else {
            guard !parser.knowsProcesses else {
                throw parser.expected("a workload: register, set, counter, queue, lock, bank, list-append or process")
            }
            throw parser.expected("a workload: kv, propose, gossip or broadcast", orLater: .workload)
        }
        parser.require(oneOf: kind.needs, for: token)
        if workload.generated != nil { try parser.expect("adapter") }
        if parser.knowsProcesses, workload.generated != nil || parser.matches(token, Scenario.Processes.name) {
            let command = try parser.commandText()
            parser.scenario.workloads[parser.scenario.workloads.count - 1].command = command
        }
    }

    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        let last = parser.scenario.workloads.count - 1
        var workload = parser.scenario.workloads[last]
        defer { parser.scenario.workloads[last] = workload }
        try parser.settings(&workload, of: "workload", scope: Bytes("workload \(last + 1)"))
    }

    static func write(_ workload: Scenario.Workload, to printer: inout ScenarioPrinter) {
        printer.beginSection("workload")
        if let generated = workload.generated {
            printer.word(generated.word)
            printer.word("adapter")
        } else {
            printer.word(workload.command == nil ? workload.kind.word : Scenario.Processes.name)
        }
        if let command = workload.command { printer.string(command) }
        printer.beginSettings()
        printer.settings(workload)
    }
}

extension Scenario.Workload: SettingList {
    mutating func code<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) {
        try c.field("clients", &clients, .clients)
        try c.field("rate", &rate, .rate)
        if try c.hasSetting("keys", keys != nil) {
            let count = try c.setting(keys?.count ?? .fixed(0), .count)
            // The default distribution is accepted but not printed.
            let isUniform = try c.option("uniform", false)
            let isZipf = isUniform ? false : try c.option("zipf", keys?.choice == .zipf)
            keys = Scenario.Keys(count: count, choice: isZipf ? .zipf : .uniform)
        }
        try c.field("values", &valueSize, .size)
        if kind == .kv { try c.field("empty-values", &emptyValues, .share) }
        if try c.hasSetting("reads", reads != nil) {
            let path = try c.choice(reads ?? .log, among: Keywords.readPaths, "log or index")
            try requireResponses("reads", by: &c)
            reads = path
        }
        if try c.hasSetting("sessions", sessions != nil) {
            let isOn = try c.choice(sessions ?? true, among: Keywords.flags, "\"on\" or \"off\"")
            try requireResponses("sessions", by: &c)
            sessions = isOn
        }
        if try c.hasSetting("retry", retry != nil) {
            let time = try c.setting(retry ?? .fixed(.zero), .duration)
            try requireResponses("retry", by: &c)
            retry = time
        }
        if generated != nil || expectsAnswers { try c.field("timeout", &timeout, .duration) }
        if generated != nil { try c.field("settle", &settle, .duration) }
        if try c.hasSetting("on", target != nil) { target = try c.target(target ?? .all, as: .nodes) }
        c.nextLine(hasGaps: true)
        if try c.hasSetting("mix", !mix.isEmpty || !customMix.isEmpty) { (mix, customMix) = try c.mix(of: self) }
        if try c.hasSetting("model", model != nil) { model = try c.name(model ?? Bytes(), "a model such as mutex") }
        if try c.hasSetting("consistency", consistency != nil) {
            consistency = try c.name(consistency ?? Bytes(), "a consistency model such as serializable")
        }
        c.nextLine(hasGaps: false)
        if try c.hasSetting("from", from != nil) {
            from = try c.moment(from ?? .fixed(.zero), .time)
            try c.checkWindow(from, until)
        }
        if try c.hasSetting("until", until != nil) {
            until = try c.moment(until ?? .fixed(.zero), .time)
            try c.checkWindow(from, until)
        }
        c.nextLine(hasGaps: false)
        if try c.hasSetting("only", !only.isEmpty) { only = try c.numbers(only) }
    }

    /// Rejects a setting about responses in a workload whose clients do not wait for any.
    private func requireResponses<Coder: StatementCoder>(_ word: String, by c: inout Coder) throws(Coder.Failure) {
        guard kind != .kv, kind != .propose else { return }
        try c.reject("the workload \"\(kind.word)\" has no \"\(word)\"")
    }
}

// MARK: - Operations

extension Parser {
    mutating func mix(
        of workload: Scenario.Workload
    ) throws(Scenario.ParseError) -> ([Scenario.MixShare], [Scenario.CustomShare]) {
        let kind = workload.kind
        guard kind == .own else {
            let shares = try shares(Keywords.operations, of: workload) { kind.operations.contains($0) }
            return (shares.map { Scenario.MixShare($0.operation, $0.share) }, [])
        }
        var names = workload.generated?.operations ?? vocabulary.custom?.operations ?? []
        if vocabulary.custom?.hasOpenVocabulary == true {
            for index in position..<max(tokens.count - 1, position) where tokens[index].kind == .word {
                let name = Bytes(bytes(of: tokens[index]))
                // The keyword of a setting names an operation only if a share follows.
                let isShareNext = source[tokens[index + 1].end - 1] == UInt8(ascii: "%")
                if isShareNext || !WorkloadSection.words.contains(name) { names.append(name) }
            }
        }
        let shares = try shares(names.map { (word: $0, value: $0) }, of: workload) { _ in true }
        return ([], shares.map { Scenario.CustomShare($0.operation, $0.share) })
    }

    /// Parses `put 50% get 40% cas 10%`: operations and their percentages, which must add up to 100%.
    private mutating func shares<Operation: Equatable>(
        _ operations: [(word: Bytes, value: Operation)], of workload: Scenario.Workload,
        isKnown: (Operation) -> Bool
    ) throws(Scenario.ParseError) -> [(operation: Operation, share: Ratio)] {
        let kind = workload.kind
        let first = tokens[position - 1]
        var shares: [(operation: Operation, share: Ratio)] = []
        var total: Int64 = 0
        while let token = current, let operation = accept(operations) {
            guard isKnown(operation) else {
                throw error("the workload \"\(kind.word)\" has no \(displayText(token))", at: token)
            }
            if shares.contains(where: { $0.operation == operation }) {
                throw error("\(displayText(token)) is given twice", at: token)
            }
            let share = Ratio(millionths: try quantity(.share))
            total += share.millionths
            shares.append((operation, share))
        }
        let isAtListEnd = current.map { token in workload.words.contains { matches(token, $0) } } ?? true
        guard !shares.isEmpty, isAtListEnd else {
            let example =
                kind.operations.first.map { Keywords.word($0, in: Keywords.operations) } ?? operations.first?.word
                ?? "put"
            throw expected("an operation and its share, such as \"\(example) 50%\"")
        }
        guard total == Ratio.one.millionths else {
            throw error("the shares add up to \(decimalThousandths(total / 10))%, not to 100%", at: first)
        }
        return shares
    }
}

extension ScenarioPrinter {
    mutating func mix(of workload: Scenario.Workload) -> ([Scenario.MixShare], [Scenario.CustomShare]) {
        let shares =
            workload.mix.map { (Keywords.word($0.operation, in: Keywords.operations), $0.share) }
            + workload.customMix.map { ($0.operation, $0.share) }
        for (operation, share) in shares {
            word(operation)
            text(share.description)
        }
        return (workload.mix, workload.customMix)
    }
}

extension Scenario.WorkloadKind {
    /// The keyword after `workload`.
    package var word: Bytes { Keywords.word(self, in: Keywords.workloads) }

    /// The operations that the workload's clients can issue.
    package var operations: [Scenario.Operation] {
        switch self {
        case .kv: return [.put, .get, .cas, .delete]
        case .propose, .own: return []
        case .gossip: return [.set, .delete]
        case .broadcast: return [.broadcast, .send]
        }
    }

    /// The protocols that support the workload; at least one must be running.
    package var needs: [Scenario.ProtocolName] {
        switch self {
        case .kv: return [.raft, .own]
        case .propose: return [.raft]
        case .own: return [.own]
        case .gossip: return [.gossip]
        case .broadcast: return [.broadcast, .plumtree]
        }
    }
}
