extension Reconciliation {
    /// The items of one side with all data for comparisons, updated by every change.
    struct Replica<Item: Named>: Sendable {
        private(set) var store: Store<Item>
        private var index = Index()
        private var sketch: Sketch
        /// Lets a peer estimate the size of the difference.
        private(set) var strata = Strata()

        init(_ key: KeyedHash.Key) {
            self.store = Store(key)
            self.sketch = Sketch(salt: Replica.salt(key))
        }

        /// Takes items over.
        ///
        /// - Complexity: O(items).
        init(_ stored: Store<Item>, _ key: KeyedHash.Key) {
            self.init(key)
            if stored.key == key {
                store = stored
                stored.forEach { slot in
                    index.insert(slot.hash, slot.item.name)
                    strata.insert(slot.hash, salt: sketch.salt)
                }
            } else {
                stored.forEach { put($0.item) }
            }
        }

        /// The key of mapping and checks, which reveals nothing about the key for the hashes of items.
        static func salt(_ key: KeyedHash.Key) -> UInt64 {
            var hash = KeyedHash(key)
            hash.mix(0x7379_6d62_6f6c_7321)
            return hash.finish()
        }

        /// The sum of all items' hashes.
        var hash: UInt64 { store.hash }
        var count: Int { store.count }
        /// The key of mapping and checks.
        var salt: UInt64 { sketch.salt }

        /// Stores an item, perhaps in place of another with its name.
        ///
        /// - Complexity: O(log count), plus O(log symbols).
        /// - Returns: The replaced item.
        @discardableResult
        mutating func put(_ item: Item) -> Item? {
            let (new, old) = store.put(item)
            if let old { leave(old.hash) }
            index.insert(new, item.name)
            sketch.insert(new)
            strata.insert(new, salt: sketch.salt)
            return old?.item
        }

        /// Gives items another form with the same name and hash, which no comparison notices.
        mutating func reform(_ form: (Item) -> Item?) { store.reform(form) }

        /// Removes and returns an item.
        mutating func remove(_ name: Bytes) -> Item? {
            guard let old = store.remove(name) else { return nil }
            leave(old.hash)
            return old.item
        }

        private mutating func leave(_ hash: UInt64) {
            index.remove(hash)
            sketch.remove(hash)
            strata.remove(hash, salt: sketch.salt)
        }

        /// The item with this hash.
        ///
        /// - Complexity: O(log count).
        func item(hashed hash: UInt64) -> Item? { index.name(of: hash).flatMap { store.item($0) } }

        func holds(_ hash: UInt64) -> Bool { index.name(of: hash) != nil }

        /// The present state, for a stream of symbols that continues while the state changes.
        ///
        /// - Complexity: O(1); the next change copies the affected parts.
        var view: View<Item> { View(store: store, sketch: sketch) }

        /// The first symbols, at least `count`.
        ///
        /// - Complexity: O(1) if there were as many before, otherwise O(count).
        mutating func sketch(of count: Int) -> Sketch {
            sketch.grow(to: count, over: store)
            return sketch
        }
    }

    /// A state that does not change.
    struct View<Item: Named>: Sendable {
        let store: Store<Item>
        var sketch: Sketch

        var hash: UInt64 { store.hash }

        /// The first symbols, at least `count`.
        mutating func sketch(of count: Int) -> Sketch {
            sketch.grow(to: count, over: store)
            return sketch
        }
    }
}

extension Reconciliation.Sketch {
    /// Extends the sketch to at least `count` symbols, to twice its length, and to 64.
    ///
    /// So a peer that requests a few more symbols each time does not cause an iteration of the state each time.
    ///
    /// - Complexity: O(items log `count`) if it was shorter.
    fileprivate mutating func grow<Item>(to count: Int, over store: Reconciliation.Store<Item>) {
        guard count > self.count else { return }
        extend(to: max(count, 2 * self.count, 64)) { show in store.forEach { show($0.hash) } }
    }
}
