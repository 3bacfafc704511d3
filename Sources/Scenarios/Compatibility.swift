// The names and signatures of released commits that have been replaced; see `docs/upgrading.md`.

public import MeshCore
public import ScenarioLanguage
public import Simulator

@available(*, deprecated, renamed: "SimulatedChannelNode")
public typealias ChannelMember = SimulatedChannelNode
@available(*, deprecated, renamed: "FailureContext")
public typealias Circumstance = FailureContext
@available(*, deprecated, renamed: "DebuggerError")
public typealias DebuggerComplaint = DebuggerError
@available(*, deprecated, renamed: "ExploredBranch")
public typealias ExploredFuture = ExploredBranch
@available(*, deprecated, renamed: "ScenarioTemplate")
public typealias Situation = ScenarioTemplate
@available(*, deprecated, renamed: "StabilityDetector")
public typealias Stability = StabilityDetector
@available(*, deprecated, renamed: "Diagram")
public typealias Picture = Diagram
@available(*, deprecated, renamed: "RecordedNodeEvent")
public typealias News = RecordedNodeEvent
@available(*, deprecated, renamed: "ReplayDivergence")
public typealias Difference = ReplayDivergence
@available(*, deprecated, renamed: "UntestedLine")
public typealias IdleLine = UntestedLine
@available(*, deprecated, renamed: "ScenarioProperties")
public typealias Promises = ScenarioProperties
@available(*, deprecated, renamed: "UntestedReason")
public typealias Obstacle = UntestedReason
@available(*, deprecated, renamed: "RunRecorder")
public typealias Watcher = RunRecorder
@available(*, deprecated, renamed: "WorkloadThroughput")
public typealias WorkloadPace = WorkloadThroughput
@available(*, deprecated, renamed: "ShrinkResult")
public typealias Shrunk = ShrinkResult
@available(*, deprecated, renamed: "CustomDialect")
public typealias OwnDialect = CustomDialect
@available(*, deprecated, renamed: "CodeProperties")
public typealias CodePromises = CodeProperties
@available(*, deprecated, renamed: "DynamicMessageKinds")
public typealias OpenKinds = DynamicMessageKinds
@available(*, deprecated, renamed: "CustomOperation")
public typealias OwnOperation = CustomOperation
@available(*, deprecated, renamed: "Checker")
public typealias PromiseJudge = Checker
@available(*, deprecated, renamed: "NoChecker")
public typealias NoJudge = NoChecker

extension BasicDebugger {
    @available(*, deprecated, renamed: "Failure")
    public typealias Complaint = Failure
    @available(*, deprecated, renamed: "takeDiagram()")
    public mutating func takePicture() -> (first: Int, text: [UInt8]) {
        self.takeDiagram()
    }
}

extension BasicExploration {
    @available(*, deprecated, renamed: "Branch")
    public typealias Future = Branch
    @available(*, deprecated, renamed: "branches")
    public var futures: [BasicExploration<Tested>.Future] { branches }
    @available(*, deprecated, renamed: "init(_:seed:kind:branches:)")
    @_disfavoredOverload
    public init(_ scenario: Scenario, seed: UInt64, kind: ExplorationKind, futures limit: Int) {
        self.init(scenario, seed: seed, kind: kind, branches: limit)
    }
}

extension BasicRun {
    @available(*, deprecated, renamed: "beginDiagram()")
    public mutating func beginPicture() {
        self.beginDiagram()
    }
    @available(*, deprecated, renamed: "takeDiagram()")
    public mutating func takePicture() -> [UInt8] {
        self.takeDiagram()
    }
    @available(*, deprecated, renamed: "takeDiagramRecords()")
    public mutating func takePictureRecords() -> [Picture.Record] {
        self.takeDiagramRecords()
    }
}

extension CampaignDigest {
    @available(*, deprecated, renamed: "add(runIndex:branch:seed:digest:verdict:)")
    @_disfavoredOverload
    public mutating func add(place: UInt64, future: UInt64 = 0, seed: UInt64, digest: Digest, verdict: Verdict) {
        self.add(runIndex: place, branch: future, seed: seed, digest: digest, verdict: verdict)
    }
}

// Each of these requirements is the default of its new name, so a conformance may implement either one.
extension Checker {
    public static var promises: [Property] { [] }
    public static var constantPromises: [Property] { [] }
    public static var eventualPromises: [Property] { [] }
    public static var outlastedFaults: [StaticString] { [] }
}

extension SimulatedChannelNode {
    public typealias Judge = ChannelChecker
}

extension ChannelChecker {
    public static var promises: [Property] { properties }
    public static var eventualPromises: [Property] { eventualProperties }
    public static var outlastedFaults: [StaticString] { toleratedFaults }
}

extension ClusterCrashMatrix.Failure {
    @available(*, deprecated, renamed: "property")
    public var promise: String {
        get { property }
        set { property = newValue }
    }
}

