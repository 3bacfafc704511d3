package import MeshCore
package import MeshCryptography

extension BFT {
    /// Watches a real node's machine, and decides whom the node trusts, what it reports and which messages it takes.
    package struct Supervisor: Sendable {
        /// What the node must do or report.
        package enum Event: Equatable, Sendable {
            case trust(KeyedNode)
            case revoke(KeyedNode)
            /// A snapshot has taken the node to this index.
            case skipped(to: UInt64)
            /// A quorum has decided a history without the node's last block; the node must remember that for ever.
            case diverged
            /// Commands have waited for so long without a new block, which links to a quorum alone do not show.
            case stalled(for: Interval)
            case resumed
            /// The node has started or entered an epoch, which these voters have left.
            case enteredEpoch(leavers: [NodeID], isRemoved: Bool)
            /// The node must submit a read. Its block finalizes what a crash of all nodes has left open, and shows that
            /// a new epoch works.
            case probe
        }

        /// The time that a peer's requests may be ahead of their share: a burst of 32 fetches.
        private static var burst: Interval { .milliseconds(640) }

        package private(set) var log: AppliedLog = AppliedLog()
        /// Whether the node has diverged, in this run or an earlier one.
        package private(set) var hasDiverged: Bool
        /// The configuration at the last observation.
        private var observed: Configuration?
        /// The epoch of the blocks that are being applied.
        private var epoch: UInt64 = 0
        /// Whether the blocks on disk have been applied again, whose original times are unknown.
        private var hasReplayed: Bool = false
        /// The last epoch whose predecessors are revoked.
        private var settledEpoch: UInt64 = 0
        /// The time up to which each peer has used its share of answers.
        private var usedUntil: SortedMap<NodeID, Instant> = SortedMap()
        /// The last executed block, and since when a command has waited for the next.
        private var wait: (tip: BlockID, since: Instant)?
        private var isStalled: Bool = false

        package init(hasDiverged: Bool) { self.hasDiverged = hasDiverged }

        /// Returns whether the machine may see a message.
        ///
        /// A node that has diverged takes none. It would replay its log only up to the fork, adopt the other history,
        /// and discard the writes that it has acknowledged. Requests with large answers are limited for each peer.
        package mutating func admits(_ message: Message, from peer: NodeID, at now: Instant) -> Bool {
            guard !hasDiverged else { return false }
            let cost: Interval
            switch message {
            // An answer has up to 1 MiB, so this allows 50 MiB/s.
            case .fetch, .read: cost = .milliseconds(20)
            case .status: cost = .milliseconds(1)
            case _: return true
            }
            let end = max(usedUntil[peer] ?? now, now) + cost
            guard end - now <= Self.burst else { return false }
            usedUntil[peer] = end
            return true
        }

        /// Takes an output of the machine, with the time since 1970.
        package mutating func note(_ output: Output, at time: Instant) {
            if case .reconfigured(let epoch, _) = output { self.epoch = epoch }
            guard case .applied(_, _, let entries) = output else { return }
            log.append(entries, epoch: epoch, at: hasReplayed ? time : nil)
        }

        /// Looks at the machine once it is restored, and whenever all its effects are released.
        package mutating func observe(_ node: Node, at now: Instant) -> [Event] {
            var events: [Event] = []
            if node.hasDiverged, !hasDiverged {
                hasDiverged = true
                events.append(.diverged)
            }
            if log.skip(to: node.ledger.appliedIndex) { events.append(.skipped(to: log.lastIndex)) }
            (epoch, hasReplayed) = (node.epoch, observed != nil)
            if observed?.epoch != node.epoch { enterEpoch(of: node, &events) }
            revokeFormerVoters(of: node, &events)
            checkProgress(of: node, at: now, &events)
            return events
        }

        private mutating func enterEpoch(of node: Node, _ events: inout [Event]) {
            let voters = node.configuration.voters
            let leavers = (observed?.voters ?? []).filter { !voters.contains($0) }.map { $0.node }
            let isRemoved = node.ownIndex == nil && node.configurations.contains { $0.voters.contains(node.own) }
            observed = node.configuration
            events += voters.map { .trust($0) }
            events.append(.enteredEpoch(leavers: leavers, isRemoved: isRemoved))
            if node.ownIndex != nil { events.append(.probe) }
        }

        /// Waits until a quorum of their successors has taken over the state, which an executed block shows.
        private mutating func revokeFormerVoters(of node: Node, _ events: inout [Event]) {
            guard settledEpoch < node.epoch, node.ownIndex != nil, node.ledger.epoch == node.epoch,
                node.ledger.tip.view > 0
            else { return }
            settledEpoch = node.epoch
            for voter in node.configurations.flatMap({ $0.voters })
            where !node.configuration.voters.contains(voter) && !events.contains(.revoke(voter)) {
                events.append(.revoke(voter))
            }
        }

        private mutating func checkProgress(of node: Node, at now: Instant, _ events: inout [Event]) {
            let isWaiting = node.hasWork || node.ownIndex != nil && node.ledger.tip.view < node.finalized.view
            if !isWaiting || wait?.tip != node.ledger.tip { wait = isWaiting ? (node.ledger.tip, now) : nil }
            // Three views in a row time out within seven timeouts, and a busy machine needs some seconds in any case.
            let limit = max(node.settings.viewTimeout * 8, .seconds(4))
            guard isStalled != (wait.map { now - $0.since >= limit } ?? false) else { return }
            isStalled.toggle()
            events.append(isStalled ? .stalled(for: limit) : .resumed)
        }
    }
}
