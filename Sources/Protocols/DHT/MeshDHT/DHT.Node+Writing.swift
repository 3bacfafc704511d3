import MeshCore
import MeshCryptography

/// Chooses a sequence number, signs a record and stores it on the closest set.
///
/// A compare-and-swap first reserves its sequence number at a majority, which serves as a Paxos ballot.
///
/// Source: Rystsov, "CASPaxos: Replicated State Machines without logs", 2018.
extension DHT.Node {
    /// How far a reported reservation may raise the next sequence number, so that no node can exhaust them.
    private static var reservationLead: UInt64 { 1_000 }

    /// Continues a write whose lookup has found the current version.
    mutating func prepareWrite(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        guard var write = operation.write, checkCondition(&operation, &outbox) else { return }
        if let promised = promise(in: operation.newest), promised.replicas > write.replicas ?? settings.replicas {
            write.replicas = promised.replicas
            operation.write = write
            if operation.width < promised.replicas {
                operation.width = promised.replicas
                beginLookup(&operation)
                return advanceLookup(&operation, &outbox)
            }
        }
        let current = max(operation.newest?.sequence ?? 0, operation.sequence)
        guard current < UInt64.max - 2 * Self.reservationLead else {
            return finish(&operation, .failed(.invalid("the key has used all its sequence numbers")), &outbox)
        }
        let isReserved = operation.reserved > current
        var isConditional = write.expectedSequence != nil
        #if MUTANTS
        if Mutant.dhtReservationIgnored.isEnabled { isConditional = false }
        #endif
        if isConditional, isReserved, !operation.hasYielded {
            // Overtaking another writer would leave it without a definite outcome.
            operation.hasYielded = true
            return backOff(&operation)
        }
        operation.sequence = 1 + (isReserved ? min(operation.reserved, current + Self.reservationLead) : current)
        if write.expectedSequence == nil { operation.sequence = max(operation.sequence, lowestSequence(of: operation)) }
        operation.keepClosestSet(replicas: write.replicas ?? settings.replicas)
        guard isConditional else { return sign(&operation, &outbox) }
        operation.begin(.reserving)
        for index in operation.peers.indices {
            operation.peers[index].state = .new
            operation.peers[index].agrees = false
            ask(index, &operation, &outbox)
        }
    }

    /// Returns the clock in milliseconds if a voter is silent, and otherwise 0.
    ///
    /// Once a disk is lost, only the silent voters may have the latest version, which must not win when they return.
    private func lowestSequence(of operation: DHT.Operation) -> UInt64 {
        let isComplete = operation.peers.allSatisfy { !$0.isVoter || $0.state == .answered }
        return isComplete || !hasFixedVoters || !settings.usesClock ? 0 : UInt64(clamping: now.nanoseconds / 1_000_000)
    }

    /// Returns whether the current version is the expected one, and otherwise ends the operation.
    private mutating func checkCondition(_ operation: inout DHT.Operation, _ outbox: inout Effects) -> Bool {
        guard let expected = operation.write?.expectedSequence else { return true }
        var actual: UInt64 = 0
        if let current = operation.newest {
            // An earlier attempt of this write is repeated with the new number.
            if operation.attempts.contains(current.signature) { return true }
            if current.isLive(at: now) { actual = current.sequence }
        }
        if actual == expected { return true }
        let hasWritten = !operation.attempts.isEmpty
        finish(&operation, .failed(hasWritten ? .unconfirmed(silent: []) : .mismatch(sequence: actual)), &outbox)
        return false
    }

    mutating func advanceReserving(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        if operation.votes(where: { $0.agrees }) >= quorum(of: operation) {
            guard verifyNewest(&operation, &outbox), checkCondition(&operation, &outbox) else { return }
            if operation.newest?.sequence ?? 0 < operation.sequence { return sign(&operation, &outbox) }
        } else if operation.peers.contains(where: { $0.isAwaited }) {
            return
        }
        if operation.peers.contains(where: { $0.state == .answered && !$0.agrees }) { operation.hasYielded = true }
        backOff(&operation)
    }

    private mutating func sign(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        guard let write = operation.write else { return }
        var record = DHT.Record(
            key: write.key, value: write.value, origin: own.key,
            sequence: write.key.kind == .immutable ? 1 : operation.sequence, written: now,
            replicas: write.replicas ?? settings.replicas)
        if let timeToLive = write.timeToLive, write.value != nil {
            record.expires = now + timeToLive
            record.retainedUntil = max(record.expires + settings.retention, operation.newest?.retainedUntil ?? now)
        }
        if let promised = promise(in: operation.newest) { record.keepPromise(of: promised) }
        operation.record = record
        operation.begin(.signing)
        let request = Cryptography.Request(id: operation.id, .sign(record.signedBytes, context: DHT.Record.context))
        outbox.output(.cryptography(request))
    }

