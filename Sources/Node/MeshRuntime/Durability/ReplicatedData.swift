import MeshCore
import MeshPortable

/// The questions that every kind of data answers about its copies.
///
/// Readiness, `mesh sync`, `mesh status`, backups, recoveries and every way of taking a node out use only these
/// answers. A kind that the node has never used answers without starting anything, unless it is asked to fetch.
protocol ReplicatedData: Sendable {
    init(_ mesh: Mesh)

    /// Whether this node keeps the kind at all. If not, it confirms everything, and counts as no copy.
    var isEnabled: Bool { get }

    /// Returns what this node holds or knows to exist, including the deletions that must outlive older copies.
    func holdings() async throws(MeshError) -> [Holding]

    /// Returns for each of a node's holdings whether this node's disk has that version or a later one, or whether the
    /// item has ended, as by expiry. Only the id and the version of a holding are set.
    ///
    /// - Parameter asker: The node that reported the holdings, which may be this one and may be lying.
    func confirm(_ holdings: [Holding], of asker: NodeID) async throws(MeshError) -> [Bool]

    /// Starts to send some of this node's holdings to a replica that lacks them, and may return before they arrive.
    func send(_ holdings: [Holding], to replica: NodeID) async

    /// Starts to fetch holdings that a peer has and this node lacks, and may return before they arrive.
    func fetch(_ holdings: [Holding], from peer: NodeID) async

    /// Returns what else would be lost if this node were gone although its holdings have other copies, such as the only
    /// key that decrypts them.
    func dependencies() async throws(MeshError) -> [Obstacle]

    /// Waits until the remaining nodes have what this leaving node holds; the node already refuses writes.
    ///
    /// - Returns: Why they may not have it; empty if the node can leave without a loss.
    func handOver() async throws(MeshError) -> [Obstacle]

    /// Resumes normal work after ``handOver()``, because the node stays.
    func cancelHandOver()

    // MARK: - A node that does not answer

    /// Returns what another node has told this one that it holds.
    func inventory(announcedBy node: NodeID) async throws(MeshError) -> Inventory

    /// Returns for each of those holdings whether this node's disk has all of it.
    func confirm(_ holdings: [Holding], announcedBy node: NodeID, to asker: NodeID) async throws(MeshError) -> [Bool]

    // MARK: - Saving

    /// Emits the kind's part of the answer to a question of a backup or of a hand-over, which may be nothing.
    func answer(_ query: PeerQuery, of asker: NodeID, _ emit: QueryExchange.ItemSink) async throws

    /// Emits what the whole cluster has, and a gap for whatever may be missing.
    func save(_ backup: inout OnlineBackup.Progress, to sink: BackupItem.Sink) async throws

    /// Does the same for the folder of a stopped node.
    static func save(_ source: OfflineBackup.Source, to sink: BackupItem.Sink) async throws

    /// Says what other stopped nodes have and one lacks, each as a clause that follows its name.
    static func gaps(of target: StoppedNode, among others: [StoppedNode]) throws -> [String]

    /// Says in the same way what a stopped node knows of, but cannot use without other nodes.
    static func dependencies(of target: StoppedNode) throws -> [String]
}

extension DataKind {
    /// The one list of the kinds of data, so that no command can forget one.
    var implementation: any ReplicatedData.Type {
        switch self {
        case .store: StoreData.self
        case .gossip: GossipData.self
        case .channels: ChannelData.self
        case .dht: DHTData.self
        case .vault: VaultData.self
        }
    }
}

// A kind either pushes or pulls its repairs, and most need nothing else.
extension ReplicatedData {
    var isEnabled: Bool { true }
    func send(_ holdings: [Holding], to replica: NodeID) async {}
    func fetch(_ holdings: [Holding], from peer: NodeID) async {}
    func dependencies() async throws(MeshError) -> [Obstacle] { [] }
    func cancelHandOver() {}
    func inventory(announcedBy node: NodeID) async throws(MeshError) -> Inventory { Inventory() }
    static func dependencies(of target: StoppedNode) throws -> [String] { [] }

    func confirm(_ holdings: [Holding], announcedBy node: NodeID, to asker: NodeID) async throws(MeshError) -> [Bool] {
        try await confirm(holdings, of: asker)
    }
}
