import Foundation
import HistoryCheckers
import MeshCore
import ExternalPrograms

extension TestOptions {
    init(_ arguments: Arguments) throws {
        self.init()
        let name = arguments.value("-w") ?? arguments.value("--workload") ?? workload
        workload = try Suggestion.choice(name, "workload", among: TestWorkloads.names) { $0 }
        command = try Self.command(arguments)
        nodes = try Self.nodes(arguments)
        timeLimit = try arguments.seconds("--time-limit", timeLimit, from: 0)
        testCount = try arguments.count("--test-count", testCount, upTo: 1_000_000)
        rate = try arguments.number("--rate", rate, in: 0...1e6)
        guard rate == 0 || rate >= 0.001 else { throw UsageError("--rate must be 0, or at least 0.001") }
        latency = try arguments.number("--latency", latency, in: 0...1e6)
        loss = try arguments.number("--p-loss", loss, in: 0...1)
        faultInterval = try arguments.seconds("--nemesis-interval", faultInterval, from: 0.01)
        recovery = try arguments.seconds("--recovery", recovery, from: 0)
        seed = try arguments.value("--seed").map { try OptionValueParser.seed($0) } ?? .random(in: 1..<1_000_000)
        clientCount = try Self.clients(arguments.value("--concurrency") ?? "1n", nodes.count)
        distribution = try arguments.choice("--latency-dist", "distribution", distribution)
        topology = try arguments.choice("--topology", "topology", topology)
        limits.keyCount = try arguments.count("--key-count", limits.keyCount, upTo: 10_000)
        limits.transactionLength = try arguments.count("--max-txn-length", limits.transactionLength, upTo: 10_000)
        limits.writesPerKey = try arguments.count("--max-writes-per-key", limits.writesPerKey, upTo: 1_000_000_000)
        consistencyModels = try Self.consistencyModels(arguments.list("--consistency-models"), of: workload)
        faults = try arguments.list("--nemesis").map {
            try Suggestion.choice($0, "fault", among: TestFault.Kind.allCases) { $0.rawValue }
        }
        // Maelstrom demands a reply to every echo, which a node can give unless it is paused or killed.
        let isTotal = workload == "echo" && faults.allSatisfy(\.affectsNetwork)
        availability = try (arguments.value("--availability") ?? (isTotal ? "total" : nil)).map {
            $0 == "total" ? 1 : try arguments.number("--availability", 1, in: 0...1)
        }
        showsErrors = arguments.has("--log-stderr")
        showsSent = arguments.has("--log-net-send")
        showsReceived = arguments.has("--log-net-recv")
        isJSON = arguments.has("--json")
        out = arguments.value("--out")
        guard out != "" else { throw UsageError("--out needs the name of a folder") }
        deriveLimits()
    }

    private static func command(_ arguments: Arguments) throws -> String {
        guard let bin = arguments.value("--bin") else {
            throw UsageError("\"mesh test\" needs a program", hint: "write --bin ./node")
        }
        if Files.isFolder(bin) == true { throw UsageError("\(bin) is a folder", hint: "name the program in it") }
        guard FileManager.default.isExecutableFile(atPath: bin) else {
            let isThere = FileManager.default.fileExists(atPath: bin)
            throw UsageError(
                "\(bin) \(isThere ? "is not executable" : "does not exist")",
                hint: isThere ? "run \"chmod +x \(bin)\"" : nil)
        }
        let words = [bin.contains("/") ? bin : "./" + bin] + arguments.operands
        return words.map { "'" + $0.replacingOccurrences(of: "'", with: "'\\''") + "'" }.joined(separator: " ")
    }

    /// The names of the nodes: `--node-count` overrides all others and counts from 0, but the default counts from 1.
    private static func nodes(_ arguments: Arguments) throws -> [String] {
        if arguments.has("--node-count") {
            return (0..<(try arguments.count("--node-count", 1, upTo: 1_000))).map { "n\($0)" }
        }
        guard ["--nodes-file", "--nodes", "--node", "-n"].contains(where: arguments.has) else {
            return (1...5).map { "n\($0)" }
        }
        let file = try arguments.value("--nodes-file").map { try Files.textFile($0, limit: 1 << 20).bytes } ?? []
        let names =
            String(decoding: file, as: UTF8.self).split(whereSeparator: \.isWhitespace).map(String.init)
            + ["--nodes", "--node", "-n"].flatMap(arguments.list)
        guard (1...1_000).contains(names.count) else { throw UsageError("name between 1 and 1000 nodes") }
        var seen = Set(MaelstromServices.names)
        for name in names {
            guard name.allSatisfy({ $0.isLetter || $0.isNumber || "-_.".contains($0) }) else {
                throw UsageError("\"\(name)\" cannot name a node", hint: "use letters, digits, \"-\", \"_\" and \".\"")
            }
            guard seen.insert(name).inserted, !isNumbered(name, after: "c") else {
                throw UsageError("\"\(name)\" is already the name of a node, a client or a service")
            }
        }
        return names
    }

    /// The models to check; as in Maelstrom, a workload without transactions ignores those of transactions.
    private static func consistencyModels(_ names: [String], of workload: String) throws -> [String] {
        guard let error = try TestWorkloads.model(of: workload).validate(consistencyModels: names) else {
            return names
        }
        guard History.transactionModelError(names) == nil else { throw UsageError(error) }
        Terminal.error("note: \(workload) has no transactions, so --consistency-models has no effect")
        return []
    }

    /// Parses a client count: `10`, or `4n` for four per node.
    private static func clients(_ text: String, _ nodes: Int) throws -> Int {
        let isPerNode = text.hasSuffix("n")
        guard let count = Int(isPerNode ? String(text.dropLast()) : text), (1...10_000).contains(count) else {
            throw UsageError(
                "\"\(text)\" is not a number of clients", hint: "write --concurrency 10, or 4n for four per node")
        }
        return isPerNode ? count * nodes : count
    }
}

extension Arguments {
    fileprivate func number(_ option: String, _ defaultValue: Double, in range: ClosedRange<Double>) throws -> Double {
        guard let text = value(option) else { return defaultValue }
        guard let number = Double(text), range.contains(number) else {
            let (least, most) = (TableFormat.plain(range.lowerBound), TableFormat.plain(range.upperBound))
            throw UsageError("\(option) takes a number from \(least) to \(most), not \"\(text)\"")
        }
        return number
    }

    fileprivate func seconds(_ option: String, _ defaultValue: Interval, from least: Double) throws -> Interval {
        has(option) ? Interval(nanoseconds: Int64(try number(option, 0, in: least...86_400) * 1e9)) : defaultValue
    }

    fileprivate func count(_ option: String, _ defaultValue: Int, upTo most: Int) throws -> Int {
        guard let text = value(option) else { return defaultValue }
        guard let count = Double(text).flatMap({ Int(exactly: $0) }), (1...most).contains(count) else {
            throw UsageError("\(option) takes a whole number from 1 to \(most), not \"\(text)\"")
        }
        return count
    }

    fileprivate func choice<Value: CaseIterable & RawRepresentable<String>>(
        _ option: String, _ kind: String, _ defaultValue: Value
    ) throws -> Value {
        guard let name = value(option) else { return defaultValue }
        return try Suggestion.choice(name, kind, among: Array(Value.allCases)) { $0.rawValue }
    }

    /// The comma-separated words of an option's value.
    fileprivate func list(_ option: String) -> [String] {
        (value(option) ?? "").split { $0 == "," || $0.isWhitespace }.map(String.init)
    }
}
