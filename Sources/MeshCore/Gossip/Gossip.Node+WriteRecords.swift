/// Writes that follow the rules of ``WriteBasis``.
///
/// The version of an entry ranks a write, so a node needs no more than the order of versions to show the right value:
/// a creation gets a stamp just above what it has found, and the older it is, the higher. Each write also stores its
/// value as a **record**, which is deleted by whoever replaces that value. The records that remain are the conflicts.
extension Gossip {
    /// A copy of a write, under a key that names the write's key, its kind, and its creation or its writer.
    fileprivate struct WriteRecord {
        static var prefix: Bytes { "~writes/" }

        let entry: Entry

        static func prefix(of key: Bytes) -> [UInt8] { prefix.storage + hexadecimalDigits(WriteBasis.hash(key)) }

        /// The letter is a capital for a relative write.
        static func key(of key: Bytes, _ basis: WriteBasis, _ number: UInt64) -> Bytes {
            let letter: UInt8 = UInt8(ascii: basis.kind == .deletion ? "d" : basis.kind == .edit ? "e" : "c")
            return Bytes(prefix(of: key) + [basis.isRelative ? letter - 32 : letter] + hexadecimalDigits(number))
        }

        private var letter: UInt8 { entry.key.slice.dropFirst(Self.prefix.count + 16).first ?? 0 }
        var isCreation: Bool { letter | 32 == UInt8(ascii: "c") }
        var value: Bytes? { letter == UInt8(ascii: "d") ? nil : entry.value }
        var id: UInt64 { WriteBasis.hash(entry.key) }

        func isShown(as current: Entry?) -> Bool {
            value == current?.value && (letter >= UInt8(ascii: "a") || entry.version.origin == current?.version.origin)
        }
    }

    /// Whether a key is that of a write's record, and so none of the application's.
    package static func isWriteRecord(_ key: Bytes) -> Bool {
        // Making the prefix allocates, and each new key comes here.
        key.slice.first == UInt8(ascii: "~") && key.hasPrefix(WriteRecord.prefix)
    }
}

extension Gossip.Node {
    private typealias Record = Gossip.WriteRecord

    /// The conflicts of all keys, and the writes of which only some entries have arrived.
    ///
    /// - Complexity: O(entries log entries).
    package var conflicts: [(key: Bytes, conflict: WriteConflict)] {
        var found: [(key: Bytes, conflict: WriteConflict)] = []
        forEachEntry { entry in
            guard !Gossip.isWriteRecord(entry.key) else { return }
            let losers: [WriteConflict] = records(of: entry.key)
                .filter { !$0.isShown(as: entry) && ($0.value != nil || entry.value != nil) }
                .map { WriteConflict(id: $0.id, value: $0.value) }
            for conflict in WriteConflict.all(of: entry.key, shown: entry.value, losers: losers, valueOf: value(of:)) {
                found.append((entry.key, conflict))
            }
        }
        return found
    }

    /// Returns the basis of an ordinary write, if the key's earlier writes have had one.
    func basis(of value: Bytes?, for key: Bytes) -> WriteBasis? {
        guard hasWriteRecords, signing == nil, !records(of: key).isEmpty else { return nil }
        return WriteBasis(of: value, seen: self.value(of: key))
    }

    /// Writes or deletes a key, or dismisses a conflict, with the outputs of ``Gossip/Command/set(key:value:)``.
    package mutating func write(
        _ key: Bytes, _ value: Bytes?, on basis: WriteBasis, at now: Instant, into outbox: inout Effects
    ) {
        if let reason = rejection(of: key, value) { return outbox.output(.rejected(key: key, reason)) }
        let version: Gossip.Version = nextVersion(at: now)
        let entries: [Gossip.Entry] =
            switch basis.kind {
            case .dismissal: records(of: key).filter { $0.id == basis.identity }.map { removal(of: $0, at: version) }
            case .creation, .conversion: creation(key, value, basis, version)
            case .edit, .deletion: edit(key, value, basis, version)
            }
        for entry in entries { put(entry, at: now, into: &outbox) }
        outbox.output(.stored(key: key, version: self.version(of: key) ?? version))
        for entry in entries { report(entry, into: &outbox) }
        guard settings.pushesOnSet, !entries.isEmpty else { return }
        if entries.reduce(Reconciliation.listOverhead, { $0 + $1.wireCount }) <= settings.bodyLimit {
            return spread(entries, except: nil, at: now, into: &outbox)
        }
        for entry in entries { spread([entry], except: nil, at: now, into: &outbox) }
    }

