extension Channel {
    /// Which batches are known, and what each of them had seen.
    ///
    /// Every author has a **branch**: batches that follow each other. A fork begins another branch of the same author.
    /// A batch's clock has the last number that it had seen on each branch, so one comparison tells whether it had
    /// seen an operation. The order of branches depends on the order of arrival; nothing that leaves this node does.
    struct Graph: Sendable {
        struct Vertex: Sendable {
            let mark: Mark
            let author: NodeID
            let first: UInt32
            let last: UInt32
            /// Above the stamps of everything that the author had seen.
            let stamp: Stamp
            let branch: Int32
            /// Where its clock begins in ``clocks``, and how many branches it has.
            fileprivate let clock: Int32
            fileprivate let width: Int32
            /// Where the places of the batches that it names begin in ``parents``.
            fileprivate let seen: Int32
        }

        /// What stays of a batch when its operations are forgotten.
        struct Name: Sendable {
            var mark: Mark
            var author: NodeID
            var first: UInt32
            var last: UInt32
            /// The author's clock, or the effective stamp.
            var stamp: Stamp
        }

        struct Branch: Sendable {
            let author: NodeID
            /// The number after which the branch left another one; 0 for the author's first.
            let start: UInt32
            /// Its vertices, ascending.
            fileprivate(set) var vertices: [Int32] = []
            fileprivate(set) var last: UInt32
        }

        /// In an order of arrival: causes before their effects.
        private(set) var vertices: [Vertex] = []
        private var clocks: [UInt32] = []
        private var parents: [Int32] = []
        private(set) var branches: [Branch] = []
        private var authors = SortedMap<NodeID, [Int32]>()
        private var table = Table()
        /// The latest batches: those that no other one had seen.
        private(set) var heads: [Int32] = []
        /// The sum of all marks: equal graphs have equal sums.
        private(set) var sum: UInt64 = 0

        /// The place of a batch; `nil` if it is not known.
        ///
        /// - Complexity: O(1) on average.
        func place(of mark: Mark) -> Int? { table.place(of: mark, vertices) }

        /// A batch that this one had seen and that is not known; `nil` if none is missing.
        func missing(for batch: Batch) -> Mark? {
            if batch.previous != .none, table.place(of: batch.previous, vertices) == nil { return batch.previous }
            return batch.seen.first { table.place(of: $0, vertices) == nil }
        }

        /// Whether a batch continues its author's numbers; all that it names must be known.
        func isValid(_ batch: Batch) -> Bool {
            guard batch.previous != .none else { return batch.first == 1 }
            guard let place = table.place(of: batch.previous, vertices) else { return false }
            return vertices[place].author == batch.author && vertices[place].last + 1 == batch.first
        }

        /// Adds a valid batch after everything that it had seen.
        ///
        /// - Complexity: O(branches and named batches).
        /// - Returns: Its place, and whether it made a fork.
        mutating func add(_ batch: Batch) -> (place: Int, isFork: Bool) {
            let previous = table.place(of: batch.previous, vertices)
            var named: [Int32] = []
            if let previous { named.append(Int32(previous)) }
            for mark in batch.seen {
                if let parent = table.place(of: mark, vertices) { named.append(Int32(parent)) }
            }
            return add(
                Name(mark: batch.mark, author: batch.author, first: batch.first, last: batch.last, stamp: batch.time),
                after: previous, seeing: named)
        }

        /// - Parameters:
        ///   - previous: The author's batch before this one.
        ///   - named: The places of all batches that it names, the previous one first.
        mutating func add(_ name: Name, after previous: Int?, seeing named: [Int32]) -> (place: Int, isFork: Bool) {
            let place = vertices.count
            let (branch, isFork) = branch(after: previous, of: name.author)
            let start = clocks.count
            let width = branches.count
            for _ in 0..<width { clocks.append(0) }
            var stamp = name.stamp
            let seen = parents.count
            for parent in named { join(Int(parent), start, &stamp) }
            clocks[start + branch] = name.last
            branches[branch].vertices.append(Int32(place))
            branches[branch].last = name.last
            vertices.append(
                Vertex(
                    mark: name.mark, author: name.author, first: name.first, last: name.last, stamp: stamp,
                    branch: Int32(branch), clock: Int32(start), width: Int32(width), seen: Int32(seen)))
            table.insert(at: place, vertices)
            heads = heads.filter { !named.contains($0) }
            heads.append(Int32(place))
            sum = sum &+ name.mark.low
            return (place, isFork)
        }

        /// Adds what a named batch had seen.
        private mutating func join(_ parent: Int, _ start: Int, _ stamp: inout Stamp) {
            let other = vertices[parent]
            for index in 0..<Int(other.width) where clocks[Int(other.clock) + index] > clocks[start + index] {
                clocks[start + index] = clocks[Int(other.clock) + index]
            }
            if other.stamp >= stamp { stamp = other.stamp.next }
            parents.append(Int32(parent))
        }

