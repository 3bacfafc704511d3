package import MeshCore
package import MeshCryptography

/// Spreads the replicas of the DHT, the vault and channels over the regions of the members.
///
/// Their quorums tolerate one new replica at a time. So the members take up their regions one by one, and between two
/// such moves every member confirms that its data is on all its replicas.
package enum Regions {
    /// The regions that are in force; a member without one counts as a region of its own.
    package struct Layout: Equatable, Sendable, FieldListable {
        private var regions: SortedMap<NodeID, Bytes> = SortedMap()

        package init() {}

        package var isEmpty: Bool { regions.isEmpty }

        /// Empty for none.
        package subscript(node: NodeID) -> Bytes {
            get { regions[node] ?? Bytes() }
            set { regions[node] = newValue.isEmpty ? nil : newValue }
        }

        /// Returns the members in the order in which they become replicas of an id, the closest first in each region.
        ///
        /// - Complexity: O(members × log members).
        package func order(_ members: [KeyedNode], for id: Hash256) -> [KeyedNode] {
            spread(members.sorted { id.isCloser($0.id, than: $1.id) }) { $0.node }
        }

        /// Returns the first member of each region, then the second of each, and so on.
        ///
        /// Any prefix is therefore spread evenly, and a change of one member replaces at most one node in it.
        package func spread<Member>(_ members: [Member], node: (Member) -> NodeID) -> [Member] {
            var (counts, rounds): (SortedMap<Bytes, Int>, [[Member]]) = (SortedMap(), [])
            for member in members {
                var round: Int = regions[node(member)].flatMap { counts[$0] } ?? 0
                if let region = regions[node(member)] { counts[region] = round + 1 }
                #if MUTANTS
                if Mutant.regionsIgnored.isEnabled { round = 0 }
                #endif
                round = min(round, rounds.count)
                if round == rounds.count { rounds.append([]) }
                rounds[round].append(member)
            }
            return rounds.flatMap { $0 }
        }

        /// Returns an upper bound of the replicas that an id has among some nodes.
        package func mostReplicas(in nodes: [NodeID], among members: [KeyedNode], count: Int) -> Int {
            func replicas(among part: [NodeID], rounds: Int) -> Int {
                var counts: SortedMap<Bytes, Int> = SortedMap()
                for node in part { counts[self[node], default: 0] += 1 }
                return counts.reduce(0) { $0 + ($1.key.isEmpty ? $1.value : min($1.value, rounds)) }
            }
            let all: [NodeID] = members.map { $0.node }
            let rounds: Int = (1...count).first { replicas(among: all, rounds: $0) >= count } ?? count
            return min(count, replicas(among: all.filter { nodes.contains($0) }, rounds: rounds))
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(regions.keys, regions.values) }
    }
}
