import Foundation
import HistoryCheckers
import Testing

/// Compares the checkers with their definitions on small random histories.
///
/// `MESH_ORACLE_RUNS` sets the number of histories for each model, and `MESH_ORACLE_MODELS` selects models by name.
@Suite("Oracles for the models")
struct ModelOracleTests {
    private static let environment = ProcessInfo.processInfo.environment
    private static let runs = environment["MESH_ORACLE_RUNS"].flatMap { Int($0) } ?? 600

    private static func selected(_ names: [String]) -> [String] {
        names.filter { environment["MESH_ORACLE_MODELS"]?.split(separator: ",").contains($0[...]) ?? true }
    }

    /// Runs the trials, each of which returns a history, its report and whether the oracle accepts it.
    private func compare(
        _ name: String, _ trial: (inout SmallRandom) throws -> (History, History.Report, Bool)
    ) throws {
        var random = SmallRandom(state: 1)
        var (held, broken) = (0, 0)
        for _ in 0..<Self.runs {
            let (history, report, isLegal) = try trial(&random)
            let ranOut = report.unknownReason?.contains("budget") == true
            guard (report.verdict != .broken) == isLegal, !ranOut else {
                Issue.record(
                    "\(name): the oracle says \(isLegal)\n\(report)\n\(String(decoding: history.edn(), as: UTF8.self))")
                return
            }
            if report.verdict == .held { held += 1 }
            if report.verdict == .broken { broken += 1 }
        }
        #expect(min(held, broken) > Self.runs / 12, "\(name): \(held) held, \(broken) broken")
        if Self.environment["MESH_ORACLE_RUNS"] != nil {
            print("\(name): \(held) held, \(broken) broken of \(Self.runs)")
        }
    }

    /// Tries every order of every choice of operations, without any memory or pruning but that of an illegal prefix.
    private func hasOrder(
        _ operations: [SmallOperation], _ type: SmallType, _ state: SmallState, left: [Int], isRealTime: Bool,
        choices: Int
    ) -> Bool {
        if left.allSatisfy({ operations[$0].outcome != .ok }) { return true }
        for index in left where operations[index].outcome != .fail {
            var operation = operations[index]
            let mustWait = left.contains {
                operations[$0].precedes(operation) && (isRealTime || operations[$0].process == operation.process)
            }
            for choice in 0..<choices where !mustWait && (choice == 0 || choice < state[operation.key].count) {
                if choices > 1 { operation.second = choice }
                var next = state
                guard let result = type.run(operation, &next), operation.outcome == .info || result == operation.result
                else { continue }
                if hasOrder(
                    operations, type, next, left: left.filter { $0 != index }, isRealTime: isRealTime, choices: choices)
                {
                    return true
                }
                if operation.function != "dequeue" { break }
            }
        }
        return false
    }

    /// A first-in, first-out queue for each key, as a user would write it.
    private struct Queue: SequentialModel {
        let initialState: [History.Datum] = []

        func key(of operation: History.Operation) -> History.Datum { operation.input.elements?[0] ?? .null }

        func step(_ state: [History.Datum], _ operation: History.Operation) -> [History.Datum]? {
            if operation.function == "enqueue" { return state + [operation.input.elements?[1] ?? .null] }
            guard operation.outcome == .info || operation.output?.elements?[1] == state.first ?? .null else {
                return nil
            }
            return Array(state.dropFirst())
        }
    }

    @Test(
        "The search finds a legal order exactly if one exists",
        arguments: selected([
            "cas-register", "kv", "multi-register", "mutex", "counter", "set", "fifo-queue", "unordered-queue",
            "custom",
        ]),
        ["linearizable", "sequential"])
    func orders(name: String, level: String) throws {
        let types: [String: SmallType] = [
            "cas-register": .register, "kv": .store, "multi-register": .registers, "mutex": .mutex, "counter": .counter,
            "set": .set(removes: true), "unordered-queue": .queue(isOrdered: false),
        ]
        let (type, model) = (types[name] ?? .queue(isOrdered: true), History.Model(name: name))
        let isRealTime = level == "linearizable"
        try compare("\(name), \(level)") { random in
            let keyCount = model == .multiRegister ? 1 : model == nil || random.oneIn(3) ? 2 : 1
            var type = type
            let hasInitial = (model == .multiRegister || model == .casRegister) && random.oneIn(2)
            if hasInitial { type.initial = [[1], [1]] }
            let (operations, history) = type.generate(&random, keyCount: keyCount)
            let options = History.Options(
                consistencyModels: [level], initial: hasInitial ? .some(1) : .none,
                hasIndependentKeys: keyCount > 1)
            let report =
                try model.map { try history.check($0, options: options) }
                ?? (isRealTime ? history.checkLinearizability(Queue()) : history.checkSequentialConsistency(Queue()))
            let isLegal = hasOrder(
                operations, type, type.initial, left: Array(operations.indices), isRealTime: isRealTime,
                choices: model == .unorderedQueue ? 7 : 1)
            return (history, report, isLegal)
        }
    }

    @Test(
        "The aggregate checkers agree with their definitions",
        arguments: selected([
            "counter", "pn-counter", "set", "set-full", "total-queue", "bank", "long-fork", "unique-ids", "echo",
            "kafka",
        ]))
    func aggregates(name: String) throws {
        let model = try #require(History.Model(name: name))
        let definition = try #require(AggregateDefinition(model))
        try compare(name) { random in
            let isKeyed = [.counter, .pnCounter, .set, .setFull, .totalQueue].contains(model) && random.oneIn(4)
            let (operations, history) = definition.type.generate(&random, keyCount: isKeyed ? 2 : 1)
            let options = History.Options(initial: model == .bank ? .some(4) : .none, hasIndependentKeys: isKeyed)
            let isLegal = (0..<2).allSatisfy { key in definition.allows(operations.filter { $0.key == key }) }
            return (history, try history.check(model, options: options), isLegal)
        }
    }
}
