import MeshCore
import MeshCryptography

/// Serves the requests that change a value or a policy.
extension Vault.Node {
    /// Returns the keys of the requests that change an object, the oldest first.
    func writes(to id: Hash256) -> [UInt64] {
        // Iterating over the jobs would copy each of them.
        let (keys, all): ([UInt64], [Job]) = (jobs.keys, jobs.values)
        return all.indices.filter { all[$0].object == id && all[$0].request.kind.isWrite }.map { keys[$0] }
    }

    /// Encrypts the chunks, and waits until this node's earlier changes of the object have ended.
    func prepareWrite(_ job: inout Job, key: UInt64) throws(Interruption) {
        let request = job.request
        if job.content == nil {
            let (content, chunks) = try job.cipher.split(
                request.value, named: request.name, of: job.object, in: request.space, chunkSize: settings.chunkSize)
            for (hash, chunk) in zip(content.chunks, chunks) { job.chunks[hash] = chunk }
            job.content = content
            job.content?.isDeleted = request.kind == .delete
            job.content?.expires = request.expires
            job.content?.header.metadata = request.metadata
        }
        if let first = writes(to: job.object).first, first < key { throw .waiting }
    }

    /// Signs the next record and starts to store it, or starts another attempt.
    mutating func write(_ job: inout Job, _ outbox: inout Effects) throws(Interruption) {
        if job.record?.isFinal == true { throw .failed(.frozen) }
        if job.request.kind == .grant || job.request.kind == .revoke { return try changePolicy(&job, &outbox) }
        let (request, record) = (job.request, job.record)
        let isOwner = (request.owner ?? identity.key) == identity.key
        guard var content = job.content, record != nil || isOwner && request.kind != .delete else {
            throw .failed(.notFound)
        }
        if let record {
            guard record.policy.role(of: identity.key) == .writer else { throw .failed(.notWriter) }
            // Only the owner creates an object again; a writer may still have to complete its own deletion.
            if !isOwner, record.grants.isEmpty, request.kind != .delete { throw .failed(.notFound) }
            guard request.kind == .delete || request.space == record.policy.space else { throw .failed(.wrongSpace) }
            if request.kind == .create, !record.value.isDeleted, !job.hasStored { throw .failed(.exists) }
            if request.kind == .delete, record.value.isDeleted, !job.hasStored { throw .failed(.notFound) }
        }
        if let life = request.timeToLive { content.expires = Instant(nanoseconds: Int64(job.clock)) + life }
        if let old = record?.value, old.isExtended, !old.isAbsent { try inherit(from: old, into: &content, &job) }
        let value: Vault.Value
        // A deletion also ends the grants that an unfinished request has left on replicas which did not answer.
        var endsGrants = request.kind == .delete || record?.grants != record?.policy.grants
        #if MUTANTS
        if Mutant.vaultGrantOutlivesObject.isEnabled { endsGrants = false }
        #endif
        if let record, !isOwner || job.hasLatestPolicy && !endsGrants {
            let previous = record.value.policy == record.policy ? record.value.version : 0
            let key = try job.cipher.key(of: record.policy)
            value = try job.cipher.sign(content, version: version(after: previous, job), under: record.policy, key: key)
        } else {
            // Even without grants, the old key may have been shared in epochs that the replicas have lost.
            var draft = try nextPolicy(job)
            if endsGrants { draft.grants = [] }
            let (policy, key) = try job.cipher.sign(draft, after: nil)
            if endsGrants { job.formerWriters = record?.policy.writers ?? [] }
            value = try job.cipher.sign(content, version: version(after: 0, job), under: policy, key: key)
        }
        startStore(Record(value), phase: .store, &job, &outbox)
    }

    private func inherit(from old: Vault.Value, into content: inout Vault.Content, _ job: inout Job)
        throws(Interruption)
    {
        if job.request.keeps.expiry { content.expires = old.expires }
        guard job.request.keeps.metadata else { return }
        do throws(Interruption) {
            content.header.metadata = try job.cipher.header(of: old).metadata
            job.result.header = content.header
            job.result.header?.inline = Bytes()
            job.result.header?.chunkKey = Bytes()
        } catch {
            // A value that nobody can decrypt must remain replaceable.
            guard case .failed(.corrupt) = error else { throw error }
        }
    }

    private func version(after previous: UInt64, _ job: Job) throws(Interruption) -> UInt64 {
        guard previous < UInt64.max else { throw .failed(.versionsExhausted) }
        #if MUTANTS
        if Mutant.vaultVersionIgnoresClock.isEnabled { return previous + 1 }
        #endif
        return max(previous + 1, job.clock)
    }

    /// Returns the unsigned successor of the job's policy.
    private func nextPolicy(_ job: Job) throws(Interruption) -> Vault.Policy {
        let nameHash = Vault.Policy.hash(ofName: job.request.name, owner: identity.key)
        var policy =
            job.record?.policy ?? Vault.Policy(owner: identity.key, nameHash: nameHash, space: job.request.space)
        if let record = job.record { (policy.epoch, policy.grants) = (policy.epoch &+ 1, record.grants) }
        policy.version = try version(after: policy.version, job)
        return policy
    }

