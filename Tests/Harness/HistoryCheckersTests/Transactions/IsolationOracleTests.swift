import Foundation
import HistoryCheckers
import Testing

/// Compares the checker with the oracle on `MESH_ORACLE_RUNS` random histories, from the seed `MESH_ORACLE_SEED` on.
@Suite struct IsolationOracleTests {
    private typealias Transaction = IsolationOracle.Transaction

    @Test(arguments: [true, false])
    func theCheckerAgreesWithTheOracleAtEveryLevel(areLists: Bool) throws {
        let environment = ProcessInfo.processInfo.environment
        let runs = environment["MESH_ORACLE_RUNS"].flatMap { Int($0) } ?? 1_000
        let first = environment["MESH_ORACLE_SEED"].flatMap { Int($0) } ?? 0
        var held = isolationLevelNames.map { _ in 0 }
        for seed in first..<first + runs {
            var random = TransactionRandom(seed: seed)
            let transactions = generate(areLists: areLists, &random)
            let history = record(transactions, areLists: areLists)
            let levels = IsolationOracle(transactions, areLists: areLists).levels
            let expected = isolationLevelNames.indices.map { levels >> $0 & 1 == 1 }
            for index in held.indices where expected[index] { held[index] += 1 }
            let report = try history.checkIsolation(isolationLevelNames, areLists: areLists)
            // Only a history whose reads concern no committed write may be unknown.
            let written = transactions.filter { $0.outcome == .ok }.flatMap { $0.steps.filter { $0.written != nil } }
            let isTested = transactions.contains { reader in
                reader.outcome == .ok
                    && reader.steps.contains { read in read.written == nil && written.contains { $0.key == read.key } }
            }
            let isUntested =
                !isTested && report.unknownReason == "no committed transaction wrote to a key that was read"
            var isRight =
                (report.unknownReason == nil || isUntested)
                && isolationLevelNames.map { !report.ruledOut.contains($0) } == expected
            // One model alone takes other paths through the searches.
            if seed % 4 == 0 {
                let index = random.number(below: expected.count)
                let single = try history.checkIsolation([isolationLevelNames[index]], areLists: areLists)
                isRight = isRight && single.verdict == (!expected[index] ? .broken : isUntested ? .unknown : .held)
            }
            for cycle in report.anomalies.map({ $0.cycle }) {
                for index in cycle.indices where cycle[index].to != cycle[(index + 1) % cycle.count].from {
                    isRight = false
                }
            }
            guard !isRight else { continue }
            let met = zip(isolationLevelNames, expected).filter { $1 }.map { $0.0 }
            Issue.record("seed \(seed) meets \(met):\n\(String(decoding: history.edn(), as: UTF8.self))\n\(report)")
            return
        }
        if runs > 1_000 { print("\(areLists ? "lists" : "registers"): held in \(held) of \(runs)") }
        // Each verdict is frequent at each level, and each level differs from the next.
        #expect(held.allSatisfy { $0 > runs / 10 && $0 < runs - runs / 50 }, "\(held)")
        for (weaker, stronger) in [(0, 1), (1, 2), (2, 3), (3, 4), (4, 9), (9, 14)] {
            #expect(held[weaker] > held[stronger])
        }
    }

    /// Up to six transactions on three processes, with reads from a hidden commit order and random deviations.
    private func generate(areLists: Bool, _ random: inout TransactionRandom) -> [Transaction] {
        let keys = 2 + random.number(below: 4) / 3
        var transactions: [Transaction] = []
        var (ends, lastValue) = ([0, 0, 0], 0)
        for index in 0..<3 + random.number(below: 4) {
            var transaction = Transaction(process: random.number(below: 3))
            transaction.invoked = ends[transaction.process] + 8 * (1 + random.number(below: 4))
            transaction.completed = transaction.invoked + 8 * (1 + random.number(below: 6))
            ends[transaction.process] = transaction.completed + 8
            transaction.invoked += index
            transaction.completed += index
            ends[transaction.process] -= ends[transaction.process] % 8
            if index > 1 && random.oneIn(4) { transaction.outcome = random.oneIn(3) ? .fail : .info }
            transaction.steps = (0...random.number(below: random.oneIn(20) ? 14 : 4)).map { step in
                lastValue += 1
                // A history without a read or without a write is unknown.
                let isRead = index == 1 && step == 0 || !(index == 0 && step == 0) && random.oneIn(2)
                return TransactionStep(key: random.number(below: keys), written: isRead ? nil : lastValue)
            }
            transactions.append(transaction)
        }
        transactions.sort { $0.invoked < $1.invoked }
        fillReads(&transactions, areLists: areLists, &random)
        return transactions
    }

    private func fillReads(_ transactions: inout [Transaction], areLists: Bool, _ random: inout TransactionRandom) {
        let style = random.number(below: 8)
        let jitter = random.oneIn(2) ? 8 : 120
        let times = transactions.map { $0.completed - random.number(below: jitter) }
        let order = transactions.indices.sorted { (times[$0], $0) < (times[$1], $1) }
        let isApplied = transactions.map { $0.outcome == .ok || random.oneIn($0.outcome == .info ? 2 : 6) }
        for (position, index) in order.enumerated() {
            let snapshot = style == 0 ? position : max(0, position - random.number(below: 3))
            for (offset, step) in transactions[index].steps.enumerated() where step.written == nil {
                var visible = Array(order.prefix(style < 4 ? snapshot : random.number(below: position + 1)))
                if style >= 6 && random.oneIn(3) { visible = order.filter { $0 != index && !random.oneIn(3) } }
                if style == 3 && random.oneIn(2) { visible.reverse() }
                var list = visible.flatMap { isApplied[$0] ? transactions[$0].writes(step.key) : [] }
                list += transactions[index].writes(step.key, before: style == 7 && random.oneIn(4) ? .max : offset)
                if style >= 5 && !list.isEmpty && random.oneIn(4) {
                    let place = random.number(below: list.count)
                    switch random.number(below: 6) {
                    case 0: list.append(list[place])
                    case 1: list.swapAt(place, list.count - 1)
                    case 2: list.remove(at: place)
                    case 3: list.append(99)
                    case _: list.removeLast()
                    }
                }
                transactions[index].steps[offset].read = areLists ? list : list.suffix(1)
            }
        }
    }

    private func record(_ transactions: [Transaction], areLists: Bool) -> History {
        var history = History()
        let events = transactions.enumerated().flatMap { [($1.invoked, $0), ($1.completed, $0)] }
        for (time, index) in events.sorted(by: <) {
            let transaction = transactions[index]
            if time == transaction.invoked {
                _ = history.invokeTransaction(transaction.steps, process: transaction.process, areLists: areLists)
            } else {
                history.completeTransaction(index, transaction.outcome, transaction.steps, areLists: areLists)
            }
        }
        return history
    }
}
