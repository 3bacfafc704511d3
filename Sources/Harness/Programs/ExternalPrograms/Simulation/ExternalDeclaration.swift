import MeshCore
import Scenarios
import Synchronization

/// What a stepped program states about itself with the effect `declare`.
struct ExternalDeclaration: Equatable, Sendable {
    /// The workloads that the program serves; `nil` if it does not say.
    var workloads: [ExternalWorkload]?
    /// The names of the published values that must end up equal on all nodes; empty for all values.
    var converging: [Bytes]?
    /// The properties of all nodes' states that the program checks after every change.
    var invariants: [Bytes] = []
    /// The properties of all nodes' states that the program checks at the end.
    var eventualProperties: [Bytes] = []
    /// How long the nodes may take to converge without faults and operations.
    var settlingTime: Interval = .seconds(10)
    /// Whether links must neither reorder nor duplicate messages.
    var needsOrderedLinks: Bool = false
    /// Whether each kind of operation succeeds again after any faults.
    var recovers: Bool = true
    var clientContract: ClientContract = ClientContract()

    /// Whether it has anything for `program-convergence` to check.
    var hasFinalState: Bool { converging != nil || !eventualProperties.isEmpty }
    /// Whether the checker needs to see the states that nodes publish.
    var sharesState: Bool { hasFinalState || !invariants.isEmpty }
    /// The names of all own operations.
    var operations: [Bytes] { (workloads ?? []).flatMap { $0.operations.map(\.name) } }

    /// Returns the declaration of a program, which is started once as one of three nodes to find out.
    static func of(_ command: String) throws(ContractViolation) -> ExternalDeclaration {
        // The lock keeps parallel runs from starting the program at the same time for the same answer.
        try known.withLock { known in
            let result = known[command] ?? Result { () throws(ContractViolation) in try probe(command) }
            known[command] = result
            return result
        }.get()
    }

    private static let known: Mutex<[String: Result<ExternalDeclaration, ContractViolation>]> = Mutex([:])

    private static func probe(_ command: String) throws(ContractViolation) -> ExternalDeclaration {
        guard !MaelstromProcess.isKnown(command) else { return ExternalDeclaration() }
        let response = ExternalIncarnation(command, among: [NodeID(1), NodeID(2), NodeID(3)]).start()
        if let fault = response.fault { throw fault }
        for case .declare(let text) in response.effects { return try ExternalDeclaration(text) }
        return ExternalDeclaration()
    }
}

// MARK: - Parsing

extension ExternalDeclaration {
    /// - Parameter text: A JSON object.
    init(_ text: Bytes) throws(ContractViolation) {
        guard case .object(let members)? = CanonicalForm.parse(text.storage) else { return }
        for (name, value) in members {
            switch name {
            case "workloads": workloads = try Self.workloads(value)
            case "converges":
                guard value.bool != false else { continue }
                converging = value.bool == true ? [] : try Self.names(value, of: name, isWord: false)
                if value.array?.isEmpty == true { converging = nil }
            case "invariants": invariants = try Self.names(value, of: name)
            case "eventually": eventualProperties = try Self.names(value, of: name)
            case "settles":
                guard let milliseconds = value.int, (0...3_600_000).contains(milliseconds) else {
                    throw Self.error("\"settles\" as \(value); it takes whole milliseconds, up to an hour")
                }
                settlingTime = .milliseconds(Int64(milliseconds))
            case "recovers":
                guard let flag = value.bool else { throw Self.error("\"recovers\" as \(value); it takes a Boolean") }
                recovers = flag
            case "links":
                guard value.string == "ordered" else { throw Self.error("\"links\" as \(value); it takes \"ordered\"") }
                needsOrderedLinks = true
            case "longest-value":
                guard let size = value.int, size >= 0 else {
                    throw Self.error("\"longest-value\" as \(value); it takes a number of bytes")
                }
                clientContract.longestValue = size
            case "empty-values":
                guard let flag = value.bool else {
                    throw Self.error("\"empty-values\" as \(value); it takes a Boolean")
                }
                clientContract.allowsEmptyValues = flag
            case "retries":
                guard value.string == "id" || value.string == "sessions" else {
                    throw Self.error("\"retries\" as \(value); it takes \"id\" or \"sessions\"")
                }
                clientContract.retries = value.string == "id" ? .byRequestID : .inSessions
            case _:
                throw Self.error(
                    "\"\(name)\"; the members are \"workloads\", \"converges\", \"invariants\", \"eventually\", "
                        + "\"settles\", \"recovers\", \"links\", \"longest-value\", \"empty-values\" and \"retries\"")
            }
        }
    }

    private static func workloads(_ json: JSON) throws(ContractViolation) -> [ExternalWorkload] {
        var workloads: [ExternalWorkload] = []
        if case .object(let members) = json {
            for (name, options) in members { workloads.append(try ExternalWorkload(name, options)) }
        } else {
            for name in try names(json, of: "workloads") { workloads.append(try ExternalWorkload("\(name)", [:])) }
        }
        return workloads
    }

    /// Parses a list of names.
    ///
    /// - Parameter isWord: Whether a scenario must be able to spell them.
    static func names(_ json: JSON, of member: String, isWord: Bool = true) throws(ContractViolation) -> [Bytes] {
        guard let values = json.array, values.allSatisfy({ $0.string != nil }) else {
            throw error("\"\(member)\" as \(json); it takes a list of names")
        }
        let names = values.compactMap(\.string)
        if isWord { for name in names { try requireWord(name) } }
        return names.map { Bytes($0) }
    }

    static func requireWord(_ name: String) throws(ContractViolation) {
        guard !ExternalMessageKinds.isWord(name) || name.hasSuffix("-") || name.count > 64 else { return }
        throw error("the name \"\(ContractViolation.short(name))\"; write up to 64 letters, digits, \"_\" and \"-\"")
    }

    static func error(_ text: String) -> ContractViolation { ContractViolation(.unknown, "declares \(text)") }
}
