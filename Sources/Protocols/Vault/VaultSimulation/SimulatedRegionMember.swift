package import MeshCore
import MeshCryptography
package import MeshServices
package import ScenarioLanguage
package import Scenarios
package import Simulator

/// A member that takes up its region, and whose audits take a while.
package struct SimulatedRegionMember: StateMachine {
    package typealias Message = Regions.Message
    package typealias Command = Nothing
    package typealias Stable = Regions.Stable

    package enum Timer: String, Traceable { case sync, audit }

    package enum Output: Traceable, FieldListable {
        /// The node has found its data in place under these regions.
        case audited(Regions.Layout)

        package static var kinds: [StaticString] { ["audited"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            if case .audited(let layout) = self { sink.tag(0, layout) }
        }
    }

    fileprivate let plan: NodePlan<NoSettings>
    fileprivate var node: Regions.Node
    private var audit: UInt64?

    package mutating func restore(_ stable: Stable) { node.restore(stable) }

    package mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            run(.restarted, at: now, &outbox)
            run(.command(.members(plan.nodes.filter { $0 != plan.id })), at: now, &outbox)
        case .receive(let message, from: let peer): run(.receive(message, from: peer), at: now, &outbox)
        case .timer(.sync): run(.timer(.sync), at: now, &outbox)
        case .timer(.audit):
            guard let audit else { return }
            outbox.output(.audited(node.layout))
            run(.command(.audited(audit)), at: now, &outbox)
        case .command, .persisted: break
        }
        guard node.dueAudit != audit else { return }
        audit = node.dueAudit
        outbox.setTimer(.audit, at: now + .milliseconds(Int64(Random.further(plan.nonce, audit ?? 0) % 100)))
    }

    private mutating func run(_ input: Input<Regions.Node>, at now: Instant, _ outbox: inout Effects) {
        var inner: Regions.Node.Effects = Regions.Node.Effects()
        node.step(input, at: now, into: &inner)
        while !inner.isEmpty {
            switch inner.take() {
            case .send(let message, to: let peer): outbox.send(message, to: peer)
            case .setTimer(_, at: let time): outbox.setTimer(.sync, at: time)
            case .persist(let record, _): outbox.persist(record)
            case .cancelTimer, .output: break
            }
        }
    }
}

extension SimulatedRegionMember: Subject {
    package typealias PropertyChecker = RegionChecker

    package static var name: StaticString { "regions" }

    package static func makeMachine(_ plan: NodePlan<NoSettings>) -> SimulatedRegionMember {
        SimulatedRegionMember(plan: plan, node: Regions.Node(id: plan.id, region: plan.region, hasGuests: false))
    }

    package static func validationError(of settings: NoSettings, nodeCount: Int) -> String? {
        fullMeshError(nodeCount: nodeCount)
    }

    package static func byzantineCandidates(among nodes: [NodeID], settings: NoSettings) -> [NodeID] { [] }

    /// Generates a scenario in which the members of three regions move to them under faults.
    package static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator: ScenarioGenerator = ScenarioGenerator(seed: seed)
        let sizes: [Int64] = ["eu", "us", "ap"].map { generator.chooser.number(3, 4, $0) }
        generator.chooseNodeCount([sizes.reduce(0, +)])
        generator.begin("Replicas move to regions", running: "regions")
        generator.cluster[0] = zip(sizes, ["eu", "us", "ap"]).map { "nodes \($0) in region \($1)" }.joined(
            separator: "\n  ")
        (generator.faultEnd, generator.recoveryTime) = (
            4_000, RegionChecker.settlingTime.nanoseconds / 1_000_000 + 4_000
        )
        generator.generateNetwork(roundTrip: 30, timeout: 200)
        generator.generateDisk(slowest: 10)
        generator.generateSwarm(share: 35, hasDisk: false)
        generator.timeline.append("at 4s  heal everything")
        generator.expect += ["always regions-safety", "always regions-spread"]
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

/// Checks the moves to regions against the replicas of some ids.
package struct RegionChecker: StepChecker, StorageChecker {
    package typealias Machine = SimulatedRegionMember

    static var oneMove: Property {
        Property(
            "regions-one-move",
            "the replicas of an id differ in at most one node from those that each member has audited")
    }

    static var spread: Property {
        Property(
            "regions-spread", "all members end with their regions, none of which holds a majority of an id's replicas")
    }

    /// The replicas of the vault and of the DHT.
    private static var widths: [Int] { [5, 8] }
    private static let ids: [Hash256] = (0..<8).map { Hash256(hashing: [$0]) }

    package private(set) var violations: [Violation] = []
    private var audited: SortedMap<NodeID, Regions.Layout> = SortedMap()
    /// The regions that members have stored for themselves, and passed on.
    private var layout: Regions.Layout = Regions.Layout()

    package init() {}

    package static var properties: [Property] { [oneMove] }
    package static var eventualProperties: [Property] { [spread] }
    /// Each of a dozen moves may wait for a lost message, which is repeated after a second.
    package static var settlingTime: Interval { .seconds(60) }

    package func untestedReason(for property: Property) -> UntestedReason? {
        layout.isEmpty ? UntestedReason(reason: "no member has moved", advice: "put the nodes into two regions") : nil
    }

    private static func replicas(_ layout: Regions.Layout, _ nodes: [NodeID]) -> [[NodeID]] {
        let members: [KeyedNode] = nodes.map { KeyedNode($0, key: SimulatedCryptography.key(of: $0)) }
        return ids.map { layout.order(members, for: $0) }.flatMap { order in
            widths.map { order.prefix($0).map { $0.node } }
        }
    }

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        effects.forEach { if case .output(.audited(let layout)) = $0 { audited[node] = layout } }
    }

    package mutating func didPersist(at node: NodeID, in simulation: borrowing Simulation<Machine>) {
        guard let region = simulation.stable(of: node).table[node]?.region, region != layout[node] else { return }
        layout[node] = region
        let nodes: [NodeID] = Array(simulation.nodes)
        let present: [[NodeID]] = Self.replicas(layout, nodes)
        for member in nodes {
            let earlier: [[NodeID]] = Self.replicas(audited[member] ?? Regions.Layout(), nodes)
            guard zip(present, earlier).contains(where: { new, old in new.count { !old.contains($0) } > 1 }) else {
                continue
            }
            return violations.append(
                Violation(
                    Self.oneMove, "\(member) has not audited its data since two replicas have changed",
                    evidence: [simulation.eventContext(at: node).evidence("moves to \(region)")]))
        }
    }

    package func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        let nodes: [NodeID] = Array(simulation.nodes)
        guard property == Self.spread, nodes.allSatisfy({ simulation.status(of: $0) == .running }) else { return nil }
        var wanted: Regions.Layout = Regions.Layout()
        for node in nodes { wanted[node] = simulation[node].plan.region }
        if let late = nodes.first(where: { simulation[$0].node.layout != wanted }) {
            return Violation(property, "\(late) has not put every member into its region", evidence: [])
        }
        for replicas in Self.replicas(wanted, nodes) {
            for node in replicas where replicas.count(where: { wanted[$0] != wanted[node] }) <= replicas.count / 2 {
                // No order helps if the other regions have too few members.
                guard nodes.count(where: { wanted[$0] != wanted[node] }) > replicas.count / 2,
                    SortedSet(nodes.map { wanted[$0] }).count > 2
                else { continue }
                return Violation(property, "an id has no majority without the region \(wanted[node])", evidence: [])
            }
        }
        return nil
    }
}
