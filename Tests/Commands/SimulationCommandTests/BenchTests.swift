import CommandTestKit
import Foundation
import Testing

#if canImport(FoundationXML)
import FoundationXML
#endif

@Suite("mesh bench")
struct BenchTests {
    /// Two cells of a model, which no change of a protocol alters.
    private static let small = [
        "bench", "convergence", "--protocol", "push", "--nodes", "10,50", "--loss", "0%", "--seeds", "1..2", "--quick",
    ]

    @Test("The table shows times, messages and duplicates, each beside its formula")
    func table() throws {
        let result = try MeshCommand.run(Self.small)
        #expect(result.status == 0)
        #expect(result.error.isEmpty)
        #expect(
            result.output == """
                push: model: in each round every informed node sends to F others
                  F = 3, times in rounds, messages, bytes and duplicates per node and write
                  until     nodes  loss  runs  missed   p50   p99   max  mean  formula  ratio  expec\
                ted  ratio  messages  formula  bytes  duplicates  formula
                  all know     10    0%   400       0  3.00  4.00  5.00  2.85     3.31   0.86      2\
                .72   1.05      3.68     2.88      -        2.78     1.88
                  all know     50    0%    80       0  5.00  6.00  6.00  4.83     5.01   0.96      4\
                .86   0.99      5.70     4.49      -        4.72     3.49
                  formula: log_(1+f) N + ln N / f + c rounds, f = fanout x delivery rate, c = 0.8 to 1.2 by f (mean)
                  formula: ln N + 0.58 copies that arrive

                """)
    }

    @Test("CSV has a header and a line for each cell and time")
    func csv() throws {
        let result = try MeshCommand.run(Self.small + ["--csv", "-"])
        #expect(
            result.output == """
                protocol,until,unit,nodes,loss,fanout,topology,seeds,runs,missed,p50,p99,max,mean,formula,formula_of,\
                ratio,expected,expected_ratio,messages,messages_formula,bytes,duplicates,duplicates_formula\r
                push,all know,rounds,10,0,3,full,2,400,0,3,4,5,2.855,3.3097,mean,0.8626,2.725,1.0477,3.6803,2.8798,,\
                2.7803,1.8798\r
                push,all know,rounds,50,0,3,full,2,80,0,5,6,6,4.825,5.0071,mean,0.9636,4.8582,0.9932,5.6978,4.4892,,\
                4.7177,3.4892\r

                """)
    }

    @Test("JSON is one object with the same figures, and null where there is none")
    func json() throws {
        let result = try MeshCommand.run(Self.small + ["--json", "-"])
        let object = try #require(
            try JSONSerialization.jsonObject(with: Data(result.output.utf8)) as? [String: Any])
        #expect(object["bench"] as? String == "convergence")
        #expect(object["complete"] as? Bool == true)
        let rows = try #require(object["rows"] as? [[String: Any]])
        #expect(rows.count == 2)
        #expect(rows[1]["nodes"] as? Int == 50)
        #expect(rows[1]["mean"] as? Double == 4.825)
        #expect(rows[1]["bytes"] is NSNull)
        #expect(rows[1]["until"] as? String == "all know")
    }

    @Test("The output is the same for any number of jobs")
    func jobs() throws {
        let call = [
            "bench", "convergence", "--protocol", "push-pull,kv", "--nodes", "5,20", "--loss", "10%", "--seeds", "1..3",
            "--quick", "--json", "-",
        ]
        let one = try MeshCommand.run(call + ["--jobs", "1"])
        let four = try MeshCommand.run(call + ["--jobs", "4"])
        #expect(one.status == 0)
        #expect(one.output == four.output)
    }

    @Test("The chart is well-formed, self-contained XML with a curve and a legend for each series")
    func plot() throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let path = folder.appendingPathComponent("spread.svg").path
        let result = try MeshCommand.run(
            [
                "bench", "convergence", "--protocol", "push,kv-rounds", "--nodes", "10,40", "--loss", "0%,20%",
                "--seeds",
                "1", "--quick", "--plot", path,
            ])
        #expect(result.status == 0)
        let chart = try SVGSummary(contentsOf: path)
        #expect(chart.isWellFormed)
        #expect(chart.titles.contains("Time until all nodes are informed"))
        for text in ["push: all know", "kv-rounds: all know", "loss 0%", "loss 20%", "formula", "expected", "nodes"] {
            #expect(chart.texts.contains(text), "no \(text)")
        }
        // Two panels with two curves each, each with its formula and its expected course.
        #expect(chart.polylines.filter { $0.hasPrefix("curve") }.count == 4)
        #expect(chart.polylines.filter { $0.hasPrefix("theory c") }.count == 4)
        #expect(chart.polylines.filter { $0.hasPrefix("theory dotted") }.count == 4)
        let source = try String(contentsOfFile: path, encoding: .utf8)
        #expect(!source.contains("href"))
        #expect(!source.contains("url("))
        #expect(source.contains("prefers-color-scheme:dark"))
    }

    @Test(
        "Invalid calls are refused with a hint",
        arguments: [
            ([], "write \"mesh bench convergence\", or name a scenario"),
            (["convergense"], "did you mean \"convergence\"?"),
            (["convergence.mesh"], "\"mesh list\" shows the available scenarios"),
            (["convergence", "--protocol", "gossp"], "--protocol: unknown value \"gossp\""),
            (["convergence", "--protocol", "kw"], "did you mean \"kv\"?"),
            (["convergence", "--nodes", "1"], "--nodes takes numbers from 2"),
            (["convergence", "--nodes", "10,,20"], "write --nodes 10,100,1000"),
            (["convergence", "--protocol", "kv", "--nodes", "100000"], "--protocol push,push-pull"),
            (["convergence", "--loss", "5"], "write --loss 0%,5%,20%"),
            (["convergence", "--loss", "95%"], "from 0% to 90%"),
            (["convergence", "--fanout", "0"], "write --fanout 1,3,5"),
            (["convergence", "--topology", "star"], "choose from full, ring, tree, regions"),
            (["convergence", "--protocol", "swim", "--topology", "ring"], "swim: full, regions"),
            (["convergence", "--seeds", "9..3"], "is reversed"),
            (["convergence", "--csv", "/nowhere/at/all.csv"], "cannot write to the folder /nowhere/at"),
            (["convergence", "--plot", "/tmp"], "/tmp is a folder"),
            (["convergence", "--csv", "-", "--json", "-"], "only one of"),
            (["convergence", "more"], "takes one argument"),
        ] as [([String], String)])
    func wrongCalls(arguments: [String], text: String) throws {
        let result = try MeshCommand.run(["bench"] + arguments)
        #expect(result.status == 2)
        #expect(result.output.isEmpty)
        #expect(result.error.contains(text), "\(result.error)")
    }
}

