import MeshCore
import MeshTesting
import Scenarios
import Simulator
import Testing

/// One store on n1; the other nodes ask it.
private struct Central: StateMachine {
    enum Message: NetworkMessage, FieldListable {
        case ask(KeyValueStore.Request)
        case tell(KeyValueStore.Reply)

        static var kinds: [StaticString] { ["ask", "tell"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .ask(let request): sink.tag(0, request)
            case .tell(let reply): sink.tag(1, reply)
            }
        }
    }

    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply
    typealias Stable = EveryRecord<KeyValueStore.Request>

    let id: NodeID
    var store = KeyValueStore()

    mutating func restore(_ stable: EveryRecord<KeyValueStore.Request>) {
        for request in stable.records { _ = store.apply(request) }
    }

    mutating func step(_ input: consuming Input<Central>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .command(let request):
            if id == NodeID(1) {
                outbox.output(apply(request, &outbox))
            } else {
                outbox.send(.ask(request), to: NodeID(1))
            }
        case .receive(.ask(let request), from: let node): outbox.send(.tell(apply(request, &outbox)), to: node)
        case .receive(.tell(let reply), from: _): outbox.output(reply)
        case .restarted, .timer, .persisted: break
        }
    }

    private mutating func apply(_ request: KeyValueStore.Request, _ outbox: inout Effects) -> KeyValueStore.Reply {
        outbox.persist(request)
        return KeyValueStore.Reply(to: request, store.apply(request).result)
    }
}

extension Central: Subject {
    static var name: StaticString { "central" }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Central { Central(id: plan.id) }
}

/// A store that gives all operations of one kind the same result, as in `run misanswering "get done"`.
private struct Misanswering: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }

    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply

    let words: [String]
    var store = KeyValueStore()

    static var name: StaticString { "misanswering" }
    static var operand: StaticString? { "an operation and its result" }

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Misanswering {
        Misanswering(words: plan.operand.description.split(separator: " ").map(String.init))
    }

    mutating func step(_ input: consuming Input<Misanswering>, at now: Instant, into outbox: inout Effects) {
        guard case .command(let request) = input else { return }
        let results: [String: KeyValueStore.Result] = [
            "done": .done, "value": .value("x"), "mismatch": .mismatch("x"), "session": .session(1),
        ]
        let correct = store.apply(request).result
        let isChosen = "\(request.operation)".hasPrefix(words[0])
        outbox.output(KeyValueStore.Reply(to: request, isChosen ? results[words[1]] : correct))
    }
}

/// A store on n1 that refuses or ignores the kind of operation that its settings name.
private struct Incomplete: StateMachine, Subject {
    struct Settings: FieldCodable {
        var omits = 0
        var refuses = false

        static var blank: Settings { Settings() }

        mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("omits", &omits)
            try fields.field("refuses", &refuses)
        }
    }

    typealias Message = Misanswering.Message
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply
    typealias Stable = EveryRecord<KeyValueStore.Request>

    static let names = ["nothing", "put", "get", "cas", "delete"]

    let plan: NodePlan<Settings>
    var store = KeyValueStore()

    static var name: StaticString { "incomplete" }
    static func makeMachine(_ plan: NodePlan<Settings>) -> Incomplete { Incomplete(plan: plan) }

    mutating func restore(_ stable: Stable) { for request in stable.records { _ = store.apply(request) } }

    mutating func step(_ input: consuming Input<Incomplete>, at now: Instant, into outbox: inout Effects) {
        guard case .command(let request) = input else { return }
        let isOmitted = "\(request.operation)".hasPrefix(Self.names[plan.settings.omits])
        if plan.id == NodeID(1), !isOmitted {
            outbox.persist(request)
            outbox.output(KeyValueStore.Reply(to: request, store.apply(request).result))
        } else if plan.settings.refuses || !isOmitted {
            outbox.output(KeyValueStore.Reply(to: request, nil))
        }
    }
}

struct StoreSubjectTests {
    private func report(_ lines: String) throws -> Report {
        let text = "scenario \"t\"\nformat 2\ncluster\n  nodes 3\n  run central\n\(lines)"
        var run = BasicRun<Central>(try Scenario.parse([UInt8](text.utf8), knowing: Central.vocabulary), seed: 1)
        while !run.advance() {}
        return run.report
    }

    @Test("A machine that takes requests and gives replies is a store for clients, and remembers every record")
    func storeForClients() throws {
        let clients = "workload kv\n  clients 3  rate 100/s  keys 2\n"
        let crash = "timeline\n  at 2s crash n1 losing unsynced for 100ms\n"
        let report = try report("disk fsync 1ms\n\(clients)\(crash)expect\n  always linearizable")
        #expect(report.verdictOfTestedLines == .held)
        #expect(report.metrics.committed > 400)
    }

