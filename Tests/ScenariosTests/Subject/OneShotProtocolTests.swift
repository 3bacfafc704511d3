import MeshCore
import Scenarios
import Simulator
import Testing

/// Single-decree Paxos, in which every node proposes its own id and acceptors do not store their promises.
private struct ForgetfulPaxos: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable {
        enum Phase: UInt8, Tagged { case prepare, promise, accept, accepted }
        var phase: Phase
        var ballot: UInt64
        /// The ballot times 16 plus the value, or 0.
        var vote: UInt64 = 0
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(phase, ballot, vote) }
    }
    enum Timer: String, Traceable { case propose }
    typealias Output = UInt64
    typealias Stable = LastRecord<UInt64>

    let plan: NodePlan<NoSettings>
    var promised: UInt64 = 0
    var vote: UInt64 = 0
    /// The message that this proposer awaits, with the highest vote so far.
    var awaited: Message?
    var supporters: [NodeID] = []

    static var name: StaticString { "paxos" }
    static var recovers: Bool { true }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Self { Self(plan: plan) }

    mutating func restore(_ stable: Stable) {
        vote = stable.value ?? 0
        promised = vote / 16
    }

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            outbox.setTimer(.propose, at: now + Random.interval(.zero, .milliseconds(20), from: plan.nonce))
        case .timer:
            let ballot = UInt64(max(now.nanoseconds, 0)) / 1_000 * 16 + plan.id.rawValue
            begin(Message(phase: .prepare, ballot: ballot), awaiting: .promise, &outbox)
            let delay = Random.interval(.milliseconds(200), .seconds(1), from: plan.random.bits(1, ballot))
            outbox.setTimer(.propose, at: now + delay)
        case .receive(let message, from: let node): receive(message, from: node, &outbox)
        case .command, .persisted: break
        }
    }

    private mutating func begin(_ message: Message, awaiting phase: Message.Phase, _ outbox: inout Effects) {
        (awaited, supporters) = (Message(phase: phase, ballot: message.ballot), [])
        for node in plan.nodes { outbox.send(message, to: node) }
    }

    private mutating func receive(_ message: Message, from node: NodeID, _ outbox: inout Effects) {
        if message.phase == .prepare || message.phase == .accept {
            guard message.ballot >= promised else { return }
            promised = message.ballot
            if message.phase == .accept {
                vote = message.vote
                outbox.persist(vote)
            }
            let phase: Message.Phase = message.phase == .prepare ? .promise : .accepted
            return outbox.send(Message(phase: phase, ballot: promised, vote: vote), to: node)
        }
        guard let awaited, awaited.phase == message.phase, awaited.ballot == message.ballot else { return }
        let highest = max(awaited.vote, message.vote)
        self.awaited?.vote = highest
        if !supporters.contains(node) { supporters.append(node) }
        guard supporters.count * 2 > plan.nodes.count else { return }
        let value = highest == 0 ? plan.id.rawValue : highest % 16
        guard message.phase == .accepted else {
            let accept = Message(phase: .accept, ballot: message.ballot, vote: message.ballot * 16 + value)
            return begin(accept, awaiting: .accepted, &outbox)
        }
        self.awaited = nil
        outbox.cancelTimer(.propose)
        outbox.output(value)
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = ForgetfulPaxos
        static var properties: [Property] { [Property("agreement", "all nodes decide the same value")] }
        static var eventualProperties: [Property] { [Property("termination", "some node decides")] }
        var violations: [Violation] = []
        var decision: UInt64?

        mutating func didOutput(_ value: UInt64, _ context: EventContext) {
            if value != decision ?? value { violations = [Violation(Self.properties[0], "two values", evidence: [])] }
            decision = value
        }

        func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
            decision == nil ? Violation(property, "no node has decided", evidence: []) : nil
        }
    }
}

@Suite("Generated scenarios for a protocol that decides once")
struct OneShotProtocolTests {
    @Test("A message that is held across its receiver's restart exposes a promise that is lost in the crash")
    func heldMessages() throws {
        let seed = try (1...2_000 as ClosedRange<UInt64>).first { seed in
            let scenario = try ForgetfulPaxos.fuzzed(seed: seed) { nil }
            guard scenario.description.contains("restarting receivers") else { return false }
            var run = BasicRun<ForgetfulPaxos>(scenario, seed: seed)
            while !run.advance() {}
            return run.report.violation?.text == "two values"
        }
        #expect(seed != nil)
    }

    @Test("Aimed faults do not depend on how a run is sliced, and replay as exact lines")
    func exact() throws {
        var count = 0
        for seed in 1...40 as ClosedRange<UInt64> {
            let scenario = try ForgetfulPaxos.fuzzed(seed: seed) { nil }
            guard scenario.title.description.hasSuffix("aimed faults") else { continue }
            var (whole, sliced) = (
                BasicRun<ForgetfulPaxos>(scenario, seed: seed), BasicRun<ForgetfulPaxos>(scenario, seed: seed)
            )
            while !whole.advance() {}
            while !sliced.advance(events: 3) {}
            #expect(whole.report.digest == sliced.report.digest, "seed \(seed)")
            var exact = BasicRun<ForgetfulPaxos>(ForgetfulPaxos.exact(scenario, ofSeed: seed), seed: seed)
            while !exact.advance() {}
            if exact.report.digest == whole.report.digest { count += 1 }
        }
        #expect(count >= 15)
    }

    @Test("They leave enough fault-free time for the eventual properties")
    func decidable() throws {
        for seed in 1...25 as ClosedRange<UInt64> {
            var run = BasicRun<ForgetfulPaxos>(try ForgetfulPaxos.fuzzed(seed: seed) { nil }, seed: seed)
            while !run.advance() {}
            #expect(run.report.verdictOfTestedLines != .unknown, "seed \(seed)")
        }
    }
}
