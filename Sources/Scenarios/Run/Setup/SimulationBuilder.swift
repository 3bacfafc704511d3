import MeshCore
import Simulator

/// Builds the simulation of a scenario: the nodes, the network and the disks.
struct SimulationBuilder<Tested: Subject> {
    var simulation: Simulation<Tested.Machine>
    private(set) var layout: NodeLayout
    let trapGuard: TrapGuard?
    /// The trap in `makeMachine`, after which every node has the subject's sample machine and must not start.
    private(set) var trap: Trap?

    init(_ scenario: Scenario, seed: UInt64, storage: Storage.Settings? = nil) {
        self.simulation = Simulation(seed: seed, conditions: SimulatorSettings.conditions(scenario.network.conditions))
        self.layout = NodeLayout(scenario)
        self.trapGuard = scenario.runsExternalPrograms ? nil : TrapGuard.of(Tested.self)
        simulation.noteProgress = trapGuard?.noteProgress
        simulation.disk = SimulatorSettings.disk(
            scenario, voterCount: layout.voters(of: scenario.cluster.initialMembers).count)
        // The built-in protocols have many kinds of messages, and their codecs have tests of their own.
        simulation.integrity = IntegrityChecker(density: scenario.cluster.custom == nil ? 3 : 16)
        if scenario.runsProcesses { simulation.useExternalHosts() }
        if let storage { simulation.disk.log = storage }
        if let schedule = scenario.network.schedule {
            simulation.network.priorities = LinkPriorities(
                depth: Int(clamping: schedule.depth.value), delay: schedule.delay.value,
                period: UInt64(clamping: schedule.period.value))
        }
        addGuardedNodes(made: Tested.Dialect.machines(for: scenario, on: layout))
        addRegions(scenario.network)
    }

    private mutating func addGuardedNodes(made makeMachine: @escaping @Sendable (NodeID, Random) -> Tested.Machine) {
        guard let trapGuard else { return addNodes(made: makeMachine) }
        let empty = simulation
        guard let trap = trapGuard.trap(in: { addNodes(made: makeMachine) }) else { return }
        self.trap = trap
        TrapGuard.overwrite(&simulation, with: empty)
        let sample = Tested.sample?.machine
        addNodes { sample ?? makeMachine($0, $1) }
    }

    private mutating func addNodes(made makeMachine: @escaping @Sendable (NodeID, Random) -> Tested.Machine) {
        if Tested.Dialect.renewsRandom {
            simulation.addReseededNodes(in: layout.regionOf, made: makeMachine)
        } else {
            simulation.addNodes(in: layout.regionOf, made: makeMachine)
        }
    }

    private mutating func addRegions(_ network: Scenario.Network) {
        guard !network.regions.isEmpty else { return }
        for line in network.regions {
            _ = layout.number(of: line.from)
            _ = layout.number(of: line.to)
        }
        let count = layout.regions.count
        var latencies = [Latency?](repeating: nil, count: count * count)
        for line in network.regions {
            let from = layout.number(of: line.from)
            let to = layout.number(of: line.to)
            let latency = SimulatorSettings.latency(line.latency)
            latencies[from * count + to] = latency
            if line.isBothWays { latencies[to * count + from] = latency }
        }
        simulation.network.setRegions(latencies, count: count)
    }
}
