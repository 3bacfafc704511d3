#if MUTANTS
package import MeshCore

/// The mutants of signed and sealed messages.
extension Mutant {
    package static var secureMessagingMutants: [Mutant] {
        [.failedSealSendsPlaintext, .messageSignatureUnchecked, .messageReplayAccepted, .messageRecipientUnchecked]
    }

    /// A message that cannot be encrypted is sent as it is (PeerPigeon).
    package static var failedSealSendsPlaintext: Mutant { Mutant(177) }
    /// A message with an invalid signature is delivered.
    package static var messageSignatureUnchecked: Mutant { Mutant(178) }
    /// A message is delivered as often as it arrives.
    package static var messageReplayAccepted: Mutant { Mutant(179) }
    /// A node delivers a signed message that was addressed to another.
    package static var messageRecipientUnchecked: Mutant { Mutant(180) }
}
#endif