        /// The branch that an author's next batch continues, or a new one.
        private mutating func branch(after previous: Int?, of author: NodeID) -> (Int, isFork: Bool) {
            let number = nextBranch(after: previous)
            if number < branches.count { return (number, false) }
            let start = previous.map { vertices[$0].last } ?? 0
            branches.append(Branch(author: author, start: start, last: start))
            authors[author, default: []].append(Int32(number))
            return (number, authors[author, default: []].count > 1)
        }

        /// The branch of a batch behind this one; the number of branches stands for a new one.
        func nextBranch(after previous: Int?) -> Int {
            guard let previous else { return branches.count }
            let branch = Int(vertices[previous].branch)
            return branches[branch].last == vertices[previous].last ? branch : branches.count
        }

        /// The last batch of an author; of several after a fork, that with the largest number.
        func latest(of author: NodeID) -> Int? {
            var best: Int?
            for branch in authors[author] ?? [] {
                guard let last = branches[Int(branch)].vertices.last.map({ Int($0) }) else { continue }
                guard let present = best else {
                    best = last
                    continue
                }
                let (old, new) = (vertices[present], vertices[last])
                if old.last < new.last || (old.last == new.last && old.mark < new.mark) { best = last }
            }
            return best
        }

        /// The last operation of each author, ascending.
        var ends: [Reference] {
            zip(authors.keys, authors.values).map { author, list in
                Reference(author, list.reduce(0) { max($0, branches[Int($1)].last) })
            }
        }

        /// Visits the batches behind the last operations of authors, causes first, as long as `body` returns `true`.
        ///
        /// - Complexity: O(branches) for each visited batch.
        func forEach(behind ends: [Reference], _ body: (Vertex) -> Bool) {
            var cursors = [Int](repeating: 0, count: branches.count)
            for end in ends {
                for branch in authors[end.author] ?? [] {
                    let list = branches[Int(branch)].vertices
                    cursors[Int(branch)] = list.lowerBound { vertices[Int($0)].last <= end.number }
                }
            }
            while true {
                var next = vertices.count
                for (branch, cursor) in zip(branches, cursors) where cursor < branch.vertices.count {
                    next = min(next, Int(branch.vertices[cursor]))
                }
                guard next < vertices.count, body(vertices[next]) else { return }
                cursors[Int(vertices[next].branch)] += 1
            }
        }

        /// Whether an author is known to have forked.
        func hasForked(_ author: NodeID) -> Bool { (authors[author]?.count ?? 0) > 1 }

        /// The last number that a batch had seen on a branch.
        func clock(of place: Int, _ branch: Int) -> UInt32 {
            let vertex = vertices[place]
            return branch < Int(vertex.width) ? clocks[Int(vertex.clock) + branch] : 0
        }

        /// The batch with an operation.
        ///
        /// - Complexity: O(log batches of the branch).
        func place(of dot: Dot) -> Int {
            let list = branches[Int(dot.branch)].vertices
            return Int(list[list.lowerBound { vertices[Int($0)].last < dot.number }])
        }

        /// The batches that a vertex names.
        func parents(of place: Int) -> ArraySlice<Int32> {
            let end = place + 1 < vertices.count ? Int(vertices[place + 1].seen) : parents.count
            return parents[Int(vertices[place].seen)..<end]
        }

        /// The order of an operation among all.
        func version(of dot: Dot) -> Version {
            let vertex = vertices[place(of: dot)]
            return Version(stamp: vertex.stamp, author: vertex.author, number: dot.number, mark: vertex.mark)
        }
    }
}

// MARK: - References

extension Channel.Graph {
    /// The operation that a batch names; `nil` if the batch had not seen it.
    func resolve(_ reference: Channel.Reference, in place: Int) -> Channel.Dot? {
        guard let list = authors[reference.author] else { return nil }
        if list.count == 1 {
            guard reference.number <= clock(of: place, Int(list[0])), reference.fork == 0 else { return nil }
            return Channel.Dot(branch: list[0], number: reference.number)
        }
        let found = candidates(reference.author, reference.number) { clock(of: place, $0) }
        return Int(reference.fork) < found.count ? found[Int(reference.fork)] : nil
    }

    /// The name of an operation in a batch that had seen everything here.
    func reference(to dot: Channel.Dot, by author: NodeID) -> Channel.Reference? {
        // An operation of the batch itself, which is not here yet.
        guard Int(dot.branch) < branches.count, dot.number <= branches[Int(dot.branch)].last else {
            return Channel.Reference(author, dot.number)
        }
        let owner = branches[Int(dot.branch)].author
        guard hasForked(owner) else { return Channel.Reference(owner, dot.number) }
        let found = candidates(owner, dot.number) { branches[$0].last }
        guard let fork = found.firstIndex(of: dot), fork < 256 else { return nil }
        return Channel.Reference(owner, dot.number, fork: UInt8(fork))
    }