extension Convergence {
    @available(*, deprecated, renamed: "Experiment")
    public typealias Setting = Experiment
    @available(*, deprecated, renamed: "measure(_:shouldContinue:)")
    @_disfavoredOverload
    public static func measure(_ setting: Convergence.Setting, goesOn: () -> Bool) -> Convergence.Outcome? {
        self.measure(setting, shouldContinue: goesOn)
    }
}

extension Convergence.Experiment {
    @available(*, deprecated, renamed: "trials")
    public var occasions: Int {
        get { trials }
        set { trials = newValue }
    }
    @available(*, deprecated, renamed: "init(_:nodes:loss:fanout:topology:trials:seed:)")
    @_disfavoredOverload
    public init(
        _ family: Convergence.Family, nodes: Int, loss: Ratio = .zero, fanout: Int? = nil,
        topology: Convergence.Topology = .full, occasions: Int = 1, seed: UInt64 = 1
    ) {
        self.init(family, nodes: nodes, loss: loss, fanout: fanout, topology: topology, trials: occasions, seed: seed)
    }
}

extension Convergence.Outcome {
    @available(*, deprecated, renamed: "trials")
    public var occasions: Int64 {
        get { trials }
        set { trials = newValue }
    }
}

extension Diagram {
    @available(*, deprecated, renamed: "Header")
    public typealias Head = Header
    @available(*, deprecated, renamed: "DeliveryFlags")
    public typealias Fate = DeliveryFlags
    @available(*, deprecated, renamed: "BrokenProperty")
    public typealias Broken = BrokenProperty
}

extension ExplorationPlan {
    @available(*, deprecated, renamed: "branches")
    public static var futures: Int { branches }
}

extension Exports {
    @available(*, deprecated, renamed: "TraceGraph")
    public typealias Story = TraceGraph
}

extension Exports.TraceGraph {
    @available(*, deprecated, renamed: "diagram(title:)")
    public func picture(title: String) -> [Picture.Record] {
        self.diagram(title: title)
    }
}

extension Exports.TraceGraph.Message {
    @available(*, deprecated, renamed: "deliveries")
    public var takings: [Int] {
        get { deliveries }
        set { deliveries = newValue }
    }
}

extension FailureSignature {
    @available(*, deprecated, renamed: "property")
    public var promise: Bytes { property }
    @available(*, deprecated, renamed: "init(property:shape:)")
    @_disfavoredOverload
    public init(promise: Bytes, shape: Bytes) {
        self.init(property: promise, shape: shape)
    }
}

extension FuzzTally {
    @available(*, deprecated, renamed: "branches")
    public var futures: UInt64 {
        get { branches }
        set { branches = newValue }
    }
    @available(*, deprecated, renamed: "unknown")
    public var undecided: UInt64 {
        get { unknown }
        set { unknown = newValue }
    }
    @available(*, deprecated, renamed: "add(_:runIndex:branch:isVerified:)")
    @discardableResult
    @_disfavoredOverload
    public mutating func add(_ report: Report, place: UInt64, future: UInt64 = 0, isVerified: Bool = false) -> Bool {
        self.add(report, runIndex: place, branch: future, isVerified: isVerified)
    }
    @available(*, deprecated, renamed: "lastDiscovery")
    public var lastNews: UInt64 { lastDiscovery }
}

extension FuzzTally.Failure {
    @available(*, deprecated, renamed: "runIndex")
    public var place: UInt64 {
        get { runIndex }
        set { runIndex = newValue }
    }
    @available(*, deprecated, renamed: "init(signature:runIndex:seed:text:digest:count:)")
    @_disfavoredOverload
    public init(signature: FailureSignature, place: UInt64, seed: UInt64, text: String, digest: UInt64, count: UInt64) {
        self.init(signature: signature, runIndex: place, seed: seed, text: text, digest: digest, count: count)
    }
}

extension NoChecker {
    public static var promises: [Property] { properties }
}

extension Outcome {
    @available(*, deprecated, renamed: "result")
    public var judgement: Judgement {
        get { result }
        set { result = newValue }
    }
    @available(*, deprecated, renamed: "occurrences")
    public var occasions: UInt64 {
        get { occurrences }
        set { occurrences = newValue }
    }
    @available(*, deprecated, renamed: "failureContext")
    public var circumstances: [Circumstance] {
        get { failureContext }
        set { failureContext = newValue }
    }
}

extension RecordedCluster {
    @available(*, deprecated, renamed: "AnonymizationError")
    public typealias Refusal = AnonymizationError
    @available(*, deprecated, renamed: "isComplete")
    public var isWhole: Bool { isComplete }
    @available(*, deprecated, renamed: "startTime")
    public var began: Instant { startTime }
    @available(*, deprecated, renamed: "MergeError")
    public typealias Mismatch = MergeError
}

