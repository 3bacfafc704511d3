import MeshCore

/// Turning a channel's requests to sign and verify into operations of Ed25519.
extension ChannelHostMachine {
    /// The most valid signatures that a channel remembers.
    private static var cacheLimit: Int { 1_024 }

    /// An operation that the application is performing.
    enum Request: Sendable {
        case sign(channel: Bytes, Channel.BatchHash)
        /// Verifies one claim of a channel's ``Entry/verifications``.
        case verify(channel: Bytes, verification: UInt64, index: Int)
    }

    /// The claims of one request of a channel's machine.
    struct Verification: Sendable {
        let ticket: UInt64
        let claims: [Channel.SignatureClaim]
        var results: [Bool] = []
        var missingCount: Int = 0
    }

    mutating func requestSignature(of hash: Channel.BatchHash, in name: Bytes, into outbox: inout Effects) {
        let id = add(.sign(channel: name, hash))
        outbox.output(.sign(id: id, message: Bytes(ChannelSignature.message(of: hash, in: name))))
    }

    /// Starts verifying claims, and returns the machine's answer if it needs no operation.
    mutating func verify(_ claims: [Channel.SignatureClaim], ticket: UInt64, in name: Bytes, into outbox: inout Effects)
        -> Channel.Command?
    {
        var verification = Verification(ticket: ticket, claims: claims)
        let first = lastRequestID + 1
        for (index, claim) in claims.enumerated() {
            let isKnown = update(name) { $0.verified[claim.hash] == claim } == true
            verification.results.append(isKnown)
            guard !isKnown, let parts = ChannelSignature.check(of: claim, in: name) else { continue }
            verification.missingCount += 1
            let id = add(.verify(channel: name, verification: first, index: index))
            outbox.output(
                .verify(id: id, key: Bytes(parts.key), signature: Bytes(parts.signature), message: Bytes(parts.message))
            )
        }
        guard verification.missingCount > 0 else { return .judged(ticket: ticket, verification.results) }
        update(name) { $0.verifications[first] = verification }
        return nil
    }

    private mutating func add(_ request: Request) -> UInt64 {
        lastRequestID += 1
        requests[lastRequestID] = request
        return lastRequestID
    }

    mutating func handleAnswer(_ result: Bytes?, to id: UInt64, at now: Instant, into outbox: inout Effects) {
        switch requests.removeValue(forKey: id) {
        case .sign(let name, let hash)?:
            guard let result, result.count == 64 else { return outbox.output(.signingFailed(name)) }
            let signature = ChannelSignature.encoded(result.storage, key: key)
            perform(.command(.signed(hash, signature)), in: name, at: now, into: &outbox)
        case .verify(let name, let first, let index)?:
            let verdict = update(name) { Self.record(result != nil, at: index, of: first, in: &$0) } ?? nil
            if let verdict { perform(.command(verdict), in: name, at: now, into: &outbox) }
        case nil: break
        }
    }

    /// Records the result for one claim, and returns the machine's answer after the last.
    private static func record(_ isValid: Bool, at index: Int, of first: UInt64, in entry: inout Entry)
        -> Channel.Command?
    {
        guard var verification = entry.verifications.removeValue(forKey: first) else { return nil }
        verification.results[index] = isValid
        verification.missingCount -= 1
        if entry.verified.count >= cacheLimit { entry.verified.removeAll() }
        if isValid { entry.verified[verification.claims[index].hash] = verification.claims[index] }
        guard verification.missingCount > 0 else { return .judged(ticket: verification.ticket, verification.results) }
        entry.verifications[first] = verification
        return nil
    }
}
