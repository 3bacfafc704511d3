/// State-based merging of two replicas, which is needed to load a ``Channel/LegacySnapshot`` with several parts.
///
/// The result is the same as if one replica had received all batches. Each replica knows which batches it contains, so
/// a value that is visible in only one of them is either new to the other or was removed there.
extension Channel.Replica {
    /// Merges in everything that another replica has applied; neither replica may have pending batches.
    ///
    /// - Complexity: O(batches and contents of the other replica), plus O(log contents) for each new one.
    package mutating func merge(_ other: Channel.Replica) {
        guard !graph.vertices.isEmpty else {
            (graph, contents) = (other.graph, other.contents)
            return
        }
        let union = Channel.GraphUnion(other.graph, into: &graph)
        for stream in other.contents.keys where !contents.contains(stream) { contents[stream] = Channel.Content() }
        for (index, stream) in contents.keys.enumerated() {
            contents[at: index].merge(other.contents[stream] ?? Channel.Content(), union)
        }
    }
}

extension Channel {
    /// The union of two replicas' causal graphs, which records which replica had each batch.
    struct GraphUnion: Sendable {
        private let theirs: CausalGraph
        private let graph: CausalGraph
        /// The index in the merged graph of each batch of the other replica.
        private let indices: [Int32]
        /// The number of batches before the merge; new batches have this index or a higher one.
        private let knownCount: Int

        init(_ theirs: CausalGraph, into graph: inout CausalGraph) {
            knownCount = graph.vertices.count
            var indices: [Int32] = []
            indices.reserveCapacity(theirs.vertices.count)
            for (index, vertex) in theirs.vertices.enumerated() {
                if let present = graph.index(of: vertex.hash) {
                    indices.append(Int32(present))
                    continue
                }
                let parents = theirs.parents(of: index).map { indices[Int($0)] }
                let name = CausalGraph.BatchHeader(
                    hash: vertex.hash, author: vertex.author, first: vertex.first, last: vertex.last,
                    stamp: vertex.stamp)
                let previous = vertex.first > 1 ? parents.first.map { Int($0) } : nil
                indices.append(Int32(graph.add(name, after: previous, dependencies: parents).index))
            }
            self.theirs = theirs
            self.graph = graph
            self.indices = indices
        }

        /// Translates a dot of the other replica into a dot of the merged graph.
        func local(_ dot: Dot) -> Dot {
            Dot(branch: graph.vertices[Int(indices[theirs.index(of: dot)])].branch, number: dot.number)
        }

        /// Whether only the other replica had an operation.
        func isNew(_ dot: Dot) -> Bool { graph.index(of: dot) >= knownCount }

        /// Whether the other replica has applied an operation.
        func isTheirs(_ dot: Dot) -> Bool { theirs.index(of: graph.vertices[graph.index(of: dot)].hash) != nil }

        func author(of dot: Dot) -> NodeID { graph.branches[Int(dot.branch)].author }

        /// Whether an author has equivocated, possibly with one of the conflicting batches in each replica.
        func hasEquivocated(_ author: NodeID) -> Bool {
            #if MUTANTS
            if Mutant.largerSumTaken.isEnabled { return false }
            #endif
            return graph.hasEquivocated(author)
        }

        /// Splits a range of the other replica's operations at batch boundaries.
        func pieces(of first: Dot, count: Int) -> [(dot: Dot, offset: Int, count: Int, index: Int32)] {
            var pieces: [(dot: Dot, offset: Int, count: Int, index: Int32)] = []
            var offset = 0
            while offset < count {
                let dot = first.advanced(by: offset)
                let index = theirs.index(of: dot)
                let room = Int(theirs.vertices[index].last - dot.number) + 1
                let length = room < count - offset ? room : count - offset
                pieces.append((local(dot), offset, length, indices[index]))
                offset += length
            }
            return pieces
        }

        /// Inserts elements into a list in causal order.
        func add<Unit>(_ additions: [List<Unit>.Addition], to list: inout List<Unit>) {
            let ordered = additions.sorted { left, right in
                left.index == right.index ? left.dot.number < right.dot.number : left.index < right.index
            }
            for added in ordered {
                list.insert(
                    added.units, erased: added.erased, under: added.parent, isLeft: added.isLeft, at: added.dot, graph)
            }
        }
    }
}

