import MeshCore
import MeshCryptography
import MeshDHT
import MeshServices
import MeshVault

/// A signed record of which only some nodes have a copy, so that a backup collects it from all of them.
protocol SavedRecord: WireCodable, Sendable {
    associatedtype Machine: ServiceMachine

    static var log: ServiceLog { get }
    static var service: ServiceDefinition<Machine> { get }
    /// The number of members up to which each of them is asked to store every record.
    static var replicaCount: Int { get }

    /// Returns a machine's copies of some records, or of all.
    static func copies(of ids: [Hash256]?, in machine: Machine) -> [Self]
    /// Returns the copies in a log.
    static func copies(in stable: Machine.Stable) -> [Self]
    /// Merges the copies of one record; `nil` if nothing remains of it.
    static func latest(of copies: [Self], at now: Instant) -> Self?

    func listed(at now: Instant) -> ListedCopy
    func isAuthentic(_ perform: (Cryptography.Operation) -> Result<Bytes, Cryptography.Failure>) -> Bool
    /// Returns the item that saves a merged record, or else notes that its value is missing.
    func item(at now: Instant, _ missing: inout DHT.MissingValues) -> BackupItem?
}

extension DHT.Record: SavedRecord {
    static var log: ServiceLog { .dht }
    static var service: ServiceDefinition<DHT.Node> { .dht }
    static var replicaCount: Int { DHT.Settings().replicas }

    static func copies(of ids: [Hash256]?, in machine: DHT.Node) -> [DHT.Record] {
        ids?.compactMap { machine.store[$0] } ?? copies(in: machine.store)
    }

    static func copies(in stable: DHT.Store) -> [DHT.Record] {
        var records: [DHT.Record] = []
        stable.visit { records.append($1) }
        return records
    }

    func listed(at now: Instant) -> ListedCopy {
        ListedCopy(
            id: key.location, version: Hash256(hashing: signature.storage + [value == nil ? 0 : 1]),
            byteCount: byteCount, hasExpired: expires <= now)
    }

    func item(at now: Instant, _ missing: inout DHT.MissingValues) -> BackupItem? {
        missing.note(self, at: now) ? nil : .dhtRecord(self)
    }
}

extension Vault.Object: SavedRecord {
    static var log: ServiceLog { .vault }
    static var service: ServiceDefinition<Vault.Node> { .vault }
    static var replicaCount: Int { Vault.Settings().replicaCount }

    static func copies(of ids: [Hash256]?, in machine: Vault.Node) -> [Vault.Object] { machine.copies(of: ids) }

    static func copies(in stable: Vault.Stable) -> [Vault.Object] { stable.objects.values }

    static func latest(of copies: [Vault.Object], at now: Instant) -> Vault.Object? { latest(of: copies) }

    func listed(at now: Instant) -> ListedCopy {
        ListedCopy(
            id: record.id, version: Hash256(hashing: record.policy.signature.storage + record.value.signature.storage),
            byteCount: chunks.reduce(record.value.header.count) { $0 + $1.count })
    }

    func item(at now: Instant, _ missing: inout DHT.MissingValues) -> BackupItem? { .vaultObject(self) }
}

extension DHT.MissingValues {
    var items: [BackupItem] { [gap.map { .gap($0) }, omission.map { .omission($0) }].compactMap { $0 } }
}

extension SavedRecord {
    /// Answers a question of a backup.
    ///
    /// A request for copies gets an empty answer if the log cannot be read, or if the asker is no member.
    static func answer(_ query: PeerQuery, of asker: NodeID, about mesh: Mesh, _ emit: QueryExchange.ItemSink)
        async throws
    {
        let ids: [Hash256]?
        switch query {
        case .survey, .services:
            // A node without a folder keeps its records in memory.
            let isUsed: Bool? = mesh.configuration.folder.map { ServiceLog.all(in: $0).contains(log) }
            guard isUsed ?? (mesh.services.existingService(service) != nil) else { return }
            return try await emit(SurveyItem.service(log.kind).bytes)
        case .listing(log.kind): ids = nil
        case .copies(log.kind, let wanted): ids = wanted
        case _: return
        }
        guard let running = mesh.services.existingService(service) else { return try await emit(Bytes()) }
        guard let held = try? await running.inspect({ copies(of: ids, in: $0) }),
            asker == mesh.id || running.members.contains(where: { $0.node == asker })
        else { return }
        try await emit(Bytes())
        let now = mesh.configuration.standing.cautiousNow.wall
        for copy in held {
            var writer = WireWriter()
            if ids == nil { copy.listed(at: now).encode(into: &writer) } else { copy.encode(into: &writer) }
            try await emit(Bytes(writer.take()))
        }
    }

