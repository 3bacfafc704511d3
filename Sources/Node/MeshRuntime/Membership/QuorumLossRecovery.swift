import Glibc
package import MeshCore

/// The last resort for a Raft group that has permanently lost its quorum: one survivor continues alone from its own
/// log.
///
/// The survivor makes itself the only voter, and revokes the keys of all other members, whose logs may diverge.
package struct QuorumLossRecovery: ~Copyable {
    private var log: LogDriver<MeshNode.Stable>
    private let identity: Identity
    /// The Raft status according to the log.
    package let status: Raft.Status
    /// The rest of the node's data, for a comparison with the other survivors.
    package let source: StoppedNode

    /// Opens the log of a stopped node.
    ///
    /// - Throws: ``MeshError/storage(_:)`` if another process has locked the log, or if it is damaged.
    package init(_ configuration: Mesh.Configuration, _ identity: Identity) throws(MeshError) {
        guard let folder = configuration.folder else { throw .configuration("a node without a folder has no log") }
        guard configuration.bft == nil, !BFTFolder.exists(in: folder) else {
            throw .configuration(
                "a cluster with Byzantine consensus cannot continue without a quorum of its voters; create a new one "
                    + "from this node with \"mesh restore FOLDER w x y z --consensus bft\"")
        }
        let log = try Self.open(folder, configuration.storage)
        // A recovery must not find this out after it has revoked the other members.
        try IncarnationHistory.verify(in: folder, as: identity.publicKey.id)
        var node = MeshNode(configuration.node, random: Random(seed: 0))
        node.restore(log.log.stable)
        guard let status = node.raft?.status else { throw .switchedOff("the replicated log") }
        let source = StoppedNode(
            key: identity.publicKey, folder: folder, storage: configuration.storage, gossip: node.gossip)
        self.init(log, identity, status, source)
    }

    private init(
        _ log: consuming LogDriver<MeshNode.Stable>, _ identity: Identity, _ status: Raft.Status,
        _ source: StoppedNode
    ) {
        self.log = log
        self.identity = identity
        self.status = status
        self.source = source
    }

    private static func open(
        _ folder: String, _ settings: Storage.Settings
    ) throws(MeshError) -> LogDriver<MeshNode.Stable> {
        do { return try LogDriver(opening: folder, settings: settings) } catch { throw .storage(error) }
    }

    /// The other voters of the group.
    package var otherVoters: [NodeID] { status.configuration.voters.filter { $0 != identity.publicKey.id } }

    /// Makes the node the only voter, and revokes the keys of the other members.
    ///
    /// The keys are revoked first: if the call is interrupted, the configuration is unchanged, and a retry completes
    /// the work.
    ///
    /// - Parameters:
    ///   - trustFile: The file with the trusted keys.
    ///   - contacts: Additional known nodes, such as the initial voters.
    /// - Throws: ``MeshError/configuration(_:)`` if another member still accepts connections, or if the log is empty
    ///   and other nodes are known.
    package mutating func forceSingleVoter(trustFile: String, _ contacts: [Contact]) throws(MeshError) {
        let ownKey = identity.publicKey
        let file = TrustFile(path: trustFile)
        var trust: Trust
        do { trust = try file.load(for: ownKey) } catch { throw .transport(error) }
        let plan: QuorumLossPlan
        do { plan = try QuorumLossPlan(status, on: ownKey, knowing: trust.contacts + contacts) } catch {
            throw .configuration(Self.text(of: error))
        }
        for contact in plan.excluded {
            if let address = contact.address, Self.acceptsConnections(address) {
                throw .configuration(
                    "\(contact.key.id) still answers at \(address); stop it first, or start more voters instead")
            }
            trust.revoke(contact.key)
        }
        var revocations = RevocationFile(in: log.folder.path)
        do throws(TransportError) {
            _ = try revocations.restore(into: &trust, beside: file)
            try file.save(trust)
            try revocations.save(trust)
        } catch {
            throw .transport(error)
        }
        let problems = ProblemRegistry()
        problems.restore(from: log.folder.path)
        problems.raiseUntilAcknowledged(
            .writesMayBeLost, "this node was recovered with \"mesh recover\", so writes that its log lacked are gone")
        try IncarnationHistory.acceptLoss(in: log.folder.path, as: ownKey.id, after: status.lastIndex)
        for (number, record) in plan.records.enumerated() { log.append(.raft(record), Ticket(UInt64(number + 1))) }
        do { try log.close() } catch { throw .storage(error) }
    }

    private static func text(of refusal: QuorumLossPlan.Refusal) -> String {
        switch refusal {
        case .witness: "this node is a witness and has no data; recover another one"
        case .emptyLog:
            "its log is empty, so the cluster would continue without any data; recover a node that has a log. If "
                + "none is left, use \"mesh restore\" or \"mesh init\""
        }
    }

    /// Whether a process accepts connections at an address within 500 ms.
    private static func acceptsConnections(_ address: Address) -> Bool {
        Resolver.lookUp(address).contains { endpoint in
            guard let descriptor = Sockets.connect(to: endpoint) else { return false }
            defer { _ = close(descriptor) }
            var watched = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            return unsafe poll(&watched, 1, 500) == 1 && Sockets.pendingError(of: descriptor) == 0
        }
    }
}
