import MeshCore
import MeshOverlay
package import Scenarios
import Simulator

extension SimulatedOverlayNode {
    /// Counts the nodes that a broadcast has reached, and the packets that it has cost.
    private struct BroadcastObserver: Observer {
        typealias Machine = SimulatedOverlayNode

        var arrivals: Int = 0
        var lastArrival: Instant = .zero
        var packets: Int64 = 0
        var bytes: Int64 = 0

        mutating func willRelease(
            _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
        ) {
            switch copy effect {
            case .output(.arrived): (arrivals, lastArrival) = (arrivals + 1, simulation.now)
            case .send(.packet(let packet), to: _):
                (packets, bytes) = (packets + 1, bytes + Int64(Overlay.Message.packet(packet).byteCount))
            case .output, .send, .setTimer, .cancelTimer, .persist: break
            }
        }
    }

    /// Measures broadcasts over an overlay that has had 10 s to form; the fanout is the maximum number of links.
    package static func measureConvergence(
        _ experiment: Convergence.Experiment, shouldContinue: () -> Bool
    ) -> Convergence.Outcome? {
        var settings = Settings()
        settings.idSeed = Int(truncatingIfNeeded: experiment.seed & 0xfff_ffff)
        if experiment.fanout > 0 { settings.overlay.maxPeers = min(max(experiment.fanout, 3), 256) }
        let nodes = Convergence.TopologyBuilder.allNodes(experiment)
        var simulation = Convergence.TopologyBuilder.simulation(experiment, latency: Convergence.latency) {
            SimulatedOverlayNode(id: $0, nodes: nodes, settings: settings, random: $1)
        }
        var outcome = Convergence.Outcome(experiment.family)
        var observer = BroadcastObserver()
        for node in nodes { simulation.start(node, observing: &observer) }
        for second in 0..<10 + experiment.trials {
            guard shouldContinue() else { return nil }
            let (start, number) = (simulation.now, UInt64(second))
            observer.arrivals = 0
            if second == 10 { (observer.packets, observer.bytes) = (0, 0) }
            if second >= 10 {
                let sender = nodes[Int(Random.further(experiment.seed, number) % UInt64(nodes.count))]
                simulation.command(Command(kind: .broadcast, number: number, bits: 0), at: sender, observing: &observer)
            }
            simulation.run(until: start + .seconds(1), observing: &observer)
            guard second >= 10 else { continue }
            outcome.trials += 1
            if observer.arrivals < nodes.count - 1 {
                outcome.missed += 1
            } else {
                outcome.times[0].samples.append(max((observer.lastArrival - start).nanoseconds, 0))
            }
        }
        outcome.load.messages = observer.packets
        outcome.load.bytes = observer.bytes
        outcome.load.divisor = Int64(nodes.count) * outcome.trials
        outcome.events = simulation.eventCount
        outcome.digest = simulation.digest.value
        return outcome
    }
}
