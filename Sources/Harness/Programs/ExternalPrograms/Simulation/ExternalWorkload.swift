import HistoryCheckers
package import MeshCore
import Scenarios

/// A workload that a program serves: `kv`, one of Maelstrom's, or a mix of the program's own operations.
package struct ExternalWorkload: Equatable, Sendable {
    struct Operation: Equatable, Sendable {
        var name: Bytes
        var weight: Int
    }

    package var name: Bytes
    /// The program's own operations; empty for a built-in workload.
    var operations: [Operation] = []
    /// The model that the own operations are checked against.
    var model: History.Model?
    /// The consistency model; `nil` for the default.
    package var consistency: String?

    package var isKeyValue: Bool { name == "kv" }
    var isOwn: Bool { !operations.isEmpty }
    /// Whether `program-workload` has anything to check.
    var isChecked: Bool { isOwn ? model != nil : !isKeyValue }

    /// The names of Maelstrom's workloads, except `lin-kv`, which is `kv`.
    static var maelstromNames: [Bytes] { ExternalSubject.operations.map { Bytes(stringLiteral: $0) } }

    /// The default `mix` for a program that declares no workload for it; no scenario can spell this name.
    static let undeclared: Bytes = "(no workload)"

    /// Chooses one of the own operations by weight.
    func operation(from bits: UInt64) -> Bytes {
        var point = Int(Random.number(below: UInt64(operations.reduce(0) { $0 + $1.weight }), from: bits))
        for operation in operations.dropLast() {
            if point < operation.weight { return operation.name }
            point -= operation.weight
        }
        return operations[operations.count - 1].name
    }

    /// Explains why the consistency model does not apply to the workload; `nil` if it does.
    package var consistencyError: String? {
        guard let consistency else { return nil }
        guard let model = isOwn ? model : name.hasPrefix("txn-") ? History.Model(name: "\(name)") : nil else {
            return "a consistency model applies to transactions, and to own operations with a \"model\", not to \(name)"
        }
        return model.validate(consistencyModels: [consistency])
    }

    /// Validates the `model` and the `consistency` of a scenario's workload, as far as the program is not needed.
    static func modelError(_ workload: Scenario.Workload) -> String? {
        let consistency = workload.consistency.map { ["\($0)"] } ?? []
        guard let name = workload.model else {
            for share in workload.customMix where share.operation.hasPrefix("txn-") {
                if let text = History.Model(name: "\(share.operation)")?.validate(consistencyModels: consistency) {
                    return text
                }
            }
            let isKnown = History.Model.allCases.contains { $0.validate(consistencyModels: consistency) == nil }
            return isKnown ? nil : History.transactionModelError(consistency)
        }
        guard let model = History.Model(programModel: "\(name)") else { return History.Model.unknown("\(name)") }
        guard !workload.customMix.isEmpty else {
            return "a \"model\" needs a \"mix\" of its operations: \(model.operations.joined(separator: ", "))"
        }
        return model.validate(consistencyModels: consistency)
    }
}

// MARK: - Parsing

extension ExternalWorkload {
    /// Parses a member of the declaration's `workloads`.
    init(_ name: String, _ options: JSON) throws(ContractViolation) {
        func error(_ text: String) -> ContractViolation {
            ExternalDeclaration.error("the workload \(name), but \(text)")
        }
        try ExternalDeclaration.requireWord(name)
        self.name = name == "lin-kv" ? "kv" : Bytes(name)
        guard case .object(let members) = options else { throw error("not as an object") }
        for (option, value) in members {
            switch option {
            case "operations": operations = try Self.operations(value)
            case "model":
                model = value.string.flatMap { History.Model(programModel: $0) }
                guard model != nil else { throw error(History.Model.unknown(value.string ?? "\(value)")) }
            case "consistency": consistency = value.string ?? "\(value)"
            case _: throw error("with \"\(option)\"; the members are \"operations\", \"model\" and \"consistency\"")
            }
        }
        if let model, !isOwn { operations = model.operations.map { Operation(name: Bytes($0), weight: 1) } }
        let builtIn = ["kv"] + Self.maelstromNames
        guard isOwn || builtIn.contains(self.name) else {
            let names = builtIn.map { "\($0)" }.joined(separator: ", ")
            throw error("it has neither \"operations\" nor a \"model\", and is none of \(names)")
        }
        if isOwn, isKeyValue { throw error("that name belongs to \"workload kv\"") }
        if let text = consistencyError { throw error(text) }
    }

    /// Parses a list of names, or an object that maps names to weights.
    private static func operations(_ json: JSON) throws(ContractViolation) -> [Operation] {
        guard case .object(let members) = json else {
            return try ExternalDeclaration.names(json, of: "operations").map { Operation(name: $0, weight: 1) }
        }
        var operations: [Operation] = []
        for (name, value) in members {
            try ExternalDeclaration.requireWord(name)
            guard let weight = value.int, (1...1_000_000).contains(weight) else {
                throw ExternalDeclaration.error(
                    "the weight \(value) for \(name); write a whole number from 1 to 1000000")
            }
            operations.append(Operation(name: Bytes(name), weight: weight))
        }
        return operations
    }
}
