import MeshCore
import MeshCryptography
import MeshOverlay
import MeshRoom

/// The event loop of a node, which feeds inputs to the state machine, persists its records, and releases its effects.
struct NodeLoop<TransportType: Transport & ~Copyable, Log: CompactableStore & ~Copyable>: ~Copyable, EventLoop
where Log.Stable == MeshNode.Stable {
    var driver: NodeDriver<MeshNode, Log>
    var transport: TransportType
    private let mailbox: RequestQueue
    var handler: RequestHandler
    private let logging: Mesh.Logging?
    private var restart: NodeRestart
    let channels: ChannelHost
    let services: ServiceHost
    let copies: CopyKeeper
    let overlay: OverlayHost?
    var peers: PeerTable = PeerTable()
    var room: GuestTable
    var space: SpaceMonitor
    var signer: GossipSigner?
    private var isolation: Isolation = Isolation()
    /// Whether the links or the members have changed since the links of broadcasts were last updated.
    var hasNewTopology: Bool = false
    /// Whether a message of the failure detector may have added a link of broadcasts since then.
    private var hasSwimInput: Bool = false
    /// Whether the node was waiting for the repair of its log in the last iteration.
    private var wasAmnesiac: Bool = false
    /// The reason why this node must stop: its peers have excluded it, or use a newer format; otherwise `nil`.
    private var fatalFailure: MeshError?
    var counters = LoopCounters()
    private let metrics = NodeMetrics()
    private let startTime = SystemClock.now.elapsed
    private let standing: NodeStanding
    /// The time of the current iteration.
    private(set) var now: ClockReading = SystemClock.now
    var arrived: [TransportEvent] = []
    /// The messages of the iteration that are not the machine's.
    var envelopes: [(content: [UInt8], from: NodeID)] = []
    private var requests: [Request] = []
    /// The writes to the gossip state that wait for a first link, and until when at most.
    private var delayed: (requests: [Request], deadline: Instant)?

    init(
        _ driver: consuming NodeDriver<MeshNode, Log>, _ transport: consuming TransportType, _ mailbox: RequestQueue,
        _ handler: RequestHandler, _ logging: Mesh.Logging?, _ restart: NodeRestart,
        _ channels: ChannelHost, _ services: ServiceHost, _ copies: CopyKeeper, _ room: GuestTable
    ) {
        standing = services.configuration.standing
        standing.writeRefusal = restart.amnesiaGuard?.writeRefusal(at: .zero)
        standing.hasForgottenPeers = restart.amnesiaGuard?.hasForgottenPeers == true
        // From here on, requests are queued for the first iteration.
        mailbox.open(transport.alarm)
        channels.open { mailbox.post(.sendEnvelopes($0)) }
        signer = handler.bft == nil ? nil : services.identity.map { GossipSigner($0, services.configuration) }
        services.open(waking: transport.alarm, auditingWith: copies) { mailbox.post(.sendEnvelopes($0)) }
        handler.bft?.open(in: services, handler.notifier, waking: transport.alarm)
        let (id, notifier) = (driver.machine.id, handler.notifier)
        overlay = transport.overview.overlayHost
        overlay?.report = { event in
            let text = "\(event.kind) \(event.peer ?? id): \(event.text ?? "")"
            if event.kind == .discovered { logging?.log(.transport, .info, id, at: event.time, text) }
            notifier.publish(event)
        }
        self.space = SpaceMonitor(channels, waking: transport.alarm)
        self.driver = driver
        self.transport = transport
        self.mailbox = mailbox
        self.handler = handler
        self.logging = logging
        self.restart = restart
        self.channels = channels
        self.services = services
        self.copies = copies
        self.room = room
    }

    /// Runs until the application stops the node, its peers exclude it, or the disk fails.
    mutating func run() -> MeshError? {
        handler.applyTimes.unknownUpTo = driver.machine.raft?.log.lastIndex ?? .zero
        driver.take(.restarted, at: standing.now)
        hasNewTopology = overlay != nil
        var failure: MeshError?
        do throws(FileError) {
            try checkSpace(at: standing.now)
            try iterate()
            failure = fatalFailure
            if failure == nil { closeChannels() }
            restart.amnesiaGuard?.end(driver.machine)
            // If this fails, the records are still durable, but the shutdown looks like a crash.
            try? driver.close()
        } catch {
            failure = .storage(error)
        }
        mailbox.close()
        for request in delayed?.requests ?? [] { request.refuse(.notRunning) }
        channels.close()
        services.close()
        handler.bft?.close()
        room.host?.close()
        handler.end(failure ?? .notRunning)
        return failure
    }

    /// Closes the channels while the links are still open, and tells the peers how far each has got.
    private mutating func closeChannels() {
        channels.close()
        let envelopes = channels.memberships.farewell.filter { !peers.suspension.contains($0.peer) }
        for envelope in envelopes { transport.send(own: envelope.content, to: envelope.peer) }
        if !envelopes.isEmpty { transport.wait(until: .zero, into: &arrived) }
    }

    mutating func beginIteration() throws(FileError) -> Bool {
        guard !handler.isFinished, fatalFailure == nil else { return false }
        counters.iterations += 1
        now = standing.now
        if let failure = handler.bft?.failure { throw failure }
        if let due = driver.nextDeadline, Stall.isShown(byDelay: machineTime(now).elapsed - due) { copies.noteStall() }
        return true
    }

    mutating func perform(_ phase: LoopPhase) throws(FileError) {
        switch phase {
        case .checkLog: try checkLog()
        case .receive:
            try updateGossipKeys()
            takeArrived(at: now)
        case .checkStanding: checkStanding()
        case .forward: forward()
        case .takeRequests: try advanceRequests()
        case .release: releaseEffects(at: now)
        case .commit:
            let isWriting = driver.isWaitingForDisk
            if isWriting { transport.wait(until: .zero, into: &arrived) }
            let before = isWriting ? SystemClock.now.elapsed : .zero
            try driver.settle(at: machineTime(now))
            if isWriting { metrics.noteSync(SystemClock.now.elapsed - before) }
        case .maintain: try maintain()
        }
    }

    /// The guard is the node's one detector of a lost log, from which the channels and the services learn of it.
    private mutating func checkLog() throws(FileError) {
        if handler.tracker.pausedAt == nil, try restart.checkLog(&driver, at: now) { didRestart(at: now) }
        let isAmnesiac = driver.machine.raft?.isAmnesiac == true
        if !exchange(&wasAmnesiac, with: isAmnesiac), isAmnesiac { channels.noteLostLog() }
        if isAmnesiac || standing.hasLostData { standing.hasLostData = copies.isRefillingAfterLoss }
    }

    private mutating func forward() {
        for peer in transport.takeRelinked() where peers.reachable.contains(peer) {
            channels.greet(peer)
            handler.bft?.greet(peer)
            greetBroadcasts(of: peer, at: now)
        }
        envelopes = transport.takeOwnMessages()
        envelopes.removeAll { [suspension = peers.suspension] in suspension.contains($0.from) }
        if !envelopes.isEmpty {
            space.take(from: &envelopes)
            takeNotices()
        }
        var envelopes = exchange(&self.envelopes, with: [])
        room.unwrap(&envelopes) { transport.overview.connections[$0] != nil }
        if room.host != nil { serveGuests(&envelopes, at: now) }
        services.take(from: &envelopes)
        // A refresh that was asked for before a request must precede it.
        mailbox.take(&requests, doneCount: handler.takeDoneCount())
        services.refreshMembers(at: now.elapsed, node: driver.machine) { transport.overview }
        channels.refreshCluster(at: now.elapsed, of: driver.machine, layout: services.regions.layout) {
            Array(transport.overview.connections.keys)
        }
        if !envelopes.isEmpty {
            channels.receive(envelopes) { transport.overview.connections.mapValues(\.contact.key) }
        }
    }

    private mutating func advanceRequests() throws(FileError) {
        // A lease that serves a read must be valid after the read was requested, however long this thread was stalled.
        if !requests.isEmpty { now = standing.now }
        takeRequests(at: now)
        if handler.tracker.beginPauseIfDue(at: now.elapsed) { beginPause(at: now) }
        takeRevoked(at: now)
        if let amnesiaGuard = restart.amnesiaGuard, handler.tracker.members.isCheckDue(at: now.elapsed) {
            handler.tracker.members.peersWithSameLog = amnesiaGuard.state.peersWithSameLog
            handler.tracker.members.peersWithEmptyLog = amnesiaGuard.state.peersWithEmptyLog
        }
        let running = RunningNodes(linked: peers.linked, isSparse: transport.isSparse)
        handler.advance(driver.machine, running, at: now.elapsed)
        for change in handler.takeTrustChanges() {
            _ = transport.apply(change)
            signer?.isDue = true
        }
        try updateGossipKeys()
        while let probe = handler.tracker.members.nextProbe() { send(probe.message, to: probe.to) }
        takeCommands(at: now)
    }

    private mutating func maintain() throws(FileError) {
        handler.tracker.complete(driver.machine, at: now.elapsed)
        handler.deliverReports()
        advanceNotices()
        if space.isDue(at: now.elapsed) {
            try checkSpace(at: now)
            releaseEffects(at: now)
        }
        if handler.bft == nil, now.elapsed >= isolation.nextCheck {
            handler.notifier.problems.check(&isolation, driver.machine, peers, transport.overview, at: now.elapsed)
        }
    }

    mutating func wait() {
        // The first wait may have consumed a request's wakeup.
        let isDue =
            restartIfNeeded(at: now) || hasNewTopology || !arrived.isEmpty || !handler.commands.isEmpty
            || mailbox.hasRequests || handler.bft?.failure != nil || handler.isFinished || services.needsMembers
            || room.host?.hasEvents == true || fatalFailure != nil
        let deadline: Instant? = delayed.map { min($0.deadline, nextDeadline ?? $0.deadline) } ?? nextDeadline
        transport.wait(until: isDue ? .zero : deadline, into: &arrived)
    }

    private mutating func takeRevoked(at now: ClockReading) {
        let revoked = transport.takeRevoked()
        guard !revoked.isEmpty else { return }
        signer?.isDue = true
        handler.note(revoked: revoked, at: now.elapsed)
        channels.update(revoked: revoked)
        for peer in revoked { restart.amnesiaGuard?.state.revoked.insert(peer) }
        for peer in revoked { handler.broadcasts.forget(peer) }
        services.invalidateMembers()
        for peer in revoked { removeGuest(peer, "its key is revoked", at: now) }
        for peer in revoked { handler.notifier.problems.clear(.revokedByMember, subject: "\(peer)") }
        for peer in revoked where driver.machine.heartbeat?.status(of: peer) != nil {
            step(.heartbeat(.removePeer(peer)), at: now)
        }
    }

    private mutating func updateGossipKeys() throws(FileError) {
        guard signer?.isDue == true else { return }
        let voters: [NodeID]? = services.configuration.bftHost?.status?.voters
        guard let keys = try signer?.update(transport.overview, voters: voters) else { return }
        driver.configure { $0.requireSignatures(keys) }
    }

    private mutating func checkSpace(at now: ClockReading) throws(FileError) {
        let (bft, time): (Mesh.BFTStatus?, ClockReading) = (handler.bft?.status, machineTime(now))
        for (message, peer) in try space.measure(&driver, reachable: peers.reachable, bft: bft, at: time) {
            transport.send(own: message.content, to: peer)
        }
    }

    /// Refuses every kind of write while none could reach the cluster, and stops the node once that is final.
    private mutating func checkStanding() {
        let vote: VoterStanding.Verdict = handler.bft?.standing ?? .member
        if vote == .shutOut { fatalFailure = .shutOut }
        handler.tracker.members.clusterID = restart.amnesiaGuard?.clusterID ?? 0
        let refusal: String? =
            vote == .member ? restart.amnesiaGuard?.writeRefusal(at: now.elapsed) : BFTHost.removedText
        if exchange(&handler.tracker.writeRefusal, with: refusal) != refusal { standing.writeRefusal = refusal }
        standing.hasForgottenPeers = restart.amnesiaGuard?.hasForgottenPeers == true
        let problem: String? = standing.clockProblem
        guard exchange(&handler.tracker.datedWriteRefusal, with: problem) != problem else { return }
        guard let problem else { return handler.notifier.problems.clear(.clockWrong) }
        handler.notifier.problems.raise(.clockWrong, problem)
    }

    /// Starts a new incarnation if the recording is full, and retries the operations in flight.
    ///
    /// - Returns: Whether there are new effects.
    private mutating func restartIfNeeded(at now: ClockReading) -> Bool {
        guard !driver.isWaitingForDisk else { return false }
        switch restart.next(at: now.elapsed, isLeader: { driver.machine.raft?.leader == driver.machine.id }) {
        case .nothing: return false
        case .transferLeadership: handler.commands.append(.raft(.transfer(to: nil)))
        case .restart:
            guard let stable = driver.recordStore.stable else { return false }
            logging?.log(.raft, .info, driver.machine.id, at: now.wall, "restarted, because its recording is full")
            restart.recorder?.end(at: now)
            driver.begin(restart.makeNode(stable, at: now), at: machineTime(now))
            didRestart(at: now)
        }
        return true
    }

    private mutating func didRestart(at now: ClockReading) {
        handler.tracker.noteRestart(at: now.elapsed)
        for peer in peers.reachable { monitorHeartbeats(of: peer, at: now) }
        for peer in peers.linked { greetBroadcasts(of: peer, at: now) }
        for guest in room.guests.values { startMessages(with: guest, at: now) }
        hasNewTopology = true
    }

    /// The time for the state machine, whose timers stand still while the node is paused.
    ///
    /// It would otherwise declare all members dead, and tell them so when it resumes.
    private func machineTime(_ now: ClockReading) -> ClockReading {
        handler.tracker.pausedAt.map { ClockReading(wall: now.wall, elapsed: $0) } ?? now
    }

    mutating func step(_ command: MeshNode.Command, at now: ClockReading) {
        driver.take(.command(command), at: machineTime(now))
    }

    private mutating func send(_ message: MeshNode.Message, to peer: NodeID) {
        guard !peers.suspension.contains(peer) else { return }
        // A link that is made on demand begins with a hello of its own.
        if case .plumtree(.hello) = message, hasLinksOnDemand, !peers.linked.contains(peer) { return }
        guard room.contains(peer) else { return transport.send(message, to: peer) }
        // A tab is in no group, and would take the envelope for an ordinary message.
        if case .broadcast(.broadcast(let envelope)) = message, SecureMessaging.kind(of: envelope.payload) == .group {
            return
        }
        room.send(message, to: peer)
    }

    func log(_ text: @autoclosure () -> String, at now: ClockReading) {
        logging?.log(.transport, .info, driver.machine.id, at: now.wall, text())
    }

    private var nextDeadline: Instant? {
        guard handler.tracker.pausedAt == nil, let timer = driver.nextDeadline else { return handler.nextDeadline }
        return handler.nextDeadline.map { min($0, timer) } ?? timer
    }

    private mutating func takeArrived(at now: ClockReading) {
        var events: [TransportEvent] = []
        swap(&events, &arrived)
        // The peer that reported another process with this node's id.
        var copyDetector: NodeID?
        var lastSender: NodeID?
        for event in events {
            switch event {
            case .received(let message, from: let peer):
                guard !peers.suspension.contains(peer) else { continue }
                if peer != lastSender { peers.lastSeen[peer] = now.wall }
                lastSender = peer
                receive(message, from: peer, at: now)
            case .connected(let peer):
                if !peers.open.contains(peer) { peers.open.append(peer) }
                if !peers.suspension.contains(peer) { didConnect(peer, at: now) }
            case .disconnected(let peer, let reason):
                peers.open.removeAll { $0 == peer }
                if peers.linked.contains(peer) { didDisconnect(peer, reason, at: now) }
            case .refused(let peer, let reason):
                if reason == .idTaken { copyDetector = peer }
                if reason == .revoked, !handler.revoked.contains(peer) { handler.bft?.noteRevocation(by: peer) }
                // A node that stops for its revocation cannot form a second cluster.
                let stops = events.contains { if case .shutOut = $0 { true } else { false } }
                if reason == .revoked, !stops, driver.machine.isOtherMember(peer),
                    transport.overview.connections[peer] != nil
                {
                    handler.notifier.problems.raiseRevocation(by: peer)
                }
                log("no link with \(peer): \(reason)", at: now)
                handler.notifier.publish(Mesh.Event(.refused, peer: peer, refusal: reason))
                handler.notifier.problems.report(
                    .linkRefused, subject: "\(peer)", isLogged: false, "no link with \(peer): \(reason)")
            case .shutOut(by: let peer):
                log("removed from the mesh, according to \(peer)", at: now)
                fatalFailure = copyDetector == peer ? .copied(by: peer) : .shutOut
            case .neighbour(let event):
                switch event {
                case .found(let contact): peers.found[contact.key.id] = contact
                case .lost(let contact) where peers.found[contact.key.id] == contact: peers.found[contact.key.id] = nil
                case .lost: break
                }
                log("\(event)", at: now)
                handler.notifier.publish(Mesh.Event(event))
            }
        }
        events.removeAll(keepingCapacity: true)
        if arrived.isEmpty { swap(&events, &arrived) }
    }

    private mutating func receive(_ message: MeshNode.Message, from peer: NodeID, at now: ClockReading) {
        counters.received += 1
        if let text = objection(to: message, from: peer) {
            return handler.notifier.problems.report(
                .messageIgnored, subject: "\(peer)", "ignored a membership change from \(peer): \(text)")
        }
        handler.tracker.members.noteMessage(from: peer, at: now.elapsed)
        if case .gossip(let message) = message { handler.note(message, from: peer, driver.machine, at: now) }
        if case .raft(let raft) = message,
            restart.amnesiaGuard?.state.admits(raft, from: peer, log: { driver.machine.raft?.log }) == false
        {
            return
        }
        if hasNewTopology || hasSwimInput, message.mayCarryBroadcast { updateTopology(at: now) }
        if case .swim = message { hasSwimInput = true }
        driver.take(.receive(message, from: peer), at: now)
    }

    private mutating func takeRequests(at now: ClockReading) {
        if let earlier = delayed.take() { requests = earlier.requests + requests }
        if let deadline = restart.amnesiaGuard?.writeDelay(at: now.elapsed) {
            delayed = (requests.filter(\.writesGossip), deadline)
            requests.removeAll(where: \.writesGossip)
        }
        for request in requests {
            if request.isOperation { counters.operations += 1 }
            if let text = objection(to: request) {
                request.refuse(handler.bft == nil ? .configuration(text) : .needsApproval)
                continue
            }
            switch request {
            // The key of a member is revoked only after its removal.
            case .trust(.revoke(let key), _) where driver.machine.isOtherMember(key.id),
                .revokeUnlessNeeded(let key, _) where driver.machine.isOtherMember(key.id):
                handler.take(request, at: now.elapsed, driver.machine, peers: peers)
            case .trust(let change, let reply): reply(.success(transport.apply(change)))
            case .revokeUnlessNeeded(let key, let reply): reply(.success(transport.apply(.revoke(key))))
            case .sendEnvelopes(let envelopes):
                for envelope in envelopes where !peers.suspension.contains(envelope.peer) {
                    if let envelope = room.route(envelope) { transport.send(own: envelope.content, to: envelope.peer) }
                }
            case .setPaused(false, let reply): reply(.success(resume(at: now)))
            case .suspend(let peer, let isSuspended, let reply): reply(setSuspended(isSuspended, peer, at: now))
            case .voteWithout(let voters): restart.amnesiaGuard?.state.stopWaiting(for: voters)
            case .inspect(let body): body(.success(inspection(at: now)))
            case _:
                guard let admitted = space.gate.admit(request) else {
                    handler.noteRefusal()
                    continue
                }
                handler.take(metrics.timed(admitted, at: now.elapsed), at: now.elapsed, driver.machine, peers: peers)
            }
        }
        requests.removeAll(keepingCapacity: true)
    }

    private func inspection(at now: ClockReading) -> NodeInspection {
        var counters = counters
        counters.retries = handler.tracker.retryCount
        return NodeInspection(
            node: driver.machine, linked: peers.linked, uptime: now.elapsed - startTime, timerCount: driver.timerCount,
            problems: handler.notifier.problems.current, problemCounts: handler.notifier.problems.counts,
            counters: counters, transport: transport.counters, duplicateCommands: handler.duplicateCommands,
            metrics: metrics, peers: peers, revoked: handler.revoked, overview: transport.overview,
            lastSyncs: handler.tracker.lastSyncs,
            applyTimes: handler.applyTimes, runsBFT: handler.bft != nil, bft: handler.bft?.status,
            isCaughtUp: copies.passesProbe,
            peersWithSameLog: (restart.amnesiaGuard?.state.peersWithSameLog ?? [])
                + handler.tracker.members.emptiedFormerMembers)
    }

    /// Why this node may not make the change of trust that a request implies; `nil` if it may.
    private func objection(to request: Request) -> String? {
        switch request {
        case .trust(let change, _): transport.objection(to: change, by: driver.machine.id)
        case .revokeUnlessNeeded(let key, _): transport.objection(to: .revoke(key), by: driver.machine.id)
        case .remove(let node, _): transport.objection(to: .shutOut(node), by: driver.machine.id)
        // Whoever may remove voters may also make them.
        case .promote(let node, _):
            transport.objection(to: .shutOut(node), by: driver.machine.id).map { "no promotion: \($0)" }
        case _: nil
        }
    }

    /// Why a peer may not make the membership change that it forwards; `nil` if it may.
    private func objection(to message: MeshNode.Message, from peer: NodeID) -> String? {
        for change in TrustChange.implied(by: message, from: peer) {
            if let text = transport.objection(to: change, by: peer) { return text }
        }
        return nil
    }

    private mutating func updateTopology(at now: ClockReading) {
        hasSwimInput = false
        let hasChanged = exchange(&hasNewTopology, with: false)
        let (isSparse, suspension) = (hasLinksOnDemand, peers.suspension)
        let commands = driver.machine.broadcastCommands(linked: peers.linked, guests: room.messaging) {
            isSparse && !suspension.contains($0)
        }
        for command in commands { step(command, at: now) }
        guard hasChanged, let overlay else { return }
        overlay.pinVoters(of: driver.machine.raft?.configuration)
        updateReachable(at: now)
    }

    private mutating func takeCommands(at now: ClockReading) {
        func isBroadcast(_ command: MeshNode.Command) -> Bool { if case .broadcast = command { true } else { false } }
        if hasNewTopology || hasSwimInput && handler.commands.contains(where: isBroadcast) {
            updateTopology(at: now)
        }
        for command in handler.commands {
            if overlay != nil, case .broadcast(.send(let payload, let receiver)) = command {
                let isLinked = driver.machine.broadcast?.links.contains(receiver) == true
                for part in Overlay.commands(sending: payload, to: receiver, isLinked: isLinked) { step(part, at: now) }
            } else {
                step(command, at: now)
            }
        }
        handler.commands.removeAll(keepingCapacity: true)
    }

    var hasLinksOnDemand: Bool { overlay == nil && transport.isSparse }

    private mutating func releaseEffects(at now: ClockReading) {
        while fatalFailure == nil, let effect = driver.nextOutgoingEffect() {
            switch effect {
            case .send(let message, to: let peer):
                counters.sent += 1
                send(message, to: peer)
            case .output(let output):
                logging?.log(output, driver.machine.id, at: now.wall)
                // The machine keeps its current store, which is stale and must not serve reads.
                if case .raft(.installed(index: _, term: _, state: let state)) = output, driver.machine.store != nil,
                    KeyValueStore.isNewer(snapshot: state)
                {
                    fatalFailure = .storage(.newer("the replicated store"))
                }
                switch output {
                case .swim, .heartbeat: hasNewTopology = true
                case .raft(.configurationChanged), .raft(.installed): if overlay != nil { hasNewTopology = true }
                case _: break
                }
                handler.handle(output, at: now)
            }
        }
    }
}
