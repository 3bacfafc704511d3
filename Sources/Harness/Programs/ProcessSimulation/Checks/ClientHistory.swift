import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// The history that the programs of a run print, as lines of JSON, in the order of virtual time.
struct ClientHistory: Sendable {
    /// Who printed a line.
    struct Source {
        var host: Int
        var name: String
        var command: Int
        var faultStart: Instant?
    }

    /// What a line was.
    enum Line {
        case other
        case event
        /// The completion of an operation whose request is in the diagram.
        case answer(Diagram.Record)
        /// A completion in the same write as its invocation, so that neither time is known.
        case buffered
        /// Meant as an event, but not readable as one.
        case malformed
    }

    struct Entry {
        var context: EventContext
        var text: String
        /// For an invocation, the index of its completion.
        var completion: Int?
    }

    private struct OpenOperation {
        var entry: Int
        var write: Int
        var isDrawn: Bool = false
    }

    private struct Kind {
        var invocations: Int = 0
        /// When the last operation that has succeeded was invoked.
        var lastSuccess: Instant?
    }

    private static let types: [String] = ["invoke", "ok", "fail", "info"]

    let model: History.Model?
    let consistency: [String]
    /// The lines, as `mesh history check` reads them, and an entry for each.
    private(set) var source: [UInt8] = []
    private(set) var entries: [Entry] = []
    /// The number in the history of each process of each command, which programs need not keep distinct.
    private var processes: SortedMap<Bytes, Int> = SortedMap()
    private var open: SortedMap<Int, OpenOperation> = SortedMap()
    private var undrawn: [(host: Int, process: Int)] = []
    private var kinds: SortedMap<Bytes, Kind> = SortedMap()
    private var writers: [Int] = []
    private var writeCount: Int = 0
    /// The last crash or pause of a node.
    private var interruption: (text: String, time: Instant)?
    /// When the last operation succeeded, and the longest time that there was between two successes.
    private var lastCompletion: Instant = .zero
    private var longestPause: Interval = .zero
    private var wasExcused: Bool = false
    private(set) var totals: OperationTotals = OperationTotals()
    private(set) var hasLinesOfNodes: Bool = false

    init(_ scenario: Scenario) {
        model = scenario.workloads.lazy.compactMap { $0.model.flatMap { History.Model(name: $0.text) } }.first
        consistency = scenario.workloads.compactMap(\.consistency).prefix(1).map(\.text)
    }

    static func validationError(of workload: Scenario.Workload) -> String? {
        guard let name = workload.model?.text else { return nil }
        guard let model = History.Model(name: name) else {
            return "\"\(name)\" is no model; choose one of: "
                + History.Model.allCases.map(\.name).joined(separator: ", ")
        }
        return model.validate(consistencyModels: workload.consistency.map { [$0.text] } ?? [])
    }

    var isEmpty: Bool { entries.isEmpty }

    // MARK: Recording

    mutating func beginWrite() { writeCount += 1 }

    mutating func add(_ line: [UInt8], from origin: Source, _ context: EventContext) -> Line {
        guard line.first(where: { $0 > 32 }) == UInt8(ascii: "{"), let json = try? JSON(parsing: line),
            case .object(let members) = json, let type = json["type"]?.string,
            Self.types.contains(type), let function = json["f"]?.string
        else { return resemblesEvent(line, from: origin, context) ? .malformed : .other }
        guard json["process"]?.string != "nemesis" else { return .other }
        if isExcused(byFaultAt: origin.faultStart) != wasExcused {
            wasExcused.toggle()
            append(["process": "nemesis", "type": "info", "f": wasExcused ? "start" : "stop"], "", context)
        }
        let key = Bytes(Array("\(origin.host) \(origin.command) ".utf8) + (json["process"]?.encoded(.minimal) ?? []))
        let process = processes[key] ?? processes.count
        processes[key] = process
        writers.insertInOrder(origin.host)
        totals.count(Bytes(type), ofHost: origin.host)
        if context.node != NodeID(0) { hasLinesOfNodes = true }
        let own = members.filter { $0.0 != "process" && $0.0 != "time" && $0.0 != "index" }
        let value = json["value"].map { " " + String(decoding: $0.encoded(.minimal).prefix(200), as: UTF8.self) } ?? ""
        let text = "\(origin.name) \(type) \(function)\(value)"
        append(
            .object([("process", .int(process)), ("time", .int(Int(context.time.nanoseconds)))] + own), text, context)
        guard type == "invoke" else { return complete(process, type, Bytes(function), value) }
        open[process] = OpenOperation(entry: entries.count - 1, write: writeCount)
        undrawn.append((origin.host, process))
        kinds[Bytes(function), default: Kind()].invocations += 1
        totals.unanswered += 1
        return .event
    }

    /// Whether a line has the words of an event; the log of a server may have "type" and "info" too.
    private func resemblesEvent(_ line: [UInt8], from origin: Source, _ context: EventContext) -> Bool {
        guard context.node == NodeID(0) || writers.contains(origin.host) else { return false }
        let words = String(decoding: line, as: UTF8.self).lowercased().split { "\"':, ".contains($0) }
        let hasType = zip(words, words.dropFirst()).contains { $0 == "type" && Self.types.contains(String($1)) }
        return line.contains(UInt8(ascii: "{")) && words.contains("type") && (hasType || words.contains("f"))
    }

