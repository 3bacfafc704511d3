import MeshCore
import Scenarios
import Simulator

/// What a search takes from a scenario and its options.
///
/// Every statement is either kept, covered by the search, or refused. Expectations that a search cannot check do not
/// prevent it, but they do prevent a pass.
struct ExplorePlan: Sendable {
    /// The scenario without its timeline, its network and disk conditions, and all but its safety properties.
    private(set) var scenario: Scenario
    let seed: UInt64
    /// The bounds, of which `nil` means unlimited.
    private(set) var timeouts: Int?
    private(set) var duplicates: Int? = 0
    private(set) var crashes = 0
    private(set) var requests = 0
    private(set) var clients = MoveRules.Clients()
    private(set) var links = MoveRules.Links()
    /// The safety properties that a replay must have tested.
    private(set) var testedLines: [Scenario.Expectation] = []
    private(set) var sometimes: [Scenario.Expectation] = []
    /// The liveness properties and the `at end` lines.
    private(set) var eventual: [Scenario.Expectation] = []
    private let settlingTime: Interval
    /// Why a search without a violation would not show that the scenario holds.
    private(set) var gaps: [String] = []

    init<Tested: Subject>(_: Tested.Type, _ original: Scenario, _ options: ExploreOptions) throws(ExploreRefusal) {
        try options.validate()
        guard Tested.openKinds == nil, Tested.vocabulary.custom?.runsProcesses != true else {
            throw ExploreRefusal("the state of a process cannot be copied")
        }
        guard original.variations.isEmpty else { throw ExploreRefusal("\"vary\" cannot be explored: choose one value") }
        seed = options.seed ?? original.seeds[0]
        scenario = original.sampled(seed: seed)
        settlingTime = Tested.PropertyChecker.settlingTime
        guard scenario.cluster.nodeCount <= Move.nodeLimit else {
            throw ExploreRefusal("a search has at most \(Move.nodeLimit) nodes")
        }
        try readEnvironment()
        for statement in scenario.timeline { try read(statement) }
        try readWorkload(requests: options.requests)
        readExpectations(of: Tested.self, isSymmetric: options.symmetricNodes.count > 1)
        links.hasLossMoves = links.areOrdered || !eventual.isEmpty
        timeouts = options.timeouts.limit
        crashes = options.crashes ?? crashes
        if let bound = options.duplicates { duplicates = bound.limit }
        (scenario.network, scenario.disk, scenario.budget) = (Scenario.Network(), Scenario.Disk(), Scenario.Budget())
        (scenario.timeline, scenario.measures, scenario.steps) = ([], [], nil)
        (scenario.seeds, scenario.duration) = (Scenario.Seeds([Scenario.SeedRange(seed, seed)]), .fixed(.seconds(1)))
    }

    /// The scenario that performs these steps and then ends, after a quiet period if a line needs one.
    func scenario(performing steps: [Scenario.Step], expecting lines: [Scenario.Expectation]) -> Scenario {
        var scenario = scenario
        let length = Scenario.Step.interval * Int64(steps.count + 1)
        (scenario.steps, scenario.expectations, scenario.duration) = (steps, lines, .fixed(length))
        guard lines.contains(where: { if case .always = $0.claim { eventual.contains($0) } else { false } }) else {
            return scenario
        }
        scenario.duration = .fixed(length + settlingTime)
        for index in scenario.workloads.indices { scenario.workloads[index].until = .fixed(length) }
        return scenario
    }

    private mutating func readEnvironment() throws(ExploreRefusal) {
        links.areOrdered = scenario.network.conditions.reorder != nil
        try read(scenario.network.conditions)
        for rule in scenario.network.rules { try read(rule.conditions) }
        let disk = scenario.disk
        guard disk.tornWrites != true, disk.capacity == nil, disk.bitRot == nil, disk.shares.isEmpty else {
            throw ExploreRefusal("disk faults cannot be explored: remove them from the \"disk\" section")
        }
    }

    private mutating func read(_ conditions: Scenario.LinkConditions) throws(ExploreRefusal) {
        guard conditions.corrupt == nil else { throw ExploreRefusal("\"corrupt\" cannot be explored: remove it") }
        if conditions.duplicate != nil { duplicates = 1 }
        if conditions.reorder?.share.value ?? .zero > .zero { links.areOrdered = false }
        if conditions.loss?.value ?? .zero > .zero || conditions.queue != nil { links.areLossy = true }
    }

