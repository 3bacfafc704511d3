import Foundation
import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// `mesh lin check`: checks operation histories recorded from any system for linearizability.
enum LinSubcommand {
    static let definition = Subcommand(
        name: "lin",
        group: .customProtocols,
        summary: "check histories of operations for linearizability",
        operands: "check HISTORY...",
        options: [
            Option(
                name: "--model", value: "NAME",
                summary: "register, kv or list-append (default: register for jepsen-etcd, otherwise kv)"),
            Option(
                name: "--format", value: "NAME",
                summary: "porcupine-kv, jepsen-etcd, edn or jsonl (default: from the file extension)"),
            Option(name: "--initial", value: "VALUE", summary: "the initial value of every key (default: nothing)"),
            Option(
                name: "--budget", value: "N",
                summary: "give up after N attempts to apply an operation to a state (default: \(defaultBudget))"),
            Option(name: "--json", value: nil, summary: "print one JSON object per history"),
        ],
        details: """
            Without --format, the extension decides: .json and .jsonl are jsonl, .edn is edn and .log is jepsen-etcd.
            Each key is checked separately. For a history that is not linearizable, the output shows the longest legal
            order found and the operation that cannot follow it. Transactions of several steps are checked as by
            "mesh history check", which has more models.
            """,
        exitStatuses: [
            .success: "every history is linearizable",
            .failure: "a history is not linearizable",
            .usage: "invalid arguments or files",
            .unknown: "the verdict is unknown: the budget ran out, or too little succeeded",
        ],
        examples: [
            ("mesh lin check --model register etcd_002.log", "a log of Jepsen's test of etcd"),
            ("mesh lin check --model kv --format porcupine-kv c10-bad.txt", "a log of Porcupine's tests"),
            ("mesh lin check --model list-append --json history.edn", "JSON output"),
        ],
        operandKind: .wordAndFiles(["check"]),
        run: { try run($0) })

    static let defaultBudget: UInt64 = 20_000_000

    private struct Options {
        var model: Linearizability.Model?
        var format: Histories.Format?
        var initial: Linearizability.Value?
        var budget: UInt64
        var isJSON: Bool

        init(_ arguments: Arguments) throws {
            let models: [(name: String, model: Linearizability.Model)] = [
                ("register", .register), ("kv", .keyValue), ("list-append", .listAppend),
            ]
            model = try arguments.value("--model").map { name in
                try Suggestion.choice(name, "model", among: models) { $0.name }.model
            }
            format = try arguments.value("--format").map { name in
                try Suggestion.choice(name, "format", among: Histories.Format.allCases) { $0.name.description }
            }
            initial = arguments.value("--initial").map { .text(Bytes($0)) }
            if initial != nil, model == .listAppend {
                throw UsageError("lists start empty: omit --initial")
            }
            budget =
                try arguments.value("--budget").map { UInt64(try OptionValueParser.count($0, of: "--budget")) }
                ?? LinSubcommand.defaultBudget
            isJSON = arguments.has("--json")
        }
    }

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.first == "check" else {
            throw UsageError(
                "\"mesh lin\" needs the word \"check\"", hint: "write \"mesh lin check --model register HISTORY\"")
        }
        let paths = arguments.operands.dropFirst()
        guard !paths.isEmpty else { throw UsageError("\"mesh lin check\" needs a history") }
        let options = try Options(arguments)
        var worst = ExitStatus.success
        for path in paths { worst = try MemoryExhaustion.checking(path, after: worst) { try check(path, options) } }
        return worst
    }

    private static func check(_ path: String, _ options: Options) throws -> ExitStatus {
        var source = try Files.bytes(path)
        let requests = try HistorySubcommand.requests(in: source, path)
        source = requests?.edn() ?? source
        let format = try requests == nil ? options.format ?? format(of: path, source) : .edn
        let model = options.model ?? (format == .jepsenEtcd ? .register : .keyValue)
        let history: Histories.History
        do {
            history = try Histories.parse(source, format, model: model)
        } catch {
            // Linearizability of transactions with several steps is strict serializability.
            if model == .listAppend, let whole = try? History(parsing: source), whole.inferredModel == .listAppend {
                return try HistorySubcommand.checkTransactions(
                    whole, path, steps: options.budget, isJSON: options.isJSON)
            }
            Terminal.write(error.render(source: source, file: path), to: .standardError)
            return .usage
        }
        let start = ContinuousClock.now
        let result = Linearizability.check(
            history.operations, model: model, initial: options.initial ?? history.initial,
            budget: options.budget)
        let wall = ContinuousClock.now - start
        if result.verdict == .holds, let reason = history.unknownReason {
            return withoutProgress(path, history, reason, isJSON: options.isJSON)
        }
        if options.isJSON {
            printJSON(path, history, result, wall)
        } else {
            printText(path, history, result, wall)
        }
        switch result.verdict {
        case .holds: return .success
        case .broken: return .failure
        case .unknown: return .unknown
        }
    }

    /// Reports a history as unknown that may be linearizable only because too little succeeded.
    private static func withoutProgress(_ path: String, _ history: Histories.History, _ reason: String, isJSON: Bool)
        -> ExitStatus
    {
        if isJSON {
            let json: JSON = [
                "file": .text(path), "verdict": "unknown", "operations": .count(history.operations.count),
                "reason": .text(reason),
            ]
            Terminal.print("\(json)")
        } else {
            Terminal.print("\(Terminal.yellow("unknown")) \(path)\n  \(reason)")
        }
        return .unknown
    }

    private static func format(of path: String, _ source: [UInt8]) throws -> Histories.Format {
        switch PathName(path).suffix {
        case "json", "jsonl", "ndjson": return .jsonl
        case "edn": return .edn
        case "log": return .jepsenEtcd
        case _:
            // The content cannot tell EDN from porcupine-kv, whose keys start with another value.
            let syntax = History.Syntax(of: source)
            if syntax != .edn { return syntax == .json ? .jsonl : .jepsenEtcd }
            throw UsageError(
                "\(path): cannot infer the format from the name",
                hint: "add --format porcupine-kv, jepsen-etcd, edn or jsonl")
        }
    }
}