extension RecordedNode {
    @available(*, deprecated, renamed: "incarnations")
    public var lives: [RecordedNode.Life] { incarnations }
    @available(*, deprecated, renamed: "Incarnation")
    public typealias Life = Incarnation
}

extension Report {
    @available(*, deprecated, renamed: "failureContext")
    public var circumstances: [Circumstance] { failureContext }
    @available(*, deprecated, renamed: "otherViolations")
    public var undemanded: [Violation] {
        get { otherViolations }
        set { otherViolations = newValue }
    }
    @available(*, deprecated, renamed: "ineffectiveLines")
    public var idleLines: [IdleLine] {
        get { ineffectiveLines }
        set { ineffectiveLines = newValue }
    }
    @available(*, deprecated, renamed: "throughputs")
    public var paces: [WorkloadPace] {
        get { throughputs }
        set { throughputs = newValue }
    }
}

extension Scenario {
    @available(*, deprecated, renamed: "Relaxation")
    public typealias Easing = Relaxation
    @available(*, deprecated, renamed: "hasSpeedExpectations")
    public var demandsPace: Bool { hasSpeedExpectations }
    @available(*, deprecated, renamed: "relax(from:to:)")
    public mutating func ease(from stated: Run, to actual: Run) -> [Scenario.Easing] {
        self.relax(from: stated, to: actual)
    }
    @available(*, deprecated, renamed: "withExactActions(ofSeed:events:)")
    public func withDeeds(ofSeed seed: UInt64, events: UInt64 = UInt64.max) -> Scenario {
        self.withExactActions(ofSeed: seed, events: events)
    }
    @available(*, deprecated, renamed: "withExactMessageFaults(ofSeed:)")
    public func withAccidents(ofSeed seed: UInt64) -> Scenario? {
        self.withExactMessageFaults(ofSeed: seed)
    }
}

extension Scenario.Relaxation {
    @available(*, deprecated, renamed: "relaxed")
    public var eased: Scenario.Claim? {
        get { relaxed }
        set { relaxed = newValue }
    }
}

extension ScenarioTemplate {
    @available(*, deprecated, renamed: "scenario(timeScale:)")
    @_disfavoredOverload
    public func scenario(pace: Int64 = 100) throws(Scenario.ParseFailure) -> Scenario {
        try self.scenario(timeScale: pace)
    }
}

extension StabilityDetector {
    @available(*, deprecated, renamed: "checkpoint")
    public var memory: Stability.Memory { checkpoint }
    @available(*, deprecated, renamed: "Checkpoint")
    public typealias Memory = Checkpoint
}

extension StabilityDetector.Checkpoint {
    @available(*, deprecated, renamed: "lastDiscovery")
    public var lastNews: Int {
        get { lastDiscovery }
        set { lastDiscovery = newValue }
    }
    @available(*, deprecated, renamed: "novelRunCounts")
    public var bringers: [Int] {
        get { novelRunCounts }
        set { novelRunCounts = newValue }
    }
    @available(*, deprecated, renamed: "novelRunCount")
    public var bringerCount: Int {
        get { novelRunCount }
        set { novelRunCount = newValue }
    }
    @available(*, deprecated, renamed: "init(runs:lastDiscovery:novelRunCounts:novelRunCount:marks:failures:)")
    @_disfavoredOverload
    public init(runs: Int, lastNews: Int, bringers: [Int], bringerCount: Int, marks: [UInt64], failures: [UInt64]) {
        self.init(
            runs: runs, lastDiscovery: lastNews, novelRunCounts: bringers, novelRunCount: bringerCount, marks: marks,
            failures: failures)
    }
}

extension Subject {
    @available(*, deprecated, renamed: "withExactMessageFaults(_:ofSeed:)")
    public static func withAccidents(_ scenario: Scenario, ofSeed seed: UInt64) -> Scenario? {
        self.withExactMessageFaults(scenario, ofSeed: seed)
    }
    /// No calls.
    public static func takeIntrusions(atEnd: Bool) -> [String] { [] }
}

extension Sweep {
    @available(*, deprecated, renamed: "occurrences")
    public var occasions: [UInt64] { occurrences }
    @available(*, deprecated, renamed: "ineffectiveLines")
    public var idleLines: [IdleLine] { ineffectiveLines }
    @available(*, deprecated, renamed: "throughputs")
    public var paces: [WorkloadPace] { throughputs }
}

extension Run {
    @available(*, deprecated, renamed: "init(replaying:seed:roll:trace:until:)")
    public init(
        telling scenario: Scenario, seed: UInt64, roll: NodeTable = NodeTable(), trace: TraceLog.Format? = nil,
        until limit: Instant? = nil
    ) {
        self.init(replaying: scenario, seed: seed, roll: roll, trace: trace, until: limit)
    }
}
