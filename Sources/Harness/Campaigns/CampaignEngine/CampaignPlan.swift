import CommandArguments
import CommandSupport
import FaultSearch
import MeshCore
package import Scenarios

/// The runs of a campaign: a scenario and a seed for each run index.
package struct CampaignPlan: Sendable {
    package struct Job: Sendable {
        package var scenario: Scenario
        package var seed: UInt64
        /// The scenario's file; `nil` for a generated scenario.
        package var path: String?
        /// How to explore branches of the run.
        package var kind = ExplorationKind.once
        /// Whether the scenario has an additional crash at a sync.
        var isBoundary = false
        /// The file of a mutated scenario, which its seed does not generate.
        var reproducer: String?
        /// The command that generates the faults again which were added to the file, if any were.
        var faultCommand: String?
        /// How its branches are aimed at points, in place of ``kind``.
        var search: AimedSearch?
        /// What has added the faults to its file.
        var generator: FaultGenerator?
    }

    /// Where the scenario for a run index comes from.
    package enum Source: Sendable {
        /// A scenario generated from each seed.
        case generated(ScenarioProfile)
        /// Every file with one seed, then every file with the next seed.
        case files([ScenarioFile])
        /// Each file with its own seeds.
        case regressions([ScenarioFile])
        /// A crash at every sync of a file.
        case boundaries(BoundaryPlan)
    }

    package var source: Source
    /// The values of `--known`.
    var known: [Scenario.KnownFailure] = []
    package var first: UInt64
    /// The number of runs; `nil` if unbounded.
    package var count: UInt64?
    package var shard: (index: UInt64, of: UInt64)
    /// The guide of `--corpus` as it was at the start of the current generation.
    var guide: CorpusGuide?
    private var exploration = ExplorationPlan.all(.once)
    private var isDeterministic: Bool = true
    /// The options that decide on generated faults, as a command repeats them.
    private var faultOptions: String = ""
    private var aiming: CampaignSettings.Aiming = .never
    private var isCustom: Bool = false
    private var calmRuns: [[CalmRunCache]] = []
    /// The cells of each file's parameter sweep, which the seeds use in turn.
    private var cells: [[Scenario]] = []

    package init(_ settings: CampaignSettings) {
        exploration = settings.exploration.plan
        isDeterministic = settings.isDeterministic
        faultOptions = settings.faultOptions + (settings.requestedExploration.map { " --explore \($0.name)" } ?? "")
        aiming = settings.aiming
        isCustom = ScenarioProfile.isCustom(settings.profile.name)
        source =
            settings.boundaries.map { .boundaries($0) }
            ?? (settings.files.isEmpty ? .generated(settings.profile) : .files(settings.files))
        cells = settings.files.map { $0.scenario.cells.map(\.scenario) }
        calmRuns = cells.map { $0.map { _ in CalmRunCache() } }
        first = settings.first
        shard = settings.shard
        // Runs are assigned to shards round-robin.
        let perSeed = UInt64(max(settings.files.count, 1))
        count = settings.count.map { count in
            let all = count &* perSeed
            return all > shard.index ? (all - shard.index - 1) / shard.of + 1 : 0
        }
    }

    package init(regressions files: [ScenarioFile]) {
        source = .regressions(files)
        first = 0
        shard = (0, 1)
        count = files.reduce(0) { $0 + $1.scenario.seeds.count }
    }

    /// The run at an index of this shard.
    ///
    /// - Parameter shouldStop: Ends the calm run that the first job of a file with generated faults needs.
    package func job(_ index: UInt64, shouldStop: () -> Bool = { false }) throws -> Job {
        var job: Job = try jobWithoutFaults(index)
        guard case .files(let files) = source, let command = job.faultCommand else { return job }
        let caches: [CalmRunCache] = calmRuns[Int(campaignIndex(index) % UInt64(files.count))]
        let cache: CalmRunCache? = aiming == .never ? nil : caches[Int(job.seed % UInt64(caches.count))]
        let calm: CalmRun? = ReproCommand(command).during { cache?.run(of: job.scenario, shouldStop: shouldStop) }
        if let contract = job.scenario.clientContract {
            job.scenario.randomizeClients(within: contract, seed: job.seed)
        }
        var generator: FaultGenerator = FaultGenerator(job.scenario, calm: calm, seed: job.seed)
        job.scenario = generator.generateRounds()
        job.generator = generator
        let isFirst: Bool = campaignIndex(index) < files.count
        if let calm { job.search = .file(generator, lastBranch: isFirst ? calm.brokenScenario : nil) }
        return job
    }

    /// The run at an index of this shard, before any faults are added to its file.
    func jobWithoutFaults(_ index: UInt64) throws -> Job {
        let index = campaignIndex(index)
        switch source {
        case .generated(let profile):
            let seed = first &+ index
            var kind = exploration.kind(ofGenerated: seed)
            let omitted: [FaultKind] = profile.omittedFaults.flatMap(\.members)
            if kind == .boundaries, omitted.contains(.powerFailures) { kind = .once }
            var job: Job = Job(scenario: try profile.generate(seed), seed: seed, kind: kind)
            guard kind == .once, aiming != .never else { return job }
            job.search = AimedSearch(
                generated: job.scenario, seed: seed, isCustom: isCustom, omitted: omitted, isForced: aiming == .always)
            if aiming == .always { job.faultCommand = command(of: job) }
            return job
        case .files(let files):
            let number = Int(index % UInt64(files.count))
            let seed = first &+ index / UInt64(files.count)
            let cell = cells[number][Int(seed % UInt64(cells[number].count))]
            var job = Job(scenario: cell, seed: seed, path: files[number].path, kind: exploration.kind(ofSeed: seed))
            guard cell.takesGeneratedFaults else { return job }
            if aiming != .never { job.kind = .once }
            job.faultCommand = "mesh fuzz \(files[number].path.shellWord) --seeds \(seed)+1\(faultOptions)"
            return job
        case .regressions(let files):
            guard let (file, seed) = Self.regression(index, files) else {
                throw UsageError("the regression corpus has no run \(index)")
            }
            return Job(scenario: file.scenario, seed: seed, path: file.path)
        case .boundaries(let plan):
            var job: Job = try plan.job(index)
            if !faultOptions.isEmpty { job.faultCommand = command(of: job) }
            return job
        }
    }

    /// The mutated scenario that takes the place of a generated one, if the guide chooses so.
    func mutation(_ index: UInt64, shouldStop: () -> Bool) throws -> Job? {
        guard case .generated = source else { return nil }
        return try guide?.mutation(seed: first &+ campaignIndex(index), shouldStop: shouldStop)
    }

    /// The command that repeats a run with all its branches.
    package func command(of job: Job) -> String {
        if let file = job.reproducer { return "mesh replay \(file.shellWord)" }
        let kind = "--explore \(job.search == nil ? job.kind.name : CampaignSettings.aimed)"
        switch source {
        case .generated(let profile):
            return "mesh fuzz \(ScenarioProfile.option(profile.name)) --seeds \(job.seed)+1 \(kind)"
        case .files where job.faultCommand != nil: return job.faultCommand ?? ""
        case .files: return "mesh fuzz \(job.path?.shellWord ?? "") --seeds \(job.seed)+1 \(kind)"
        case .boundaries:
            return "mesh fuzz \(job.path?.shellWord ?? "") --seeds \(job.seed)+1 --boundaries\(faultOptions)"
        case .regressions: return "mesh replay \(job.path?.shellWord ?? "") --seed \(job.seed)"
        }
    }

    /// Converts an index within this shard to an index within the whole campaign.
    func campaignIndex(_ index: UInt64) -> UInt64 { index * shard.of + shard.index }

    /// The file at an index of the whole campaign; `nil` for a generated scenario.
    package func file(atCampaignIndex index: UInt64) -> String? {
        switch source {
        case .generated: return nil
        case .boundaries(let plan): return plan.file.path
        case .files(let files): return files[Int(index % UInt64(files.count))].path
        case .regressions(let files): return Self.regression(index, files)?.file.path
        }
    }

    private static func regression(_ index: UInt64, _ files: [ScenarioFile]) -> (file: ScenarioFile, seed: UInt64)? {
        var rest = index
        for file in files {
            let seeds = file.scenario.seeds
            if rest < seeds.count { return (file, seeds[rest]) }
            rest -= seeds.count
        }
        return nil
    }

    /// Whether the run is repeated to check determinism: one run in twenty, regardless of sharding.
    func isVerified(_ index: UInt64) -> Bool { isDeterministic && campaignIndex(index) % 20 == 0 }

    /// Whether the run is also repeated in a fresh process, which costs as much as many runs.
    ///
    /// What depends on the process shows in most runs, so these are the first run and those at powers of two. Programs
    /// and the built-in protocols, whose sources are linted for it, skip the early ones.
    func isRepeatedInFreshProcess(_ job: Job, at index: UInt64) -> Bool {
        if case .regressions = source { return false }
        let index = campaignIndex(index)
        // Every run of whole processes starts them anew.
        guard index.nonzeroBitCount <= 1, job.scenario.policy.cost == .steps else { return false }
        return index == 0 || index >= 256 || job.scenario.runsOwnSwiftCode
    }
}

extension Scenario {
    /// What generated clients may ask of the user's protocol or program; `nil` for other subjects.
    fileprivate var clientContract: ClientContract? {
        let subject: any Subject.Type = SubjectCatalog.current.subject(for: cluster.custom?.name)
        return runsOwnSwiftCode ? subject.clientContract : subject.openKinds?.clientContract(self)
    }
}
