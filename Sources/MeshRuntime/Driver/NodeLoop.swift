import MeshCore

/// The event loop of a node, which feeds inputs to the state machine, persists its records, and releases its effects.
///
/// Each iteration takes all waiting inputs at once, so that they share one write and one sync (group commit).
struct NodeLoop<TransportType: Transport & ~Copyable, Log: FileRecordStore & ~Copyable>: ~Copyable
where Log.Stable == MeshNode.Stable {
    private var driver: NodeDriver<MeshNode, Log>
    private var transport: TransportType
    private let mailbox: RequestQueue
    private let events: EventHub<Mesh.Event>
    private var handler: RequestHandler
    private let logging: Mesh.Logging?
    private var restart: NodeRestart
    private let channels: ChannelHost
    private var linked: [NodeID] = []
    /// The reason why this node must stop: its peers have excluded it, or use a newer format; otherwise `nil`.
    private var fatalFailure: MeshError?
    private var counters = LoopCounters()
    private let metrics = NodeMetrics()
    private let startTime = SystemClock.now.elapsed
    private var arrived: [TransportEvent] = []
    private var requests: [Request] = []

    init(
        _ driver: consuming NodeDriver<MeshNode, Log>, _ transport: consuming TransportType, _ mailbox: RequestQueue,
        _ handler: RequestHandler, _ events: EventHub<Mesh.Event>, _ logging: Mesh.Logging?, _ restart: NodeRestart,
        _ channels: ChannelHost
    ) {
        // From here on, requests are queued for the first iteration.
        mailbox.open(transport.alarm)
        channels.open { mailbox.post(.sendEnvelopes($0)) }
        self.driver = driver
        self.transport = transport
        self.mailbox = mailbox
        self.handler = handler
        self.events = events
        self.logging = logging
        self.restart = restart
        self.channels = channels
    }

    /// Runs until the application stops the node, its peers exclude it, or the disk fails.
    mutating func run() -> MeshError? {
        driver.take(.restarted, at: SystemClock.now)
        var failure: MeshError?
        do throws(FileError) {
            while !handler.isFinished && fatalFailure == nil { try runIteration() }
            failure = fatalFailure
            // If this fails, the records are still durable, but the shutdown looks like a crash.
            try? driver.close()
        } catch {
            failure = .storage(error)
        }
        mailbox.close()
        channels.close()
        handler.end(failure ?? .notRunning)
        return failure
    }

    private mutating func runIteration() throws(FileError) {
        counters.iterations += 1
        var now = SystemClock.now
        takeArrived(at: now)
        let envelopes = transport.takeOwnMessages()
        if !envelopes.isEmpty { channels.receive(envelopes) }
        mailbox.take(&requests, doneCount: handler.takeDoneCount())
        // A lease that serves a read must be valid after the read was requested, however long this thread was stalled.
        if !requests.isEmpty { now = SystemClock.now }
        takeRequests(at: now)
        let revoked = transport.takeRevoked()
        if !revoked.isEmpty {
            handler.note(revoked: revoked, at: now.elapsed)
            channels.update(revoked: revoked)
        }
        let running = RunningNodes(linked: linked, isSparse: transport.isSparse)
        handler.advance(driver.machine, running, at: now.elapsed)
        for change in handler.takeTrustChanges() { _ = transport.apply(change) }
        while let probe = handler.nextProbe() { transport.send(probe.message, to: probe.to) }
        takeCommands(at: now)
        // Release the effects that need no sync before the disk write, so that peers write in parallel with this node.
        releaseEffects(at: now)
        if driver.isWaitingForDisk { transport.wait(until: .zero, into: &arrived) }
        let isWriting = driver.isWaitingForDisk
        let before = isWriting ? SystemClock.now.elapsed : .zero
        try driver.settle(at: now)
        if isWriting { metrics.noteSync(SystemClock.now.elapsed - before) }
        releaseEffects(at: now)
        handler.complete(driver.machine, at: now.elapsed)
        // The first wait may have consumed a request's wakeup.
        let isDue = restartIfNeeded(at: now) || !arrived.isEmpty || !handler.commands.isEmpty || mailbox.hasRequests
        transport.wait(until: isDue ? .zero : nextDeadline, into: &arrived)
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
            driver.begin(restart.makeNode(stable, at: now), at: now)
            handler.didRestart(at: now.elapsed)
        }
        return true
    }

    private var nextDeadline: Instant? {
        guard let timer = driver.nextDeadline else { return handler.nextDeadline }
        return handler.nextDeadline.map { min($0, timer) } ?? timer
    }

    private mutating func takeArrived(at now: ClockReading) {
        var events: [TransportEvent] = []
        swap(&events, &arrived)
        // The peer that reported another process with this node's id.
        var copyDetector: NodeID?
        for event in events {
            switch event {
            case .received(let message, from: let peer):
                counters.received += 1
                if let text = objection(to: message, from: peer) {
                    handler.problems.report(
                        .messageIgnored, subject: "\(peer)", "ignored a membership change from \(peer): \(text)")
                    continue
                }
                handler.noteMessage(from: peer, at: now.elapsed)
                if handler.awaitsGossipSync, case .gossip(.digest(hash: let hash, ask: _)) = message,
                    hash == driver.machine.gossip?.stateHash
                {
                    handler.noteGossipSync(with: peer)
                }
                driver.take(.receive(message, from: peer), at: now)
            case .connected(let peer):
                if !linked.contains(peer) { linked.append(peer) }
                channels.update(linked: linked)
                // Two meshes merge when their nodes trust each other.
                if let swim = driver.machine.swim, swim.status(of: peer) == nil {
                    driver.take(.command(.swim(.join([peer]))), at: now)
                }
                logging?.log(.transport, .info, driver.machine.id, at: now.wall, "linked with \(peer)")
                self.events.publish(.connected(peer))
            case .disconnected(let peer, let reason):
                linked.removeAll { $0 == peer }
                channels.update(linked: linked)
                driver.take(.command(.raft(.reportUnreachable(peer))), at: now)
                logging?.log(.transport, .info, driver.machine.id, at: now.wall, "lost \(peer): \(reason)")
                self.events.publish(.disconnected(peer, reason: reason))
            case .refused(let peer, let reason):
                if reason == .idTaken { copyDetector = peer }
                logging?.log(.transport, .info, driver.machine.id, at: now.wall, "no link with \(peer): \(reason)")
                self.events.publish(.refused(peer, reason))
            case .shutOut(by: let peer):
                logging?.log(
                    .transport, .info, driver.machine.id, at: now.wall, "removed from the mesh, according to \(peer)")
                fatalFailure = copyDetector == peer ? .copied(by: peer) : .shutOut
            case .neighbour(let event):
                logging?.log(.transport, .info, driver.machine.id, at: now.wall, "\(event)")
                self.events.publish(Mesh.Event(event))
            }
        }
        events.removeAll(keepingCapacity: true)
        if arrived.isEmpty { swap(&events, &arrived) }
    }

    private mutating func takeRequests(at now: ClockReading) {
        for request in requests {
            if request.isOperation { counters.operations += 1 }
            if let text = objection(to: request) {
                request.refuse(.configuration(text))
                continue
            }
            if case .trust(let change, let reply) = request {
                if case .revoke(let key) = change, isOtherMember(key.id) {
                    handler.revoke(key, at: now.elapsed, reply)
                } else {
                    reply(.success(transport.apply(change)))
                }
                continue
            }
            if case .sendEnvelopes(let envelopes) = request {
                for envelope in envelopes { transport.send(own: envelope.content, to: envelope.peer) }
                continue
            }
            if case .inspect(let body) = request {
                body(.success(inspection(at: now)))
                continue
            }
            handler.take(metrics.timed(request, at: now.elapsed), at: now.elapsed, driver.machine)
        }
        requests.removeAll(keepingCapacity: true)
    }

    private func inspection(at now: ClockReading) -> NodeInspection {
        NodeInspection(
            node: driver.machine, linked: linked, uptime: now.elapsed - startTime, timerCount: driver.timerCount,
            problems: handler.problems.current, counters: counters, transport: transport.counters,
            duplicateCommands: handler.duplicateCommands,
            metrics: metrics)
    }

    /// Why this node may not make the change of trust that a request implies; `nil` if it may.
    private func objection(to request: Request) -> String? {
        switch request {
        case .trust(let change, _): transport.objection(to: change, by: driver.machine.id)
        case .remove(let node, _): transport.objection(to: .shutOut(node), by: driver.machine.id)
        case _: nil
        }
    }

    /// Why a peer may not make the membership change that it forwards; `nil` if it may.
    private func objection(to message: MeshNode.Message, from peer: NodeID) -> String? {
        guard case .raft(.forward(let forward)) = message, case .change(let changes, _)? = forward.change else {
            return nil
        }
        for change in changes where change.node != peer {
            if let text = transport.objection(to: .shutOut(change.node), by: peer) { return text }
        }
        return nil
    }

    /// Whether `id` is a member of the Raft group other than this node.
    private func isOtherMember(_ id: NodeID) -> Bool {
        guard id != driver.machine.id, let group = driver.machine.raft?.configuration else { return false }
        return group.members.contains { $0.id == id }
    }

    private mutating func takeCommands(at now: ClockReading) {
        for command in handler.commands { driver.take(.command(command), at: now) }
        handler.commands.removeAll(keepingCapacity: true)
    }

    private mutating func releaseEffects(at now: ClockReading) {
        while fatalFailure == nil, let effect = driver.nextOutgoingEffect() {
            switch effect {
            case .send(let message, to: let peer):
                counters.sent += 1
                transport.send(message, to: peer)
            case .output(let output):
                logging?.log(output, driver.machine.id, at: now.wall)
                // The machine keeps its current store, which is stale and must not serve reads.
                if case .raft(.installed(index: _, term: _, state: let state)) = output, driver.machine.store != nil,
                    KeyValueStore.isNewer(snapshot: state)
                {
                    fatalFailure = .storage(.newer("the replicated store"))
                }
                handler.handle(output, at: now.elapsed)
            }
        }
    }
}