    private mutating func changePolicy(_ job: inout Job, _ outbox: inout Effects) throws(Interruption) {
        guard var record = job.record, let grant = job.request.grant else { throw .failed(.notFound) }
        var draft = try nextPolicy(job)
        if !job.hasStored { job.result.hadGrant = draft.grants.contains { $0.key == grant.key } }
        draft.grants.removeAll { $0.key == grant.key }
        if job.request.kind == .grant {
            guard !record.value.isAbsent else { throw .failed(.notFound) }
            guard draft.space == .private || grant.role == .writer else { throw .failed(.needlessGrant) }
            guard draft.grants.count < Vault.grantLimit else { throw .failed(.tooManyGrants) }
            draft.grants.append(Vault.Grant(key: grant.key, role: grant.role))
        }
        guard try load(record.value, &job, &outbox) else { return }
        let epoch = try job.cipher.sign(draft, after: record.policy)
        job.epoch = Vault.Epoch(policy: epoch.policy, key: epoch.key)
        // Done ahead, so that failing cryptography stops the change before anything is stored. It is repeated only if
        // the fence finds a later value.
        _ = try carriedValue(&job)
        #if MUTANTS
        if Mutant.vaultRevocationWithoutFence.isEnabled, let carried = try carriedValue(&job) {
            return startStore(Record(carried), phase: .store, &job, &outbox)
        }
        #endif
        record.policy = epoch.policy
        startStore(record, phase: .fence, &job, &outbox)
    }

    mutating func carryOver(_ job: inout Job, _ outbox: inout Effects) throws(Interruption) {
        job.record = job.record?.current(at: now)
        guard let record = job.record else { throw .failed(.notFound) }
        guard try load(record.value, &job, &outbox), let value = try carriedValue(&job) else { return }
        startStore(Record(value), phase: .store, &job, &outbox)
    }

    /// Returns the job's value under its new policy.
    private func carriedValue(_ job: inout Job) throws(Interruption) -> Vault.Value? {
        guard let value = job.record?.value, let epoch = job.epoch else { return nil }
        let (policy, key) = (epoch.policy, epoch.key)
        // A writer of the new epoch may already have replaced the value.
        guard value.policy != policy else { return value }
        var content = Vault.Content(header: Vault.Header(name: job.request.name), isDeleted: true)
        do throws(Interruption) {
            // What was private is never carried into the open, nor the reverse.
            guard value.policy.space == policy.space else { throw .failed(.corrupt) }
            let header = value.isExpired ? content.header : try job.cipher.header(of: value)
            content = Vault.Content(
                header: header, chunks: value.chunks, isDeleted: value.isDeleted, expires: value.expires,
                isExpired: value.isExpired)
            job.result.droppedValue = false
        } catch {
            // A writer must not prevent its revocation by writing what nobody can decrypt.
            guard case .failed(.corrupt) = error else { throw error }
            job.result.droppedValue = true
        }
        return try job.cipher.sign(content, version: 0, under: policy, key: key)
    }

    private mutating func startStore(_ record: Record, phase: Job.Phase, _ job: inout Job, _ outbox: inout Effects) {
        (job.phase, job.hasStored) = (phase, true)
        job.record = record
        // Writers are told of a new policy directly, so that they keep it, or drop their copy of a deleted object.
        let writers = job.epoch == nil ? job.formerWriters : record.policy.writers
        startRound(storing: record, with: [record.policy.owner] + writers, &job, &outbox)
    }

    /// Moves on once a quorum has the round's record, and returns whether the request is complete.
    mutating func awaitStore(_ job: inout Job, _ outbox: inout Effects) throws(Interruption) -> Bool {
        var tally = try tally(&job, &outbox)
        guard let sent = job.round.record, job.record?.policy == sent.policy else {
            // The epoch has ended, and the owner may already have carried an older value over.
            startQuery(&job, &outbox)
            return false
        }
        #if MUTANTS
        if Mutant.vaultOneReplicaAcknowledges.isEnabled { tally.isConfirmed = true }
        #endif
        if sent.isFrozen { (tally.isConfirmed, tally.hasMajority) = (tally.hasAllReplicas, tally.hasAllReplicas) }
        guard tally.isConfirmed || tally.hasMajority && job.hasWaited else { throw .waiting }
        // A node that has heard of a revocation cannot be misled by replicas that conceal it.
        let isRevocation = job.request.kind == .revoke || !job.formerWriters.isEmpty
        if job.phase == .confirm, isRevocation, !job.hasWaited, !job.round.missing.isEmpty { throw .waiting }
        job.isConfirmed = job.isConfirmed && tally.isConfirmed
        switch job.phase {
        case .fence: job.phase = .carryOver
        case .store: startStore(sent, phase: .confirm, &job, &outbox)
        case .prepare, .query, .process, .carryOver, .confirm:
            if sent.policy.owner == identity.key { noteLatestPolicy(of: job.object) }
            job.result.object = Vault.Object(sent, chunks: [])
            return true
        }
        return false
    }
}
