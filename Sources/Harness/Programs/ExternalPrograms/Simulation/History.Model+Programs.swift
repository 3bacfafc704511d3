import HistoryCheckers
import MeshCore

/// The models that a program's own operations can be checked against.
extension History.Model {
    /// Finds a model whose operations the clients of a scenario can generate.
    init?(programModel name: String) {
        guard let model = History.Model(name: name), !model.operations.isEmpty else { return nil }
        self = model
    }

    /// The error message for a name that ``init(programModel:)`` rejects.
    static func unknown(_ name: String) -> String {
        let names = allCases.filter { !$0.operations.isEmpty }.map(\.name).joined(separator: ", ")
        return "\"\(name)\" is no model for own operations; choose one of: \(names)"
    }

    /// The operations that clients call; empty for the models that a built-in workload covers, or none.
    var operations: [String] {
        switch self {
        case .casRegister: ["read", "write", "cas"]
        case .mutex: ["acquire", "release"]
        case .counter, .pnCounter, .set, .setFull: ["add", "read"]
        case .totalQueue, .fifoQueue, .unorderedQueue: ["enqueue", "dequeue"]
        case .uniqueIDs: ["generate"]
        case .keyValue, .multiRegister, .bank, .longFork, .echo, .kafka, .listAppend, .rwRegister: []
        }
    }

    /// The operation that every node gets after the end of the run, if the model is eventually consistent.
    var finalOperation: String? {
        [.pnCounter, .set, .setFull].contains(self) ? "read" : self == .totalQueue ? "drain" : nil
    }

    /// Returns the arguments of one of the ``operations``, as members of its request.
    ///
    /// - Parameter number: A number that is unique in the run.
    func arguments(of operation: String, key: Bytes, number: Int, bits: UInt64) -> JSON {
        // Registers have few values, so that a swap often finds the one that it expects.
        let (small, other) = (Int(bits % 5), Int(bits / 5 % 5))
        switch (self, operation) {
        case (.casRegister, "read"): return ["key": .text("\(key)")]
        case (.casRegister, "write"): return ["key": .text("\(key)"), "value": .int(small)]
        case (.casRegister, _): return ["key": .text("\(key)"), "expected": .int(other), "value": .int(small)]
        case (.counter, "add"): return ["value": .int(small + 1)]
        case (.pnCounter, "add"): return ["value": .int(other < 2 ? -small - 1 : small + 1)]
        case (_, "add"), (_, "enqueue"): return ["value": .int(number)]
        case _: return [:]
        }
    }

    /// Converts the value of a request or of its reply to the form that the model's checker takes.
    ///
    /// - Parameter reply: The body of a successful reply; `nil` for the invocation.
    func value(of request: JSON, reply: JSON?) -> History.Datum {
        func datum(_ json: JSON?) -> History.Datum { History.Datum(json ?? .null) }
        let isQuery = ["read", "dequeue", "drain", "generate"].contains(request["type"]?.string ?? "")
        let value = datum(isQuery ? reply?["value"] : request["value"])
        guard self == .casRegister else { return value }
        return [datum(request["key"]), request["expected"].map { [datum($0), value] } ?? value]
    }
}
