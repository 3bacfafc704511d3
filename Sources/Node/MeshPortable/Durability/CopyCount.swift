package import MeshCore

/// The copies of a node's holdings of one kind, and what follows from them.
///
/// A replica that has not answered counts against taking the node out, but is not reported to lack anything: it may
/// only be down, or of a release that ignores the question.
package struct CopyCount: Sendable {
    /// Some of the holdings.
    package struct Items: Equatable, Sendable {
        /// As many labels as fit in a line or two.
        private static var labelLimit: Int { 10 }

        /// A checksum of each one's id and version.
        package private(set) var keys: [UInt32] = []
        private var labels: [String] = []

        package var count: Int { keys.count }

        fileprivate mutating func add(_ holding: Holding) {
            // No version of an item with too few replicas gets its copies, however often it is written.
            let version: Bytes = holding.replicas.count < holding.wantedCopies ? Bytes() : holding.version
            keys.append(Checksum.crc32c(version, seed: Checksum.crc32c(holding.id)))
            if !holding.label.isEmpty, labels.count < Self.labelLimit { labels.append(holding.label) }
        }

        /// Names or counts them for a sentence.
        package func describe(as kind: DataKind) -> String {
            guard !labels.isEmpty else { return kind.describe(count: count) }
            return labels.joined(separator: ", ") + (count > labels.count ? " and \(count - labels.count) more" : "")
        }
    }

    package let kind: DataKind
    package private(set) var heldCount: Int = 0
    /// Held here, and confirmed by no node that stays.
    package private(set) var onlyHere: Items = Items()
    private(set) var onlyHereIndices: [Int] = []
    /// Held here, and known to have fewer copies than they should.
    package private(set) var short: Items = Items()
    /// Known to exist, but neither here nor on any of their replicas.
    package private(set) var lost: Items = Items()
    /// The other replicas of what is held here, and whether each has all of its share.
    private var nodes: [NodeID] = []
    private var rollCall: RollCall = RollCall()

    /// The replicas that have answered that they lack something which is held here.
    package var lacking: [NodeID] { nodes.filter { rollCall.verdict(of: [$0]) == .no } }
    /// The replicas of something held here that have not answered.
    package var silent: [NodeID] { rollCall.silent(among: nodes) }

    package init(_ kind: DataKind, holdings: [Holding], replicas: [ReplicaCount]) {
        self.kind = kind
        var lasting: [Int] = Array(repeating: 0, count: holdings.count)
        var possible: [Int] = lasting
        for replica in replicas {
            var (next, isBehind) = (0, false)
            for index in replica.assigned {
                let isConfirmed: Bool = next == replica.unconfirmed.count || replica.unconfirmed[next] != index
                if !isConfirmed { (next, isBehind) = (next + 1, isBehind || holdings[index].isHeld) }
                if isConfirmed, replica.answer?.isTransient == false { lasting[index] += 1 }
                // A node that refills reports that itself.
                if isConfirmed || replica.answer?.isRefilling != false { possible[index] += 1 }
            }
            if replica.assigned.contains(where: { holdings[$0].isHeld }) { nodes.append(replica.node) }
            if replica.answer != nil { rollCall.record(!isBehind, from: replica.node) }
        }
        for (index, holding) in holdings.enumerated() {
            guard holding.isHeld else {
                if possible[index] == 0 { lost.add(holding) }
                continue
            }
            heldCount += 1
            if lasting[index] == 0 {
                onlyHere.add(holding)
                onlyHereIndices.append(index)
            }
            if possible[index] + 1 < holding.wantedCopies { short.add(holding) }
        }
    }

    /// Why the node's disk cannot be discarded now: something is only here, or one of its replicas may lack it.
    package var obstacles: [Obstacle] {
        var all: [Obstacle] = []
        if onlyHere.count > 0 {
            all.append(
                Obstacle(
                    cause: "no other node has confirmed \(onlyHere.describe(as: kind))",
                    remedy: kind == .channels
                        ? "join each on another node"
                        : "\(silent.isEmpty ? "give it more replicas" : "start the other nodes"), or use \"mesh leave\""
                ))
        }
        if !lacking.isEmpty {
            all.append(Obstacle(cause: "copies are missing on \(Self.list(lacking))", remedy: "wait for the repair"))
        }
        if !silent.isEmpty {
            all.append(
                Obstacle(
                    cause: "\(Self.list(silent)) did not answer",
                    remedy: "start, upgrade or remove \(silent.count == 1 ? "it" : "them") first"))
        }
        return all
    }

    package static func list(_ nodes: [NodeID]) -> String {
        nodes.prefix(5).map { $0.description }.joined(separator: ", ")
            + (nodes.count > 5 ? " and \(nodes.count - 5) more" : "")
    }
}
