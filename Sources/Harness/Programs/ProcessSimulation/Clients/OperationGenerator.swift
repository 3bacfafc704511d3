import HistoryCheckers
import MeshCore
import Scenarios

/// Chooses the operations of all clients, which share their keys; no value is written twice.
struct OperationGenerator: Sendable {
    /// A register or list is replaced by a new key after this many writes.
    ///
    /// That keeps the search for an order short, and leaves old data that only the audit reads. At the default rate, a
    /// key lasts for about seven seconds.
    private static let writesPerKey: Int = 16
    /// Long enough for two reads and two writes, which write skew needs.
    private static let longestTransaction: Int = 4
    /// Large enough that some transfers exceed the balance within a short run.
    private static let largestAmount: Int = ExpectedState.openingBalance / 2

    let kind: Scenario.GeneratedWorkload
    /// The number of keys so far, with the retired ones.
    private(set) var keyCount: Int
    private var activeKeys: [Int]
    private var writeCounts: SortedMap<Int, Int> = SortedMap()
    private var valueCount: Int = 0
    /// The value that each register was last seen to have.
    private var lastValues: SortedMap<Int, Int> = SortedMap()
    /// The release that a client makes next, and whether its acquire is known to have succeeded.
    private var dueReleases: SortedMap<Int, (operation: ClientOperation, wasGranted: Bool)> = SortedMap()
    /// The releases for acquires that may take effect at any time, and would then block a lock that never expires.
    private var spareReleases: [ClientOperation] = []

    init(_ kind: Scenario.GeneratedWorkload, _ workloads: [Scenario.Workload]) {
        self.kind = kind
        let usual = kind == .bank ? 5 : kind == .register || kind == .listAppend ? 3 : 1
        keyCount = workloads.compactMap { $0.keys.map { Int($0.count.value) } }.max() ?? usual
        activeKeys = Array(0..<keyCount)
    }

    /// Returns a random operation of a workload.
    mutating func next(of workload: Scenario.Workload, client: Int, _ bits: UInt64) -> ClientOperation {
        var steps: [ClientOperation.Step] = []
        for index in 0...Self.number(below: Self.longestTransaction, bits, 1) {
            let bits = Random.further(bits, UInt64(10 + index))
            let operation = make(name(in: workload, bits), key: key(in: workload, bits), client: client, bits)
            guard case .transaction(let step) = operation else { return operation }
            steps += step
        }
        return .transaction(steps)
    }

    /// Returns an operation with a name from `mix`, or the one that must precede it.
    mutating func make(_ name: Bytes, key: Int, client: Int, _ bits: UInt64) -> ClientOperation {
        let isRead = name == kind.operations[0]
        let amount = 1 + Self.number(below: Self.largestAmount, bits, 2)
        switch kind {
        case .register:
            if name == "cas", let old = lastValues[key] { return .cas(key: key, from: old, to: newValue()) }
            return isRead ? .read(key: key) : .write(key: key, newValue())
        case .set: return isRead ? .read(key: key) : .add(key: key, newValue())
        case .counter: return isRead ? .read(key: key) : .add(key: key, amount)
        case .queue: return isRead ? .dequeue(key: key) : .enqueue(key: key, newValue())
        case .lock: return dueReleases[client]?.operation ?? .acquire(key: key, holder: newValue())
        case .bank:
            let other = (key + 1 + Self.number(below: keyCount - 1, bits, 3)) % keyCount
            return isRead ? .readBalances(count: keyCount) : .transfer(from: other, to: key, amount: amount)
        case .listAppend: return .transaction([.init(key: key, element: isRead ? nil : newValue())])
        }
    }

    mutating func note(_ reply: AdapterReply, to operation: ClientOperation, client: Int) {
        switch operation {
        case .read(let key): if reply.outcome == .ok { lastValues[key] = reply.result?.int }
        case .write(let key, let value), .cas(let key, _, let value):
            if reply.outcome == .ok { lastValues[key] = value }
            if reply.isDeclined { lastValues[key] = nil }
            if reply.outcome != .fail { countWrite(to: key) }
        case .transaction(let steps):
            for step in steps where step.element != nil && reply.outcome != .fail { countWrite(to: step.key) }
        case .acquire(let key, let holder):
            if reply.outcome != .fail {
                dueReleases[client] = (.release(key: key, holder: holder), reply.outcome == .ok)
            } else if reply.isDeclined, let index = spareReleases.firstIndex(where: { $0.key == key }) {
                dueReleases[client] = (spareReleases.remove(at: index), false)
            }
        case .release:
            guard reply.error == nil else { return }
            if reply.isDeclined, dueReleases[client]?.wasGranted == false { spareReleases.append(operation) }
            dueReleases[client] = nil
        case .add, .enqueue, .dequeue, .readBalances, .transfer: break
        }
    }

    /// Counts the writes of an operation that `only` leaves out, so that keys retire at about the same times.
    mutating func skip(_ operation: ClientOperation) {
        switch operation {
        case .write(let key, _), .cas(let key, _, _): countWrite(to: key)
        case .transaction(let steps): for step in steps where step.element != nil { countWrite(to: step.key) }
        case .read, .acquire, .release, .add, .enqueue, .dequeue, .readBalances, .transfer: break
        }
    }

    /// Stops replacing keys, so that the audit knows them all.
    mutating func retireAllKeys() { activeKeys = [] }

    private mutating func newValue() -> Int {
        valueCount += 1
        return valueCount
    }

    private mutating func countWrite(to key: Int) {
        writeCounts[key, default: 0] += 1
        guard writeCounts[key] == Self.writesPerKey, let index = activeKeys.firstIndex(of: key) else { return }
        activeKeys[index] = keyCount
        keyCount += 1
    }

    // MARK: Random choices

    private func name(in workload: Scenario.Workload, _ bits: UInt64) -> Bytes {
        let mix = workload.customMix
        guard !mix.isEmpty else { return kind.operations[Self.number(below: kind.operations.count, bits, 4)] }
        return mix[Self.index(weights: mix.map { Int($0.share.millionths) }, bits, 4)].operation
    }

    private func key(in workload: Scenario.Workload, _ bits: UInt64) -> Int {
        let count = workload.keys.map { Int($0.count.value) } ?? activeKeys.count
        let weights = (1...count).map { workload.keys?.choice == .zipf ? 1_000_000 / $0 : 1 }
        return activeKeys[Self.index(weights: weights, bits, 5)]
    }

    private static func number(below bound: Int, _ bits: UInt64, _ choice: UInt64) -> Int {
        Int(Random.number(below: UInt64(bound), from: Random.further(bits, choice)))
    }

    private static func index(weights: [Int], _ bits: UInt64, _ choice: UInt64) -> Int {
        var point = number(below: weights.reduce(0, +), bits, choice)
        for (index, weight) in weights.enumerated() {
            point -= weight
            if point < 0 { return index }
        }
        return weights.count - 1
    }
}
