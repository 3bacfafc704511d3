import Synchronization

/// How many signed and sealed messages a node has made and delivered, for its metrics.
final class SecureMessageCounts: Sendable {
    /// The messages that were signed but not sealed.
    let signed: Atomic<UInt64> = Atomic(0)
    let sealed: Atomic<UInt64> = Atomic(0)
    let verified: Atomic<UInt64> = Atomic(0)

    func notePrepared(_ protection: Mesh.Protection) {
        switch protection {
        case .signed: signed.add(1, ordering: .relaxed)
        case .sealed: sealed.add(1, ordering: .relaxed)
        }
    }

    /// The name, description and value of each counter.
    var metrics: [(name: String, help: String, value: UInt64)] {
        [
            ("mesh_messages_signed", "Messages that were signed but not sealed.", signed.load(ordering: .relaxed)),
            ("mesh_messages_sealed", "Messages that were sealed.", sealed.load(ordering: .relaxed)),
            ("mesh_messages_verified", "Signed and sealed messages delivered.", verified.load(ordering: .relaxed)),
        ]
    }
}
