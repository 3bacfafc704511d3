import MeshCore
import MeshCryptography
import MeshDHT

/// Copies the records of a leaving node to the remaining nodes.
extension DistributedHashTable {
    private typealias Copy = (location: Hash256, record: DHT.Record)

    /// The number of consecutive rounds without any answer after which a node is no longer asked.
    private static var silenceLimit: Int { 3 }

    /// Waits until each value and deletion on this node is on the disk of the closest other node that accepts it.
    ///
    /// From then on this node ignores records from others, until ``cancelHandOver()``. So none arrives unnoticed, and
    /// two leaving nodes cannot rely on each other. A node that has never used the table does not start it.
    func handOver() async throws(MeshError) {
        guard let service = host.existingService(Self.definition), let own = host.identity?.publicKey.id else { return }
        service.intercept { message, _ in if case .store = message { true } else { false } }
        let store = try await service.inspect { $0.store }
        var copies: [Copy] = []
        store.visit { location, record in
            if record.value != nil || record.isDeletion { copies.append((location, record)) }
        }
        let members = service.members.filter { $0.node != own }
        var silences: [NodeID: Int] = [:]
        var remainingCount = 0
        var start = 0
        while start < copies.count {
            var (end, byteCount) = (start, 0)
            while end < copies.count, end - start < 256, byteCount < 1 << 20 {
                byteCount += copies[end].record.byteCount
                end += 1
            }
            remainingCount += try await place(Array(copies[start..<end]), on: members, &silences, service)
            start = end
        }
        guard remainingCount > 0 else { return }
        let silent = silences.filter { $0.value >= Self.silenceLimit }.keys.sorted().map(\.description)
        throw .configuration(
            "no remaining node has confirmed that it stores \(remainingCount) of this node's DHT records"
                + (silent.isEmpty ? "" : " (no answer from \(silent.joined(separator: ", ")))")
                + ", so the node has not left; start the others, delete values if their quota is used up, "
                + "or add --force to leave anyway")
    }

    /// Accepts records from other nodes again.
    func cancelHandOver() { host.existingService(Self.definition)?.intercept(nil) }

    /// Offers each record to the nodes near it in turn, and returns the number that none has stored.
    private func place(
        _ copies: [Copy], on members: [KeyedNode], _ silences: inout [NodeID: Int], _ service: Service<DHT.Node>
    ) async throws(MeshError) -> Int {
        // A node outside the closest set would drop its copy while this node still counts as a replica.
        let width = DHT.Settings().replicas - 1
        var candidates: [Int: [NodeID]] = [:]
        for (index, copy) in copies.enumerated() {
            candidates[index] = members.sorted { copy.location.isCloser($0.id, than: $1.id) }.prefix(width).map(\.node)
        }
        // The machine's own calls never have the top bit.
        let firstCall = UInt64.random(in: 1 << 63 ... .max - UInt64(copies.count))
        while true {
            guard !Task.isCancelled else { throw .cancelled }
            var offers: [UInt64: (record: DHT.Record, node: NodeID)] = [:]
            for (index, nodes) in candidates {
                guard let node = nodes.first(where: { silences[$0, default: 0] < Self.silenceLimit }) else { continue }
                offers[firstCall + UInt64(index)] = (copies[index].record, node)
            }
            guard !offers.isEmpty else { return candidates.count }
            let verdicts = await send(offers, service)
            for node in Set(offers.values.map { $0.node }) { silences[node, default: 0] += 1 }
            for (call, offer) in offers {
                guard let verdict = verdicts[call] else { continue }
                silences[offer.node] = 0
                let index = Int(call - firstCall)
                switch verdict {
                case .stored, .overtaken, .superseded: candidates[index] = nil
                case .overQuota, .rejected: candidates[index]?.removeAll { $0 == offer.node }
                }
            }
        }
    }

    /// Asks nodes to store records, and returns the verdicts that arrive within a second, by call.
    private func send(
        _ offers: [UInt64: (record: DHT.Record, node: NodeID)], _ service: Service<DHT.Node>
    ) async -> [UInt64: DHT.Verdict] {
        let (answers, answer) = AsyncStream.makeStream(of: (UInt64, DHT.Verdict).self)
        service.intercept { message, peer in
            if case .store = message { return true }
            guard case .stored(let call, let verdict) = message, offers[call]?.node == peer else { return false }
            answer.yield((call, verdict))
            return true
        }
        host.connection?.send(
            offers.map { service.envelope(.store(call: $0.key, $0.value.record), to: $0.value.node) })
        let timer = Task {
            try? await Task.sleep(for: .seconds(1))
            answer.finish()
        }
        defer { timer.cancel() }
        var verdicts: [UInt64: DHT.Verdict] = [:]
        for await (call, verdict) in answers {
            verdicts[call] = verdict
            if verdicts.count == offers.count { break }
        }
        return verdicts
    }
}
