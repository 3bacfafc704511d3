import MeshCore
import Scenarios
import Simulator

/// What a search takes from a scenario and its options.
///
/// Every statement is either kept, covered by the search, or refused. Expectations that a search cannot check do not
/// prevent it, but they do prevent a pass.
struct ExplorePlan: Sendable {
    /// The scenario without its timeline, its network and disk conditions, and the expectations that are not checked.
    private(set) var scenario: Scenario
    let seed: UInt64
    /// The bounds, of which `nil` means unlimited.
    private(set) var timeouts: Int?
    private(set) var duplicates: Int? = 0
    private(set) var crashes = 0
    private(set) var requests = 0
    private(set) var clients = MoveRules.Clients()
    /// Why a search without a violation would not show that the scenario holds.
    private(set) var gaps: [String] = []

    init<Tested: Subject>(_: Tested.Type, _ original: Scenario, _ options: ExploreOptions) throws(ExploreRefusal) {
        try options.validate()
        guard Tested.openKinds == nil else { throw ExploreRefusal("the state of a process cannot be copied") }
        guard original.variations.isEmpty else { throw ExploreRefusal("\"vary\" cannot be explored: choose one value") }
        seed = options.seed ?? original.seeds[0]
        scenario = original.sampled(seed: seed)
        guard scenario.cluster.nodeCount <= Move.nodeLimit else {
            throw ExploreRefusal("a search has at most \(Move.nodeLimit) nodes")
        }
        try readEnvironment()
        for statement in scenario.timeline { try read(statement) }
        try readWorkload(requests: options.requests)
        readExpectations(of: Tested.self)
        timeouts = options.timeouts.limit
        crashes = options.crashes ?? crashes
        if let bound = options.duplicates { duplicates = bound.limit }
        (scenario.network, scenario.disk, scenario.budget) = (Scenario.Network(), Scenario.Disk(), Scenario.Budget())
        (scenario.timeline, scenario.measures, scenario.steps) = ([], [], nil)
        (scenario.seeds, scenario.duration) = (Scenario.Seeds([Scenario.SeedRange(seed, seed)]), .fixed(.seconds(1)))
    }

    /// The scenario that performs these steps and then ends.
    func scenario(performing steps: [Scenario.Step]) -> Scenario {
        var scenario = scenario
        scenario.steps = steps
        scenario.duration = .fixed(Scenario.Step.interval * Int64(steps.count + 1))
        return scenario
    }

    private mutating func readEnvironment() throws(ExploreRefusal) {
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
    }

    /// Accepts the faults that only lose, repeat or delay events, and crashes that keep the disk.
    private mutating func read(_ statement: Scenario.TimelineStatement) throws(ExploreRefusal) {
        let line: Int
        switch statement {
        case .event(let event):
            switch event.action {
            case .partition, .isolate, .cut, .uncut, .heal, .healEverything, .clog, .unclog: return
            case .pause, .resume, .slow, .stallDisk, .slowDisk: return
            case .degrade(let rule): return try read(rule.conditions)
            case .crash(_, let mode) where mode != .wiped: return crashes = 1
            case .crashAtSync(_, _, let mode) where mode != .wiped: return crashes = 1
            case .restart: return crashes = 1
            case _: line = event.location.line
            }
        case .chaos(let chaos):
            switch chaos.kind {
            case .partitions, .pauses, .slowdowns, .clogs, .cuts, .flaps, .stalls: return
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

    private mutating func readExpectations<Tested: Subject>(of _: Tested.Type) {
        var checked: [Scenario.Expectation] = []
        for expectation in scenario.expectations {
            switch expectation.claim {
            case .always(let name), .failure(let name):
                let properties = Tested.Dialect.promises(named: name)
                let liveness = properties.filter { Tested.Dialect.needsQuiet($0) }
                if let first = liveness.first { gaps.append("\(expectation): \(first) is a liveness property") }
                guard liveness.count < properties.count, !checked.contains(where: { $0.claim == .always(name) }) else {
                    continue
                }
                checked.append(Scenario.Expectation(.always(name)))
            case .never, .sometimes, .within, .atEnd, .compares, .digest:
                gaps.append("\(expectation): a search checks only \"always\" lines")
            }
        }
        scenario.expectations = checked
        if ControlledRun<Tested>.checksLosses {
            gaps.append("the checker has didLose, which a search never calls: its lost messages just never arrive")
        }
    }
}
