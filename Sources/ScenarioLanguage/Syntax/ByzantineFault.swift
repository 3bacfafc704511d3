public import MeshCore

extension Scenario {
    /// A way in which a Byzantine member of a channel misbehaves: `byzantine n3 forks`.
    public enum ByzantineFault: UInt8, Equatable, Sendable, CaseIterable {
        /// Equivocates: signs two batches with the same sequence number, and sends a different one to each half of the
        /// members.
        case forks
        /// Withholds its snapshot and half of its batches, although later batches depend on them.
        case withholds
        /// Sends altered batches and snapshots with their original signatures.
        case forges
        /// Resends old batches repeatedly.
        case replays
        /// Sends backdated edits while it is no writer of a closed channel, and changes its own role.
        case intrudes
        /// Signs as another member, with a key that has the same ID.
        case impersonates

        /// The name of the corresponding fault injection point in the nodes' code.
        public var fault: Bytes {
            switch self {
            case .forks: "forks"
            case .withholds: "withholds"
            case .forges: "forges"
            case .replays: "replays"
            case .intrudes: "intrudes"
            case .impersonates: "impersonates"
            }
        }
    }
}
