import Foundation
import HistoryCheckers
import MeshCore
import Scenarios

/// `mesh history check`: checks histories recorded from any system against a model.
enum HistorySubcommand {
    static let definition: Subcommand = Subcommand(
        name: "history",
        group: .customProtocols,
        summary: "check histories of operations for consistency and isolation",
        operands: "check HISTORY...",
        options: [
            Option(name: "--model", value: "NAME", summary: "the data type or workload (default: inferred)"),
            Option(
                name: "--consistency-models", value: "A,B",
                summary: "linearizable, sequential, or isolation levels such as snapshot-isolation"),
            Option(
                name: "--initial", value: "VALUE",
                summary: "in EDN, the initial value of each register or counter"),
            Option(
                name: "--independent", value: "yes|no",
                summary: "whether values are [key value], with one object for each key (default: inferred)"),
            Option(
                name: "--total-amount", value: "N", summary: "the total of a bank (default: that of the first read)"),
            Option(name: "--allow-negative-balances", value: nil, summary: "let the accounts of a bank be overdrawn"),
            Option(
                name: "--require-progress", value: nil,
                summary: "do not pass if a kind of operation, a node, a key or a client stopped being served"),
            Option(
                name: "--budget", value: "N",
                summary: "give up a search after N steps (default: \(History.Budget().steps))"),
            Option(name: "--directory", value: "FOLDER", summary: "draw cycles and illegal orders there, as SVG"),
            Option(name: "--json", value: nil, summary: "print one JSON object per history"),
        ],
        details: """
            A history is in Jepsen's format, as EDN, JSON or JSON lines; the content decides which. The models are:

              cas-register, kv, multi-register, mutex, fifo-queue, unordered-queue
                  linearizable by default, or sequential
              counter, pn-counter, set, set-full
                  Jepsen's and Maelstrom's checks by default, or linearizable or sequential
              bank, long-fork, total-queue, unique-ids, echo, kafka
                  Jepsen's and Maelstrom's checks
              list-append, rw-register
                  transactions, strict-serializable by default, or any of Elle's isolation levels
            """,
        exitStatuses: [
            .success: "every history held",
            .failure: "a history is broken",
            .usage: "invalid arguments or files",
            .unknown: "the verdict is unknown: the budget ran out, or nothing could have been wrong",
        ],
        examples: [
            ("mesh history check history.edn", "infer the model"),
            ("mesh history check history.edn --model cas-register", "check a register for linearizability"),
            (
                "mesh history check history.json --model list-append --consistency-models snapshot-isolation",
                "check transactions"
            ),
        ],
        operandKind: .wordAndFiles(["check"]),
        run: { try run($0) })

    /// The size of the largest file from which an error quotes a line, which takes several times as much memory.
    private static let excerptLimit: Int = 64 << 20

    private struct Options {
        var model: History.Model?
        var check: History.Options = History.Options()
        var steps: UInt64
        var directory: String?
        var isJSON: Bool

        init(model: History.Model, steps: UInt64, isJSON: Bool) {
            (self.model, self.steps, self.isJSON) = (model, steps, isJSON)
        }

