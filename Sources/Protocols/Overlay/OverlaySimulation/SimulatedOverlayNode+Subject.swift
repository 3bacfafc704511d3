package import MeshCore
package import MeshOverlay
package import Scenarios
import Simulator

extension SimulatedOverlayNode: Subject {
    package typealias Machine = SimulatedOverlayNode
    package typealias PropertyChecker = OverlayChecker

    /// The settings of the `overlay` protocol in a scenario.
    package struct Settings: CustomSettings {
        package var overlay: Overlay.Settings = Overlay.Settings()
        /// The seed from which the nodes' ids are derived; 1.
        package var idSeed: Int = 1
        /// The number of nodes, counted from the first, that keep direct links with each other as voters do; 0.
        package var voterCount: Int = 0
        /// Whether SWIM and gossip run over the overlay; off.
        package var hasMembership: Bool = false
        /// Whether the frames for a peer without a link travel in a relay session, as on real nodes; off.
        package var hasSessions: Bool = false

        package init() {}

        package mutating func list(into list: inout SettingList) {
            list.add("max-peers", &overlay.maxPeers)
            list.add("min-peers", &overlay.minPeers)
            list.add("interval", &overlay.interval)
            list.add("id-seed", &idSeed)
            list.add("voters", &voterCount)
            list.add("membership", &hasMembership)
            list.add("sessions", &hasSessions)
            if let error = overlay.validationError { list.reject(error) }
            if voterCount < 0 { list.reject("\(voterCount) voters are not possible; choose 0 or more") }
        }
    }

    package static var name: StaticString { "overlay" }

    package static func makeMachine(_ plan: NodePlan<Settings>) -> SimulatedOverlayNode {
        SimulatedOverlayNode(
            id: plan.id, nodes: plan.nodes, region: plan.region, settings: plan.settings, random: plan.random)
    }

    package static func reseed(_ machine: inout SimulatedOverlayNode, _ random: Random) {
        machine.overlay.reseed(random)
        machine.node.reseed(random)
    }

    package static var faults: [StaticString] { ["tampers", "sealing fails"] }

    package static var recovers: Bool { true }

    package static var operations: [StaticString] { Command.kinds }

    package static var defaultOperations: [StaticString] { ["send", "route", "broadcast"] }

    package static func command(for operation: CustomOperation) -> Command? {
        Command.kinds.firstIndex { Bytes(stringLiteral: $0) == operation.name }
            .flatMap { Command.Kind(rawValue: UInt8($0)) }
            .map { Command(kind: $0, number: operation.number, bits: operation.bits) }
    }

    /// A message has succeeded when it arrives, and a signed or sealed one when a recipient confirms it.
    package static func answer(in output: Output) -> KeyValueStore.Reply? {
        if case .arrived(let number) = output { return KeyValueStore.Reply(to: number, .done) }
        guard case .confirmed(let number, let recipients) = output else { return nil }
        return KeyValueStore.Reply(to: number, recipients.isEmpty ? nil : .done)
    }

    package static func facts(of machine: borrowing SimulatedOverlayNode) -> [Fact] {
        let (overlay, counts, region) = (machine.overlay, machine.counts, machine.region)
        let shortcuts = overlay.neighbours.filter { overlay.rank(of: $0) == .spare }
        var latency: Int64 = 0
        for neighbour in shortcuts { latency += (neighbour.latency?.nanoseconds ?? 0) / Int64(shortcuts.count) }
        return [
            Fact("peers", overlay.neighbours.count), Fact("shortcuts", shortcuts.count),
            Fact("far-shortcuts", shortcuts.count { $0.region != region }), Fact("shortcut-ms", latency / 1_000_000),
            Fact("evictions", counts.evictions), Fact("route-length", counts.hops / max(counts.packets, 1)),
            Fact("confirmed", counts.confirmed), Fact("undeliverable", counts.undeliverable),
            Fact("live-members", machine.node.swim?.liveCount ?? 0),
            Fact("entries", machine.node.gossip?.keyCount ?? 0),
        ]
    }
}