    @Test(
        "A result that belongs to another kind of operation is not linearizable",
        arguments: [
            "get done", "get mismatch", "get session", "put value", "put mismatch", "put session", "delete value",
            "cas value", "put done",
        ])
    func wrongKind(_ behavior: String) throws {
        let text = """
            scenario "t"
            format 2
            duration 2s
            cluster
              nodes 1
              run misanswering "\(behavior)"
            workload kv
              rate 50/s  keys 1  mix put 30% get 30% cas 20% delete 20%
            expect
              always linearizable
            """
        let scenario = try Scenario.parse([UInt8](text.utf8), knowing: Misanswering.vocabulary)
        var run = BasicRun<Misanswering>(scenario, seed: 1)
        while !run.advance() {}
        #expect(run.report.verdictOfTestedLines == (behavior == "put done" ? .held : .broken))
    }

    @Test("A store does not pass while one kind of operation never succeeds", arguments: 0...4, ["on", "off"])
    func omittedOperation(_ omitted: Int, refuses: String) throws {
        let text = """
            scenario "t"
            format 2
            duration 2s
            cluster
              nodes 1
              run incomplete
              incomplete omits \(omitted)  refuses \(refuses)
            workload kv
              clients 100  rate 100/s  keys 1  mix put 25% get 25% cas 25% delete 25%
            expect
              always linearizable
            """
        try withKnownIssue {
            try simulate(Incomplete.self, text, seeds: 1...3)
        } when: {
            omitted > 0
        } matching: {
            $0.description.contains("always linearizable: no \"\(Incomplete.names[omitted])\"")
        }
    }

    @Test("A campaign does not pass while one kind of operation never succeeds", arguments: [0, 2, 3])
    func omittedOperationInCampaign(_ omitted: Int) throws {
        try withKnownIssue {
            try fuzz(Incomplete.self, seeds: 1...30, settings: ["omits=\(omitted)", "refuses=on"])
        } when: {
            omitted > 0
        } matching: {
            $0.description.contains("no run tested always linearizable, for \(Incomplete.names[omitted])")
        }
    }

    @Test("A subject that has a command only for put is a store")
    func onlyPuts() {
        enum WriteOnly: Subject {
            static var name: StaticString { "write-only" }
            static func makeMachine(_ plan: NodePlan<NoSettings>) -> Central { Central(id: plan.id) }
            static func command(for request: KeyValueStore.Request) -> KeyValueStore.Request? {
                request.operation.isWrite ? request : nil
            }
        }
        #expect(WriteOnly.vocabulary.custom?.isStore == true)
    }

    @Test("Generated scenarios use every operation of a store")
    func generatedOperations() throws {
        let texts = try (1...20 as ClosedRange<UInt64>).map { try Central.fuzzed(seed: $0).description }
        #expect(texts.contains { $0.contains("cas 15%") && $0.contains("delete 15%") })
    }

    @Test("The tag of a listed message is its kind", arguments: ["ask", "tell"])
    func tagIsKind(_ kind: String) throws {
        let clients = "workload kv\n  on n2  rate 10/s\n"
        let report = try report("network loss 100% of central.\(kind)\n\(clients)expect\n  committed == 0")
        #expect(report.verdictOfTestedLines == .held)
        // Both kinds leave their nodes, or only the first.
        #expect(report.metrics.lostMessages == (kind == "ask" ? report.metrics.messages : report.metrics.messages / 2))
    }

    @Test("A workload that the machines do not know is refused, with the one that they know")
    func refusedWorkload() {
        #expect(throws: Scenario.ParseFailure.self) { try report("workload own") }
        #expect(throws: Never.self) { try report("duration 1s\nworkload kv") }
    }

    @Test("A listed message is shown with its kind and fields")
    func shownMessages() {
        let request = KeyValueStore.Request(id: 7, .put(key: "k", value: "v"))
        #expect("\(Central.Message.ask(request))" == "ask put k = v")
        #expect("\(Central.Message.tell(KeyValueStore.Reply(to: request, nil)))" == "tell ask another node")
        let long = KeyValueStore.Request(id: 7, .put(key: Bytes([UInt8](repeating: 97, count: 95)), value: "v"))
        #expect("\(Central.Message.ask(long))".hasSuffix("aaa ..."))
        #expect(Central.Message.tell(KeyValueStore.Reply(to: request, .done)).kind == MessageKind(1))
    }
}
