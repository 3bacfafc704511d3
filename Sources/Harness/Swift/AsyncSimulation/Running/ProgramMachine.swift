public import AsyncPrograms
public import MeshCore
public import Scenarios

extension Random.Purpose {
    /// The order in which the ready tasks of a node run.
    static var taskOrder: Random.Purpose { Random.Purpose(0x4001) }
    /// The random numbers that a program generates.
    static var program: Random.Purpose { Random.Purpose(0x4002) }
}

/// The state machine through which the simulator steps one node of an async program.
///
/// On each input it resumes the tasks that await the input, runs all ready tasks and emits their effects. Tasks cannot
/// be copied, so a copy of the machine that diverges replays the node's inputs from its start in a new instance of the
/// program. This lets the debugger step back and campaigns explore other branches.
public struct ProgramMachine<Running: NodeProgram>: StateMachine {
    public typealias Message = Running.Message
    public typealias Command = Running.Command
    public typealias Output = Running.Output
    public typealias Stable = Records<Running.Record>

    /// Wakes the task with the earliest deadline.
    public enum Timer: String, Traceable { case wake }

    private var plan: NodePlan<Running.Settings>
    private var restored = Stable()
    private var program: RunningProgram<Running>?
    /// The number of turns that this copy has run.
    private var turnCount = 0
    /// The values that the program publishes.
    public private(set) var facts: [Fact]
    /// The term in which the node is leader, if any.
    public private(set) var term: UInt64?
    /// The number of task switches on this node.
    public private(set) var switchCount: UInt64 = 0

    init(_ plan: NodePlan<Running.Settings>) {
        self.plan = plan
        facts = Running.facts.map { Fact($0, 0) }
    }

    public mutating func restore(_ stable: Stable) { restored = stable }

    public mutating func step(
        _ input: consuming Input<ProgramMachine>, at now: Instant, into outbox: inout Effects
    ) {
        take(.input(input, now: now, elapsed: outbox.virtualTime ?? now), into: &outbox)
    }

    mutating func reseed(_ random: Random) {
        guard program != nil else { return plan.random = random }
        var outbox = Effects()
        take(.reseed(random), into: &outbox)
    }

    private mutating func take(_ turn: RunningProgram<Running>.Turn, into outbox: inout Effects) {
        let program = claimed()
        program.take(turn, into: &outbox)
        turnCount += 1
        switchCount = program.backend.executor.switchCount
        program.release(at: turnCount)
        guard program.backend.hasChangedFacts else { return }
        program.backend.hasChangedFacts = false
        facts = program.backend.facts
        term = program.backend.term
    }

    /// Returns a program instance in this copy's state, replaying its history if the shared instance has diverged.
    private mutating func claimed() -> RunningProgram<Running> {
        if let program, program.claim(at: turnCount) { return program }
        let fresh = RunningProgram<Running>(plan, restored)
        if let program { fresh.replay(program.turns(turnCount)) }
        program = fresh
        return fresh
    }
}
