import MeshCore
import MeshTestKit
import Simulator
import Testing

@Suite("Machines with many timers")
struct ManyTimersTests {
    @Test("Any number of timers can be set at once, and new ones take the place of those that were cancelled")
    func order() {
        var (simulation, recorder) = (Simulation<PingMachine>(seed: 1), Recorder())
        let node = simulation.addNode { id, _ in PingMachine(id: id) }
        simulation.start(node)
        for name in 0..<1_100 as Range<UInt64> {
            simulation.command(.setTimer(name, .milliseconds(2_000 - Int64(name))), at: node, observing: &recorder)
        }
        for name in 100..<200 as Range<UInt64> {
            simulation.command(.cancelTimer(name), at: node, observing: &recorder)
            simulation.command(.setTimer(name + 5_000, .milliseconds(Int64(name))), at: node, observing: &recorder)
        }
        simulation.run(until: .zero + .seconds(3), observing: &recorder)
        let names: [UInt64] = recorder.outputs(of: 1).compactMap {
            if case .rang(let name, _) = $0 { name } else { nil }
        }
        let expected: [[UInt64]] = [Array(5_100..<5_200), (200..<1_100).reversed(), (0..<100).reversed()]
        #expect(names == Array(expected.joined()))
    }
}
