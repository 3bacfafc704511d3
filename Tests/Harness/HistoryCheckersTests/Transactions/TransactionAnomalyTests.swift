import HistoryCheckers
import Testing

@Suite struct TransactionAnomalyTests {
    /// Builds a history from transactions such as `ax1 rx=1,2` (append, read) or `wx1 rx=1` (write, read).
    ///
    /// Each has its own process unless it starts with `@PROCESS`, and succeeds unless it starts with `fail` or `info`.
    /// All overlap, except that `;` waits for those before it.
    private func history(_ text: String, areLists: Bool) -> History {
        var history = History()
        for phase in text.split(separator: ";") {
            let running = phase.split(separator: "|").map { transaction in
                var (process, outcome, steps) = (100 + history.count, History.Outcome.ok, [TransactionStep]())
                for word in transaction.split(separator: " ") {
                    let numbers = word.split { !$0.isNumber }.compactMap { Int($0) }
                    let key = Int(Array(word.utf8)[1]) - Int(UInt8(ascii: "x"))
                    switch word.first {
                    case "@": process = numbers[0]
                    case "f": outcome = .fail
                    case "i": outcome = .info
                    case "r": steps.append(TransactionStep(key: key, read: numbers))
                    case _: steps.append(TransactionStep(key: key, written: numbers[0]))
                    }
                }
                return (history.invokeTransaction(steps, process: process, areLists: areLists), outcome, steps)
            }
            for (index, outcome, steps) in running {
                history.completeTransaction(index, outcome, steps, areLists: areLists)
            }
        }
        return history
    }

    private func check(_ text: String, _ models: String...) throws -> History.Report {
        let areLists = !text.contains("w")
        return try history(text, areLists: areLists).checkIsolation(models, areLists: areLists)
    }

    @Test(arguments: [
        ("ax1 ay1 | ax2 ay2 | rx=1,2 ry=2,1", "G0", "read-uncommitted"),
        ("wx1 ry=2 wy1 | wy2 rx=1 wx2", "G0", "read-uncommitted"),
        ("@0 ax1; @0 ax2; rx=2,1", "G0-process", "strong-session-read-uncommitted"),
        ("ax1; ax2; rx=2,1", "G0-realtime", "strong-read-uncommitted"),
        ("rx=2 wx1 | rx=1 wx2", "cyclic-versions", "read-uncommitted"),
        ("ax1 ax2 | rx=2,1", "cyclic-versions", "read-uncommitted"),
        ("ax1 | rx=1,1", "duplicate-elements", "read-uncommitted"),
        ("wx1 | rx=2", "unwritten-value", "read-uncommitted"),
        ("fail wx1 | rx=1", "G1a", "read-committed"),
        ("fail ax1 | ax2 | rx=1,2", "dirty-update", "read-committed"),
        ("wx1 wx2 | rx=1", "G1b", "read-committed"),
        ("wx1 ry=1 | wy1 rx=1", "G1c", "read-committed"),
        ("rx=1; ax1", "G1c-realtime", "strong-read-committed"),
        ("rx=1 ax1", "future-read", "read-committed"),
        ("rx=1 wx1", "future-read", "read-committed"),
        ("ax1 | ax2 | rx=1 | rx=2", "incompatible-order", "read-committed"),
        ("info ax1 ay1 | rx=1 ry", "G-single", "monotonic-atomic-view"),
        ("wx1 wy1 | wx2 wy2 | rx=1 ry=2 | ry=2 rx=1", "G-single", "monotonic-atomic-view"),
        ("ax1 ay1 | ry rx=1", "G-single", "snapshot-isolation"),
        ("wx1 wy1 | wx2 wy2 | rx=1 ry=2", "G-single", "snapshot-isolation"),
        ("wx1 | rx rx=1", "internal", "snapshot-isolation"),
        ("ax1 rx", "internal", "snapshot-isolation"),
        ("wx1 | rx=1 wx2 | rx=1 wx3", "lost-update", "snapshot-isolation"),
        ("ax1 | ay1 | rx=1 ry | rx ry=1", "G-nonadjacent", "snapshot-isolation"),
        ("@0 ax1; @0 rx", "G-single-process", "strong-session-snapshot-isolation"),
        ("wx1; wx2; rx=1", "G-single-realtime", "strong-snapshot-isolation"),
        ("rx ay1 | ry ax1", "G2-item", "repeatable-read"),
        ("wx1 wy1; rx=1 wy2 | ry=1 wx2", "G2-item", "repeatable-read"),
    ])
    func anAnomalyHasItsNameAndRulesOutTheRightModels(text: String, name: String, weakest: String) throws {
        let report = try check(text, "strict-serializable")
        #expect(report.anomalies.contains { $0.name == name }, "\(report)")
        let levels = report.ruledOut.filter { isolationLevelNames.contains($0) || $0 == "repeatable-read" }
        #expect(levels.first == weakest, "\(report)")
    }

