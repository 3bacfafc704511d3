package import MeshCore

extension ServiceLedger {
    /// The words of a front end for its parts and instants.
    package struct Names {
        package var name: (Part) -> String
        package var instant: (Instant) -> String
        /// Whether reads are told from writes; those of a protocol's own operations are not.
        package var hasReads: Bool = true

        package init(name: @escaping (Part) -> String, instant: @escaping (Instant) -> String = { "\($0)" }) {
            (self.name, self.instant) = (name, instant)
        }

        /// Names one request of a part, such as `write of k3`.
        package func request(of part: Part) -> String {
            let access: String = !hasReads ? "operation" : part.isWrite ? "write" : "read"
            switch part.scope {
            case .all: return "operation"
            case .access: return access
            case .kind: return name(part)
            case .node: return "\(access) at \(name(part))"
            case .key: return "\(access) of \(name(part))"
            case .client: return "operation of \(name(part))"
            }
        }
    }

    /// The fewest unsuccessful operations that show a lack of progress.
    ///
    /// Operations that succeed at a steady rate miss ten expected successes in a row with a chance below e^-10.
    package static var stallCount: Int64 { 10 }

    /// The numbers of kinds, nodes, keys and clients that were served.
    package var counts: EvidenceAccount { counts(usedBefore: .distantFuture) }

    /// The same without the clients that begin later, as those of an audit do.
    package func counts(usedBefore end: Instant) -> EvidenceAccount {
        var account = EvidenceAccount()
        for scope in [Scope.kind, .node, .key, .client] {
            let served: Int = tracks.count { track in
                track.part.scope == scope && track.lastSuccess != nil && (scope != .client || track.firstUse < end)
                    && (!track.part.isWrite || self[Part(scope, track.part.number)]?.lastSuccess == nil)
            }
            account.count(scope.topic, closed: served)
        }
        return account
    }

    // MARK: Safety

    /// The rows of a claim about safety, which says nothing about a part that has stopped being served.
    ///
    /// - Parameter waited: For clients without a timeout: from when no fault was active, and until when they waited.
    package func coverage(
        _ names: Names, of isCovered: (Part) -> Bool = { _ in true },
        waited: (Part) -> ClosedRange<Instant>? = { _ in nil }
    ) -> EvidenceAccount {
        var account: EvidenceAccount = counts
        for scope in Scope.allCases where account.rows.isEmpty {
            for track in tracks where track.part.scope == scope && isCovered(track.part) {
                guard hasStalled(track) || waited(track.part).map({ track.isSilent(during: $0) }) == true else {
                    continue
                }
                let time: String = track.lastSuccess.map { " after \(names.instant($0.time))" } ?? ""
                let reason = "no \(names.request(of: track.part)) succeeded\(time)"
                account.open(scope.topic, EvidenceAccount.Gap(reason, scope.advice))
            }
        }
        return account
    }

    /// Whether the requests of a part have failed too often for chance, up to the last one.
    private func hasStalled(_ track: Track) -> Bool {
        // Clients that wait or retry make few requests. Two timeouts of 5 s in a row may be due to lost messages.
        if track.part.scope == .all, busyTime > max(track.longestPause * 2, .seconds(15)) { return true }
        let all: Track = tracks[0]
        guard let misses = track.misses, all.answerCount > 0,
            !hasTimes || misses.last - misses.first > max(track.longestPause, Self.faultDelay)
        else { return false }
        func isTooMany(atRateOf other: Track) -> Bool {
            misses.count * other.answerCount >= Self.stallCount * other.requestCountAtAnswer
        }
        switch track.part.scope {
        case .all, .access, .kind:
            let isMajority: Bool = misses.count >= max(track.requestCountAtAnswer, Self.stallCount)
            return track.answerCount > 0 && (isTooMany(atRateOf: track) || isMajority)
        case .node, .client:
            // One that was given up long before the end has been replaced, as after a failover.
            guard all.lastAsked - track.lastAsked <= track.lastAsked - misses.first else { return false }
            fallthrough
        case .key:
            // A part with few answers has no rate of its own.
            return isTooMany(atRateOf: track) && (track.answerCount >= Self.stallCount || isTooMany(atRateOf: all))
        }
    }

