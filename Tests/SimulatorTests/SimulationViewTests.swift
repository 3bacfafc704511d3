import MeshCore
import MeshTestKit
import Simulator
import Testing

@Suite("The view of a simulation")
struct SimulationViewTests {
    private func makeSimulation() -> Simulation<PingMachine> {
        var simulation = Simulation<PingMachine>(seed: 1)
        for _ in 0..<2 { simulation.addNode { id, _ in PingMachine(id: id) } }
        return simulation
    }

    @Test("The view shows the cuts of the network however they change, and a copy keeps its own")
    func viewFollowsCuts() {
        let changes: [(inout Simulation<PingMachine>, FaultID) -> Void] = [
            { $0.heal($1) }, { $0.open($1, from: BitSet([0]), to: BitSet([1])) },
            { simulation, _ in simulation.healCuts() }, { simulation, _ in simulation.healNetwork() },
            { simulation, _ in simulation.network = makeSimulation().network },
        ]
        for change in changes {
            var simulation = makeSimulation()
            let cut = simulation.network.add(Cut.oneWay(from: BitSet([0]), to: BitSet([1])))
            let (fork, view) = (simulation, simulation.view)
            #expect(view.isCut(from: 0, to: 1) && !view.isCut(from: 1, to: 0))
            change(&simulation, cut)
            #expect(!simulation.view.isCut(from: 0, to: 1))
            #expect(fork.view.isCut(from: 0, to: 1) && view.isCut(from: 0, to: 1))
        }
    }
}