    mutating func noteInterruption(_ text: String, at time: Instant) { interruption = (text, time) }

    private mutating func append(_ json: JSON, _ text: String, _ context: EventContext) {
        source += json.encoded(.minimal) + [10]
        entries.append(Entry(context: context, text: text))
    }

    private mutating func complete(_ process: Int, _ type: String, _ function: Bytes, _ value: String) -> Line {
        guard let operation = open[process] else { return .event }
        open[process] = nil
        undrawn.removeAll { $0.process == process }
        entries[operation.entry].completion = entries.count - 1
        guard operation.write != writeCount else { return .buffered }
        guard type != "info" else { return .event }
        totals.unanswered -= 1
        if type == "ok" {
            let now = entries[entries.count - 1].context.time
            if totals.succeeded > 0 { longestPause = max(longestPause, now - lastCompletion) }
            lastCompletion = now
            totals.succeeded += 1
            let time = max(entries[operation.entry].context.time, kinds[function]?.lastSuccess ?? .zero)
            kinds[function]?.lastSuccess = time
        } else {
            totals.failed += 1
        }
        return operation.isDrawn
            ? .answer(.answer(client: process, type == "ok" ? .ok : .refused, type + value)) : .event
    }

    /// Returns the operations of a host that are about to reach a node, for the diagram.
    mutating func takeUndrawn(of host: Int) -> [(client: Int, text: String)] {
        defer { undrawn.removeAll { $0.host == host } }
        return undrawn.filter { $0.host == host }.compactMap { _, process in
            open[process]?.isDrawn = true
            return open[process].map { (process, entries[$0.entry].text) }
        }
    }

    // MARK: Checking

    /// Names what has not succeeded since a time; a kind that each client makes only once need not recur.
    func kindWithoutSuccess(since start: Instant) -> String? {
        func hasSucceeded(_ kind: Kind) -> Bool { kind.lastSuccess.map { $0 >= start } ?? false }
        guard kinds.values.contains(where: hasSucceeded) else { return "operation" }
        return zip(kinds.keys, kinds.values).first { $1.invocations > writers.count && !hasSucceeded($1) }.map {
            "\"\($0.0)\""
        }
    }

    /// Whether a fault may explain missing answers, because the system has not yet worked in spite of it.
    private func isExcused(byFaultAt start: Instant?) -> Bool {
        start.map { kindWithoutSuccess(since: $0 + StallDetector.faultDelay) != nil } ?? false
    }

    /// Why a history without anomalies shows too little: nothing has looked at the system since it was interrupted, or
    /// it has fallen silent.
    ///
    /// - Parameter silenceEnd: Until when the clients could have got answers.
    /// - Parameter faultStart: The start of the latest fault, if any is active.
    func gap(silenceEnd: Instant?, faultStart: Instant?) -> String? {
        if let (text, time) = interruption {
            let reads = [kinds["read"], kinds["get"]].compactMap { $0 }
            let witnesses = reads.isEmpty ? Array(kinds.values) : reads
            if !witnesses.contains(where: { $0.lastSuccess ?? .zero >= time }) {
                return "no \(reads.isEmpty ? "operation" : "read") succeeded after \(text)"
            }
        }
        guard !isExcused(byFaultAt: faultStart), let silenceEnd, let start = entries.first?.context.time,
            !open.isEmpty || entries.last?.context.time ?? .zero > lastCompletion
        else { return nil }
        // As for any history, ten successes must be missing; so must a tenth of the time, and more than ever before.
        let (silence, activity) = (silenceEnd - lastCompletion, lastCompletion - start)
        let expected = activity.nanoseconds / max(Int64(totals.succeeded), 1) * 10
        guard silence.nanoseconds > max(expected, activity.nanoseconds / 10, longestPause.nanoseconds) else {
            return nil
        }
        return "no operation succeeded after \(lastCompletion), although the clients waited until \(silenceEnd)"
    }

    func check(_ property: Property) -> CheckResult {
        guard !isEmpty else { return .unknown("no program printed an operation") }
        let history: History
        let report: History.Report
        do {
            history = try History(parsing: source)
            guard let model = model ?? history.inferredModel else {
                return .unknown("the operations fit no model; name one with \"model\" in the workload")
            }
            let strongest = model == .listAppend || model == .rwRegister ? "strict-serializable" : "linearizable"
            let options = History.Options(
                consistencyModels: property == ProcessProperties.history ? consistency : [strongest])
            report = try history.check(model, options: options)
        } catch {
            let line = entries.indices.contains(error.line - 1) ? " (\(entries[error.line - 1].text))" : ""
            return .unknown("the history cannot be checked: \(error.message)\(line)")
        }
        guard let anomaly = report.anomalies.first else { return report.unknownReason.map { .unknown($0) } ?? .holds }
        return .broken(violation(of: property, anomaly, in: history))
    }
}
