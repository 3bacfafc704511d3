import MeshCore

/// Admitting the application's requests, and routing them to channels.
extension DurableChannelHost {
    mutating func handle(_ call: Context.Call, at now: ClockReading) {
        do throws(Failure) {
            if try admit(call, at: now), let answer = try serve(call, at: now) { context.answer(call.caller, answer) }
        } catch {
            context.fail(call.caller, error)
        }
    }

    /// Returns `nil` if a channel has taken the request over, or it needs no answer.
    private mutating func serve(_ call: Context.Call, at now: ClockReading) throws(Failure) -> ChannelAnswer<Platform>?
    {
        switch call.request {
        case .append(let name, _, _, _), .inspect(let name):
            try open(name, rejoins: call.request.isAppend, at: now)
            visit(name) { $0.serve(call, at: now) }
        case .command(let name, let command):
            try open(name, rejoins: false, at: now)
            visit(name) { $0.perform(command, at: now) }
        case .perform(let name, let action):
            if action == .leave || action == .delete {
                try checkName(name)
                // Earlier edits of this step must be stored first.
                advance(at: now)
                if left.contains(name) { return .flags([false]) }
            }
            try open(name, rejoins: action == .join, at: now)
            visit(name) { $0.perform(action, for: call.caller, at: now) }
        case .deleteEverywhere(let name): try deleteEverywhere(name, for: call.caller, at: now)
        case .health(let name):
            try open(name, rejoins: false, at: now)
            return .channels(self[name].map { [$0] } ?? [])
        case .sync(let name, with: let peer):
            try checkLink(to: peer)
            publishProgress(at: now)
            try open(name, rejoins: false, at: now)
            visit(name) { $0.sync(with: peer, for: .sync(call.caller), at: now) }
        case .syncAll(with: let peer): try syncAll(with: peer, for: call.caller, at: now)
        case .depart(let keepers): try depart(keepers: keepers, for: call.caller, at: now)
        case .cancelDeparture: peers.departureCount = max(0, peers.departureCount - 1)
        case .holdings: return .holdings(try holdings(at: now))
        case .confirm(let holdings, of: let asker): return .flags(confirm(holdings, of: asker, at: now))
        case .expects(let names, from: let peer): return .flags(expects(names, from: peer))
        case .reconcile(let names, with: let peer): reconcile(names, with: peer, at: now)
        case .list: return .names(try listed { $0.name })
        case .readWarning(let name):
            return .warning(
                visit(name) { $0.exists ? $0.readWarning : ChannelRefusalText.unknownChannel(name) }.flatMap { $0 })
        case .healthOfAll:
            try checkFiles(at: now)
            return .channels(try listed { $0.name }.compactMap { self[$0] })
        case .stored(let name, let publishes):
            if publishes { peers.needsProgressPublished = true }
            advance(at: now)
            return .channels(try listed { name == nil || $0.name == name ? $0.name : nil }.compactMap { self[$0] })
        }
        return nil
    }

    /// Returns whether a request may be served now; otherwise its channel has taken it over.
    private mutating func admit(_ call: Context.Call, at now: ClockReading) throws(Failure) -> Bool {
        let name: Bytes
        var (isJoin, needsRole) = (false, true)
        switch call.request {
        case .perform(let target, .join): (name, isJoin) = (target, true)
        case .perform(let target, .create):
            try open(target, rejoins: true, at: now)
            visit(target) { $0.admitCreation(call, at: now) }
            return false
        case .perform(let target, .leave), .perform(let target, .delete), .perform(let target, .acceptLoss):
            (name, needsRole) = (target, false)
        case .health(let target) where read(target, { $0.phase }) != nil: return true
        case .append(let target, _, _, _), .inspect(let target), .perform(let target, _), .health(let target),
            .sync(let target, _):
            name = target
        case .command(let target, _):
            guard let error = omittedCreator(of: target) else { return true }
            // The caller awaits no answer.
            context.report(.presenceRefused, subject: target.description, "the presence is not announced: \(error)")
            throw error
        case _: return true
        }
        guard name.count > Channel.Address.nameLimit else {
            if !isJoin, let error = omittedCreator(of: name) { throw error }
            if call.request.isAppend, !hasFiles(name) { try checkIsNoOthersClosedChannel(name) }
            // Without the list, a new open channel may have the name of a closed one.
            guard call.request.isAppend, let text = listingFailure?.text else { return true }
            try open(name, rejoins: true, at: now)
            guard hasFiles(name) else { throw .storage(.explained(text)) }
            return true
        }
        guard needsRole else { return true }
        try open(name, rejoins: call.request.isAppend || isJoin, at: now)
        return visit(name) { $0.admit(call, at: now) } == true
    }

