import MeshCore
import Scenarios
import Simulator
import Testing

/// A store on n1 that samples a random number at each start, registered in the short form.
private struct IncarnationProbe: StateMachine {
    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }

    enum Output: Traceable, FieldListable {
        case starts(UInt64, bits: UInt64)
        case reply(KeyValueStore.Reply)

        static var kinds: [StaticString] { ["starts", "reply"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .starts(let nonce, let bits): sink.tag(0, nonce, bits)
            case .reply(let reply): sink.tag(1, reply)
            }
        }
    }

    enum Role: String { case keeper, other }

    typealias Command = KeyValueStore.Request

    let role: Role
    let patience: Interval
    let nonce: UInt64
    let bits: UInt64
    var store = KeyValueStore()

    mutating func step(_ input: consuming Input<IncarnationProbe>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: outbox.output(.starts(nonce, bits: bits))
        case .command(let request):
            let result = role == .keeper ? store.apply(request).result : nil
            outbox.output(.reply(KeyValueStore.Reply(to: request, result)))
        case .receive, .timer, .persisted: break
        }
    }
}

extension IncarnationProbe: Subject {
    struct Settings: CustomSettings {
        var patience = Interval.milliseconds(300)

        mutating func list(into list: inout SettingList) {
            list.add("patience", &patience)
            if patience <= .zero { list.reject("there is no such patience; give 300ms") }
        }
    }

    static var name: StaticString { "lives" }

    static func makeMachine(_ plan: NodePlan<Settings>) -> IncarnationProbe {
        IncarnationProbe(
            role: plan.id == plan.nodes[0] ? .keeper : .other, patience: plan.settings.patience, nonce: plan.nonce,
            bits: plan.random.bits(1))
    }

    static func answer(in output: Output) -> KeyValueStore.Reply? {
        if case .reply(let reply) = output { reply } else { nil }
    }

    static func facts(of machine: borrowing IncarnationProbe) -> [Fact] {
        [
            Fact("role", machine.role), Fact("keys", machine.store.count), Fact("nonce", machine.nonce),
            Fact("patient", machine.patience > .milliseconds(200)), Fact("patience", "\(machine.patience)"),
        ]
    }

    /// Checks that no two incarnations sample the same numbers.
    struct PropertyChecker: OutputChecker {
        typealias Machine = IncarnationProbe

        static let fresh = Property("fresh-numbers", "no start draws the numbers of another")
        static var properties: [Property] { [fresh] }
        private(set) var violations: [Violation] = []
        private var seen = SortedMap<UInt64, Evidence>()

        mutating func didOutput(_ output: Output, _ eventContext: EventContext) {
            guard case .starts(let nonce, let bits) = output else { return }
            let evidence = eventContext.evidence("\(output)")
            for number in [nonce, bits] {
                if let other = seen[number] {
                    violations.append(Violation(Self.fresh, "\(number) came twice", evidence: [other, evidence]))
                }
                seen[number] = evidence
            }
        }
    }
}

@Suite("A protocol in the short form")
struct IncarnationTests {
    private func run(_ lines: String, seed: UInt64 = 1) throws -> BasicRun<IncarnationProbe> {
        let text = "scenario \"t\"\nformat 2\nduration 5s\ncluster\n  nodes 3\n  run lives\n\(lines)"
        var run = BasicRun<IncarnationProbe>(
            try Scenario.parse([UInt8](text.utf8), knowing: IncarnationProbe.vocabulary), seed: seed)
        while !run.advance() {}
        return run
    }

    @Test("Each incarnation samples different numbers, and the same ones in each run of a seed")
    func restarts() throws {
        let crashes = "timeline\n  every 400ms crash random 1 for 100ms\nexpect\n  always fresh-numbers"
        let first = try run(crashes)
        #expect(first.report.verdictOfTestedLines == .held)
        #expect(first.report.metrics.restarts > 5)
        #expect(first.report.digest == (try run(crashes)).report.digest)
        #expect(first.report.digest != (try run(crashes, seed: 2)).report.digest)
    }

    @Test("A branch of a run samples its own numbers after a crash")
    func branches() throws {
        var simulation = Simulation<IncarnationProbe>(seed: 1)
        simulation.addReseededNodes(in: [0]) { id, random in
            IncarnationProbe.makeMachine(
                NodePlan(id: id, nodes: [id], settings: IncarnationProbe.Settings(), random: random))
        }
        let node = simulation.nodes[0]
        simulation.start(node)
        var nonces = [simulation[node].nonce]
        var other = simulation
        other.reseed(7) { _, _ in }
        for _ in 0..<2 {
            simulation.crash(node)
            simulation.start(node)
            other.crash(node)
            other.start(node)
            nonces += [simulation[node].nonce, other[node].nonce]
        }
        #expect(Set(nonces).count == 5)
    }

    @Test("Settings of the short form are set, refused and suggested by name")
    func settings() throws {
        #expect(
            try run("  lives patience 100ms\nexpect\n  at end: all patient == no").report.verdictOfTestedLines == .held)
        #expect(try run("expect\n  at end: all patient == yes").report.verdictOfTestedLines == .held)
        #expect(throws: Scenario.ParseFailure.self) { try run("  lives patience 0s") }
        #expect(throws: Scenario.ParseFailure.self) { try run("  lives patients 1s") }
        #expect(IncarnationProbe.Settings().namedSettings.count == 1)
    }

    @Test("An output with several cases answers clients by its reply, and facts are words and numbers")
    func answers() throws {
        let clients = "workload kv\n  on n1  rate 100/s  keys 2\nexpect\n  always linearizable\n"
        let run = try run(clients + "  at end: n1 role == keeper\n  at end: n1 keys == 2\n  at end: n2 role == other")
        #expect(run.report.verdictOfTestedLines == .held)
        #expect(run.report.metrics.committed > 400)
    }

    @Test("Outputs with fields have a string: the name of the case, and each field as people write it")
    func texts() {
        let request = KeyValueStore.Request(id: 7, .put(key: "k", value: "v"))
        #expect("\(IncarnationProbe.Output.starts(3, bits: 4))" == "starts 3 4")
        #expect("\(IncarnationProbe.Output.reply(KeyValueStore.Reply(to: request, .done)))" == "reply done")
    }
}
