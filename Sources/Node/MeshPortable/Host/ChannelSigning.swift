package import MeshCore

/// The part of the channel host that turns a machine's requests to sign and verify into operations of Ed25519.
///
/// The platform performs the operations at once or later, in any order, and passes each result to ``finish(_:with:)``.
package struct ChannelSigning: Sendable {
    package enum Operation: Sendable {
        /// Signs exactly this message with the node's key.
        case sign(Channel.BatchHash, message: [UInt8])
        /// Verifies one of the claims that the machine has asked about under a ticket.
        case verify(Channel.SignatureClaim, ticket: UInt64, index: Int, SignatureCheck)
    }

    /// What a request needs: either no operation, so that its answer is known, or some.
    package struct Work {
        package var answer: Channel.Command?
        package var operations: [Operation] = []
    }

    private struct Verification: Sendable {
        let claims: [Channel.SignatureClaim]
        var results: [Bool?] = []
        var missingCount: Int = 0

        func verdict(ticket: UInt64) -> Channel.Command { .judged(ticket: ticket, results.map { $0 == true }) }
    }

    private static var cacheLimit: Int { 65_536 }

    private let name: Bytes
    private let key: [UInt8]?
    private var verifications: SortedMap<UInt64, Verification> = SortedMap()
    /// The signatures that were found valid, because a node that is catching up may receive a batch several times.
    private var verified: [Channel.SignatureClaim] = []
    private var verifiedIndices: IndexTable = IndexTable()

    /// - Parameter key: The node's public key; `nil` for in-process nodes, which trust each other.
    package init(channel name: Bytes, key: [UInt8]?) { (self.name, self.key) = (name, key) }

    package func sign(_ hash: Channel.BatchHash) -> Work {
        guard key != nil else { return Work(answer: .signed(hash, Bytes())) }
        return Work(operations: [.sign(hash, message: ChannelSignature.message(of: hash, in: name))])
    }

    package mutating func verify(_ claims: [Channel.SignatureClaim], ticket: UInt64) -> Work {
        var (verification, work) = (Verification(claims: claims), Work())
        for (index, claim) in claims.enumerated() {
            let isKnown = key == nil || isCached(claim)
            let check = isKnown ? nil : ChannelSignature.check(of: claim, in: name)
            verification.results.append(check == nil ? isKnown : nil)
            if let check { work.operations.append(.verify(claim, ticket: ticket, index: index, check)) }
        }
        verification.missingCount = work.operations.count
        guard verification.missingCount > 0 else { return Work(answer: verification.verdict(ticket: ticket)) }
        verifications[ticket] = verification
        return work
    }

    /// Returns the answer for the machine, once the last operation of its request has finished.
    ///
    /// - Parameter result: The signature, or any bytes if a verification has succeeded; otherwise `nil`.
    package mutating func finish(_ operation: Operation, with result: [UInt8]?) -> Channel.Command? {
        switch operation {
        case .sign(let hash, _):
            guard let key, let result else { return nil }
            return .signed(hash, ChannelSignature.encoded(result, key: key))
        case .verify(let claim, let ticket, let index, _):
            guard var verification = verifications.removeValue(forKey: ticket) else { return nil }
            // An earlier machine of the channel may have used the same ticket.
            if index < verification.claims.count, verification.claims[index] == claim,
                verification.results[index] == nil
            {
                verification.results[index] = result != nil
                verification.missingCount -= 1
                if result != nil { cache(claim) }
            }
            guard verification.missingCount > 0 else { return verification.verdict(ticket: ticket) }
            verifications[ticket] = verification
            return nil
        }
    }

    /// Empties the cache if it is full, or if the machine has no batch that waits for others.
    package mutating func trimCache(waitingCount: Int) {
        if waitingCount == 0 || verified.count > Self.cacheLimit { (verified, verifiedIndices) = ([], IndexTable()) }
    }

    private func isCached(_ claim: Channel.SignatureClaim) -> Bool {
        verifiedIndices.index(of: Self.bits(of: claim)) { verified[$0] == claim } != nil
    }

    private mutating func cache(_ claim: Channel.SignatureClaim) {
        verifiedIndices.insert(verified.count, hash: Self.bits(of: claim))
        verified.append(claim)
    }

    /// The low bytes of the signature's S, which depend on a hash of the message.
    private static func bits(of claim: Channel.SignatureClaim) -> UInt64 {
        claim.signature.slice.dropFirst(PublicKey.byteCount + 32).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
