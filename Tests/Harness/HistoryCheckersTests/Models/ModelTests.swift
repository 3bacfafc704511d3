import HistoryCheckers
import Testing

@Suite("Models")
struct ModelTests {
    /// Builds a history of operations that run one after the other, written `process f input -> output fields`.
    ///
    /// `-!` stands for a failure and `-?` for an unknown outcome; without any arrow, the output is the input.
    private static func history(_ script: String) throws -> History {
        var text = ""
        for line in script.split(separator: ";") {
            let words = line.split(separator: " ", maxSplits: 2)
            let arrow = [" ->", " -!", " -?"].first { words[2].contains($0) } ?? " ->"
            let values = words[2].split(separator: arrow)
            let type = arrow == " ->" ? "ok" : arrow == " -!" ? "fail" : "info"
            text += "{:process \(words[0]) :f :\(words[1]) :type :invoke :value \(values[0])}\n"
            text += "{:process \(words[0]) :f :\(words[1]) :type :\(type) :value \(values[values.count - 1])}\n"
        }
        return try History(parsing: Array(text.utf8))
    }

    private static let sends =
        "0 send [[:send 1 :a]] -> [[:send 1 [0 :a]]]; 0 send [[:send 1 :b]] -> [[:send 1 [5 :b]]];"

    private static func poll(_ messages: String) -> String { "1 poll [[:poll]] -> [[:poll {\"1\" [\(messages)]}]]" }

