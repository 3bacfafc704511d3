import HistoryCheckers
import MeshCore

/// The transaction checker on histories in memory; one operation is one transaction.
let historyBenchmarks: [Benchmark] = [
    Benchmark("transactions/lists", per: "transaction", operations: 1_000_000) { stopwatch in
        checkTransactions(.listAppend, staleness: 0, &stopwatch)
    },
    Benchmark("transactions/lists, stale reads", per: "transaction", operations: 1_000_000) { stopwatch in
        checkTransactions(.listAppend, staleness: 3, &stopwatch)
    },
    Benchmark("transactions/registers", per: "transaction", operations: 1_000_000) { stopwatch in
        checkTransactions(.rwRegister, staleness: 0, &stopwatch)
    },
]

/// Checks ten clients of a serial store, whose reads miss up to `staleness` writes, for strict serializability.
private func checkTransactions(_ model: History.Model, staleness: Int, _ stopwatch: inout Stopwatch) -> Digest {
    var history = History()
    var draws: UInt64 = 0
    func number(below bound: Int) -> Int {
        draws += 1
        return Int(Random.number(below: UInt64(bound), from: Random.further(7, draws)))
    }
    // Ten keys are in use at a time, and each gets about 30 writes.
    var stored = [[History.Datum]](repeating: [], count: stopwatch.operations / 24 + 10)
    var running = [(index: Int, result: [History.Datum])?](repeating: nil, count: 10)
    for count in 0..<stopwatch.operations {
        let process = number(below: running.count)
        if let (index, result) = running[process] { history.complete(index, .ok, .list(result)) }
        var (request, result): ([History.Datum], [History.Datum]) = ([], [])
        for _ in 0...number(below: 4) {
            let key = count / 24 + number(below: 10)
            if number(below: 2) == 0 {
                let visible = stored[key].dropLast(number(below: staleness + 1))
                request.append(["r", History.Datum(key), nil])
                result.append([
                    "r", History.Datum(key), model == .listAppend ? .list(Array(visible)) : visible.last ?? nil,
                ])
            } else {
                let value = History.Datum(stored[key].count)
                stored[key].append(value)
                request.append([model == .listAppend ? "append" : "w", History.Datum(key), value])
                result.append(request[request.count - 1])
            }
        }
        running[process] = (history.invoke(process: process, "txn", .list(request)), result)
    }
    stopwatch.start()
    let report = try? history.check(model)
    stopwatch.stop()
    guard let report, report.verdict == (staleness == 0 ? .held : .broken) else { fatalError("wrong verdict") }
    return digest(UInt64(report.anomalies.count))
}
