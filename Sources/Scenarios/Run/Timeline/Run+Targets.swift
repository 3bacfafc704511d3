import MeshCore
import Simulator

/// The nodes named by the earlier targets of a statement, for `rest` and `majority`.
struct TargetScope: Sendable {
    var statement: Int
    var named: [NodeID] = []
    var minority: [NodeID]?
    /// Distinguishes several random targets of one statement.
    var sampleCount: UInt64 = 0
    /// Whether `all`, `any` and `rest` include nodes that have not started yet, because the network exists before them.
    var includesUnstarted = false
    /// Whether random targets choose among running nodes, as long as there are any.
    var prefersRunning = false
}

extension BasicRun {
    func scope(of action: Scenario.Action, _ statement: Int) -> TargetScope {
        var scope = TargetScope(statement: statement)
        scope.prefersRunning = scenario.format >= 2 && action.stopsNodes
        return scope
    }

    /// Returns the nodes that a target currently denotes, sorted by id.
    func resolve(_ target: Scenario.Target, _ scope: inout TargetScope) -> [NodeID] {
        let nodes = resolveWithoutNaming(target, &scope)
        for node in nodes where !scope.named.contains(node) { scope.named.append(node) }
        return nodes
    }

    private func resolveWithoutNaming(_ target: Scenario.Target, _ scope: inout TargetScope) -> [NodeID] {
        let includesUnstarted: Bool = scope.includesUnstarted
        var all: [NodeID] { simulation.nodes.filter { includesUnstarted || simulation.status(of: $0) != .absent } }
        switch target {
        case .node(let id): return [id]
        case .nodes(let low, let high): return simulation.nodes.filter { low <= $0 && $0 <= high }
        case .group(let name): return simulation.nodes.filter { layout.groups[nodeIndex($0)] == name }
        case .region(let name):
            return simulation.nodes.filter { layout.regions[layout.regionOf[nodeIndex($0)]] == name }
        case .leader: return currentLeader().map { [$0] } ?? []
        case .previousLeader: return recorder.previousLeader.map { [$0] } ?? []
        case .followers:
            let leader = currentLeader()
            return all.filter { simulation.status(of: $0) == .running && $0 != leader }
        case .random(let count, let set):
            return choose(Int(clamping: count.value), of: resolveWithoutNaming(set, &scope), &scope)
        case .share(let share, let set):
            let candidates = resolveWithoutNaming(set, &scope)
            return choose(Self.size(of: share.value, among: candidates.count), of: candidates, &scope)
        case .healthy: return unaffectedNodes
        case .minority: return minority(all, &scope)
        case .majority:
            let minority = minority(all, &scope)
            return all.filter { !minority.contains($0) }
        case .all, .any: return all
        case .rest: return all.filter { !scope.named.contains($0) }
        case .crashed: return all.filter { simulation.status(of: $0) == .crashed }
        case .paused: return all.filter { simulation.status(of: $0) == .paused }
        case .allBut(let excluded):
            let out = resolveWithoutNaming(excluded, &scope)
            return all.filter { !out.contains($0) }
        case .list(let targets):
            var members: [NodeID] = []
            for target in targets {
                // A random member of a list is chosen among the nodes that are not in the list yet.
                let found = resolve(target, &scope)
                for node in found where !members.contains(node) { members.append(node) }
            }
            return members.sorted()
        }
    }

    private static func size(of share: Ratio, among count: Int) -> Int {
        max(Int((Int64(count) * share.millionths + 500_000) / 1_000_000), share.millionths > 0 ? 1 : 0)
    }

    /// Returns the nodes of a target or, if it is random, all that it may choose.
    func candidates(of target: Scenario.Target) -> [NodeID] {
        var scope = TargetScope(statement: -2)
        guard target.isRandom else { return resolveWithoutNaming(target, &scope) }
        switch target {
        case .random(_, let set), .share(_, let set): return candidates(of: set)
        case .list(let parts):
            let members = nodeIndices(parts.flatMap { candidates(of: $0) })
            return simulation.nodes.filter { members.contains(nodeIndex($0)) }
        case _: return candidates(of: .all)
        }
    }

    /// Returns whether the nodes of a condition's target pass a test; of a random target, at least so many nodes.
    ///
    /// - Parameter named: The nodes that the enclosing list names, which do not count a second time.
    func holds(for target: Scenario.Target, besides named: [NodeID] = [], _ test: (NodeID) -> Bool) -> Bool {
        guard target.isRandom, target.isCountable else { return nodes(target).allSatisfy(test) }
        let pool = candidates(of: target)
        let needed: Int
        switch target {
        case .list(let parts):
            let named = named + parts.filter { !$0.isRandom }.flatMap { candidates(of: $0) }
            return parts.allSatisfy { holds(for: $0, besides: named, test) }
        case .random(let count, _): needed = Int(clamping: count.value)
        case .share(let share, _): needed = Self.size(of: share.value, among: pool.count)
        case _: needed = pool.count / 2 + 1
        }
        return pool.count { !named.contains($0) && test($0) } >= needed
    }

    /// Like ``holds(for:besides:_:)``, for the state of running nodes: there must be one, and only they are counted.
    func holds(forRunning target: Scenario.Target, _ test: (NodeID) -> Bool) -> Bool {
        if target.isRandom { return holds(for: target) { simulation.status(of: $0) == .running && test($0) } }
        let running = runningNodes(of: target)
        return !running.isEmpty && running.allSatisfy(test)
    }