    /// Emits the latest version of every record, and a gap for each node that may have a later one.
    static func save(_ backup: inout OnlineBackup.Progress, on mesh: Mesh, to sink: BackupItem.Sink) async throws {
        #if MUTANTS
        if RuntimeMutant.servicesNotBackedUp.isEnabled { return }
        #endif
        let (kind, timeout, foreign) = (log.kind, backup.timeout, backup.node.separateLogMembers)
        let nodes: [NodeID] = backup.survey.nodes.filter { !foreign.contains($0) }
        let users: [NodeID] = backup.survey.users(of: kind).filter(nodes.contains)
        guard !users.isEmpty, let identity = mesh.services.identity else { return }
        var listings = RecordListings(of: nodes, by: mesh.id, silent: backup.silent)
        while let asked = listings.nextRound() {
            let answers: [NodeID: [Bytes]] = await mesh.queries.answers(of: asked, .listing(kind), timeout: timeout)
            for node in asked { listings.add(decode(answers[node]), of: node) }
        }
        var (collector, missing) = (CopyCollector<Self>(listings.answers), DHT.MissingValues())
        let (provider, unlisted) = (OpenSSLCryptography(identity), listings.silent)
        while let step = collector.next() {
            try Task.checkCancellation()
            let now = mesh.configuration.standing.cautiousNow.wall
            switch step {
            case .fetch(let ids, let node):
                let copies: [Self]? = decode(
                    await mesh.queries.items(of: node, .copies(kind, ids), timeout: timeout, limit: ids.count + 1))
                let isAuthentic = copies?.allSatisfy { $0.isAuthentic(provider.perform) } == true
                collector.receive(isAuthentic ? copies?.map { ($0.listed(at: now), $0) } : nil)
            case .save(let copies):
                // A value is left out as expired only if a second clock agrees.
                let isConfirmed: Bool = mesh.configuration.standing.isDateConfirmed
                if let item = latest(of: copies, at: isConfirmed ? now : .zero)?.item(at: now, &missing) {
                    try await sink(item)
                }
            }
        }
        for item in missing.items { try await sink(item) }
        backup.silent += (unlisted + collector.failedNodes).filter { $0 != mesh.id }
        for node in Set(users).intersection(unlisted).union(collector.lackingNodes).sorted() {
            try await sink(
                .gap(
                    "\(node) did not supply its part of \(log.title) (it is too old, has stopped answering or "
                        + "cannot read it): the records that only it has are missing"))
        }
    }

    /// Decodes the items after the first; `nil` if the node has refused, or has not answered properly.
    private static func decode<Item: WireCodable>(_ items: [Bytes]?) -> [Item]? {
        guard let items, !items.isEmpty else { return nil }
        return try? items.dropFirst().map { bytes in
            var reader = WireReader(bytes)
            let item = try Item(from: &reader)
            try reader.finish()
            return item
        }
    }

    /// Emits the records of a stopped node.
    static func save(_ source: OfflineBackup.Source, to sink: BackupItem.Sink) async throws {
        guard ServiceLog.all(in: source.stopped.folder).contains(log) else { return }
        let stable: Machine.Stable
        do { stable = try source.stopped.stable(of: log) } catch {
            return try await sink(.gap("\(log.title) cannot be read, and is missing: \(error)"))
        }
        if source.memberCount > replicaCount {
            let text: String = "each of \(source.memberCount) nodes stores only a part of \(log.title)"
            try await sink(.gap("\(text): the rest is missing"))
        }
        let now = SystemClock.now.wall
        var missing = DHT.MissingValues()
        for copy in copies(in: stable) {
            // No other clock can confirm that a value has expired.
            if let item = latest(of: [copy], at: .zero)?.item(at: now, &missing) { try await sink(item) }
        }
        for item in missing.items { try await sink(item) }
    }
}
