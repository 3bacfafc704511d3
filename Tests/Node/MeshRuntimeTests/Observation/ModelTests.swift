import MeshCore
import MeshRuntime
import Observation
import Synchronization
import Testing

@MainActor
@Suite("Models for user interfaces")
struct ModelTests {
    /// Waits until something holds, for 10 s at most.
    private func eventually(_ condition: () -> Bool) async throws -> Bool {
        for _ in 0..<1_000 {
            if condition() { return true }
            try await Task.sleep(for: .milliseconds(10))
        }
        return condition()
    }

    @Test("A model tells when the leader is known, and when its node has stopped")
    func model() async throws {
        let cluster = try await Cluster(3)
        let models = cluster.nodes.map { MeshModel($0) }
        let changeCount = Mutex(0)
        withObservationTracking {
            _ = models[0].leader
        } onChange: {
            changeCount.withLock { $0 += 1 }
        }
        #expect(try await eventually { models.allSatisfy { $0.leader != nil && $0.nodes.count == 3 } })
        #expect(models.count { $0.isLeader } == 1)
        #expect(models[0].peers.count == 2)
        #expect(changeCount.withLock { $0 } == 1)
        await cluster.stop()
        #expect(try await eventually { models.allSatisfy { !$0.isRunning } })
    }

    @Test("A value that is set at one node shows at the others, and the last one stays")
    func value() async throws {
        let cluster = try await Cluster(3)
        let values = cluster.nodes.map { GossipValue($0, "volume", initial: 0) }
        for number in 1...50 { values[0].value = number }
        #expect(values[0].value == 50)
        #expect(try await eventually { values.allSatisfy { $0.value == 50 } })
        values[2].value = 7
        #expect(try await eventually { values.allSatisfy { $0.value == 7 } })
        try await cluster.nodes[1].delete("volume")
        #expect(try await eventually { values.allSatisfy { $0.value == 0 } }, "none is the initial one")
        await cluster.stop()
    }
}
