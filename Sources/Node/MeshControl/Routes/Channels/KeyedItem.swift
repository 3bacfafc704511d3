import MeshCore
import MeshRuntime

/// An element of a set, a key of a map or a stream of a channel; these are listed in the order of their bytes.
struct KeyedItem: Hashable, Sendable {
    /// The size of a CRDT that is not empty.
    struct Size: Hashable, Sendable {
        let kind: CRDTPath.Kind
        /// The number of elements or bytes, or the value of a counter; `nil` for a map, whose keys are not counted.
        let number: Int64?
    }

    let key: Bytes
    /// The value of the register under a map key.
    var value: Bytes?
    var sizes: [Size] = []

    var byteCount: Int { key.count + (value?.count ?? 0) }
}

extension KeyedItem {
    /// Some items, and the key after which the next ones start.
    struct Page: Sendable {
        var items: [KeyedItem] = []
        var last: Bytes?
        var hasMore: Bool = false

        /// Collects the items of the first keys, within the limits for one step of the channel thread.
        init(_ keys: ArraySlice<Bytes>, after last: Bytes?, limit: Int, _ item: (Bytes) -> KeyedItem?) {
            self.last = last
            var byteCount = 0
            for (examined, key) in keys.enumerated() {
                hasMore =
                    items.count >= limit || byteCount >= Channel.Node.pageByteLimit
                    || examined == Channel.Node.pageScanLimit
                if hasMore { return }
                self.last = key
                guard let found = item(key) else { continue }
                items.append(found)
                byteCount += found.byteCount
            }
        }
    }

    /// Returns the item of a set or a map, or `nil` if the key is absent.
    static func find(_ key: Bytes, in kind: CRDTPath.Kind, of content: Channel.Content, _ node: Channel.Node) -> Self? {
        guard kind == .map else { return content.set.contains(key) ? KeyedItem(key: key) : nil }
        guard let nested = content.map[key], case let sizes = nested.sizes, !sizes.isEmpty else { return nil }
        return KeyedItem(key: key, value: node.value(of: nested.register), sizes: sizes)
    }

    /// Returns the next items of a set or a map.
    static func page(
        of kind: CRDTPath.Kind, of content: Channel.Content, _ node: Channel.Node, after last: Bytes?, limit: Int
    ) -> Page {
        let keys =
            kind == .map
            ? content.map.keys(after: last) : content.set.values[(last.map(content.set.index(after:)) ?? 0)...]
        return Page(keys, after: last, limit: limit) { find($0, in: kind, of: content, node) }
    }

    /// Returns the next streams of a channel.
    static func streams(of node: Channel.Node, after last: Bytes?, limit: Int) -> Page {
        Page(node.storedStreams.keys(after: last), after: last, limit: limit) { name in
            guard !Channel.Node.holdsPieces(name) else { return nil }
            let item = KeyedItem(key: name, sizes: node.storedContent(of: name).sizes)
            // Batches without edits leave an unnamed stream behind.
            return name.isEmpty && item.sizes.isEmpty ? nil : item
        }
    }
}

extension SortedMap<Bytes, Channel.Content> {
    fileprivate func keys(after last: Bytes?) -> ArraySlice<Bytes> {
        guard let (index, isPresent) = last.map(position(of:)) else { return keys[...] }
        return keys[(isPresent ? index + 1 : index)...]
    }
}

extension Channel.Node {
    /// Returns the last-writer-wins value of a stored register.
    func value(of register: Channel.Register) -> Bytes? { register.storedEntries.last.map { reassembled($0).value } }
}

extension Channel.Content {
    /// The sizes of the CRDTs that are not empty.
    var sizes: [KeyedItem.Size] {
        CRDTPath.Kind.allCases.compactMap { kind in
            let count: Int
            switch kind {
            case .counter: return counter.hasAdditions ? KeyedItem.Size(kind: kind, number: counter.value) : nil
            case .map: return map.values.allSatisfy(\.isEmpty) ? nil : KeyedItem.Size(kind: kind, number: nil)
            case .log: count = log.entries.count
            case .register: count = register.values.count
            case .set: count = set.values.count
            case .list: count = list.count
            case .text: count = text.count
            }
            return count > 0 ? KeyedItem.Size(kind: kind, number: Int64(count)) : nil
        }
    }
}
