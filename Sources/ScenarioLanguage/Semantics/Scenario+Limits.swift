import MeshCore

/// Finds sizes that a protocol cannot run, which depend on several statements together.
extension Scenario {
    /// The maximum number of nodes if each one tracks or links to all others, so that memory grows quadratically.
    package static var fullMeshLimit: Int64 { 2_048 }

    /// The maximum total size of the values that the clients of a workload can have in flight.
    private static var inFlightLimit: Int64 { 1 << 30 }

    /// The limits that the scenario exceeds for some seed or in some cell of its table.
    ///
    /// The parser rejects a scenario that has any.
    ///
    /// - Complexity: O(cells · (nodes + statements)).
    package var exceededLimits: [Warning] {
        // The simulator spends time on these that no event accounts for, so no budget would end the run.
        if let depth = network.schedule?.depth.highest, depth > 1_000 {
            return [Warning(at: network.location, length: 7, "the depth of a schedule is at most 1000, not \(depth)")]
        }
        if let rate = disk.bitRot?.highest, rate.millihertz > 1_000_000 {
            return [Warning(at: disk.location, length: 4, "the rate of bit-rot is at most 1000/s, not \(rate)")]
        }
        var relevant = self
        relevant.variations.removeAll { $0.settingIndex == nil && $0.parameter != .nodes && $0.parameter != .clients }
        for cell in relevant.cells {
            // The configuration takes the lower bound of each range, which is the strictest limit.
            let configuration = cell.scenario.cluster.configuration
            var found = cell.scenario.cluster.exceededLimit(configuration).map { [$0] } ?? []
            found += cell.scenario.workloads.compactMap { Self.exceededLimit(of: $0, configuration) }
            for case .event(let event) in timeline {
                guard let text = Self.exceededLimit(of: event.action, configuration) else { continue }
                found.append(Warning(at: event.location, length: 2, text))
            }
            if !found.isEmpty { return found }
        }
        return []
    }

    private static func exceededLimit(of workload: Workload, _ configuration: MeshNode.Configuration) -> Warning? {
        guard let size = workload.valueSize?.highest else { return nil }
        for limit in workload.valueLimits(configuration) where size.bytes > limit.bytes {
            let text = "values of \(size) are too large: \(limit.source) allows at most \(Size(bytes: limit.bytes))"
            return Warning(at: workload.location, length: 8, text)
        }
        guard let clients = workload.clients?.highest, workload.expectsAnswers, size.bytes > inFlightLimit / clients
        else { return nil }
        let text = "\(clients) clients with values of \(size) are too many: at most 1GiB can be in flight"
        return Warning(at: workload.location, length: 8, text)
    }

    private static func exceededLimit(of action: Action, _ configuration: MeshNode.Configuration) -> String? {
        func check(_ what: String, _ bytes: Bytes, _ limit: Int?, _ source: String) -> String? {
            guard let limit, bytes.count > limit else { return nil }
            return "the \(what) has \(bytes.count) bytes: \(source) allows at most \(limit)"
        }
        let gossip = configuration.gossip
        switch action {
        case .set(let key, let value, _, _):
            return check("key", key, gossip?.keyLimit, "\"gossip key-limit\" or \"message-limit\"")
                ?? check("value", value, gossip?.valueLimit, "\"gossip value-limit\" or \"message-limit\"")
        case .delete(let key, _):
            return check("key", key, gossip?.keyLimit, "\"gossip key-limit\" or \"message-limit\"")
        case .propose(let text, _):
            return check("command", text, configuration.raft?.maxBytesPerAppend, "\"raft batch-size\"")
        case _: return nil
        }
    }
}

