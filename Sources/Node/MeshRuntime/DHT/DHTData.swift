import MeshCore
import MeshCryptography
import MeshDHT
import MeshPortable

/// Passes the questions about copies to the DHT's state machine.
struct DHTData: ReplicatedData {
    private let mesh: Mesh

    init(_ mesh: Mesh) { self.mesh = mesh }

    private var host: ServiceHost { mesh.services }

    /// `nil` if the node has never used the table.
    private var service: Service<DHT.Node>? {
        get throws(MeshError) {
            let service = host.existingService(.dht)
            guard service != nil || host.identity == nil || host.connection != nil else { throw .notRunning }
            return service
        }
    }

    func holdings() async throws(MeshError) -> [Holding] {
        #if MUTANTS
        if RuntimeMutant.dhtCopiesUncounted.isEnabled { return [] }
        #endif
        guard let inventory = try await service?.inspect({ $0.inventory }) else { return [] }
        return inventory.items(at: host.configuration.standing.cautiousNow.wall).compactMap { item in
            #if MUTANTS
            if Mutant.dhtHeadersNotHandedOver.isEnabled, item.record.value == nil { return nil }
            #endif
            // Keys cannot be listed, so the operator needs the name of a value that may be lost.
            return Holding(
                id: item.id, version: item.version, label: item.isHeld ? "" : "DHT key \(item.record.key)",
                replicas: item.replicas, wantedCopies: item.replicas.count, isHeld: item.isHeld)
        }
    }

    func confirm(_ holdings: [Holding], of asker: NodeID) async throws(MeshError) -> [Bool] {
        let store = try await service?.inspectDurably { $0.store } ?? DHT.Store()
        let now = host.configuration.standing.cautiousNow.wall
        return holdings.map { store.covers($0.id, version: $0.version, at: now) }
    }

    /// Repairs are only pushed, which waits for the replica's answer; a lookup would fetch every value from every peer.
    func send(_ holdings: [Holding], to replica: NodeID) async {
        let locations = holdings.compactMap { DHT.Inventory.location(of: $0.id) }
        guard !locations.isEmpty, let service = try? host.service(.dht) else { return }
        service.post(.repair(locations, peer: replica))
    }

    #if MUTANTS
    func fetch(_ holdings: [Holding], from peer: NodeID) async {
        if RuntimeMutant.dhtRefillPulls.isEnabled { await send(holdings, to: peer) }
    }
    #endif

    func handOver() async throws(MeshError) -> [Obstacle] {
        guard let service = try service else { return [] }
        if let error = service.post(.leave(true)) { throw error }
        while true {
            // An inspection follows the command, whereas a condition may be checked before it.
            guard let progress = try await service.inspect({ $0.handOver }) else { throw .cancelled }
            if progress.isFinished { return Self.obstacles(after: progress) }
            // The next inspection reports a cancellation or a stop.
            try? await service.wait(isLimited: false) { $0.handOver?.isFinished != false }
        }
    }

    func cancelHandOver() { host.existingService(.dht)?.post(.leave(false)) }

    private static func obstacles(after progress: DHT.HandOver) -> [Obstacle] {
        guard progress.unconfirmedCount > 0 else { return [] }
        let silent = progress.silent.map(\.description).joined(separator: ", ")
        let cause =
            "no remaining node has confirmed that it stores \(progress.unconfirmedCount) of this node's DHT records"
            + (silent.isEmpty ? "" : " (no answer from \(silent))")
        return [Obstacle(cause: cause, remedy: "start the others, or delete values if their quota is used up")]
    }
}

// MARK: - Saving

extension DHTData {
    func answer(_ query: PeerQuery, of asker: NodeID, _ emit: QueryExchange.ItemSink) async throws {
        try await DHT.Record.answer(query, of: asker, about: mesh, emit)
    }

    func save(_ backup: inout OnlineBackup.Progress, to sink: BackupItem.Sink) async throws {
        try await DHT.Record.save(&backup, on: mesh, to: sink)
    }

    static func save(_ source: OfflineBackup.Source, to sink: BackupItem.Sink) async throws {
        try await DHT.Record.save(source, to: sink)
    }

    static func gaps(of target: StoppedNode, among others: [StoppedNode]) throws -> [String] {
        guard !others.isEmpty else { return [] }
        let (own, now): (DHT.Store, Instant) = (try target.stable(of: .dht), SystemClock.now.wall)
        return try others.compactMap { other in
            let count: Int = DHT.Record.copies(in: try other.stable(of: .dht)).count { record in
                !record.isPreserved(by: own[record.key.location], at: now)
            }
            return other.gap(of: count, .dht)
        }
    }

    static func dependencies(of target: StoppedNode) throws -> [String] {
        let now: Instant = SystemClock.now.wall
        let count: Int = DHT.Record.copies(in: try target.stable(of: .dht)).count {
            $0.isLive(at: now) && $0.value == nil
        }
        return count > 0 ? ["has only the header of \(DataKind.dht.describe(count: count))"] : []
    }
}
