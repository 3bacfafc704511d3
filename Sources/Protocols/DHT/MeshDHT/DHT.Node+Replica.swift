import MeshCore
import MeshCryptography
package import MeshServices

/// Answers lookups, keeps records, and lets them expire.
extension DHT.Node {
    /// The most reservations that may be unfulfilled.
    private static var reservationLimit: Int { 10_000 }

    package mutating func update(_ doubts: HostDoubts) { self.doubts = doubts }

    mutating func handleFind(_ find: DHT.Find, from node: NodeID, _ outbox: inout Effects) {
        var found = DHT.Found(call: find.call)
        if let key = find.asker {
            noteContact(KeyedNode(node, key: key))
            found.sender = own.key
            if node != own.node {
                found.contacts = closestContacts(DHT.bucketSize, to: find.target) {
                    $0 == node || suspects.contains($0)
                }
            }
        }
        if doubts.data { found.abstain(as: own) }
        let record = store[find.target]
        if let record, now < record.retainedUntil {
            found.holdsKnown = find.known != 0 && find.known == record.fingerprint
            if !found.holdsKnown { found.record = record.value(at: now) == nil ? record.header : record }
        }
        if find.reserves > record?.sequence ?? 0 { found.isGranted = reserve(find, for: node, &outbox) }
        found.reserved = store.reservations[find.target]?.sequence ?? 0
        if find.subscribes { subscribe(node, to: find.target, &outbox) }
        send(.found(found), to: node, &outbox)
    }

    private mutating func reserve(_ find: DHT.Find, for node: NodeID, _ outbox: inout Effects) -> Bool {
        if let held = store.reservations[find.target] {
            guard held.sequence < find.reserves else { return held.writer == node && held.call == find.call }
        } else if store.reservations.count >= Self.reservationLimit {
            return false
        }
        let expires = now + DHT.timeoutLimit * 6
        let reservation = DHT.Reservation(sequence: find.reserves, writer: node, call: find.call, expires: expires)
        change(.reserve(find.target, reservation), &outbox)
        scheduleExpiry(at: expires, &outbox)
        return true
    }

    /// Keeps a verified record unless a newer one is held.
    mutating func accept(
        _ offered: DHT.Record, at location: Hash256, from sender: NodeID, _ outbox: inout Effects
    ) -> DHT.Verdict {
        var record = offered
        let held = store[location]
        if let held, offered.key.kind == .immutable, now < held.retainedUntil { record = merge(offered, held, &outbox) }
        if record.value(at: now) == nil { record = record.header }
        let verdict: DHT.Verdict = store.reservations[location]?.sequence ?? 0 > record.sequence ? .overtaken : .stored
        if let held, now < held.retainedUntil {
            if held.isSameVersion(as: record) {
                if held.value != nil || record.value == nil { return verdict }
            } else if held.supersedes(record) {
                #if MUTANTS
                if Mutant.dhtOlderRecordAccepted.isEnabled { change(.hold(location, record), &outbox) }
                #endif
                return .superseded
            }
        }
        guard hasRoom(for: record, replacing: held, from: sender) else { return .overQuota }
        change(.hold(location, record), &outbox)
        scheduleExpiry(at: record.value == nil ? record.retainedUntil : record.expires, &outbox)
        scheduleRepublishing(within: settings.republishInterval, &outbox)
        if record.value != nil || !record.isLive(at: now) {
            for node in subscribers[location]?.keys ?? [] { send(.notify(record), to: node, &outbox) }
        }
        return verdict
    }

    private func hasRoom(for record: DHT.Record, replacing held: DHT.Record?, from sender: NodeID) -> Bool {
        #if MUTANTS
        if Mutant.dhtQuotaIgnored.isEnabled { return true }
        #endif
        // An origin without room must still be able to delete.
        if record.value == nil, held != nil { return true }
        let growth = record.byteCount - (held?.origin == record.origin ? held?.byteCount ?? 0 : 0)
        guard growth <= settings.quota - (store.usage[record.origin.id] ?? 0) else { return false }
        guard knowsAllMembers, record.origin != own.key, !members.contains(where: { $0.key == record.origin }) else {
            return true
        }
        // Keys cost nothing to make, so all that belong to no member also share a quota. A member that passes a record
        // on restores a copy, perhaps for a writer that has left with a quota of its own.
        var shared = store.byteCount - (store.usage[own.id] ?? 0)
        for member in members { shared -= store.usage[member.id] ?? 0 }
        let isCopy = sender == own.node || members.contains { $0.node == sender }
        return (shared + growth) / (isCopy ? settings.formerWriterLimit : 1) <= settings.quota
    }

    /// Applies a change to the store and writes it to disk.
    mutating func change(_ change: DHT.Change, _ outbox: inout Effects) {
        #if MUTANTS
        if Mutant.dhtRecordNotPersisted.isEnabled, case .hold = change { return store.apply(change) }
        if Mutant.dhtTombstoneDropped.isEnabled, case .hold(let location, let record) = change, record.isDeletion {
            return self.change(.drop(location), &outbox)
        }
        #endif
        store.apply(change)
        outbox.persist(change)
    }

    // MARK: - Expiry

    private mutating func scheduleExpiry(at instant: Instant, _ outbox: inout Effects) {
        guard instant < nextExpiry else { return }
        // Reads compare the time themselves, so a sweep may be late. Waiting bounds the cost of sweeps.
        nextExpiry = instant
        outbox.setTimer(.expiry, at: max(instant, now + .seconds(1)))
    }

    /// - Complexity: O(log records) for each that is due, and O(reservations).
    mutating func handleExpiryTimer(_ outbox: inout Effects) {
        guard !doubts.date else {
            nextExpiry = .distantFuture
            return scheduleExpiry(at: min(now, store.nextDeadline), &outbox)
        }
        var changes: [DHT.Change] = []
        var next = Instant.distantFuture
        let now = now
        store.visit(dueAt: now) { location, record in
            guard now < record.retainedUntil else { return changes.append(.drop(location)) }
            if record.value(at: now) == nil { changes.append(.hold(location, record.header)) }
        }
        for (location, reservation) in store.reservations {
            if now < reservation.expires {
                next = min(next, reservation.expires)
            } else {
                changes.append(.release(location))
            }
        }
        for due in changes { change(due, &outbox) }
        nextExpiry = .distantFuture
        scheduleExpiry(at: min(next, store.nextDeadline), &outbox)
    }
}