    /// Accepts the faults that only lose, repeat or delay events, and crashes that keep the disk.
    private mutating func read(_ statement: Scenario.TimelineStatement) throws(ExploreRefusal) {
        let line: Int
        switch statement {
        case .event(let event):
            switch event.action {
            case .partition, .isolate, .cut: return links.areLossy = true
            case .uncut, .heal, .healEverything, .clog, .unclog: return
            case .pause, .resume, .slow, .stallDisk, .slowDisk: return
            case .degrade(let rule): return try read(rule.conditions)
            case .crash(_, let mode) where mode != .wiped: return crashes = 1
            case .crashAtSync(_, _, let mode) where mode != .wiped: return crashes = 1
            case .restart: return crashes = 1
            case _: line = event.location.line
            }
        case .chaos(let chaos):
            switch chaos.kind {
            case .partitions, .cuts, .flaps: return links.areLossy = true
            case .pauses, .slowdowns, .clogs, .stalls: return
            case .crashes(let mode) where mode != .wiped: return crashes = 1
            case _: line = chaos.location.line
            }
        }
        throw ExploreRefusal(
            "line \(line) cannot be explored: a search covers only the actions that lose, repeat or delay events, "
                + "and crashes that keep the disk")
    }

    private mutating func readWorkload(requests bound: Int?) throws(ExploreRefusal) {
        guard scenario.workloads.count <= 1 else { throw ExploreRefusal("a search has at most one workload") }
        guard var workload = scenario.workloads.first else {
            guard bound ?? 0 == 0 else { throw ExploreRefusal("requests need a \"workload\" section") }
            return
        }
        requests = bound ?? 2
        switch workload.kind {
        case .kv, .propose:
            // A client that gives up and continues is equivalent to a new one.
            clients.count = requests
            clients.haveState = workload.sessions == true || workload.mix.contains { $0.operation == .cas }
            clients.canRetry = workload.retry != nil
        case .own:
            clients.count = min(Int(clamping: workload.clients?.value ?? 1), requests)
            clients.haveState = true
        case .gossip, .broadcast: clients.count = 1
        }
        workload.clients = .fixed(Int64(max(clients.count, 1)))
        if workload.kind != .propose, workload.kind != .broadcast { workload.keys = Scenario.Keys(count: .fixed(1)) }
        (workload.rate, workload.from, workload.until, workload.only) = (nil, nil, nil, [])
        scenario.workloads = [workload]
    }

    private mutating func readExpectations<Tested: Subject>(of _: Tested.Type, isSymmetric: Bool) {
        var checked: [Scenario.Expectation] = []
        func add(_ claim: Scenario.Claim, to lines: inout [Scenario.Expectation]) {
            if !lines.contains(where: { $0.claim == claim }) { lines.append(Scenario.Expectation(claim)) }
        }
        func addEventual(_ claim: Scenario.Claim, of expectation: Scenario.Expectation, _ subject: String) {
            if !Tested.hasCustomDialect {
                gaps.append("\(expectation): \(subject), which a search checks only for custom protocols")
            } else if isSymmetric {
                gaps.append("\(expectation): \(subject), which a search checks only without symmetry")
            } else if !ControlledRun<Tested>.isDecidedByState(claim) {
                gaps.append("\(expectation): a search checks only conditions on facts, leaders and convergence")
            } else {
                add(claim, to: &eventual)
            }
        }
        for expectation in scenario.expectations {
            switch expectation.claim {
            case .always(let name), .failure(let name):
                let properties = Tested.Dialect.promises(named: name)
                if properties.isEmpty {
                    gaps.append("\(expectation): a search cannot check it")
                    continue
                }
                let liveness = properties.first { Tested.Dialect.needsQuiet($0) }
                if let liveness { addEventual(.always(name), of: expectation, "\(liveness) is a liveness property") }
                if properties.contains(where: { !Tested.Dialect.needsQuiet($0) }) { add(.always(name), to: &checked) }
                guard liveness == nil else { continue }
                add(.always(name), to: &testedLines)
                // Each member of a group needs evidence of its own.
                let optional = Tested.PropertyChecker.conditionalProperties + [CodeProperties.assertions]
                for member in properties where Tested.hasCustomDialect && !optional.contains(member) {
                    guard Tested.Dialect.promises(named: member.key) == [member] else { continue }
                    add(.always(member.key), to: &testedLines)
                }
            case .sometimes where expectation.claim.window == nil: add(expectation.claim, to: &sometimes)
            case .atEnd: addEventual(expectation.claim, of: expectation, "it is about the end of a run")
            case .never, .sometimes, .within, .compares, .digest:
                gaps.append("\(expectation): a search checks only \"always\", \"at end\" and plain \"sometimes\" lines")
            }
        }
        scenario.expectations = checked
        if ControlledRun<Tested>.checksLosses {
            gaps.append("the checker has didLose, which a search never calls: its lost messages just never arrive")
        }
    }
}
