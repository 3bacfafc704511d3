import ExternalPrograms
import Foundation
import MeshCore
import SimulationCommands

/// A grow-only set in which each element is a key of the gossip state.
struct SetWorkload: MaelstromWorkload {
    /// The names of the workload's operations and fields.
    struct Names: Sendable {
        var add: String
        var value: String
        var all: String

        static let broadcast = Names(add: "broadcast", value: "message", all: "messages")
        static let growOnlySet = Names(add: "add", value: "element", all: "value")
    }

    private let names: Names
    private var values: [Bytes: Any] = [:]
    /// The requests waiting for a value to be stored.
    private var waiting: [Bytes: [MaelstromRequest]] = [:]

    init(_ names: Names) { self.names = names }

    func configure(_ configuration: inout MeshNode.Configuration, _ options: MaelstromOptions) {
        configuration.gossip = Gossip.Settings()
    }

    mutating func start(_ outbox: inout MaelstromOutbox) { outbox.command(.gossip(.subscribe("*"))) }

    mutating func handle(_ request: MaelstromRequest, _ outbox: inout MaelstromOutbox) {
        switch request.kind {
        case names.add:
            guard let value = request.body[names.value] else {
                return outbox.reject(request, .malformedRequest, "no \"\(names.value)\"")
            }
            let key = Bytes(Array(CanonicalJSON.text(value)))
            if values[key] != nil { return outbox.answer(request) }
            waiting[key, default: []].append(request)
            outbox.command(.gossip(.set(key: key, value: Bytes())))
        case "read": outbox.answer(request, [names.all: Array(values.values)])
        // Nodes choose their gossip peers themselves, and ignore the topology.
        case "topology" where names.add == "broadcast": outbox.answer(request)
        case _: outbox.rejectUnsupported(request)
        }
    }

    mutating func handle(_ output: MeshNode.Output, _ outbox: inout MaelstromOutbox) {
        guard case .gossip(let output) = output else { return }
        switch output {
        case .changed(let key, _, _): values[key] = CanonicalJSON.value(key.storage)
        case .stored(let key, _):
            for request in waiting.removeValue(forKey: key) ?? [] { outbox.answer(request) }
        case .rejected(let key, let reason):
            for request in waiting.removeValue(forKey: key) ?? [] {
                outbox.reject(request, .malformedRequest, "\(reason)")
            }
        case .ignored: break
        }
    }
}
