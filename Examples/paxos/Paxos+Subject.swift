import MeshHarness
import ProtocolKit

/// Makes the protocol available to scenarios as `run paxos`.
extension Paxos: PropertySubject {
    static var name: StaticString { "paxos" }

    struct Settings: CustomSettings {
        var persistsPromises = true
        mutating func list(into list: inout SettingList) { list.add("durable-promises", &persistsPromises) }
    }

    static func makeMachine(_ plan: NodePlan<Settings>) -> Paxos {
        Paxos(id: plan.id, nodes: plan.nodes, random: plan.random, persistsPromises: plan.settings.persistsPromises)
    }

    static func facts(of machine: borrowing Paxos) -> [Fact] { [Fact("decision", machine.decision?.rawValue ?? 0)] }

    static let properties: [ClusterProperty<Paxos>] = [
        .always("agreement") { nodes in Set(nodes.compactMap(\.decision)).count <= 1 },
        .eventually("termination") { nodes in nodes.allSatisfy { $0.decision != nil } },
    ]
}