        init(_ arguments: Arguments) throws {
            model = try arguments.value("--model").map { name in
                try History.Model(name: name)
                    ?? Suggestion.choice(name, "model", among: History.Model.allCases) { $0.name }
            }
            if let list = arguments.value("--consistency-models") {
                check.consistencyModels = list.split { ", :".contains($0) }.map(String.init)
                if check.consistencyModels.isEmpty { throw UsageError("--consistency-models needs a name") }
            }
            if arguments.has("--total-amount"), arguments.has("--initial") || model != nil && model != .bank {
                throw UsageError(
                    "--total-amount is the initial value of a bank", hint: "omit it, or use it alone with --model bank")
            }
            if let text = arguments.value("--initial") ?? arguments.value("--total-amount") {
                do {
                    check.initial = .some(try History.Datum(parsing: text))
                } catch {
                    throw UsageError("\"\(text)\" is not a value in EDN: \(error.message)")
                }
                if case .symbol(let word)? = check.initial { check.initial = .string(word) }
            }
            check.hasIndependentKeys = try arguments.value("--independent").map { word in
                try Suggestion.choice(word, "value of --independent", among: ["yes", "no"]) { $0 } == "yes"
            }
            check.allowsNegativeBalances = arguments.has("--allow-negative-balances")
            check.requiresProgress = arguments.has("--require-progress")
            steps =
                try arguments.value("--budget").map { UInt64(try OptionValueParser.count($0, of: "--budget")) }
                ?? History.Budget().steps
            directory = arguments.value("--directory")
            isJSON = arguments.has("--json")
            if let message = model?.validate(check) { throw UsageError(message) }
        }
    }

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.first == "check" else {
            throw UsageError("\"mesh history\" needs the word \"check\"", hint: "write \"mesh history check HISTORY\"")
        }
        let paths = arguments.operands.dropFirst()
        guard !paths.isEmpty else { throw UsageError("\"mesh history check\" needs a history") }
        let options = try Options(arguments)
        var worst = ExitStatus.success
        for (number, path) in paths.enumerated() {
            let folder = options.directory.map { paths.count == 1 ? $0 : "\($0)/\(number + 1)" }
            worst = try MemoryExhaustion.checking(path, after: worst) { try check(path, options, drawingIn: folder) }
        }
        return worst
    }

    /// Checks a history of transactions on lists for `mesh lin check`.
    static func checkTransactions(_ history: History, _ path: String, steps: UInt64, isJSON: Bool) throws -> ExitStatus
    {
        try check(path, Options(model: .listAppend, steps: steps, isJSON: isJSON), drawingIn: nil, parsed: history)
    }

    private static func check(_ path: String, _ options: Options, drawingIn folder: String?, parsed: History? = nil)
        throws -> ExitStatus
    {
        var status = StatusLine()
        func show(_ progress: History.Progress) {
            let percent = min(progress.done, progress.total) / max(progress.total / 100, 1)
            status.show { "\(path): \(progress.phase), \(min(percent, 100))%, \(Units.wall($0))" }
        }
        let (history, model, report): (History, History.Model, History.Report)
        do {
            defer { status.clear() }
            history = try parsed ?? read(path, progress: show)
            guard let chosen = options.model ?? history.inferredModel else {
                let message =
                    history.isEmpty ? "the file has no operation" : "cannot infer a model; name one with --model"
                throw History.FormatError(line: 0, column: 0, message: message)
            }
            model = chosen
            let budget = History.Budget(steps: options.steps) {
                show($0)
                return true
            }
            let found = try history.check(model, options: options.check, budget: budget)
            let isGuess = options.model == nil && model == .counter
            report = isGuess ? history.reconsideringCounter(found, options.check) : found
        } catch let error as History.FormatError {
            // A large file is not kept in memory for the sake of an excerpt. A pipe cannot be read again.
            let size = (try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? Int ?? 0
            let source = size > 0 ? (try? Files.bytes(path, limit: excerptLimit)) ?? [] : []
            let failure = Scenario.ParseError(at: .init(line: error.line, column: error.column), error.message)
            Terminal.write(failure.render(source: source, file: path), to: .standardError)
            return .usage
        }
        let pictures = try folder.map { try draw(report, of: history, in: $0) } ?? []
        if options.isJSON {
            printJSON(path, history, model, report, pictures, isInferred: options.model == nil)
        } else {
            printText(path, history, model, report, pictures, isInferred: options.model == nil)
        }
        return report.verdict == .held ? .success : report.verdict == .broken ? .failure : .unknown
    }

    private static func read(_ path: String, progress: (History.Progress) -> Void) throws -> History {
        let source = try Files.bytes(path)
        if let history = try requests(in: source, path) { return history }
        return try History(parsing: source, progress: progress)
    }

    /// Reads the `history.jsonl` of `mesh test --out`; returns `nil` for any other format.
    static func requests(in source: [UInt8], _ path: String) throws -> History? {
        do {
            guard let history = try RequestLog.history(in: source) else { return nil }
            let note = "\(path): note: line numbers count invocations and completions, not the requests in this file\n"
            Terminal.write(note, to: .standardError)
            return history
        } catch {
            throw UsageError("\(path):\(error)")
        }
    }

    /// Writes a picture of each cycle and each illegal order, and returns the paths.
    private static func draw(_ report: History.Report, of history: History, in folder: String) throws -> [String] {
        var names: [String] = []
        let orders = ["not-linearizable", "not-sequential"]
        return try report.anomalies.filter { !$0.cycle.isEmpty || orders.contains($0.name) }.map { anomaly in
            names.append(anomaly.name)
            let count = names.count { $0 == anomaly.name }
            let path = "\(folder)/\(anomaly.name)\(count == 1 ? "" : "-\(count)").svg"
            try Files.makeFolder(folder)
            let picture = anomaly.cycle.isEmpty ? history.timelineSVG(anomaly) : history.cycleSVG(anomaly)
            try Files.write(Array(picture.utf8), to: path)
            return path
        }
    }
}

