package import MeshCore

/// Refills a node after each start, and then counts and repairs its copies, for as long as the node runs.
package struct Keeper: Procedure {
    /// A caller's wish for an audit of the cluster as it is now.
    package struct Request: Sendable {
        let time: Instant
        /// Whether the audit must begin later and rely on no earlier one; otherwise a recent one will do.
        let isThorough: Bool
        package let deadline: Instant
    }

    /// What is wrong with the node's copies.
    package struct Findings: Sendable {
        /// The refill, if it has lacked something for long, if only its promotion.
        package fileprivate(set) var lacking: Refill?
        /// The peers for whose offers the refill has waited for long.
        package fileprivate(set) var awaited: [NodeID] = []
        /// The peers that have long failed to copy what only this node has.
        package fileprivate(set) var recipients: [NodeID] = []
        /// Whether the node takes no part in its cluster, so that doing without those peers would not help.
        package fileprivate(set) var isCutOff: Bool = false
        /// The kinds of which the refill has given something up since the last findings.
        package fileprivate(set) var abandoned: [DataKind] = []
        /// The counts of the kinds that stay short of copies, and of those of which something has none.
        package fileprivate(set) var short: [CopyCount] = []
        package fileprivate(set) var lost: [CopyCount] = []
    }

    /// The time between two audits while nothing changes and nothing is missing.
    private static var quietInterval: Interval { .seconds(30) }
    /// How much each holding prolongs that, so that listing them takes a thousandth of a processor at most.
    private static var quietCost: Interval { .milliseconds(10) }
    /// The shortest time between two audits, and how much each holding prolongs it; ten times what one costs.
    private static var busyInterval: Interval { .seconds(1) }
    private static var busyCost: Interval { .microseconds(100) }
    /// How long a node may lack something before that is a problem; catching up after a restart takes less.
    private static var refillGracePeriod: Interval { .seconds(1) }
    /// How long it may wait for an offer; longer than the one chance that a peer without a link gets.
    private static var offerGracePeriod: Interval { PeerQuery.offers.timeout + .seconds(1) }

    /// `nil` if the node has no copies to lose, and audits only on request.
    package private(set) var refill: Refill?
    private var round: Refill.Round?
    private var backoff: Backoff = Backoff()
    private var lackingSince: Instant?
    private var waitingSince: Instant?
    private var soleCopies: SoleCopies = SoleCopies()
    private var stall: Stall = Stall()

    /// The latest view, with the time at which it was requested.
    private var view: (value: ClusterView, time: Instant)?
    /// When the view that is on its way was requested.
    private var inspectionTime: Instant?
    private var nextInspection: Instant = .zero
    private var hasChanged: Bool = false

    private var requests: [Request] = []
    private var isAuditing: Bool = false
    /// Whether the members of a channel have changed since the last audit began.
    private var hasNewReplicas: Bool = false
    private var last: Audit.Result?
    /// Whether an audit has ended since the node became ready.
    private var hasReviewed: Bool = false
    /// Each by the raw value of its kind.
    ///
    /// A repair takes an audit or two, and moving a copy to a new replica several.
    private var short: [LastingFault] = DataKind.allCases.map { _ in LastingFault(gracePeriod: .seconds(2)) }
    private var lost: [LastingFault] = DataKind.allCases.map { _ in LastingFault(gracePeriod: .seconds(15)) }
    private var findings: Findings = Findings()
    private var hasNewFindings: Bool = false

    /// - Parameter hasLostData: Whether the node has lost data in an earlier run, and has not refilled since.
    package init(hasCopies: Bool, hasLostData: Bool = false, at now: Instant) {
        refill = hasCopies ? Refill(hasLostData: hasLostData, at: now) : nil
    }

    package var isFinished: Bool { false }

    package var deadline: Instant? { [inspectionDeadline, stall.deadline].compactMap { $0 }.min() }

    private var inspectionDeadline: Instant? {
        guard refill != nil, round == nil, inspectionTime == nil else { return nil }
        return hasChanged ? .zero : nextInspection
    }

    /// Whether the node has what its peers hold for it.
    package var isReady: Bool { refill?.isReady ?? true }

    /// Whether it is ready, has passed on what it has written alone, and has caught up after any stall.
    package var passesProbe: Bool { refill == nil || isReady && soleCopies.areShared && stall.isOver }

    /// Whether its answers take account of every loss of the log; see ``ClusterView/lostLogCount``.
    package func knows(lostLogCount: UInt64) -> Bool { refill == nil || view?.value.lostLogCount == lostLogCount }

    /// The kinds of which the node still lacks something; `nil` once the refill has finished.
    package var refilling: [DataKind]? { refill.flatMap { $0.isFinished ? nil : $0.kinds } }

    /// The kinds of which something has no known copy, but not for long enough to be reported as lost.
    package var doubtful: [DataKind] { DataKind.allCases.filter { lost[Int($0.rawValue)].isInDoubt } }

    /// Returns the findings if they may have changed since the last call.
    package mutating func takeFindings() -> Findings? {
        guard exchange(&hasNewFindings, with: false) else { return nil }
        defer { findings.abandoned = [] }
        return findings
    }

    /// Notes a new link or leader, for which a refill may be waiting.
    package mutating func noteChange() { hasChanged = true }

    /// Notes that a node has joined or left a channel, which may then have a single copy.
    package mutating func noteNewReplicas() {
        #if MUTANTS
        if RuntimeMutant.singleCopyReportedLate.isEnabled { return }
        #endif
        hasNewReplicas = true
    }

    package mutating func noteStall() { if refill != nil { stall.note() } }

    /// Lets the node become ready without some peers.
    package mutating func excuse(_ peers: [NodeID]) {
        if refilling != nil { refill?.excuse(peers) }
        soleCopies.excuse(peers)
        hasChanged = true
    }

    package mutating func requestAudit(isThorough: Bool, within timeout: Interval, at now: Instant) -> Request {
        requests.append(Request(time: now, isThorough: isThorough, deadline: now + timeout))
        return requests[requests.count - 1]
    }

    /// Returns the audit for a request, once there is one.
    package func audit(for request: Request) -> Audit.Result? {
        hasView(for: request) && hasAudit(for: request) ? last : nil
    }

    private func hasView(for request: Request) -> Bool {
        view.map { $0.time >= max(request.time, last?.endTime ?? .zero) } ?? false
    }

    private func hasAudit(for request: Request) -> Bool {
        guard let last, last.view == view?.value else { return false }
        guard request.isThorough else { return request.time - last.endTime < Self.pause(after: last) }
        return last.isThorough && last.startTime >= request.time
    }

    private static func pause(after audit: Audit.Result) -> Interval {
        busyInterval + busyCost * Int64(audit.itemCount)
    }

    // MARK: - Steps

    package mutating func advance(at now: Instant) -> [DataAction] {
        requests = requests.filter { now < $0.deadline && audit(for: $0) == nil }
        let reads: [DataAction] = stall.advance(at: now)
        let isDue: Bool = inspectionDeadline.map { $0 <= now } == true || !requests.allSatisfy(hasView)
        guard inspectionTime == nil, isDue else { return reads }
        (inspectionTime, hasChanged) = (now, false)
        return reads + [.inspect]
    }

    package mutating func handle(_ result: DataResult, of action: DataAction, at now: Instant) -> [DataAction] {
        switch (action, result) {
        case (.inspect, .view(let new)):
            if new.lostLogCount != view?.value.lostLogCount ?? 0 {
                if refill?.isFinished == true { refill = Refill(at: now) }
                refill?.noteLostData()
            }
            if !new.isInCluster { soleCopies.noteAbsence(until: now) }
            view = (new, inspectionTime.take() ?? now)
            nextInspection = now + Self.busyInterval
            guard round == nil, refill?.isFinished == false else { return beginAudit(at: now) }
            round = Refill.Round(in: new)
            return continueRound(at: now) { $0.begin(&$1, at: now) }
        case (.audit, _):
            isAuditing = false
            guard case .count(let audit) = result else { return [] }
            return review(audit)
        case (.askForOffer(let peer, _), _) where refilling != nil:
            refill?.receive(result.items, from: peer)
            hasChanged = true
            return []
        case (.readStore, _):
            stall.handle(result, retryingAt: now + Self.busyInterval)
            soleCopies.noteAbsence(until: now)
            hasChanged = true
            return []
        case (.ask, _), (.check, _), (.fetch, _):
            return continueRound(at: now) { $0.handle(result, of: action, &$1, at: now) }
        case _: return []
        }
    }

    private mutating func continueRound(at now: Instant, _ step: (inout Refill.Round, inout Refill) -> [DataAction])
        -> [DataAction]
    {
        guard var round = round.take(), var refill = refill.take() else { return [] }
        var actions: [DataAction] = step(&round, &refill)
        if round.isFinished {
            findings.abandoned += refill.advance(in: round.view, at: now)
            if refill.isFinished, refill.hasLostData { actions.append(.finishRefill) }
            waitingSince = refill.awaited.isEmpty || refill.isReady ? nil : waitingSince ?? now
            findings.awaited = now - (waitingSince ?? now) >= Self.offerGracePeriod ? refill.awaited : []
            findings.isCutOff = refill.impediment == .cutOff
            lackingSince = refill.kinds.isEmpty && refill.impediment != .awaitsPromotion ? nil : lackingSince ?? now
            findings.lacking = now - (lackingSince ?? now) >= Self.refillGracePeriod ? refill : nil
            hasNewFindings = true
            // What has just been requested arrives within a round trip.
            if round.hasRequested { backoff = Backoff() }
            nextInspection = refill.isReady ? now + Self.busyInterval : backoff.next(after: now)
        }
        (self.round, self.refill) = (round.isFinished ? nil : round, refill)
        return actions + beginAudit(at: now)
    }

    private mutating func beginAudit(at now: Instant) -> [DataAction] {
        let waiting: [Request] = requests.filter { hasView(for: $0) && !hasAudit(for: $0) }
        guard let view = view?.value, !isAuditing, !waiting.isEmpty || isAuditDue(in: view, at: now) else { return [] }
        (isAuditing, hasNewReplicas) = (true, false)
        return [.audit(Audit(of: view.own, in: view, after: waiting.contains { $0.isThorough } ? nil : last, at: now))]
    }

    private func isAuditDue(in view: ClusterView, at now: Instant) -> Bool {
        guard view.isInCluster, refill?.isReady == true else { return false }
        guard let last, hasReviewed, last.startTime >= soleCopies.lastAbsence else { return true }
        let isSettling: Bool = hasNewReplicas || !soleCopies.areShared || last.view != view
        let isBusy: Bool = isSettling || (short + lost).contains { $0.isSuspected }
        let quiet: Interval = Self.quietInterval + Self.quietCost * Int64(last.itemCount)
        return now - last.endTime >= (isBusy ? Self.pause(after: last) : quiet)
    }

    private mutating func review(_ audit: Audit.Result) -> [DataAction] {
        last = audit
        hasReviewed = refill?.isReady == true
        // A node that is cut off, refilling or leaving has no sound idea of what should be where.
        guard audit.view.isInCluster, refill?.isReady == true, view?.value.isDeparting == false else { return [] }
        for count in audit.counts {
            let index: Int = Int(count.kind.rawValue)
            short[index].note(count.short.keys, at: audit.startTime)
            lost[index].note(count.lost.keys, at: audit.startTime)
            findings.short =
                findings.short.filter { $0.kind != count.kind } + (short[index].isEstablished ? [count] : [])
            findings.lost = findings.lost.filter { $0.kind != count.kind } + (lost[index].isEstablished ? [count] : [])
        }
        soleCopies.review(audit)
        (findings.recipients, hasNewFindings) = (soleCopies.awaited, true)
        return audit.isComplete && !audit.view.members.isEmpty ? [.publish(audit.summary)] : []
    }
}
