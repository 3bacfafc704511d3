extension Channel {
    /// Which values of registers and elements of lists a copy showed at one moment.
    ///
    /// The others are replaced for good, wherever all its batches are applied.
    package struct Census: Sendable {
        /// The batches of that moment.
        let cut: Cut
        /// Ascending.
        private var shown: [Span<Dot>] = []

        /// - Complexity: O(contents log contents), without the entries of logs.
        package init(of copy: Copy) {
            self.cut = Cut(everythingIn: copy.graph)
            add(copy.contents)
            shown.sort { $0.first < $1.first }
        }

        private mutating func add(_ map: SortedMap<Bytes, Content>) {
            for content in map.values {
                for entry in content.register.entries { shown.append(Span(first: entry.dot, count: 1)) }
                content.list.forEachRun { run in
                    if !run.isErased { shown.append(Span(first: run.first, count: Int(run.count))) }
                }
                add(content.map)
            }
        }

        /// Whether a value had been written, and was not shown.
        func isReplaced(_ dot: Dot) -> Bool {
            #if MUTANTS
            if Mutant.laterValueDropped.isPlanted, !cut.contains(dot) { return true }
            #endif
            guard cut.contains(dot) else { return false }
            let next = shown.lowerBound { $0.first <= dot }
            guard next > 0, shown[next - 1].first.branch == dot.branch else { return true }
            return dot.number - shown[next - 1].first.number >= UInt32(shown[next - 1].count)
        }
    }
}

extension Channel.Copy {
    /// Whether a view shows a hole of one of these applied batches.
    func showsHole(of batches: some Sequence<Channel.Batch>) -> Bool {
        var holes: [Channel.Dot] = []
        for batch in batches where !batch.holes.isEmpty {
            guard let place = graph.place(of: batch.mark) else { continue }
            for number in batch.holes {
                holes.append(Channel.Dot(branch: graph.vertices[place].branch, number: number))
            }
        }
        return !holes.isEmpty && !holes.allSatisfy(Channel.Census(of: self).isReplaced)
    }
}
