extension Channel {
    /// The effects of the edits of a batch under construction, which the later edits of that batch must see.
    ///
    /// A draft holds a single map key or set element where possible, so that changing it does not copy a large CRDT.
    struct Drafts {
        /// The part of a stream that an edit reads and changes.
        private struct Scope: Comparable {
            enum Kind: UInt8 { case key, element, rest }

            let stream: Bytes
            let kind: Kind
            let name: Bytes

            init(_ request: EditRequest) {
                stream = request.stream
                switch request.edit {
                case .at(let key, _), .clear(let key): (kind, name) = (.key, key)
                case .insert(let value), .remove(let value): (kind, name) = (.element, value)
                case .write, .add, .reset, .append, .type, .erase, .place, .drop: (kind, name) = (.rest, Bytes())
                }
            }

            static func < (left: Scope, right: Scope) -> Bool {
                (left.stream, left.kind.rawValue, left.name) < (right.stream, right.kind.rawValue, right.name)
            }
        }

        private var drafts: SortedMap<Scope, Content> = SortedMap()

        /// Returns the index of the draft for a request, creating the draft from the current contents if necessary.
        mutating func index(for request: EditRequest, in contents: SortedMap<Bytes, Content>) -> Int {
            let scope = Scope(request)
            let (index, isPresent) = drafts.position(of: scope)
            guard !isPresent else { return index }
            var draft = Content()
            switch scope.kind {
            case .key: draft.map[scope.name] = contents[scope.stream]?.map[scope.name]
            case .element: draft.set.additions[scope.name] = contents[scope.stream]?.set.additions[scope.name]
            case .rest: draft = contents[scope.stream] ?? draft
            }
            drafts[scope] = draft
            return index
        }

        func changes(for request: EditRequest, at index: Int) -> [Change<Dot>]? {
            drafts.values[index].changes(for: request.edit, on: request.basis)
        }

        mutating func apply(_ change: Change<Dot>, at index: Int, _ context: OperationContext, _ graph: CausalGraph) {
            var innermost = change
            while case .at(_, let nested) = innermost { innermost = nested }
            // No edit reads a log, and appending would copy it.
            if case .append = innermost { return }
            drafts[at: index].apply(change, context, graph)
        }
    }
}
