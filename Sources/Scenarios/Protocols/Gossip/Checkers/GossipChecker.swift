package import MeshCore
package import Simulator

/// The properties of the gossip key-value store.
package enum GossipProperties {
    package static let noLostWrite = Property(
        "gossip-no-lost-write",
        "a write that was reported as stored is in every converged state, or a newer one to its key is")

    package static let oneValue = Property("gossip-one-value", "a version of a key has one value, on every node")

    package static let monotonic = Property("gossip-monotonic", "a node never replaces a value by an older one")

    package static let noResurrection = Property(
        "gossip-no-resurrection", "a node does not restore a deleted or expired value")

    package static let durability = Property(
        "gossip-durability", "a write is reported as stored only after it is durable")

    package static let convergence = Property(
        "gossip-convergence", "nodes that stay connected converge to the same state")

    package static var all: [Property] { [noLostWrite, oneValue, monotonic, noResurrection, durability, convergence] }
}

/// Checks the properties of the gossip key-value store across a cluster.
///
/// The store is eventually consistent, so the checker does not check reads. It does not require a write to survive if
/// its origin is down at the end of the run.
///
/// - Complexity: O(log keys) for each record that is written. Memory: one version for each key and node.
package struct GossipChecker: Sendable {
    /// The first violation of each property, in order of detection.
    package private(set) var violations: [Violation] = []
    /// The number of writes that were reported as stored.
    package private(set) var storedCount: UInt64 = 0

    /// The time of the most recent expiry, taken when the first node recorded it.
    package private(set) var lastExpiry = Instant.zero
    /// The measurements for `gossip-stability`; present only if the scenario requires it.
    package var activity: GossipActivity?
    /// The last version of each key that expired.
    private var expired = SortedMap<Bytes, Gossip.Version>()

    private var newest: [SortedMap<Bytes, Gossip.Version>]
    /// For each node and key, the newest tombstone that the node wrote, or the newest version that it compacted away.
    private var tombstones: [SortedMap<Bytes, ObservedVersion>]
    private let retention: Interval
    /// The newest write to each key that was reported as stored.
    private var stored = SortedMap<Bytes, ObservedVersion>()
    /// The keys whose stored write is about to get a new version, and the node that assigns it.
    private var awaitingRestamp = SortedMap<Bytes, NodeID>()
    /// For each node and key, the largest version that the node restamped, and the lowest ceiling above which it did.
    private var replaced: [SortedMap<Bytes, (version: Gossip.Version, ceiling: Gossip.Stamp)>]
    private var values = SortedMap<Bytes, ObservedWrite>()

    private struct ObservedVersion: Sendable {
        var version: Gossip.Version
        var context: EventContext
        /// Whether the version is that of a tombstone which the node has compacted.
        var isCompacted: Bool = false
    }

    /// The newest version of a key that any node has written, and its value's hash.
    private struct ObservedWrite: Sendable {
        var version: Gossip.Version
        var fingerprint: UInt64
        var isTombstone: Bool
        var context: EventContext
    }

    /// Creates a checker for nodes numbered from 1, which keep tombstones for `retention`.
    package init(nodeCount: Int, retention: Interval = Gossip.Settings().tombstoneRetention) {
        self.newest = [SortedMap<Bytes, Gossip.Version>](repeating: SortedMap(), count: nodeCount)
        self.tombstones = [SortedMap<Bytes, ObservedVersion>](repeating: SortedMap(), count: nodeCount)
        self.replaced = Array(repeating: SortedMap(), count: nodeCount)
        self.retention = retention
    }

    package var nodeTable = NodeTable()

    private func nodeIndex(_ node: NodeID) -> Int { nodeTable.index(of: node) }

    /// Checks a record that a node writes to its disk.
    package mutating func wrote(_ record: Gossip.Stable.Record, _ context: EventContext) {
        switch record {
        case .put(let entry):
            let previous = activity == nil ? nil : newest[nodeIndex(context.node)][entry.key]
            checkPut(entry, context)
            let isWrite = entry.version.origin == context.node && entry.version != previous
            activity?.put(entry, isWrite: isWrite, newest: newest, context)
        case .forget(let key):
            let nodeIndex = nodeIndex(context.node)
            if let version = newest[nodeIndex][key] {
                if tombstones[nodeIndex][key]?.version == version { tombstones[nodeIndex][key]?.isCompacted = true }
                recordTombstone(key, version, context)
            }
            newest[nodeIndex][key] = nil
        case .ceiling(let stamp): discardVersions(above: stamp, context)
        }
    }

    /// Discards the versions that a node stamped while its clock was wrong, because their entries get new versions.
    private mutating func discardVersions(above ceiling: Gossip.Stamp, _ context: EventContext) {
        let nodeIndex = nodeIndex(context.node)
        for key in newest[nodeIndex].keys {
            guard let version = newest[nodeIndex][key], ceiling < version.stamp else { continue }
            newest[nodeIndex][key] = nil
            tombstones[nodeIndex][key] = nil
            let former = replaced[nodeIndex][key] ?? (version, ceiling)
            replaced[nodeIndex][key] = (max(former.version, version), min(former.ceiling, ceiling))
            if values[key]?.version == version { values[key] = nil }
            activity?.discardWrite(to: key)
            guard let known = stored[key]?.version, known.origin == context.node, ceiling < known.stamp else {
                continue
            }
            stored[key] = nil
            awaitingRestamp[key] = context.node
        }
    }

    private mutating func checkPut(_ entry: Gossip.Entry, _ context: EventContext) {
        let nodeIndex = nodeIndex(context.node)
        if awaitingRestamp.count > 0, awaitingRestamp[entry.key] == context.node {
            awaitingRestamp[entry.key] = nil
            stored[entry.key] = ObservedVersion(version: entry.version, context: context)
        }
        if let known = newest[nodeIndex][entry.key], entry.version < known {
            violations.addFirst(
                GossipProperties.monotonic,
                "\(context.node) replaced \(entry.key) of version \(known) by the older \(entry.version)",
                [context.evidence("writes \(entry.description)")])
        }
        newest[nodeIndex][entry.key] = entry.version
        if entry.isTombstone {
            recordTombstone(entry.key, entry.version, context)
        } else if let tombstone = tombstones[nodeIndex][entry.key], entry.version <= tombstone.version {
            checkRestored(entry, after: tombstone, context)
        }
        let written = ObservedWrite(
            version: entry.version, fingerprint: entry.fingerprint, isTombstone: entry.isTombstone, context: context)
        // A newer value may exist only on nodes that are gone.
        if entry.isTombstone, entry.expires != nil, expired[entry.key] != entry.version {
            expired[entry.key] = entry.version
            lastExpiry = context.time
        }
        guard let known = values[entry.key] else { return values[entry.key] = written }
        // An expired value becomes a tombstone with the same version.
        let isExpiryOnly = entry.expires != nil && known.isTombstone != entry.isTombstone
        if known.version == entry.version && known.fingerprint != written.fingerprint && !isExpiryOnly {
            violations.addFirst(
                GossipProperties.oneValue, "two nodes hold different values of \(entry.key) under one version",
                [
                    known.context.evidence("wrote version \(known.version.description) of \(entry.key)"),
                    context.evidence("writes \(entry.description)"),
                ])
        }
        if isExpiryOnly && known.version == entry.version && entry.isTombstone {
            values[entry.key]?.fingerprint = written.fingerprint
            values[entry.key]?.isTombstone = true
        }
        if known.version < entry.version { values[entry.key] = written }
    }

    /// Checks a value that a node writes although it had a tombstone that supersedes it.
    private mutating func checkRestored(
        _ entry: Gossip.Entry, after tombstone: ObservedVersion, _ context: EventContext
    ) {
        // A node whose clock was ahead may take back a value whose lifetime has not really ended.
        if entry.version == tombstone.version, let expires = entry.expires, let written = values[entry.key] {
            let lifetime = Int64(clamping: expires.milliseconds) - Int64(clamping: entry.version.stamp.milliseconds)
            if context.time - written.context.time < .milliseconds(1) * lifetime {
                return tombstones[nodeIndex(context.node)][entry.key] = nil
            }
        }
        let evidence = [
            tombstone.context.evidence("deletes version \(tombstone.version.description) of \(entry.key)"),
            context.evidence("writes \(entry.description)"),
        ]
        guard tombstone.isCompacted else {
            return violations.addFirst(
                GossipProperties.noResurrection, "\(context.node) took a value of \(entry.key) that was gone", evidence)
        }
        violations.addFirst(
            GossipProperties.noResurrection,
            "\(context.node) took a value of \(entry.key) that was gone, after compacting its tombstone; "
                + "\"gossip retention\" is \(retention) and must exceed the longest absence of a node", evidence)
    }

    private mutating func recordTombstone(_ key: Bytes, _ version: Gossip.Version, _ context: EventContext) {
        let nodeIndex = nodeIndex(context.node)
        if let known = tombstones[nodeIndex][key], version <= known.version { return }
        tombstones[nodeIndex][key] = ObservedVersion(version: version, context: context)
    }

    /// Checks that a write is durable when a node reports it as stored.
    ///
    /// - Parameter stable: The node's durable state at that time.
    package mutating func reported(
        _ key: Bytes, _ version: Gossip.Version, _ stable: borrowing Gossip.Stable, _ context: EventContext
    ) {
        storedCount += 1
        let durable = stable.entry(key)?.version
        // Before the report arrives, the write may have been restamped, made durable and then superseded by another
        // write.
        let index = nodeIndex(context.node)
        if durable != nil, let former = replaced[index][key], version <= former.version, former.ceiling < version.stamp
        {
            guard let held = newest[index][key], version <= held else { return }
        } else if durable.map({ $0 < version }) ?? true {
            violations.addFirst(
                GossipProperties.durability, "\(context.node) reported a write to \(key) before it was durable",
                [context.evidence("reports version \(version.description) of \(key)")])
        }
        if let known = stored[key], version < known.version { return }
        stored[key] = ObservedVersion(version: version, context: context)
    }

    /// Records that a node's disk was wiped, which may lose the writes that only this node had stored.
    ///
    /// - Parameter isHeldElsewhere: Whether another node holds this version of a key or a newer one.
    package mutating func wiped(_ node: NodeID, isHeldElsewhere: (Bytes, Gossip.Version) -> Bool) {
        newest[nodeIndex(node)] = SortedMap()
        removeLostTombstones(of: node)
        let keys = stored.keys
        for key in keys {
            guard let known = stored[key], !isHeldElsewhere(key, known.version) else { continue }
            stored[key] = nil
        }
    }

    /// Records that a node restarted from its disk.
    package mutating func restarted(_ node: NodeID, _ stable: borrowing Gossip.Stable) {
        var versions = SortedMap<Bytes, Gossip.Version>()
        for record in stable.records {
            if case .put(let entry) = record { versions[entry.key] = entry.version }
        }
        newest[nodeIndex(node)] = versions
        removeLostTombstones(of: node)
        removeLostVersions(by: node)
        let index = nodeIndex(node)
        activity?.started(index)
        // A crash may undo a restamping, after which the write is stored under its former version again.
        for (key, former) in zip(replaced[index].keys, replaced[index].values) {
            guard let version = versions[key], version.origin == node, former.ceiling < version.stamp,
                let known = stored[key], known.context.node == node
            else { continue }
            stored[key]?.version = version
        }
    }

    /// Removes the tombstones that a node lost in a crash, as opposed to those that it compacted.
    private mutating func removeLostTombstones(of node: NodeID) {
        let index = nodeIndex(node)
        for (key, tombstone) in zip(tombstones[index].keys, tombstones[index].values) where !tombstone.isCompacted {
            if newest[index][key].map({ $0 < tombstone.version }) ?? true { tombstones[index][key] = nil }
        }
    }

    /// Removes the versions that a node assigned and lost in a crash before any other node had them, since it may reuse
    /// them.
    ///
    /// - Complexity: O(keys · nodes · log keys).
    private mutating func removeLostVersions(by node: NodeID) {
        for key in values.keys {
            guard let known = values[key], known.context.node == node else { continue }
            let isHeld = newest.contains { versions in versions[key].map { $0 >= known.version } ?? false }
            if !isHeld { values[key] = nil }
        }
    }

    /// Returns whether the newest stored write to any key comes from one of these nodes, so that its loss would show.
    package func hasStoredWrite(from nodes: [NodeID]) -> Bool {
        stored.values.contains { nodes.contains($0.version.origin) }
    }

    /// Returns whether the node at an index has this version of a key or a newer one.
    func holds(_ version: Gossip.Version, of key: Bytes, at nodeIndex: Int) -> Bool {
        (newest[nodeIndex][key] ?? tombstones[nodeIndex][key]?.version).map { version <= $0 } ?? false
    }

    /// Returns whether a node has an entry or has compacted one.
    package func hasHeldEntry(_ node: NodeID) -> Bool {
        newest[nodeIndex(node)].count > 0 || tombstones[nodeIndex(node)].count > 0
    }

    /// Checks convergence and the absence of lost writes, after the cluster has had time to converge.
    ///
    /// - Parameters:
    ///   - nodes: The nodes that are up.
    ///   - machine: Returns the gossip state machine of a node.
    /// - Returns: The first violation of each of the two properties, if any.
    package func checkConvergence(
        _ nodes: [NodeID], at time: Instant, machine: (NodeID) -> Gossip.Node?
    ) -> (convergence: Violation?, lostWrite: Violation?) {
        var result: (convergence: Violation?, lostWrite: Violation?) = (nil, nil)
        var reference: (node: NodeID, hash: UInt64, count: Int)?
        for node in nodes {
            guard let gossip = machine(node) else { continue }
            if let reference, reference.hash != gossip.stateHash, result.convergence == nil {
                result.convergence = Violation(
                    GossipProperties.convergence, "\(reference.node) and \(node) hold different states",
                    evidence: [
                        Evidence(event: 0, time: time, node: reference.node, "holds \(reference.count) keys"),
                        Evidence(event: 0, time: time, node: node, "holds \(gossip.keyCount) keys"),
                    ])
            }
            if reference == nil { reference = (node, gossip.stateHash, gossip.keyCount) }
            for index in 0..<stored.count where result.lostWrite == nil {
                let key = stored.keys[index]
                let known = stored.values[index]
                let held = gossip.version(of: key)
                if let held, !(held < known.version) { continue }
                // A node that is down, partitioned or has a faulty clock need not have disseminated its writes.
                guard nodes.contains(known.version.origin) else { continue }
                // The key was deleted and its tombstone compacted, so nothing is lost.
                if held == nil, let tombstone = tombstones[nodeIndex(known.version.origin)][key],
                    tombstone.isCompacted, known.version <= tombstone.version
                {
                    continue
                }
                result.lostWrite = Violation(
                    GossipProperties.noLostWrite,
                    "\(node) lost the write to \(key) that \(known.version.origin) stored",
                    evidence: [known.context.evidence("stored version \(known.version.description) of \(key)")])
            }
        }
        return result
    }
}
