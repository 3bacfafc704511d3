import MeshCodable
import MeshCore
import MeshTesting
import ProtocolKit
import Scenarios
import Testing

/// Nodes that greet n1, which stores a record that it cannot read back if `lossy` is on.
private enum Greeting: PropertySubject {
    struct Node: StateMachine {
        enum Message: CodableMessage { case hello }

        struct Note: CodableValue {
            let number: Int

            init(number: Int) { self.number = number }
            /// Reads every number as 0.
            init(from decoder: any Decoder) throws {
                number = try 0 * decoder.container(keyedBy: CodingKeys.self).decode(Int.self, forKey: .number)
            }
        }

        typealias Stable = LastRecord<Note>

        let id: NodeID
        let isLossy: Bool

        mutating func restore(_ stable: Stable) {}

        mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            switch input {
            case .restarted: if id != NodeID(1) { outbox.send(.hello, to: NodeID(1)) }
            case .receive: outbox.persist(Note(number: isLossy ? 1 : 0))
            case .timer, .command, .persisted: break
            }
        }
    }

    struct Settings: CustomSettings {
        var isLossy = false

        mutating func list(into list: inout SettingList) { list.add("lossy", &isLossy) }
    }

    static var name: StaticString { "greeting" }

    static func makeMachine(_ plan: NodePlan<Settings>) -> Node { Node(id: plan.id, isLossy: plan.settings.isLossy) }

    static let properties: [ClusterProperty<Node>] = [
        .always("anything") { _ in true },
        .eventually("twice") { _ in true }, .eventually("twice") { _ in false },
        .always("both") { _ in true }, .eventually("both") { _ in false },
    ]

    static func scenario(lossy: String, expect: String) -> String {
        """
        scenario "A greeting"
        format 2
        duration 30s
        cluster
          nodes 2
          run greeting
          greeting lossy \(lossy)
        expect
          always \(expect)
        """
    }
}

@Suite("Violations that something else could hide")
struct HiddenViolationTests {
    private func report(_ text: String) throws -> Report {
        var run = BasicRun<Greeting>(try Scenario.parse(Array(text.utf8), knowing: Greeting.vocabulary), seed: 1)
        while !run.advance() {}
        return run.report
    }

    @Test("Every condition of a name is evaluated", arguments: ["twice", "both"])
    func sharedNames(name: String) throws {
        let violation = try report(Greeting.scenario(lossy: "off", expect: name)).violation
        #expect(violation?.text == "\(name) is false at the end")
    }

    @Test("An unreadable record breaks a run that ends before the record is durable")
    func unsyncedRecord() throws {
        let text = Greeting.scenario(lossy: "on", expect: "anything") + "\nsteps\n  deliver n2 -> n1\n"
        #expect(try report(text).violation?.property.description == "wire-round-trip")
    }

    @Test("The model checker finds an unreadable record")
    func exploring() throws {
        try explore(Greeting.self, Greeting.scenario(lossy: "off", expect: "anything"), memoryBytes: .max)
        try withKnownIssue {
            try explore(Greeting.self, Greeting.scenario(lossy: "on", expect: "anything"), memoryBytes: .max)
        } matching: {
            $0.description.contains("wire-round-trip")
        }
    }
}
