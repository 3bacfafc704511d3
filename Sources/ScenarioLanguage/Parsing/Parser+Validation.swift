import MeshCore

extension Parser {
    /// Runs the semantic checks that need the whole file.
    mutating func validate() {
        checkPresence()
        // A rejected line may have contained settings that make the others valid.
        if !hasErrorsInCluster { checkSettings() }
        checkCustomProtocol()
        for reference in references {
            guard errors.count < Scenario.ParseFailure.limit else { return }
            check(reference)
        }
        checkVariations()
        guard errors.isEmpty else { return }
        for limit in scenario.exceededLimits.prefix(Scenario.ParseFailure.limit) {
            report(at: limit.location, length: limit.length, limit.message)
        }
    }

    /// Reports a missing title, cluster, node or protocol.
    private mutating func checkPresence() {
        let start = Scenario.Location(line: 1, column: 1)
        if !seenKeywords.contains(where: { $0.word == "scenario" }) {
            report(at: start, "a scenario begins with: scenario \"what it shows\"")
            if seenKeywords.isEmpty { return }
        }
        guard seenKeywords.contains(where: { $0.word == "cluster" }) else {
            return report(at: start, "a scenario needs a cluster: cluster, nodes 3, run raft")
        }
        let cluster = scenario.cluster
        guard !hasErrorsInCluster else { return }
        if cluster.groups.isEmpty {
            report(at: cluster.location, length: 7, "the cluster has no nodes: add \"nodes 3\"")
        }
        if cluster.protocols.isEmpty {
            report(at: cluster.location, length: 7, "the cluster runs nothing: add \"run raft\"")
        }
    }

    /// Whether a line at or after the `cluster` section was rejected, and so may have contained the missing statement.
    private var hasErrorsInCluster: Bool {
        for error in errors where error.location.line >= scenario.cluster.location.line { return true }
        return false
    }

    mutating func report(
        at location: Scenario.Location, length: Int = 1, _ message: String, suggestion: Bytes? = nil
    ) {
        errors.append(Scenario.ParseError(at: location, length: length, message, suggestion: suggestion))
    }

    private mutating func check(_ reference: DeferredReference) {
        let cluster = scenario.cluster
        switch reference.kind {
        case .node(let number): checkNode(number, reference)
        case .group(let name):
            guard !cluster.groups.isEmpty, !cluster.groups.contains(where: { $0.name == name }) else { return }
            let known = cluster.groups.compactMap { $0.name } + Keywords.targets
            report(
                reference, "no node or group is called \"\(name.description)\"", nearest(to: name.storage, among: known)
            )
        case .region(let name):
            guard !cluster.groups.isEmpty, !cluster.groups.contains(where: { $0.region == name }) else { return }
            let known = cluster.groups.compactMap { $0.region }
            report(reference, "no node is in a region \"\(name.description)\"", nearest(to: name.storage, among: known))
        case .needs(let names, let what): checkRunning(names, what, reference)
        case .leaders(let what):
            guard cluster.custom?.processes?.leaderProbes.isEmpty == true else { return }
            let advice = "add to \"cluster\": leader \"COMMAND\", or: leader prints \"TEXT\""
            report(reference, "\(what) needs a way to tell which process leads; \(advice)", nil)
        case .moment(let moment):
            guard let duration = scenario.duration, moment > duration.highest else { return }
            report(reference, "this is after the end of the run, which lasts \(duration.highest)", nil)
        case .partition(let parts): checkPartition(parts)
        case .clients(let clients): checkClients(clients, reference)
        case .mistake(let text): report(reference, text, nil)
        case .setting: break
        }
    }

    private mutating func checkClients(_ clients: Scenario.Clients, _ reference: DeferredReference) {
        var workloads = scenario.workloads
        if case .workload(let number) = clients {
            guard number >= 1, number <= UInt64(workloads.count) else {
                let text = "there is no workload \(number): they count from 1, and the file has \(workloads.count)"
                return report(reference, text, nil)
            }
            workloads = [workloads[Int(number) - 1]]
        }
        guard !workloads.contains(where: { $0.expectsAnswers }) else { return }
        report(reference, "only the clients of \"workload kv\" and \"workload propose\" get answers", nil)
    }

    private mutating func report(_ reference: DeferredReference, _ message: String, _ suggestion: Bytes?) {
        report(at: reference.location, length: reference.length, message, suggestion: suggestion)
    }

    private mutating func checkRunning(_ names: [Scenario.ProtocolName], _ what: String, _ reference: DeferredReference)
    {
        let running = scenario.cluster.protocols
        guard !running.isEmpty, !names.contains(where: { running[$0] }) else { return }
        if let custom = scenario.cluster.custom {
            return report(reference, "\(what) is for the built-in protocols, which cannot run with \(custom.name)", nil)
        }
        var list = ""
        let known = names.filter { $0 != .own || names.count == 1 }
        for name in known {
            list += (list.isEmpty ? "" : " or ") + self.word(of: name)
        }
        let remedy = known.count == 1 ? "which does not run: add it" : "which do not run: add one"
        report(reference, "\(what) needs \(list), \(remedy) to \"run\"", nil)
    }