    /// The model, which must also be the inferred one; the history; and the verdict or the first anomaly.
    private static let cases: [(String, String, String)] = [
        ("cas-register", "0 write [1 3]; 0 write [2 4]; 0 read [1 nil] -> [1 3]", "held"),
        ("cas-register", "0 write [1 3]; 0 write [2 4]; 0 read [1 3]", "held"),
        ("cas-register", "0 write 1; 0 read nil -> \"1\"", "not-linearizable"),
        ("cas-register", "0 write 1 -?; 0 cas [2 3] -!; 1 read nil -> 1", "held"),
        ("cas-register", "0 write 1; 0 cas [1 2] -! nil :error [:precondition-failed \"\"]", "not-linearizable"),
        ("cas-register", "0 write 1; 0 cas [1 2] -! nil :error [:key-does-not-exist \"\"]", "not-linearizable"),
        ("cas-register", "0 write 1; 0 read nil -!", "unknown"),
        ("cas-register", String(repeating: "0 write 1 -!;", count: 10) + "0 read nil", "unknown"),
        ("cas-register", "0 write 1 :node 1 -!; 0 read nil :node 1", "unknown"),
        ("cas-register", "0 write 1; 1 write 2", "unknown"),
        ("cas-register", "0 write nil -> 4; 1 read nil -> 4", "held"),
        ("multi-register", "0 txn [[:write :x 1]]; 1 txn [[:read :x nil]]", "not-linearizable"),
        ("multi-register", "0 txn [[:write :x 1] [:write :y 1]]", "unknown"),
        ("fifo-queue", "0 enqueue 1; 0 enqueue 2", "unknown"),
        ("fifo-queue", "0 enqueue 1; 0 enqueue 2; 1 dequeue nil -?; 2 dequeue nil", "not-linearizable"),
        ("set", "0 add 1; 0 remove 1; 1 read nil -> []", "held"),
        ("set", "0 add 1; 0 remove 1; 1 read nil -> [1]", "not-linearizable"),
        ("set-full", "0 add nil -> 1; 1 read nil -> [1]", "held"),
        ("bank", "0 read nil -> {1 5}; 0 transfer {:from 1 :to 2 :amount 1}; 0 read nil -> {1 4 2 1}", "held"),
        ("list-append", "0 txn nil -?; 0 txn nil -> [[:append 1 1]]; 0 txn nil -> [[:r 1 [1]]]", "held"),
        ("kv", "0 get [1 nil] -> [1 \"\"]; 0 append [1 7]; 0 get [1 nil] -> [1 \"7\"]", "held"),
        ("mutex", "0 acquire [1 nil]; 1 acquire [2 nil]; 0 release [1 nil]", "held"),
        ("mutex", "0 acquire nil", "unknown"),
        ("cas-register", "0 read nil; 0 cas [1 2] -!; 0 write 1", "unknown"),
        ("cas-register", "0 write [1 3]; 0 read [2 nil]", "unknown"),
        ("multi-register", "0 txn [[:write :x 1]] -!; 0 txn [[:read :x nil]]", "unknown"),
        ("rw-register", "0 txn [[:w 1 1]] -?; 1 txn [[:r 1 nil]]", "unknown"),
        ("list-append", "0 txn [[:append 1 1]]; 1 txn [[:r \"1\" nil]]", "unknown"),
        ("total-queue", "0 dequeue nil -> 1; 0 enqueue 1; 0 drain nil -> []", "unexpected"),
        ("kv", "0 append [1 7]; 0 delete [1 nil]; 0 get [1 nil] -> [1 \"\"]", "held"),
        ("mutex", "0 acquire nil; 1 acquire nil", "not-linearizable"),
        ("counter", "0 add 0; 0 read nil -> 0", "unknown"),
        ("counter", "0 add [1 2]; 0 add [2 3]; 0 read [1 nil] -> [1 2]; 0 read [2 nil] -> [2 2]", "out-of-bounds"),
        ("pn-counter", "0 add 2; 1 read nil -> 0; 0 add 5 -?; 1 read nil -> 7 :final? true", "held"),
        ("pn-counter", "0 add 2; 1 read nil -> 2 :final? true; 2 read nil -! nil :final? true", "held"),
        ("pn-counter", "0 add 2; 1 read nil -> 2; 2 read nil -! nil :final? true", "unknown"),
        ("set-full", "0 add 1; 1 read nil -> []; 2 read nil -> [1]", "held"),
        ("set-full", "0 add 1; 1 read nil -> [] :final? true; 2 read nil -> [1] :final? true", "lost"),
        ("set-full", "0 broadcast 1 -!; 1 read nil -> []", "unknown"),
        ("total-queue", "0 enqueue 1; 0 enqueue 2; 0 dequeue nil -> 2; 0 drain nil -> [2 1]", "held"),
        ("total-queue", "0 enqueue 1; 0 enqueue 2; 0 drain nil -> [2]", "lost"),
        ("bank", "0 read nil -> {1 5 2 0}; 0 transfer {:from 1 :to 2 :amount 1}; 0 read nil -> {1 5 2 0}", "unknown"),
        ("bank", "0 read nil -> {1 5 2 0}; 0 read nil -> {1 5 3 0}", "unexpected-key"),
        ("bank", "0 read nil -> {1 5 2 0}; 0 read nil -> {1 5 2 nil}", "nil-balance"),
        ("long-fork", "0 read [[:r 1 1] [:r 2 nil]]; 1 read [[:r 2 1] [:r 1 nil]]", "long-fork"),
        ("long-fork", "0 read [[:r 1 1] [:r 2 nil]]; 1 read [[:r 3 1] [:r 4 nil]]", "unknown"),
        ("long-fork", "0 read [[:r 1 1] [:r 2 nil]]; 1 read [[:r 2 1] [:r 1 1]]", "held"),
        ("bank", "0 read nil -> {1 5 2 0}; 0 transfer {:from 1 :to 2 :amount 1}", "unknown"),
        ("bank", "0 transfer {:from 1 :to 2 :amount 1}; 0 read nil -> {1 4 2 1}", "unknown"),
        ("multi-register", "0 txn [[:write :x 1]]; 0 txn [[:read :y nil]]", "unknown"),
        ("total-queue", "0 enqueue 1; 0 drain nil -!", "unknown"),
        ("kafka", sends + "2 poll [[:poll]] -? [[:poll {1 [[0 :a]]}]];" + poll("[5 :b]"), "held"),
        ("kafka", sends + poll("[5 :b]"), "lost-write"),
        ("unique-ids", "0 generate nil -> 1", "unknown"),
        ("kafka", sends + poll("[0 :a] [5 :b]"), "held"),
        ("kafka", sends + poll(""), "unknown"),
        ("kafka", sends + poll("[0 :a] [1 :a] [5 :b]"), "duplicate"),
        ("kafka", sends + poll("[0 :a] [5 :b] [6 :c]"), "unexpected"),
        ("kafka", sends + "0 send [[:send 1 :c]] -!;" + poll("[0 :a] [5 :b] [6 :c]"), "aborted-read"),
        ("kafka", sends + poll("[5 :b]") + " :offsets {\"1\" 0}", "poll-skip"),
        ("kafka", sends + poll("[5 :b]") + " :offsets {\"1\" 1}", "held"),
        ("kafka", sends + poll("[0 :a]") + " :final? true", "lost-write"),
        ("kafka", sends + poll("[0 :a]") + ";" + poll("[0 :a]"), "nonmonotonic-poll"),
        ("kafka", sends + poll("[0 :a]") + "; 1 assign [1]; 0 crash nil -?;" + poll("[0 :a]"), "held"),
        ("kafka", sends + "1 assign [1] :seek-to-beginning? true;" + poll("[0 :a]"), "lost-write"),
        ("kafka", sends + poll("[0 :a]") + "; 1 commit {1 0}; 1 list-committed [1] -> {1 6}", "uncommitted-offset"),
        ("kafka", sends + poll("[0 :a]") + "; 1 commit {1 0}; 1 list-committed [1] -> {1 5}", "held"),
        ("kafka", sends + poll("[0 :a]") + "; 1 list-committed [1] -> {1 1}", "uncommitted-offset"),
        ("kafka", sends + poll("[0 :a]") + "; 2 assign [1] :seek-to-beginning? true; 2 poll [[:poll]]", "held"),
        ("kafka", sends + poll("[0 :a]") + "; 2 poll [[:poll nil]] :final? true", "held"),
        ("kafka", sends + "1 poll [[:poll]];" + poll("[5 :b]"), "held"),
        ("kafka", sends + poll("[5 :b]") + "; 1 poll [[:poll]]", "lost-write"),
        ("list-append", "0 txn [[:append 1 1]]", "unknown"),
        ("rw-register", "0 txn [[:w 1 1]]; 0 txn [[:r 1 nil]] -> [[:r 1 1]]", "held"),
    ]

