package import MeshChannels
package import MeshCore
package import Scenarios
package import Simulator

/// Checks the safety and convergence properties of a channel against a reference model.
///
/// Texts, lists and counters that were reset are only compared between nodes, not with the model. Presence is not
/// checked. Durability is not checked after a disk has been wiped.
package struct ChannelChecker: StepChecker, HostChecker, ReleaseChecker, InjectionChecker, TwinChecker {
    package typealias Machine = SimulatedChannelNode

    package static var equality: Property {
        Property("journal-equality", "nodes that applied the same batches have the same contents")
    }
    package static var causality: Property {
        Property("journal-causality", "a batch is applied once, after everything that its author had seen")
    }
    package static var holding: Property {
        Property("journal-holding", "an append that is reported is durable at as many members as the report says")
    }
    package static var noLoss: Property {
        Property("journal-no-loss", "the CRDTs contain every applied edit that no later one has replaced")
    }
    package static var noResurrection: Property {
        Property("journal-no-resurrection", "a value that was removed or replaced does not come back")
    }
    package static var stability: Property {
        Property("journal-stability", "a batch is compacted only when all responsive members have stored it")
    }
    package static var authenticity: Property {
        Property("journal-authenticity", "a batch is stored only with the signature of its author")
    }
    /// Holds in a closed channel, on every node that may read it.
    package static var authorization: Property {
        Property("journal-authorization", "only the creator changes roles, and a batch counts only if a writer had it")
    }
    /// Holds in a closed channel.
    package static var confidentiality: Property {
        Property("journal-confidentiality", "a node that is no reader is sent nothing but its own removal")
    }
    package static var history: Property {
        Property("journal-history", "a node lists the edits that it has applied, and replays them to an earlier time")
    }
    package static var convergence: Property {
        Property("journal-convergence", "after a fault-free period all honest nodes have every reported append")
    }

    /// Bounds the traffic; it holds under message loss, but not while members are cut off or Byzantine.
    package static var traffic: Property {
        Property("journal-traffic", "a batch costs at most 20 messages per member, however large the group is")
    }
    package static var erasure: Property {
        Property("journal-erasure", "deleted values leave every disk within twice the compaction delay")
    }

    /// Each property concerns a feature that a scenario need not use.
    package static var conditionalProperties: [Property] {
        [equality, holding, stability, authorization, confidentiality, history]
    }
    package static var properties: [Property] {
        [equality, causality, holding, noLoss, noResurrection, stability, authenticity, authorization, confidentiality]
            + [history]
    }
    package static var eventualProperties: [Property] { [convergence, traffic, erasure] }
    package static var convergenceProperties: [Property] { [convergence] }
    package static var toleratedFaults: [StaticString] { SimulatedChannelNode.faults + ["twins", "mutates"] }
    package static var isPartitionTolerant: Bool { true }

    package private(set) var violations: [Violation] = []
    private var model = ChannelModel()
    private var nodeStates = SortedMap<NodeID, ChannelModel.NodeState>()
    /// The digest of the contents for each set of applied batches, keyed by the hash of the set.
    private var contentDigests = SortedMap<UInt64, (digest: UInt64, evidence: Evidence)>()
    /// The reported appends, each with the minimum number of members that had stored it.
    private var reported: [(hash: Channel.BatchHash, replicaCount: Int, evidence: Evidence)] = []
    /// The number of reported appends of each batch of the model.
    private var reportCounts: SortedMap<Int, Int> = SortedMap()
    private var trafficChecker: ChannelTrafficChecker = ChannelTrafficChecker()
    private var erasureChecker: ChannelErasureChecker = ChannelErasureChecker()
    private var accessChecker: ChannelAccessChecker = ChannelAccessChecker()
    /// The number of wiped disks and of nodes in ``faulty``, each of which may have acknowledged what it lacks.
    private var wipes = 0
    /// The nodes that have sent a mutated message, or whose twin has sent a message.
    private var faulty: [NodeID] = []
    /// Whether a batch may name other replaced values than its author had seen, which the model does not predict.
    private var hasMutations: Bool = false
    /// Whether a twin has written.
    ///
    /// A checkpoint recognises batches by number and time, which twins can have in common, so the model cannot tell
    /// which of their batches it has.
    private var hasTwinBatches: Bool = false
    /// Whether a node has applied a batch of another node.
    private var hasReplicated: Bool = false
    /// How often a node has restarted, or has installed a snapshot or a checkpoint.
    private var restoreCount: Int = 0
    private var hasCompacted: Bool = false
    private var hasCompared: Bool = false
    private var hasReadHistory: Bool = false

    package init() {}

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<SimulatedChannelNode>>, at node: NodeID,
        in simulation: borrowing Simulation<SimulatedChannelNode>
    ) {
        let context = EventContext(event: simulation.eventCount, time: simulation.now, node: node)
        checkReplica(effects, context, simulation)
        guard accessChecker.isClosed else { return }
        accessChecker.didStep(effects, applied: nodeStates[node]?.applied ?? BitSet(), model, context, simulation)
        for violation in accessChecker.violations
        where !violations.contains(where: { $0.property == violation.property }) {
            violations.append(violation)
        }
    }

    private mutating func checkReplica(
        _ effects: borrowing Outbox<Effect<SimulatedChannelNode>>, _ context: EventContext,
        _ simulation: borrowing Simulation<SimulatedChannelNode>
    ) {
        let node = context.node
        var changed: [Bytes] = []
        var compacted: [Channel.BatchHash] = []
        var hasInstalledSnapshot = false
        effects.forEach { effect in
            if case .output(.applied(let batch)) = effect {
                checkApplied(batch, context)
                for operation in batch.operations { changed.insertInOrder(operation.stream) }
            }
            if case .persist(.keep(let item), _) = effect, case .batch(let batch) = item.kind {
                checkStored(batch, signature: simulation[node].signature(of: batch.hash, by: batch.author), context)
            }
            if case .persist(.floor(let update), _) = effect { compacted += update.droppedHashes }
            if case .output(.recalled) = effect { hasInstalledSnapshot = true }
        }
        erasureChecker.didStep(batchCount: model.batches.count, simulation[node].node.settings, at: simulation.now)
        if hasInstalledSnapshot { return checkRestoredState(simulation[node].node, context) }
        if !compacted.isEmpty { checkStability(of: compacted, context, simulation) }
        guard !changed.isEmpty else { return }
        checkContents(changed, of: simulation[node].node, context)
        checkEquality(simulation[node].node, context)
        checkHistory(simulation[node].node, context)
    }

    package mutating func willRelease(
        _ effect: borrowing Effect<SimulatedChannelNode>, at node: NodeID,
        in simulation: borrowing Simulation<SimulatedChannelNode>
    ) {
        if case .send(let message, to: _) = copy effect { return trafficChecker.count(message) }
        guard case .output(.held(let id, let hash, let count)) = copy effect, let index = model.indices[hash]
        else { return }
        let batch = model.batches[index]
        let evidence = EventContext(event: simulation.eventCount, time: simulation.now, node: node)
            .evidence("#\(id) is reported")
        reported.append((hash, count + 1, evidence))
        reportCounts[index, default: 0] += 1
        if reportCounts[index, default: 0] > batch.operations.count {
            report(Self.noLoss, "\(batch) has fewer edits than appends were reported for it", [evidence])
        }
        guard wipes == 0, !accessChecker.mayBeWithdrawn(batch.author) else { return }
        var replicaCount = 0
        for id in simulation.nodes where simulation.stable(of: id).holds(batch) { replicaCount += 1 }
        if replicaCount < count + 1 {
            report(Self.holding, "\(batch) is durable at \(replicaCount) nodes instead of \(count + 1)", [evidence])
        }
    }

    package mutating func willInject(
        _ message: Channel.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<SimulatedChannelNode>
    ) {
        if behavior == .mutates { hasMutations = true }
        guard !faulty.contains(from) else { return }
        faulty.append(from)
        wipes += 1
    }

    /// Records a twin's batches as it writes them; other nodes may get them out of order, or only in a snapshot.
    package mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<SimulatedChannelNode>>, at node: NodeID,
        in simulation: borrowing Simulation<SimulatedChannelNode>
    ) {
        effects.forEach { effect in
            // The twin may also be the only node to get one side of another author's equivocation.
            if case .persist(.keep(let item), _) = effect, case .batch(let batch) = item.kind { model.record(batch) }
            guard case .output(.applied(let batch)) = effect else { return }
            model.record(batch)
            if batch.author == node { hasTwinBatches = true }
        }
    }

    package mutating func didChange(
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<SimulatedChannelNode>
    ) {
        switch change {
        case .started:
            trafficChecker.countStart()
            // A node restores its durable state before its first step.
            checkRestoredState(
                simulation[node].node, EventContext(event: simulation.eventCount, time: simulation.now, node: node))
            accessChecker.didStart(node, applied: nodeStates[node]?.applied ?? BitSet(), simulation)
        case .crashed(.wiped): wipes += 1
        case .crashed, .paused, .resumed, .storageFailed, .refused, .salvaged: break
        }
    }

    private mutating func checkRestoredState(_ machine: Channel.Node, _ context: EventContext) {
        restoreCount += 1
        let nodeState = model.nodeState(of: machine)
        nodeStates[context.node] = nodeState
        hasReplicated = hasReplicated || nodeState.applied.members.contains { model.batches[$0].author != context.node }
        let invented = machine.batchCount - model.batches.indices.count { nodeState.applied.contains($0) }
        if invented > 0 {
            let text = "\(context.node) has \(invented) batches that nobody has made"
            report(Self.authenticity, text, [context.evidence("has applied \(machine.batchCount) batches")])
        }
        checkContents(nodeState.streams.keys, of: machine, context)
    }

    private mutating func checkStored(_ batch: Channel.Batch, signature: Bytes, _ context: EventContext) {
        let isMutated = hasMutations && !model.indices.contains(batch.hash)
        let index = model.record(batch)
        if faulty.contains(batch.author) { erasureChecker.didStore(index, isMutated: isMutated, at: context.node) }
        guard batch.signature != signature else { return }
        report(Self.authenticity, "\(batch.author) never signed \(batch)", [context.evidence("stores \(batch)")])
    }

    private mutating func checkApplied(_ batch: Channel.Batch, _ context: EventContext) {
        let index = model.record(batch)
        if batch.author != context.node { hasReplicated = true }
        let present = nodeStates[context.node]?.applied ?? BitSet()
        var fault = present.contains(index) ? "twice" : nil
        for dependency in batch.dependencies + [batch.previous]
        where dependency != .none && !present.contains(model.indices[dependency] ?? -1) {
            fault = "without \(dependency), which its author had seen"
        }
        if let fault {
            report(Self.causality, "\(batch) is applied \(fault)", [context.evidence("applied \(batch)")])
        }
        if batch.author == context.node, batch.operations.contains(where: ChannelModel.overwritesPiece) {
            report(Self.noLoss, "\(batch) overwrites a piece of a long value", [context.evidence("applied \(batch)")])
        }
        model.apply(index, in: &nodeStates[context.node, default: ChannelModel.NodeState()])
    }

    private mutating func checkContents(_ streams: [Bytes], of machine: Channel.Node, _ context: EventContext) {
        guard !hasMutations, !hasTwinBatches || machine.checkpoint == nil else { return }
        for stream in streams {
            let expected = nodeStates[context.node]?.streams[stream]
            guard let (text, isResurrected) = expected?.difference(from: machine.content(of: stream) ?? .empty) else {
                continue
            }
            report(
                isResurrected ? Self.noResurrection : Self.noLoss, "\"\(stream)\" on \(context.node) \(text)",
                [context.evidence("has applied \(machine.batchCount) batches")])
        }
    }

    /// Checks that compacted batches are durable on all members, until members could have timed out.
    private mutating func checkStability(
        of hashes: [Channel.BatchHash], _ context: EventContext,
        _ simulation: borrowing Simulation<SimulatedChannelNode>
    ) {
        guard context.time - .zero <= simulation[context.node].node.settings.memberTimeout / 2 else { return }
        hasCompacted = true
        let members = simulation[context.node].node.members
        var disks: [Channel.Stable] = []
        for id in members where id != context.node { disks.append(simulation.stable(of: id)) }
        for hash in hashes {
            guard let index = model.indices[hash] else { continue }
            let batch = model.batches[index]
            let lacking = disks.count { !$0.holds(batch) }
            guard lacking > wipes else { continue }
            let text = "\(batch) is forgotten, and missing on \(lacking) of the other disks"
            return report(Self.stability, text, [context.evidence("forgets \(hashes.count) batches")])
        }
    }

    /// Compares the contents with those of nodes that applied the same batches, sampling one state in eight.
    private mutating func checkEquality(_ node: Channel.Node, _ context: EventContext) {
        guard node.stateHash & 7 == 0 else { return }
        var digest = Digest()
        digest.mix(Bytes(node.canonicalEncoding))
        let evidence = context.evidence("has applied \(node.batchCount) batches")
        guard let other = contentDigests[node.stateHash] else {
            contentDigests[node.stateHash] = (digest.value, evidence)
            return
        }
        if other.evidence.node != context.node { hasCompared = true }
        guard other.digest != digest.value else { return }
        let text = "\(other.evidence.node) and \(context.node) differ after the same \(node.batchCount) batches"
        report(Self.equality, text, [other.evidence, evidence])
    }

    /// Samples the first states and then one in 32, because each check reads all batches.
    private mutating func checkHistory(_ node: Channel.Node, _ context: EventContext) {
        guard node.batchCount < 4 || node.stateHash & 31 == 0, !hasMutations, !node.hasLegacySnapshot,
            node.checkpoint == nil, !node.hasUnsignedItems, let applied = nodeStates[context.node]?.applied
        else { return }
        hasReadHistory = true
        guard let fault = model.historyFault(of: node, applied: applied) else { return }
        let evidence: Evidence = context.evidence("has applied \(node.batchCount) batches")
        report(Self.history, "the history of \(context.node) \(fault)", [evidence])
    }

    /// Returns the running, honest nodes that may read the channel.
    private func convergingNodes(in simulation: borrowing Simulation<SimulatedChannelNode>) -> [NodeID] {
        var running: [NodeID] = []
        for id in simulation.nodes where simulation.status(of: id) == .running {
            var isHonest = true
            for fault in Self.toleratedFaults where simulation.hasFault(fault, at: id) { isHonest = false }
            if isHonest { running.append(id) }
        }
        return accessChecker.readers(among: running, simulation)
    }

    /// Digests the batches and the members of each node, and what decides which appends it must have.
    ///
    /// - Complexity: O(nodes) in an open channel.
    package func convergenceKey(of simulation: borrowing Simulation<SimulatedChannelNode>) -> UInt64? {
        let nodes = convergingNodes(in: simulation)
        var digest = Digest()
        digest.fields(reported.count, wipes, restoreCount)
        for id in nodes {
            let node = simulation[id].node
            // The encodings begin with these numbers, so all such states have not converged.
            guard node.batchCount == simulation[nodes[0]].node.batchCount else { return 0 }
            digest.fields(id, node.stateHash, node.roster?.hash)
        }
        for id in simulation.nodes { digest.mix(accessChecker.mayBeWithdrawn(id)) }
        return digest.value
    }

    package func violation(
        of property: Property, atEndOf simulation: borrowing Simulation<SimulatedChannelNode>
    ) -> Violation? {
        if property == Self.traffic { return trafficChecker.violation(batchCount: model.batches.count, simulation) }
        var first: (node: NodeID, encoding: [UInt8])?
        let running = convergingNodes(in: simulation)
        if property == Self.erasure { return erasureChecker.violation(on: running, model, simulation) }
        // Batches stored only on wiped disks, stopped nodes or Byzantine nodes may be unrecoverable.
        let gone = wipes + simulation.nodeCount - running.count
        let required = reported.filter { append in
            guard !accessChecker.mayBeWithdrawn(append.evidence.node) else { return false }
            return append.replicaCount > gone || (wipes == 0 && running.contains(append.evidence.node))
        }
        for id in running {
            let node = simulation[id].node
            for (hash, _, evidence) in required
            where !(model.indices[hash].map { node.contains(model.batches[$0]) } ?? false) {
                return Violation(property, "\(id) lacks \(hash)", evidence: [evidence])
            }
            let evidence = EventContext(event: simulation.eventCount, time: simulation.now, node: id)
                .evidence("has applied \(node.batchCount) batches")
            guard let first else {
                first = (id, node.canonicalEncoding)
                continue
            }
            if first.encoding != node.canonicalEncoding || simulation[first.node].node.roster?.hash != node.roster?.hash
            {
                return Violation(property, "\(first.node) and \(id) differ", evidence: [evidence])
            }
        }
        return nil
    }

    package func untestedReason(for property: Property) -> UntestedReason? {
        guard !model.batches.isEmpty else {
            return UntestedReason(
                "no edit was appended",
                "let a \"workload journal\" edit on running nodes, with values that fit a message")
        }
        guard hasReplicated else {
            return UntestedReason("no edit reached another node", "let at least two nodes run and reach each other")
        }
        if property == Self.equality, !hasCompared {
            return UntestedReason("no two nodes were compared after the same batches", "let the clients edit more")
        }
        if property == Self.stability, !hasCompacted {
            return UntestedReason("no batch was compacted before members could time out", "lower \"journal forget\"")
        }
        if property == Self.history, !hasReadHistory {
            return UntestedReason("no history was read before a checkpoint", "let the clients edit more")
        }
        if property == Self.erasure { return erasureChecker.untestedReason(model) }
        if property == Self.authorization || property == Self.confidentiality, !accessChecker.isClosed {
            return UntestedReason("the channel is not closed", "write \"journal closed on\"")
        }
        if property == Self.holding, reported.isEmpty {
            return UntestedReason("no append was reported", "lower \"journal others\"")
        }
        return nil
    }

    private mutating func report(_ property: Property, _ text: String, _ evidence: [Evidence], line: UInt = #line) {
        violations.addFirst(property, text, evidence, line: line)
    }
}
