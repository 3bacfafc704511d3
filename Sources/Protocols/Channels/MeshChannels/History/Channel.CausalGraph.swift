extension Channel {
    /// The hash DAG of the applied batches, with a vector clock for each batch.
    ///
    /// Each author has one **branch**, the chain of its batches, and each equivocation starts another branch for that
    /// author. A batch's clock holds the last operation number that it had seen on each branch, so one comparison tells
    /// whether it had seen an operation. Branch indices depend on the order of arrival and never leave this node.
    struct CausalGraph: Sendable {
        struct Vertex: Sendable {
            let hash: BatchHash
            let author: NodeID
            let first: UInt32
            let last: UInt32
            /// The effective timestamp, which is later than those of all dependencies.
            let stamp: Stamp
            /// The time on the author's clock; zero if it is unknown.
            let time: Stamp
            /// The author's time if the stamp is far later, and so shows a wrong clock among the dependencies.
            var date: Stamp {
                time != .zero && time.advanced(by: HybridLogicalClock.defaultDriftLimit) < stamp ? time : stamp
            }
            let branch: Int32
            /// The offset of the batch's vector clock in ``clocks``, and its length.
            fileprivate let clock: Int32
            fileprivate let width: Int32
            /// The offset of the batch's dependencies in `parents`.
            fileprivate let parentsOffset: Int32
        }

        /// The metadata of a batch that the graph needs, without its operations.
        struct BatchHeader: Sendable {
            var hash: BatchHash
            var author: NodeID
            var first: UInt32
            var last: UInt32
            /// The time on the author's clock, or the effective timestamp.
            var stamp: Stamp
            /// The time on the author's clock, if it is known.
            var time: Stamp = .zero
        }

        struct Branch: Sendable {
            let author: NodeID
            /// The operation number after which this branch forked off another; 0 for the author's first branch.
            let start: UInt32
            /// The indices of the branch's vertices, in ascending order.
            fileprivate(set) var vertices: [Int32] = []
            fileprivate(set) var last: UInt32
        }

        /// The applied batches in order of application, which is a topological order.
        private(set) var vertices: [Vertex] = []
        private var clocks: [UInt32] = []
        private var parents: [Int32] = []
        private(set) var branches: [Branch] = []
        private var authors = SortedMap<NodeID, [Int32]>()
        private var table: IndexTable = IndexTable()
        /// The indices of the batches that no other batch depends on.
        private(set) var heads: [Int32] = []
        /// The sum of all batch hashes, which is equal for equal graphs.
        private(set) var sum: UInt64 = 0
        private(set) var forgotten: ForgottenHistory = ForgottenHistory()
        /// For each vertex of a checkpoint, whether it stands for several batches.
        private var merged: [Bool] = []

        /// Whether any author has equivocated.
        var hasForks: Bool { branches.count > authors.count }

        /// Whether a vertex stands for several batches, and has only the hash of the last.
        func isMerged(_ index: Int) -> Bool { index < merged.count && merged[index] }

        /// Returns the indices of an author's branches.
        func branches(of author: NodeID) -> [Int32] { authors[author] ?? [] }

        /// Returns the index of a batch, or `nil` if it is unknown.
        ///
        /// - Complexity: O(1) on average.
        func index(of hash: BatchHash) -> Int? {
            guard hash != .none else { return nil }
            // A new batch usually depends on the latest one.
            if vertices.last?.hash == hash { return vertices.count - 1 }
            return table.index(of: hash.low) { vertices[$0].hash == hash }
        }

        /// Returns the first dependency of a batch that is not in the graph, or `nil` if none is missing.
        func missing(for batch: Batch) -> BatchHash? {
            if batch.previous != .none, index(of: batch.previous) == nil { return batch.previous }
            return batch.dependencies.first { index(of: $0) == nil }
        }

        /// Whether a batch continues its author's operation numbers; all of its dependencies must be in the graph.
        func isValid(_ batch: Batch) -> Bool {
            guard batch.previous != .none else { return batch.first == 1 }
            guard let index = index(of: batch.previous) else { return false }
            return vertices[index].author == batch.author && vertices[index].last + 1 == batch.first
        }

        /// Adds a valid batch whose dependencies are all in the graph.
        ///
        /// - Complexity: O(branches and dependencies).
        /// - Returns: The index of the batch, and whether it is an equivocation.
        mutating func add(_ batch: Batch) -> (index: Int, isEquivocation: Bool) {
            let previous = index(of: batch.previous)
            let parentsOffset = parents.count
            if let previous { parents.append(Int32(previous)) }
            for hash in batch.dependencies {
                if let parent = index(of: hash) { parents.append(Int32(parent)) }
            }
            return add(
                BatchHeader(
                    hash: batch.hash, author: batch.author, first: batch.first, last: batch.last, stamp: batch.time,
                    time: batch.time),
                after: previous, parentsOffset: parentsOffset)
        }

        /// - Parameters:
        ///   - previous: The index of the author's previous batch.
        ///   - dependencies: The indices of all dependencies, starting with the previous batch.
        mutating func add(_ name: BatchHeader, after previous: Int?, dependencies: [Int32]) -> (
            index: Int, isEquivocation: Bool
        ) {
            parents += dependencies
            return add(name, after: previous, parentsOffset: parents.count - dependencies.count)
        }

        /// Adds a batch whose dependencies are at the end of `parents`.
        private mutating func add(_ name: BatchHeader, after previous: Int?, parentsOffset: Int) -> (
            index: Int, isEquivocation: Bool
        ) {
            let index = vertices.count
            let (branch, isEquivocation) = branch(after: previous, for: name)
            let start = clocks.count
            let width = branches.count
            for _ in 0..<width { clocks.append(0) }
            var stamp = name.stamp
            for offset in parentsOffset..<parents.count {
                let parent = parents[offset]
                join(Int(parent), start, &stamp)
                heads.removeAll { $0 == parent }
            }
            clocks[start + branch] = name.last
            branches[branch].vertices.append(Int32(index))
            branches[branch].last = name.last
            vertices.append(
                Vertex(
                    hash: name.hash, author: name.author, first: name.first, last: name.last, stamp: stamp,
                    time: name.time,
                    branch: Int32(branch), clock: Int32(start), width: Int32(width), parentsOffset: Int32(parentsOffset)
                ))
            table.insert(index, hash: name.hash.low)
            heads.append(Int32(index))
            sum = sum &+ name.hash.low
            return (index, isEquivocation)
        }

        /// Joins a dependency's vector clock and timestamp into those of the new batch.
        private mutating func join(_ parent: Int, _ start: Int, _ stamp: inout Stamp) {
            let other = vertices[parent]
            for branchIndex in 0..<Int(other.width)
            where clocks[Int(other.clock) + branchIndex] > clocks[start + branchIndex] {
                clocks[start + branchIndex] = clocks[Int(other.clock) + branchIndex]
            }
            if other.stamp >= stamp { stamp = other.stamp.next }
        }

        /// Returns the branch that an author's next batch extends, creating it if necessary.
        private mutating func branch(after previous: Int?, for name: BatchHeader) -> (Int, isEquivocation: Bool) {
            let number = nextBranch(after: previous)
            if number < branches.count { return (number, false) }
            let (author, start) = (name.author, name.first - 1)
            branches.append(Branch(author: author, start: start, last: start))
            authors[author, default: []].append(Int32(number))
            return (number, authors[author, default: []].count > 1)
        }

        /// Returns the branch of a batch that follows `previous`; `branches.count` means a new branch.
        func nextBranch(after previous: Int?) -> Int {
            guard let previous else { return branches.count }
            let branch = Int(vertices[previous].branch)
            return branches[branch].last == vertices[previous].last ? branch : branches.count
        }

        /// Returns the author's last batch; after an equivocation, the one with the highest operation number.
        func latest(of author: NodeID) -> Int? {
            var best: Int?
            for branch in authors[author] ?? [] {
                guard let last = branches[Int(branch)].vertices.last.map({ Int($0) }) else { continue }
                guard let present = best else {
                    best = last
                    continue
                }
                let (old, new) = (vertices[present], vertices[last])
                if old.last < new.last || (old.last == new.last && old.hash < new.hash) { best = last }
            }
            return best
        }

        /// The last operation of each author, sorted by author.
        var versionVector: [OperationReference] {
            zip(authors.keys, authors.values).map { author, list in
                OperationReference(author, list.reduce(0) { max($0, branches[Int($1)].last) })
            }
        }

        /// Visits the batches beyond a version vector in causal order, until `body` returns `false`.
        ///
        /// - Complexity: O(branches) for each visited batch.
        func forEach(after versionVector: [OperationReference], _ body: (Vertex) -> Bool) {
            var cursors = [Int](repeating: 0, count: branches.count)
            for end in versionVector {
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

        /// Whether an author is known to have signed two batches with the same operation number.
        func hasEquivocated(_ author: NodeID) -> Bool { (authors[author]?.count ?? 0) > 1 }

        /// Returns the last operation number that a batch had seen on a branch.
        func clock(of index: Int, _ branch: Int) -> UInt32 {
            let vertex = vertices[index]
            return branch < Int(vertex.width) ? clocks[Int(vertex.clock) + branch] : 0
        }

        /// Returns the index of the batch that contains an operation.
        ///
        /// - Complexity: O(log batches of the branch).
        func index(of dot: Dot) -> Int {
            let list = branches[Int(dot.branch)].vertices
            return Int(list[list.lowerBound { vertices[Int($0)].last < dot.number }])
        }

        /// Returns the indices of a batch's direct dependencies.
        func parents(of index: Int) -> ArraySlice<Int32> {
            let end = index + 1 < vertices.count ? Int(vertices[index + 1].parentsOffset) : parents.count
            return parents[Int(vertices[index].parentsOffset)..<end]
        }

        /// Returns the position of an operation in the total order.
        func version(of dot: Dot) -> TotalOrderKey {
            let vertex = vertices[index(of: dot)]
            return TotalOrderKey(stamp: vertex.stamp, author: vertex.author, number: dot.number, hash: vertex.hash)
        }
    }
}

// MARK: - Restoring

extension Channel.CausalGraph {
    /// Creates a graph whose branches are still empty.
    init(branches list: [(author: NodeID, start: UInt32)], _ history: Channel.ForgottenHistory) {
        self.init()
        for (author, start) in list {
            authors[author, default: []].append(Int32(branches.count))
            branches.append(Branch(author: author, start: start, last: start))
        }
        forgotten = history
    }

    /// Adds the next vertex of a branch, with a clock instead of dependencies.
    mutating func restore(_ name: BatchHeader, on branch: Int, clock: [UInt32], isMerged: Bool) {
        merged.append(isMerged)
        branches[branch].vertices.append(Int32(vertices.count))
        branches[branch].last = name.last
        table.insert(vertices.count, hash: name.hash.low)
        vertices.append(
            Vertex(
                hash: name.hash, author: name.author, first: name.first, last: name.last, stamp: name.stamp,
                time: name.time, branch: Int32(branch), clock: Int32(clocks.count), width: Int32(clock.count),
                parentsOffset: 0))
        clocks += clock
    }

    /// Adds to the clock of the last batch what it had seen through dependencies that have been forgotten.
    mutating func restore(past: Channel.BranchVersionVector) {
        guard let vertex = vertices.last else { return }
        for branch in 0..<Int(vertex.width) where branch != Int(vertex.branch) {
            clocks[Int(vertex.clock) + branch] = max(clocks[Int(vertex.clock) + branch], past[branch])
        }
    }

    mutating func restore(heads: [Int], sum: UInt64) { (self.heads, self.sum) = (heads.map { Int32($0) }, sum) }
}
