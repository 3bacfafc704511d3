package import MeshCore

/// Detects that a node's log was emptied or rolled back, and turns the node into an amnesiac for Raft to repair.
///
/// The evidence is the node's own ``IncarnationHistory``, and the ``PeerRecord`` in each peer's hello frame, which
/// precedes all messages of that peer. See docs/internals/lost-logs.md.
package struct AmnesiaGuard: Sendable {
    /// What the node's loop must do.
    package enum Action: Sendable {
        case nothing
        /// Record the amnesia durably, and restart the state machine.
        case becomeAmnesiac
        case acceptLoss
    }

    /// What the guard knows of the node's configuration.
    package struct Settings: Sendable {
        package var raft: Raft.Settings = Raft.Settings()
        /// Whether the folder shows that the node's cluster exists already.
        package var isFounded: Bool = false
        /// How long to wait for peers after the start.
        package var waitTime: Interval = .zero
        /// The longest time between two attempts of a member to reach this node; `nil` if an only voter does not wait.
        package var redialTime: Interval?
        package var trusted: SortedSet<NodeID> = []
        /// The trusted nodes that are not in the settings, and so must have joined later.
        package var joined: SortedSet<NodeID> = []
        #if MUTANTS
        /// Enables the mutant `lostLogTrusted`.
        package var trustsLostLog: Bool = false
        #endif

        package init() {}

        /// The time in which a running peer has linked: the later dialer's delay, and 1.5 s for retries and handshakes.
        package static func waitTime(_ limits: some LinkLimits) -> Interval { limits.dialDelay + .milliseconds(1_500) }
    }

    /// The minimum time between two saves of the marks, 1 s.
    private static var saveInterval: Interval { .seconds(1) }

    package var exchange: LogExchange
    /// The nodes whose keys are revoked.
    package var revoked: SortedSet<NodeID> = []
    /// A member that was recovered and continues as another cluster, so that this node must accept no writes.
    package private(set) var recoveredMember: NodeID?
    /// Whether the host must save a changed history before it acts, or sends a report; the host clears it.
    package var needsSave: Bool = false
    /// What the operator must learn; the host drains it.
    package var notices: [Notice] = []

    private var settings: Settings = Settings()
    private var hold: VotingHold = VotingHold()
    private var divergence: DivergenceGuard = DivergenceGuard()
    /// The node's state at the start of this process.
    private var initial: LogState?
    private var isAmnesiac: Bool = false
    /// The sign of data loss that was found in this process.
    private var evidence: Evidence?
    /// The leader whose message the node has dropped while it was held.
    private var leader: NodeID?
    /// Since when an amnesiac has known no leader.
    private var leaderlessSince: Instant?
    /// The voters that have been amnesiacs since this node last knew a leader.
    private var lostPeers: SortedSet<NodeID> = []
    /// The nodes without whose answers the operator lets this one vote.
    private var excused: SortedSet<NodeID> = []
    private var nextSave: Instant = .zero

    /// Creates a guard that only keeps the history, which must have the current start.
    package init(_ history: IncarnationHistory) { exchange = LogExchange(history) }

    /// Begins to guard the log of a node that runs Raft; call it before the first hello.
    ///
    /// - Parameter foundingID: A random id for the cluster, should this node be its first leader.
    package mutating func watch(_ settings: Settings, foundingID: UInt64) {
        self.settings = settings
        (exchange.checksLog, divergence.foundingID) = (true, foundingID)
        // Channels and services take requests before the loop first consults the guard.
        recoveredMember = history.recoveredPeers.first { settings.trusted.contains($0) }
    }

    private var history: IncarnationHistory {
        get { exchange.history }
        _modify { yield &exchange.history }
    }

    /// Whether the folder is a copy and no member has answered yet, so that the original may be running.
    package var mayBeSecondProcess: Bool { !hold.required.isEmpty && exchange.peers.isEmpty }

    /// The time by which a running member has linked.
    package var linkDeadline: Instant { hold.deadline }

    /// The linked peers whose logs descend from the same founding as this node's.
    package var peersWithSameLog: [NodeID] { divergence.relatives(in: exchange) }

    package var peersWithEmptyLog: [NodeID] { divergence.emptyPeers(in: exchange) }

    /// The range of nanoseconds by which to delay the election timer; `nil` if the node may campaign.
    package var electionDelay: ClosedRange<Int64>? {
        guard hold.isActive else { return nil }
        // The jitter keeps nodes that are released together from splitting the vote.
        let timeout = settings.raft.electionTimeoutMin.nanoseconds
        return timeout / 8...timeout
    }

    /// Remembers how far a peer has got, and returns whether the node may process its message.
    ///
    /// - Parameter log: Is asked for only until the node has committed an entry of the message's term.
    package mutating func admits(_ message: Raft.Message, from peer: NodeID, log: () -> Raft.Log?) -> Bool {
        if let mark = LogMark(message), !exchange.unreported.contains(peer) { history.raiseMark(of: peer, to: mark) }
        guard divergence.admits(message, from: peer, &exchange) else { return false }
        if hold.isActive {
            if case .append = message { leader = peer }
            guard hold.admits(message) else { return false }
        }
        let term: Raft.Term
        switch message {
        case .append(let append): term = append.term
        case .snapshot(let snapshot): term = snapshot.term
        case _: return true
        }
        guard term.rawValue > history.committed.term, let log = log() else { return true }
        return !divergence.isOverwritten(log, by: message, from: peer, &exchange)
    }

    /// Whether ``advance(_:at:)`` has work; that copies the Raft state, so a healthy node does it once a second.
    package func isDue(at now: Instant) -> Bool {
        hasNews || hold.isActive || isAmnesiac || isUnmarked || divergence.hasNews || now >= nextSave
    }

    private var hasNews: Bool { exchange.hasNewHello || !exchange.newReports.isEmpty }

    /// Until its first term is saved, the history calls the node new, and would excuse the loss of its log.
    private var isUnmarked: Bool { exchange.history.ownMark.term == 0 }

    /// Examines what the peers have sent; call it when all records are durable, and before their messages.
    package mutating func advance(_ raft: Raft.Node, at now: Instant) -> Action {
        let status = raft.status
        if initial == nil { begin(status, at: now) }
        if !status.isAmnesiac, !isAmnesiac, let found = findLoss(status) {
            evidence = found.evidence
            if found.stateAfterLoss != LogState(status) {
                notices.append(.lateDetection)
                exchange.lateWitness = found.evidence.witness
            }
            return .becomeAmnesiac
        }
        let isDue = hasNews || now >= nextSave
        var hasChanged = divergence.advance(status, raft.log, comparing: isDue, &exchange)
        if isDue || hasChanged { notices += divergence.notices(status, &exchange, at: now) }
        if isDue { checkRecoveredPeers(status) }
        if history.divergedFrom != nil, !status.isAmnesiac {
            // As an amnesiac, the node stops leading, and stays out of elections.
            save(status, at: now)
            return .becomeAmnesiac
        }
        if hasChanged, isAmnesiac, history.divergedFrom != nil { notices.append(.unrepairable) }
        if status.isAmnesiac != isAmnesiac {
            noteChange(status)
            hasChanged = true
        }
        if hasChanged || now >= nextSave || (isUnmarked && status.term > .zero) { save(status, at: now) }
        let report = LogReport(status, repairIndex: history.repairIndex)
        if hasChanged || exchange.hasNewHello { answer(with: report, toAll: hasChanged, status.configuration) }
        takeReports(status, at: now)
        hold.expire(at: now, ownEnd: report.end, exchange)
        if !hold.required.isEmpty { checkRequiredPeers(status, at: now) }
        if hold.isUnproven { checkFirstStart(status, at: now) }
        if hold.awaitsMembers { checkLaterMembers(at: now) }
        return isAmnesiac && history.divergedFrom == nil ? checkStalemate(status, report, at: now) : .nothing
    }

    /// Updates the marks before the node stops, and returns whether the host should save the history.
    package mutating func end(_ raft: Raft.Node) -> Bool {
        guard initial != nil else { return false }
        history.ownMark = LogMark(raft.status)
        divergence.noteCommitted(raft.status, raft.log, &exchange)
        return true
    }

    /// Sends the report, after which the peers replace what they remember.
    private mutating func answer(with report: LogReport, toAll: Bool, _ group: Raft.Configuration) {
        for (id, peer) in exchange.peers where !peer.isAnswered && !peer.isRelayed {
            // The other meetings are saved within a second, or an overlay would sync for each connection.
            if history.noteMeeting(with: id), group.isVoter(id) { needsSave = true }
        }
        exchange.send(report, toAll: toAll)
    }

    private mutating func begin(_ status: Raft.Status, at now: Instant) {
        initial = LogState(status)
        history.noteStart(in: LogState(status))
        divergence.begin(status, &exchange)
        let voters = status.configuration.voters.filter { $0 != status.id }
        hold.awaited = SortedSet(voters.isEmpty ? settings.trusted.filter { $0 != status.id } : voters)
        hold.deadline = now + settings.waitTime
        hold.isUnproven = !history.isNew && status.term == .zero && !status.isAmnesiac
        // Age alone is no evidence: a single node that was merely stopped must serve at once.
        let isSuspect = history.doubt == .copied || (history.doubt == .old && !hold.awaited.isEmpty)
        hold.awaitsMembers =
            isSuspect && settings.redialTime != nil && status.configuration.voters == [status.id]
            && status.lastIndex > .zero && !status.isAmnesiac
        if hold.awaitsMembers { notices.append(.awaitsMembers) }
        if history.doubt == .copied, status.configuration.isVoter(status.id), !status.isAmnesiac, !hold.isUnproven {
            // The learners of an only voter may have become voters since.
            hold.required = voters.isEmpty ? status.configuration.members.map { $0.id } : voters
            hold.required.removeAll { $0 == status.id }
        }
        #if MUTANTS
        if RuntimeMutant.silenceEndsVotingHold.isEnabled { hold.required = [] }
        #endif
        settleDoubt()
    }

    /// The doubt outlasts restarts until no wait depends on it.
    private mutating func settleDoubt() { if !hold.awaitsMembers, hold.required.isEmpty { history.doubt = nil } }

    private mutating func save(_ status: Raft.Status, at now: Instant) {
        nextSave = now + Self.saveInterval
        history.ownMark = LogMark(status)
        needsSave = true
    }

    // MARK: Detection

    /// Returns a sign of data loss, and the earliest state of the node that is known to have followed the loss.
    private mutating func findLoss(_ status: Raft.Status) -> (evidence: Evidence, stateAfterLoss: LogState)? {
        #if MUTANTS
        if settings.trustsLostLog {
            hold = VotingHold()
            return nil
        }
        #endif
        let current = LogState(status)
        let initial = initial ?? current
        if history.ownMark.isLost(in: current) { return (.ownHistory, initial) }
        for (id, peer) in exchange.peers where !peer.isAnswered {
            // A repair makes every earlier loss harmless.
            guard let record = peer.record, record.repairIndex >= history.repairIndex else { continue }
            guard history.starts.includes(record) else {
                return (.missingStart(id), history.state(afterLossOf: record, knownTo: id) ?? initial)
            }
            // The node may have overtaken the mark and restarted since the loss.
            let next = history.state(atStart: record.startCount &+ 1) ?? initial
            // A virtual machine that is rolled back with its memory continues under the same start.
            let states = record.startNumber == history.starts.numbers[0] ? [current] : [next, initial]
            if let state = states.first(where: { record.mark.isLost(in: $0) }) {
                let evidence = Evidence.missingProgress(id, term: record.mark.term, index: record.mark.index)
                return (evidence, states.count == 1 ? initial : state)
            }
        }
        guard hold.isUnproven, hold.awaited.isEmpty, let leader else { return nil }
        return (.runningGroup(leader: leader), initial)
    }

    private mutating func noteChange(_ status: Raft.Status) {
        isAmnesiac = status.isAmnesiac
        leaderlessSince = nil
        guard isAmnesiac else {
            history.noteRepair(at: status.commitIndex)
            (evidence, exchange.lateWitness) = (nil, nil)
            return notices.append(.repaired)
        }
        hold = VotingHold()
        history.doubt = nil
        notices += [.firstStartSettled, .membersSettled, .votersSettled]
        if history.divergedFrom == nil { notices.append(.logLost(evidence, nil)) }
    }

    private mutating func takeReports(_ status: Raft.Status, at now: Instant) {
        for id in hold.awaited where exchange.peers[id].map({ $0.starts == nil || $0.report != nil }) == true {
            hold.awaited.remove(id)
        }
        if status.leader != nil { lostPeers = [] }
        for id in exchange.newReports {
            guard let report = exchange.peers[id]?.currentReport, status.configuration.isVoter(id) else { continue }
            if report.isAmnesiac {
                lostPeers.insert(id)
                #if MUTANTS
                if RuntimeMutant.demotionBlocksElection.isEnabled { lostPeers = [] }
                #endif
                notices.append(.peerLogLost(id))
            } else if hold.ahead[id]?.deadline != .distantFuture {
                hold.ahead[id] = (report.end, now + settings.waitTime + settings.raft.electionTimeoutMax * 4)
            }
        }
        exchange.newReports = []
    }

    /// Lets a node whose folder is a copy vote once the answers rule out that it has forgotten a committed entry.
    private mutating func checkRequiredPeers(_ status: Raft.Status, at now: Instant) {
        let gone: [NodeID] = Array(revoked) + Array(excused)
        hold.required.removeAll { gone.contains($0) }
        for id in hold.required {
            guard let peer = exchange.peers[id], !peer.isRelayed else { continue }
            if peer.starts == nil || peer.report != nil { hold.answers.record(true, from: id) }
        }
        // If the silent voters and this one are no majority, a leader of the others has every committed entry.
        let silent: [NodeID] = hold.answers.silent(among: hold.required)
        if leader != nil, now >= hold.deadline, silent.count < status.configuration.voters.count / 2 {
            hold.required.removeAll { silent.contains($0) }
        }
        let open: [NodeID] = hold.openPeers
        if open.isEmpty {
            hold.required = []
            settleDoubt()
            save(status, at: now)
            notices.append(.votersSettled)
        } else if now >= hold.deadline {
            notices.append(status.leader == nil ? .awaitsVoters(open) : .votersSettled)
        }
    }

    /// Stops waiting for these nodes on the operator's word; a loss that one of them reveals later is reported.
    package mutating func stopWaiting(for nodes: [NodeID]) { for node in nodes { excused.insert(node) } }

    /// Lets an initial voter with an empty log vote once all others have confirmed that the group is new.
    private mutating func checkFirstStart(_ status: Raft.Status, at now: Instant) {
        guard status.configuration.isVoter(status.id) else {
            if now >= hold.deadline { notices.append(.awaitsLeader) }
            return
        }
        let voters = status.configuration.voters.filter { $0 != status.id }
        guard !voters.isEmpty || !settings.isFounded else {
            if now >= hold.deadline { notices.append(.refusesSecondFounding) }
            return
        }
        let former: [NodeID] = exchange.formerPeer.map { [$0] } ?? []
        let missing = SortedSet(voters + Array(settings.joined) + former).filter { id in
            guard let peer = exchange.peers[id], !peer.isRelayed else { return true }
            guard voters.contains(id) else { return false }
            return peer.report?.end != LogEnd()
        }
        // Members that joined a single initial voter may be unknown to it. They need time to dial it again, and their
        // leader to reach it.
        let isAlone = voters.isEmpty && now < hold.deadline + .seconds(4)
        if missing.isEmpty, !isAlone {
            hold.isUnproven = false
            notices += [.firstStartSettled, .newCluster]
        } else if !missing.isEmpty, now >= hold.deadline {
            notices.append(.awaitsConfirmation(from: missing))
        }
    }

    /// Lets an only voter lead once the members that its folder may have forgotten have had time to connect.
    private mutating func checkLaterMembers(at now: Instant) {
        // The wait for the known peers includes one dial delay, and time for a handshake.
        guard now >= hold.deadline + (settings.redialTime ?? .zero) - .seconds(1) else { return }
        // The trusted keys are kept outside the log folder, and so may be more recent.
        let unmet = settings.joined.filter {
            history.doubt == .copied && history.last[$0] == nil && !revoked.contains($0)
        }
        if let key = exchange.forgottenPeer, exchange.peers[key.id] == nil, !revoked.contains(key.id) {
            notices.append(.forgottenPeer(key))
        } else if !unmet.isEmpty {
            notices.append(.unmetPeers(unmet))
        } else {
            hold.awaitsMembers = false
            settleDoubt()
            notices.append(.membersSettled)
        }
    }

    /// Refuses writes while a member continues as another cluster, which it cannot enforce because it is no admin.
    private mutating func checkRecoveredPeers(_ status: Raft.Status) {
        for id in history.recoveredPeers where revoked.contains(id) { history.recoveredPeers.remove(id) }
        recoveredMember = history.recoveredPeers.first { !status.configuration.duties(of: $0).isEmpty }
        // A refusal that the operator has seen must outlast a crash.
        if recoveredMember != nil { needsSave = true }
        notices.append(.memberRecovered(recoveredMember))
    }

    // MARK: Too few intact voters

    /// Decides whether an amnesiac votes again because every voter is present, and too few are intact to repair it.
    ///
    /// Waiting could recover nothing more, and the most up-to-date log has every committed entry that still exists. If
    /// a majority has lost data and a log is empty, the operator decides instead: a volume may merely be missing.
    private mutating func checkStalemate(_ status: Raft.Status, _ own: LogReport, at now: Instant) -> Action {
        guard status.leader == nil else {
            leaderlessSince = nil
            return .nothing
        }
        let since = leaderlessSince ?? now
        leaderlessSince = since
        guard now - since >= settings.raft.electionTimeoutMax * 3 else { return .nothing }
        // A log that was rolled back may list voters that have since left.
        let voters = status.configuration.voters.filter { !revoked.contains($0) }
        // Logs with different histories cannot be ranked.
        var (reports, lost): ([LogReport], [LogReport]) = ([], [])
        var groups = [LogReport.checksum(of: voters)]
        for id in voters where !divergence.foreign.contains(id) {
            guard let report = id == status.id ? own : exchange.peers[id]?.currentReport else { continue }
            reports.append(report)
            guard report.isAmnesiac || lostPeers.contains(id) else { continue }
            lost.append(report)
            // The last leader may have begun to demote it, and then needs the votes of the other amnesiacs.
            #if MUTANTS
            if RuntimeMutant.demotionBlocksElection.isEnabled { continue }
            #endif
            groups.append(LogReport.checksum(of: voters.filter { $0 != id }))
        }
        let quorum = voters.count / 2 + 1
        let best = reports.map { $0.end }.max()
        guard voters.contains(status.id), !status.configuration.isJoint, reports.count == voters.count,
            // Only the most up-to-date log can win, so its voters must be present.
            reports.allSatisfy({ $0.end != best || groups.contains($0.voters) }),
            (1..<quorum).contains(voters.count - lost.count),
            lost.count < quorum || lost.allSatisfy({ $0.end != LogEnd() }),
            // The node with the most up-to-date log goes first, because the others will vote only for such a log.
            own.end == best || reports.contains(where: { $0.end == best && !$0.isAmnesiac })
        else {
            let impasse: Impasse
            if reports.count == voters.count, lost.count >= quorum, lost.contains(where: { $0.end == LogEnd() }) {
                impasse = .lostMajority
            } else if let peer = divergence.foreign.first {
                impasse = .otherHistory(peer)
            } else if reports.count == voters.count, !exchange.peers.isEmpty, lost.count == voters.count {
                impasse = .noIntactVoter
            } else if reports.count == voters.count, voters.count - lost.count < quorum,
                reports.contains(where: { $0.voters != LogReport.checksum(of: voters) })
            {
                impasse = .differentVoters
            } else {
                impasse = .noLeader
            }
            notices.append(.logLost(evidence, impasse))
            return .nothing
        }
        for (id, report) in zip(voters, reports) { hold.ahead[id] = (report.end, .distantFuture) }
        if lost.count >= quorum { notices.append(.majorityRolledBack) }
        return .acceptLoss
    }
}
