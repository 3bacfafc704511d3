import MeshCore

/// `run process "redis-server" on n1..n3`, `setup "initdb ."`, `ready "pg_isready"`, `leader prints "elected"`,
/// `image "redis.tar"`, `date "2027-01-01"`, `files "programs"` and `spin-limit 30s`.
enum ProcessStatements {
    /// The lines that take the place of `run` in the section `cluster`.
    static let forms: [Form<Void>] = [
        Form(word: "run", mayRepeat: true) { (parser: inout Parser) throws(Scenario.ParseError) in
            try parser.expect(Scenario.Processes.name)
            let command = try parser.command()
            parser.changeProcesses { $0.commands.append(command) }
        },
        Form(word: "setup", mayRepeat: true) { (parser: inout Parser) throws(Scenario.ParseError) in
            let command = try parser.command()
            parser.changeProcesses { $0.setups.append(command) }
        },
        Form(word: "ready", mayRepeat: true) { (parser: inout Parser) throws(Scenario.ParseError) in
            let probe = try parser.probe()
            parser.changeProcesses { $0.readyProbes.append(probe) }
        },
        Form(word: "leader", mayRepeat: true) { (parser: inout Parser) throws(Scenario.ParseError) in
            let probe = try parser.probe()
            parser.changeProcesses { $0.leaderProbes.append(probe) }
        },
        Form(word: "image", mayRepeat: true) { (parser: inout Parser) throws(Scenario.ParseError) in
            let archive = try parser.string("the archive of an image")
            let image = Scenario.Processes.Command(
                text: archive, target: parser.accept("on") ? try parser.target(.setup) : nil)
            parser.changeProcesses { $0.images.append(image) }
        },
        Form(word: "date") { (parser: inout Parser) throws(Scenario.ParseError) in
            let date = try parser.string("a date in quotes, such as \"2028-02-29\"")
            parser.changeProcesses { $0.date = date }
        },
        Form(word: "files") { (parser: inout Parser) throws(Scenario.ParseError) in
            let folder = try parser.string("a folder")
            parser.changeProcesses { $0.files = folder }
        },
        Form(word: "spin-limit") { (parser: inout Parser) throws(Scenario.ParseError) in
            let limit = Interval(nanoseconds: try parser.quantity(.duration))
            parser.changeProcesses { $0.spinLimit = limit }
        },
    ]

    static func write(_ processes: Scenario.Processes, to printer: inout ScenarioPrinter) {
        let lists: [(words: Bytes, commands: [Scenario.Processes.Command])] = [
            ("image", processes.images), ("setup", processes.setups), ("run process", processes.commands),
        ]
        for (words, commands) in lists {
            for command in commands {
                printer.newLine()
                printer.words(words)
                printer.string(command.text)
                _ = printer.recipient(command.target)
            }
        }
        for probe in processes.readyProbes { write(probe, as: "ready", to: &printer) }
        for probe in processes.leaderProbes { write(probe, as: "leader", to: &printer) }
        let texts: [(word: Bytes, text: Bytes?)] = [("date", processes.date), ("files", processes.files)]
        for case (let word, let text?) in texts {
            printer.newLine()
            printer.word(word)
            printer.string(text)
        }
        guard let limit = processes.spinLimit else { return }
        printer.newLine()
        printer.word("spin-limit")
        printer.setting(Scenario.Setting.fixed(limit))
    }

    private static func write(_ probe: Scenario.Processes.Probe, as word: Bytes, to printer: inout ScenarioPrinter) {
        printer.newLine()
        printer.word(word)
        switch probe.test {
        case .command(let command): printer.string(command)
        case .prints(let text):
            printer.word("prints")
            printer.string(text)
        }
        _ = printer.recipient(probe.target)
    }
}

extension Parser {
    /// Whether the file is read with the words of `run process`.
    var knowsProcesses: Bool { vocabulary.custom?.runsProcesses == true }

