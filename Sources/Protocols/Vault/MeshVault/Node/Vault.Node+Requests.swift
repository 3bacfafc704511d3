import MeshCore
import MeshCryptography
import MeshServices

/// Takes the application's requests through their phases, and serves those that read.
extension Vault.Node {
    mutating func begin(_ request: Vault.Request, number: UInt64, at now: Instant, _ outbox: inout Effects) {
        if request.kind == .list { return beginListing(request, number: number, &outbox) }
        if request.kind == .inventory {
            let outcome = Vault.Outcome(
                result: .success(Vault.Success(ids: entries.keys)), isConfirmed: true, missing: [])
            return outbox.output(.completed(number, outcome))
        }
        let owner = request.owner ?? identity.key
        let id = request.kind.isWrite ? nil : request.exported?.record.id ?? request.id
        var job = Job(
            .application(number),
            object: id
                ?? Vault.Policy.id(owner: owner, nameHash: Vault.Policy.hash(ofName: request.name, owner: owner)),
            identity: identity.key)
        job.request = request
        var refusal: Vault.Failure.Reason?
        if id == nil, request.name.isEmpty || request.name.count > Vault.nameByteLimit { refusal = .invalidName }
        if request.value.count > Vault.valueByteLimit { refusal = .tooLarge }
        let pairs: [Bytes] = request.metadata
        if pairs.count % 2 == 1 || pairs.count > 2 * Vault.metadataCountLimit
            || pairs.reduce(0, { $0 + $1.count }) > Vault.metadataByteLimit
            || pairs.indices.contains(where: { $0 % 2 == 0 && pairs[$0].isEmpty })
        {
            refusal = .invalidMetadata
        }
        if request.expires != nil || request.timeToLive != nil, request.space == .frozen { refusal = .frozenExpires }
        if request.kind == .grant || request.kind == .revoke {
            if request.grant == nil || request.grant?.key == owner { refusal = .needlessGrant }
            if owner != identity.key { refusal = .notOwner }
        }
        guard refusal == nil else { return finishRequest(job, number: number, failure: refusal, at: now, &outbox) }
        start(job, at: now, &outbox)
    }

    /// Continues a request; returning completes it.
    mutating func advanceRequest(_ job: inout Job, key: UInt64, at now: Instant, _ outbox: inout Effects)
        throws(Interruption)
    {
        if job.request.kind == .open { return try open(&job) }
        if job.request.kind == .handOver { return try advanceHandOver(&job, &outbox) }
        while true {
            switch job.phase {
            case .prepare:
                if job.request.needsUpgrade { try awaitUpgrade(&job, &outbox) }
                if job.request.kind.isWrite { try prepareWrite(&job, key: key) }
                startQuery(&job, &outbox)
            case .query:
                try awaitQuery(&job, &outbox)
                job.clock = UInt64(clamping: now.nanoseconds)
                #if MUTANTS
                if !Mutant.vaultReadsExpiredValue.isEnabled { job.record = job.record?.current(at: now) }
                #else
                job.record = job.record?.current(at: now)
                #endif
                job.phase = .process
            case .process:
                if job.request.kind.isWrite {
                    try write(&job, &outbox)
                } else if try read(&job, &outbox) {
                    return
                }
            case .carryOver: try carryOver(&job, &outbox)
            case .fence, .store, .confirm: if try awaitStore(&job, &outbox) { return }
            }
        }
    }

    /// Starts the request's first attempt, or another one.
    mutating func startQuery(_ job: inout Job, _ outbox: inout Effects) {
        job.phase = .query
        (job.record, job.epoch) = (nil, nil)
        job.cipher.reset()
        startRound(storing: nil, with: job.request.id == nil ? [job.request.owner ?? identity.key] : [], &job, &outbox)
    }

    private func awaitQuery(_ job: inout Job, _ outbox: inout Effects) throws(Interruption) {
        let tally = try tally(&job, &outbox)
        let request = job.request
        job.hasLatestPolicy = tally.isConfirmed || hasOwnersPolicy(job)
        #if MUTANTS
        if Mutant.vaultWriterTrustsOwnCopy.isEnabled, request.kind == .put, job.record != nil, !job.hasStored {
            return job.hasLatestPolicy = true
        }
        #endif
        guard tally.isConfirmed || tally.hasMajority && job.hasWaited || hasWholeMinority(job) else { throw .waiting }
        if request.kind.isWrite, job.record?.isFinal != true {
            // A second frozen value could never replace a first one that a silent replica has.
            if request.space == .frozen, !tally.hasAllReplicas { throw .waiting }
            if !tally.isConfirmed, !request.isForced, !canWriteUnconfirmed(job) { throw .waiting }
        }
        job.isConfirmed = job.isConfirmed && tally.isConfirmed
    }

