import Foundation
import MeshControl
import MeshCore
import MeshDHT
import MeshRuntime
import MeshServices
import SimulationCommands

/// The HTTP request for which the arguments of `mesh dht` ask.
struct DHTRequest {
    enum Action: String, CaseIterable {
        case put, get, delete, watch, query

        /// The options that apply to the action.
        var options: [String] {
            switch self {
            case .put: DHT.Call.put.options + ["--file", "--life", "--immutable", "--json"]
            case .get: DHT.Call.get.options + ["--json", "--raw"]
            case .delete: DHT.Call.delete.options + ["--json"]
            case .watch: ["--immutable", "--owned", "--owner", "--json"]
            case .query: ["--file", "--timeout", "--json"]
            }
        }
    }

    let action: Action
    let folder: String
    let timeout: Interval?
    private(set) var path: String = "/dht"
    /// The operand with the value, if there is one.
    private var value: String?
    private let file: String?
    private let isImmutable: Bool

    var method: String {
        switch action {
        case .put: isImmutable ? "POST" : "PUT"
        case .get, .watch: "GET"
        case .delete: "DELETE"
        case .query: "POST"
        }
    }

    init(_ arguments: Arguments) throws {
        guard let word = arguments.operands.first else {
            throw UsageError("\"mesh dht\" needs an action", hint: "write \"mesh dht put a greeting hello\"")
        }
        action = try Suggestion.choice(word, "action", among: Action.allCases) { $0.rawValue }
        try Self.checkOptions(arguments, of: action)
        var operands = arguments.operands.dropFirst()
        let first = operands.popFirst()
        folder = first ?? ""
        timeout = try arguments.duration(.timeout).map { .milliseconds($0) }
        file = arguments.value("--file")
        isImmutable = arguments.has("--immutable")

        var parameters = try arguments.query(of: Self.parameters)
        var isComplete = first != nil
        if action == .query {
            parameters.append("query=" + ControlClient.encoded(Bytes(operands.popFirst() ?? "stats")))
        } else if action != .put || !isImmutable {
            let key = operands.popFirst()
            guard key != "" else { throw UsageError("the key is empty") }
            isComplete = key != nil
            path = ControlClient.path("dht", Bytes(key ?? ""))
        }
        if action == .put || action == .query, file == nil { value = operands.popFirst() }
        guard isComplete, operands.isEmpty else { throw usageError }
        if action == .watch { parameters.append("follow") }
        if action == .get, arguments.has("--json") { parameters.append("json") }
        if !parameters.isEmpty { path += "?" + parameters.joined(separator: "&") }
    }

    private var usageError: UsageError {
        let (needs, example): (String, String)
        switch action {
        case .put where isImmutable: (needs, example) = ("a folder and one value, but no key", "--immutable hello")
        case .put: (needs, example) = ("a folder, a key and one value", "greeting hello")
        case .get, .delete, .watch: (needs, example) = ("a folder and a key", "greeting")
        case .query: (needs, example) = ("a folder, and at most a topic and a value", "stats")
        }
        return UsageError("\"mesh dht \(action)\" needs \(needs)", hint: "write \"mesh dht \(action) a \(example)\"")
    }

    private static func checkOptions(_ arguments: Arguments, of action: Action) throws {
        for option in DHTSubcommand.definition.options.map(\.name) where arguments.has(option) {
            guard !action.options.contains(option) else { continue }
            let hint: String? =
                switch option {
                case "--owner": "a node writes only its own keys; use --owned"
                case "--immutable" where action == .delete: "an immutable value cannot be deleted; it can only expire"
                case _: nil
                }
            throw UsageError("\"mesh dht \(action)\" has no option \(option)", hint: hint)
        }
        for group in [["--immutable", "--owned", "--owner"], ["--immutable", "--if-sequence"], ["--ttl", "--life"]] {
            let given = group.filter(arguments.has)
            guard given.count <= 1 else { throw UsageError("\(given[0]) and \(given[1]) cannot be combined") }
        }
    }

    private static var parameters: [OperationParameter] {
        DHT.Call.get.parameters + [.timeToLive, .replicas, .sequence]
            + [OperationParameter("life", OperationParameter.timeToLive.kind)]
    }

    /// Reads the value from its operand, its file or standard input.
    func readBody() throws -> [UInt8] {
        guard action == .put || value != nil || file != nil else { return [] }
        let limit: Int = DistributedHashTable.valueByteLimit
        return try file.map { try Files.bytes($0, limit: limit) } ?? StoredValue.value(value, limit: limit)
    }
}
