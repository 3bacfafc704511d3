import HistoryCheckers

/// A strictly serializable multi-version store with optimistic concurrency control, which can drop one of its rules.
struct SimulatedTransactionStore {
    enum Rule: CaseIterable {
        /// A snapshot contains everything that has committed.
        case freshSnapshots
        /// A snapshot contains what its process has seen before.
        case sessionSnapshots
        /// A transaction aborts if a key that it read has changed.
        case readValidation
        /// All readers see independent writes in one order.
        case oneCommitOrder
        /// A transaction aborts if a key that it writes has changed.
        case firstCommitterWins
        /// All reads of a transaction use one snapshot.
        case snapshotReads
        case readOwnWrites
        /// The writes of a transaction become visible together.
        case atomicVisibility
        case hideAbortedWrites
        case hideIntermediateWrites
        case hideUncommittedWrites
        /// Only one running transaction writes a key.
        case writeLocks
    }

    private struct Running {
        let index: Int
        var steps: [TransactionStep]
        var snapshot = 0
        var done = 0
        /// Set once the store has decided, while the answer is on its way.
        var outcome: History.Outcome?
    }

    var dropped: Rule?
    var areLists: Bool
    var processes = 5
    var activeKeys = 4
    /// The number of transactions after which one key is replaced by a new one.
    var keyLifetime = 12
    /// The mean delay of requests and answers, in units of one read or write.
    var latency = 2
    private var history = History()
    /// For each key, the values and the number of the commit that wrote each.
    private var versions: [[(commit: Int, value: Int)]] = []
    private var commits = 0
    private var running: [Running?] = []
    private var sessions: [Int] = []
    private var lastValue = 0
    private var random: TransactionRandom

    init(dropping dropped: Rule?, areLists: Bool, seed: Int) {
        (self.dropped, self.areLists, random) = (dropped, areLists, TransactionRandom(seed: seed))
    }

    private var writesInPlace: Bool {
        [.hideAbortedWrites, .hideIntermediateWrites, .hideUncommittedWrites, .writeLocks].contains(dropped)
    }

    consuming func run(transactions: Int) -> History {
        running = Array(repeating: nil, count: processes)
        sessions = Array(repeating: 0, count: processes)
        versions = Array(repeating: [], count: transactions / keyLifetime + activeKeys)
        while history.count < transactions || running.contains(where: { $0 != nil }) {
            let process = random.number(below: processes)
            if var transaction = running[process].take() {
                if let outcome = transaction.outcome, random.oneIn(latency) {
                    history.completeTransaction(transaction.index, outcome, transaction.steps, areLists: areLists)
                    continue
                }
                if transaction.done == transaction.steps.count {
                    if transaction.outcome == nil { transaction.outcome = finish(transaction, process) }
                } else if transaction.done > 0 || random.oneIn(latency) {
                    if transaction.done == 0 { transaction.snapshot = snapshot(for: process) }
                    execute(&transaction)
                }
                running[process] = transaction
            } else if history.count < transactions {
                begin(process)
            }
        }
        return history
    }

    private mutating func begin(_ process: Int) {
        var steps: [TransactionStep] = []
        for _ in 0...random.number(below: 5) {
            let key = history.count / keyLifetime + random.number(below: activeKeys)
            func isWritten(_ steps: [TransactionStep]) -> Bool { steps.contains { $0.key == key && $0.written != nil } }
            let isLocked = writesInPlace && dropped != .writeLocks && running.contains { isWritten($0?.steps ?? []) }
            let isIntermediate = writesInPlace && dropped != .hideIntermediateWrites && isWritten(steps)
            // Registers show the order of writes only where a transaction reads the value that it replaces.
            if dropped == .writeLocks && !areLists { steps.append(TransactionStep(key: key)) }
            lastValue += 1
            steps.append(
                TransactionStep(key: key, written: isLocked || isIntermediate || random.oneIn(2) ? nil : lastValue))
        }
        if dropped == .oneCommitOrder {
            let keys = (0..<activeKeys).map { TransactionStep(key: history.count / keyLifetime + $0) }
            steps = steps[0].written == nil ? keys : [steps[0]]
        }
        let index = history.invokeTransaction(steps, process: process, areLists: areLists)
        running[process] = Running(index: index, steps: steps)
    }

    private mutating func snapshot(for process: Int) -> Int {
        guard dropped == .freshSnapshots || dropped == .sessionSnapshots else { return commits }
        return max(dropped == .freshSnapshots ? sessions[process] : 0, commits - random.number(below: 8))
    }

    private mutating func execute(_ transaction: inout Running) {
        let step = transaction.steps[transaction.done]
        defer { transaction.done += 1 }
        if let value = step.written {
            if writesInPlace { versions[step.key].append((0, value)) }
            return
        }
        var snapshot = dropped == .snapshotReads ? commits : transaction.snapshot
        if dropped == .atomicVisibility || dropped == .oneCommitOrder { snapshot -= random.number(below: 4) }
        var visible = versions[step.key][...]
        while let last = visible.last, last.commit > snapshot { visible.removeLast() }
        var list = visible.suffix(areLists ? .max : 1).map { $0.value }
        if !writesInPlace && dropped != .readOwnWrites {
            list += transaction.steps[..<transaction.done].compactMap { $0.key == step.key ? $0.written : nil }
        }
        transaction.steps[transaction.done].read = list
    }

    private mutating func finish(_ transaction: Running, _ process: Int) -> History.Outcome {
        let writes = transaction.steps.filter { $0.written != nil }
        var validated = writes.isEmpty ? [] : dropped == .readValidation ? writes : transaction.steps
        if [.firstCommitterWins, .snapshotReads, .atomicVisibility, .oneCommitOrder].contains(dropped) {
            validated = []
        }
        // A blind write needs no validation to be serializable, and leaves the checker more orders to consider.
        if dropped == nil { validated.removeAll { $0.written != nil } }
        var isCommitted = validated.allSatisfy { versions[$0.key].last?.commit ?? 0 <= transaction.snapshot }
        if dropped == .hideAbortedWrites && random.oneIn(4) {
            isCommitted = false
            for write in writes { versions[write.key].removeAll { $0.value == write.written } }
        }
        sessions[process] = transaction.snapshot
        if isCommitted && !writesInPlace && !writes.isEmpty {
            commits += 1
            for write in writes { versions[write.key].append((commits, write.written ?? 0)) }
            sessions[process] = commits
        }
        return random.oneIn(25) ? .info : isCommitted ? .ok : .fail
    }
}
