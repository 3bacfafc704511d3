import MeshCore
import Simulator

/// Performs timeline actions on links.
extension BasicRun {
    mutating func cut(_ cut: Cut, writtenAs links: Scenario.Links? = nil) {
        guard cut.separatesNodes else { return }
        faults.add(.cut(simulation.network.add(cut), writtenAs: links))
    }

    /// Ends all cuts or clogs, or those written as `links`; if none is written that way, reopens just these links.
    mutating func open(_ links: Scenario.Links?, _ kind: Fault.Kind, _ scope: inout TargetScope) {
        let present = faults.entries.filter { $0.fault.kind == kind }
        let written = present.filter { links == nil || $0.fault.line?.links == links }
        for entry in written { revert(faults: entry.number..<entry.number + 1) }
        guard written.isEmpty, let links else { return }
        for (from, to) in directions(links, &scope) {
            for (number, fault) in present {
                guard let id = fault.line?.id else { continue }
                let before = simulation.network.cuts(of: id)
                simulation.open(id, from: from, to: to)
                if simulation.network.cuts(of: id) != before { changeCount += 1 }
                if simulation.network.cuts(of: id).isEmpty { revert(faults: number..<number + 1) }
            }
        }
    }

    /// Returns the links of the active cuts or clogs that were written as `links`.
    func written(_ links: Scenario.Links, _ kind: Fault.Kind) -> [Scenario.Links] {
        var found: [Scenario.Links] = []
        for entry in faults.entries where entry.fault.kind == kind && entry.fault.line?.links == links {
            guard let id = entry.fault.line?.id else { continue }
            for case .oneWay(let from, let to) in simulation.network.cuts(of: id) {
                found.append(Scenario.Links(from: Self.list(nodes(at: from)), to: Self.list(nodes(at: to))))
            }
        }
        return found
    }

    func split(_ partition: Scenario.Partition, _ scope: inout TargetScope) -> Cut {
        switch partition {
        case .groups(let targets):
            var groups = targets.map { nodeIndices(resolve($0, &scope)) }
            let rest = simulation.nodes.filter { !scope.named.contains($0) }
            if !rest.isEmpty { groups.append(nodeIndices(rest)) }
            return .groups(groups)
        case .halves:
            let half = half(of: simulation.nodes, scope.statement)
            return .groups([half, nodeIndices(simulation.nodes).subtracting(half)])
        case .ring: return .ring(simulation.nodes.map { nodeIndex($0) })
        case .bridge(let target):
            let bridge = nodeIndices(resolve(target, &scope))
            let others = simulation.nodes.filter { !bridge.contains(nodeIndex($0)) }
            var left = half(of: others, scope.statement)
            var right = nodeIndices(others).subtracting(left)
            left.formUnion(bridge)
            right.formUnion(bridge)
            return .groups([left, right])
        }
    }

    /// Chooses a random half of the nodes, rounding down.
    func half(of nodes: [NodeID], _ statement: Int) -> BitSet {
        var pool = nodes
        var half = BitSet()
        for index in 0..<(nodes.count / 2) {
            let bits = random.bits(
                .target, UInt64(bitPattern: Int64(statement)), UInt64(bitPattern: simulation.now.nanoseconds),
                1_000 + UInt64(UInt(bitPattern: index)))
            half.insert(nodeIndex(pool.remove(at: Random.index(below: pool.count, from: bits))))
        }
        return half
    }

    /// Returns the directed links of a statement as sets of node indices.
    func directions(_ links: Scenario.Links, _ scope: inout TargetScope) -> [(from: BitSet, to: BitSet)] {
        let from = nodeIndices(resolve(links.from, &scope))
        let to = nodeIndices(resolve(links.to, &scope))
        return links.isBothWays ? [(from, to), (to, from)] : [(from, to)]
    }

    /// Converts a link statement into rules for the simulated network.
    func linkRules(_ rule: Scenario.LinkRule, _ scope: TargetScope) -> [LinkRule] {
        var scope = scope
        var kinds: MessageKinds = rule.kinds.isEmpty ? .every : MessageKinds()
        for filter in rule.kinds { kinds.formUnion(Tested.Dialect.kinds(of: filter)) }
        let change = SimulatorSettings.change(rule.conditions)
        // A rule of the network section includes nodes that have not started yet.
        let everyone = nodeIndices(simulation.nodes)
        let isEveryLink = rule.links == .every
        let links = isEveryLink ? [(from: everyone, to: everyone)] : directions(rule.links, &scope)
        var rules = links.map { LinkRule(senders: $0.from, receivers: $0.to, only: kinds, change: change) }
        // A link that both directions include gets its extra latency only once.
        let shared =
            change.addedLatency == .zero || links.count < 2 ? BitSet() : links[0].from.common(with: links[0].to)
        if !shared.isEmpty {
            rules[1].senders = links[1].from.subtracting(shared)
            let back = links[1].to.subtracting(shared)
            rules.append(LinkRule(senders: shared, receivers: back, only: kinds, change: change))
        }
        return rules
    }
}

extension Fault {
    /// The network's id of a cut or clog, with its links as the timeline wrote them.
    var line: (id: FaultID, links: Scenario.Links?)? {
        switch self {
        case .cut(let id, let links), .clog(let id, let links): (id, links)
        case .conditions, .slow, .slowDisk, .stalledDisk, .drift, .skew, .disk, .crash, .pause, .code, .byzantine: nil
        case .jitter, .pausedClients: nil
        }
    }
}

extension Cut {
    /// Whether both sides have a node.
    var separatesNodes: Bool {
        switch self {
        case .groups(let groups): groups.count { !$0.isEmpty } > 1
        case .oneWay(let from, let to): !from.isEmpty && !to.isEmpty
        case .ring: true
        }
    }
}

extension BitSet {
    fileprivate func common(with other: BitSet) -> BitSet { subtracting(subtracting(other)) }
}