    /// The elements that a batch names together; those that it had not seen are left out.
    func resolve(
        _ span: Channel.Span<Channel.Reference>, in place: Int
    ) -> [Channel.Span<Channel.Dot>] {
        var found: [Channel.Span<Channel.Dot>] = []
        let first = span.first
        var number = first.number
        let last = UInt64(number) + UInt64(UInt(span.count)) - 1
        let end = last < UInt64(UInt32.max) ? UInt32(last) : UInt32.max - 1
        while number <= end {
            let name = Channel.Reference(first.author, number, fork: first.fork)
            guard let dot = resolve(name, in: place) else { break }
            let reach = reach(of: dot, upTo: end) { clock(of: place, $0) }
            found.append(Channel.Span(first: dot, count: Int(reach - number) + 1))
            number = reach + 1
        }
        return found
    }

    /// The names of elements in a batch that had seen everything here.
    func references(
        to span: Channel.Span<Channel.Dot>, by author: NodeID
    ) -> [Channel.Span<Channel.Reference>] {
        var found: [Channel.Span<Channel.Reference>] = []
        var dot = span.first
        let end = dot.number + UInt32(span.count - 1)
        while dot.number <= end {
            guard let name = reference(to: dot, by: author) else { break }
            // The elements of the batch itself are not here yet.
            let isOwn = Int(dot.branch) >= branches.count || dot.number > branches[Int(dot.branch)].last
            let reach = isOwn ? end : reach(of: dot, upTo: end) { branches[$0].last }
            found.append(Channel.Span(first: name, count: Int(reach - dot.number) + 1))
            dot = Channel.Dot(branch: dot.branch, number: reach + 1)
        }
        return found
    }

    /// The last number up to which a name means operations of the same branch.
    ///
    /// After a fork that is the end of a batch: the marks of the next ones may be in another order.
    private func reach(of dot: Channel.Dot, upTo end: UInt32, _ clock: (Int) -> UInt32) -> UInt32 {
        let own = clock(Int(dot.branch))
        var reach = own < end ? own : end
        let author = branches[Int(dot.branch)].author
        guard let list = authors[author], list.count > 1 else { return reach }
        for branch in list {
            let (start, last) = (branches[Int(branch)].start, clock(Int(branch)))
            if start >= dot.number {
                if start < reach { reach = start }
            } else if last >= dot.number {
                let batch = vertices[place(of: Channel.Dot(branch: branch, number: dot.number))]
                if batch.last < reach { reach = batch.last }
            }
        }
        return reach
    }

    /// The operations of an author with one number, in the order of their marks.
    private func candidates(_ author: NodeID, _ number: UInt32, upTo end: (Int) -> UInt32) -> [Channel.Dot] {
        var found: [(mark: Channel.Mark, dot: Channel.Dot)] = []
        for branch in authors[author] ?? [] {
            let index = Int(branch)
            guard branches[index].start < number, number <= end(index) else { continue }
            let dot = Channel.Dot(branch: branch, number: number)
            found.append((vertices[place(of: dot)].mark, dot))
        }
        found.sort { $0.mark < $1.mark }
        return found.map { $0.dot }
    }

    /// Orders the elements of a list that stand at one place.
    func precedes(_ left: Channel.Dot, _ right: Channel.Dot) -> Bool {
        if left.branch == right.branch { return left.number < right.number }
        let (one, other) = (branches[Int(left.branch)].author, branches[Int(right.branch)].author)
        if one != other { return one < other }
        if left.number != right.number { return left.number < right.number }
        return vertices[place(of: left)].mark < vertices[place(of: right)].mark
    }
}

extension Channel.Graph {
    /// Finds a batch by its mark.
    ///
    /// A table of places with open addressing, which is never iterated.
    struct Table: Sendable {
        /// -1 stands for an empty cell.
        private var places: [Int32] = []

        func place(of mark: Channel.Mark, _ vertices: [Vertex]) -> Int? {
            guard !places.isEmpty, mark != .none else { return nil }
            let place = places[cell(of: mark, vertices)]
            return place < 0 ? nil : Int(place)
        }

        /// Adds the last batch.
        ///
        /// - Complexity: O(1), amortised.
        mutating func insert(at place: Int, _ vertices: [Vertex]) {
            if 4 * (place + 1) > 3 * places.count {
                places = [Int32](repeating: -1, count: places.isEmpty ? 8 : 2 * places.count)
                for earlier in 0..<place { places[cell(of: vertices[earlier].mark, vertices)] = Int32(earlier) }
            }
            places[cell(of: vertices[place].mark, vertices)] = Int32(place)
        }

        private func cell(of mark: Channel.Mark, _ vertices: [Vertex]) -> Int {
            let mask = places.count - 1
            var cell = Int(truncatingIfNeeded: mark.low) & mask
            while places[cell] >= 0, vertices[Int(places[cell])].mark != mark { cell = (cell + 1) & mask }
            return cell
        }
    }
}