    @Test(arguments: [
        // A write with an unknown outcome may take effect late, or never.
        ("info ax1; rx; rx=1 | info ay1; ry", "strict-serializable"),
        ("@0 info wx1; @0 wx2; @0 rx=1", "strict-serializable"),
        // A store that buffers appends shows them after what has committed so far.
        ("ax1 rx=1 | ax2; rx=2,1", "strong-monotonic-atomic-view"),
        ("wx1 | rx rx=1", "read-committed"),
    ])
    func aCorrectHistoryRaisesNoAlarm(text: String, model: String) throws {
        #expect(try check(text, model).verdict == .held)
    }

    @Test(arguments: [
        ("ax1 | ax1 | rx=1,1", "must be unique"), ("fail wx1 rx | info wx2", "no operation succeeded"),
        ("ax1; ax2", "no committed transaction read"),
    ])
    func anUnsuitableHistoryIsUnknown(text: String, reason: String) throws {
        let report = try check(text)
        #expect(report.verdict == .unknown && report.unknownReason?.contains(reason) == true, "\(report)")
    }

    @Test func aStoreThatKeepsNothingPassesNoStrictTest() throws {
        let options = History.Options(consistencyModels: ["read-committed"], requiresSuccessOfEveryKind: true)
        #expect(try history("wx1 rx=1; rx", areLists: false).check(.rwRegister, options: options).verdict == .unknown)
        #expect(try history("wx1; rx=1", areLists: false).check(.rwRegister, options: options).verdict == .held)
    }

    @Test func aRepeatedValueHidesNoAnomalyOnOtherKeys() throws {
        #expect(try check("ax1 | ax1; ay1; ry").anomalies.map { $0.name } == ["G-single-realtime"])
    }