    /// Returns the keys with an acknowledged write from before a crash that no read has looked at since.
    ///
    /// - Parameter writesReplace: Whether a later write leaves nothing of an earlier one to look at.
    package func unreadKeys(since crash: Instant, writesReplace: Bool) -> [Part] {
        tracks.compactMap { track in
            guard track.part.scope == .key, track.part.isWrite, track.answerCount > 0,
                (writesReplace ? track.lastServed : track.firstUse) < crash
            else { return nil }
            let reads = Part(.key, track.part.number)
            return self[reads]?.lastServed ?? Self.never < crash ? reads : nil
        }
    }

    // MARK: Progress

    /// How a part stands after the faults.
    package enum Standing: Sendable {
        case served
        /// A node that answers but leaves the work to others, as it always has; or a client of such a node.
        case standingBy
        /// It gets answers, but no service.
        case refused
        case unserved

        package var isOpen: Bool { self == .refused || self == .unserved }
    }

    /// Returns whether a node, key or client has been served since the faults ended, with no failure after that.
    ///
    /// - Parameters:
    ///   - calm: When the last fault ended.
    ///   - start: When the check of recovery began. Any later success counts, and later parts have no row.
    package func standing(of track: Track, calmSince calm: Instant, checkedSince start: Instant) -> Standing {
        let isRead: Bool = track.part.scope == .key && !track.part.isWrite
        if track.firstUse >= start || (isRead && self[Part(.access)] == nil) { return .served }
        if isRead, track.requestCount == 0, track.firstUse >= calm { return .served }
        let due: Instant = min(start, max(calm, track.lastAsked))
        if track.lastServed >= due { return .served }
        guard let refusal = track.lastRefusal, refusal.time >= due else { return .unserved }
        guard track.part.scope != .key, let number = refusal.node,
            let node = self[Part(.node, number, isWrite: refusal.isWrite)]
        else { return .refused }
        return !node.servesBesideOthers && node.lastServed < due ? .standingBy : .refused
    }

    /// The tracks of the nodes, keys and clients.
    package var individualTracks: [Track] { tracks.filter { $0.part.scope.rawValue >= Scope.node.rawValue } }
}

extension ServiceLedger.Track {
    /// Whether a node has taken turns with others, five times and for one in eight of its successes.
    ///
    /// Nodes that share the clients do so for half or more. A leader that loses and regains its office does not.
    package var servesBesideOthers: Bool { turnCount >= 5 && turnCount * 8 >= successCount }

    /// Whether a request has been open for the time of ten answers, a tenth of the run, and longer than ever before.
    fileprivate func isSilent(during period: ClosedRange<Instant>) -> Bool {
        guard part.scope == .client || lastAsked > max(lastServed, lastRefusal?.time ?? ServiceLedger.never) else {
            return false
        }
        let activity: Interval = max(lastAnswer - firstUse, .zero)
        let expected: Interval = activity / max(answerCount, 1) * ServiceLedger.stallCount
        // One client may wait for a few retransmissions of TCP, which double from 200 ms.
        let least: Interval = part.scope == .all ? .zero : .seconds(5)
        let silence: Interval = period.upperBound - max(lastAnswer, firstUse, period.lowerBound)
        return silence > max(expected, activity / 10, longestTimeBetweenAnswers, least)
    }
}

extension ServiceLedger.Scope {
    package var topic: EvidenceAccount.Topic {
        switch self {
        case .all, .access, .kind: .operation
        case .node: .node
        case .key: .key
        case .client: .client
        }
    }

    fileprivate var advice: String {
        let recovers = "expect \"always cluster-recovers\" to wait for it after the faults"
        return self == .node ? recovers + ", or keep the clients away from a standby with \"on\"" : recovers
    }
}
