import CommandSupport
import MeshCore
import Scenarios

extension CampaignOutcome {
    /// The outcome of a stored campaign.
    package init(stored record: CampaignRecord) {
        self.init(record: record, folders: nil, wall: .zero, reports: [:], wasStopped: false, isMerged: true)
    }

    /// The caveats that do not affect the verdict, which every kind of report shows.
    package var notes: [String] {
        let tally = record.campaign
        var notes: [String] = []
        // Every voter of the built-in Byzantine consensus reports each result.
        if tally.operations.misrouted > 0, testsOwnCode {
            let count = Units.grouped(tally.operations.misrouted)
            notes.append("clients ignored \(count) replies from a node that they had not asked")
        }
        let (evidence, verdict) = (evidence, verdict)
        if verdict != .broken { notes += evidence.notes }
        notes += tally.caveats.stalledRuns.map { "the cluster did not recover in \($0.text)" }
        notes += (record.regressions.caveats.notes + tally.caveats.notes).map(\.text)
        let matched: [String] = knownRuns.map(\.entry)
        notes += record.plan.known.filter { !matched.contains($0) }.map { "known \($0) set aside no run" }
        notes += unlistedFaults.map {
            "the code queries \($0), which is never injected: add its name to Subject.faults"
        }
        if verdict == .held, !evidence.rareLines.isEmpty {
            notes.append("not tested yet, so run more seeds: \(evidence.rareLines.joined(separator: "; "))")
        }
        return notes
    }

    /// The faults that a machine's code queries but that no generated scenario injects.
    private var unlistedFaults: [String] {
        let catalog = SubjectCatalog.current
        let subjects: [any Subject.Type] = catalog.customSubjects + catalog.builtIn.map(\.subject)
        let named = subjects.flatMap { $0.vocabulary.custom?.faults ?? [] }.map { "fault \"\($0)\"" }
        return record.campaign.marks.map(\.text).filter { $0.hasPrefix("fault ") && !named.contains($0) }
    }
}
