extension Channel {
    /// The CRDTs of a stream or of a map key: one of each type, each empty until it is first edited.
    public struct Content: Sendable {
        public internal(set) var register = Register()
        public internal(set) var counter = Counter()
        public internal(set) var set = ValueSet()
        public internal(set) var log = Log()
        public internal(set) var text = Text()
        public internal(set) var list = List<Bytes>()
        /// The nested CRDTs under each key of the map, some of which may be empty.
        public internal(set) var map = SortedMap<Bytes, Content>()

        init() {}

        /// The content of a stream that has never been edited.
        public static var empty: Content { Content() }

        /// Whether all CRDTs are empty.
        public var isEmpty: Bool {
            register.value == nil && counter.isEmpty && set.values.isEmpty && log.entries.isEmpty && text.count == 0
                && list.count == 0 && !map.values.contains { !$0.isEmpty }
        }

        /// The keys of the map whose content is not empty, in ascending order.
        public var keys: [Bytes] { map.keys.filter { key in map[key].map { !$0.isEmpty } ?? false } }

        /// Applies an operation whose dependencies have all been applied.
        ///
        /// Concurrent operations commute, so their order of arrival does not affect the result.
        mutating func apply(_ change: Change<Dot>, _ context: OperationContext, _ graph: CausalGraph) {
            switch change {
            case .pass: break
            case .write(let value, let old): register.write(value, over: old, context)
            case .add(let amount): counter.add(amount, context, graph)
            case .reset(let contributions): counter.reset(contributions)
            case .insert(let value, let old): set.insert(value, over: old, context)
            case .remove(let value, let old): set.remove(value, old)
            case .append(let entry): log.append(entry, context)
            case .type(let added, let parent, let isLeft):
                text.insert(added.storage, under: parent, isLeft: isLeft, at: context.dot, graph)
            case .place(let added, let parent, let isLeft):
                list.insert(added, under: parent, isLeft: isLeft, at: context.dot, graph)
            case .erase(let spans): for span in spans { text.erase(span) }
            case .drop(let spans): for span in spans { list.erase(span) }
            case .at(let key, let change): map[key, default: Content()].apply(change, context, graph)
            }
        }

        /// Translates an edit into operations on the current state, or returns `nil` if its position is invalid.
        func changes(for edit: Edit, on basis: WriteBasis? = nil) -> [Change<Dot>]? {
            switch edit {
            case .write(let value): return [register.change(writing: value, on: basis)]
            case .add(let amount): return [.add(amount)]
            case .reset: return [.reset(counter.contributions)]
            case .insert(let value): return [.insert(value, over: set.additions[value] ?? [])]
            case .remove(let value): return [.remove(value, over: set.additions[value] ?? [])]
            case .append(let entry): return [.append(entry)]
            case .type(let added, let index): return text.changes(typing: added, at: index)
            case .erase(let index, let count): return text.changes(erasing: count, at: index)
            case .place(let added, let index):
                guard !added.isEmpty, let (parent, isLeft) = list.anchor(at: index) else { return nil }
                return [.place(added, under: parent, isLeft: isLeft)]
            case .drop(let index, let count): return list.spans(at: index, count: count).map { [.drop($0)] }
            case .at(let key, let edit):
                return (map[key] ?? Content()).changes(for: edit, on: basis)?.map { .at(key, $0) }
            case .clear(let key):
                let inner = map[key] ?? Content()
                let isIdle = basis?.kind == .dismissal ? inner.register.entries.isEmpty : inner.register.value == nil
                let deletion = isIdle ? [] : [inner.register.change(writing: nil, on: basis)]
                return (deletion + inner.clearingChanges).map { .at(key, $0) }
            }
        }

        /// The operations that remove all current content except log entries and the register.
        private var clearingChanges: [Change<Dot>] {
            var changes: [Change<Dot>] = []
            if !counter.isEmpty { changes.append(.reset(counter.contributions)) }
            for (value, dots) in zip(set.additions.keys, set.additions.values) {
                changes.append(.remove(value, over: dots))
            }
            if let spans = text.spans(at: 0, count: text.count), !spans.isEmpty { changes.append(.erase(spans)) }
            if let spans = list.spans(at: 0, count: list.count), !spans.isEmpty { changes.append(.drop(spans)) }
            for (key, content) in zip(map.keys, map.values) {
                // A map that is filled again begins anew, so its keys keep no record of earlier creations.
                let dots = content.register.entries.map { $0.dot }
                if !dots.isEmpty { changes.append(.at(key, .write(nil, over: dots))) }
                changes += content.clearingChanges.map { .at(key, $0) }
            }
            return changes
        }
    }
}

extension Channel.Text {
    func changes(typing added: Bytes, at index: Int) -> [Channel.Change<Channel.Dot>]? {
        guard !added.isEmpty, let (parent, isLeft) = anchor(at: index) else { return nil }
        return [.type(added, under: parent, isLeft: isLeft)]
    }

    func changes(erasing count: Int, at index: Int) -> [Channel.Change<Channel.Dot>]? {
        spans(at: index, count: count).map { [.erase($0)] }
    }
}