    /// Returns whether a read of a partial listing has heard from all replicas that answer, which are no majority.
    private func hasWholeMinority(_ job: Job) -> Bool {
        guard !job.request.absent.isEmpty, !job.request.kind.isWrite else { return false }
        let placement = placement(of: job.object)
        let present = placement.nodes.filter { !job.request.absent.contains($0) }
        return !present.isEmpty && present.count < placement.majority
            && present.allSatisfy { job.round.replies.contains($0) }
    }

    /// Returns whether a write cannot give a revoked key access, although the replicas may have lost a revocation.
    private func canWriteUnconfirmed(_ job: Job) -> Bool {
        let request = job.request
        guard request.kind != .create else { return false }
        if job.hasLatestPolicy { return true }
        let isOwner = (request.owner ?? identity.key) == identity.key
        let replacesValue = request.kind == .put || request.kind == .delete
        return isOwner && replacesValue && !doubts.data && job.record?.grants.isEmpty != false
    }

    /// Collects the chunks of the job's value and returns `true`, or else starts another attempt.
    mutating func load(_ value: Vault.Value, _ job: inout Job, _ outbox: inout Effects) throws(Interruption) -> Bool {
        let sources = job.round.replies.filter { $0.value.value == value.signature && $0.key != identity.node }
            .map { $0.key }
        if try download(value, from: sources, &job, &outbox) { return true }
        // Usually the value was replaced meanwhile. But a writer could offer a value without chunks to delay its
        // revocation.
        if job.hasMissedChunks { job.avoided = (sources, job.ticks + 5) }
        job.hasMissedChunks = true
        startQuery(&job, &outbox)
        return false
    }

    /// Completes a request that reads and returns `true`, or else starts another attempt.
    private mutating func read(_ job: inout Job, _ outbox: inout Effects) throws(Interruption) -> Bool {
        guard let record = job.record, !record.value.isAbsent else { throw .failed(.notFound) }
        // Any member may fetch what the replicas store.
        guard job.request.kind == .export || record.policy.role(of: identity.key) != nil else {
            throw .failed(.notReader)
        }
        let kind = job.request.kind
        if kind != .describe, try !load(record.value, &job, &outbox) { return false }
        if kind == .export {
            job.result.object = job.object(record)
        } else {
            try decrypt(job.object(record), wholly: kind == .get, &job)
        }
        return true
    }

    private func open(_ job: inout Job) throws(Interruption) {
        guard let object = job.request.exported, !object.record.value.isExpired else { throw .failed(.notFound) }
        if job.phase == .prepare {
            guard try job.cipher.verify(object.record, known: nil),
                object.chunks.map({ Hash256(hashing: $0.storage) }) == object.record.value.chunks
            else { throw .failed(.corrupt) }
            job.phase = .process
        }
        try decrypt(object, wholly: true, &job)
    }

    private func decrypt(_ object: Vault.Object, wholly: Bool, _ job: inout Job) throws(Interruption) {
        var header = try job.cipher.header(of: object.record.value)
        if wholly { job.result.value = try job.cipher.join(object, header: header) }
        (header.inline, header.chunkKey) = (Bytes(), Bytes())
        job.result.header = header
        job.result.object = Vault.Object(object.record, chunks: [])
    }

    func timeoutReason(of job: Job) -> Vault.Failure.Reason {
        if job.phase == .prepare, !job.round.targets.isEmpty { return .olderMember }
        let placement = placement(of: job.object)
        let count = placement.nodes.count { job.round.replies.contains($0) }
        return job.phase == .query && count >= placement.majority && job.request.space != .frozen
            ? .unconfirmed : .unavailable
    }

    mutating func finishRequest(
        _ job: Job, number: UInt64, failure reason: Vault.Failure.Reason?, at now: Instant, _ outbox: inout Effects
    ) {
        var outcome = Vault.Outcome(
            result: .success(job.result), isConfirmed: job.isConfirmed, missing: job.round.missing)
        if let reason {
            var failure = Vault.Failure(reason)
            failure.isIndefinite = job.hasStored
            outcome.result = .failure(failure)
        }
        outbox.output(.completed(number, outcome))
        guard job.request.kind.isWrite else { return }
        let waiting = writes(to: job.object)
        if reason == nil {
            for key in waiting { jobs[key]?.idleTicks = 0 }
        }
        // The next write is continued in a step of its own, so that a long queue cannot overflow the stack.
        if !waiting.isEmpty { outbox.setTimer(.queue, at: now) }
    }
}
