import MeshCore
import MeshRuntime
import Testing

/// Bytes that vary with their offset.
private func text(_ count: Int, _ seed: UInt64) -> Bytes {
    Bytes((0..<count).map { UInt8(truncatingIfNeeded: (UInt64($0) &+ seed) &* 0x9e37_79b9_7f4a_7c15 >> 40) })
}

@Suite("Values that are too long for one message")
struct LongValueTests {
    @Test("The replicated store writes, compares and returns them at any node, and keeps no chunks")
    func store() async throws {
        let cluster = try await Cluster(3)
        let (first, last) = (cluster.nodes[0], cluster.nodes[2])
        let values = (1...3).map { text(KeyValueStore.valueByteLimit * 2 + 7, $0) }
        _ = try await first.propose(.put(key: "k", value: values[0]))
        #expect(try await last.read("k") == values[0])
        let swap = try await last.propose(.compareAndSwap(key: "k", expected: values[1], value: values[2]))
        #expect(swap == .mismatch(values[0]))
        #expect(try await last.propose(.compareAndSwap(key: "k", expected: values[0], value: values[1])) == .done)
        #expect(try await first.read("k") == values[1])
        let late = try await first.propose(.compareAndSwap(key: "k", expected: nil, value: values[2]))
        #expect(late == .mismatch(values[1]))
        _ = try await first.propose(.put(key: "k", value: "short"))
        #expect(try await first.status.keyCounts.store == 1)
        while try await first.inspect({ $0.node.store?.pieceCount }) != 0 {
            try await Task.sleep(for: .milliseconds(5))
        }
        let tooLong = Bytes([UInt8](repeating: 1, count: KeyValueStore.longValueByteLimit + 1))
        await #expect(throws: MeshError.tooLarge) { try await first.propose(.put(key: "k", value: tooLong)) }
        await cluster.stop()
    }

    @Test("Gossip delivers them whole to all nodes, notifies subscribers once, and removes their chunks")
    func state() async throws {
        let cluster = try await Cluster(3)
        let (first, last) = (cluster.nodes[0], cluster.nodes[2])
        let changes = last.subscribe("*")
        let values = (1...3).map { text(200_000 - Int($0) * 30_000, $0) }
        let reader = Task { () -> [Bytes?] in
            var seen: [Bytes?] = []
            for await change in changes {
                #expect(change.key == "k")
                seen.append(change.value)
                if change.value == "short" { break }
            }
            return seen
        }
        for value in values {
            try await first.set("k", value)
            #expect(try await first.get("k") == value)
            while try await last.get("k") != value { try await Task.sleep(for: .milliseconds(5)) }
        }
        try await first.set("k", "short")
        let seen = await reader.value
        #expect(seen.allSatisfy { value in values.contains { $0 == value } || value == "short" })
        #expect(try await first.inspect { $0.node.gossip?.keyCount } == 1)
        await #expect(throws: MeshError.self) {
            try await first.set("k", Bytes([UInt8](repeating: 1, count: 8 << 20 + 1)))
        }
        await cluster.stop()
    }
}
