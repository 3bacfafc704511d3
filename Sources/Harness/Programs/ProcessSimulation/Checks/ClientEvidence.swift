import HistoryCheckers
import MeshCore
import Simulator

/// The accounts of evidence of a run of processes, from its history and from the packets of its clients.
struct ClientEvidence {
    enum Progress {
        case recovered
        /// What has not succeeded again so far.
        case missing([String], EvidenceAccount.Topic)
        /// Why waiting would show nothing more.
        case undecided(String)
    }

    /// How long a client that chooses its own operations gets to come back to a key or a node; a set settles as long.
    private static let returnTime: Interval = .seconds(10)
    /// After that time a key is stuck, rather than unlucky in a conflict, if this many attempts in a row have failed.
    private static let keyAttempts: Int64 = 3

    private let cluster: ProcessCluster
    private let now: Instant
    private let activity: History.Activity
    private let ledger: ServiceLedger
    private let model: History.Model?
    /// The nodes that do not serve from a damaged disk, which is correct, and the clients that are left with them.
    private let excusedHosts: [Int]

    /// Fails if the history cannot be read, which its check reports.
    init?(_ cluster: ProcessCluster, at now: Instant) {
        guard let history = try? History(parsing: cluster.history.source) else { return nil }
        var activity = History.Activity(history)
        for (index, var call) in activity.calls.enumerated() {
            let entry: ClientHistory.Entry = cluster.history.entries[call.line - 1]
            (call.client, call.node) = (entry.route?.client ?? 0, entry.route?.node)
            call.invoked = entry.context.time
            call.completed = entry.completion.map { cluster.history.entries[$0].context.time } ?? now
            call.fault = cluster.history.faults.disturbance(from: call.invoked, to: call.completed)
            // A client prints the same for a refusal as for a node that it could not reach.
            if call.ending == .unanswered, entry.route?.isAnswered == true, entry.completion != nil {
                call.ending = .refused
            }
            activity.calls[index] = call
        }
        excusedHosts = Self.excuseDamagedNodes(in: &activity, cluster)
        (self.cluster, self.now, self.activity) = (cluster, now, activity)
        (ledger, model) = (activity.ledger(hasTimes: true), cluster.history.model ?? history.inferredModel)
    }

    /// Keeps the failures at such nodes out of the ledger, provided that another node is left.
    private static func excuseDamagedNodes(in activity: inout History.Activity, _ cluster: ProcessCluster) -> [Int] {
        let calls: [History.Activity.Call] = activity.calls
        let nodes: [Int] = (0..<cluster.nodeCount).filter { node in
            let host: Host = cluster.hosts[node]
            return host.isDamaged && (host.refusesToRun || calls.last { $0.node == node }?.ending != .succeeded)
        }
        guard !nodes.isEmpty, nodes.count < cluster.nodeCount else { return [] }
        for (index, call) in calls.enumerated() where call.ending != .succeeded && nodes.contains(call.node ?? -1) {
            activity.calls[index].ending = .declined
        }
        return nodes
            + cluster.history.writers.filter { client in nodes.contains(calls.last { $0.client == client }?.node ?? -1)
            }
    }

    private func isExcused(_ part: ServiceLedger.Part) -> Bool {
        if part.scope == .node || part.scope == .client { return excusedHosts.contains(part.number) }
        // No other client has asked for this kind or key since.
        guard part.scope != .all, let track = ledger[part], let success = track.lastSuccess else { return false }
        return excusedHosts.contains(success.client) && track.lastAsked <= track.lastServed
    }

    private var names: ServiceLedger.Names {
        ServiceLedger.Names { part in
            switch part.scope {
            case .node, .client: cluster.hosts[part.number].name
            case .kind: "\"\(activity.name(of: part))\""
            case .all, .access, .key: activity.name(of: part)
            }
        }
    }

    // MARK: Safety

    /// The rows that a history without anomalies needs.
    var coverage: EvidenceAccount {
        var account: EvidenceAccount = ledger.coverage(names, of: { !isExcused($0) }, waited: waitingPeriod)
        for (index, host) in cluster.hosts.enumerated() where host.node == nil && host.hasRunCommand {
            guard !cluster.history.writers.contains(index) else { continue }
            let advice = "let it print each invocation and completion to its standard output, as a line of JSON"
            account.open(.workload, .init("no operation of \(host.name) reached the history", advice))
        }
        // With Jepsen's five values, four swaps in five find another one.
        for kind in activity.failedKinds where kind.count >= ServiceLedger.stallCount * (kind.isOnlyDeclined ? 5 : 1) {
            let reason = "no \(kind.name) succeeded (\(kind.count) tried)"
            account.open(.operation, .init(reason, "\"mesh replay --output\" shows the lines"))
        }
        let advice = "let the clients run on, or expect \"always cluster-recovers\""
        if let (text, time) = cluster.history.faults.interruption,
            let witness = ledger[.init(.access)] ?? ledger.tracks.first,
            witness.lastServed < time
        {
            account.open(.operation, .init("no \(names.request(of: witness.part)) succeeded after \(text)", advice))
        }
        for key in unreadKeys {
            let reason = "nothing read \(activity.name(of: key)) after \(cluster.history.faults.crash?.text ?? "")"
            account.open(.key, .init(reason, "let the clients read every key again, or let Mesh drive them"))
        }
        return account
    }

