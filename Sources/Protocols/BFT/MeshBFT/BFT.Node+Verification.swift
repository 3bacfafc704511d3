import MeshCore
import MeshCryptography

extension BFT {
    /// The requests that the provider has not answered, and what waits for them.
    struct CryptographyRequests: Sendable {
        enum Signed: Equatable {
            case vote(Statement)
            /// The hash of one of the node's submissions.
            case submission(Hash256)
        }

        struct Signing: Sendable {
            let id: UInt64
            let subject: Signed
        }

        struct UnverifiedMessage: Sendable {
            let message: Message
            let peer: NodeID
            /// The voter against whose limits it counts; all other peers share one set of limits.
            let account: NodeID?
            let byteCount: Int
            /// The unanswered requests for its signatures; none if it is deferred.
            var awaited: [UInt64]
            /// Whether other signatures will make the message unnecessary, if they turn out to be valid.
            let isDeferred: Bool
            var failure: Cryptography.Failure?
        }

        var lastID: UInt64 = 0
        var signings: [Signing] = []
        var verifications: [Cryptography.Request] = []
        var unverified: [UnverifiedMessage] = []
    }
}

/// Admits messages: none changes the node's state before its link or its signatures prove it authentic.
extension BFT.Node {
    mutating func receive(_ message: Message, from peer: NodeID, _ outbox: inout Effects) {
        pacemaker.silent.removeAll { $0 == peer }
        noteAnswer(message, from: peer)
        if let claimed = message.epoch, claimed > epoch { return outbox.send(.status(status), to: peer) }
        // The link proves the origin, so only a node that passes the submission on needs a valid signature.
        if case .submission(let submission) = message, configuration.index(of: peer) == submission.origin,
            configuration.leader(of: view) != ownIndex
        {
            if submission.isWellFormed(in: configuration) { addToPool(submission, isChecked: false) }
            return
        }
        if case .vote(let vote) = message { return receive(vote, from: peer, &outbox) }
        guard case .proposal(let block, let signature, let certificates) = message else {
            return admit(message, from: peer, &outbox)
        }
        for certificate in certificates.prefix(BFT.certificateLimit) {
            admit(.certificate(certificate), from: peer, &outbox)
        }
        admit(.proposal(block, signature: signature, []), from: peer, &outbox)
    }

    mutating func admit(_ message: Message, from peer: NodeID, _ outbox: inout Effects) {
        guard isRelevant(message, from: peer) else { return }
        let operations = verifications(of: message)
        guard !operations.isEmpty else { return handle(message, from: peer, &outbox) }
        let account = configuration.index(of: peer) == nil ? nil : peer
        // Each signature counts as 4 KiB, which also bounds the requests to the provider.
        var byteCount = operations.count << 12
        if case .proposal(let block, _, _) = message { byteCount += block.byteCount }
        if case .submission(let submission) = message { byteCount += submission.byteCount }
        var (count, total) = (1, byteCount)
        for waiting in requests.unverified where waiting.account == account {
            (count, total) = (count + 1, total + waiting.byteCount)
        }
        guard count <= BFT.verificationLimit, total <= BFT.verificationByteLimit else { return }
        let isDeferred = isSurplus(message)
        let awaited = isDeferred ? [] : operations.map { requestVerification($0, &outbox) }
        requests.unverified.append(
            .init(
                message: message, peer: peer, account: account, byteCount: byteCount, awaited: awaited,
                isDeferred: isDeferred))
    }

    /// Returns whether the provider is at work on the signatures that complete a quorum for a vote or a certificate.
    private func isSurplus(_ message: Message) -> Bool {
        let statement: BFT.Statement
        switch message {
        case .vote(let vote): statement = vote.statement
        case .certificate(let certificate): statement = certificate.statement
        case _: return false
        }
        var signers: UInt64 = 0
        for waiting in requests.unverified where !waiting.isDeferred {
            switch waiting.message {
            case .vote(let vote) where vote.statement == statement: signers |= 1 << vote.voter
            case .certificate(let certificate) where certificate.statement == statement: return true
            case _: break
            }
        }
        if let ownIndex, requests.signings.contains(where: { $0.subject == .vote(statement) }) {
            signers |= 1 << ownIndex
        }
        guard signers != 0 else { return false }
        for vote in rounds[statement.view]?.votes ?? [] where vote.statement == statement { signers |= 1 << vote.voter }
        return signers.nonzeroBitCount >= configuration.quorum
    }

    /// Returns whether a message is well formed and could change something, if its signatures are valid.
    private func isRelevant(_ message: Message, from peer: NodeID) -> Bool {
        switch message {
        case .submission(let submission): submission.isWellFormed(in: configuration) && hasRoom(for: submission)
        case .proposal(let block, let signature, _):
            block.isWellFormed(in: configuration) && isRelevant(proposal: leaderVote(for: block, signature), from: peer)
        case .vote(let vote): isRelevant(vote, from: peer)
        case .certificate(let certificate): isNew(certificate.statement) && certificate.isWellFormed(in: configuration)
        case .equivocation(let equivocation):
            !accused.contains(equivocation.first.voter) && equivocation.verifications(in: configuration) != nil
        case .proof(let proof):
            (endsEpoch(proof) || isWantedOffer(proof, from: peer))
                && proof.isWellFormed(in: configurations[Int(proof.header.epoch)])
        case .status, .fetch, .blocks, .read, .chunk: true
        }
    }

