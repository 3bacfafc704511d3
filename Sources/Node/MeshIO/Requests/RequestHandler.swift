package import MeshCore

extension Mesh.Problem.Kind {
    /// A large gossip value lacks chunks, and no more arrive; the subject is its key.
    static let valueIncomplete: Self = Self("gossip-value-incomplete")
    /// The Raft group has fewer voters than it wants, and no learner could be promoted.
    static let votersMissing: Self = Self("voters-missing")
    /// Some broadcasts of the node that is the subject have not arrived.
    static let messagesMissed: Self = Self("messages-missed")
}

/// Connects a ``RequestTracker`` with the application: it keeps the callbacks, and publishes the node's events.
package struct RequestHandler {
    var tracker: RequestTracker
    let notifier: Notifier
    let bft: BFTHost?
    private var pending: [RequestToken: Request] = [:]
    private var subscriptions: [RequestToken: KeySubscription] = [:]
    private var lastToken: RequestToken = 0
    private var doneCount: Int = 0
    private var trustChanges: [TrustChange] = []
    /// The nodes whose keys are revoked.
    private(set) var revoked: Set<NodeID> = []
    private let enabled: (raft: Bool, swim: Bool, heartbeat: Bool)
    private(set) var duplicateCommands = DuplicateCommandIndices()
    private var secureInbox: SecureInbox
    var applyTimes: ApplyTimes = ApplyTimes()
    var broadcasts: BroadcastTally = BroadcastTally(run: .random(in: 0 ... .max))
    private let id: NodeID
    private var shutdown = GracefulShutdown()

    init(_ configuration: Mesh.Configuration, _ notifier: Notifier, _ secureInbox: SecureInbox) {
        self.secureInbox = secureInbox
        self.id = configuration.node.id
        self.notifier = notifier
        self.bft = configuration.bftHost
        let (node, random) = (configuration.node, Random(seed: .random(in: .min ... .max)))
        self.tracker = RequestTracker(node, timeout: configuration.operationTimeout, random: random)
        self.enabled = (node.raft != nil, node.swim != nil, node.heartbeat != nil)
    }

    /// Commands for the node; the caller drains it.
    var commands: [MeshNode.Command] {
        _read { yield tracker.effects.commands }
        _modify { yield &tracker.effects.commands }
    }

    /// The next deadline, at which the handler must run even without an event.
    var nextDeadline: Instant? {
        [tracker.nextDeadline, shutdown.nextDeadline, broadcasts.nextDeadline].lazy.compactMap { $0 }.min()
    }

    /// Whether the shutdown that the application requested has finished.
    var isFinished: Bool { shutdown.isFinished }

    /// Removes and returns the trust changes for nodes that have left the group, including this node once it has shut
    /// down.
    mutating func takeTrustChanges() -> [TrustChange] {
        exchange(&trustChanges, with: []) + (isFinished && shutdown.hasLeftGroup ? [.shutOut(id)] : [])
            + (bft?.takeTrustChanges() ?? [])
    }

    /// Returns the number of operations completed since the last call.
    mutating func takeDoneCount() -> Int { exchange(&doneCount, with: 0) }

    /// Counts an operation that has failed before it reached the handler.
    mutating func noteRefusal() { doneCount += 1 }

    /// Records nodes whose keys are revoked, so that they are removed from the group.
    mutating func note(revoked nodes: [NodeID], at now: Instant) {
        revoked.formUnion(nodes)
        tracker.members.note(revoked: nodes, at: now)
        notifier.problems.checkMarkersSoon()
    }

    /// Notes a message that the node is about to process.
    mutating func note(_ message: Gossip.Message, from peer: NodeID, _ node: borrowing MeshNode, at now: ClockReading) {
        switch message {
        case .push(let entries), .entries(let entries):
            if entries.contains(where: { SharedWarnings.isMarker($0.key) }) { notifier.problems.checkMarkersSoon() }
        case .digest, .summary, .symbols, .more, .want: break
        }
        tracker.note(message, from: peer, node, at: now)
    }

    /// Processes a request that needs neither the transport nor the loop.
    mutating func take(_ request: Request, at now: Instant, _ node: borrowing MeshNode, peers: borrowing PeerTable) {
        lastToken += 1
        if let operation = request.operation(peers) {
            // The service limits its own operations.
            if let bft, tracker.refusal(of: operation) == nil, bft.take(request) { return doneCount += 1 }
            pending[lastToken] = request
            tracker.take(operation, for: lastToken, node, at: now)
            return deliverReports()
        }
        switch request {
        case .command(let command): tracker.perform(command)
        case .subscribe(let subscription):
            subscriptions[lastToken] = subscription
            if let pattern = subscription.pattern { tracker.subscribe(pattern, for: lastToken) }
        case .unsubscribe(let subscription):
            subscription.end()
            guard let token = subscriptions.first(where: { $0.value === subscription })?.key else { return }
            subscriptions[token] = nil
            tracker.unsubscribe(token)
        case .stop(let leavesGroup): tracker.stop(leavesGroup: leavesGroup, at: now)
        case _: invariant(false, "the loop serves the other requests itself")
        }
    }

    /// Sends new operations, and retries or expires those in flight when a check is due.
    mutating func advance(_ node: borrowing MeshNode, _ running: RunningNodes, at now: Instant) {
        tracker.advance(node, running, at: now)
        deliverReports()
        for command in shutdown.advance(at: now) {
            commands.append(command)
            if enabled.heartbeat, case .swim(.leave) = command { commands.append(.heartbeat(.stop)) }
        }
        for command in notifier.problems.reconcileWarnings(with: node, revoked: revoked, at: now) {
            tracker.write(command)
        }
        if duplicateCommands.isFull, let log = node.raft?.log { duplicateCommands.compact(before: log.baseIndex) }
    }

    /// Fails every operation because the node is stopping.
    mutating func end(_ error: MeshError) {
        tracker.failAll()
        deliverReports(stoppedBy: error)
        for subscription in subscriptions.values { subscription.end() }
    }

    /// Passes the tracker's reports on to those who wait for them.
    mutating func deliverReports(stoppedBy error: MeshError = .notRunning) {
        while let report = tracker.effects.reports.popFirst() {
            switch report {
            case .completed(let token, let result):
                guard let request = pending.removeValue(forKey: token) else { continue }
                if request.isOperation { doneCount += 1 }
                switch result {
                case .success(let answer): request.answer(answer)
                case .failure(.stopped): request.refuse(error)
                case .failure(let failure): request.refuse(MeshError(failure))
                }
            case .changed(let token, let key, let value, let version):
                subscriptions[token]?.publish(Mesh.Change(key: key, value: value, version: version))
            case .stalled(let key, true):
                notifier.problems.raise(.valueIncomplete, subject: "\(key)", severity: .warning, Self.stalledText(key))
            case .stalled(let key, false): notifier.problems.clear(.valueIncomplete, subject: "\(key)")
            case .voters(let shortage?):
                notifier.problems.raise(
                    .votersMissing, severity: .warning,
                    "only \(shortage.voters) of the \(shortage.wanted) wanted voters vote; start the learners, so that "
                        + "the leader can promote one, and remove those that are lost. To keep fewer voters, run "
                        + "\"mesh voters FOLDER --count \(shortage.voters)\"")
            case .voters(nil): notifier.problems.clear(.votersMissing)
            case .synced(let peer): notifier.publish(Mesh.Event(.synced, peer: peer))
            case .revoke(let key): trustChanges.append(.revoke(key))
            case .shutOut(let node): trustChanges.append(.shutOut(node))
            case .stop(let hasLeftGroup): shutdown.begin(hasLeftGroup: hasLeftGroup, hasGroup: enabled.raft)
            }
        }
    }

    /// The warning about a large gossip value that lacks chunks.
    package static func stalledText(_ key: Bytes) -> String {
        "the large gossip value \(key) has arrived only in part, so it cannot be read; start the node that wrote it, "
            + "or write or delete the key again"
    }
}

