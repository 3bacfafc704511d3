import MeshCore

/// All batches of a run, and what follows from some of them by the definitions of the views.
///
/// It shares no code with the views: a value lives until an operation that had seen it replaces it.
struct ChannelLedger: Sendable {
    /// Causes before their effects.
    private(set) var batches: [Channel.Batch] = []
    private(set) var places = SortedMap<Channel.Mark, Int>()
    /// The batches that each one had seen, with itself.
    private var pasts: [BitSet] = []

    /// What a stream, or a key of a map, must show.
    struct Expected: Sendable {
        /// The values of the register, and their batches.
        var writes: [(place: Int, value: Bytes)] = []
        /// The batches that keep each element in the set.
        var elements = SortedMap<Bytes, [Int]>()
        var logCount = 0
        /// `nil` after a reset.
        var sum: Int64? = 0
        var map = SortedMap<Bytes, Expected>()
    }

    /// The batches that one node has applied since its start, and what its streams must show.
    struct Account: Sendable {
        var applied = BitSet()
        var streams = SortedMap<Bytes, Expected>()
    }

    /// Notes a batch if it is new, and returns its place.
    @discardableResult
    mutating func note(_ batch: Channel.Batch) -> Int {
        if let place = places[batch.mark] { return place }
        var past = BitSet([batches.count])
        for cause in batch.seen + [batch.previous] { if let place = places[cause] { past.formUnion(pasts[place]) } }
        places[batch.mark] = batches.count
        batches.append(batch)
        pasts.append(past)
        return batches.count - 1
    }

    /// The account of a node that has read its disk or a state.
    func account(of node: Channel.Node) -> Account {
        var account = Account()
        for place in batches.indices where node.hasApplied(batches[place].mark) { book(place, in: &account) }
        return account
    }

    func book(_ place: Int, in account: inout Account) {
        account.applied.insert(place)
        for operation in batches[place].operations {
            book(operation.change, place, in: &account.streams[operation.stream, default: Expected()])
        }
    }

    private func book(_ change: Channel.Change<Channel.Reference>, _ place: Int, in expected: inout Expected) {
        switch change {
        case .write(let value, over: _):
            expected.writes.removeAll { pasts[place].contains($0.place) }
            if let value { expected.writes.append((place, value)) }
        case .insert(let value, over: _): expected.elements[value, default: []].append(place)
        case .remove(let value, over: _): expected.elements[value, default: []].removeAll { pasts[place].contains($0) }
        case .append: expected.logCount += 1
        case .add(let amount): expected.sum? &+= amount
        case .reset: expected.sum = nil
        case .at(let key, let change): book(change, place, in: &expected.map[key, default: Expected()])
        case .pass, .type, .place, .erase, .drop: break
        }
    }
}

extension ChannelLedger.Expected {
    /// How the views differ, and whether they show something that was removed; `nil` if they are right.
    func difference(from content: Channel.Content) -> (text: String, isBack: Bool)? {
        let (values, entries) = (content.register.values.count, content.log.entries.count)
        if values != writes.count { return ("has \(values) values instead of \(writes.count)", values > writes.count) }
        // Longer values may stand in pieces.
        for value in content.register.values
        where value.count <= 1_024 && !writes.contains(where: { $0.value == value }) {
            return ("has \(value), which is none of its values", false)
        }
        if entries != logCount { return ("has \(entries) entries instead of \(logCount)", false) }
        if let sum, sum != content.counter.value { return ("is \(content.counter.value) instead of \(sum)", false) }
        for (value, keepers) in zip(elements.keys, elements.values)
        where keepers.isEmpty == content.set.contains(value) {
            return keepers.isEmpty ? ("has \(value), which was removed", true) : ("lacks \(value)", false)
        }
        for (key, expected) in zip(map.keys, map.values) {
            if let (text, isBack) = expected.difference(from: content.map[key] ?? .empty) {
                return ("at \(key) \(text)", isBack)
            }
        }
        return nil
    }
}
