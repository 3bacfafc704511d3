import MeshCore
import Simulator

/// Running nodes that reach each other, directly or through other nodes of the group.
struct NodeGroup: Sendable {
    var nodes: [NodeID]
    /// Whether the group has more than half of all nodes, or no fault separates it from another node.
    var isMajority: Bool
    /// Whether all links within the group work.
    var isComplete: Bool = true
    /// The factor by which the group may converge more slowly, because its nodes also try unreachable peers.
    var slowdown: Int64 = 1
}

/// Determines which nodes can reach each other.
extension BasicRun {
    /// Returns the connected components of the running nodes, largest first.
    ///
    /// Two nodes are linked if messages pass in both directions.
    ///
    /// - Parameters:
    ///   - excluded: The indices of the nodes to leave out.
    ///   - filter: The messages that matter, such as `gossip`; `nil` for all.
    /// - Complexity: O(n²) while some link passes nothing, otherwise O(n).
    func connectedGroups(excluding excluded: [Int], for filter: Bytes? = nil) -> [NodeGroup] {
        let excluded = BitSet(excluded)
        let candidates = upNodes.filter { !excluded.contains(nodeIndex($0)) }
        guard !candidates.isEmpty else { return [] }
        let links = Reachability(self, filter)
        let isAnyPaused = simulation.nodes.contains { simulation.status(of: $0) == .paused }
        let upCount = upNodes.count
        var groups: [NodeGroup] = []
        for nodes in links.components(of: candidates.map { nodeIndex($0) }) {
            let isEveryone = nodes.count == upCount && !isAnyPaused
            var group = NodeGroup(
                nodes: nodes.map { simulation.nodeTable.node(at: $0) },
                isMajority: isEveryone || nodes.count * 2 > simulation.nodeCount)
            let degree = links.minimumDegree(of: nodes)
            group.isComplete = degree == nodes.count - 1
            if degree > 0, !group.isComplete || !group.isMajority {
                // Updates may have to cross the whole group over single links.
                let hops = min(nodes.count - degree, 3 * nodes.count / (degree + 1))
                group.slowdown = Int64(min((simulation.nodeCount + degree - 2) / degree * hops, 10_000))
            }
            groups.insert(group, at: groups.firstIndex { $0.nodes.count < nodes.count } ?? groups.count)
        }
        return groups
    }

    /// Checks an eventual property in each group.
    ///
    /// A group that satisfies the property is evidence for it at any time, whereas a violation counts only if the group
    /// had enough time. A minority that had too little time does not affect the result of a majority.
    ///
    /// - Parameters:
    ///   - needed: The time that a fully connected majority needs.
    ///   - isPartitionTolerant: Whether the property must hold in a group that is not a majority.
    func check(
        _ property: Property, in groups: [NodeGroup], needing needed: Interval, after faultFreeTime: Interval,
        isPartitionTolerant: Bool, _ checkGroup: (NodeGroup) -> CheckResult
    ) -> CheckResult {
        guard let largest = groups.first, faultFreeTime >= needed else {
            return lackOfTime(property, needed, groups.isEmpty ? .zero : faultFreeTime)
        }
        var result = CheckResult.holds
        for group in groups {
            let isDecisive = group.isMajority || !largest.isMajority
            let hadTime = faultFreeTime / group.slowdown >= needed
            guard isDecisive || isPartitionTolerant && hadTime else { continue }
            let found = checkGroup(group)
            guard case .broken = found else {
                if result == .holds { result = found }
                continue
            }
            if !group.isMajority && !isPartitionTolerant {
                result = .unknown(
                    "\(property) need not hold without a healthy, fully connected majority: end the faults earlier")
            } else if hadTime {
                return found
            } else {
                result = lackOfTime(property, needed * group.slowdown, faultFreeTime)
            }
        }
        return result
    }

    func lackOfTime(_ property: Property, _ needed: Interval, _ actual: Interval) -> CheckResult {
        let activity = scenario.cluster.custom == nil ? "writes" : "operations"
        return .unknown(
            "\(property) needs \(needed) without faults and \(activity) at the end of the run, not \(actual)")
    }

    /// Why the running nodes cannot be compared with each other; `nil` if some can.
    var untestedComparisonReason: UntestedReason? { untestedReason(comparing: connectedGroups(excluding: [])) }

    func untestedReason(comparing groups: [NodeGroup]) -> UntestedReason? {
        guard groups.allSatisfy({ $0.nodes.count < 2 }) else { return nil }
        return UntestedReason(
            "no two healthy nodes could reach each other at the end", "end the faults some time before the end")
    }
}

// MARK: - Custom checkers

extension BasicRun {
    /// Returns the groups of nodes in which the eventual properties of the subject's checker apply.
    func checkedGroups(isPartitionTolerant: Bool) -> [NodeGroup] {
        // A checker may be about wrong clocks or the subject's own faults, so it sees the nodes that have them. They
        // cannot be relied on to forward updates, though.
        let visible: [Fault.Kind] = isPartitionTolerant ? [.skew, .drift] : [.skew, .drift, .code]
        var groups = healthyGroups(ignoring: visible)
        if groups.count == 1, healthyNodes != nil, groups[0].isComplete {
            (groups[0].isMajority, groups[0].slowdown) = (true, 1)
        } else if !isPartitionTolerant, let first = groups.first,
            healthyNodes == nil || !first.isComplete && !faults.isClear
        {
            // The protocol may need a quorum with direct links.
            groups[0].isMajority = false
        }
        return groups
    }

