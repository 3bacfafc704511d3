import MeshCore
import MeshCryptography

extension DHT.Record {
    /// Extends the life and the number of replicas to those of another record of the same immutable value.
    mutating func keepPromise(of other: DHT.Record) {
        expires = max(expires, other.expires)
        retainedUntil = max(retainedUntil, other.retainedUntil)
        replicas = max(replicas, other.replicas)
    }
}

/// Keeps the promise of every put of an immutable value: the longest life, on the most replicas.
///
/// A writer extends its record to the one that it has read. If it has missed one, the replicas that see both sign a
/// record that extends both.
extension DHT.Node {
    /// Returns a record if later ones must keep its promise.
    func promise(in record: DHT.Record?) -> DHT.Record? {
        #if MUTANTS
        if Mutant.dhtPromisesNotMerged.isEnabled { return nil }
        #endif
        guard let record, record.key.kind == .immutable, record.isLive(at: now) else { return nil }
        return record
    }

    /// Returns the later of two records of an immutable value, with the value if either has it.
    mutating func merge(_ offered: DHT.Record, _ held: DHT.Record, _ outbox: inout Effects) -> DHT.Record {
        let isOlder = held.supersedes(offered)
        var later = isOlder ? held : offered
        let earlier = isOlder ? offered : held
        if let promised = promise(in: earlier), promised.replicas > later.replicas {
            var merged = later.header
            (merged.origin, merged.written) = (own.key, now)
            merged.keepPromise(of: promised)
            let id = takeNumber()
            merges[id] = merged
            outbox.output(
                .cryptography(Cryptography.Request(id: id, .sign(merged.signedBytes, context: DHT.Record.context))))
        }
        #if MUTANTS
        if Mutant.dhtImmutableValueDiscarded.isEnabled || Mutant.dhtPromisesNotMerged.isEnabled { return later }
        #endif
        later.value = later.value ?? earlier.value
        return later
    }

    /// Stores and republishes a merged record, and returns whether the answer was its signature.
    mutating func finishMerge(_ answer: Cryptography.Answer, _ outbox: inout Effects) -> Bool {
        guard var record = merges.removeValue(forKey: answer.id) else { return false }
        guard case .success(let signature) = answer.result, handOver == nil else { return true }
        record.signature = signature
        let location = record.key.location
        _ = accept(record, at: location, from: own.node, &outbox)
        repairQueue.append(location)
        return true
    }
}