// MARK: - Formulas

extension BenchTests {
    /// A row of the table, decoded from JSON.
    private static func rows(_ arguments: [String]) throws -> [[String: Any]] {
        let result = try MeshCommand.run(["bench", "convergence", "--json", "-"] + arguments)
        let object = try JSONSerialization.jsonObject(with: Data(result.output.utf8)) as? [String: Any]
        return try #require(object?["rows"] as? [[String: Any]])
    }

    @Test(
        "The formulas are the published figures with their constant, which for a fanout of one is published too",
        arguments: [
            ("1", 1.18, ["100": 11.2, "1000": 16.9, "5000": 20.8, "10000": 22.5]),
            ("3", 0.88, ["100": 4.9, "1000": 7.3, "5000": 9.0, "10000": 9.7]),
        ])
    func publishedFormulas(fanout: String, constant: Double, published: [String: Double]) throws {
        for (nodes, value) in published {
            let rows = try Self.rows([
                "--protocol", "push", "--nodes", nodes, "--fanout", fanout, "--loss", "0%", "--seeds", "1", "--quick",
            ])
            let formula = try #require(rows[0]["formula"] as? Double)
            #expect(abs(formula - value - constant) < 0.06)
        }
    }

    @Test(
        "The number of rounds matches published runs of the same rules",
        arguments: [
            ("push", "1", ["100": 10...15, "1000": 15...21, "10000": 22...26]),
            ("push", "3", ["100": 5...7, "1000": 7...10, "10000": 10...12]),
            ("push-pull", "1", ["100": 5...8, "1000": 8...10, "10000": 11...12]),
        ])
    func publishedRuns(name: String, fanout: String, published: [String: ClosedRange<Double>]) throws {
        for (nodes, range) in published {
            let rows = try Self.rows([
                "--protocol", name, "--nodes", nodes, "--fanout", fanout, "--loss", "0%", "--seeds", "1..3", "--quick",
            ])
            let median = try #require(rows[0]["p50"] as? Double)
            #expect(range.contains(median), "\(nodes) nodes: \(median)")
        }
    }

    @Test("SWIM's formulas give 1.69 periods, and 10.3 s until a hundred nodes know")
    func swimFormulas() throws {
        let rows = try Self.rows(["--protocol", "swim", "--nodes", "100", "--loss", "0%", "--seeds", "1", "--quick"])
        let formulas = rows.compactMap { $0["formula"] as? Double }
        #expect(formulas.map { $0.rounded() } == [1_693, 9_693, 10_307])
        #expect(rows.map { $0["until"] as? String } == ["first suspicion", "first dead", "first to last", "all know"])
    }

