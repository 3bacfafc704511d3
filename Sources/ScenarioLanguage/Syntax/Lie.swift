public import MeshCore

extension Scenario {
    /// What a member of a channel does to the others: `byzantine n3 forks`.
    public enum Lie: UInt8, Equatable, Sendable, CaseIterable {
        /// Signs two batches with one number, and shows half of the members another one than the rest.
        case forks
        /// Shows nobody its state, and half of its batches, although later ones name them.
        case withholds
        /// Sends batches and states with another content under the old signatures.
        case forges
        /// Sends old batches again and again.
        case replays

        /// The name of the fault in the code of the nodes.
        public var fault: Bytes {
            switch self {
            case .forks: "forks"
            case .withholds: "withholds"
            case .forges: "forges"
            case .replays: "replays"
            }
        }
    }
}
