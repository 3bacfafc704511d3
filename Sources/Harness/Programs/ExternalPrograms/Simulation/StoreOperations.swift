import HistoryCheckers
import MeshCore
import Scenarios
import Simulator
import Synchronization

/// Finds out which operations of a key-value store a program serves besides `put` and `get`.
enum StoreOperations {
    static let optional: [Scenario.Operation] = [.cas, .delete]

    private static let known: Mutex<[String: [Scenario.Operation]]> = Mutex([:])

    static func served(by command: String) -> [Scenario.Operation] {
        // Maelstrom's lin-kv requires a compare-and-set, and has no deletion.
        if MaelstromProcess.isStarted(by: command) { return [.cas] }
        return known.withLock { known in
            let served = known[command] ?? probe(command)
            known[command] = served
            return served
        }
    }

    /// Runs the program without faults, long enough for an election and some fifty operations of each kind.
    private static func probe(_ command: String) -> [Scenario.Operation] {
        let text = """
            scenario "operations"
            format 2
            duration 6s
            cluster
              nodes 3
              run program ""
            workload kv
              clients 200  rate 40/s  keys 20  mix put 20% get 30% cas 25% delete 25%
            expect
              always linearizable
            """
        guard var scenario = try? Scenario.parse(Array(text.utf8), knowing: ExternalSubject.vocabulary) else {
            return []
        }
        scenario.cluster.custom?.operand = Bytes(command)
        var run = BasicRun<ExternalSubject>(scenario, seed: 1)
        while !run.advance() {}
        let served = run.report.outcomes[0].evidence.rows.filter { $0.topic == .operation && $0.gap == nil }.map(\.name)
        return optional.filter { served.contains($0.word) }
    }
}
