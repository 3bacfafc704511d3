import Foundation
import MeshCore
import ModelChecking
import Scenarios
import Simulator
import Testing

@Suite("Merging and reduction keep the verdict")
struct ReductionTests {
    private static let variants = ProcessInfo.processInfo.environment["MESH_EXPLORE_VARIANTS"].flatMap { Int($0) } ?? 12

    @Test("Reduction and symmetry keep the verdict and the length of the counterexample, on random protocols")
    func reductions() throws {
        var (broken, full, reduced, symmetric) = (0, 0, 0, 0)
        for variant in 1...Self.variants {
            let count = 2 + variant % 2
            let results = try [(false, false), (true, false), (true, true)].map { isReducing, isSymmetric in
                try RandomProtocol.search(RandomProtocol.scenario(variant: variant, nodes: count)) {
                    $0.timeouts = .atMost(count == 2 ? 2 : 1)
                    ($0.crashes, $0.duplicates) = variant % 4 < 2 ? (1, .atMost(0)) : (0, .atMost(1))
                    ($0.isReducing, $0.symmetricNodes) = (isReducing, isSymmetric ? nodes(1...UInt64(count)) : [])
                }
            }
            for result in results {
                #expect(result.steps?.count == results[0].steps?.count, "variant \(variant)")
                #expect(result.verdict == results[0].verdict, "variant \(variant)")
            }
            guard results[0].verdict != .broken else {
                broken += 1
                continue
            }
            full += results[0].statistics.states
            reduced += results[1].statistics.states
            symmetric += results[2].statistics.states
        }
        print("\(broken) of \(Self.variants) variants break; the others have \(full), \(reduced), \(symmetric) states")
        #expect(broken > 0 && broken < Self.variants)
        #expect(full > reduced && reduced > symmetric)
    }

    @Test("A search agrees with one that tries every sequence of steps and merges nothing")
    func naiveSearch() throws {
        var lengths: Set<Int?> = []
        for variant in 1...Self.variants {
            let text = RandomProtocol.scenario(variant: variant, nodes: 2)
            let run = ControlledRun<RandomProtocol>(try RandomProtocol.parse(text), seed: 1)
            let result = try RandomProtocol.search(text) { ($0.depth, $0.duplicates) = (4, .atMost(1)) }
            #expect(result.steps?.count == shortestViolation(from: run, steps: 4, duplicates: 1), "variant \(variant)")
            lengths.insert(result.steps?.count)
        }
        #expect(lengths.count > 1)
    }

    private func shortestViolation(from run: ControlledRun<RandomProtocol>, steps: Int, duplicates: Int) -> Int? {
        guard steps > 0 else { return nil }
        var candidates = run.simulation.nodes.flatMap { [Scenario.Step(.timer, at: $0), Scenario.Step(.sync, at: $0)] }
        for held in run.simulation.heldMessages {
            let label = Bytes(held.message.description)
            candidates.append(Scenario.Step(.deliver(from: held.from), at: held.to, label: label))
            if duplicates > 0 { candidates.append(.init(.duplicate(from: held.from), at: held.to, label: label)) }
        }
        return candidates.compactMap { step in
            var next = run
            guard next.perform(step) else { return nil }
            guard next.findViolation() == nil else { return 1 }
            let left = if case .duplicate = step.kind { duplicates - 1 } else { duplicates }
            return shortestViolation(from: next, steps: steps - 1, duplicates: left).map { $0 + 1 }
        }.min()
    }
}
