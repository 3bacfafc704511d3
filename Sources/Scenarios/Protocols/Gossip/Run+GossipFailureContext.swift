import MeshCore
import Simulator

/// Explains which writes to the gossip state nodes lack.
extension Run {
    /// The maximum number of entries compared, so that explaining a large cluster's failure costs no more than its run.
    private static var comparisonLimit: Int { 1_000_000 }

    /// The nodes that lack the newest write to some key.
    var missingWrites: [FailureContext] {
        let up = upNodes
        var newest = SortedMap<Bytes, Gossip.Entry>()
        for node in up {
            simulation[node].gossip?.forEachEntry { entry in
                if let held = newest[entry.key], !(held.version < entry.version) { return }
                newest[entry.key] = entry
            }
        }
        guard newest.count > 0 else { return [] }
        var lagging: [(node: NodeID, fact: String)] = []
        for node in up.prefix(max(Self.comparisonLimit / newest.count, 1)) {
            var first: String?
            var count = 0
            for entry in newest.values where simulation[node].gossip?.version(of: entry.key) != entry.version {
                count += 1
                if first == nil { first = entry.value.map { "\(entry.key) = \($0)" } ?? "the deletion of \(entry.key)" }
            }
            let rest = count == 2 ? "and 1 more write" : "and \(count - 1) more writes"
            if let first { lagging.append((node, count == 1 ? first : "\(first) \(rest)")) }
        }
        return Phrase.group(lagging).map {
            FailureContext(.lag, $0.nodes, Phrase.sentence($0.nodes, "lacks", "lack") + " \($0.fact)")
        }
    }

    /// Reports the target's nodes that do not have the expected value for a key.
    func missingValues(to key: Bytes, _ value: Bytes?, among target: Scenario.Target) -> [FailureContext] {
        let nodes = candidates(of: target)
        let up = nodes.filter { simulation.status(of: $0) == .running }
        guard !up.isEmpty else { return [FailureContext(.lag, nodes, "none of these nodes runs: \(target)")] }
        var facts: [(node: NodeID, fact: String)] = []
        for node in up {
            let held = simulation[node].gossip?.value(of: key)
            if let held, held == value ?? held { continue }
            facts.append((node, held.map { "\(key) = \($0)" } ?? ""))
        }
        return Phrase.group(facts).map { nodes, fact in
            let text =
                fact.isEmpty
                ? Phrase.sentence(nodes, "does", "do") + " not know \(key)"
                : Phrase.sentence(nodes, "holds", "hold") + " \(fact)"
            return FailureContext(.lag, nodes, text)
        }
    }
}