    fileprivate mutating func command() throws(Scenario.ParseError) -> Scenario.Processes.Command {
        let text = try commandText()
        return Scenario.Processes.Command(text: text, target: accept("on") ? try target(.setup) : nil)
    }

    fileprivate mutating func probe() throws(Scenario.ParseError) -> Scenario.Processes.Probe {
        let test: Scenario.Processes.Probe.Test =
            try accept("prints") ? .prints(string("a part of a line")) : .command(commandText())
        guard test != .prints(Bytes()) else { throw error("the text cannot be empty", at: tokens[position - 1]) }
        return Scenario.Processes.Probe(test: test, target: accept("on") ? try target(.setup) : nil)
    }

    mutating func commandText() throws(Scenario.ParseError) -> Bytes {
        let token = current
        let text = try string("a shell command")
        guard text.slice.contains(where: { $0 > 32 }) else { throw error("a command cannot be empty", at: token) }
        return text
    }

    fileprivate mutating func changeProcesses(_ change: (inout Scenario.Processes) -> Void) {
        guard let custom = vocabulary.custom else { return }
        var part = scenario.cluster.custom ?? Scenario.CustomPart(custom)
        var processes = part.processes ?? Scenario.Processes()
        change(&processes)
        part.processes = processes
        scenario.cluster.custom = part
    }

    /// Reports what only processes can do, and what they cannot.
    mutating func checkProcesses() {
        let offers: [Scenario.TimelineStatement] = (scenario.faults?.offers ?? []).map {
            .event(Scenario.TimelineEvent(.at(.fixed(.zero)), $0, location: scenario.faults?.location ?? .none))
        }
        for case .event(let event) in scenario.timeline + offers {
            switch event.action {
            case .operate where !knowsProcesses: report(at: event.location, "this action needs \"run process\"")
            case .pauseClients where !knowsProcesses || scenario.workloads.isEmpty:
                report(
                    at: event.location, "only client processes can be paused: this needs \"run process\" and a workload"
                )
            case .audit where !scenario.takesAudits:
                report(at: event.location, "an audit needs \"workload kv\" or a workload with an adapter")
            case .lie where knowsProcesses: report(at: event.location, "processes have no Byzantine faults")
            case .upgrade where knowsProcesses, .downgrade where knowsProcesses:
                report(at: event.location, "a process changes its version with: restart n1 with \"COMMAND\"")
            case _: break
            }
        }
        guard knowsProcesses else { return }
        let namesHistory = scenario.expectations.contains { expectation in
            ["process-history", "linearizable"].contains { [.always($0), .failure($0)].contains(expectation.claim) }
        }
        let described = scenario.workloads.filter { $0.model != nil || $0.consistency != nil }
        for workload in scenario.workloads {
            if workload.generated != scenario.workloads[0].generated {
                report(at: workload.location, length: 8, "all clients share one history, and so one kind of workload")
            } else if let text = workload.processError(after: described.first, namesHistory: namesHistory) {
                report(at: workload.location, length: 8, text)
            }
        }
    }
}

extension Scenario.Workload {
    /// - Parameter first: The first workload that describes the history.
    fileprivate func processError(after first: Scenario.Workload?, namesHistory: Bool) -> String? {
        guard command != nil else { return "the clients of processes are programs too: workload process \"COMMAND\"" }
        if let generated {
            if let text = adapterError(generated) { return text }
            guard namesHistory else {
                return "nothing checks these operations: add \"always process-history\" to \"expect\""
            }
        } else if rate != nil || keys != nil || valueSize != nil || !customMix.isEmpty || !only.isEmpty {
            return "a client's program chooses its operations; the settings are clients, on, from, until, model and "
                + "consistency"
        }
        guard model != nil || consistency != nil else { return nil }
        guard model == first?.model, consistency == first?.consistency else {
            return "all clients share one history, so their \"model\" and \"consistency\" must agree"
        }
        return namesHistory ? nil : "nothing checks this model: add \"always process-history\" to \"expect\""
    }
}
