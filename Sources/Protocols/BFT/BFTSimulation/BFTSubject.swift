package import MeshBFT
package import MeshCore
package import Scenarios

/// The subject of `run bft`: a key-value store under Byzantine consensus, some of whose nodes may be twins.
package enum BFTSubject: Subject {
    package typealias Machine = Twins<SimulatedBFT>
    package typealias PropertyChecker = BFTChecker

    /// The settings of `run bft`.
    package struct Settings: CustomSettings {
        /// The settings of a node, small enough that a run of seconds has timeouts, checkpoints and chunks.
        package var node = BFT.Settings()
        /// How many nodes vote in each epoch; all.
        package var voters: Int?
        package var twins = TwinSettings()

        package init() {
            node.viewTimeout = .milliseconds(100)
            node.batchDelay = .milliseconds(1)
            node.checkpointBytes = 8 << 10
            node.chunkBytes = 256
        }

        package mutating func list(into list: inout SettingList) {
            node.list(into: &list)
            twins.list(into: &list)
            list.add("voters", &voters)
            if let voters, voters < 1 || voters > BFT.voterLimit {
                list.reject("voters must be 1 to \(BFT.voterLimit)")
            }
        }
    }

    package static var name: StaticString { "bft" }

    package static var faults: [StaticString] {
        SimulatedBFT.byzantineFaults + ["slow cryptography", "cryptography fails"]
    }

    package static var recovers: Bool { true }

    /// The nodes that generated scenarios make Byzantine anyway, so that there are never too many.
    package static func byzantineCandidates(among nodes: [NodeID], settings: Settings) -> [NodeID] {
        Array(nodes.suffix(((settings.voters ?? nodes.count) - 1) / 3))
    }

    package static func validationError(of settings: Settings, nodeCount: Int) -> String? {
        settings.twins.count > nodeCount ? "twins must be at most the number of nodes, \(nodeCount)" : nil
    }

    package static var operations: [StaticString] { ["approve", "propose"] }

    package static func makeMachine(_ plan: NodePlan<Settings>) -> Machine {
        Twins(plan.id, of: plan.nodes, settings: plan.settings.twins, random: plan.random) { random in
            SimulatedBFT(
                plan.id, of: plan.nodes, voterCount: plan.settings.voters ?? plan.nodes.count,
                settings: plan.settings.node, random: random)
        }
    }

    package static func command(for request: KeyValueStore.Request) -> SimulatedBFT.Command? {
        .submit(id: request.id, .request(request))
    }

    package static func command(for operation: CustomOperation) -> SimulatedBFT.Command? {
        let id = operation.number
        return operation.name == "approve" ? .approve(id: id) : .submit(id: id, .opaque(operation.value))
    }

    package static func answer(in output: BFT.Output) -> KeyValueStore.Reply? {
        if case .reply(let reply, _) = output { reply } else { nil }
    }

    /// Only voters accept commands, and the outputs of twins are dropped.
    package static func serves(_ machine: borrowing Machine) -> Bool {
        guard !machine.isTwinned else { return false }
        return machine.copies[0].node.ownIndex != nil
    }

    /// The term is the view, plus a million for each epoch.
    package static func leads(_ machine: borrowing Machine) -> UInt64? {
        // This runs after every step, so it reads single fields instead of copying the node.
        let view = machine.copies[0].node.view
        guard machine.copies[0].node.configuration.leader(of: view) == machine.copies[0].node.ownIndex else {
            return nil
        }
        return machine.copies[0].node.epoch * 1_000_000 + view
    }

    package static func facts(of machine: borrowing Machine) -> [Fact] {
        let (node, tally) = (machine.copies[0].node, machine.copies[0].tally)
        return [
            Fact("epoch", node.epoch), Fact("view", node.view), Fact("height", node.ledger.height),
            Fact("installed", tally.installed), Fact("accused", tally.accused), Fact("signatures", tally.signatures),
            Fact("verifications", tally.verifications),
        ]
    }
}
