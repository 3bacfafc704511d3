import MeshCore
import MeshRuntime
import Testing

/// The contract that every transport must meet.
@Suite("Every transport")
struct ConformanceTests {
    /// The transports under test.
    enum Kind: String, CaseIterable, CustomTestStringConvertible {
        case tcp, inProcess, simulated

        var testDescription: String { rawValue }

        /// Starts nodes.
        func network(_ count: Int) throws -> any TestNetwork {
            switch self {
            case .tcp: try LocalNetwork.tcp(count)
            case .inProcess: try LocalNetwork.inProcess(count)
            case .simulated: SimulatedNetwork(count)
            }
        }
    }

    @Test("Links come up by themselves, one for each pair, and both ends are told once", arguments: Kind.allCases)
    func links(_ kind: Kind) throws {
        let network = try kind.network(3)
        #expect(
            network.move {
                (0..<3).allSatisfy { node in (0..<3).allSatisfy { $0 == node || network.isLinked(node, with: $0) } }
            })
        for _ in 0..<20 { network.move() }
        for node in 0..<3 { #expect(network.events(of: node).count == 2) }
    }

    @Test("Messages of one link arrive once, in order and unchanged", arguments: Kind.allCases)
    func order(_ kind: Kind) throws {
        let network = try kind.network(2)
        #expect(network.move { network.isLinked(0, with: 1) && network.isLinked(1, with: 0) })
        for number in 0..<5_000 as Range<UInt64> {
            network.send(.numbered(number, byteCount: Int(number % 300)), from: 0, to: 1)
            network.send(.numbered(number), from: 1, to: 0)
            if number % 700 == 0 { network.move() }
        }
        #expect(network.move { network.numbers(at: 1, from: 0).count >= 5_000 })
        #expect(network.move { network.numbers(at: 0, from: 1).count >= 5_000 })
        #expect(network.numbers(at: 1, from: 0) == Array(0..<5_000))
        #expect(network.numbers(at: 0, from: 1) == Array(0..<5_000))
    }

    @Test("Messages of several megabytes arrive among small ones", arguments: Kind.allCases)
    func largeMessages(_ kind: Kind) throws {
        let network = try kind.network(2)
        #expect(network.move { network.isLinked(0, with: 1) })
        // The simulator mixes every byte into its digest, which takes long in a debug build.
        let largest = kind == .simulated ? 100_000 : 4_000_000
        let sizes = [10, largest, 0, largest / 40, largest / 2, 1]
        for (number, size) in sizes.enumerated() {
            network.send(.numbered(UInt64(number), byteCount: size), from: 0, to: 1)
        }
        #expect(network.move { network.numbers(at: 1, from: 0).count == sizes.count })
        #expect(network.numbers(at: 1, from: 0) == Array(0..<UInt64(sizes.count)))
    }

    @Test("A node that stops is reported down, and is linked again when it comes back", arguments: Kind.allCases)
    func comingBack(_ kind: Kind) throws {
        let network = try kind.network(2)
        for round in 1...3 as ClosedRange<UInt64> {
            #expect(network.move { network.isLinked(0, with: 1) && network.isLinked(1, with: 0) })
            network.send(.numbered(round), from: 0, to: 1)
            #expect(network.move { network.numbers(at: 1, from: 0).last == round })
            network.stop(1)
            #expect(network.move { !network.isLinked(0, with: 1) })
            network.send(.numbered(99), from: 0, to: 1)
            // On the simulator's network, messages in flight reach the next incarnation.
            for _ in 0..<3 { network.move() }
            try network.restart(1)
            #expect(network.move { network.isLinked(0, with: 1) })
        }
        #expect(!network.numbers(at: 1, from: 0).contains(99), "nothing waits for a node that is gone")
    }
}
