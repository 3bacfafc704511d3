import MeshCore
import Scenarios
import Simulator
import Testing

/// What a store promises, and what it makes of a value.
private protocol Behaviour: Sendable {
    static var contract: ClientContract { get }
    static func stored(_ value: Bytes) -> Bytes?
    static var ignoresUnusualValues: Bool { get }
}

/// Cuts values at 64 bytes, and takes an empty one for none.
private protocol Sloppy: Behaviour {}

extension Sloppy {
    static var ignoresUnusualValues: Bool { false }
    static func stored(_ value: Bytes) -> Bytes? { value.isEmpty ? nil : Bytes(Array(value.slice.prefix(64))) }
}

private enum CutsValues: Sloppy { static var contract: ClientContract { ClientContract(allowsEmptyValues: false) } }
private enum DropsEmptyValues: Sloppy { static var contract: ClientContract { ClientContract(longestValue: 64) } }
private enum StatesLimits: Sloppy {
    static var contract: ClientContract {
        ClientContract(longestValue: 64, allowsEmptyValues: false, retries: .byRequestID)
    }
}

private enum Fussy: Sloppy {
    static var contract: ClientContract { ClientContract() }
    static var ignoresUnusualValues: Bool { true }
}

/// A store in the memory of a single node.
private struct Store<Kind: Behaviour>: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable { func list<Sink: FieldSink>(into sink: inout Sink) {} }
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply

    var values: SortedMap<Bytes, Bytes> = SortedMap()

    static var name: StaticString { "store" }
    static var clientContract: ClientContract { Kind.contract }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Self { Self() }
    static func validationError(of settings: NoSettings, nodeCount: Int) -> String? { nodeCount > 1 ? "one node" : nil }

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        guard case .command(let request) = input else { return }
        if Kind.ignoresUnusualValues, case .put(_, let value) = request.operation, Kind.stored(value) != value {
            return
        }
        var result: KeyValueStore.Result?
        if case .get(let key) = request.operation { result = .value(values[key]) }
        if case .put(let key, let value) = request.operation { (values[key], result) = (Kind.stored(value), .done) }
        outbox.output(KeyValueStore.Reply(to: request, result))
    }

    /// The clients that the first seeds generate.
    static func workloads() throws -> [Scenario.Workload] {
        try (1...60 as ClosedRange<UInt64>).flatMap { seed in try fuzzed(seed: seed) { nil }.workloads }
    }

    /// Whether any of them breaks the store without a fault.
    static func isBroken() throws -> Bool {
        let text =
            "scenario \"t\"\nformat 2\nduration 300ms\ncluster\n nodes 1\n run store\nexpect\n always linearizable"
        var scenario = try Scenario.parse(Array(text.utf8), knowing: vocabulary)
        return try workloads().contains { workload in
            scenario.workloads = [workload]
            var run = BasicRun<Self>(scenario, seed: 1)
            while !run.advance() {}
            return run.report.verdict == .broken
        }
    }
}

@Suite("Generated clients")
struct GeneratedClientTests {
    @Test("They show that a store mishandles long or empty values, unless it states its limits")
    func values() throws {
        #expect(try Store<CutsValues>.isBroken())
        #expect(try Store<DropsEmptyValues>.isBroken())
        #expect(try !Store<StatesLimits>.isBroken())
    }

    @Test(
        "A store that never answers such a write has not recovered",
        arguments: [("", Verdict.held), ("values 300B", .broken), ("empty-values 30%", .broken)])
    func unanswered(values: String, expected: Verdict) throws {
        let text =
            "scenario \"t\"\nformat 2\nduration 1s\ncluster\n nodes 1\n run store\nworkload kv \(values)\n"
            + "expect\n always cluster-recovers"
        var run = BasicRun<Store<Fussy>>(
            try Scenario.parse(Array(text.utf8), knowing: Store<Fussy>.vocabulary), seed: 1)
        while !run.advance() {}
        #expect(run.report.verdict == expected)
    }

    @Test("A violation gives the length of a long value's padding")
    func padding() {
        let text = "v0.1" + String(repeating: ".", count: 296) + " is not v0.2..."
        #expect(Violation(Property("p", "q"), text, evidence: []).text == "v0.1<296 dots> is not v0.2...")
    }

    @Test("Leaving out a kind of fault also covers the rules of the network")
    func networkRules() throws {
        let text = "scenario \"t\"\nformat 2\ncluster\n nodes 3\n run raft\nnetwork\n duplicate 50% of raft.vote\n"
        #expect(try !Scenario.parse(Array(text.utf8)).without([.duplication]).description.contains("duplicate"))
    }

    @Test("They retry only if the subject says that it is safe")
    func retries() throws {
        #expect(try Store<StatesLimits>.workloads().contains { $0.retry != nil })
        #expect(try Store<CutsValues>.workloads().allSatisfy { $0.retry == nil })
    }

    @Test("A share of empty values can be written down")
    func text() throws {
        let text = "scenario \"t\"\nformat 2\ncluster\n nodes 3\n run raft\nworkload kv\n empty-values 30%\n"
        #expect(try Scenario.parse(Array(text.utf8)).description.contains("empty-values 30%"))
    }
}
