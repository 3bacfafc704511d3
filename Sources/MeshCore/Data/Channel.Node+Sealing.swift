extension Channel {
    /// Who vouches for states, what they have sealed, and the next state of this node.
    struct Sealing: Sendable {
        /// A state that waits for seals, or until its batches are stable.
        struct Draft: Sendable {
            let part: Archive.Part
            let statement: Statement
            /// The batches that it lets this node forget, and their size.
            let names: [Forgotten]
            let byteCount: Int
            let ends: [Reference]
        }

        /// Ascending, with dismissed ones.
        var witnesses: [NodeID] = []
        /// The latest seal of each node.
        var seals = SortedMap<NodeID, Seal>()
        var draft: Draft?
        /// The number of drafts in this round.
        var draftCount = 0
        /// The peers that get the draft as soon as it is sealed, ascending.
        var askers: [NodeID] = []
    }
}

/// A state lacks the signatures of its batches, so witnesses vouch for it.
///
/// Any of them seals a state when many batches are stable. Every member computes the state of all batches that are in
/// some seal, and witnesses seal that. So all come to the same state without a leader.
extension Channel.Node {
    /// The members that vouch for states, ascending.
    ///
    /// This node forgets batches, and takes the state of a peer, only with the seals of more than half of them, or of
    /// half with the first. All members need the same list. With an empty one, every peer is believed.
    public var witnesses: [NodeID] {
        dismissed.isEmpty ? sealing.witnesses : sealing.witnesses.filter { !dismissed.position(of: $0).isPresent }
    }

    var isWitnessed: Bool { !sealing.witnesses.isEmpty }
    var isWitness: Bool { sealing.witnesses.position(of: id).isPresent }

    mutating func handleWitnesses(_ nodes: [NodeID], into outbox: inout Effects) {
        sealing.witnesses = []
        for node in nodes { sealing.witnesses.insertInOrder(node) }
        memory.refused = SortedMap()
        persist(.witnesses(sealing.witnesses), into: &outbox)
    }

    /// The signatures of witnesses; they ascend, so that nobody counts twice.
    func ofWitnesses(_ signatures: [Channel.Archive.Signature]) -> [Channel.Archive.Signature] {
        let witnesses = witnesses
        var found: [Channel.Archive.Signature] = []
        for signature in signatures where witnesses.position(of: signature.author).isPresent {
            if found.last.map({ $0.author < signature.author }) ?? true { found.append(signature) }
        }
        return found
    }

    /// Whether these signatures are enough for a state, if they are genuine.
    package func isSealed(by signatures: [Channel.Archive.Signature]) -> Bool {
        !isWitnessed || ofWitnesses(signatures).map { $0.author }.isMost(of: witnesses)
    }

    /// The signatures of the witnesses whose latest seal says this.
    func signatures(of statement: Channel.Statement) -> [Channel.Archive.Signature] {
        witnesses.compactMap { witness in
            guard let seal = sealing.seals[witness], seal.statement == statement else { return nil }
            return Channel.Archive.Signature(witness, seal.signature)
        }
    }

    /// Whether the forgotten batches are one state that others would take.
    var isArchiveSettled: Bool {
        memory.archive.parts.count < 2 && memory.archive.parts.allSatisfy { isSealed(by: $0.seals) }
    }

    /// The latest state that this node has computed or taken.
    var ownStatement: Channel.Statement { sealing.draft?.statement ?? memory.floor }

    /// Adds the batches of the witnesses' seals, as far as all of a seal are known.
    func joinedWithSeals(_ cut: Channel.Cut) -> Channel.Cut {
        var cut = cut
        for witness in witnesses {
            guard let heads = sealing.seals[witness]?.statement.heads, heads.allSatisfy({ hasApplied($0) }) else {
                continue
            }
            cut.add(heads, in: copy.graph)
        }
        return cut
    }

    /// Lets a witness seal its latest state.
    mutating func signOwnStatement(into outbox: inout Effects) {
        let statement = ownStatement
        guard isWitness, statement.state != .none, statement.heads.count <= Channel.Statement.headLimit,
            sealing.seals[id].map({ $0.statement < statement }) ?? true
        else { return }
        let item = Channel.Item(Channel.Seal(author: id, statement))
        guard !(0..<unsigned.count).contains(where: { unsigned[$0].name == item.name }) else { return }
        unsigned.append(item)
        outbox.output(.sign(item.mark))
    }
}

extension [NodeID] {
    /// Whether these are more than half of some nodes, or half with the first; both lists ascend.
    ///
    /// Of two groups that do not meet, at most one is.
    func isMost(of all: [NodeID]) -> Bool {
        2 * count > all.count || (2 * count == all.count && !isEmpty && first == all.first)
    }
}
