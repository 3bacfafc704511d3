import HistoryCheckers
import Testing

@Suite("Progress in histories")
struct HistoryProgressTests {
    private typealias Step = (function: String, input: History.Datum, output: History.Datum)

    private var progress: History.Options {
        var options = History.Options()
        options.requiresProgress = true
        return options
    }

    /// The operations of one round, from 1, with the results of a correct system.
    private static func round(_ number: Int, of model: History.Model) -> [Step] {
        let (value, all) = (History.Datum(number), History.Datum.list((1...number).map { .init($0) }))
        func step(_ function: String, _ input: History.Datum) -> Step { (function, input, input) }
        switch model {
        case .casRegister: return [step("write", value), ("read", nil, value)]
        case .keyValue: return [step("put", [0, value]), ("get", [0, nil], [0, value])]
        case .multiRegister, .rwRegister:
            return [step("txn", [["w", 0, value]]), ("txn", [["r", 0, nil]], [["r", 0, value]])]
        case .listAppend: return [step("txn", [["append", 0, value]]), ("txn", [["r", 0, nil]], [["r", 0, all]])]
        case .mutex: return [step("acquire", nil), step("release", nil)]
        case .counter, .pnCounter: return [step("add", 1), ("read", nil, value)]
        case .set, .setFull: return [step("add", value), ("read", nil, all)]
        case .totalQueue, .fifoQueue, .unorderedQueue: return [step("enqueue", value), ("dequeue", nil, value)]
        case .bank:
            let balances: History.Datum = [0: .init(100 - number), 1: value]
            return [step("transfer", ["from": 0, "to": 1, "amount": 1]), ("read", nil, balances)]
        case .longFork:
            let (left, right) = (History.Datum(2 * number), History.Datum(2 * number + 1))
            let read: Step = ("read", [["r", left, nil], ["r", right, nil]], [["r", left, 1], ["r", right, nil]])
            return [step("write", [["w", left, 1]]), read, read]
        case .uniqueIDs: return [("generate", nil, value)]
        case .echo: return [step("echo", value)]
        case .kafka:
            return [
                ("send", [["send", 0, value]], [["send", 0, [value, value]]]),
                ("poll", [["poll"]], [["poll", [0: [[value, value]]]]]),
            ]
        }
    }

    /// Appends rounds in which every operation has one outcome; `nil` leaves them open.
    private func run(
        _ rounds: Range<Int>, _ model: History.Model, _ outcome: History.Outcome?, _ history: inout History
    ) {
        for step in rounds.flatMap({ Self.round($0, of: model) }) {
            let index = history.invoke(process: outcome == .ok ? 0 : history.count, step.function, step.input)
            if let outcome { history.complete(index, outcome, outcome == .ok ? step.output : step.input) }
        }
    }

    @Test(
        "A system that works holds, and one that never starts or stops half way does not",
        arguments: History.Model.allCases, [History.Outcome.fail, .info, nil])
    func stops(model: History.Model, outcome: History.Outcome?) throws {
        var (dead, history) = (History(), History())
        run(1..<21, model, outcome, &dead)
        #expect(try dead.check(model).unknownReason == "no operation succeeded")
        run(1..<21, model, .ok, &history)
        #expect(try history.check(model).verdict == .held)
        run(21..<41, model, outcome, &history)
        let report = try history.check(model, options: progress)
        #expect(report.verdict == .unknown, "\(report)")
    }

    @Test("A few open operations at the end or a recorded fault are no stall, and a stall is only noted by default")
    func excuses() throws {
        var history = History()
        run(1..<21, .casRegister, .ok, &history)
        run(21..<25, .casRegister, nil, &history)
        #expect(try history.check(.casRegister, options: progress).verdict == .held)
        var faulty = history
        run(25..<45, .casRegister, .fail, &history)
        #expect(
            try history.check(.casRegister, options: progress).unknownReason?.hasPrefix(
                "no operation succeeded after line 80") == true)
        let plain = try history.check(.casRegister)
        #expect(plain.verdict == .held && plain.notChecked == ["progress: no operation succeeded after line 80"])

        faulty.recordFault("kill")
        run(25..<45, .casRegister, .fail, &faulty)
        faulty.recordFault("start")
        for copy in [faulty, try History(parsing: faulty.edn())] {
            let report = try copy.check(.casRegister, options: progress)
            #expect(report.verdict == .held)
            #expect(
                report.notChecked == [
                    "recovery from the last fault: no operation succeeded after line 80",
                    "behavior under faults: no operation succeeded during the fault of line 89",
                ])
        }
        run(45..<55, .casRegister, .fail, &faulty)
        #expect(try faulty.check(.casRegister, options: progress).verdict == .unknown)
    }

    @Test("One kind of operation must not stop while another goes on, but a mismatch is an answer")
    func kinds() throws {
        let cases: [(String, History.Datum, String, History.Verdict)] = [
            ("write", 7, "unavailable", .unknown), ("cas", [0, 7], "unavailable", .unknown),
            ("cas", [0, 7], "mismatch", .held),
        ]
        for (function, input, error, verdict) in cases {
            var history = History()
            history.recordFault("start-partition")
            run(1..<21, .casRegister, .ok, &history)
            history.recordFault("stop-partition")
            history.complete(history.invoke(process: 0, "cas", [20, 21]), .ok)
            for _ in 0..<20 {
                history.complete(history.invoke(process: 0, function, input), .fail, fields: ["error": .keyword(error)])
                history.complete(history.invoke(process: 0, "read"), .ok, 21)
            }
            let report = try history.check(.casRegister, options: progress)
            #expect(report.verdict == verdict && report.notChecked.isEmpty, "\(report)")
        }
    }

    @Test("Operations without any value compare nothing")
    func values() throws {
        var history = History()
        for function in ["write", "read"] { history.complete(history.invoke(process: 0, function), .ok) }
        #expect(try history.check(.casRegister).unknownReason == "no operation has the field \"value\"")
    }

    @Test("A replica of a set may lag but not diverge, whichever node is read last", arguments: 60..<63)
    func replicas(count: Int) throws {
        func verdict(calmSince second: Int64, lacks: (_ node: Int, _ element: Int, _ age: Int) -> Bool) throws
            -> History.Verdict
        {
            var (history, options) = (History(), History.Options())
            for step in 0..<count {
                let (time, node) = (Int64(step) * 500_000_000, step % 3)
                let fields: History.Datum = ["node": History.Datum(node)]
                let all = History.Datum.list((0..<step).filter { !lacks(node, $0, step - $0) }.map { .init($0) })
                history.complete(history.invoke(process: 0, "read", time: time, fields: fields), .ok, all, time: time)
                history.complete(history.invoke(process: 0, "add", .init(step), time: time), .ok, time: time)
            }
            options.calmSince = second * 1_000_000_000
            return try history.check(.setFull, options: options).verdict
        }
        #expect(try verdict(calmSince: 5) { _, _, age in age < 6 } == .held)
        #expect(try verdict(calmSince: 5) { node, element, _ in node == 1 && element == 3 } == .broken)
        #expect(try verdict(calmSince: 25) { node, element, _ in node == 1 && element == 3 } == .unknown)
    }

    @Test("A system that fails most operations by chance has not stopped", arguments: [2, 5, 20])
    func chance(period: Int) throws {
        var random = SmallRandom(state: 7)
        for _ in 0..<50 {
            var history = History()
            for number in 1..<30 * period {
                run(number..<number + 1, .echo, random.oneIn(period) ? .ok : .fail, &history)
            }
            #expect(try history.check(.echo, options: progress).verdict == .held)
        }
    }
}
