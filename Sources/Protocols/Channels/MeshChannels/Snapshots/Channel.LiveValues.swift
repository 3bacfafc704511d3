extension Channel {
    /// The register values and list elements that were visible in a replica at one point in time.
    ///
    /// Every other value written up to that point is permanently replaced on any replica that has applied the same
    /// batches, so compaction may elide it.
    package struct LiveValues: Sendable {
        /// The batches that had been applied at that point.
        let frontier: BranchVersionVector
        /// The visible values, in ascending order.
        private var visible: [Span<Dot>] = []

        /// Whether it also has text and the elements of sets, which a batch must keep, but no history shows.
        private let hasAllTypes: Bool

        /// - Complexity: O(contents log contents), not counting log entries.
        package init(of replica: Replica, hasAllTypes: Bool = false) {
            self.hasAllTypes = hasAllTypes
            self.frontier = BranchVersionVector(everythingIn: replica.graph)
            add(replica.contents)
            visible.sort { $0.first < $1.first }
        }

        private mutating func add(_ map: SortedMap<Bytes, Content>) {
            for content in map.values {
                for entry in content.register.entries { visible.append(Span(first: entry.dot, count: 1)) }
                content.list.forEachRun { run in
                    if !run.isErased { visible.append(Span(first: run.first, count: Int(run.count))) }
                }
                add(content.map)
                guard hasAllTypes else { continue }
                content.text.forEachRun { run in
                    if !run.isErased { visible.append(Span(first: run.first, count: Int(run.count))) }
                }
                for dots in content.set.additions.values { visible += dots.map { Span(first: $0, count: 1) } }
            }
        }

        /// Whether a value had been written and was no longer visible.
        func isReplaced(_ dot: Dot) -> Bool {
            #if MUTANTS
            if Mutant.laterValueDropped.isEnabled, !frontier.contains(dot) { return true }
            #endif
            guard frontier.contains(dot) else { return false }
            let next = visible.lowerBound { $0.first <= dot }
            guard next > 0, visible[next - 1].first.branch == dot.branch else { return true }
            return dot.number - visible[next - 1].first.number >= UInt32(visible[next - 1].count)
        }
    }
}

extension Channel.Replica {
    /// Whether a CRDT exposes a value that was elided from one of these applied batches.
    func exposesElidedValue(of batches: some Sequence<Channel.Batch>) -> Bool {
        let elided = elidedValues(of: batches)
        return !elided.isEmpty && !elided.allSatisfy(Channel.LiveValues(of: self).isReplaced)
    }

    /// Removes the values that were elided from these applied batches, as the edits that replaced them would have.
    mutating func removeElidedValues(of batches: [Channel.Batch]) {
        let live = Channel.LiveValues(of: self)
        let exposed = elidedValues(of: batches).filter { !live.isReplaced($0) }
        for index in 0..<contents.count { contents[at: index].removeValues(exposed) }
    }

    private func elidedValues(of batches: some Sequence<Channel.Batch>) -> [Channel.Dot] {
        var elided: [Channel.Dot] = []
        for batch in batches where !batch.elided.isEmpty {
            guard let index = graph.index(of: batch.hash) else { continue }
            for number in batch.elided {
                elided.append(Channel.Dot(branch: graph.vertices[index].branch, number: number))
            }
        }
        return elided
    }
}

extension Channel.Content {
    fileprivate mutating func removeValues(_ dots: [Channel.Dot]) {
        register.entries.removeAll { dots.contains($0.dot) }
        for dot in dots { list.erase(Channel.Span(first: dot, count: 1)) }
        for index in 0..<map.count { map[at: index].removeValues(dots) }
    }
}
