import MeshCore

/// How much of a channel a node has durably stored, as part of its ``MembershipRecord``.
///
/// A replica only grows, apart from withdrawals, so one that lacks part of its node's earlier mark has lost data.
struct ProgressMark: Equatable {
    /// Keeps a message of records within a frame.
    private static let headLimit: Int = 64
    /// The maximum size of an encoded mark.
    static let byteLimit: Int = 16 + 36 * (headLimit + 1)

    /// The latest batches, which imply all others.
    private(set) var heads: Set<Channel.BatchReference> = []
    /// The number of the latest change of a closed channel's roster.
    private var rosterNumber: UInt64 = 0
    /// The node's latest withdrawn batch, if it keeps that outside its replica.
    var withdrawn: Channel.BatchReference?

    var isEmpty: Bool { heads.isEmpty && rosterNumber == 0 }

    init() {}

    /// The mark of a replica, all of whose batches must be durable.
    init(of machine: Channel.Node, without seal: UnsharedSeal?) {
        let (all, latestOwn) = (
            seal?.removed(from: machine.heads) ?? machine.heads, seal?.latestOwn ?? machine.latestOwnBatch
        )
        heads = Set(all.prefix(Self.headLimit - 1))
        if all.count > heads.count, latestOwn != .none { heads.insert(latestOwn) }
        rosterNumber = machine.rosterNumber
    }

    /// Decodes a mark; an invalid one is empty.
    init(decoding bytes: Bytes) {
        var reader = WireReader(bytes)
        guard let number = try? reader.number(),
            let list: [Channel.BatchReference] = try? reader.list(limit: Self.headLimit)
        else { return }
        (heads, rosterNumber) = (Set(list), number)
        withdrawn = try? Channel.BatchReference(from: &reader)
    }

    var encoded: Bytes {
        guard !isEmpty else { return Bytes() }
        var writer = WireWriter()
        writer.number(rosterNumber)
        Array(heads).encode(into: &writer)
        withdrawn?.encode(into: &writer)
        return Bytes(writer.take())
    }

    /// Returns the part that a replica lacks, without the batches that a change of roles may have withdrawn.
    func remainder(in machine: Channel.Node) -> ProgressMark {
        var rest = self
        rest.withdrawn = nil
        rest.heads = heads.filter { !machine.contains(reference: $0) }
        guard machine.rosterNumber >= rosterNumber else { return rest }
        for change in machine.roster?.entries ?? [] where change.role != .writer || change.number > rosterNumber {
            rest.heads = rest.heads.filter { $0.author != change.member.id }
        }
        // A removed node is sent nothing any more.
        return rest.heads.isEmpty || machine.hasRemoved(machine.id) ? ProgressMark() : rest
    }

    func isReached(by machine: Channel.Node) -> Bool { remainder(in: machine).isEmpty }

    /// Whether the node that has made this mark has batches that a replica lacks, even ones that its removal withdraws.
    func hasBatches(missingFrom machine: Channel.Node, on node: NodeID) -> Bool {
        // The node's own batches may be all that the mark shows of those of other writers.
        !remainder(in: machine).heads.isEmpty || hasBatches(of: node, missingFrom: machine)
    }

    /// Whether the mark shows a batch of an author that a replica lacks.
    func hasBatches(of author: NodeID, missingFrom machine: Channel.Node) -> Bool {
        (Array(heads) + [withdrawn].compactMap { $0 }).contains {
            $0.author == author && !machine.contains(reference: $0)
        }
    }

    /// Whether a replica lacks the latest change of a role in this mark.
    func hasLaterRoster(than machine: Channel.Node) -> Bool {
        rosterNumber > machine.rosterNumber && !machine.hasRemoved(machine.id)
    }

    /// Adds another mark, as far as there is room.
    mutating func merge(_ other: ProgressMark) {
        for head in other.heads where heads.count < Self.headLimit { heads.insert(head) }
        rosterNumber = max(rosterNumber, other.rosterNumber)
    }
}

extension Channel.Node {
    fileprivate var rosterNumber: UInt64 { roster?.entries.map(\.number).max() ?? 0 }
}