    func nodeIndex(_ node: NodeID) -> Int { simulation.nodeTable.index(of: node) }

    /// Returns the running leader with the highest term.
    func currentLeader() -> NodeID? {
        var best: (node: NodeID, term: UInt64)?
        for node in simulation.nodes where simulation.status(of: node) == .running {
            guard let term = Tested.leads(simulation[node]) else { continue }
            if best.map({ term > $0.term }) ?? true { best = (node, term) }
        }
        return best?.node
    }

    /// The running nodes that no active fault singles out; a fault on all links singles out none.
    private var unaffectedNodes: [NodeID] {
        var affected = BitSet()
        for entry in faults.entries where entry.fault.isDisturbing {
            if let nodes = blamed(for: entry.fault) { affected.formUnion(nodes) }
        }
        return upNodes.filter { !affected.contains(nodeIndex($0)) }
    }

    /// Chooses the nodes of a random target.
    private func choose(_ count: Int, of candidates: [NodeID], _ scope: inout TargetScope) -> [NodeID] {
        let running = scope.prefersRunning ? candidates.filter { simulation.status(of: $0) == .running } : []
        return sample(count, of: running.isEmpty ? candidates : running, &scope)
    }

    /// Samples nodes from a set, preferring those that the statement has not named yet.
    private func sample(_ count: Int, of candidates: [NodeID], _ scope: inout TargetScope) -> [NodeID] {
        let fresh = candidates.filter { !scope.named.contains($0) }
        var pool = fresh.count >= count ? fresh : candidates
        var sampled: [NodeID] = []
        while sampled.count < count, !pool.isEmpty {
            scope.sampleCount += 1
            let bits = random.bits(
                .target, UInt64(bitPattern: Int64(scope.statement)), UInt64(bitPattern: simulation.now.nanoseconds),
                scope.sampleCount)
            sampled.append(pool.remove(at: Random.index(below: pool.count, from: bits)))
        }
        return sampled.sorted()
    }

    private func minority(_ all: [NodeID], _ scope: inout TargetScope) -> [NodeID] {
        if let known = scope.minority { return known }
        let sampled = sample((all.count - 1) / 2, of: all, &scope)
        scope.minority = sampled
        return sampled
    }

    /// Whether a node was part of a target at the time of an event; random targets include all nodes.
    func isMember(_ node: NodeID, of target: Scenario.Target, when scenarioEvent: ScenarioEvent) -> Bool {
        let isNodeLoss = scenarioEvent.kind.isNodeLoss
        let status = simulation.status(of: node)
        switch target {
        case .leader: return wasLeading(node, scenarioEvent)
        case .previousLeader: return rolesBeforeEvent.previousLeader == node
        case .followers:
            if let hasLed = rolesBeforeEvent.ledUntilLost[node] { return !hasLed }
            let isUp = isNodeLoss ? !rolesBeforeEvent.isPaused(node) : status == .running
            return isUp && !wasLeading(node, scenarioEvent)
        case .random(_, let set), .share(_, let set): return isMember(node, of: set, when: scenarioEvent)
        case .healthy: return isNodeLoss ? !hasOtherFault(node) : isMember(node, of: target)
        case .minority, .majority, .all, .any, .rest: return true
        case .crashed:
            if case .node(_, .restarted) = scenarioEvent.kind { return true }
            return !isNodeLoss && status == .crashed
        case .paused: return rolesBeforeEvent.isPaused(node)
        case .allBut(let excluded): return !isMember(node, of: excluded, when: scenarioEvent)
        case .list(let parts): return parts.contains { isMember(node, of: $0, when: scenarioEvent) }
        case .node, .nodes, .group, .region: return isMember(node, of: target)
        }
    }

    /// Whether a fault other than a crash or a pause singles out a node.
    private func hasOtherFault(_ node: NodeID) -> Bool {
        faults.entries.contains { entry in
            switch entry.fault {
            case .crash, .pause: false
            case _: entry.fault.isDisturbing && blamed(for: entry.fault)?.contains(nodeIndex(node)) == true
            }
        }
    }

    private func wasLeading(_ node: NodeID, _ scenarioEvent: ScenarioEvent) -> Bool {
        if let hasLed = rolesBeforeEvent.ledUntilLost[node] { return hasLed }
        if case .elected = scenarioEvent.kind { return false }
        guard scenarioEvent.kind.isNodeLoss else { return currentLeader() == node }
        if let leader = rolesBeforeEvent.leader { return leader == node }
        // A deposed leader that has not noticed still counts while there is no other.
        guard simulation.status(of: node) != .running, currentLeader() == nil else { return false }
        return Tested.leads(simulation[node]) != nil
    }

    /// Whether a condition's target includes a node.
    func isMember(_ node: NodeID, of target: Scenario.Target) -> Bool {
        var scope = TargetScope(statement: -2)
        return resolveWithoutNaming(target, &scope).contains(node)
    }

    /// Returns the indices of these nodes.
    func nodeIndices(_ nodes: [NodeID]) -> BitSet { BitSet(nodes.map { nodeIndex($0) }) }
}