    /// Returns the operations that verify a relevant message, without those whose result the node knows.
    private func verifications(of message: Message) -> [Cryptography.Operation] {
        switch message {
        case .submission(let submission): return [configuration.verification(of: submission)]
        case .proposal(let block, let signature, _):
            return [configuration.verification(of: leaderVote(for: block, signature))]
                + block.submissions.filter { !pool.contains($0) }.map { configuration.verification(of: $0) }
        case .vote(let vote): return [configuration.verification(of: vote)]
        case .certificate(let certificate):
            #if MUTANTS
            if Mutant.bftFutureCertificateUnchecked.isEnabled, certificate.statement.view > view { return [] }
            #endif
            let known = rounds[certificate.statement.view]?.votes ?? []
            return certificate.votes.filter { !known.contains($0) }.map { configuration.verification(of: $0) }
        case .equivocation(let equivocation):
            #if MUTANTS
            if Mutant.bftAccusationUnchecked.isEnabled { return [] }
            #endif
            return equivocation.verifications(in: configuration) ?? []
        case .proof(let proof):
            return proof.finalization.votes.map { configurations[Int(proof.header.epoch)].verification(of: $0) }
        case .status, .fetch, .blocks, .read, .chunk: return []
        }
    }

    private mutating func handle(_ message: Message, from peer: NodeID, _ outbox: inout Effects) {
        switch message {
        case .submission(let submission): addToPool(submission, isChecked: true)
        case .proposal(let block, let signature, _): handleProposal(block, signature, &outbox)
        case .vote(let vote): handleVote(vote, &outbox)
        case .certificate(let certificate): handleCertificate(certificate, &outbox)
        case .equivocation(let equivocation): accuse(equivocation, &outbox)
        case .status(let status): handleStatus(status, from: peer, &outbox)
        case .fetch(let epoch, let id, let after): handleFetch(epoch, id, after: after, from: peer, &outbox)
        case .blocks(let blocks): handleBlocks(blocks)
        case .proof(let proof): handleProof(proof, from: peer, &outbox)
        case .read(let number, let offset, let count): handleRead(number, offset, count, from: peer, &outbox)
        case .chunk(let number, let offset, let bytes): handleChunk(number, offset, bytes, from: peer, &outbox)
        }
    }

    // MARK: - The provider

    /// Returns the ID of a request for the operation, which messages with the same signature share.
    private mutating func requestVerification(_ operation: Cryptography.Operation, _ outbox: inout Effects) -> UInt64 {
        if let same = requests.verifications.first(where: { $0.operation == operation }) { return same.id }
        requests.lastID += 1
        let request = Cryptography.Request(id: requests.lastID, operation)
        requests.verifications.append(request)
        outbox.output(.cryptography(request))
        return request.id
    }

    mutating func requestSignature(of subject: BFT.CryptographyRequests.Signed, _ outbox: inout Effects) {
        guard !requests.signings.contains(where: { $0.subject == subject }) else { return }
        requests.lastID += 1
        requests.signings.append(.init(id: requests.lastID, subject: subject))
        let operation: Cryptography.Operation =
            switch subject {
            case .vote(let statement): .sign(statement.signedBytes, context: configuration.voteContext)
            case .submission(let hash): .sign(Bytes(hash.bytes), context: configuration.submissionContext)
            }
        outbox.output(.cryptography(Cryptography.Request(id: requests.lastID, operation)))
    }

    mutating func handleAnswer(_ answer: Cryptography.Answer, _ outbox: inout Effects) {
        take(answer, &outbox)
        let deferred = requests.unverified.filter { $0.isDeferred }
        requests.unverified.removeAll { $0.isDeferred }
        for waiting in deferred { admit(waiting.message, from: waiting.peer, &outbox) }
    }

    private mutating func take(_ answer: Cryptography.Answer, _ outbox: inout Effects) {
        if let index = requests.signings.firstIndex(where: { $0.id == answer.id }) {
            switch (requests.signings.remove(at: index).subject, answer.result) {
            case (.vote(let statement), .success(let signature)): sendVote(statement, signature, &outbox)
            case (.submission(let hash), .success(let signature)): sendSubmission(hash, signature, &outbox)
            case (_, .failure(let failure)): outbox.output(.cryptographyFailed(failure))
            }
            return
        }
        requests.verifications.removeAll { $0.id == answer.id }
        var index = 0
        while index < requests.unverified.count {
            if case .failure(let failure) = answer.result, requests.unverified[index].awaited.contains(answer.id) {
                requests.unverified[index].failure = failure
            }
            requests.unverified[index].awaited.removeAll { $0 == answer.id }
            // A message that has failed stays until its last answer, so that its requests count against its sender.
            guard requests.unverified[index].awaited.isEmpty, !requests.unverified[index].isDeferred else {
                index += 1
                continue
            }
            let done = requests.unverified.remove(at: index)
            if let failure = done.failure {
                outbox.output(failure == .unavailable ? .cryptographyFailed(failure) : .rejected(done.peer))
            } else if isRelevant(done.message, from: done.peer) {
                handle(done.message, from: done.peer, &outbox)
            }
        }
    }
}
