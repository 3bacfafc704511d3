import MeshCore
import MeshTestKit
import Simulator
import Testing

/// Three nodes, of which the first has a Byzantine behaviour.
private struct Cluster {
    let byzantine = NodeID(1), near = NodeID(2), far = NodeID(3)
    var simulation = Simulation<PingMachine>(seed: 1)
    var recorder = Recorder()

    init(
        _ behavior: ByzantineBehavior,
        signing sign: (@Sendable (PingMachine.Message, PingMachine) -> PingMachine.Message)? = nil
    ) {
        for _ in 0..<3 { simulation.addNode { id, _ in PingMachine(id: id) } }
        for node in simulation.nodes { simulation.start(node, observing: &recorder) }
        simulation.switchBehavior(behavior, of: byzantine, isOn: true, signing: sign)
    }

    /// Sends a ping for each number, and returns the outputs of `observed`.
    mutating func ping(_ numbers: [UInt64], from sender: NodeID, to receiver: NodeID, at observed: NodeID)
        -> [PingMachine.Output]
    {
        recorder.reports = []
        for number in numbers {
            simulation.command(.ping(receiver, number), at: sender, observing: &recorder)
            simulation.run(until: simulation.now + .milliseconds(20), observing: &recorder)
        }
        return recorder.outputs(of: observed.rawValue)
    }

    /// The numbers that arrive when the Byzantine node is told to send `numbers`.
    mutating func arrivals(of numbers: [UInt64], at receiver: NodeID) -> [UInt64] {
        ping(numbers, from: byzantine, to: receiver, at: receiver).compactMap {
            if case .pinged(let number, _) = $0 { number } else { nil }
        }
    }

    mutating func answerCount(at node: NodeID) -> Int { ping([7], from: node, to: byzantine, at: node).count }
}

private let tens: [UInt64] = (1...200).map { $0 * 10 }

@Suite("Byzantine nodes of any protocol")
struct ByzantineNodeTests {
    @Test("Both twins answer on an intact network, and each answers its side of a partition")
    func twinSides() {
        var cluster = Cluster(.twins)
        #expect(cluster.answerCount(at: cluster.near) == 2)
        _ = cluster.simulation.network.add(Cut.groups([BitSet([0, 1]), BitSet([2])]))
        #expect(cluster.answerCount(at: cluster.near) == 1)
        #expect(cluster.answerCount(at: cluster.far) == 1)
        #expect(cluster.recorder.outputs(of: 1).isEmpty)
        cluster.simulation.switchBehavior(.twins, of: cluster.byzantine, isOn: false)
        #expect(cluster.answerCount(at: cluster.far) == 0)
    }

    @Test("A twin gets about half of the commands, and outlives a crash of the original")
    func twinCommands() {
        var cluster = Cluster(.twins)
        _ = cluster.simulation.network.add(Cut.groups([BitSet([0, 1]), BitSet([2])]))
        #expect(cluster.arrivals(of: tens, at: cluster.near) == tens)
        #expect((70...130).contains(cluster.arrivals(of: tens, at: cluster.far).count))
        cluster.simulation.crash(cluster.byzantine)
        #expect(cluster.answerCount(at: cluster.far) == 1)
    }

    @Test("A node that withholds delivers a proper subset")
    func withholds() {
        var cluster = Cluster(.withholds)
        let arrivals = cluster.arrivals(of: tens, at: cluster.near)
        #expect((20...170).contains(arrivals.count))
        #expect(arrivals == tens.filter(arrivals.contains))
    }

    @Test("A node that replays also sends a peer what was meant for another")
    func replays() {
        var cluster = Cluster(.replays)
        #expect(cluster.arrivals(of: [5], at: cluster.far) == [5])
        let arrivals = cluster.arrivals(of: tens, at: cluster.near)
        #expect(Set(arrivals) == Set(tens + [5]))
        #expect(arrivals.count > 250)
    }

    @Test("A mutated message is signed again, and an unchanged one is not")
    func mutates() {
        var cluster = Cluster(.mutates) { message, _ in
            if case .ping(let number) = message { .ping(number + 1_000_000) } else { message }
        }
        let arrivals = cluster.arrivals(of: tens, at: cluster.near)
        let signed = arrivals.filter { $0 > 1_000_000 }
        #expect((15...70).contains(signed.count))
        #expect(signed.allSatisfy { !tens.contains($0 - 1_000_000) })
        #expect(arrivals.allSatisfy { signed.contains($0) || tens.contains($0) })
    }

    @Test("A copy of a simulation continues identically", arguments: ByzantineBehavior.allCases)
    func deterministic(behavior: ByzantineBehavior) {
        var cluster = Cluster(behavior)
        _ = cluster.arrivals(of: tens, at: cluster.near)
        var other = cluster
        #expect(cluster.arrivals(of: tens, at: cluster.far) == other.arrivals(of: tens, at: other.far))
        #expect(cluster.simulation.isByzantine(cluster.byzantine) && !cluster.simulation.isByzantine(cluster.near))
        #expect(cluster.simulation.hasFault("twins", at: cluster.byzantine) == (behavior == .twins))
    }
}