    private var unreadKeys: [ServiceLedger.Part] {
        guard let crash = cluster.history.faults.crash, ledger[.init(.access)] != nil else { return [] }
        let writesReplace: Bool = [.casRegister, .keyValue, .multiRegister, .rwRegister].contains(model)
        return ledger.unreadKeys(since: crash.time, writesReplace: writesReplace)
    }

    /// When clients without a timeout could have got an answer.
    private func waitingPeriod(of part: ServiceLedger.Part) -> ClosedRange<Instant>? {
        let faults: FaultPeriods = cluster.history.faults
        if part.scope == .client, let calm = faults.calmSince {
            // One that has neither exited nor begun another operation hangs between two.
            let host: Host = cluster.hosts[part.number]
            let isRunning: Bool = cluster.driver == nil && host.node == nil && !host.launches.isEmpty
            if isRunning || isWaiting(part) { return calm...now }
        }
        guard part.scope == .all, !faults.isActive || ledger.hasWorked(sinceFaultAt: faults.lastChange) else {
            return nil
        }
        return (cluster.hasRunningClient ? now : cluster.lastClientExit).map { Instant.zero...$0 }
    }

    /// Whether a running client has an open operation that belongs to a node's or a client's row.
    private func isWaiting(_ part: ServiceLedger.Part) -> Bool {
        guard let track = ledger[part], track.failureCount > 0 else { return false }
        return cluster.history.openRoutes.contains { route in
            !cluster.hosts[route.client].launches.isEmpty
                && (part.scope == .client ? route.client : part.scope == .node ? route.node : nil) == part.number
        }
    }

    // MARK: Progress

    /// Returns whether each kind of operation, node, key and client has been served again.
    ///
    /// - Parameter canWait: Whether the run continues while something is missing.
    func progress(since start: Instant, canWait: Bool) -> Progress {
        let isEarly: Bool = canWait && now < start + Self.returnTime
        guard ledger.tracks.first?.lastServed ?? ServiceLedger.never >= start else {
            if cluster.hosts.count(where: \.refusesToRun) * 2 >= cluster.nodeCount, !isEarly {
                return .undecided("no majority is left, because nodes refuse to run on their damaged disks")
            }
            return .missing(["no operation has succeeded again"], .operation)
        }
        let calm: Instant = min(cluster.history.faults.lastChange, start)
        var (missing, undecided) = (EvidenceAccount(), EvidenceAccount())
        func open(_ part: ServiceLedger.Part, in account: inout EvidenceAccount, _ advice: String = "") {
            // A damaged node gets some time to return, perhaps with wrong data.
            guard isEarly || !isExcused(part) else { return }
            account.open(part.scope.topic, .init("no \(names.request(of: part)) has succeeded again", advice))
        }
        // A kind that each client makes only once need not recur.
        for track in ledger.tracks where track.part.scope == .kind && track.lastServed < start {
            if track.requestCount > cluster.history.writers.count { open(track.part, in: &missing) }
        }
        for track in ledger.individualTracks {
            let standing: ServiceLedger.Standing = ledger.standing(of: track, calmSince: calm, checkedSince: start)
            // Any error looks like the refusal of a standby, so some node must serve each client.
            guard standing.isOpen || (standing == .standingBy && track.part.scope == .client) else { continue }
            let isAsked: Bool = now - track.lastAsked < Self.returnTime || isWaiting(track.part)
            let isStuck: Bool = track.part.scope != .key || track.failureCount >= Self.keyAttempts
            if isAsked, isEarly || (isStuck && track.lastAsked > track.lastServed && standing != .standingBy) {
                open(track.part, in: &missing)
            } else if let advice = adviceIfOpen(track, standing, calmSince: calm) {
                if isEarly { open(track.part, in: &missing) } else { open(track.part, in: &undecided, advice) }
            }
        }
        if let topic = missing.openTopic { return .missing(missing.openReasons, topic) }
        if isEarly, !unreadKeys.isEmpty || isSettling { return .missing(["not all data has been read again"], .key) }
        return undecided.gap.map { .undecided("\($0.reason): \($0.advice)") } ?? .recovered
    }

    /// Returns how to close the row of a part that waiting does not help; `nil` if the clients may leave it.
    private func adviceIfOpen(_ track: ServiceLedger.Track, _ standing: ServiceLedger.Standing, calmSince calm: Instant)
        -> String?
    {
        if standing == .standingBy { return "if its node is a standby, keep the clients away from it with \"on\"" }
        guard track.lastServed < calm else { return nil }
        if track.part.scope == .client, track.lastAsked >= calm { return "let it keep trying" }
        // A former leader need not be asked again, but it must take part.
        let isSilent: Bool = cluster.lastHeard[track.part.number] ?? .zero < calm
        return track.part.scope == .node && track.lastSuccess != nil && isSilent ? "let a client ask that node" : nil
    }

    /// Whether the replicas of a set need more time before its check can decide.
    private var isSettling: Bool {
        if model == .setFull, case .unknown = cluster.history.check(ProcessProperties.history) { true } else { false }
    }
}
