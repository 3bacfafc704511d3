/// A sorted map whose subscript lends a value instead of copying it.
///
/// A connection owns its queues, which a change through `SortedMap`'s optional subscript would copy every time.
struct InPlaceMap<Key: Comparable & Sendable, Value: Sendable>: Sendable {
    /// The keys, in ascending order.
    private(set) var keys: [Key] = []
    private var values: [Value?] = []

    var count: Int { keys.count }

    func contains(_ key: Key) -> Bool { position(of: key).isPresent }

    /// - Complexity: O(log `count`), and O(`count`) if a key is added or removed.
    subscript(key: Key) -> Value? {
        _read {
            let (index, isPresent) = position(of: key)
            if isPresent { yield values[index] } else { yield nil }
        }
        _modify {
            let index = reserve(key)
            yield &values[index]
            removeIfEmpty(at: index)
        }
    }

    @inline(never)
    private func position(of key: Key) -> (index: Int, isPresent: Bool) {
        var (low, high) = (0, keys.count)
        while low < high {
            let middle = (low + high) / 2
            if keys[middle] < key { low = middle + 1 } else { high = middle }
        }
        return (low, low < keys.count && keys[low] == key)
    }

    @inline(never)
    private mutating func reserve(_ key: Key) -> Int {
        let (index, isPresent) = position(of: key)
        if !isPresent {
            keys.insert(key, at: index)
            values.insert(nil, at: index)
        }
        return index
    }

    @inline(never)
    private mutating func removeIfEmpty(at index: Int) {
        guard case .none = values[index] else { return }
        keys.remove(at: index)
        values.remove(at: index)
    }
}
