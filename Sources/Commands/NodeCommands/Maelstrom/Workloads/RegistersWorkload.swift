import ExternalPrograms
import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// Linearizable registers: writes go through the replicated log, and a quorum confirms reads.
struct RegistersWorkload: MaelstromWorkload {
    private struct Pending {
        var request: MaelstromRequest
        var deadline: Instant
    }

    private let requestTimeout: Interval
    private var nextNumber: UInt64
    private var pending: [UInt64: Pending] = [:]
    /// The request numbers in deadline order; answered requests are skipped.
    private var queue = Ring<(number: UInt64, deadline: Instant)>()

    init(_ node: NodeID, _ options: MaelstromOptions) {
        requestTimeout = options.requestTimeout
        // The high bits of a request number are the node's id, which makes numbers unique across nodes.
        nextNumber = node.rawValue << 40
    }

    func configure(_ configuration: inout MeshNode.Configuration, _ options: MaelstromOptions) {
        configuration.raft = options.raft
    }

    mutating func handle(_ request: MaelstromRequest, _ outbox: inout MaelstromOutbox) {
        guard ["read", "write", "cas"].contains(request.kind) else { return outbox.rejectUnsupported(request) }
        guard let key = field("key", request) else { return outbox.reject(request, .malformedRequest, "no \"key\"") }
        nextNumber += 1
        switch request.kind {
        case "read": outbox.command(.read(key: key, id: nextNumber))
        case "write":
            guard let value = field("value", request) else {
                return outbox.reject(request, .malformedRequest, "no \"value\"")
            }
            outbox.command(.submit(.init(id: nextNumber, .put(key: key, value: value))))
        case _:
            guard let from = field("from", request), let to = field("to", request) else {
                return outbox.reject(request, .malformedRequest, "\"from\" and \"to\" belong to \"cas\"")
            }
            outbox.command(.submit(.init(id: nextNumber, .compareAndSwap(key: key, expected: from, value: to))))
        }
        let deadline = outbox.now.elapsed + requestTimeout
        pending[nextNumber] = Pending(request: request, deadline: deadline)
        queue.append((nextNumber, deadline))
    }

    private func field(_ name: String, _ request: MaelstromRequest) -> Bytes? {
        request.body[name].map { Bytes(Array(CanonicalJSON.text($0))) }
    }

    mutating func handle(_ output: MeshNode.Output, _ outbox: inout MaelstromOutbox) {
        switch output {
        case .applied(_, let number, let result, _):
            if let request = finish(number) { answer(request, result, &outbox) }
        case .read(let number, _, let value, _):
            guard let request = finish(number) else { return }
            if let value {
                outbox.answer(request, ["value": CanonicalJSON.value(value.storage)])
            } else {
                outbox.reject(request, .keyDoesNotExist, "there is no such key")
            }
        case .readRefused(let number, let reason), .raft(.rejected(let number, let reason)):
            if let request = finish(number) { outbox.reject(request, .temporarilyUnavailable, "\(reason)") }
        case _: break
        }
    }

    private func answer(_ request: MaelstromRequest, _ result: KeyValueStore.Result, _ outbox: inout MaelstromOutbox) {
        switch result {
        case .done: outbox.answer(request)
        case .mismatch(nil): outbox.reject(request, .keyDoesNotExist, "there is no such key")
        case .mismatch(let value?):
            let text = String(decoding: value.storage, as: UTF8.self)
            outbox.reject(request, .preconditionFailed, "the key holds \(text)")
        case .value, .session, .refused: invariant(false, "a write either succeeds or reports a mismatch")
        }
    }

    private mutating func finish(_ number: UInt64) -> MaelstromRequest? {
        pending.removeValue(forKey: number)?.request
    }

    var nextDeadline: Instant? { queue.first?.deadline }

    mutating func expire(_ outbox: inout MaelstromOutbox) {
        while let first = queue.first, first.deadline <= outbox.now.elapsed {
            _ = queue.popFirst()
            if let request = finish(first.number) {
                outbox.reject(request, .timeout, "no answer; the operation may still take effect")
            }
        }
    }
}
