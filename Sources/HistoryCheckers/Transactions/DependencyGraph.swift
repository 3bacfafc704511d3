/// The dependencies between committed transactions that hold in every possible version order.
///
/// The first nodes are the transactions. The others are junctions, which replace an edge from each of m transactions to
/// each of n by m + n edges.
struct DependencyGraph {
    enum Kind: UInt8 {
        /// The target wrote a later version than the source.
        case ww
        /// The target read the source's version.
        case wr
        /// The source read a version that precedes the target's: an anti-dependency.
        case rw
        /// A transaction read from the source, and afterwards read the target's version of a key that both wrote.
        case monotonic
        case process
        case realTime
        /// An edge that leaves a junction, and continues the edge that entered it.
        case link

        var bit: UInt8 { 1 << rawValue }
    }

    struct Edge {
        let to: Int32
        /// The next edge from the same node; -1 if there is none.
        let next: Int32
        let fromStep: Int32
        let toStep: Int32
        let kind: Kind
    }

    let transactionCount: Int
    private(set) var edges: [Edge] = []
    private(set) var firstEdges: [Int32]
    /// For each junction in time, the first transaction that it leads to; -1 for a junction of anti-dependencies.
    private var junctionRanks: [Int32] = []
    /// The reads of each version, by `group(of:key:)`.
    let readers: Groups
    /// For each key, the versions whose place in the version order no read shows.
    let unorderedVersions: Groups
    /// The transactions that take part in a lost update.
    private(set) var lostUpdaters: [Int32] = []

    var nodeCount: Int { firstEdges.count }

    /// Builds the graph, and adds the anomalies that it meets to the table.
    init(_ table: inout TransactionTable) {
        transactionCount = table.count
        firstEdges = [Int32](repeating: -1, count: table.count)
        readers = Groups(table.steps.count, into: table.steps.count + table.keys.count) { [steps = table.steps] in
            let step = steps[$0]
            return step.source == TransactionTable.initial ? steps.count + Int(step.key) : Int(step.source)
        }
        unorderedVersions = Groups(table.steps.count, into: table.keys.count) { index in
            let step = table.steps[index]
            guard step.finalWrite == index, step.position == TransactionTable.unread else { return -1 }
            let isUsable = table.areLists ? table.isOrdered[Int(step.key)] : !table.isAmbiguous[Int(step.key)]
            return isUsable && table.isCommitted[Int(step.transaction)] ? Int(step.key) : -1
        }
        edges.reserveCapacity(2 * table.steps.count + 4 * table.count)
        addClientOrder(table)
        addReads(&table)
        for key in 0..<table.keys.count {
            if table.areLists {
                if table.isOrdered[key] { addAppendOrder(of: key, table) }
            } else {
                addAntiDependencies(from: readers[table.steps.count + key], to: unorderedVersions[key], table)
            }
        }
        addMonotonicViews(&table)
    }

    /// The position of a node in the order of invocations.
    func rank(of node: Int) -> Int { node < transactionCount ? node : Int(junctionRanks[node - transactionCount]) }

    mutating func add(_ kind: Kind, from: Int32, to: Int32, steps: (from: Int32, to: Int32) = (-1, -1)) {
        guard from != to else { return }
        edges.append(Edge(to: to, next: firstEdges[Int(from)], fromStep: steps.from, toStep: steps.to, kind: kind))
        firstEdges[Int(from)] = Int32(edges.count - 1)
    }

    private mutating func add(_ kind: Kind, _ from: Int32, _ to: Int32, _ table: TransactionTable) {
        add(kind, from: table[from].transaction, to: table[to].transaction, steps: (from, to))
    }

    private mutating func addJunction(rank: Int32) -> Int32 {
        firstEdges.append(-1)
        junctionRanks.append(rank)
        return Int32(firstEdges.count - 1)
    }

    /// Adds the order of each process, and real time as a chain of junctions.
    ///
    /// No such edge leaves a transaction with an unknown outcome, which may commit at any later time.
    private mutating func addClientOrder(_ table: TransactionTable) {
        var endings = [Int32](repeating: -1, count: table.history.eventCount)
        var processes = Numbering()
        var latest: [Int32] = []
        var (position, junction): (Int, Int32) = (0, -1)
        for transaction in 0..<Int32(table.count) where table.isCommitted[Int(transaction)] {
            let record = table.history.records[Int(transaction)]
            let hasEnded = table.outcomes[Int(transaction)] == .ok
            if hasEnded { endings[record.completed] = transaction }
            if record.process != .null {
                let process = processes.add(record.process)
                if process == latest.count { latest.append(-1) }
                if latest[process] >= 0, table.history.records[Int(latest[process])].completed < record.invoked {
                    add(.process, from: latest[process], to: transaction)
                }
                if hasEnded { latest[process] = transaction }
            }
            guard record.hasInvocation else { continue }
            let previous = junction
            while position < record.invoked {
                if endings[position] >= 0 {
                    if junction == previous { junction = addJunction(rank: transaction) }
                    add(.realTime, from: endings[position], to: junction)
                }
                position += 1
            }
            if previous >= 0 { add(.link, from: previous, to: junction) }
            if junction >= 0 { add(.link, from: junction, to: transaction) }
        }
    }

