import HistoryCheckers
import Testing

@Suite("Reading and writing histories")
struct HistoryFormatTests {
    private static let edn = """
        {:process 0, :type :invoke, :f :write, :value 1}
        {:process :nemesis, :type :info, :f :start, :value [##Inf 1/2 \\( #"a\\d" #inst "2020" #:a{:b 1M} "x\\ny"]}
        #jepsen.history.Op{:index 2, :process 0, :type :ok, :f :write, :value 1N} ; a comment

        """
    private static let json = [
        #"{"process": 0, "type": "invoke", "f": "write", "value": 1}"#,
        #"{"process": "nemesis", "type": "info", "f": "start", "value": [NaN, -Infinity]}"#,
        #"{"value": 1.0e0, "f": "write", "type": "ok", "process": 0}"#,
    ]

    private func failure(_ text: String) -> String? {
        #expect(throws: History.FormatError.self) { try History(parsing: Array(text.utf8)) }?.description
    }

    private static let texts: [String] = [
        edn, "[\(edn)]", "(\(edn))", "\u{feff}\(edn)", edn.replacing("\n", with: "\r\n"),
        edn.replacing("\n", with: "\r"),
        json.joined(separator: "\n"), "\u{feff} [\n\(json.joined(separator: ",\n"))\n]",
        "INFO  jepsen.util - 0\t:invoke\t:write\t1\nINFO  jepsen.util - 0 :ok :write 1",
        ":nemesis\t:info\t:start\tnil\n0\t:invoke\t:write\t1\n0\t:ok\t:write\t0x1\tfree text (with \"a quote",
        "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\tERROR: first\n  Hint: \"second\n\nINFO 3 rows (",
        """
        2025-01-20 12:08:03,839{GMT}\tINFO\t[jepsen test runner] jepsen.core: Relative time begins now
        2025-01-20 12:08:03,850{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:write\t1
        2025-01-20 12:08:03,851{GMT}\tINFO\t[jepsen worker nemesis] jepsen.util: :nemesis\t:info\t:start\t#<x
        \tat clojure.core$apply.invoke(core.clj:657) ~[clojure-1.9.0.jar:na]
        2025-01-20 12:08:03,854{GMT}\tINFO\t[jepsen worker 0] jepsen.print: 0\t:ok\t:write\t1
        """,
        """
        INFO [2025-01-20 12:08:03,850] jepsen worker 0 - jepsen.util 0  :invoke :write  1
        WARN [2025-01-20 12:08:03,851] jepsen worker 0 - jepsen.util retrying
        INFO [2025-01-20 12:08:03,854] jepsen worker 0 - jepsen.util 0  :ok     :write  1   a "remark
        """,
    ]

    @Test("Every notation of a history gives the same operations", arguments: texts.map { Array($0.utf8) })
    func notations(source: [UInt8]) throws {
        let history = try History(parsing: source)
        #expect(history.count == 1)
        let operation = try #require(history.first)
        #expect(operation.process == 0 && operation.function == "write" && operation.outcome == .ok)
        #expect(operation.input == 1 && operation.output == 1)
    }

    @Test("A history in UTF-16 is refused with its cause")
    func utf16() {
        let source: [UInt8] = [0xff, 0xfe] + Self.edn.utf8.flatMap { byte -> [UInt8] in [byte, 0] }
        let error = #expect(throws: History.FormatError.self) { try History(parsing: source) }
        #expect(error?.description.contains("save it as UTF-8") == true)
    }

    @Test(
        "Numbers of EDN are equal if Clojure finds them equal",
        arguments: [
            ("0x10", "16", true), ("-0XffN", "-255", true), ("1.10M", "1.1M", true), ("1e3", "1000.00", true),
            ("1.0", "1", false), ("1.0M", "1.0", false), ("1M", "1", false), ("0x10", "10", false),
        ])
    func numbers(left: String, right: String, areEqual: Bool) throws {
        let text = "{:process 0 :type :invoke :f :echo :value \(left)} {:process 0 :type :ok :f :echo :value \(right)}"
        let operation = try #require(try History(parsing: Array(text.utf8)).first)
        #expect((operation.input == operation.output) == areEqual)
    }

    @Test("A recorded history is written as EDN, and read back with the same values and lines")
    func roundTrip() throws {
        let values: [History.Datum] = [
            nil, true, .integer(.max), .integer(.min), -7, .number("123456789012345678901234567890"), .number("##Inf"),
            "a \"b\"\n\u{1}\\é", .keyword("k"), [1, [2, []]], .set([1, 2]), [1: [nil]], "",
        ]
        var history = History()
        for value in values {
            let operation = history.invoke(process: 3, "echo", value, time: 5, fields: ["key": 1])
            history.recordFault("kill", "n1")
            history.complete(operation, .ok)
        }
        history.invoke(process: 4, "echo")
        let text = history.edn()
        #expect(
            text.starts(with: "{:index 0, :time 5, :type :invoke, :process 3, :f :echo, :value nil, :key 1}\n".utf8))
        #expect(Array(try History(parsing: text)) == Array(history))
        #expect(history.dropLast().map(\.input) == values && history.last?.outcome == .info)
    }

    @Test("Evidence has columns if the events of a file share a line")
    func oneLine() throws {
        let text = "[{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 1}]"
        let report = try History(parsing: Array(text.utf8)).check(.casRegister)
        #expect(report.description.contains("process 0 read 1 (lines 1:2 to 1:38)"), "\(report)")
    }

    @Test("Errors have their line and column")
    func errors() {
        let call = "{:process 0 :type :invoke :f :read}\n"
        #expect(failure("[" + call) == "1:1: this bracket is never closed")
        #expect(failure(call + "{:process 0 :type :ok :f :rea") == "2:1: this brace is never closed")
        #expect(failure(call + "{:é 1 :type :done}") == "2:13: the type \"done\" is not invoke, ok, fail or info")
        #expect(failure("{:type :invoke}\n{:type :invoke}")?.hasPrefix("2:1: this line has no process") == true)
        #expect(failure("0 :invoke :read nil\nHint: no error precedes")?.hasPrefix("2:") == true)
        #expect(failure("0 :invoke :read nil\terror\n0 :okay :read 1")?.hasPrefix("2:3: the type") == true)
        #expect(failure("{:value 1 :value 2}") == "1:18: this line has :value twice")
        #expect(failure("{:value \"\\") == "1:11: unknown escape")
        #expect(failure("\u{0}\u{1}")?.contains("not a text file") == true)
        for opening in ["[", "{:a ", "#{", "#_", "#:a "] {
            #expect(failure(String(repeating: opening, count: 100_000))?.hasSuffix("nested more than 32 deep") == true)
        }
    }

    @Test("A damaged history is refused or checked by every model, and never stops the program")
    func damaged() {
        let text = """
            {:process 0 :type :invoke :f :add :value [1 4611686018427387903]}{:process 0 :type :ok :f :add :value [1 2]}
            {:process 1 :type :invoke :f :read :value [1 nil]}{:process 1 :type :ok :f :read :value [1 #{2 "\\u00e9"}]}
            """
        let marks = Array("[]{}()\"\\:#_;, \n0-".utf8)
        var (random, checked) = (SmallRandom(state: 5), 0)
        for _ in 0..<1_000 {
            var bytes = Array(text.utf8)
            bytes[random.below(bytes.count)] = marks[random.below(marks.count)]
            if random.oneIn(4) { bytes.removeLast(random.below(bytes.count)) }
            guard let history = try? History(parsing: bytes) else { continue }
            checked += History.Model.allCases.count { (try? history.check($0)) != nil }
        }
        #expect(checked > 50)
    }
}
