import HistoryCheckers
import Testing

@Suite struct TransactionStoreTests {
    /// The strongest level that a store without the rule meets, the next one, and the anomaly that rules that one out.
    private func expectation(_ rule: SimulatedTransactionStore.Rule) -> (meets: String?, breaks: String, by: String) {
        switch rule {
        case .freshSnapshots: ("strong-session-serializable", "strict-serializable", "G-single-realtime")
        case .sessionSnapshots: ("serializable", "strong-session-serializable", "G-single-process")
        case .readValidation: ("strong-snapshot-isolation", "serializable", "G2-item")
        case .oneCommitOrder: ("strong-monotonic-atomic-view", "snapshot-isolation", "G-nonadjacent")
        case .firstCommitterWins: ("strong-monotonic-atomic-view", "snapshot-isolation", "lost-update")
        case .snapshotReads: ("strong-monotonic-atomic-view", "repeatable-read", "G-single")
        case .readOwnWrites: ("strong-monotonic-atomic-view", "snapshot-isolation", "internal")
        case .atomicVisibility: ("strong-read-committed", "monotonic-atomic-view", "G-single")
        case .hideAbortedWrites: ("strong-read-uncommitted", "read-committed", "G1a")
        case .hideIntermediateWrites: ("strong-read-uncommitted", "read-committed", "G1b")
        case .hideUncommittedWrites: ("strong-read-uncommitted", "read-committed", "G1c")
        case .writeLocks: (nil, "read-uncommitted", "G0")
        }
    }

    @Test(arguments: SimulatedTransactionStore.Rule.allCases, [true, false])
    func aStoreWithoutOneRuleShowsItsAnomalyAndMeetsTheWeakerLevels(
        rule: SimulatedTransactionStore.Rule, areLists: Bool
    ) throws {
        let (meets, breaks, anomaly) = expectation(rule)
        let count = areLists ? 800 : 1_500
        let history = SimulatedTransactionStore(dropping: rule, areLists: areLists, seed: 1).run(transactions: count)
        let report = try history.checkIsolation([breaks], areLists: areLists)
        #expect(report.anomalies.contains { $0.name == anomaly }, "\(report)")
        guard let meets, let strongest = isolationLevelNames.firstIndex(of: meets) else { return }
        let weaker = isolationLevelNames.enumerated().filter {
            $0.offset % 5 <= strongest % 5 && $0.offset <= strongest
        }
        let weakReport = try history.checkIsolation(weaker.map { $0.element }, areLists: areLists)
        #expect(weakReport.verdict == .held, "\(weakReport)")
    }

    @Test(arguments: [true, false])
    func aCorrectStoreMeetsEveryLevel(areLists: Bool) throws {
        var store = SimulatedTransactionStore(dropping: nil, areLists: areLists, seed: 2)
        store.processes = 10
        let report = try store.run(transactions: 2_000).checkIsolation(isolationLevelNames, areLists: areLists)
        #expect(report.verdict == .held && report.ruledOut.isEmpty, "\(report)")
    }

    @Test func aSearchThatRunsOutOfBudgetOrIsStoppedDecidesNothing() throws {
        let history = SimulatedTransactionStore(dropping: nil, areLists: false, seed: 1).run(transactions: 500)
        #expect(try history.checkIsolation(["serializable"], areLists: false).verdict == .held)
        let short = try history.checkIsolation(["serializable"], areLists: false, budget: History.Budget(steps: 1))
        #expect(short.verdict == .unknown && short.unknownReason?.contains("budget of 1 steps") == true)
        let stopped = try history.checkIsolation(["read-committed"], areLists: false, budget: .init { _ in false })
        #expect(stopped.verdict == .unknown)
    }
}
