public import MeshCore
import MeshDHT

extension DistributedHashTable {
    /// The reason why a request failed; its description says what happened and what to do.
    public enum Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// The key, value or an option is not valid, for this reason.
        case invalid(String)
        /// Fewer than a majority of the nodes near the key answered in time; these did not.
        case timedOut(silent: [NodeID])
        /// The write was sent, but no majority confirmed it. It may still take effect.
        case unconfirmed(silent: [NodeID])
        /// The key has a value, but none of its replicas answered.
        case unavailable(silent: [NodeID])
        /// A compare-and-swap found this sequence number instead; 0 if the key has no value.
        case mismatch(sequence: UInt64)
        /// Other writers kept a compare-and-swap from starting until its timeout.
        case contended
        /// Replicas hold as much for this node as its quota allows. If `isPartial`, others may have taken the value.
        case quotaExceeded(isPartial: Bool)
        /// OpenSSL could not sign or verify.
        case cryptography
        /// This node could not run the request.
        case node(MeshError)

        init(_ failure: DHT.Failure) {
            switch failure {
            case .invalid(let reason): self = .invalid(reason.description)
            case .timedOut(let silent): self = .timedOut(silent: silent)
            case .unconfirmed(let silent): self = .unconfirmed(silent: silent)
            case .unavailable(let silent): self = .unavailable(silent: silent)
            case .mismatch(let sequence): self = .mismatch(sequence: sequence)
            case .contended: self = .contended
            case .quotaExceeded(let isPartial): self = .quotaExceeded(isPartial: isPartial)
            case .cryptography: self = .cryptography
            }
        }

        /// Whether the request certainly had no effect.
        public var isDefinite: Bool {
            switch self {
            case .unconfirmed, .quotaExceeded(isPartial: true): false
            case .node(let error): error.isDefinite
            case .invalid, .timedOut, .unavailable, .mismatch, .contended, .quotaExceeded, .cryptography: true
            }
        }

        /// The nodes that did not answer.
        package var silentNodes: [NodeID] {
            switch self {
            case .timedOut(let silent), .unconfirmed(let silent), .unavailable(let silent): silent
            default: []
            }
        }

        public var description: String {
            let names = silentNodes.map(\.description).joined(separator: ", ")
            let silent = names.isEmpty ? "" : " (no answer from \(names))"
            return switch self {
            case .invalid(let reason): reason
            case .timedOut: "timed out before a majority of the key's nodes answered\(silent); nothing happened"
            case .unconfirmed: "no majority of the key's nodes confirmed the write\(silent); it may still take effect"
            case .unavailable: "timed out: the key has a value, but no node with a copy answered\(silent)"
            case .mismatch(sequence: 0): "the key has no value; nothing was written"
            case .mismatch(let sequence): "the key has a value with sequence number \(sequence); nothing was written"
            case .contended: "timed out behind other writers of the key; nothing was written, try again"
            case .quotaExceeded(let isPartial):
                "this node has used its quota on the key's nodes; delete some of its values. "
                    + (isPartial ? "Some nodes may have the value, so it may still take effect" : "Nothing was written")
            case .cryptography: "OpenSSL could not sign or verify; nothing happened"
            case .node(let error): error.description
            }
        }
    }
}
