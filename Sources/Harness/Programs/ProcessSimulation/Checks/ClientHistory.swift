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

    /// The way of an operation, by the indices of hosts.
    struct Route {
        var client: Int
        /// The node that the line names, or else the one that the client contacted last.
        var node: Int?
        var isNamed: Bool
        /// Whether that node has sent the client any data since.
        var isAnswered: Bool = false
    }

    struct Entry {
        var context: EventContext
        var text: String
        /// For an invocation, the index of its completion.
        var completion: Int?
        /// For an invocation, who made it and whom it reached.
        var route: Route?
    }

    private struct OpenOperation {
        var entry: Int
        var write: Int
        var isDrawn: Bool = false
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
    private(set) var writers: [Int] = []
    private var writeCount: Int = 0
    var faults: FaultPeriods = FaultPeriods()
    private var wasFaulty: Bool = false
    private let nodeNames: [String]
    private let isAudited: Bool
    private(set) var totals: OperationTotals = OperationTotals()
    private(set) var hasLinesOfNodes: Bool = false

    init(_ scenario: Scenario) {
        isAudited = scenario.workloads.contains { $0.generated != nil }
        nodeNames = scenario.nodes(of: nil).map { "\($0)" }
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
        if faults.isActive != wasFaulty {
            wasFaulty.toggle()
            append(["process": "nemesis", "type": "info", "f": wasFaulty ? "start" : "stop"], "", context)
        }
        let key = Bytes(Array("\(origin.host) \(origin.command) ".utf8) + (json["process"]?.encoded(.minimal) ?? []))
        let process = processes[key] ?? processes.count
        processes[key] = process
        writers.insertInOrder(origin.host)
        totals.count(Bytes(type), ofHost: origin.host)
        if context.node != NodeID(0) { hasLinesOfNodes = true }
        var own = members.filter { $0.0 != "process" && $0.0 != "time" && $0.0 != "index" }
        if type != "invoke", json["node"] == nil, let node = open[process].flatMap({ entries[$0.entry].route?.node }) {
            own.append(("node", .text(nodeNames[node])))
        }
        let value = json["value"].map { " " + String(decoding: $0.encoded(.minimal).prefix(200), as: UTF8.self) } ?? ""
        let text = "\(origin.name) \(type) \(function)\(value)"
        append(
            .object([("process", .int(process)), ("time", .int(Int(context.time.nanoseconds)))] + own), text, context)
        guard type == "invoke" else { return complete(process, type, value) }
        open[process] = OpenOperation(entry: entries.count - 1, write: writeCount)
        undrawn.append((origin.host, process))
        let named: Int? = json["node"]?.string.flatMap(nodeNames.firstIndex)
        let node: Int? = named ?? (origin.host < nodeNames.count ? origin.host : nil)
        entries[entries.count - 1].route = Route(client: origin.host, node: node, isNamed: node != nil)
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

    /// Notes that a host has sent another one data or a request to connect.
    mutating func noteContact(from sender: Int, to receiver: Int) {
        for operation in open.values {
            guard var route = entries[operation.entry].route else { continue }
            if route.client == receiver, route.node == sender { route.isAnswered = true }
            if route.client == sender, receiver < nodeNames.count, !route.isNamed, route.node != receiver {
                (route.node, route.isAnswered) = (receiver, false)
            }
            entries[operation.entry].route = route
        }
    }

    /// The routes of the operations that have not ended.
    var openRoutes: [Route] { open.values.compactMap { entries[$0.entry].route } }

    private mutating func append(_ json: JSON, _ text: String, _ context: EventContext) {
        source += json.encoded(.minimal) + [10]
        entries.append(Entry(context: context, text: text))
    }

    private mutating func complete(_ process: Int, _ type: String, _ value: String) -> Line {
        guard let operation = open[process] else { return .event }
        open[process] = nil
        undrawn.removeAll { $0.process == process }
        entries[operation.entry].completion = entries.count - 1
        guard operation.write != writeCount else { return .buffered }
        guard type != "info" else { return .event }
        totals.unanswered -= 1
        if type == "ok" { totals.succeeded += 1 } else { totals.failed += 1 }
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
            var options = History.Options(
                consistencyModels: property == ProcessProperties.history ? consistency : [strongest])
            // An audit repeats a read elsewhere if the leader changes, and reports one that it gives up.
            options.requiresFinalReads = !isAudited
            options.calmSince = faults.calmSince?.nanoseconds ?? .max
            report = try history.check(model, options: options)
        } catch {
            let line = entries.indices.contains(error.line - 1) ? " (\(entries[error.line - 1].text))" : ""
            return .unknown("the history cannot be checked: \(error.message)\(line)")
        }
        guard let anomaly = report.anomalies.first else { return report.unknownReason.map { .unknown($0) } ?? .holds }
        return .broken(violation(of: property, anomaly, in: history))
    }
}
