import MeshCore
package import Simulator

extension History {
    /// The explanation of an anomaly, line by line, as the evidence of a run.
    ///
    /// - Parameter locate: Returns when and where the operation with an index ended, and what to add to its line.
    package func explanation(of anomaly: Anomaly, locate: (Int) -> Evidence) -> [Evidence] {
        // The details of a long cycle describe only its first operations.
        let operations = anomaly.operations.prefix(anomaly.details.count).map {
            (text: Array(describe($0).utf8), place: locate($0))
        }
        let end = operations.map { $0.place.time }.max() ?? .zero
        return anomaly.details.map { line in
            guard
                var evidence = operations.first(where: { line.utf8.reversed().starts(with: $0.text.reversed()) })?.place
            else { return Evidence(event: 0, time: end, node: NodeID(0), line) }
            evidence.text = line + evidence.text
            return evidence
        }
    }

    /// The node that an operation went to, if the history names it.
    package func nodeName(ofOperation index: Int) -> String? {
        field(values.keyword("node"), of: records[index]).flatMap { values.name($0) }
    }
}