    private func creation(_ key: Bytes, _ value: Bytes?, _ basis: WriteBasis, _ now: Gossip.Version) -> [Gossip.Entry] {
        let current: Gossip.Entry? = reconciler.replica.store.item(key)
        let takesEffect: Bool =
            current?.value == basis.seen && (current == nil || basis.seen != nil || !basis.isInitial)
        // A value that is created after a deletion is another than the one that was deleted.
        let salt: UInt64 = basis.kind == .conversion ? 1 : takesEffect ? current?.version.stamp.rawValue ?? 0 : 0
        let name: Bytes = Record.key(of: key, basis, WriteBasis.mix(basis.identity, salt))
        guard version(of: name) == nil else { return [] }
        let record: Gossip.Entry = makeEntry(name, value, creationVersion(after: nil, at: now), expires: nil)
        guard takesEffect else { return [record] }
        return records(of: key).filter { $0.isShown(as: current) }.map { removal(of: $0, at: now) }
            + [record, makeEntry(key, value, creationVersion(after: current?.version.stamp, at: now), expires: nil)]
    }

    private func edit(_ key: Bytes, _ value: Bytes?, _ basis: WriteBasis, _ now: Gossip.Version) -> [Gossip.Entry] {
        let (current, all): (Gossip.Entry?, [Record]) = (reconciler.replica.store.item(key), records(of: key))
        let isCurrent: Bool = current?.value == basis.seen
        guard basis.seen != nil else { return [] }
        let replaced: [Record] = all.filter { isCurrent ? $0.isShown(as: current) : $0.value == basis.seen }
        var entries: [Gossip.Entry] = replaced.map { removal(of: $0, at: now) }
        // An ordinary write has no record yet.
        if !isCurrent, let current, let unseen = current.value, !all.contains(where: { $0.isShown(as: current) }) {
            let name: Bytes = Record.key(of: key, WriteBasis(of: unseen, seen: nil), current.version.stamp.rawValue)
            entries.append(makeEntry(name, unseen, now, expires: nil))
        }
        // Each writer reuses the key of its record, unless that holds a conflict.
        var number: UInt64 = id.rawValue
        var name: Bytes = Record.key(of: key, basis, number)
        while self.value(of: name) != nil, !entries.contains(where: { $0.key == name }) {
            number &+= 1
            name = Record.key(of: key, basis, number)
        }
        return entries.filter { $0.key != name }
            + [makeEntry(name, value ?? Bytes(), now, expires: nil), makeEntry(key, value, now, expires: nil)]
    }

    private func records(of key: Bytes) -> [Record] {
        let prefix: Bytes = Bytes(Record.prefix(of: key))
        var found: [Record] = []
        reconciler.replica.store.forEach(in: Reconciliation.KeyRange(prefix, nil)) { slot in
            guard slot.item.key.hasPrefix(prefix) else { return false }
            if !slot.item.isTombstone { found.append(Record(entry: slot.item)) }
            return true
        }
        return found
    }

    /// Returns a tombstone that beats every equal creation, or else this record but not its writer's next one.
    private func removal(of record: Record, at now: Gossip.Version) -> Gossip.Entry {
        Gossip.Entry(key: record.entry.key, value: nil, version: record.isCreation ? now : record.entry.version)
            .markedPermanent
    }

    /// Returns a version above a stamp, and below those of the edits that others have made since.
    private func creationVersion(after found: Gossip.Stamp?, at now: Gossip.Version) -> Gossip.Version {
        let time: UInt64 = now.stamp.milliseconds
        // The first creations rank below every date. A simulated clock starts at zero, and leaves less room.
        let (span, age): (UInt64, UInt64) = time < 1 << 31 ? (1 << 15, time / 4) : (1 << 42, time)
        guard let found, found.rawValue > span else {
            return Gossip.Version(
                stamp: Gossip.Stamp((found == nil ? span : 2 * span) - min(age, span - 1)), origin: id)
        }
        // The logarithm of the time since then, with 32 steps for each doubling, takes less than a millisecond.
        let elapsed: UInt64 = max(time, found.milliseconds) - found.milliseconds
        let exponent: Int = max(0, 58 - elapsed.leadingZeroBitCount)
        let logarithm: UInt64 = UInt64(exponent) * 32 + elapsed >> UInt64(exponent)
        return Gossip.Version(stamp: Gossip.Stamp(found.rawValue + 2_048 - logarithm), origin: id)
    }
}