    /// Adds what follows from the reads of each version, and from the writes that the readers made afterwards.
    private mutating func addReads(_ table: inout TransactionTable) {
        var updates: [Int32] = []
        for version in 0..<table.steps.count + table.keys.count where !readers.range(version).isEmpty {
            let isWritten = version < table.steps.count
            updates.removeAll(keepingCapacity: true)
            var firstRead: Int32 = -1
            for read in readers[version] {
                if isWritten { add(.wr, Int32(version), read, table) }
                let update = table[read].finalWrite
                guard update > read, update != updates.last else { continue }
                updates.append(update)
                if updates.count == 1 { firstRead = read } else { reportLostUpdate(firstRead, read, &table) }
            }
            guard isWritten, !table.areLists, !updates.isEmpty else { continue }
            for update in updates { add(.ww, Int32(version), update, table) }
            addAntiDependencies(from: readers[version], to: updates[...], table)
        }
        // An intermediate value is no version, but a write that replaces it still follows the write of that value.
        for (write, read) in table.intermediateReads where !table.areLists && table[read].finalWrite > read {
            add(.ww, write, table[read].finalWrite, table)
        }
    }

    private mutating func reportLostUpdate(_ first: Int32, _ second: Int32, _ table: inout TransactionTable) {
        let transactions = [table[first].transaction, table[second].transaction]
        lostUpdaters += transactions
        let cycle = [(first, second), (second, first)].map { read, other in
            CycleEdge(
                from: table[read].transaction, to: table[other].transaction, kind: .rw, fromStep: read,
                toStep: table[other].finalWrite)
        }
        table.report("lost-update", .snapshotIsolation, transactions, cycle: cycle) {
            "T1 and T2 read the same version of \($0.name(ofKey: $0[first].key)) and both wrote to it, "
                + "which is G-single in either order"
        }
    }

    private mutating func addAppendOrder(of key: Int, _ table: TransactionTable) {
        // Read uncommitted may show the append of a transaction that never commits, so the order must also hold
        // without those whose outcome is unknown.
        var (latest, latestCertain): (Int32, Int32) = (-1, -1)
        var reads = readers[table.steps.count + key]
        for append in table.appendOrders[key] where append >= 0 && table.isCommitted[Int(table[append].transaction)] {
            for read in reads { add(.rw, read, append, table) }
            reads = readers[Int(append)]
            if latest >= 0 { add(.ww, latest, append, table) }
            if table.outcomes[Int(table[append].transaction)] == .ok {
                if latestCertain >= 0 && latestCertain != latest { add(.ww, latestCertain, append, table) }
                latestCertain = append
            }
            latest = append
        }
        for append in unorderedVersions[key] {
            if latest >= 0 { add(.ww, latest, append, table) }
            if latestCertain >= 0 && latestCertain != latest { add(.ww, latestCertain, append, table) }
        }
        addAntiDependencies(from: reads, to: unorderedVersions[key], table)
    }

    /// Adds an anti-dependency from each read to each write, in linear space; both lists must be ascending.
    private mutating func addAntiDependencies(
        from reads: ArraySlice<Int32>, to writes: ArraySlice<Int32>, _ table: TransactionTable
    ) {
        if reads.count <= 2 || writes.count <= 2 {
            for read in reads { for write in writes { add(.rw, read, write, table) } }
            return
        }
        let junction = addJunction(rank: -1)
        for write in writes { add(.link, from: junction, to: table[write].transaction, steps: (-1, write)) }
        // A reader that is one of the writers would reach itself through the junction. Two such readers already
        // form a cycle, so only the first one needs all of its edges.
        var firstOwnWrite: Int32?
        var remaining = writes
        for read in reads {
            let own = table[read].finalWrite
            while let write = remaining.first, table[write].transaction < table[read].transaction {
                remaining.removeFirst()
            }
            if remaining.first != own {
                add(.rw, from: table[read].transaction, to: junction, steps: (read, -1))
            } else if let firstOwnWrite {
                add(.rw, read, firstOwnWrite, table)
            } else {
                firstOwnWrite = own
                for write in writes { add(.rw, read, write, table) }
            }
        }
    }
}
