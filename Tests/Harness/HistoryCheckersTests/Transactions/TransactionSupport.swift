import HistoryCheckers
import MeshCore

/// A read or write of a test transaction, for which a register holds a list of at most one value.
struct TransactionStep {
    var key: Int
    /// The value of a write; `nil` for a read.
    var written: Int?
    var read: [Int] = []

    func datum(areLists: Bool, withResult: Bool) -> History.Datum {
        if let written { return [.keyword(areLists ? "append" : "w"), History.Datum(key), History.Datum(written)] }
        let elements = read.map { History.Datum($0) }
        return [
            .keyword("r"), History.Datum(key), !withResult ? nil : areLists ? .list(elements) : elements.last ?? nil,
        ]
    }
}

extension History {
    mutating func invokeTransaction(_ steps: [TransactionStep], process: Int, areLists: Bool) -> Int {
        invoke(process: process, "txn", .list(steps.map { $0.datum(areLists: areLists, withResult: false) }))
    }

    mutating func completeTransaction(_ index: Int, _ outcome: Outcome, _ steps: [TransactionStep], areLists: Bool) {
        complete(index, outcome, .list(steps.map { $0.datum(areLists: areLists, withResult: outcome == .ok) }))
    }

    func checkIsolation(_ models: [String], areLists: Bool, budget: Budget = Budget()) throws -> Report {
        try check(areLists ? .listAppend : .rwRegister, options: Options(consistencyModels: models), budget: budget)
    }
}

/// The names of the levels: five that forbid ever more, each alone, with session order and with real time.
let isolationLevelNames: [String] = ["", "strong-session-", "strong-"].flatMap { prefix in
    ["read-uncommitted", "read-committed", "monotonic-atomic-view", "snapshot-isolation", "serializable"].map {
        prefix + $0 == "strong-serializable" ? "strict-serializable" : prefix + $0
    }
}

/// A reproducible sequence of random numbers.
struct TransactionRandom {
    private let seed: UInt64
    private var count: UInt64 = 0

    init(seed: Int) { self.seed = Random(seed: UInt64(seed)).bits(1) }

    mutating func number(below bound: Int) -> Int {
        count += 1
        return Int(Random.number(below: UInt64(bound), from: Random.further(seed, count)))
    }

    mutating func oneIn(_ count: Int) -> Bool { number(below: count) == 0 }
}
