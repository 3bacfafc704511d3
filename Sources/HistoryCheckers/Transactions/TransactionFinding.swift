/// An anomaly of a transaction history, before it is put into words.
struct TransactionFinding {
    let name: String
    /// The weakest level that forbids it.
    let level: IsolationLevel
    /// What happened; `T1` and `T2` stand for the first two `transactions`.
    let summary: String
    var transactions: [Int32] = []
    /// Cycles of which every version order has at least one; the first one gives the anomaly its name.
    var cycles: [[CycleEdge]] = []
    /// How often it was found.
    var count: Int = 1
}

/// A dependency between two transactions on a cycle.
struct CycleEdge: Equatable {
    var from: Int32
    var to: Int32
    var kind: DependencyGraph.Kind
    /// The step of `from` that causes the dependency; -1 for the order of clients.
    var fromStep: Int32 = -1
    /// The step of `to` that causes the dependency; -1 for the order of clients.
    var toStep: Int32 = -1
    /// Whether the dependency exists only in some version orders.
    var isAssumed: Bool = false
}

/// Adya's classes of cycles, from the most to the least severe.
enum CycleClass: Int {
    case writes, informationFlow, single, nonadjacent, antiDependency

    init(_ cycle: [CycleEdge]) {
        let antiDependencies = cycle.indices.filter { cycle[$0].kind == .rw }
        if antiDependencies.contains(where: { cycle[($0 + 1) % cycle.count].kind == .rw }) {
            self = .antiDependency
        } else if antiDependencies.isEmpty {
            self = cycle.contains { $0.kind == .wr } ? .informationFlow : .writes
        } else {
            self = antiDependencies.count == 1 ? .single : .nonadjacent
        }
    }

    var name: String {
        switch self {
        case .writes: "G0"
        case .informationFlow: "G1c"
        case .single: "G-single"
        case .nonadjacent: "G-nonadjacent"
        case .antiDependency: "G2-item"
        }
    }

    var meaning: String {
        switch self {
        case .writes: "whose writes have no consistent order"
        case .informationFlow: "each of which depends on the one before"
        case .single: "with one anti-dependency: a transaction missed a write that precedes it"
        case .nonadjacent: "with anti-dependencies that are not adjacent, as in a long fork"
        case .antiDependency: "with adjacent anti-dependencies, as in write skew"
        }
    }
}

extension TransactionFinding {
    /// Names a set of cycles after the least severe one, since only that much is true of every version order.
    init(cycles: [[CycleEdge]], base: IsolationLevel.Base) {
        let classes = cycles.map { CycleClass($0) }
        let orders = cycles.map { cycle -> IsolationLevel.Order in
            cycle.contains { $0.kind == .realTime }
                ? .realTime : cycle.contains { $0.kind == .process } ? .session : .any
        }
        var main = 0
        for index in cycles.indices
        where (classes[index].rawValue, orders[index].rawValue) > (classes[main].rawValue, orders[main].rawValue) {
            main = index
        }
        let order = orders.max { $0.rawValue < $1.rawValue } ?? .any
        var cycles = cycles
        cycles.insert(cycles.remove(at: main), at: 0)
        self.init(
            name: classes[main].name + order.suffix, level: IsolationLevel(base, order),
            summary: "a cycle of \(cycles[0].count) transactions \(classes[main].meaning)", cycles: cycles)
    }
}