    @Test(
        "Push and push-pull take as long as the formula says, within 10 %, and as their rules predict",
        arguments: [("push", "1"), ("push", "3"), ("push-pull", "1"), ("kv-rounds", "2"), ("kv-rounds", "3")])
    func withinTenPercent(name: String, fanout: String) throws {
        let rows = try Self.rows([
            "--protocol", name, "--nodes", "50,150", "--fanout", fanout, "--loss", "0%,20%", "--seeds", "1..3",
            "--quick",
        ])
        #expect(rows.count == 4)
        for row in rows {
            let expected = try #require(row["expected_ratio"] as? Double)
            #expect((0.9...1.1).contains(expected), "\(row)")
            let formula = try #require(row["ratio"] as? Double)
            #expect((0.9...1.1).contains(formula), "\(row)")
        }
    }

    @Test("Messages over the tree arrive once, within 10 % of the hops expected in a random graph")
    func treeDepth() throws {
        let rows = try Self.rows(["--protocol", "plumtree", "--nodes", "100,300", "--loss", "0%", "--quick"])
        #expect(rows.count == 2)
        for row in rows {
            let expected = try #require(row["expected_ratio"] as? Double)
            #expect((0.9...1.1).contains(expected), "\(row)")
            #expect(row["duplicates"] as? Double == 0)
        }
    }
}

/// What a test wants to know about an SVG file.
private final class SVGSummary: NSObject, XMLParserDelegate {
    private(set) var isWellFormed = false
    private(set) var titles: [String] = []
    private(set) var texts: [String] = []
    /// The classes of the polylines.
    private(set) var polylines: [String] = []
    private var text = ""

    init(contentsOf path: String) throws {
        super.init()
        let parser = XMLParser(data: try Data(contentsOf: URL(fileURLWithPath: path)))
        parser.delegate = self
        isWellFormed = parser.parse()
    }

    func parser(
        _ parser: XMLParser, didStartElement name: String, namespaceURI: String?, qualifiedName: String?,
        attributes: [String: String]
    ) {
        text = ""
        if name == "polyline" { polylines.append(attributes["class"] ?? "") }
    }

    func parser(_ parser: XMLParser, foundCharacters string: String) { text += string }

    func parser(
        _ parser: XMLParser, didEndElement name: String, namespaceURI: String?, qualifiedName: String?
    ) {
        if name == "title" { titles.append(text) }
        if name == "text" { texts.append(text) }
    }
}

// MARK: - Files

extension BenchTests {
    /// A scenario that varies and measures.
    private static let varied = """
        scenario "How far a write comes"
        about "For the tests of the command."
        seeds 1..2
        duration 6s

        cluster
          nodes 4
          run gossip

        vary nodes 4, 40
        vary loss 0%, 30%

        network
          latency constant 1ms

        timeline
          at 1s  set "a" = "b" on n1

        measure
          time until all know "a"
          bytes per node

        expect
          at end: all know "a"

        """

    @Test("A file's own vary and measure give the table, CSV, JSON and chart")
    func file() throws {
        try MeshCommand.withFile(Self.varied) { path in
            let chart = path + ".svg"
            let result = try MeshCommand.run("bench", path, "--jobs", "1", "--plot", chart)
            #expect(result.status == 0)
            let lines = result.output.split(separator: "\n")
            #expect(lines.count == 2 + 8)
            #expect(lines[0].hasSuffix(": How far a write comes"))
            #expect(lines[1].split(separator: " ").suffix(6) == ["runs", "without", "p50", "p99", "max", "verdict"])
            #expect(lines[2].contains("time until all know \"a\""))
            #expect(lines[9].contains("bytes per node"))
            #expect(lines.dropFirst(2).allSatisfy { $0.hasSuffix("held") })
            let drawn = try SVGSummary(contentsOf: chart)
            #expect(drawn.isWellFormed)
            #expect(drawn.texts.contains("loss 30%"))
            #expect(drawn.texts.contains("time until all know \"a\""))
            #expect(drawn.polylines.count == 4)

            let csv = try MeshCommand.run("bench", path, "--seeds", "2", "--csv", "-").output.split(separator: "\r\n")
            #expect(csv[0] == "nodes,loss,measured,unit,runs,samples,p50,p99,max,verdict,unfinished,unknown,notes")
            #expect(csv[1].hasPrefix("4,0%,\"time until all know \"\"a\"\"\",ms,1,1,"))
            #expect(csv.count == 9)

            let json = try MeshCommand.run("bench", path, "--json", "-", "--jobs", "3")
            let object = try JSONSerialization.jsonObject(with: Data(json.output.utf8)) as? [String: Any]
            let rows = try #require(object?["rows"] as? [[String: Any]])
            #expect(rows.count == 8)
            #expect(rows[3]["values"] as? [String: String] == ["nodes": "40", "loss": "30%"])
            #expect(rows[3]["runs"] as? Int == 2)
        }
    }