// MARK: - Printing

extension LinSubcommand {
    /// The number of operations shown from the end of the legal order.
    private static let shown = 12

    private static func printText(
        _ path: String, _ history: Histories.History, _ result: Linearizability.Result, _ wall: Duration
    ) {
        let size =
            "\(Units.grouped(UInt64(history.operations.count))) operations on \(result.keyCount) "
            + "\(result.keyCount == 1 ? "key" : "keys"), \(Units.grouped(result.steps)) steps in \(Units.wall(wall))"
        switch result.verdict {
        case .holds:
            Terminal.print("\(Terminal.green("linearizable")) \(path)  \(size)")
            for limit in history.notChecked { Terminal.print("  not checked: " + limit) }
        case .unknown(let key):
            Terminal.print("\(Terminal.yellow("unknown")) \(path)  \(size)")
            Terminal.print("  the budget ran out before\(name(key)) was decided; raise it with --budget N")
        case .broken(let example):
            Terminal.print("\(Terminal.red("not linearizable")) \(path)  \(size)")
            explain(example, history)
        }
    }

    private static func name(_ key: Bytes) -> String { key.isEmpty ? " it" : " key \(key)" }

    private static func explain(_ example: Linearizability.Counterexample, _ history: Histories.History) {
        if let conflict = example.conflict {
            Terminal.print("  \(example.key.isEmpty ? "" : "key \(example.key): ")\(conflict.summary):")
            for index in conflict.operations.suffix(shown) { Terminal.print("    \(history.description(of: index))") }
            return
        }
        let count = example.prefix.count == 1 ? "1 operation" : "\(example.prefix.count) operations"
        let keyPhrase = example.key.isEmpty ? "" : " of key \(example.key)"
        Terminal.print("  the longest legal order\(keyPhrase) found has \(count):")
        if example.prefix.count > shown { Terminal.print("    ...") }
        for index in example.prefix.suffix(shown) { Terminal.print("    \(history.description(of: index))") }
        let state = example.state.map { "holds \($0)" } ?? "is absent"
        Terminal.print("  then the value \(state), and this operation does not fit:")
        Terminal.print("    \(Terminal.bold(history.description(of: example.offender)))")
    }

    private static func printJSON(
        _ path: String, _ history: Histories.History, _ result: Linearizability.Result, _ wall: Duration
    ) {
        let verdict: JSON =
            switch result.verdict {
            case .holds: "linearizable"
            case .unknown: "unknown"
            case .broken: "not linearizable"
            }
        var json: JSON = [
            "file": .text(path), "verdict": verdict, "operations": .count(history.operations.count),
            "keys": .count(result.keyCount), "steps": .number(result.steps),
            "check_nanoseconds": .number(UInt64(max(wall / .nanoseconds(1), 0))),
        ]
        switch result.verdict {
        case .holds: json.add("not_checked", .texts(history.notChecked))
        case .unknown(let key): json.add("key", .text(key.description))
        case .broken(let example):
            json.add("key", .text(example.key.description))
            json.add("order", .list(example.prefix.map { self.json($0, history) }))
            json.add("state", .text(example.state?.description ?? "absent"))
            json.add("offender", self.json(example.offender, history))
            json.add("reason", example.conflict.map { .text($0.summary) })
            json.add("conflict", example.conflict.map { .list($0.operations.map { self.json($0, history) }) })
        }
        Terminal.print("\(json)")
    }

    private static func json(_ index: Int, _ history: Histories.History) -> JSON {
        var json: JSON = [
            "client": .number(history.operations[index].client),
            "action": .text(history.operations[index].action.description),
            "called_line": .count(history.calls[index].line),
        ]
        json.add("returned_line", history.returns[index].map { .count($0.line) })
        return json
    }
}
