import MeshBFT
package import MeshCore
import Scenarios
package import Simulator

/// Checks the eventual properties in a copy of the simulation.
extension BFTChecker {
    package static var eventualProperties: [Property] { [BFTProperties.progress, BFTProperties.silence] }

    package static var settlingTime: Interval { .seconds(2) }

    package static var toleratedFaults: [StaticString] {
        SimulatedBFT.byzantineFaults + ["twins", "slow cryptography"]
    }

    package func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        // Without a quorum nothing is promised, which `untestedReason(for:)` explains.
        guard tolerance.hasQuorum(without: monitor.byzantine) else { return nil }
        let outsiders = simulation.nodes.filter { monitor.isHonest($0) && simulation.status(of: $0) == .paused }
        if !tolerance.hasQuorum(without: monitor.byzantine + outsiders) {
            // The run pauses the nodes that are cut off, and is inconclusive if a violation names one of them.
            let names = outsiders.map { $0.description }.joined(separator: ", ")
            return Violation(property, "there is no quorum without \(names)", evidence: [])
        }
        var future = copy simulation
        // Random loss would make any deadline fail sooner or later.
        future.network.base.loss = .zero
        future.network.base.corruption = .zero
        guard let first = future.nodes.first else { return nil }
        // The longest timeout is 32 times the shortest.
        let period = future[first].copies[0].node.settings.viewTimeout * 32
        return property == BFTProperties.progress ? checkProgress(&future, period) : checkSilence(&future, period)
    }

    /// Submits a command at each honest voter of the latest epoch, once in each period, until all have had a result.
    private func checkProgress(_ future: inout Simulation<Machine>, _ period: Interval) -> Violation? {
        let honest = future.nodes.filter { monitor.isHonest($0) && future.status(of: $0) == .running }
        var waiting = honest
        for round in 0..<8 * 16 {
            var latest: BFT.Configuration?
            for node in honest where future[node].copies[0].node.epoch >= latest?.epoch ?? 0 {
                latest = future[node].copies[0].node.configuration
            }
            waiting = honest.filter {
                latest?.index(of: $0) != nil && future[$0].copies[0].tally.highestAnswered < .max
            }
            guard !waiting.isEmpty else { return nil }
            for node in waiting where round % 16 == 0 { future.command(.submit(id: .max, .opaque("probe")), at: node) }
            future.run(until: future.now + period / 16)
        }
        let node = future[waiting[0]].copies[0].node
        return Violation(
            BFTProperties.progress,
            "\(waiting[0].description) answers no command in \((period * 8).description); it is in view "
                + "\(node.epoch).\(node.view), at height \(node.ledger.height)", evidence: [])
    }

    /// Stops the Byzantine nodes, which may always cause work, and waits for the last event.
    private func checkSilence(_ future: inout Simulation<Machine>, _ period: Interval) -> Violation? {
        for node in monitor.byzantine {
            future.switchBehavior(.twins, of: node, isOn: false)
            if future.status(of: node) == .running { future.crash(node) }
        }
        for _ in 0..<12 {
            let before = future.eventCount
            future.run(until: future.now + period + period / 8)
            if future.eventCount == before { return nil }
        }
        return Violation(
            BFTProperties.silence, "the nodes are still active after \((period * 12).description)", evidence: [])
    }
}
