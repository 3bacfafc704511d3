package import CommandSupport
package import MeshCore
package import Scenarios

/// The result of a campaign, from one process or merged from several.
package struct CampaignOutcome {
    package var record: CampaignRecord
    /// The path prefix of the failure bundles; `nil` if their names already include it.
    package var folders: String?
    /// The wall time of this process.
    package var wall: Duration
    /// The report text of each failure, keyed by `Finding.key`.
    package var reports: [String: String]
    var wasStopped: Bool
    /// Whether the record was merged from those of several processes.
    package var isMerged = false
    /// Whether the campaign became stable; `nil` for a merged record.
    package var isStable: Bool?
    /// The number of failures whose shrinking ran out of time.
    package var shrinkTimeouts = 0
    package var shrinkTime = Duration.zero
    /// The coverage marks that the campaign should have hit but did not.
    package var missedMarks: [CoverageMarkFile.MissedMark] = []
    package var marks: String?
    /// The share of unknown runs that the user accepts.
    package var maxUnknown: Ratio?

    package struct Finding {
        package var failure: TallyRecord.Failure
        var isRegression: Bool

        /// An identifier that is unique among all findings.
        package var key: String { (isRegression ? "bug-base-" : "") + failure.signature }
    }

    /// All failures, those of the regression corpus first.
    package var findings: [Finding] {
        record.regressions.failures.map { Finding(failure: $0, isRegression: true) }
            + record.campaign.failures.map { Finding(failure: $0, isRegression: false) }
    }

    /// Whether all planned runs finished: those of all shards for a merge, otherwise those of this shard.
    package var isComplete: Bool {
        (isMerged ? record.isComplete : record.parts.allSatisfy(\.isComplete)) && !wasStopped
    }

    /// Whether this is one shard of several, rather than a whole campaign.
    private var isShard: Bool { !isMerged && record.plan.shards > 1 }

    /// Whether the plan assigns no run to this shard.
    package var isEmptyShard: Bool { isShard && record.parts.allSatisfy { record.runs(ofShard: $0.shard) == 0 } }

    /// The files, or the profile, that keep the campaign from passing because none of their runs was decided.
    ///
    /// A shard has only some runs of each file, or none, so one decided run is enough; the merge checks each file.
    package var neverDecided: [String] {
        let isLeftToMerge = isEmptyShard || (isShard && record.neverDecided != record.plan.sources)
        let regressions = record.regressions.caveats.counts.filter { $0.line == nil && $0.unknown == $0.runs }
        let own = isLeftToMerge ? [] : record.neverDecided
        return own + regressions.map(\.source).filter { !own.contains($0) }
    }

    /// The unknown runs by reason, those of the regression corpus first.
    package var unknownReasons: [UnknownRuns] {
        record.regressions.caveats.unknownReasons + record.campaign.caveats.unknownReasons
    }

    package var knownRuns: [KnownRuns] {
        KnownRuns.merged(record.regressions.caveats.knownRuns, record.campaign.caveats.knownRuns)
    }

    /// The number of the campaign's runs and branches that were set aside.
    package var knownCount: UInt64 { record.campaign.caveats.knownRuns.reduce(0) { $0 &+ $1.runs &+ $1.branches } }

    package var timedOutRuns: [UnknownRuns] {
        record.regressions.caveats.timedOutRuns + record.campaign.caveats.timedOutRuns
    }

    /// The number of unknown runs whose reason is not listed.
    package var unlistedUnknown: UInt64 {
        let listed = unknownReasons.filter { !$0.reason.hasPrefix(RunCaveats.branchPrefix) }
        return listed.reduce(record.regressions.unknownRuns + record.campaign.unknownRuns) { $0 - min($0, $1.runs) }
    }

    /// The counts whose shares of unknown runs are limited.
    private var runCounts: [RunCount] {
        let tally = record.campaign
        // An older record has only the totals.
        let total = RunCount(
            source: "", line: nil, runs: tally.runs &+ tally.branches, unknown: tally.unknown, reason: nil)
        let counts = (tally.caveats.counts.isEmpty ? [total] : tally.caveats.counts).filter { count in
            let isPart = isShard || (record.plan.profile != nil && count.runs < tally.runs)
            return !isPart || count.runs >= VerdictBasis.sampleSize
        }
        let neverDecided = neverDecided
        return (record.regressions.caveats.counts + counts).filter { !neverDecided.contains($0.source) }
    }

    /// Describes each file, profile and line with too many unknown runs.
    package var excesses: [String] { basis.excesses }

    /// The lines that no run exercised, for each file or for the profile.
    package var untested: [UntestedFile] {
        (record.untested ?? []) + record.plan.sources.prefix(1).map { UntestedFile($0, evidence) }
    }

    /// The rows that are not lines of a file.
    var evidence: CampaignEvidence {
        var lines = record.properties
        if let subject = record.plan.profile.flatMap(ScenarioProfile.customSubject) {
            lines += subject.ungeneratedProperties
        }
        var evidence = CampaignEvidence(lines, isOwnCode: testsOwnCode)
        let prefixes = testsOwnCode ? [""] : SubjectCatalog.current.external.compactMap(\.markPrefix)
        for mark in record.campaign.marks {
            let isOwn = prefixes.contains { mark.text.hasPrefix("sometimes \"" + $0) }
            guard isOwn || record.plan.profile != nil else { continue }
            evidence.add(mark: mark.text, evaluations: mark.asked, isSatisfied: mark.first != nil, isOwnCode: isOwn)
        }
        return evidence
    }

    /// Whether the campaign tests the user's protocol or program, rather than the built-in protocols.
    package var testsOwnCode: Bool {
        record.plan.profile.map(ScenarioProfile.isCustom) ?? !SubjectCatalog.current.customSubjects.isEmpty
    }

    /// The verdict of the campaign, from which the summary, the JSON, the JUnit report and the status are derived.
    package var verdict: Verdict { basis.verdict }

    private var basis: VerdictBasis {
        var basis = VerdictBasis(
            hasFailure: record.campaign.broken + record.regressions.broken > 0 || !missedMarks.isEmpty,
            hasPass: neverDecided.isEmpty, lacksResult: !isComplete, maxUnknown: maxUnknown)
        basis.add(runCounts)
        if !timedOutRuns.isEmpty { basis.addAbandonedRun() }
        for file in untested {
            for line in file.lines where isRequired(line, of: file) {
                basis.add(line.gap, runs: file.runs, of: file.plannedRuns)
            }
        }
        return basis
    }

    /// Whether the runs of this record must exercise a line.
    private func isRequired(_ line: UntestedFile.Line, of file: UntestedFile) -> Bool {
        // Another shard may exercise a line, so the merge checks them; but each shard has all regression runs.
        record.plan.sources.contains(file.file) ? !isShard : line.isExpectation && !line.isMissed
    }

    /// Whether a line that no run exercised prevents a pass.
    package var hasGap: Bool { basis.hasGap }

    /// The verdict in the words of the summary.
    package var headline: String {
        if verdict == .broken { return "failures found" }
        if !record.nondeterministicRuns.isEmpty { return "some runs are not deterministic" }
        if isEmptyShard, verdict == .held { return "this shard has no runs" }
        if verdict == .held || (neverDecided.isEmpty && !isComplete) {
            return knownRuns.isEmpty ? "nothing failed" : "only known failures"
        }
        if neverDecided.isEmpty {
            if hasGap { return "some lines were never tested" }
            return excesses.isEmpty ? "some runs took too long" : "too many runs are unknown"
        }
        if record.campaign.runs == 0 { return "no run was made" }
        if neverDecided == record.plan.sources { return knownCount > 0 ? "no run held" : "no run was decided" }
        if !neverDecided.allSatisfy(record.plan.sources.contains) { return "a regression file was never decided" }
        return "no run was decided for \(neverDecided.count) of \(record.plan.files.count) files"
    }

    package var status: ExitStatus {
        if !record.nondeterministicRuns.isEmpty { return .notDeterministic }
        if !record.problems.isEmpty { return .usage }
        if wasStopped, verdict == .unknown { return .interrupted }
        return ExitStatus(verdict)
    }

    /// Compares the coverage marks with the file, provided that the campaign is complete.
    package mutating func checkMarks(_ known: CoverageMarkFile?, of path: String?) {
        guard let known, let path else { return }
        marks = path
        if isComplete { missedMarks = known.missedMarks(in: record) }
    }

    package func folder(of failure: TallyRecord.Failure) -> String? {
        failure.bundle?.folder.map { name in folders.map { "\($0)/\(name)" } ?? name }
    }

    /// The command that reproduces a failure.
    package func command(of failure: TallyRecord.Failure) -> String {
        if let folder = folder(of: failure), let bundle = failure.bundle {
            let name = bundle.isFinished && bundle.shrunk != nil ? "shrunk" : "scenario"
            return "mesh replay " + "\(folder)/\(name).mesh".shellWord
        }
        let explore = record.plan.exploration == "mix" ? "" : " --explore \(record.plan.exploration)"
        if let file = failure.file {
            if record.plan.exploration == CampaignSettings.everyBoundary {
                return "mesh fuzz \(file.shellWord) --seeds \(failure.seed)+1 --boundaries"
            }
            // A branch of a run can only be reproduced by exploring its seed again.
            if record.plan.exploration == "once" { return "mesh replay \(file.shellWord) --seed \(failure.seed)" }
            return "mesh fuzz \(file.shellWord) --seeds \(failure.seed)+1\(explore)"
        }
        return "mesh fuzz \(ScenarioProfile.option(record.plan.profile ?? "all")) --seeds \(failure.seed)+1\(explore)"
    }
}