// MARK: - Printing

extension HistorySubcommand {
    private static func printText(
        _ path: String, _ history: History, _ model: History.Model, _ report: History.Report, _ pictures: [String],
        isInferred: Bool
    ) {
        let verdict =
            switch report.verdict {
            case .held: Terminal.green("held")
            case .broken: Terminal.red("broken")
            case .unknown: Terminal.yellow("unknown")
            }
        let size = "\(Units.grouped(UInt64(history.count))) operation\(history.count == 1 ? "" : "s")"
        Terminal.print("\(verdict) \(path)  \(size), model \(model.name)\(isInferred ? " (inferred)" : "")")
        for line in report.description.split(separator: "\n", omittingEmptySubsequences: false) {
            Terminal.print(line.isEmpty ? "" : "  \(line)")
        }
        if report.verdict == .held { Terminal.print("    tested: " + report.evidence.summary) }
        if report.verdict == .unknown, report.unknownReason?.contains("budget") == true {
            Terminal.print("  raise the budget with --budget N")
        }
        for picture in pictures { Terminal.print("  wrote \(picture)") }
    }

    private static func printJSON(
        _ path: String, _ history: History, _ model: History.Model, _ report: History.Report, _ pictures: [String],
        isInferred: Bool
    ) {
        let anomalies = report.anomalies.map { anomaly -> JSON in
            let cycle = anomaly.cycle.map { edge -> JSON in
                [
                    "from_line": .count(history[edge.from].line), "to_line": .count(history[edge.to].line),
                    "kind": .text(edge.kind), "explanation": .text(edge.explanation),
                ]
            }
            return [
                "name": .text(anomaly.name), "summary": .text(anomaly.summary), "details": .texts(anomaly.details),
                "lines": .list(anomaly.operations.map { .count(history[$0].line) }), "cycle": .list(cycle),
            ]
        }
        var json: JSON = [
            "file": .text(path), "verdict": .text(report.verdict.name), "model": .text(model.name),
            "inferred": .flag(isInferred), "property": .text(report.property), "operations": .count(history.count),
            "anomalies": .list(anomalies), "not_checked": .texts(report.notChecked), "notes": .texts(report.notes),
            "ruled_out": .texts(report.ruledOut), "counts": .object(report.counts.map { ($0.name, .int($0.value)) }),
            "pictures": .texts(pictures),
        ]
        if report.verdict == .unknown { json.add("reason", report.unknownReason.map { .text($0) }) }
        Terminal.print("\(json)")
    }
}
