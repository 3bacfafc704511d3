import MeshCore

/// `steps`: `deliver n1 -> n2 "prepare 1"`, `timer n2 "election"`, `sync n2`, `crash n2 losing unsynced`.
enum StepsSection {
    private static let kinds: [(word: Bytes, value: Scenario.Step.Kind)] = [
        ("deliver", .deliver(from: NodeID(0))), ("duplicate", .duplicate(from: NodeID(0))), ("timer", .timer),
        ("sync", .sync), ("crash", .crash(.cleanly)), ("restart", .restart), ("request", .request), ("retry", .retry),
    ]

    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        let kind = try parser.choose(kinds, "a step such as \"deliver n1 -> n2\"")
        var step = Scenario.Step(kind, at: try node(&parser))
        switch kind {
        case .deliver, .duplicate:
            step.kind = kind == kinds[0].value ? .deliver(from: step.node) : .duplicate(from: step.node)
            try parser.expect("->")
            step.node = try node(&parser)
            try readSelection(&step, &parser)
        case .timer, .request, .retry: try readSelection(&step, &parser)
        case .crash: step.kind = .crash(try parser.choice(.cleanly, among: Keywords.crashModes, nil))
        case .sync, .restart: break
        }
        var steps = parser.scenario.steps.take() ?? []
        steps.append(step)
        parser.scenario.steps = steps
    }

    private static func node(_ parser: inout Parser) throws(Scenario.ParseError) -> NodeID {
        guard let token = parser.current, let number = parser.nodeNumber(token) else {
            throw parser.expected("a node such as n1")
        }
        parser.advance()
        parser.recordReference(.node(number), at: token)
        return NodeID(number)
    }

    /// Parses the optional label and number.
    private static func readSelection(_ step: inout Scenario.Step, _ parser: inout Parser) throws(Scenario.ParseError) {
        if step.kind != .retry, parser.current?.kind == .string { step.label = try parser.string("a text") }
        guard parser.accept(numberWord(of: step)) else { return }
        let token = parser.current
        step.number = Int(clamping: try parser.wholeNumber("a number such as 2"))
        guard step.number >= 1 else { throw parser.error("the numbers begin with 1", at: token) }
    }

    private static func numberWord(of step: Scenario.Step) -> Bytes {
        step.kind == .request || step.kind == .retry ? "client" : "number"
    }

    /// Writes the section even without a step, because it also holds back all other events.
    static func write(_ steps: [Scenario.Step]?, to printer: inout ScenarioPrinter) {
        guard let steps else { return }
        printer.beginSection("steps")
        for step in steps {
            printer.newLine()
            write(step, to: &printer)
        }
    }

    static func write(_ step: Scenario.Step, to printer: inout ScenarioPrinter) {
        switch step.kind {
        case .deliver(let from): printer.text("deliver \(from) ->")
        case .duplicate(let from): printer.text("duplicate \(from) ->")
        case .crash: printer.word("crash")
        case .timer, .sync, .restart, .request, .retry:
            for kind in kinds where kind.value == step.kind { printer.word(kind.word) }
        }
        printer.text(step.node.description)
        for mode in Keywords.crashModes where step.kind == .crash(mode.value) { printer.words(mode.word) }
        if let label = step.label { printer.string(label) }
        guard step.number != 1 else { return }
        printer.word(numberWord(of: step))
        printer.text("\(step.number)")
    }
}
