import MeshCore
package import MeshVault

/// Why a request to the vault failed.
public struct VaultError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The kinds of failures.
    public enum Reason: String, Hashable, Sendable {
        /// There is no such object, or its value was deleted or has expired.
        case notFound = "not-found"
        /// This node's key lacks the necessary grant.
        case accessDenied = "access-denied"
        /// The object is frozen, in another space, or otherwise in a state that forbids the change.
        case conflict
        /// A name, a grant or a backup is not valid.
        case invalidArgument = "invalid-argument"
        /// The value is over 8 MiB.
        case tooLarge = "too-large"
        /// Too few replicas answered, or this node cannot serve requests.
        case unavailable
        /// A majority answered, but one of them may have lost a revocation or a value with its disk.
        case unconfirmed
        /// Data is not authentic, or cannot be decrypted.
        case corrupt
        /// OpenSSL failed.
        case cryptographyFailed = "cryptography-failed"
        /// A disk is nearly full.
        case noSpace = "no-space"
    }

    public let reason: Reason
    /// Whether the request certainly had no effect.
    ///
    /// Otherwise it may have one, also later.
    public let isDefinite: Bool
    /// A sentence for users, which contains neither the name nor the value.
    public let description: String
    /// The nodes whose answers were missing, if that is why the request failed.
    package private(set) var silentNodes: [NodeID] = []
    /// Whether an object was to be created that has or had a value.
    private(set) var isTaken: Bool = false
    /// Whether too few replicas answered.
    private var lacksReplicas: Bool = false

    package init(_ reason: Reason, _ description: String, isDefinite: Bool = true) {
        (self.reason, self.description, self.isDefinite) = (reason, description, isDefinite)
    }

    /// This error as that of a listing, which asks all members instead of the replicas of one object.
    var ofListing: VaultError {
        guard lacksReplicas else { return self }
        let names: String = silentNodes.map { "\($0)" }.joined(separator: ", ")
        var error = VaultError(
            reason,
            "too many members are down to find every object" + (names.isEmpty ? "" : "; no answer from \(names)"))
        error.silentNodes = silentNodes
        return error
    }

    package init(_ error: MeshError) {
        let reason: Reason =
            switch error {
            case .accessDenied: .accessDenied
            case .tooLarge: .tooLarge
            case .noSpace: .noSpace
            case _: .unavailable
            }
        self.init(reason, "\(error)", isDefinite: error.isDefinite)
    }

    package init(_ failure: Vault.Failure, _ outcome: Vault.Outcome) {
        let reason: Reason =
            switch failure.reason {
            case .notFound: .notFound
            case .notReader, .notWriter, .notOwner: .accessDenied
            case .frozen, .wrongSpace, .exists, .tooManyGrants, .versionsExhausted: .conflict
            case .invalidName, .needlessGrant, .invalidMetadata, .frozenExpires: .invalidArgument
            case .tooLarge: .tooLarge
            case .unavailable, .olderMember: .unavailable
            case .unconfirmed: .unconfirmed
            case .corrupt, .equivocation: .corrupt
            case .cryptographyFailed: .cryptographyFailed
            }
        var text = failure.description
        let missing = outcome.missing.map { "\($0)" }.joined(separator: ", ")
        if !missing.isEmpty, reason == .unavailable || reason == .unconfirmed {
            text += "; no answer from \(missing)"
        } else if !outcome.isConfirmed, reason == .notFound || reason == .accessDenied {
            text += " (unless a replica has lost its disk, which only \(missing) could rule out)"
        }
        if failure.isIndefinite { text += "; the change may still take effect" }
        self.init(reason, text, isDefinite: !failure.isIndefinite)
        if reason == .unavailable || reason == .unconfirmed { silentNodes = Array(outcome.missing) }
        (lacksReplicas, isTaken) = (failure.reason == .unavailable, failure.reason == .exists)
    }
}
