package import CampaignEngine
import MeshCore
import Scenarios
import Simulator

extension ExternalKind: ExternalInspector {
    package func record(of run: any ErasedRun) -> ExternalRunRecord {
        var record = ExternalRunRecord(run)
        guard let checker = (run as? BasicRun<ExternalSubject>)?.propertyChecker else { return record }
        let property = run.report.violation?.property
        let ofStore = run.jepsenHistory.map {
            ExternalRunRecord.HistoryFile("history.edn", $0, model: nil, consistency: [])
        }
        record.history =
            property == ExternalChecker.workload ? checker.checkedHistory.file : ofStore ?? checker.checkedHistory.file
        record.lines = checker.logs.lines
        record.showsLastEvents =
            property != ExternalChecker.workload && property != LinearizabilityProperties.linearizable
        return record
    }
}

extension MaelstromKind: ExternalInspector {
    package func record(of run: any ErasedRun) -> ExternalRunRecord {
        var record = ExternalRunRecord(run)
        guard let checker = (run as? BasicRun<MaelstromSubject>)?.propertyChecker else { return record }
        // The last two nodes stand for the services and the clients.
        record.nodes = record.nodes.dropLast(2)
        record.history = checker.checkedHistory.file
        record.lines = checker.logs.lines
        return record
    }
}

extension TestOperation {
    /// When and where the operation ended, as evidence without a text.
    ///
    /// - Parameter names: What a test calls the nodes of its scenario, in their order.
    func position(among names: [String] = []) -> Evidence {
        let number = names.firstIndex(of: node).map { UInt64($0 + 1) } ?? UInt64(node.dropFirst()) ?? 0
        return Evidence(event: event, time: returned ?? called, node: NodeID(number), "")
    }
}
