import MeshCore

extension MeshNode.Output {
    /// The description with the size of each value instead of its content, because more people read logs than data.
    var redactedDescription: String {
        func size(_ value: Bytes?) -> String { value.map { "\($0.count) bytes" } ?? "absent" }
        switch self {
        case .applied(let index, let request, let result, let isRepeat):
            let outcome =
                switch result {
                case .value(let value): size(value)
                case .mismatch(let value): "mismatch, \(size(value))"
                case .done, .session, .refused: result.description
                }
            return "applied request \(request) at \(index)\(isRepeat ? " again" : ""): \(outcome)"
        case .read(let id, let key, let value, let index): return "read #\(id) at \(index): \(key), \(size(value))"
        case .raft(.apply(let entries)): return "apply \(entries.first?.index ?? .zero) +\(entries.count)"
        case .gossip(.changed(let key, let value, let version)): return "changed \(key) \(version), \(size(value))"
        // Messages are described by their size.
        case .raft, .swim, .heartbeat, .gossip, .readRefused, .broadcast, .hyparview, .plumtree: return description
        }
    }
}
