extension Channel {
    /// A multi-value register, which can also be read as a last-writer-wins register.
    ///
    /// A write replaces the values that its author had seen. Concurrent values are all kept until the next write.
    /// Once a browser tab has written it, its first value never replaces another, and a losing value stays stored until
    /// a tab dismisses it.
    public struct Register: Sendable {
        struct Entry: Sendable {
            let dot: Dot
            let version: TotalOrderKey
            /// The value as it is stored, with its header if it has one.
            var value: Bytes

            var bareValue: Bytes { Header.split(value).value }
        }

        /// The concurrent values, ordered by version.
        var entries: [Entry] = []

        /// The last-writer-wins value, or `nil` if the register is empty.
        public var value: Bytes? {
            guard hasHeaders else { return entries.last?.value }
            guard entries.count == 1 else { return writes.last { $0.mayShow }?.value }
            let (header, value): (Header, Bytes) = Header.split(entries[0].value)
            return header.hasValue ? value : nil
        }

        /// All concurrent values that no later write has replaced, oldest first, but always ending with ``value``.
        public var values: [Bytes] { writes.filter { $0.mayShow }.map { $0.value } }

        /// Returns the value, using a custom resolver if there are several concurrent ones.
        ///
        /// Every node passes the same values in the same order. The resolver must depend on nothing else, so that the
        /// nodes agree.
        public func value(resolving resolve: ([Bytes]) -> Bytes) -> Bytes? {
            let values: [Bytes] = values
            return values.count > 1 ? resolve(values) : values.last
        }

        mutating func write(_ value: Bytes?, over old: [Dot], _ context: OperationContext) {
            entries.removeAll { old.contains($0.dot) }
            guard let value else { return }
            let entry = Entry(dot: context.dot, version: context.version, value: value)
            #if MUTANTS
            if Mutant.lastArrivalWins.isEnabled { return entries.append(entry) }
            #endif
            entries.insert(entry, at: entries.lowerBound { $0.version < context.version })
        }
    }
}