    /// The name of a protocol in messages.
    private func word(of name: Scenario.ProtocolName) -> String {
        guard name == .own else { return Keywords.word(name, in: Keywords.protocols).description }
        return vocabulary.custom?.name.description ?? "a custom protocol"
    }

    /// Reports a node that does not exist for every seed.
    private mutating func checkNode(_ number: UInt64, _ reference: DeferredReference) {
        let groups = scenario.cluster.groups
        guard !groups.isEmpty else { return }
        var least: Int64 = 0
        var most: Int64 = 0
        for group in groups {
            least += group.count.value
            most += group.count.highest
        }
        if number >= 1, number <= UInt64(least) { return }
        let name = NodeID(number).description
        if number >= 1, number <= UInt64(most) {
            return report(reference, "\(name) does not exist for every seed: some seeds give only \(least) nodes", nil)
        }
        let range = least == 1 ? "the only node is n1" : "the nodes are n1 to n\(least)"
        report(reference, "there is no node \(name): \(range)", nil)
    }

    /// Reports a partition in which one group is a subset of another, and so separates nothing.
    ///
    /// Groups may overlap: the shared nodes form a bridge.
    private mutating func checkPartition(_ groups: [[NamedTarget]]) {
        for index in groups.indices {
            for other in groups.indices where other != index && isSubset(groups[index], of: groups[other]) {
                // Of two equal groups, report the second.
                guard index > other || !isSubset(groups[other], of: groups[index]), let first = groups[index].first
                else {
                    continue
                }
                let message = "another group has all these nodes: each group needs a node that the others lack"
                return report(at: first.location, length: first.length, message)
            }
        }
    }

    /// Whether every node of a group is also in another group.
    private func isSubset(_ group: [NamedTarget], of other: [NamedTarget]) -> Bool {
        group.allSatisfy { part in
            // Two random targets with the same text may select different nodes.
            let isRandom =
                switch part.target {
                case .random, .share: true
                case _: false
                }
            if !isRandom, other.contains(where: { $0.target == part.target }) { return true }
            let ranges = numbers(of: part.target)
            let others = other.flatMap { numbers(of: $0.target) }
            return !ranges.isEmpty
                && ranges.allSatisfy { range in
                    others.contains { $0.first <= range.first && range.last <= $0.last }
                }
        }
    }

    /// The ranges of node numbers in a target, if they are known statically.
    private func numbers(of target: Scenario.Target) -> [(first: UInt64, last: UInt64)] {
        switch target {
        case .node(let node): return [(node.rawValue, node.rawValue)]
        case .nodes(let first, let last): return [(first.rawValue, last.rawValue)]
        case .group(let name): return numbers { $0.name == name }
        case .region(let name): return numbers { $0.region == name }
        default: return []
        }
    }

    private func numbers(_ isSelected: (Scenario.NodeGroup) -> Bool) -> [(first: UInt64, last: UInt64)] {
        var ranges: [(first: UInt64, last: UInt64)] = []
        var next: UInt64 = 1
        for group in scenario.cluster.groups {
            let count = UInt64(group.count.value)
            if isSelected(group) { ranges.append((next, next + count - 1)) }
            next += count
        }
        return ranges
    }

    /// Reports workload parameters varied without a workload, and `nodes` varied in a cluster with several groups.
    private mutating func checkVariations() {
        let ofWorkloads: [Scenario.Parameter] = [.rate, .clients, .keys]
        for variation in scenario.variations
        where ofWorkloads.contains(variation.parameter) && scenario.workloads.isEmpty {
            report(at: variation.location, length: 4, "no workload has a \(variation.name) to vary")
        }
        for variation in scenario.variations where variation.parameter == .nodes {
            if scenario.cluster.groups.count > 1 {
                report(at: variation.location, length: 4, "\"nodes\" can be varied only in a cluster of one group")
                return
            }
            checkNamedNodes(variation)
        }
    }

    /// Reports a referenced node that does not exist in some cell of the benchmark table.
    private mutating func checkNamedNodes(_ variation: Scenario.Variation) {
        for value in variation.values {
            guard case .count(let count) = value else { continue }
            for reference in references {
                guard case .node(let number) = reference.kind, number > UInt64(count) else { continue }
                report(
                    reference,
                    "\(NodeID(number)) does not exist with \(count) nodes, which line "
                        + "\(variation.location.line) sets", nil)
                return
            }
        }
    }
}
