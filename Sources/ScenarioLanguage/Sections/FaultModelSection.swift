import MeshCore

/// `fault-model`: `survives kills, partitions`, `offer ACTION`, `known "TEXT"`, `rounds 3`.
enum FaultModelSection {
    static let words: [Bytes] = ["survives", "offer", "known", "rounds", "faults-per-round"]

    private static let kinds: [(word: Bytes, value: FaultKind)] = FaultKind.allCases.map { (Bytes($0.rawValue), $0) }
    /// Keeps a generated timeline far below the size limit of a file.
    private static var countLimit: UInt64 { 50 }

    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        var model: Scenario.FaultModel = parser.scenario.faults ?? Scenario.FaultModel()
        if parser.accept("survives") {
            model.tolerances.append(try tolerance(&parser))
        } else if parser.accept("offer") {
            model.location = parser.location(of: parser.tokens[0])
            model.offers.append(try parser.action())
            if case .operate(.run(_, let status, let output), _)? = model.offers.last, status ?? 0 != 0 || output != nil
            {
                try parser.reject(
                    "an offered command may fail during a fault, so its status and output are not checked")
            }
            if parser.lineAim != nil { throw parser.error("the generator aims an offer itself", at: parser.tokens[0]) }
        } else if parser.accept("known") {
            let text: Bytes = try parser.pattern()
            model.known.append(
                Scenario.KnownFailure(text: text, needs: parser.accept("with") ? try kind(&parser) : nil))
        } else {
            repeat { try readSetting(&parser, into: &model) } while !parser.isAtEnd
        }
        try parser.endOfLine()
        parser.scenario.faults = model
    }

    private static func readSetting(
        _ parser: inout Parser, into model: inout Scenario.FaultModel
    ) throws(Scenario.ParseError) {
        let token: Token = parser.tokens[parser.position]
        if parser.accept("rounds") {
            model.rounds = try count(&parser)
        } else if parser.accept("faults-per-round") {
            model.faultsPerRound = try count(&parser)
        } else if parser.accept("from") {
            model.from = try parser.moment(.fixed(.zero), .time)
        } else if parser.accept("until") {
            model.until = try parser.moment(.fixed(.zero), .time)
        } else if kinds.contains(where: { parser.isAhead($0.word) }) {
            throw parser.error("write \"survives\" before the kinds of fault")
        } else {
            throw parser.unknown("word", in: "fault-model", .setting)
        }
        try parser.requireUnique(Bytes(parser.bytes(of: token)), in: "fault-model", at: token)
        try parser.checkWindow(model.from, model.until)
    }

    private static func count(_ parser: inout Parser) throws(Scenario.ParseError) -> Int64 {
        let count: UInt64 = try parser.wholeNumber("a number")
        if count == 0 || count > countLimit { try parser.reject("choose a number from 1 to \(countLimit)") }
        return Int64(count)
    }

    private static func kind(_ parser: inout Parser) throws(Scenario.ParseError) -> FaultKind {
        let kind: FaultKind = try parser.choose(kinds, "a kind of fault such as kills, power-failures or partitions")
        if kind.needsProcesses, !parser.knowsProcesses { try parser.reject("only processes have this kind of fault") }
        return kind
    }

    private static func tolerance(_ parser: inout Parser) throws(Scenario.ParseError) -> Scenario.FaultModel.Tolerance {
        var tolerance: Scenario.FaultModel.Tolerance = Scenario.FaultModel.Tolerance([])
        tolerance.location = parser.location(of: parser.tokens[0])
        repeat { tolerance.kinds.append(try kind(&parser)) } while parser.accept(",")
        if parser.accept("of") {
            if !parser.knowsProcesses || tolerance.kinds != [.corruption] && tolerance.kinds != [.processKills] {
                try parser.reject("\"of\" is for processes, in a line with only corruption or only process-kills")
            }
            tolerance.pattern = try parser.pattern()
        }
        if parser.accept("on") { tolerance.target = try parser.target(.setup) }
        return tolerance
    }

    static func write(_ model: Scenario.FaultModel?, to printer: inout ScenarioPrinter) {
        guard let model else { return }
        printer.beginSection("fault-model")
        for tolerance in model.tolerances {
            printer.newLine()
            printer.text("survives " + tolerance.kinds.map { $0.rawValue }.joined(separator: ", "))
            if let pattern = tolerance.pattern { _ = printer.text(pattern, "", after: "of") }
            if let target = tolerance.target { _ = printer.target(target, after: "on") }
        }
        for action in model.offers {
            printer.newLine()
            printer.word("offer")
            printer.action(action)
        }
        for known in model.known {
            printer.newLine()
            _ = printer.text(known.text, "", after: "known")
            if let kind = known.needs { printer.text("with " + kind.rawValue) }
        }
        printer.beginSettings()
        if let count = model.rounds, printer.hasSetting("rounds", true) { printer.text("\(count)") }
        if let count = model.faultsPerRound, printer.hasSetting("faults-per-round", true) { printer.text("\(count)") }
        if let time = model.from, printer.hasSetting("from", true) { printer.setting(time) }
        if let time = model.until, printer.hasSetting("until", true) { printer.setting(time) }
    }
}
