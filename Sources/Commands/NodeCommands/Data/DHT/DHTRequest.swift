import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// The HTTP request for which the arguments of `mesh dht` ask.
struct DHTRequest {
    enum Action: String, CaseIterable {
        case put, get, delete, watch, query

        /// The options that apply to the action.
        var options: [String] {
            switch self {
            case .put:
                [
                    "--file", "--ttl", "--life", "--replicas", "--if-sequence", "--immutable", "--owned", "--timeout",
                    "--json",
                ]
            case .get: ["--stale", "--immutable", "--owned", "--owner", "--timeout", "--json", "--raw"]
            case .delete: ["--if-sequence", "--owned", "--timeout", "--json"]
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
        timeout = try arguments.value("--timeout").map { try Self.duration($0, of: "--timeout") }
        file = arguments.value("--file")
        isImmutable = arguments.has("--immutable")

        var parameters = try Self.parameters(arguments)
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
        if let timeout { parameters.append("timeout=\(timeout.nanoseconds / 1_000_000)") }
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

    private static func parameters(_ arguments: Arguments) throws -> [String] {
        var parameters = ["immutable", "owned", "stale"].filter { arguments.has("--" + $0) }
        if let owner = arguments.value("--owner") { parameters.append("owner=" + ControlClient.encoded(Bytes(owner))) }
        for option in ["--ttl", "--life"] {
            guard let text = arguments.value(option) else { continue }
            parameters.append("life=\(try duration(text, of: option).nanoseconds / 1_000_000)")
        }
        if let text = arguments.value("--replicas") {
            parameters.append("replicas=\(try OptionValueParser.count(text, of: "--replicas"))")
        }
        if let text = arguments.value("--if-sequence") {
            guard let sequence = UInt64(text) else { throw UsageError("--if-sequence needs a number from 0 up") }
            parameters.append("sequence=\(sequence)")
        }
        return parameters
    }

    private static func duration(_ text: String, of option: String) throws -> Interval {
        let interval = try OptionValueParser.interval(text)
        guard interval >= .milliseconds(1) else { throw UsageError("\(option) must be at least 1ms") }
        guard option != "--timeout" || interval <= .seconds(600) else {
            throw UsageError("--timeout must be at most 600s")
        }
        return interval
    }

    /// Reads the value from its operand, its file or standard input.
    func readBody() throws -> [UInt8] {
        guard action == .put || value != nil || file != nil else { return [] }
        let body = try file.map { try Files.bytes($0) } ?? StoredValue.value(value)
        guard body.count <= DistributedHashTable.valueByteLimit else {
            throw UsageError("the value has \(body.count) bytes, and the DHT stores at most 256 KiB; split it")
        }
        return body
    }
}
