import BFTSimulation
import MeshBFT
import MeshCore
import Simulator
import Testing

@Suite("The batching of Byzantine consensus")
struct BatchingTests {
    private func makeGroup() -> Group {
        var group = Group()
        group.simulation.network.base.latency = .uniform(.milliseconds(2), .milliseconds(4))
        return group
    }

    /// Runs clients that repeat a command at their node, each after its own pause, until some have been answered.
    private func load(_ group: inout Group, clientsAt nodes: [UInt64], answers: Int) {
        var ids = nodes.map { group.submit(.opaque("x"), at: $0) }
        var returns: [Int?] = nodes.map { _ in nil }
        var answerCount = 0
        for tick in 0..<10_000 where answerCount < answers {
            group.recorder = Group.Recorder()
            group.run(for: .microseconds(500))
            let answered = group.replies.map { $0.request }
            answerCount += answered.count
            for client in nodes.indices {
                if answered.contains(ids[client]) { returns[client] = tick + client % 5 }
                if returns[client] == tick { ids[client] = group.submit(.opaque("x"), at: nodes[client]) }
            }
        }
        #expect(answerCount >= answers)
    }

    @Test("Clients that return at different times and nodes come to share each block")
    func sharedBlocks() {
        var group = makeGroup()
        load(&group, clientsAt: (0..<16).map { $0 % 4 + 1 }, answers: 320)
        #expect(group[1].ledger.height <= 30)
    }

    @Test("A lone client's writes share their finalizations, and no node repeats a notarization")
    func cost() {
        var group = Group()
        group.simulation.network.base.latency = .uniform(.microseconds(200), .microseconds(300))
        let (writes, nodes) = (64, group.simulation.nodes)
        for _ in 0..<writes {
            let (id, start) = (group.submit(.opaque("x"), at: 1), group.simulation.now)
            while group.replies.last?.request != id, group.simulation.now < start + .seconds(1) {
                group.run(for: .microseconds(200))
            }
        }
        group.run(for: .seconds(5))
        let verifications = nodes.reduce(0) { $0 + group.simulation[$1].tally.verifications }
        let signatures = nodes.reduce(0) { $0 + group.simulation[$1].tally.signatures }
        #expect(nodes.allSatisfy { group[$0.rawValue].finalized.view == UInt64(writes) })
        #expect(
            signatures <= 9 * writes && verifications <= 11 * writes && group.recorder.messages.count <= 31 * writes)
    }

    @Test("A lone client waits for nobody, wherever it asks, and after a crowd only for a moment")
    func loneClient() {
        var group = makeGroup()
        load(&group, clientsAt: (0..<16).map { $0 % 4 + 1 }, answers: 64)
        group.run(for: .seconds(1))
        for turn: UInt64 in 0..<16 {
            let id = group.submit(.opaque("alone"), at: turn * 3 % 4 + 1)
            // The batch delay and four messages take at most 17 ms.
            group.run(for: .milliseconds(turn < 4 ? 30 : 17))
            #expect(group.replies.contains { $0.request == id })
            group.run(for: .milliseconds(100))
        }
    }
}
