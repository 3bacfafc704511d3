package import MeshCore
import MeshCryptography

/// What the members have listed of the DHT or the vault, from which a backup starts to collect the records.
package struct RecordListings: Sendable {
    /// The backup's own node first; `nil` for one that has not answered.
    private var listings: [(node: NodeID, copies: [ListedCopy]?)]
    /// A record that is handed over while the nodes list theirs can be in no listing of one round.
    private var remainingRounds: Int = 2

    /// - Parameter silent: The nodes that have stopped answering, each of which would cost another timeout.
    package init(of nodes: [NodeID], by own: NodeID, silent: [NodeID]) {
        listings = (nodes.filter { $0 == own } + nodes.filter { $0 != own }).map {
            ($0, silent.contains($0) ? nil : [])
        }
    }

    /// Returns the nodes to ask next, or `nil` after the last round.
    package mutating func nextRound() -> [NodeID]? {
        remainingRounds -= 1
        return remainingRounds < 0 ? nil : answers.map { $0.node }
    }

    /// Adds what a node has now; `nil` if it has not answered properly.
    package mutating func add(_ copies: [ListedCopy]?, of node: NodeID) {
        guard let index = listings.firstIndex(where: { $0.node == node }), let earlier = listings[index].copies else {
            return
        }
        let known: SortedSet<Hash256> = SortedSet(earlier.map { $0.version })
        listings[index].copies = copies.map { earlier + $0.filter { !known.contains($0.version) } }
    }

    /// The listings for a ``CopyCollector``.
    package var answers: [(node: NodeID, copies: [ListedCopy])] {
        listings.compactMap { listing in listing.copies.map { (listing.node, $0) } }
    }

    package var silent: [NodeID] { listings.filter { $0.copies == nil }.map { $0.node } }
}
