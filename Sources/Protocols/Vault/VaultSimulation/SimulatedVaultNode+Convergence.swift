import MeshCore
import MeshCryptography
import MeshVault
package import Scenarios
import Simulator

extension SimulatedVaultNode {
    /// Counts the messages of one put, and notes when each node has it on its disk.
    private struct PutObserver: Observer {
        typealias Machine = SimulatedVaultNode

        let call: VaultCall
        var holders: SortedMap<NodeID, Instant> = SortedMap()
        var load: Convergence.Load = Convergence.Load()

        mutating func willRelease(
            _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
        ) {
            guard case .send(let message, _) = copy effect else { return }
            switch message {
            case .pull: return
            case .changes(_, let page) where page.records.isEmpty: return
            case _: break
            }
            load.messages += 1
            load.bytes = (load.bytes ?? 0) + Int64(message.byteCount)
        }

        mutating func didPersist(at node: NodeID, in simulation: borrowing Simulation<Machine>) {
            guard !holders.contains(node), simulation.stable(of: node).current.objects.contains(call.object) else {
                return
            }
            holders[node] = simulation.now
        }
    }

    /// Measures puts of new objects, one at a time, until all their replicas have stored them.
    package static func measureConvergence(
        _ experiment: Convergence.Experiment, shouldContinue: () -> Bool
    ) -> Convergence.Outcome? {
        var settings = Settings()
        if experiment.fanout > 0 { settings.vault.replicaCount = experiment.fanout }
        let nodes = Convergence.TopologyBuilder.allNodes(experiment)
        var simulation = Convergence.TopologyBuilder.simulation(experiment, latency: Convergence.latency) {
            SimulatedVaultNode(NodePlan(id: $0, nodes: nodes, settings: settings, random: $1))
        }
        for node in nodes { simulation.start(node) }
        simulation.run(until: simulation.now + .seconds(1))
        var outcome = Convergence.Outcome(experiment.family)
        for trial in 0..<experiment.trials {
            guard shouldContinue() else { return nil }
            let number = UInt64(UInt(trial))
            let operation = VaultOperation(
                name: "put", key: Bytes("\(experiment.seed)-\(trial)"), number: number, bits: 0)
            var observer = PutObserver(call: VaultCall(operation, at: nodes[0], among: nodes, settings: settings))
            let (start, replicas) = (simulation.now, simulation[nodes[0]].node.replicas(of: observer.call.object))
            simulation.command(operation, at: nodes[0], observing: &observer)
            repeat {
                simulation.run(until: simulation.now + .milliseconds(500), observing: &observer)
            } while simulation.now < start + .seconds(20) && !replicas.allSatisfy({ observer.holders.contains($0) })
            let times = replicas.compactMap { observer.holders[$0] }
            if times.count == replicas.count, let last = times.max() {
                outcome.times[0].samples.append((last - start).nanoseconds)
            } else {
                outcome.missed += 1
            }
            outcome.trials += 1
            outcome.load.messages += observer.load.messages
            outcome.load.bytes = (outcome.load.bytes ?? 0) + (observer.load.bytes ?? 0)
            outcome.load.divisor += 1
        }
        (outcome.events, outcome.digest) = (simulation.eventCount, simulation.digest.value)
        return outcome
    }
}
