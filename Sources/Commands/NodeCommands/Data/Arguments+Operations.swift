import MeshControl
import MeshCore
import MeshRuntime
import MeshServices
import SimulationCommands

extension ServiceOperation {
    /// The options of its command.
    var options: [String] { parameters.map { "--\($0.option)" } }
}

extension Arguments {
    /// Returns the parts of a query that the given options stand for.
    func query(of parameters: [OperationParameter]) throws -> [String] {
        try parameters.filter { has("--\($0.option)") }.map { parameter in
            try text(of: parameter).map { "\(parameter.query)=\(ControlClient.encoded(Bytes($0)))" }
                ?? "\(parameter.query)"
        }
    }

    /// Returns the milliseconds of a duration.
    func duration(_ parameter: OperationParameter) throws -> Int64? {
        guard let text = value("--\(parameter.option)") else { return nil }
        let limit: Int64 = parameter.range.upperBound
        if text == "none", limit == OperationParameter.forever { return limit }
        let milliseconds: Int64 = try OptionValueParser.interval(text).nanoseconds / 1_000_000
        guard milliseconds >= 1 else { throw UsageError("--\(parameter.option) must be at least 1ms") }
        guard milliseconds <= limit else { throw UsageError("--\(parameter.option) must be at most \(limit / 1_000)s") }
        return milliseconds
    }

    /// Returns `nil` for a flag.
    private func text(of parameter: OperationParameter) throws -> String? {
        let option: String = "--\(parameter.option)"
        let text: String = value(option) ?? ""
        switch parameter.kind {
        case .flag: return nil
        case .word: return text
        case .key: return "\(try ChannelResolver.key(text))"
        case .duration: return try duration(parameter).map { "\($0)" }
        case .number(let range):
            guard let number = Int64(text), range.contains(number) else {
                let end: String = range.upperBound == .max ? "up" : "to \(range.upperBound)"
                throw UsageError("\(option) needs a number from \(range.lowerBound) \(end)")
            }
            return "\(number)"
        case .pairs:
            let pairs: [(String, JSON)] = try (all(option) == ["none"] ? [] : all(option)).map { text in
                guard let end = text.firstIndex(of: "=") else {
                    throw UsageError("\(option) takes KEY=VALUE, not \"\(text)\"")
                }
                return (String(text[..<end]), .text(String(text[end...].dropFirst())))
            }
            guard Set(pairs.map(\.0)).count == pairs.count else { throw UsageError("\(option) names a key twice") }
            return "\(JSON.object(pairs))"
        }
    }
}
