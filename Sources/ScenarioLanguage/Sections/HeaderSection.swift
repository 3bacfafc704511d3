import MeshCore

/// `scenario "title"`, `about "why"`, `format 2`, `seeds 1..20`, `duration 30s`.
enum HeaderSection {
    static func title(_ parser: inout Parser) throws(Scenario.ParseError) {
        parser.scenario.title = try parser.string("a title")
    }

    static func about(_ parser: inout Parser) throws(Scenario.ParseError) {
        parser.scenario.about = try parser.string("a sentence")
    }

    static func format(_ parser: inout Parser) throws(Scenario.ParseError) {
        let token = parser.current
        let version = try parser.wholeNumber("a number such as \(Scenario.newestFormat)")
        guard version >= 1, version <= Scenario.newestFormat else {
            throw parser.error("unknown format \(version): the newest is format \(Scenario.newestFormat)", at: token)
        }
    }

    /// The maximum number of seeds in a file.
    private static var seedLimit: UInt64 { 1_000_000 }

    static func seeds(_ parser: inout Parser) throws(Scenario.ParseError) {
        try parser.requireUnique("seeds", in: Bytes(), at: parser.tokens[0])
        var ranges: [Scenario.SeedRange] = []
        var count: UInt64 = 0
        repeat {
            let token = parser.current
            let first = try parser.wholeNumber("a seed such as 1 or 1..20")
            let last = parser.accept("..") ? try parser.wholeNumber("a seed such as 20") : first
            guard first <= last else {
                throw parser.error("the range is reversed: write \(last)..\(first)", at: token)
            }
            count = last - first < seedLimit ? count + (last - first + 1) : seedLimit + 1
            guard count <= seedLimit else { throw parser.error("a file has at most a million seeds", at: token) }
            ranges.append(Scenario.SeedRange(first, last))
        } while parser.accept(",")
        if parser.matches(parser.tokens[0], "seeds"), parser.position == 2, ranges[0].first > 1 {
            try countSeeds(ranges[0].first, &parser, &ranges)
        }
        parser.scenario.seeds = Scenario.Seeds(ranges)
    }

    /// Interprets `seeds 20`, which means the seeds 1 to 20, except in format 1, where it means the seed 20.
    private static func countSeeds(
        _ count: UInt64, _ parser: inout Parser, _ ranges: inout [Scenario.SeedRange]
    ) throws(Scenario.ParseError) {
        guard parser.scenario.format == 1 else {
            guard count <= seedLimit else {
                throw parser.error("a file has at most a million seeds", at: parser.tokens[1])
            }
            return ranges = [Scenario.SeedRange(1, count)]
        }
        parser.warnAboutFormat1Spelling(
            "this is the seed \(count) in format 1, and the seeds 1 to \(count) in format 2: write \"seed \(count)\" "
                + "or \"seeds 1..\(count)\"", at: parser.tokens[1])
    }

    static func duration(_ parser: inout Parser) throws(Scenario.ParseError) {
        parser.scenario.duration = try parser.setting(.duration)
    }

    static func write(_ scenario: Scenario, to printer: inout ScenarioPrinter) {
        printer.begin("scenario")
        printer.string(scenario.title)
        if !scenario.about.isEmpty {
            printer.begin("about")
            printer.string(scenario.about)
        }
        printer.begin("format")
        printer.text("\(scenario.printedFormat)")
        let ranges = scenario.seeds.ranges
        printer.begin(ranges.count == 1 && ranges[0].first == ranges[0].last ? "seed" : "seeds")
        for index in 0..<ranges.count {
            if index > 0 { printer.attach(",") }
            let range = ranges[index]
            printer.text(range.first == range.last ? "\(range.first)" : "\(range.first)..\(range.last)")
        }
        if let duration = scenario.duration {
            printer.begin("duration")
            printer.setting(duration)
        }
    }
}

/// `budget events 5000000`, `budget checks 2000000` and `budget faults survivable`.
enum BudgetSection {
    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        var budget = parser.scenario.budget
        defer { parser.scenario.budget = budget }
        try parser.settings(&budget, of: "budget")
    }
}

extension Scenario.Budget: SettingList {
    mutating func code<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) {
        try c.field("events", fixed: &events, .work)
        try c.field("checks", fixed: &checks, .work)
        guard try c.hasSetting("faults", faults != nil) else { return }
        faults = try c.choice(faults ?? .survivable, among: Keywords.faultBudgets, "survivable or unrestricted")
    }
}