    mutating func handleSignature(
        _ result: Result<Bytes, Cryptography.Failure>, _ operation: inout DHT.Operation, _ outbox: inout Effects
    ) {
        guard operation.phase == .signing, var record = operation.record else { return }
        guard case .success(let signature) = result else {
            return finish(
                &operation, .failed(operation.attempts.isEmpty ? .cryptography : .unconfirmed(silent: [])), &outbox)
        }
        record.signature = signature
        remember(record, at: operation.target)
        operation.attempts.append(signature)
        operation.record = record
        operation.begin(.storing)
        for index in operation.peers.indices {
            operation.peers[index].state = .new
            operation.peers[index].agrees = false
        }
    }

    /// Stores a record that was read on the nodes of the closest set that lack it.
    mutating func beginStoring(_ record: DHT.Record, _ operation: inout DHT.Operation, _ outbox: inout Effects) {
        operation.record = record.value(at: now) == nil ? record.header : record
        operation.keepClosestSet(replicas: record.replicas)
        operation.begin(.storing)
        for index in operation.peers.indices {
            let peer = operation.peers[index]
            // A suspect is left to the next republication, so that every read does not send it the value.
            guard peer.state == .answered else {
                operation.peers[index].state = .silent
                continue
            }
            operation.peers[index].agrees = operation.holds(peer, operation.record ?? record)
            if !operation.peers[index].agrees { operation.peers[index].state = .new }
        }
        advanceStoring(&operation, &outbox)
    }

    mutating func handleStored(_ call: UInt64, _ verdict: DHT.Verdict, from node: NodeID, _ outbox: inout Effects) {
        update(call >> DHT.Operation.phaseBits, &outbox) { _, operation, _ in
            guard operation.call == call, operation.phase == .storing,
                let index = operation.peers.firstIndex(where: { $0.contact.node == node && $0.state != .new }),
                operation.peers[index].state != .answered
            else { return }
            var isConditional = operation.write?.expectedSequence != nil
            #if MUTANTS
            if Mutant.dhtReservationIgnored.isEnabled { isConditional = false }
            #endif
            let isReplaced = verdict == .overtaken || verdict == .superseded
            operation.peers[index].state = .answered
            operation.peers[index].agrees = verdict == .stored || (isReplaced && !isConditional)
            operation.peers[index].isOverQuota = verdict == .overQuota
        }
    }

    /// Whether enough replicas have the value that the other nodes may learn of its version.
    private func hasValueQuorum(_ operation: DHT.Operation) -> Bool {
        guard let record = operation.record, record.value != nil else { return true }
        let confirmed = operation.count { $0.agrees && $0.isReplica }
        if operation.purpose == .write { return confirmed >= majority(of: record.replicas, in: operation) }
        return confirmed > 0 || operation.purpose == .get || operation.purpose == .watch
    }

    func hasStoreQuorum(_ operation: DHT.Operation) -> Bool {
        hasValueQuorum(operation) && operation.votes { $0.agrees } >= quorum(of: operation)
    }

    /// The outcome of a get or a write whose record is on a majority.
    func storedOutcome(of operation: DHT.Operation) -> DHT.Outcome? {
        guard let record = operation.record else { return nil }
        if operation.purpose == .write {
            let replicas = operation.peers.filter { $0.agrees && $0.isReplica }
            return .stored(record, replicas: replicas.map { $0.contact.node }.sorted())
        }
        return record.value(at: now) == nil ? .missing(silent: operation.silentNodes) : .found(record)
    }

    mutating func advanceStoring(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        let sendsHeaders = hasValueQuorum(operation)
        for index in operation.peers.indices where operation.peers[index].state == .new {
            if sendsHeaders || operation.peers[index].isReplica { ask(index, &operation, &outbox) }
        }
        let isWaiting = operation.peers.contains { $0.isAwaited }
        if operation.purpose == .republish {
            if !isWaiting { finishRepublishing(&operation, &outbox) }
        } else if operation.purpose == .handOver {
            if !isWaiting { concludeHandOver(&operation, &outbox) }
        } else if hasStoreQuorum(operation) {
            if !isWaiting || operation.purpose != .write { finish(&operation, storedOutcome(of: operation), &outbox) }
        } else if !isWaiting {
            handleMissingQuorum(&operation, &outbox)
        }
    }

    private mutating func handleMissingQuorum(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        if operation.peers.contains(where: { $0.isOverQuota }) {
            guard operation.purpose == .write else { return finish(&operation, storedOutcome(of: operation), &outbox) }
            // A replica that has refused the request may have room when a copy of it arrives.
            let isPartial =
                operation.attempts.count > 1
                || operation.peers.contains { $0.state != .new && ($0.contact.node != own.node || !$0.isOverQuota) }
            return finish(&operation, .failed(.quotaExceeded(isPartial: isPartial)), &outbox)
        }
        let wasRefused = operation.peers.contains { $0.state == .answered && !$0.agrees }
        if operation.purpose != .write || (wasRefused && operation.write?.expectedSequence != nil) {
            return backOff(&operation)
        }
        if operation.silentNodes.isEmpty { return finish(&operation, .failed(.unconfirmed(silent: [])), &outbox) }
        askSilentPeersAgain(&operation, &outbox)
    }
}