    /// Checks an eventual property of the subject's checker, which sees the nodes outside each group as paused.
    func checkEventualInGroups(
        _ property: Property, after faultFreeTime: Interval, isPartitionTolerant: Bool
    ) -> CheckResult {
        check(
            property, in: checkedGroups(isPartitionTolerant: isPartitionTolerant),
            needing: Tested.PropertyChecker.settlingTime, after: faultFreeTime, isPartitionTolerant: isPartitionTolerant
        ) { group in
            let members = BitSet(group.nodes.map { nodeIndex($0) })
            // A property must not hold only because the check has silenced a Byzantine node.
            let outsiders = upNodes.filter { !members.contains(nodeIndex($0)) && !isToleratedByzantineNode($0) }
            var view = simulation
            var observer = NoObserver<Tested.Machine>()
            for node in outsiders { view.pause(node, observing: &observer) }
            guard let violation = observers.propertyChecker.violation(of: property, atEndOf: view) else {
                return .holds
            }
            // Not every checker looks at the status of nodes.
            if !isPartitionTolerant, let outsider = outsiders.first(where: { violation.mentions($0) }) {
                return .unknown("\(violation.text), but \(outsider) is faulty or cut off: end the faults earlier")
            }
            return .broken(violation)
        }
    }

    /// Why the run gave the eventual properties of the subject's checker no nodes to check; `nil` if it did.
    var untestedEventualReason: UntestedReason? {
        guard !upNodes.isEmpty else { return UntestedReason("no node was up at the end", "restart one before") }
        return simulation.nodeCount > 1 ? untestedComparisonReason ?? lackOfComparedHonestNodes : nil
    }
}

extension Violation {
    /// Returns whether the text names a node.
    fileprivate func mentions(_ node: NodeID) -> Bool {
        let name = Array(node.description.utf8)
        let words = Array(text.utf8).split { byte in !(48...57).contains(byte) && !(97...122).contains(byte) }
        return words.contains { $0.elementsEqual(name) }
    }
}

// MARK: - Links

/// Tells which links of a network pass messages; nodes are identified by their indices.
struct Reachability {
    private let network: Network
    /// Whether any link is cut or clogged.
    private let hasCuts: Bool
    /// Whether any link may lose all messages.
    private let hasTotalLoss: Bool
    /// The kinds of messages that matter; `nil` stands for all.
    private let kinds: [MessageKind?]

    init<Tested: Subject>(_ run: BasicRun<Tested>, _ filter: Bytes?) {
        network = run.simulation.network
        hasCuts = run.faults.entries.contains { $0.fault.line != nil }
        var conditions = [run.scenario.network.conditions] + run.scenario.network.rules.map { $0.conditions }
        for case (_, .conditions(_, let rule)) in run.faults.entries { conditions.append(rule.conditions) }
        hasTotalLoss = conditions.contains { $0.losesEverything }
        guard hasTotalLoss, let filter else {
            kinds = [nil]
            return
        }
        let matching = Tested.Dialect.kinds(of: filter)
        var kinds: [MessageKind?] = []
        for index in 0...UInt8.max where matching.contains(MessageKind(index)) { kinds.append(MessageKind(index)) }
        self.kinds = kinds
    }

    /// Whether every link passes messages.
    var isIntact: Bool { !hasCuts && !hasTotalLoss }

    func passes(from: Int, to: Int) -> Bool {
        if network.isCut(from: from, to: to) || network.isClogged(from: from, to: to) { return false }
        return !hasTotalLoss
            || kinds.contains { kind in
                let conditions = network.conditions(from: from, to: to, kind: kind)
                return conditions.loss < .percent(100) && conditions.corruption < .percent(100)
            }
    }

    func areLinked(_ node: Int, _ other: Int) -> Bool { passes(from: node, to: other) && passes(from: other, to: node) }

    /// Returns the connected components, each in ascending order.
    func components(of nodes: [Int]) -> [[Int]] {
        guard !isIntact else { return [nodes] }
        var components: [[Int]] = []
        var remaining = nodes
        while !remaining.isEmpty {
            var component = [remaining.removeFirst()]
            var next = 0
            while next < component.count {
                let node = component[next]
                next += 1
                component += remaining.filter { areLinked(node, $0) }
                remaining.removeAll { areLinked(node, $0) }
            }
            components.append(BitSet(component).members)
        }
        return components
    }

    /// Returns the smallest number of links that one of these nodes has to the others.
    func minimumDegree(of nodes: [Int]) -> Int {
        guard !isIntact else { return nodes.count - 1 }
        return nodes.map { node in nodes.count { $0 != node && areLinked(node, $0) } }.min() ?? 0
    }
}

extension Scenario.LinkConditions {
    /// Whether no message arrives intact.
    var losesEverything: Bool { [loss, corrupt].contains { ($0?.value ?? .zero) >= .percent(100) } }
}