// MARK: - Outputs of the node

extension RequestHandler {
    mutating func handle(_ output: MeshNode.Output, at time: ClockReading) {
        tracker.handle(output, at: time.elapsed)
        deliverReports()
        switch output {
        case .applied(let index, _, .refused, _), .applied(let index, _, _, isRepeat: true):
            duplicateCommands.noteDuplicate(at: index)
        case .raft(let output): handle(output, wall: time.wall)
        case .gossip(.ignored(let reason)): notifier.report(reason)
        case .swim(let output): notifier.handle(output)
        case .heartbeat(let output): notifier.handle(output, decidesMembership: !enabled.swim)
        case .broadcast(let output): handle(output, at: time.elapsed)
        case _: break
        }
    }

    private mutating func handle(_ output: Raft.Output, wall: Instant) {
        shutdown.handle(output)
        switch output {
        case .installed(let index, _, _):
            duplicateCommands.start = index
            notifier.publish(Mesh.Event(.applied, index: index))
        case .leaderChanged(let leader, let term):
            notifier.publish(Mesh.Event(.leaderChanged, peer: leader, text: "term \(term)", term: term))
        case .apply(let entries):
            guard let last = entries.last else { return }
            applyTimes.noteApplied(upTo: last.index, at: wall)
            notifier.publish(Mesh.Event(.applied, index: last.index))
        case .ignored(let reason): notifier.report(reason)
        case _: break
        }
    }

    private func publish(_ envelope: Broadcast.Envelope, isToAll: Bool) {
        let deliver: @Sendable (Mesh.Message) -> Void = { [notifier, subscriptions] message in
            notifier.publish(Mesh.Event(.message, peer: message.sender, message: message))
            for subscription in subscriptions.values where subscription.publish(message) { notifier.events.noteLoss() }
        }
        if !secureInbox.take(envelope, deliver: deliver) { deliver(Mesh.Message(envelope, isToAll: isToAll)) }
    }

    mutating func reportMissedBroadcasts(at now: Instant) {
        for (sender, count) in broadcasts.takeGaps(at: now) {
            let text: String = "\(count) \(count == 1 ? "broadcast" : "broadcasts") of \(sender) did not arrive"
            for subscription in subscriptions.values { subscription.noteMissed(count) }
            notifier.publish(Mesh.Event(.messagesMissed, peer: sender, text: text))
            notifier.problems.report(.messagesMissed, subject: "\(sender)", text)
        }
    }

    private mutating func handle(_ output: Broadcast.Output, at now: Instant) {
        guard !secureInbox.concernsReceipt(output) else { return }
        switch output {
        case .sent(let id, _): broadcasts.noteSent(id)
        case .delivered(let envelope):
            broadcasts.noteArrival(envelope.id, at: now)
            publish(envelope, isToAll: true)
        case .received(let envelope): publish(envelope, isToAll: false)
        case .confirmed(let id, by: let node):
            notifier.publish(Mesh.Event(.messageConfirmed, peer: node, messageID: id))
        case .undeliverable(let id, to: let node):
            notifier.publish(Mesh.Event(.messageUndeliverable, peer: node, messageID: id))
            notifier.problems.report(
                .messageUndeliverable, subject: "\(node)", isLogged: false, "\(node) did not acknowledge a message")
        case .ignored(let reason, from: let peer): notifier.report(reason, from: peer)
        case .sentDirect, .rejected, .ended: break
        }
    }
}
