import MeshCore
import ModelChecking
import Scenarios
import Testing

/// Takes any element of a set.
private struct AnyElement: HeldValue {
    var candidates: Set<Int> = [1, 2]
    var chosen: Int?

    mutating func receive(from node: NodeID) { chosen = candidates.first }
}

/// Takes the first of two matching keys of a dictionary, which an earlier step has put into an enumeration.
private enum LateMatch: HeldValue {
    case empty
    case filled([Int: Bool])
    case chosen(Int?)

    init() { self = .empty }

    mutating func receive(from node: NodeID) {
        switch self {
        case .empty: self = .filled(Dictionary(uniqueKeysWithValues: (0..<6).map { ($0, $0 < 2) }))
        case .filled(let map): self = .chosen(map.first { $0.value }?.key)
        case .chosen: break
        }
    }
}

private struct TemporarySet: HeldValue {
    var order: [UInt64] = []

    mutating func receive(from node: NodeID) { order = Array(Set([node.rawValue, 7, 8])) }
}

private struct Coin: HeldValue {
    var isHeads = false

    mutating func receive(from node: NodeID) { isHeads = .random() }
}

/// Has sets, but does not depend on their order.
private struct Tidy: HeldValue {
    var senders: Set<NodeID> = [NodeID(8), NodeID(9)]
    var least: NodeID?

    mutating func receive(from node: NodeID) {
        senders.insert(node)
        least = senders.min()
    }
}

@Suite("A search notices steps that are not deterministic")
struct SearchDeterminismTests {
    private func search<Value: HeldValue>(_: Value.Type, nodes: Int = 2) throws -> ExploreResult {
        try Holder<Value>.search(Holder<Value>.scenario(nodes: nodes))
    }

    /// The bundle of all tests links `AsyncSimulation`, which fixes the orders; the command's tests cover that case.
    private static let ordersVary = Set((0..<64).map { _ in Set(0..<8) }.map { Array($0) }).count > 1

    @Test("A random number is noticed, and so is the order of a set or at least that it could not be varied")
    func anyProcess() throws {
        for _ in 1...30 {
            #expect(try !search(Coin.self).isDeterministic)
            let result = try search(AnyElement.self)
            #expect(!result.isDeterministic || result.notes.contains { $0.hasPrefix("only one order") })
        }
    }

    @Test(
        "The order of a set or a dictionary, and a random number, are noticed every time",
        .enabled(if: ordersVary, "this executable fixes the orders; run scripts/test --suite SearchDeterminismTests"))
    func nondeterminism() throws {
        for _ in 1...30 {
            let results = try [
                search(AnyElement.self), search(LateMatch.self), search(TemporarySet.self), search(Coin.self),
            ]
            #expect(results.map { $0.isDeterministic } == [false, false, false, false])
            #expect(results[0].unknownReasons.first?.hasPrefix("not deterministic: the step of n1 for") == true)
        }
    }

    @Test("A machine may keep sets")
    func sets() throws {
        let result = try search(Tidy.self, nodes: 4)
        #expect(result.isDeterministic && result.notes.isEmpty == Self.ordersVary)
    }
}
