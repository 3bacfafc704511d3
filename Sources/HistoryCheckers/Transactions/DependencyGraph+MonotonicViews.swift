/// Monotonic atomic view: once a transaction has read from another, it sees all writes of that one, or later versions.
extension DependencyGraph {
    /// - Complexity: For each pair of a reader and a writer, about the size of the smaller one.
    mutating func addMonotonicViews(_ table: inout TransactionTable) {
        let byKey = Groups(table.steps.count, into: table.keys.count) { Int(table.steps[$0].key) }
        var latestReader = [Int32](repeating: -1, count: table.count)
        for reader in 0..<table.count {
            let range = table.stepRange(of: reader)
            for witness in range.dropLast() where table.steps[witness].source >= 0 {
                let writer = Int(table[table.steps[witness].source].transaction)
                guard latestReader[writer] != reader else { continue }
                latestReader[writer] = Int32(reader)
                let (later, written) = (witness + 1..<range.upperBound, table.stepRange(of: writer))
                if later.count <= max(8, written.count) {
                    for read in later where table.steps[read].source != TransactionTable.noVersion {
                        let key = table.steps[read].key
                        guard let step = Self.firstStep(on: key, in: written, byKey, table) else { continue }
                        require(Int32(read), toSee: table.steps[step].finalWrite, after: Int32(witness), &table)
                    }
                    continue
                }
                for write in written where table.steps[write].finalWrite == write {
                    var rest = later
                    while let read = Self.firstStep(on: table.steps[write].key, in: rest, byKey, table) {
                        require(Int32(read), toSee: Int32(write), after: Int32(witness), &table)
                        // A writer that the transaction meets here for the first time bounds the remaining reads.
                        let source = table.steps[read].source
                        if source >= 0 && latestReader[Int(table[source].transaction)] != reader { break }
                        rest = read + 1..<rest.upperBound
                    }
                }
            }
        }
    }

    /// The first of some steps that concerns a key.
    private static func firstStep(
        on key: Int32, in range: Range<Int>, _ byKey: Groups, _ table: TransactionTable
    ) -> Int? {
        guard range.count > 8 else { return range.first { table.steps[$0].key == key } }
        let group = byKey.range(Int(key))
        var (low, high) = (group.lowerBound, group.upperBound)
        while low < high {
            let middle = (low + high) / 2
            if byKey.members[middle] < range.lowerBound { low = middle + 1 } else { high = middle }
        }
        return low < group.upperBound && byKey.members[low] < range.upperBound ? Int(byKey.members[low]) : nil
    }

    private mutating func require(
        _ read: Int32, toSee write: Int32, after witness: Int32, _ table: inout TransactionTable
    ) {
        let step = table[read]
        guard write >= 0, step.source != write, step.source != TransactionTable.noVersion else { return }
        let writer = table[write].transaction
        if step.source >= 0 && !table.areLists {
            return add(.monotonic, from: writer, to: table[step.source].transaction, steps: (write, read))
        }
        guard !table.areLists || table.isOrdered[Int(step.key)] && table[write].position >= step.position else {
            return
        }
        let cycle = [
            CycleEdge(from: writer, to: step.transaction, kind: .wr, fromStep: table[witness].source, toStep: witness),
            CycleEdge(from: step.transaction, to: writer, kind: .rw, fromStep: read, toStep: write),
        ]
        table.report("G-single", .monotonicAtomicView, [], cycle: cycle) { _ in
            "fractured read: T2 saw a write of T1, and afterwards missed one"
        }
    }

    /// Replaces the `monotonic` edges of a cycle by assumed version orders, and adds the cycle that each opposite order
    /// would cause.
    static func cases(ofMonotonicCycle cycle: [CycleEdge], _ table: TransactionTable) -> [[CycleEdge]] {
        var cases = [cycle]
        for (index, edge) in cycle.enumerated() where edge.kind == .monotonic {
            let read = table[edge.toStep]
            cases[0][index] = CycleEdge(
                from: edge.from, to: edge.to, kind: .ww, fromStep: edge.fromStep, toStep: read.source, isAssumed: true)
            for witness in table.stepRange(of: Int(read.transaction)) {
                let source = table.steps[witness].source
                guard source >= 0, table[source].transaction == edge.from else { continue }
                cases.append([
                    CycleEdge(
                        from: edge.from, to: read.transaction, kind: .wr, fromStep: source, toStep: Int32(witness)),
                    CycleEdge(
                        from: read.transaction, to: edge.from, kind: .rw, fromStep: edge.toStep, toStep: edge.fromStep,
                        isAssumed: true),
                ])
                break
            }
        }
        return cases
    }
}