extension Scenario.Workload {
    /// The limits on the size of a value, each with the setting or component that imposes it.
    fileprivate func valueLimits(_ configuration: MeshNode.Configuration) -> [(bytes: Int64, source: String)] {
        var limits: [(bytes: Int64, source: String)] = []
        func add(_ bytes: Int?, _ source: String) { if let bytes { limits.append((Int64(max(bytes, 0)), source)) } }
        func performs(_ operation: Scenario.Operation, byDefault: Bool = true) -> Bool {
            mix.isEmpty ? byDefault : mix.contains { $0.operation == operation && $0.share.millionths > 0 }
        }
        switch kind {
        case .kv, .propose:
            guard let raft = configuration.raft, performs(.put) || performs(.cas) else { break }
            // A command that swaps a value also contains the expected one.
            let room = (raft.maxBytesPerAppend - requestOverhead) / (performs(.cas, byDefault: false) ? 2 : 1)
            add(
                min(room, KeyValueStore.valueByteLimit),
                room > KeyValueStore.valueByteLimit ? "the store" : "\"raft batch-size\"")
        case .gossip:
            if performs(.set) { add(configuration.gossip?.valueLimit, "\"gossip value-limit\" or \"message-limit\"") }
        case .broadcast:
            let hasTree = configuration.plumtree != nil
            if performs(.broadcast) { add(configuration.plumtree?.maxPayloadBytes, "\"plumtree payload-limit\"") }
            if performs(.send, byDefault: false) || !hasTree {
                add(configuration.broadcast?.maxPayloadBytes, "\"broadcast payload-limit\"")
            }
        case .own: break
        }
        add(Frame.byteLimit, "a message")
        return limits
    }

    /// An upper bound on the bytes of a request besides its values: id, key, lengths and the session's stamp.
    private var requestOverhead: Int { sessions == true ? 40 : 24 }
}

extension Scenario.Cluster {
    /// The limit on the number of nodes that the cluster exceeds at the upper bounds of its ranges, if any.
    fileprivate func exceededLimit(_ configuration: MeshNode.Configuration) -> Scenario.Warning? {
        let count = groups.reduce(0) { $0 + $1.count.highest }
        let text: String
        if protocols[.raft], count > Raft.Settings.memberLimit, memberCount > Raft.Settings.memberLimit {
            text =
                "a Raft group has at most \(Raft.Settings.memberLimit) members, not \(memberCount): choose them with "
                + "\"raft voters n1..n5\""
        } else if count > Scenario.fullMeshLimit, protocols[.heartbeat] {
            text = "heartbeat runs on at most \(Scenario.fullMeshLimit) nodes, not \(count): write \"run swim\""
        } else if count > Scenario.fullMeshLimit, let broadcast = configuration.broadcast,
            configuration.hyparview == nil, broadcast.fanout == 0, broadcast.degree == 0
        {
            text =
                "flooding over all links runs on at most \(Scenario.fullMeshLimit) nodes, not \(count): set "
                + "\"broadcast degree\" or \"broadcast fanout\", or write \"run plumtree\""
        } else {
            return nil
        }
        return Scenario.Warning(at: groups.last?.location ?? location, length: 5, text)
    }

    /// The number of initial voters, witnesses and learners at the upper bounds of the groups' ranges.
    private var memberCount: Int {
        let roles = [initialMembers.voters ?? .all, initialMembers.witnesses, initialMembers.learners]
        let members = Scenario.Target.list(roles.compactMap { $0 })
        var (count, first): (Int, UInt64) = (0, 1)
        for group in groups {
            let end = first + UInt64(group.count.highest)
            count += (first..<end).count { members.includes(NodeID($0), of: group) }
            first = end
        }
        return count
    }
}

extension Scenario.Target {
    /// Whether a target that is known before the run includes a node of a group.
    fileprivate func includes(_ node: NodeID, of group: Scenario.NodeGroup) -> Bool {
        switch self {
        case .node(let id): id == node
        case .nodes(let first, let last): first <= node && node <= last
        case .group(let name): group.name == name
        case .region(let name): group.region == name
        case .allBut(let excluded): !excluded.includes(node, of: group)
        case .list(let parts): parts.contains { $0.includes(node, of: group) }
        case _: true
        }
    }
}