    @Test("A file with a broken expectation exits with status 1, and the table names the cell")
    func brokenFile() throws {
        let text = Self.varied.replacing("at end: all know \"a\"", with: "messages <= 90")
        try MeshCommand.withFile(text) { path in
            let result = try MeshCommand.run("bench", path, "--seeds", "1")
            #expect(result.status == 1)
            #expect(result.output.contains("broken"))
            #expect(result.output.contains("held"))
        }
    }

    @Test("A table notes what it omits, what never happened, and that one run means little")
    func notes() throws {
        let unknown = Self.varied.replacing("time until all know \"a\"", with: "time until all know \"b\"")
        try MeshCommand.withFile(unknown) { path in
            let output = try MeshCommand.run("bench", path, "--seeds", "1").output
            #expect(output.contains("in 4 runs, a measure has no value because it had not ended"))
            #expect(output.contains("each row is one run: --seeds 1..20"))
        }
        try MeshCommand.withFile(Self.varied.replacing("bytes per node", with: "election time")) { path in
            let output = try MeshCommand.run("bench", path, "--seeds", "1").output
            #expect(output.contains("election time: no run reached it"))
            let csv = try MeshCommand.run("bench", path, "--seeds", "1", "--csv", "-").output
            #expect(csv.contains("1 of 1 runs have no value: no protocol of this cluster has"))
        }
        // Where every message is lost nobody hears of it.
        let late = Self.varied.replacing("loss 0%, 30%", with: "loss 0%, 100%")
            .replacing("  at end: all know \"a\"", with: "  always gossip-safety")
        try MeshCommand.withFile(late) { path in
            let output = try MeshCommand.run("bench", path).output
            #expect(output.contains("a measure has no value because it had not ended"))
            #expect(!output.contains("each row is one run"))
            let exported = try MeshCommand.run("bench", path, "--csv", "-", "--plot", path + ".svg")
            #expect(exported.status == 3 && exported.output.contains(",ms,2,0,,,,unknown,2,"), "\(exported)")
            #expect(try String(contentsOfFile: path + ".svg", encoding: .utf8).contains("did not finish it"))
        }
    }

    @Test("Every example scenario in the help exists")
    func helpNamesFiles() throws {
        let root = MeshCommand.root
        for subcommand in ["bench", "replay", "check", "list", "view", "shrink", "fuzz", "debug"] {
            let help = try MeshCommand.run(subcommand, "--help").output
            for word in help.split(whereSeparator: { $0.isWhitespace || $0 == "," }) where word.hasPrefix("scenarios/")
            {
                // The end of a sentence is no part of the name.
                let name = word.hasSuffix(".") ? word.dropLast() : word
                let path = root.appendingPathComponent(String(name)).path
                #expect(FileManager.default.fileExists(atPath: path), "mesh \(subcommand) --help names \(word)")
            }
        }
    }

    @Test("A file that measures nothing, or an option that is not for files, is refused with a hint")
    func wrongFiles() throws {
        try MeshCommand.withFile(goodScenario) { path in
            let result = try MeshCommand.run("bench", path)
            #expect(result.status == 2)
            #expect(result.error.contains("measures nothing"))
            #expect(result.error.contains("messages per node"))
        }
        try MeshCommand.withFile(Self.varied) { path in
            let result = try MeshCommand.run("bench", path, "--nodes", "10")
            #expect(result.status == 2)
            #expect(result.error.contains("add a line such as \"vary nodes 10, 100\""))
        }
    }

    @Test("Ctrl-C leaves the completed results: a table marked as partial, valid files, and status 3")
    func stoppedEarly() throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let json = folder.appendingPathComponent("out.json")
        let process = Process()
        process.executableURL = MeshCommand.executable
        process.arguments = [
            "bench", "convergence", "--protocol", "push,kv", "--nodes", "10,5000", "--loss", "0%", "--seeds", "1..50",
            "--jobs", "1", "--json", json.path,
        ]
        let output = Pipe()
        process.standardOutput = output
        try process.run()
        Thread.sleep(forTimeInterval: 3)
        process.interrupt()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        #expect(process.terminationReason == .exit)
        #expect(process.terminationStatus == 3)
        #expect(text.contains("stopped after"))
        #expect(text.contains(" of 50 "))
        let object = try JSONSerialization.jsonObject(with: Data(contentsOf: json)) as? [String: Any]
        #expect(object?["complete"] as? Bool == false)
    }
}
