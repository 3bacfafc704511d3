import MeshCore
import Scenarios
import Simulator
import Testing

/// A store on each node by itself, which also answers the own operations `ping` and `pong`.
private struct Fragile<Promise: Flag>: StateMachine, Subject {
    struct Settings: CustomSettings {
        /// See ``Flaw``.
        var flaw = 0
        mutating func list(into list: inout SettingList) { list.add("flaw", &flaw) }
    }

    typealias Message = Carrier
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply
    typealias Stable = EveryRecord<KeyValueStore.Request>

    let id: NodeID
    let flaw: Flaw
    var store = KeyValueStore()
    var hasRestarted = false

    static var name: StaticString { "fragile" }
    static var recovers: Bool { Promise.isOn }
    static var operations: [StaticString] { ["ping", "pong"] }
    static func makeMachine(_ plan: NodePlan<Settings>) -> Self {
        Self(id: plan.id, flaw: Flaw(rawValue: plan.settings.flaw) ?? .none)
    }
    static func command(for operation: CustomOperation) -> KeyValueStore.Request? {
        KeyValueStore.Request(id: operation.number, .put(key: operation.name, value: "v"))
    }

    mutating func restore(_ stable: Stable) {
        hasRestarted = !stable.records.isEmpty
        for request in stable.records where flaw != .forgets { _ = store.apply(request) }
    }

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        if case .receive(let message, from: _) = input { outbox.output(message.reply) }
        guard case .command(let request) = input else { return }
        outbox.sometimes(hasRestarted, "a request follows a restart")
        guard id == NodeID(1) else { return outbox.output(KeyValueStore.Reply(to: request, nil)) }
        switch (hasRestarted ? flaw : .none, request.operation) {
        case (.silent, _), (.oneKeyStuck, .get("k1")), (.oneKindStuck, .put("pong", _)): return
        case (.refusesWrites, .put): return outbox.output(KeyValueStore.Reply(to: request, nil))
        case _: break
        }
        outbox.persist(request)
        let reply = KeyValueStore.Reply(to: request, store.apply(request).result)
        if flaw == .misroutes { outbox.send(Message(reply: reply), to: NodeID(2)) } else { outbox.output(reply) }
    }
}

private struct Carrier: NetworkMessage, FieldListable {
    var reply: KeyValueStore.Reply
    func list<Sink: FieldSink>(into sink: inout Sink) { reply.list(into: &sink) }
}

private enum Flaw: Int { case none, silent, refusesWrites, oneKeyStuck, oneKindStuck, forgets, misroutes }
private protocol Flag: Sendable { static var isOn: Bool { get } }
private enum Promised: Flag { static var isOn: Bool { true } }
private enum NotPromised: Flag { static var isOn: Bool { false } }

/// Runs a scenario whose only fault lasts beyond its duration.
private func report(_ flaw: Flaw, workload: String = "kv keys 2", _ check: String) throws -> Report {
    let text = """
        scenario "t"
        format 2
        duration 3s
        cluster
          nodes 5
          run fragile
          fragile flaw \(flaw.rawValue)
        workload \(workload) rate 100/s
        timeline
          at 2s crash n1
        \(check)
        """
    var run = BasicRun<Fragile<Promised>>(
        try Scenario.parse(Array(text.utf8), knowing: Fragile<Promised>.vocabulary), seed: 1)
    while !run.advance() {}
    return run.report
}

@Suite("The recovery phase")
struct RecoveryTests {
    private let recovers = "expect\n  always cluster-recovers"

    @Test("It ends as soon as the one node that serves has served every kind of operation", arguments: ["kv", "own"])
    func healthy(workload: String) throws {
        let report = try report(.none, workload: workload, recovers + "\n  recovery time < 2s\n  at end: restarts == 0")
        #expect(report.outcomes.map(\.result) == [.holds, .holds, .holds])
        #expect(report.end > .zero + .seconds(3) && report.metrics.restarts == 1)
    }

    @Test("It names the operation that never succeeds again")
    func stuck() throws {
        let cases: [(Flaw, String, String)] = [
            (.silent, "kv keys 2", "no \"get\" of k0 "), (.refusesWrites, "kv keys 2", "no \"put\" of k0 "),
            (.oneKeyStuck, "kv keys 2", "no \"get\" of k1 "), (.oneKindStuck, "own", "no \"pong\" "),
        ]
        for (flaw, workload, start) in cases {
            let report = try report(flaw, workload: workload, recovers)
            #expect(report.verdict == .broken)
            #expect(report.violation?.text == start + "succeeded within 30s after all faults ended")
        }
    }

    @Test("Its reads find a write that the last fault has lost")
    func finalReads() throws {
        #expect(try report(.forgets, "expect\n  always linearizable").verdictOfTestedLines == .held)
        #expect(try report(.forgets, recovers + "\n  always linearizable").violation?.property.key == "linearizable")
    }

    @Test("A measured recovery leaves a note instead of a failure, and counts the time so far")
    func measured() throws {
        let report = try report(.silent, "expect\n  always linearizable\nmeasure\n  recovery time")
        #expect(report.verdictOfTestedLines == .held && report.recoveryShortfall?.hasPrefix("no \"get\"") == true)
        #expect(report.measures == [nil] && report.hasUnfinishedMeasure)
    }

    @Test("A sweep names a mark that was false in each of its runs")
    func marks() throws {
        var sweep = Sweep(try Scenario.parse(Array("scenario \"t\"\ncluster\n  nodes 1\n  run raft\n".utf8)))
        sweep.add(try report(.none, "expect\n  always linearizable"))
        #expect(sweep.unsatisfiedMarks == ["no run satisfied sometimes \"a request follows a restart\""])
        sweep.add(try report(.none, recovers))
        #expect(sweep.unsatisfiedMarks.isEmpty)
    }

    @Test("Every generated scenario checks it, and only a promise makes it an expectation")
    func generated() throws {
        for seed in 1...60 as ClosedRange<UInt64> {
            #expect(try Fragile<Promised>.fuzzed(seed: seed).description.contains("always cluster-recovers"))
            let text = try Fragile<NotPromised>.fuzzed(seed: seed).description
            #expect(text.contains("recovery time") && !text.contains("cluster-recovers"))
            let builtIn = try Scenario.fuzzed(seed: seed, profile: .raft).description
            #expect(builtIn.contains("cluster-recovers") || builtIn.contains("recovery time"))
        }
    }

    @Test("The totals account for every operation, and for replies from another node")
    func totals() throws {
        let served = try report(.none, "expect\n  always linearizable")
        #expect(served.operations.succeeded == served.metrics.committed && served.operations.failed > 100)
        #expect(served.operations.succeeded + served.operations.failed + served.operations.unanswered == 300)
        #expect(served.operations.misrouted == 0)
        let misrouted = try report(.misroutes, "expect\n  always linearizable").operations
        #expect(misrouted.succeeded == 0 && misrouted.unanswered == 1 && misrouted.misrouted == 1)
    }
}
