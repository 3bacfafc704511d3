package import MeshCore
import MeshCryptography
package import MeshDHT
package import Scenarios
import Simulator

/// A cluster whose nodes have joined from three contacts each, in which lookups and reads are measured.
package struct LookupExperiment {
    /// The results of lookups of random ids.
    package struct Lookups {
        /// How many found exactly the closest set.
        package var exactCount: Int = 0
        /// The rounds of each lookup that ended, in ascending order.
        package var rounds: [Int] = []
        package var messages: Int64 = 0
    }

    private var probe: LookupProbe
    private var targetCount: UInt64 = 0

    /// Starts all nodes within a second and lets them fill their routing tables; `nil` if it was stopped.
    ///
    /// - Parameter byzantine: The share of nodes that answer wrongly, from their start.
    package init?(
        _ experiment: Convergence.Experiment, settings: DHT.Settings = DHT.Settings(), byzantine: Ratio = .zero,
        shouldContinue: () -> Bool = { true }
    ) {
        var scenario = SimulatedDHT.Settings()
        (scenario.node, scenario.known) = (settings, 3)
        let nodes = Convergence.TopologyBuilder.allNodes(experiment)
        let honestCount = nodes.count - SimulatedDHT.byzantineCount(of: nodes.count, byzantine)
        let accomplices = nodes[honestCount...].map { SimulatedDHT.contact(of: $0) }
        var simulation = Convergence.TopologyBuilder.simulation(experiment, latency: Convergence.latency) {
            id, random in
            SimulatedDHT(
                id, of: nodes, scenario, accomplices: id.rawValue > UInt64(honestCount) ? accomplices : [],
                random: random)
        }
        var waiting = nodes[...]
        // Nodes refresh their tables 0.05, 2 and 10 s after their start, and next after 42 s.
        for step in 1...(15_000 as Int64) {
            for _ in 0...(nodes.count / 1_000) { if let node = waiting.popFirst() { simulation.start(node) } }
            simulation.run(until: .zero + .milliseconds(step))
            guard shouldContinue() else { return nil }
        }
        probe = LookupProbe(simulation)
    }

    private mutating func nextTarget() -> Hash256 {
        targetCount += 1
        return Hash256(hashing: Bytes("target \(targetCount)").storage)
    }

    /// Looks up random ids from random honest nodes.
    package mutating func lookUp(count: Int) -> Lookups {
        let targets = (0..<count).map { _ in nextTarget() }
        let results = probe.run(count) { .closest(id: $0, to: targets[$1], timeout: LookupProbe.timeout) }
        var lookups = Lookups(messages: probe.collector.messages)
        for (target, result) in zip(targets, results) {
            guard case .closest(let nodes, let rounds)? = result.outcome else { continue }
            if nodes == probe.closestNodes(to: target) { lookups.exactCount += 1 }
            lookups.rounds.append(rounds)
        }
        lookups.rounds.sort()
        return lookups
    }

    /// Puts new keys on random honest nodes, gets each on another, and returns how many gets have the value.
    package mutating func putAndGet(count: Int) -> Int {
        let names = (0..<count).map { _ in Bytes(nextTarget().hexadecimalText) }
        _ = probe.run(count) { .write(id: $0, DHT.Write(.named(names[$1]), names[$1]), timeout: LookupProbe.timeout) }
        let results = probe.run(count) { .get(id: $0, .named(names[$1]), timeout: LookupProbe.timeout) }
        return zip(names, results).count { name, result in
            if case .found(let record)? = result.outcome { record.value == name } else { false }
        }
    }

    /// Times one lookup; it counts as missed unless it finds exactly the closest set.
    fileprivate mutating func measureLookup(into outcome: inout Convergence.Outcome) {
        let lookups = lookUp(count: 1)
        outcome.trials += 1
        if lookups.exactCount == 1 {
            outcome.times[0].samples.append(probe.collector.results[0].duration.nanoseconds)
        } else {
            outcome.missed += 1
        }
        outcome.load.messages += lookups.messages
        outcome.load.bytes = (outcome.load.bytes ?? 0) + probe.collector.bytes
        outcome.load.divisor += 1
        outcome.events = probe.simulation.eventCount
        outcome.digest = probe.simulation.digest.value
    }
}

extension SimulatedDHT {
    /// Measures how long a lookup takes to find the closest set; the fanout is the parallelism of each path.
    package static func measureConvergence(
        _ experiment: Convergence.Experiment, shouldContinue: () -> Bool
    ) -> Convergence.Outcome? {
        var settings = DHT.Settings()
        if experiment.fanout > 0 { settings.parallelism = experiment.fanout }
        guard var cluster = LookupExperiment(experiment, settings: settings, shouldContinue: shouldContinue) else {
            return nil
        }
        var outcome = Convergence.Outcome(experiment.family)
        for _ in 0..<experiment.trials {
            guard shouldContinue() else { return nil }
            cluster.measureLookup(into: &outcome)
        }
        return outcome
    }
}
