import MeshCore

/// Answering the questions that every kind of data is asked about its copies.
extension DurableChannelHost {
    struct Copies: Sendable {
        /// Whether the members of a channel or of the cluster may have changed since the targets were saved.
        var needsReview: Bool = false
        fileprivate var targets: ChannelCopyTarget.Table = ChannelCopyTarget.Table()
        fileprivate var saved: ChannelCopyTarget.Table = ChannelCopyTarget.Table()
        /// For each channel and node, the version of this node's record of which it was told that it is no member.
        fileprivate var notices: SortedMap<Bytes, SortedMap<NodeID, UInt64>> = SortedMap()
    }

    mutating func loadCopyTargets() {
        do throws(FileFailure) {
            let targets = try platform.loadCopyTargets()
            (copies.targets, copies.saved) = (targets, targets)
        } catch {
            context.report(.failed, "the copies of channels are counted afresh: \(error)")
        }
    }

    mutating func forgetCopyTarget(of name: Bytes) {
        (copies.targets[name], copies.notices[name], copies.needsReview) = (nil, nil, true)
    }

    mutating func noteNewStates() {
        let names: SortedSet<Bytes> = platform.changeMemberships { exchange(&$0.newStates, with: []) }
        guard !names.isEmpty else { return }
        copies.needsReview = true
        vacancies.review(names)
    }

    /// Updates and saves the number of copies that each channel wants.
    mutating func reviewCopyTargets() {
        copies.needsReview = false
        let (cluster, known) = (peers.links.cluster, copies.targets)
        guard !cluster.isEmpty else { return }
        platform.perform(.newReplicas)
        let all: [(name: Bytes, target: ChannelCopyTarget)]? = try? listed { channel in
            var target = known[channel.name] ?? ChannelCopyTarget()
            // A channel that is not healthy may have lost its roster.
            if channel.hasCopy { target.update(in: cluster, stores: channel.situation.isStored(by:)) }
            return target.isShared ? (channel.name, target) : nil
        }
        guard let all else { return }
        var targets = ChannelCopyTarget.Table()
        for (name, target) in all { targets[name] = target }
        copies.targets = targets
        guard targets != copies.saved else { return }
        do throws(FileFailure) {
            try platform.save(targets)
            copies.saved = targets
        } catch {
            copies.needsReview = true
            context.report(.failed, "the copies of channels cannot be saved, which is retried: \(error)")
        }
    }

    mutating func holdings(at now: ClockReading) throws(Failure) -> [Holding] {
        advance(at: now)
        noteNewStates()
        if copies.needsReview { reviewCopyTargets() }
        let (cluster, targets) = (peers.links.cluster, copies.targets)
        // A single copy is a problem even if the channel has never had another.
        let least: Int = min(2, context.plan.copies, cluster.count)
        var holdings: [Holding] = try listed { (channel: Hosted) -> Holding? in
            guard channel.hasCopy else { return nil }
            let mark = ProgressMark(of: channel.machine, without: channel.running.unsharedSeal)
            var holding: Holding = Holding(
                id: channel.name, version: channel.isSyncing ? mark.encoded : Bytes(),
                replicas: channel.situation.replicas,
                wantedCopies: max(least, targets[channel.name]?.wantedCopies(in: cluster) ?? 1))
            if !channel.isSyncing { holding.recipients = [] }
            return holding
        }
        for index in holdings.indices where holdings[index].recipients == [id] {
            holdings[index].recipients = candidates(for: holdings[index].id)
        }
        return holdings
    }

    mutating func confirm(_ holdings: [Holding], of asker: NodeID, at now: ClockReading) -> [Bool] {
        // The batches of this step must be stored first.
        advance(at: now)
        return holdings.map { holding in
            let answer: ChannelCopyAnswer? =
                left.contains(holding.id) ? .released : visit(holding.id) { $0.answer(about: holding, of: asker) }
            return answer == .stored || answer == .released && !notify(asker, ofReleaseFrom: holding.id)
        }
    }

    /// Sends this node's record to one that takes it for a replica, and returns whether that is the first time.
    private mutating func notify(_ node: NodeID, ofReleaseFrom name: Bytes) -> Bool {
        let own = platform.memberships.record(of: name)
        let version = own?.version ?? .max
        guard exchange(&copies.notices[name, default: SortedMap()][node], with: version) != version else {
            return false
        }
        // Only a member of a closed channel has a plain record of it.
        if let own, own.state != .stored, node != id, platform.memberships.record(of: name, by: node) != nil {
            let envelopes = MembershipRecords.envelopes([own], of: id, to: node)
            context.send(envelopes)
        }
        return true
    }

    /// Exchanges batches with a peer without waiting for the next round.
    mutating func reconcile(_ names: [Bytes], with peer: NodeID, at now: ClockReading) {
        guard peers.linked.contains(peer) else { return }
        for name in names {
            use(name) { channel in
                guard channel.isSyncing, !channel.comparisons.contains(where: { $0.goal == .sync(peer) }) else {
                    return
                }
                channel.compare(.sync(peer), within: ChannelPeers.gracePeriod, at: now)
            }
        }
    }
}
