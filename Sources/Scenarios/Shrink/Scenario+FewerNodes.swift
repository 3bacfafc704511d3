import MeshCore

extension Scenario {
    /// Returns the scenario without one node, renumbering the nodes with higher ids.
    ///
    /// - Returns: `nil` if there is no such node, or an expectation only concerns this node. Lines about this node
    ///   alone are removed.
    func without(_ removed: NodeID) -> Scenario? {
        var fewer = self
        guard fewer.cluster.removeNode(removed) else { return nil }
        func renamed(_ target: Target) -> Target? { target.without(removed) }
        fewer.timeline = timeline.compactMap { statement in
            switch statement {
            case .chaos(var chaos):
                if let target = chaos.target {
                    guard let left = renamed(target) else { return nil }
                    chaos.target = left
                }
                return .chaos(chaos)
            case .event(var event):
                guard let action = event.action.mapped(renamed) else { return nil }
                event.action = action
                if case .when(var reaction) = event.trigger {
                    guard let left = reaction.event.mapped(renamed) else { return nil }
                    reaction.event = left
                    event.trigger = .when(reaction)
                }
                return .event(event)
            }
        }
        fewer.network.rules = network.rules.compactMap { rule in
            var rule = rule
            guard let links = rule.links.mapped(renamed) else { return nil }
            rule.links = links
            return rule
        }
        for index in fewer.workloads.indices {
            if let target = fewer.workloads[index].target { fewer.workloads[index].target = renamed(target) }
        }
        if let voters = cluster.initialMembers.voters { fewer.cluster.initialMembers.voters = renamed(voters) }
        if let witnesses = cluster.initialMembers.witnesses {
            fewer.cluster.initialMembers.witnesses = renamed(witnesses)
        }
        if let learners = cluster.initialMembers.learners { fewer.cluster.initialMembers.learners = renamed(learners) }
        fewer.cluster.initialMembers.priorities = cluster.initialMembers.priorities.compactMap { priority in
            renamed(priority.target).map { PrioritySetting($0, priority.value) }
        }
        for index in fewer.expectations.indices {
            guard let claim = fewer.expectations[index].claim.mapped(renamed) else { return nil }
            fewer.expectations[index].claim = claim
        }
        return fewer
    }
}

extension Scenario.Cluster {
    fileprivate mutating func removeNode(_ removed: NodeID) -> Bool {
        var first: Int64 = 1
        for index in groups.indices {
            let count = groups[index].count.value
            if Int64(bitPattern: removed.rawValue) < first + count {
                if count == 1 { groups.remove(at: index) } else { groups[index].count = .fixed(count - 1) }
                return true
            }
            first += count
        }
        return false
    }
}

extension Scenario.Target {
    /// Returns the target without one node and with higher ids renumbered, or `nil` if it becomes empty.
    fileprivate func without(_ removed: NodeID) -> Scenario.Target? {
        func lowered(_ node: NodeID) -> NodeID { node > removed ? NodeID(node.rawValue - 1) : node }
        switch self {
        case .node(let node): return node == removed ? nil : .node(lowered(node))
        case .nodes(let low, let high):
            guard low != high || low != removed else { return nil }
            let first = low > removed ? lowered(low) : low
            let last = high >= removed ? NodeID(high.rawValue - 1) : high
            return first == last ? .node(first) : .nodes(from: first, to: last)
        case .list(let parts):
            let left = parts.compactMap { $0.without(removed) }
            return left.isEmpty ? nil : (left.count == 1 ? left[0] : .list(left))
        case .allBut(let excluded): return excluded.without(removed).map { .allBut($0) } ?? .all
        case .random(let count, of: let set): return set.without(removed).map { .random(count, of: $0) }
        case .share(let share, of: let set): return set.without(removed).map { .share(share, of: $0) }
        case .group, .region, .leader, .previousLeader, .followers, .minority, .majority, .all, .rest, .crashed,
            .paused, .any, .healthy:
            return self
        }
    }
}