extension Channel.Content {
    fileprivate mutating func merge(_ other: Channel.Content, _ union: Channel.GraphUnion) {
        register.merge(other.register, union)
        counter.merge(other.counter, union)
        set.merge(other.set, union)
        log.merge(other.log, union)
        text.merge(other.text, union)
        list.merge(other.list, union)
        for key in other.map.keys where !map.contains(key) { map[key] = Channel.Content() }
        for (index, key) in map.keys.enumerated() { map[at: index].merge(other.map[key] ?? Channel.Content(), union) }
    }
}

extension Channel.Register {
    fileprivate mutating func merge(_ other: Channel.Register, _ union: Channel.GraphUnion) {
        let theirs = other.entries.map { Entry(dot: union.local($0.dot), version: $0.version, value: $0.value) }
        entries.removeAll { entry in union.isTheirs(entry.dot) && !theirs.contains { $0.dot == entry.dot } }
        entries += theirs.filter { union.isNew($0.dot) }
        entries.sort { $0.version < $1.version }
    }
}

extension Channel.Counter {
    /// Takes each author's total from the replica that has seen more of that author, unless the author equivocated.
    fileprivate mutating func merge(_ other: Channel.Counter, _ union: Channel.GraphUnion) {
        for part in other.parts {
            let dot = union.local(part.dot)
            guard union.isNew(dot) else { continue }
            parts.append((dot, part.amount))
            let author = union.author(of: dot)
            if union.hasEquivocated(author) { sums[author, default: AuthorTotal()].total &+= part.amount }
        }
        for (author, theirs) in zip(other.sums.keys, other.sums.values) {
            var sum = sums[author] ?? AuthorTotal()
            if sum.last < theirs.last {
                sum.last = theirs.last
                if !union.hasEquivocated(author) { sum.total = theirs.total }
            }
            if sum.baseNumber == theirs.baseNumber ? sum.base < theirs.base : sum.baseNumber < theirs.baseNumber {
                (sum.baseNumber, sum.base) = (theirs.baseNumber, theirs.base)
            }
            sums[author] = sum
        }
    }
}

extension Channel.ValueSet {
    fileprivate mutating func merge(_ other: Channel.ValueSet, _ union: Channel.GraphUnion) {
        for value in additions.keys {
            #if MUTANTS
            if Mutant.statesUnited.isEnabled { break }
            #endif
            let theirs = (other.additions[value] ?? []).map { union.local($0) }
            let left = additions[value]?.filter { !union.isTheirs($0) || theirs.contains($0) } ?? []
            additions[value] = left.isEmpty ? nil : left
        }
        for (value, dots) in zip(other.additions.keys, other.additions.values) {
            let new = dots.map { union.local($0) }.filter { union.isNew($0) }
            if !new.isEmpty { additions[value, default: []] += new }
        }
    }
}

extension Channel.Log {
    fileprivate mutating func merge(_ other: Channel.Log, _ union: Channel.GraphUnion) {
        let before = entries.count
        for entry in other.entries {
            let dot = union.local(entry.dot)
            if union.isNew(dot) {
                entries.append(Entry(dot: dot, version: entry.version, date: entry.date, value: entry.value))
            }
        }
        if before > 0, entries.count > before { entries.sort { $0.version < $1.version } }
    }
}

extension Channel.List {
    /// Elements of one batch that only the other replica has.
    struct Addition: Sendable {
        let index: Int32
        let dot: Channel.Dot
        let parent: Channel.Dot?
        let isLeft: Bool
        let units: [Unit]
        /// The number of elements if they are already deleted, otherwise 0.
        let erased: Int
    }

    fileprivate mutating func merge(_ other: Channel.List<Unit>, _ union: Channel.GraphUnion) {
        var additions: [Addition] = []
        var erasures: [Channel.Span<Channel.Dot>] = []
        other.forEachRun { run in
            let units = run.isErased ? [] : other.units(of: run)
            for (dot, offset, count, index) in union.pieces(of: run.first, count: Int(run.count)) {
                guard union.isNew(dot) else {
                    if run.isErased { erasures.append(Channel.Span(first: dot, count: count)) }
                    continue
                }
                let start = units.startIndex + offset
                let parent =
                    offset > 0
                    ? union.local(run.first.advanced(by: offset - 1))
                    : run.parent == .root ? nil : union.local(run.parent)
                additions.append(
                    Addition(
                        index: index, dot: dot, parent: parent, isLeft: offset == 0 && run.isLeft,
                        units: run.isErased ? [] : Array(units[start..<start + count]),
                        erased: run.isErased ? count : 0))
            }
        }
        for span in erasures { erase(span) }
        union.add(additions, to: &self)
    }
}
