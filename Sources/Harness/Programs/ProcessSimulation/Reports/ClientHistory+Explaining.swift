import CampaignEngine
import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

extension ClientHistory {
    /// Explains an anomaly as `mesh history check` does, with the time, the client and the node of each operation.
    func violation(of property: Property, _ anomaly: History.Anomaly, in history: History) -> Violation {
        let evidence = history.explanation(of: anomaly) { operation in
            let invocation = entries[history[operation].line - 1]
            var context = invocation.completion.map { entries[$0].context } ?? invocation.context
            let client = String(invocation.text.prefix { $0 != " " })
            let remark = context.node == NodeID(0) ? " by \(client)" : ""
            if let name = history.nodeName(ofOperation: operation), name.hasPrefix("n"),
                let number = UInt16(name.dropFirst())
            {
                context.node = NodeID(UInt64(number))
            }
            return context.evidence(remark)
        }
        return Violation(property, "\(anomaly.name): \(anomaly.summary)", evidence: evidence)
            .classified(as: Bytes(anomaly.name))
    }

    /// The history as a file, with the options that check it for a property.
    func file(for property: Property?) -> ExternalRunRecord.HistoryFile? {
        guard !isEmpty else { return nil }
        let model = model ?? (try? History(parsing: source))?.inferredModel
        let strongest = model == .listAppend || model == .rwRegister ? "strict-serializable" : "linearizable"
        return ExternalRunRecord.HistoryFile(
            "history.jsonl", source, model: model?.name,
            consistency: property == LinearizabilityProperties.linearizable ? [strongest] : consistency)
    }
}
