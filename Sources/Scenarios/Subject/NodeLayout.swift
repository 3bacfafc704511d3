public import MeshCore
import ScenarioLanguage

/// The nodes of a scenario with their groups and regions.
public struct NodeLayout: Sendable {
    /// The nodes, sorted by id.
    public let nodes: [NodeID]
    /// The name of the group of each node.
    let groups: [Bytes?]
    /// The region of each node, as an index into `regions`.
    let regionOf: [Int]
    /// The names of the regions, by index.
    private(set) var regions: [Bytes] = []

    init(_ scenario: Scenario) {
        var groups: [Bytes?] = []
        var regionOf: [Int] = []
        for group in scenario.cluster.groups {
            let region = Self.number(of: group.region ?? Bytes(), in: &regions)
            for _ in 0..<group.count.value {
                groups.append(group.name)
                regionOf.append(region)
            }
        }
        self.groups = groups
        self.regionOf = regionOf
        self.nodes = (1...groups.count).map { NodeID(UInt64(UInt(bitPattern: $0))) }
    }

    private static func number(of region: Bytes, in regions: inout [Bytes]) -> Int {
        if let known = regions.firstIndex(of: region) { return known }
        regions.append(region)
        return regions.count - 1
    }

    /// Returns the index of a region, adding the region if no node is in it.
    mutating func number(of region: Bytes) -> Int { Self.number(of: region, in: &regions) }

    /// Returns the region of a node, or an empty name if it has none.
    func region(of node: NodeID) -> Bytes { regions[regionOf[Int(node.rawValue) - 1]] }

    /// Returns the initial voters.
    func voters(of initialMembers: Scenario.InitialMembers) -> [NodeID] {
        let learners = initialMembers.learners.map { fixed($0) } ?? []
        return (initialMembers.voters.map { fixed($0) } ?? nodes).filter { !learners.contains($0) }
    }

    /// Resolves a target before the run starts; a target that depends on the run yields all nodes.
    func fixed(_ target: Scenario.Target) -> [NodeID] {
        switch target {
        case .node(let id): return [id]
        case .nodes(let low, let high): return nodes.filter { low <= $0 && $0 <= high }
        case .group(let name): return nodes.indices.filter { groups[$0] == name }.map { nodes[$0] }
        case .region(let name): return nodes.indices.filter { regions[regionOf[$0]] == name }.map { nodes[$0] }
        case .list(let targets): return nodes.filter { id in targets.contains { fixed($0).contains(id) } }
        case .allBut(let target):
            let excluded = fixed(target)
            return nodes.filter { !excluded.contains($0) }
        case .all, .any, .leader, .previousLeader, .followers, .random, .minority, .majority, .rest, .crashed,
            .paused, .share, .healthy:
            return nodes
        }
    }
}
