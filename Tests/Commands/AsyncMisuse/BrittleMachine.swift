import MeshHarness

/// A machine that pings its neighbour, and traps when it restarts in the place that a setting selects.
struct BrittleMachine: StateMachine {
    /// The values of the setting `mistake`.
    enum Mistake: Int {
        case step, overflow, restore, making, loop, recursion, facts, description, checker, firstMaking, firstStep
        case laterFacts, record
    }

    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }
    enum Timer: String, Traceable { case ping }
    struct Output: Traceable {
        let mistake: Mistake?

        var description: String {
            if mistake == .description { fatalError("there are no words") }
            return "restarted"
        }

        func digest(into digest: inout Digest) {}
    }
    typealias Command = UInt64
    struct Stable: StableState {
        var records: [UInt64] = []

        mutating func apply(_ record: consuming UInt64) {
            precondition(record == 1, "the record is unknown")
            records.append(record)
        }
    }

    /// Changing its property begins an access that Swift tracks at run time, and that a trap must end.
    final class Counter: @unchecked Sendable {
        var count = 0
    }

    let mistake: Mistake?
    let neighbour: NodeID
    private(set) var hasRestarted = false
    private(set) var hasPinged = false

    mutating func restore(_ stable: Stable) {
        hasRestarted = !stable.records.isEmpty
        if mistake == .restore { precondition(!hasRestarted, "the log is empty") }
    }

    mutating func step(_ input: consuming Input<BrittleMachine>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            if mistake == .firstStep { fatalError("it never starts") }
            outbox.persist(1)
            outbox.setTimer(.ping, at: now + .milliseconds(100))
        case .timer:
            hasPinged = true
            if mistake == .record { outbox.persist(2) }
            if hasRestarted {
                misbehave(&Counter().count)
                outbox.output(Output(mistake: mistake))
            }
            outbox.send(Message(), to: neighbour)
            outbox.setTimer(.ping, at: now + .milliseconds(100))
        case .receive, .command, .persisted: break
        }
        outbox.always(true, "it steps")
    }

    private func misbehave(_ count: inout Int) {
        switch mistake {
        case .step: count = [0][count + 1]
        case .overflow: count = .max - count + 1
        case .loop: while count >= 0 { count = [count].count }
        case .recursion: count = Self.depth(of: [1])
        default: break
        }
    }

    /// Allocates at every level, so that the stack ends inside `malloc`.
    private static func depth(of numbers: [Int]) -> Int {
        numbers.isEmpty ? 0 : depth(of: numbers.map { $0 + 1 }) + numbers.count
    }
}

extension BrittleMachine: Subject {
    struct Settings: FieldCodable {
        var mistake = 0

        static var blank: Settings { Settings() }
        mutating func code(_ fields: inout FieldCoder) throws(WireError) { try fields.field("mistake", &mistake) }
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = BrittleMachine

        static var properties: [Property] { [Property("calm", "nothing is reported")] }
        var violations: [Violation] = []

        mutating func didOutput(_ output: Output, _ context: EventContext) {
            if output.mistake == .checker { fatalError("the checker is surprised") }
        }
    }

    static var name: StaticString { "brittle" }

    static func validationError(of settings: Settings, nodeCount: Int) -> String? {
        nodeCount < 2 ? "brittle needs two nodes" : nil
    }

    static func makeMachine(_ plan: NodePlan<Settings>) -> BrittleMachine {
        // The guard of traps would hide a call with a size that is not valid.
        if plan.nodes.count < 2 { print("makeMachine got one node") }
        let mistake = Mistake(rawValue: plan.settings.mistake)
        if mistake == .firstMaking { precondition(plan.id != plan.nodes[1], "there is no second machine") }
        if mistake == .making, plan.nonce % 8 == 0 { fatalError("the nonce is unlucky") }
        return BrittleMachine(mistake: mistake, neighbour: plan.nodes[plan.id == plan.nodes[0] ? 1 : 0])
    }

    static func facts(of machine: borrowing BrittleMachine) -> [Fact] {
        if machine.mistake == .facts, machine.hasRestarted { fatalError("there are no facts") }
        if machine.mistake == .laterFacts, machine.hasPinged { fatalError("the facts are gone") }
        return [Fact("starts", machine.hasRestarted ? 2 : 1)]
    }
}