    @Test func theShortestCycleIsExplainedWithLineNumbers() throws {
        let report = try check("rx ay1 | ry az1 | rz ax1; rx=1 ay2 | ry=1 ax2", "serializable", "PL-SI")
        #expect(
            report.description == """
                serializable, snapshot-isolation: broken
                  committed: 5, failed: 0, indeterminate: 0, keys: 3
                  G2-item: a cycle of 2 transactions with adjacent anti-dependencies, as in write skew
                    T1: process 103 txn [[:r 0 [1]] [:append 1 2]] (lines 7 to 9)
                    T2: process 104 txn [[:r 1 [1]] [:append 0 2]] (lines 8 to 10)
                    T1 -rw-> T2 -rw-> T1
                      rw: T1 read key 0 as [1], and so missed T2's append of 2
                      rw: T2 read key 1 as [1], and so missed T1's append of 2
                    rules out serializable and every stronger model
                  serializable: broken, snapshot-isolation: held
                """)
    }

    @Test(arguments: ["@0 ax1; @0 ay1; @0 ay2; @0 ay3; @0 rx", "@0 wx1; @0 wx2; @0 wy1; @0 wy2; @0 rx=1"])
    func aCycleSkipsTheTransactionsBetweenTwoOfOneProcess(text: String) throws {
        #expect(try check(text).anomalies.map { $0.cycle.map { $0.kind } } == [["process", "rw"]])
    }

    @Test func theReportSaysWhatItCouldNotCheck() throws {
        #expect(try check("wx1 wy1 | wx2 wy2; rx=1 ry=2", "read-uncommitted").notChecked.first?.contains("G0") == true)
        #expect(try check("ax1 | rx", "serializable").notChecked.first?.contains("no transaction read") == true)
        #expect(try check("ax1; rx=1").notChecked.isEmpty)
        let completions = """
            {:type :ok, :value [[:append 1 1]]}
            {:type :ok, :value [[:r 1 nil]]}
            {:type :ok, :value [[:r 1 [1]]]}
            """
        let report = try History(parsing: Array(completions.utf8)).checkIsolation([], areLists: true)
        #expect(report.verdict == .held && report.notChecked.count == 2, "\(report)")
    }

    @Test func aModelBetweenTwoLevelsIsDecidedOnlyWhereThatIsCertain() throws {
        #expect(try check("rx ay1 | ry ax1", "consistent-view").verdict == .held)
        #expect(try check("ax1 ay1 | ry rx=1", "PL-2+").verdict == .broken)
        #expect(try check("ax1 ay1 | ry rx=1", "read-atomic").verdict == .broken)
        #expect(try check("ax1 | ay1 | rx=1 ry | rx ry=1", "parallel-snapshot-isolation").verdict == .unknown)
        #expect(History.transactionModelError(["PL-SS", "strong-session-PL-2", "1SR"]) == nil)
        #expect(History.transactionModelError(["linearizable"])?.contains("use strict-serializable") == true)
        #expect(History.transactionModelError(["serialisable"])?.contains("snapshot-isolation") == true)
    }

    @Test(arguments: [nil, [], [["r", 2, nil]], [["r", 1, 5]], [["append", 1, 5]], "ok"] as [History.Datum])
    func aResultThatDoesNotAnswerItsRequestIsAnAnomaly(result: History.Datum) throws {
        var history = History()
        history.complete(history.invoke(process: 0, "txn", [["r", 1, nil]]), .ok, result)
        let report = try history.checkIsolation(["read-uncommitted"], areLists: true)
        #expect(report.anomalies.map { $0.name } == ["malformed-transaction"])
    }

    @Test func theStepsOfAnotherModelAreRefused() {
        let error = #expect(throws: History.FormatError.self) {
            try history("rx; wx1", areLists: false).checkIsolation([], areLists: true)
        }
        #expect(error?.line == 3 && error?.message.contains("[:w 0 1]") == true)
    }

    @Test func aRegisterMayStartWithAValue() throws {
        let history = history("rx=0 wx1; rx=1", areLists: false)
        #expect(try history.check(.rwRegister).verdict == .broken)
        #expect(try history.check(.rwRegister, options: .init(initial: 0)).verdict == .held)
    }

    @Test func thePictureShowsEachDependencyAndEscapesValues() throws {
        var history = History()
        let steps: [History.Datum] = [[["r", "<a>", nil], ["w", "b&", 1]], [["r", "b&", nil], ["w", "<a>", 1]]]
        for index in steps.indices { history.invoke(process: index, "txn", steps[index]) }
        for index in steps.indices { history.complete(index, .ok) }
        let picture = history.cycleSVG(try #require(history.check(.rwRegister).anomalies.first))
        #expect(picture.split(separator: "\n").count { $0.contains(">rw: T") } == 2)
        #expect(picture.contains("&lt;a&gt;") && picture.contains("b&amp;") && !picture.contains("<a>"))
    }

    @Test func aLongCycleIsFoundAndAbridged() throws {
        var history = History()
        let steps = (0..<3_000).map {
            [TransactionStep(key: $0), TransactionStep(key: ($0 + 2_999) % 3_000, written: 1)]
        }
        for index in steps.indices { _ = history.invokeTransaction(steps[index], process: index, areLists: true) }
        for index in steps.indices { history.completeTransaction(index, .ok, steps[index], areLists: true) }
        let anomaly = try #require(history.checkIsolation(["serializable"], areLists: true).anomalies.first)
        #expect(anomaly.name == "G2-item" && anomaly.cycle.count == 3_000 && anomaly.details.count < 60)
    }
}