    /// Refuses to create an open channel by an edit that may be meant for a closed one, in which this node has no role.
    private func checkIsNoOthersClosedChannel(_ name: Bytes) throws(Failure) {
        if platform.memberships.isOnlyClosedChannel(name) { throw .closedElsewhere(name) }
        guard platform.hasForgottenPeers, peers.linked.isEmpty, peers.links.cluster.contains(where: { $0 != id }) else {
            return
        }
        throw .creatorOmitted(
            "nothing was done: this node has lost its log and has reached no peer since, so \"\(name)\" may be a "
                + "closed channel; start a peer, or for an open channel run "
                + "\"mesh channel join FOLDER \(name) --open\" first")
    }

    func hasFiles(_ name: Bytes) -> Bool { read(name) { $0.hasFiles } == true }

    /// Returns an error if this node lacks the open channel of a name, but has or has left a closed one.
    ///
    /// This only catches a mistake. Which channel a name means never depends on what the node knows.
    func omittedCreator(of name: Bytes) -> Failure? {
        guard name.count <= Channel.Address.nameLimit, !hasFiles(name) else { return nil }
        let joined = names.filter { $0.count > Channel.Address.nameLimit }.compactMap { other in
            read(other) { $0.hasFiles ? $0.closed : nil }
        }
        let meant = (joined + left.keys.compactMap { ClosedChannelName(qualified: $0) }).filter { $0.resembles(name) }
        guard !meant.isEmpty else { return nil }
        let options = meant.map { Bytes($0.option(on: context.plan.key)) }.sorted(by: >).prefix(5)
        return Failure.omittedCreator(of: name, options: options.map { $0.description }.joined(separator: " or "))
    }

    private func checkLink(to peer: NodeID?) throws(Failure) {
        if let peer, !peers.linked.contains(peer) { throw .configuration("this node is not connected to \(peer)") }
    }

    private mutating func checkFiles(at now: ClockReading) throws(Failure) {
        for name in try listed({ $0.name }) {
            use(name) { channel in
                channel.retryIfAllowed(at: now)
                channel.checkFiles(at: now)
            }
        }
    }

    private mutating func syncAll(with peer: NodeID?, for caller: Platform.Caller, at now: ClockReading)
        throws(Failure)
    {
        try checkLink(to: peer)
        followReminders(at: now)
        publishProgress(at: now)
        var (summary, all) = (ChannelSyncSummary(), [Bytes]())
        if let listingFailure {
            summary.problems.append(listingFailure.text)
        } else {
            try checkFiles(at: now)
            all = try listed { $0.standing == .member || $0.problem != nil ? $0.name : nil }
        }
        if platform.memberships.hasLoss { summary.problems.append(MembershipRecords.lossText) }
        summary.channelCount = all.count
        let survey = context.beginSurvey(of: all.count, for: caller, summary: summary)
        for name in all {
            use(name) { $0.sync(with: peer, for: .syncOfAll(survey: survey, wasPaused: $0.isPaused), at: now) }
        }
    }

    private mutating func depart(keepers: SortedSet<NodeID>?, for caller: Platform.Caller, at now: ClockReading)
        throws(Failure)
    {
        peers.departureCount += 1
        if let listingFailure { throw .storage(.explained(listingFailure.text)) }
        followReminders(at: now)
        for name in names { visit(name) { $0.checkFiles(at: now) } }
        // Earlier edits of this step must be stored first.
        advance(at: now)
        let all = names.filter { name in visit(name) { $0.hasEditsToHandOver } == true }
        let survey = context.beginSurvey(of: all.count, for: caller, summary: nil)
        for name in all { use(name) { $0.depart(keepers: keepers, survey: survey, at: now) } }
    }
}
