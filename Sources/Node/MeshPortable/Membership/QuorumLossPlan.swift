package import MeshCore

/// What lets one survivor of a Raft group continue as the only voter.
package struct QuorumLossPlan: Sendable {
    /// Why the cluster would continue without any data.
    package enum Refusal: Error {
        case witness
        /// The log is empty, and other nodes are known.
        case emptyLog
    }

    /// The other members, whose logs may diverge: they must have stopped, and their keys must be revoked first.
    package let excluded: [Contact]
    /// What to append to the survivor's log.
    package let records: [Raft.Stable.Record]

    /// - Parameter contacts: All nodes that the survivor knows.
    package init(_ status: Raft.Status, on key: PublicKey, knowing contacts: [Contact]) throws(Refusal) {
        guard !status.configuration.duties(of: key.id).contains(.witness) else { throw .witness }
        let others: [Contact] = contacts.filter { $0.key != key }
        guard status.lastIndex > .zero || others.isEmpty else { throw .emptyLog }
        let members: [NodeID] = status.configuration.members.map { $0.id }
        excluded = others.filter { members.contains($0.key.id) }
        let (term, index) = (status.term.next, status.lastIndex.next)
        let entry = Raft.Entry(term: term, index: index, payload: .configuration(Raft.Configuration(voters: [key.id])))
        var records: [Raft.Stable.Record] = [
            .hardState(term: term, votedFor: nil), .append(from: index, entries: Raft.Entries(entry)),
        ]
        if status.isAmnesiac { records.append(.amnesia(false)) }
        self.records = records
    }
}
