import Foundation
import HistoryCheckers
import MeshCore
import Scenarios

/// Generates the requests of `workload program`, and takes their replies.
extension ExternalNode {
    /// Generates the client request for an operation.
    mutating func call(for operation: ExternalOperation) throws(ContractViolation) -> ClientCall {
        let workload = try workload(of: operation)
        if let text = workload.consistencyError {
            throw ContractViolation(.unknown, "cannot be checked for \(workload.consistency ?? ""): \(text)")
        }
        let body = workload.isOwn ? ownRequest(operation, workload) : maelstromRequest(operation)
        return ClientCall(workload: workload, client: operation.client, id: operation.id, body: body)
    }

    /// Finds the workload that a name in a `mix` denotes or belongs to; what the scenario states takes precedence.
    private func workload(of operation: ExternalOperation) throws(ContractViolation) -> ExternalWorkload {
        let (name, declared) = (operation.name, declaration?.workloads ?? [])
        guard name != ExternalWorkload.undeclared else {
            throw ExternalDeclaration.error("no workload for \"workload program\"; declare one, or write a \"mix\"")
        }
        let model = operation.model.flatMap { History.Model(programModel: "\($0)") }
        let isOfModel = model?.operations.contains("\(name)") == true
        let owners = declared.filter { $0.operations.contains { $0.name == name } }
        var workload: ExternalWorkload
        if let named = declared.first(where: { $0.name == name && !$0.isKeyValue }) {
            workload = named
        } else if let owner = owners.first {
            workload = owner
        } else if ExternalWorkload.maelstromNames.contains(name) {
            workload = ExternalWorkload(name: name)
        } else if isOfModel || !declared.contains(where: \.isOwn) {
            workload = ExternalWorkload(name: "own", operations: [.init(name: "own", weight: 1)])
        } else {
            let names = (declaration?.operations ?? []).map { "\($0)" }.joined(separator: ", ")
            throw ContractViolation(
                .unknown, "declares no operation \(name), which the scenario asks for, but \(names)")
        }
        guard workload.isOwn || model == nil else {
            throw ContractViolation(.unknown, "serves \(name) as Maelstrom's workload, which takes no \"model\"")
        }
        if let model, model != workload.model { (workload.model, workload.consistency) = (model, nil) }
        if let consistency = operation.consistency { workload.consistency = "\(consistency)" }
        return workload
    }

    private func ownRequest(_ operation: ExternalOperation, _ workload: ExternalWorkload) -> Bytes {
        // The choices depend only on the operation, so they stay the same when the shrinker removes others.
        let bits = (name: Random.further(operation.bits, 1), arguments: Random.further(operation.bits, 2))
        let name = "\(operation.name == workload.name ? workload.operation(from: bits.name) : operation.name)"
        var body: JSON = [
            "type": .text(name), "client": .int(operation.client), "random": .number(bits.arguments >> 11),
        ]
        if let model = workload.model, model.operations.contains(name) {
            body += model.arguments(of: name, key: operation.key, number: operation.number, bits: bits.arguments)
        } else {
            body += ["key": .text("\(operation.key)"), "value": .int(operation.number)]
        }
        return Bytes(body.encoded(.minimal))
    }

    private mutating func maelstromRequest(_ operation: ExternalOperation) -> Bytes {
        var generator = TestRandom(seed: random.bits(.programCall, operation.id))
        let name = "\(operation.name)"
        guard var workload = workloads[name] ?? (try? TestWorkloads.make(name)) else { return "{}" }
        let body = workload.next(operation.client, operation.number, &generator)
        workloads[name] = workload
        return Bytes(Array(CanonicalJSON.text(body)))
    }

    /// Outputs the response to a call, and passes it to the workload.
    mutating func answer(_ id: UInt64, _ body: Bytes, _ outbox: inout Effects) {
        outbox.output(.answered(id, body))
        guard let call = calls.removeValue(forKey: id), !call.workload.isOwn else { return }
        workloads["\(call.workload.name)"]?.didComplete(call.operation(at: "\(self.id)", .zero, answeredBy: body))
    }
}

extension Random.Purpose {
    /// The random stream for client requests.
    fileprivate static var programCall: Random.Purpose { Random.Purpose(0x3004) }
}
