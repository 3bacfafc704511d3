package import MeshCore

/// A node's replicated log as one ``Holding``, whose version is the last entry that the node knows to be committed.
package struct LogCopy: Sendable {
    /// What a node with Byzantine consensus knows of its log.
    package typealias Byzantine = (appliedIndex: Raft.LogIndex, voters: [NodeID], quorum: Int)

    private let id: NodeID
    private let raft: Raft.Node?
    private let bft: Byzantine?

    package init(on id: NodeID, raft: Raft.Node?, bft: Byzantine?) { (self.id, self.raft, self.bft) = (id, raft, bft) }

    private var voters: [NodeID] { raft?.configuration.voters ?? bft?.voters ?? [] }

    /// The log, unless nothing is committed.
    package var holdings: [Holding] {
        guard let index = raft?.commitIndex ?? bft?.appliedIndex, index > .zero else { return [] }
        var writer = WireWriter()
        writer.number(index.rawValue)
        writer.number(raft?.log.term(at: index)?.rawValue ?? 0)
        return [Holding(id: Bytes(), version: Bytes(writer.take()), replicas: voters, wantedCopies: voters.count)]
    }

    /// Returns whether this node has all entries of another's holding.
    package func confirms(_ holding: Holding) -> Bool {
        var reader = WireReader(holding.version)
        guard let number: UInt64 = try? reader.number(), let term: UInt64 = try? reader.number() else { return false }
        let index: Raft.LogIndex = Raft.LogIndex(number)
        guard let raft else { return bft?.appliedIndex ?? .zero >= index }
        return !raft.isAmnesiac && (raft.commitIndex >= index || raft.log.term(at: index)?.rawValue == term)
    }

    /// What keeps the node from losing its disk, after which a quorum of the other voters would have to repair it.
    package var dependencies: [Obstacle] {
        let quorum: Int = bft?.quorum ?? voters.count / 2 + 1
        guard voters.contains(id), voters.count <= quorum else { return [] }
        return [Obstacle(cause: "the other voters are no quorum without it", remedy: "add a voter first")]
    }
}