    @Test("Each history gets its model and its verdict", arguments: cases)
    func verdicts(name: String, script: String, expected: String) throws {
        let (history, model) = (try Self.history(script), try #require(History.Model(name: name)))
        #expect(history.inferredModel == model)
        let report = try history.check(model)
        #expect(report.anomalies.first?.name ?? report.verdict.name == expected, "\(report)")
    }

    @Test("No model holds for an empty history", arguments: History.Model.allCases)
    func empty(model: History.Model) throws {
        #expect(try History().check(model).verdict == .unknown)
    }

    @Test("Pairs that may be values or keys are values, with a note, unless an option decides")
    func ambiguousPairs() throws {
        let history = try Self.history("0 write [1 3]; 0 write [2 4]; 0 read nil -?; 0 read nil -> [1 3]")
        #expect(try history.check(.casRegister).notes == ["if the values are [key value], check with independent keys"])
        #expect(try history.check(.casRegister, options: .init(hasIndependentKeys: true)).verdict == .held)
    }

    @Test("An earlier read does not replace a last one that failed", arguments: [History.Model.set, .pnCounter])
    func lastRead(model: History.Model) throws {
        let start = "0 add 1; 0 read nil -> \(model == .set ? "[1]" : "1");"
        #expect(try Self.history(start + "0 add 2; 0 read nil -?").check(model).verdict == .unknown)
        #expect(try Self.history(start + "1 read nil -?").check(model).verdict == .held)
    }

    @Test(
        "A completion must answer its invocation",
        arguments: [
            "0 txn [[:read :x nil]] -> [[:read :y nil]]", "0 txn [[:write :x 1]] -> [[:write :x 7]]",
            "0 txn [[:write :x 1]] -> []; 0 txn [[:read :x nil]]", "0 read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 nil]]",
            "0 send [[:send 1 5]] -> [[:send 1 [0 6]]]", "0 send [[:send 1 5]] -> [[:send 2 [0 5]]]",
            "0 write [1 5]; 0 read [1 nil] -> [2 6]", "0 write [1 5]; 0 read [2 nil] -> nil",
        ])
    func otherSteps(script: String) throws {
        let history = try Self.history(script)
        #expect(throws: History.FormatError.self) { try history.check(history.inferredModel ?? .multiRegister) }
    }

    @Test("A report says which adds no read could have shown, and where times contradict the order of the lines")
    func caveats() throws {
        let late = try Self.history("0 add 1; 1 read nil -> [1]; 0 add 2").check(.setFull)
        #expect(late.verdict == .held && late.notChecked.first?.hasSuffix("last read began (1 of them)") == true)
        let merged = try Self.history("0 write 1 :time 7 -> 1 :time 8; 1 read nil :time 1 -> nil :time 2")
        #expect(try merged.check(.casRegister).notes.first?.hasPrefix("line 3 has an earlier time") == true)
    }

    @Test(
        "Listed offsets that do not follow the commits get a note",
        arguments: [
            (-7, "nobody committed"), (3, "nobody committed"), (0, "no listed offset advanced"), (5, ""), (6, ""),
        ])
    func listedOffsets(offset: Int, note: String) throws {
        let commits = "; 1 commit {1 0}; 1 commit {1 5}; 1 list-committed [1] -> {1 \(offset)}"
        let report = try Self.history(Self.sends + Self.poll("[0 :a] [5 :b]") + commits).check(.kafka)
        #expect(report.verdict == .held)
        #expect(note.isEmpty ? report.notes.isEmpty : report.notes.first?.contains(note) == true, "\(report)")
    }

    @Test("A stale read breaks an inferred counter only if the format could have marked final reads")
    func inferredCounter() throws {
        let text = [("add", "2"), ("read", "0"), ("read", "2")].map { "0 :invoke :\($0) \($1)\n0 :ok :\($0) \($1)\n" }
        let logged = try History(parsing: Array(text.joined().utf8))
        for (history, verdict) in [(logged, History.Verdict.unknown), (try History(parsing: logged.edn()), .broken)] {
            let report = history.reconsideringCounter(try history.check(.counter), History.Options())
            #expect(report.verdict == verdict && report.description.contains("--model pn-counter"))
        }
    }

    @Test("A write that replaces an intermediate value follows the writer of that value")
    func dirtyWrite() throws {
        let history = try Self.history("0 txn [[:w 1 1] [:r 1 2] [:w 1 3]]; 1 txn [[:r 1 1] [:w 1 2]]")
        let report = try history.check(.rwRegister, options: .init(consistencyModels: ["read-uncommitted"]))
        #expect(report.anomalies.map(\.name) == ["cyclic-versions"])
    }

    @Test(
        "A result that no update explains is refuted without a search",
        arguments: [
            ("cas-register", "0 write 1; 1 write 1; 2 read nil -> 9", true),
            ("cas-register", "2 read nil -> 1; 0 write 1; 1 write 1", false),
            ("kv", "0 append [1 7]; 1 append [1 8]; 2 get [1 nil] -> [1 \"79\"]", true),
            ("kv", "0 append [1 7]; 2 get [1 nil] -> [1 \"78\"]; 1 append [1 8]", false),
            ("multi-register", "0 txn [[:write :x 1]]; 1 txn [[:read :y 1]]", true),
            ("multi-register", "1 txn [[:read :x 1]]; 0 txn [[:write :x 1]]", false),
            ("mutex", "0 acquire nil; 1 acquire nil; 2 acquire nil; 0 release nil", true),
            ("mutex", "0 acquire nil; 1 acquire nil; 0 release nil", false),
            ("counter", "0 add 1; 1 add 1; 2 read nil -> 3", true), ("counter", "0 add 1; 2 read nil -> 0", false),
            ("set", "0 add 1; 1 read nil -> [1 2]", true), ("set", "1 read nil -> [1]; 0 add 1", false),
            ("fifo-queue", "0 enqueue 1; 0 enqueue 1; 1 dequeue nil -> 2", true),
            ("unordered-queue", "1 dequeue nil -> 1; 0 enqueue 1; 0 enqueue 1", false),
        ])
    func refutations(name: String, script: String, isNeverLegal: Bool) throws {
        let (history, model) = (try Self.history(script), try #require(History.Model(name: name)))
        for level in isNeverLegal ? ["linearizable", "sequential"] : ["linearizable"] {
            // Registers count a step for each operation.
            let steps: UInt64 = level == "linearizable" && [.casRegister, .keyValue].contains(model) ? 3 : 0
            let report = try history.check(
                model, options: .init(consistencyModels: [level]), budget: .init(steps: steps))
            #expect(report.verdict == .broken, "\(report)")
        }
    }

    @Test("The search for a sequential order does not tell apart the texts that nobody read")
    func unreadAppends() throws {
        let appends = (0..<12).map { "\($0) append [1 \($0)];" }.joined()
        let history = try Self.history(appends + "12 get [1 nil] -> [1 \"22\"]")
        let report = try history.check(
            .keyValue, options: .init(consistencyModels: ["sequential"]), budget: .init(steps: 500_000))
        #expect(report.verdict == .broken)
    }

    @Test("Sequential consistency needs one order for all keys")
    func acrossKeys() throws {
        let history = try Self.history("0 write [1 1]; 0 read [2 nil]; 1 write [2 1]; 1 read [1 nil]")
        let options = History.Options(consistencyModels: ["sequential"])
        #expect(try history.check(.casRegister, options: options).anomalies.map(\.name) == ["not-sequential"])
        let stale = try Self.history("0 write 1; 1 read nil")
        #expect(try stale.check(.casRegister, options: options).verdict == .held)
        let both = try stale.check(.casRegister, options: .init(consistencyModels: ["sequential", "linearizable"]))
        #expect(both.verdict == .broken && both.notes == ["linearizable: broken; sequential: held"])
    }

    @Test("Operations and options that a model does not have are errors")
    func misuse() throws {
        let history = try Self.history("0 add 1; 0 push 2")
        let error = #expect(throws: History.FormatError.self) { try history.check(.set) }
        #expect(error?.description == "3:1: this model has no operation \"push\"; it has add and read")
        #expect(throws: History.FormatError.self) { try History().check(.mutex, options: .init(initial: 1)) }
        #expect(throws: History.FormatError.self) { try Self.history("0 read nil -> {1 0.5}").check(.bank) }
        let wrapping = "0 read nil -> {}; 0 read nil -> [\(String(repeating: "\(1 << 61) ", count: 8))]"
        #expect(throws: History.FormatError.self) { try Self.history(wrapping).check(.bank) }
        #expect(History.Model.bank.validate(consistencyModels: ["serializable"]) == "bank has no consistency models")
    }

    @Test("A long queue with timeouts is decided in a few steps per operation, and a budget or a callback stops it")
    func longQueue() throws {
        var (history, random, queue) = (History(), SmallRandom(state: 3), [History.Datum]())
        for round in 0..<300 {
            let enqueues = (0..<3).map { history.invoke(process: $0, "enqueue", .init(3 * round + $0)) }
            let dequeues = (3..<5).map { history.invoke(process: $0, "dequeue") }
            for index in random.oneIn(2) ? enqueues : enqueues.reversed() { queue.append(history[index].input) }
            for index in enqueues { history.complete(index, random.oneIn(50) ? .info : .ok) }
            for index in dequeues { history.complete(index, random.oneIn(50) ? .info : .ok, queue.removeFirst()) }
        }
        #expect(try history.check(.fifoQueue, budget: .init(steps: 1)).verdict == .held)
        // Only a repeated element needs a search.
        history.complete(history.invoke(process: 0, "enqueue", 899), .ok)
        #expect(try history.check(.fifoQueue, budget: .init(steps: 500_000)).verdict == .held)
        #expect(
            try history.check(.fifoQueue, budget: .init(steps: 100)).unknownReason == "the budget of 100 steps ran out")
        #expect(try history.check(.fifoQueue, budget: .init { _ in false }).unknownReason == "the check was stopped")
    }
}
