import MeshCore
import Scenarios
import Simulator

/// The states that a search has visited, and the runs that lead to them.
struct FinishedSearch<Tested: Subject> {
    let plan: ExplorePlan
    let model: SubjectModel<Tested>
    let space: StateSpace
    let shouldContinue: () -> Bool

    static var nondeterminismAdvice: String {
        "a machine is not deterministic, or a checker depends on virtual time, event numbers or messages in flight"
    }

    /// Runs a path as any other scenario is run.
    private func replay(_ path: [Move], expecting lines: [Scenario.Expectation]) -> (Scenario, Report)? {
        guard let steps = model.steps(along: path, in: space) else { return nil }
        let scenario = plan.scenario(performing: steps, expecting: lines)
        var run = BasicRun<Tested>(scenario, seed: plan.seed)
        while !run.advance() {}
        return (scenario, run.report)
    }

    /// Adds a path as the counterexample, provided that its replay breaks one of these lines.
    func addCounterexample(_ path: [Move], to lines: [Scenario.Expectation], in result: inout ExploreResult) {
        let replay = replay(path, expecting: lines)
        guard case (var scenario, let report)? = replay, let violation = report.violation, report.verdict == .broken
        else {
            let reasons = lines.contains(where: plan.eventual.contains) ? replay?.1.unknownReasons ?? [] : []
            let mismatch = "a violation did not recur in its replay; " + Self.nondeterminismAdvice
            return result.unknownReasons += reasons.isEmpty ? [mismatch] : reasons
        }
        scenario.about = Bytes(String("A shortest counterexample: \(violation.text)".prefix(1_000)))
        result.counterexample = ExploreResult.Counterexample(scenario: scenario, violation: violation)
    }

    /// Looks for runs that test the safety properties and satisfy the `sometimes` lines.
    func addEvidence(to result: inout ExploreResult) {
        var lines = plan.testedLines
        var witnesses: [Int] = []
        for line in plan.sometimes {
            guard model.canDecide(line.claim) else {
                lines.append(line)
                continue
            }
            var evaluator = StateEvaluator(model: model, space: space, claim: line.claim)
            for state in 0..<space.visited.count where lines.last != line {
                guard state % 4_096 != 0 || shouldContinue() else { return result.unknownReasons.append(Self.stopped) }
                guard evaluator.isSatisfied(in: state) else { continue }
                witnesses.append(state)
                lines.append(line)
            }
            if let state = evaluator.trappedState {
                return addCounterexample(space.path(to: state), to: [line], in: &result)
            }
            if lines.last != line { result.unknownReasons.append("\(line): no state within these bounds satisfies it") }
        }
        guard !lines.isEmpty || plan.sometimes.isEmpty && plan.eventual.isEmpty else { return }
        addEvidence(for: lines, from: witnesses, and: 0..<space.visited.count, to: &result)
    }

    static var stopped: String { "the search was stopped while it looked for evidence" }

    /// Collects evidence from paths to a sample of states, deepest first, and to a larger one if that has none.
    func addEvidence(
        for lines: [Scenario.Expectation], from witnesses: [Int] = [], and states: some RandomAccessCollection<Int>,
        to result: inout ExploreResult
    ) {
        var evidence = SearchEvidence(plan.scenario(performing: [], expecting: lines))
        var hasSeenAll = false
        for isLarge in [false, true] where !evidence.isSufficient && !hasSeenAll {
            let step = max(states.count / (isLarge ? 10_000 : 100), 1)
            hasSeenAll = step == 1
            let sample = stride(from: states.count - 1, through: 0, by: -step)
                .map { states[states.index(states.startIndex, offsetBy: $0)] }
            for state in witnesses + sample {
                guard let (_, report) = replay(space.path(to: state), expecting: lines), report.verdict != .broken
                else {
                    return result.unknownReasons.append(
                        "a replay differs from the search; " + Self.nondeterminismAdvice)
                }
                evidence.add(report)
                if isLarge ? evidence.isSufficient : evidence.isComplete { break }
                if isLarge, !shouldContinue() { return result.unknownReasons.append(Self.stopped) }
            }
        }
        result.notes += evidence.notes
        result.unknownReasons += evidence.unknownReasons(
            hasSeenAll ? "within these bounds" : "in a sample of the states (smaller bounds may help)")
    }
}

/// Evaluates a claim in visited states, once for each combination of nodes and monitor.
struct StateEvaluator<Tested: Subject> {
    let model: SubjectModel<Tested>
    let space: StateSpace
    let claim: Scenario.Claim
    private var keys = WordTable()
    private var results: [Bool] = []
    /// The state in which the code under test has trapped; no further state is evaluated.
    private(set) var trappedState: Int?

    init(model: SubjectModel<Tested>, space: StateSpace, claim: Scenario.Claim) {
        (self.model, self.space, self.claim) = (model, space, claim)
    }

    mutating func isSatisfied(in state: Int) -> Bool {
        guard trappedState == nil else { return false }
        let key = Array(space.visited.lists[state].prefix(space.monitorIndex + 1))
        let (number, isNew) = keys.insert(key.span)
        if isNew {
            let result: Bool? = model.run(in: state, of: space).satisfies(claim)
            if result == nil { trappedState = state }
            results.append(result ?? false)
        }
        return results[number]
    }
}
