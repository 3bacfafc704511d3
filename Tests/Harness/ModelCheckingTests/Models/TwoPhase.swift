import MeshCore
import Scenarios
import Simulator

/// The specification TwoPhase as machines: n1 is the transaction manager, and the others are resource managers.
///
/// Timers without delay stand for the spontaneous actions, and unlimited duplicates for the set of all sent messages.
///
/// Source: Gray and Lamport, "Consensus on transaction commit", 2006, appendix A.2.
struct TwoPhase: StateMachine, Subject {
    enum Message: UInt8, NetworkMessage, FieldListable {
        case prepared, commit, abort

        static var kinds: [StaticString] { ["prepared", "commit", "abort"] }
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.tag(rawValue) }
    }
    enum Timer: String, Traceable { case proceed, abort }
    enum Output: String, Traceable { case committed, aborted }
    enum State { case working, prepared, committed, aborted }

    struct Settings: CustomSettings {
        /// The number of votes that the manager wrongly does without.
        var missingVotes = 0

        mutating func list(into list: inout SettingList) { list.add("missing-votes", &missingVotes) }
    }

    static let manager = NodeID(1)
    static var name: StaticString { "two-phase" }

    let id: NodeID
    let resources: [NodeID]
    let quorum: Int
    var state = State.working
    var prepared: Set<NodeID> = []

    static func makeMachine(_ plan: NodePlan<Settings>) -> TwoPhase {
        let resources = plan.nodes.filter { $0 != manager }
        return TwoPhase(id: plan.id, resources: resources, quorum: resources.count - plan.settings.missingVotes)
    }

    mutating func step(_ input: consuming Input<TwoPhase>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            outbox.setTimer(.abort, at: now)
            if id != Self.manager { outbox.setTimer(.proceed, at: now) }
        case .receive(.prepared, from: let node) where state == .working:
            prepared.insert(node)
            if prepared.count >= quorum { outbox.setTimer(.proceed, at: now) }
        case .timer(.proceed) where id != Self.manager:
            become(.prepared, &outbox)
            outbox.send(.prepared, to: Self.manager)
        case .timer(.proceed), .receive(.commit, from: _): become(.committed, &outbox)
        case .timer(.abort), .receive(.abort, from: _): become(.aborted, &outbox)
        case .receive, .command, .persisted: break
        }
    }

    private mutating func become(_ next: State, _ outbox: inout Effects) {
        guard next != state else { return }
        state = next
        outbox.cancelTimer(.proceed)
        outbox.cancelTimer(.abort)
        guard next != .prepared else { return }
        guard id == Self.manager else { return outbox.output(next == .committed ? .committed : .aborted) }
        for node in resources { outbox.send(next == .committed ? .commit : .abort, to: node) }
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = TwoPhase

        static let consistency = Property("consistent", "no resource manager commits while another aborts")
        static var properties: [Property] { [consistency] }

        private(set) var violations: [Violation] = []
        private var decision: Output?

        mutating func didOutput(_ output: Output, _ context: EventContext) {
            if output != decision ?? output {
                violations.append(Violation(Self.consistency, "\(context.node) has \(output)", evidence: []))
            }
            decision = output
        }
    }

    static func scenario(resources: Int, missingVotes: Int = 0) -> String {
        """
        scenario "Two-phase commit"
        format 2
        cluster
          nodes \(resources + 1)
          run two-phase
          two-phase missing-votes \(missingVotes)
        expect
          always consistent
        """
    }
}

/// The same machines with a checker that reads the nodes instead of their outputs.
enum InspectedTwoPhase: Subject {
    static var name: StaticString { "two-phase" }
    static func makeMachine(_ plan: NodePlan<TwoPhase.Settings>) -> TwoPhase { TwoPhase.makeMachine(plan) }

    struct PropertyChecker: StepChecker {
        typealias Machine = TwoPhase

        static var properties: [Property] { TwoPhase.PropertyChecker.properties }
        private(set) var violations: [Violation] = []

        mutating func didStep(
            _ effects: borrowing Outbox<Effect<TwoPhase>>, at node: NodeID,
            in simulation: borrowing Simulation<TwoPhase>
        ) {
            var states: [TwoPhase.State] = []
            for node in simulation.nodes where node != TwoPhase.manager { states.append(simulation[node].state) }
            guard states.contains(.committed), states.contains(.aborted) else { return }
            violations.append(Violation(Self.properties[0], "the decisions differ", evidence: []))
        }
    }
}
