/// The rules of `WriteBasis` for a register, whose entries are the writes that nobody has replaced.
extension Channel.Register {
    /// An entry, and what has become of it.
    struct Write {
        enum Fate {
            /// It is the value, unless another such write ranks higher.
            case standing
            /// A later write has seen it lose.
            case beaten
            /// It equals a creation that was replaced.
            case spent
        }

        let entry: Entry
        let header: Header
        let value: Bytes
        var fate: Fate = .standing
        var isConflict: Bool = false

        /// The same on every node, and for equal creations.
        var id: UInt64 {
            header.hasIdentity
                ? header.identity : WriteBasis.mix(entry.version.author.rawValue, UInt64(entry.version.number))
        }

        var mayShow: Bool { fate == .standing && header.hasValue }

        /// A long value is known here only by its size.
        func has(_ seen: Bytes?) -> Bool {
            value == seen || KeyValueStore.Manifest(value).map { $0.valueByteCount == seen?.count } ?? false
        }
    }

    /// Whether the register has ever had a write with a basis.
    var hasHeaders: Bool { entries.contains { Header.isPresent(in: $0.value) } }

    /// The entries by ascending rank: creations, newest first, and then all others, oldest first.
    var writes: [Write] {
        var all: [Write] = []
        var (spent, beaten): ([UInt64], [UInt64]) = ([], [])
        for entry in entries {
            let (header, value): (Header, Bytes) = Header.split(entry.value)
            all.insert(Write(entry: entry, header: header, value: value), at: header.kind == .creation ? 0 : all.count)
            spent += header.spent
            beaten += header.beaten
        }
        guard all.count > 1 else { return all }
        let converted: [UInt64] = all.filter { $0.header.kind == .conversion }.map { $0.id }
        for (index, write) in all.enumerated() {
            if beaten.contains(write.id) { all[index].fate = .beaten }
            if spent.contains(write.id) || write.header.kind == .creation && converted.contains(write.id) {
                all[index].fate = .spent
            }
        }
        let shown: Write? = all.last { $0.mayShow }
        for (index, write) in all.enumerated() where write.fate != .spent && write.id != shown?.id {
            all[index].isConflict =
                write.header.hasValue
                ? write.value != shown?.value || write.header.isRelative
                : write.header.kind == .deletion && shown != nil
                    && (write.fate == .beaten || shown?.header.kind == .edit)
        }
        return all
    }

    /// The writes that have lost, and were not dismissed.
    package var conflicts: [WriteConflict] {
        var found: [WriteConflict] = []
        guard entries.count > 1 else { return found }
        for write in writes where write.isConflict && !found.contains(where: { $0.id == write.id }) {
            found.append(WriteConflict(id: write.id, value: write.header.hasValue ? write.value : nil))
        }
        return found
    }

    /// Returns what a write stores, and the entries that it replaces.
    ///
    /// - Parameter basis: Without one, the writer has seen the register as it is. The dismissal of 0 empties it.
    func outcome(writing value: Bytes?, on basis: WriteBasis?) -> (stored: Bytes?, replaced: [Entry]) {
        guard basis != WriteBasis(dismissing: 0) else { return (nil, entries) }
        guard basis != nil || hasHeaders || Header.isPresent(in: value ?? Bytes()) else { return (value, entries) }
        let all: [Write] = writes
        let shown: Write? = all.last { $0.mayShow }
        let basis: WriteBasis = basis ?? WriteBasis(of: value, seen: shown?.value)
        let isCurrent: Bool = basis.kind != .dismissal && shown?.has(basis.seen) ?? (basis.seen == nil)
        var header: Header = Header()
        (header.kind, header.isRelative, header.identity) = (basis.kind, basis.isRelative, basis.identity)

        var replaced: [Entry] = []
        for write in all {
            let isReplaced: Bool =
                basis.kind == .dismissal
                ? write.isConflict && write.id == basis.identity || write.header.kind == .dismissal
                : isCurrent ? !write.isConflict : write.mayShow && write.has(basis.seen)
            guard isReplaced else {
                if isCurrent || write.fate == .beaten, !header.beaten.contains(write.id) {
                    header.beaten.append(write.id)
                }
                continue
            }
            replaced.append(write.entry)
            for creation in write.header.spent { header.spend(creation) }
            if write.header.hasIdentity, basis.kind != .conversion || write.id != basis.identity {
                header.spend(write.id)
            }
        }
        // A value that is created after a deletion is another than the one that was deleted.
        if basis.kind == .creation, isCurrent, !basis.isInitial {
            for earlier in header.spent + header.beaten { header.identity = WriteBasis.mix(header.identity, earlier) }
        }
        let isRepeated: Bool =
            header.hasIdentity
            && all.contains {
                $0.header.spent.contains(header.identity) || $0.header.kind == header.kind && $0.id == header.identity
            }
        let isIdle: Bool = basis.kind == .deletion ? basis.seen == nil : basis.kind == .dismissal && replaced.isEmpty
        return isRepeated || isIdle ? (nil, []) : (header.joined(with: value ?? Bytes()), replaced)
    }

    func change(writing value: Bytes?, on basis: WriteBasis?) -> Channel.Change<Channel.Dot> {
        let (stored, replaced): (Bytes?, [Entry]) = outcome(writing: value, on: basis)
        return .write(stored, over: replaced.map { $0.dot })
    }
}

extension Channel.Content {
    /// Calls `body` with each conflict of the register and of those in maps, and with the keys that lead to it.
    ///
    /// - Complexity: O(keys log keys).
    package func forEachConflict(under path: [Bytes] = [], _ body: ([Bytes], WriteConflict) -> Void) {
        if path.isEmpty { for conflict in register.conflicts { body(path, conflict) } }
        for (key, inner) in zip(map.keys, map.values) {
            let conflicts: [WriteConflict] = WriteConflict.all(
                of: key, shown: inner.register.value, losers: inner.register.conflicts
            ) { map[$0]?.register.value }
            for conflict in conflicts { body(path + [key], conflict) }
            if !inner.map.isEmpty { inner.forEachConflict(under: path + [key], body) }
        }
    }
}
