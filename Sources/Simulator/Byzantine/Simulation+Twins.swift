public import MeshCore

/// Runs the twins of Byzantine nodes; see ``ByzantineBehavior/twins``.
///
/// A twin has no disk, shares the node's clock, and is never paused or slow. Its events wait in a list of its own, and
/// each has a wake-up entry in the queue, so that the main loop needs no notion of copies.
extension Simulation {
    private typealias TwinEvent = ByzantineNode<Machine>.TwinEvent

    /// The most messages that wait for a twin or are in flight from it; a run's budget does not count its steps.
    private static var twinEventLimit: Int { 4_096 }

    /// The number of twins that a node has had, including the present one.
    package func twinCount(of node: NodeID) -> UInt64 {
        byzantineIndex(position(node)).map { byzantineNodes[$0].twinCount } ?? 0
    }

    /// The machine of a node's twin, if it has one.
    package func twin(of node: NodeID) -> Machine? {
        byzantineIndex(position(node)).flatMap { byzantineNodes[$0].twin }
    }

    /// Gives a command to only one copy of a node.
    package mutating func command<Watcher: Observer>(
        _ command: Machine.Command, at node: NodeID, toTwin: Bool, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = position(node)
        if toTwin {
            if let index = byzantineIndex(host) { schedule(.command(command), at: now.nanoseconds, index) }
        } else if hosts[host].status == .running || hosts[host].status == .paused {
            submit(command, to: host, &observer)
        }
    }

    mutating func startTwin(_ index: Int) {
        let host = byzantineNodes[index].host
        byzantineNodes[index].twinCount += 1
        // No incarnation of the original has this number, so that the twin has random numbers of its own.
        var twin = hosts[host].factory.makeMachine(id(host), restart: byzantineNodes[index].twinCount << 32)
        twin.restore(hosts[host].log.stable)
        byzantineNodes[index].twin = twin
        schedule(.restarted, at: now.nanoseconds, index)
    }

    /// Discards the twin and its inputs; its messages in flight still arrive.
    mutating func stopTwin(_ index: Int) {
        byzantineNodes[index].twin = nil
        byzantineNodes[index].twinEvents.removeAll { if case .deliver = $0.event { false } else { true } }
        byzantineNodes[index].cloggedEvents.removeAll { if case .deliver = $0 { false } else { true } }
    }

    /// Gives a node's twin half of the commands, so that the two copies have different things to propose.
    @usableFromInline
    mutating func offerToTwin(_ command: Machine.Command, of host: Int) {
        guard let index = byzantineIndex(host), byzantineNodes[index].twin != nil else { return }
        var digest = Digest()
        command.digest(into: &digest)
        let bits = random.bits(.twinCommand, id(host).rawValue, UInt64(bitPattern: now.nanoseconds), digest.value)
        if bits & 1 == 0 { schedule(.command(command), at: now.nanoseconds, index) }
    }

    private mutating func schedule(_ event: TwinEvent, at time: Int64, _ index: Int) {
        let position = byzantineNodes[index].twinEvents.lastIndex { $0.time <= time }.map { $0 + 1 } ?? 0
        byzantineNodes[index].twinEvents.insert((time, event), at: position)
        queue.push(.init(.wake, host: byzantineNodes[index].host, slot: Self.twinSlot, generation: 0), at: time)
    }

    /// Handles the next event of a node's twin, unless it was cancelled.
    @usableFromInline
    mutating func handleTwin<Watcher: Observer>(of host: Int, _ observer: inout Watcher)
    where Watcher.Machine == Machine {
        guard let index = byzantineIndex(host), let first = byzantineNodes[index].twinEvents.first,
            first.time <= now.nanoseconds
        else { return }
        byzantineNodes[index].twinEvents.removeFirst()
        if let link = first.event.link(of: host), network.holdsBack(from: link.from, to: link.to) {
            return byzantineNodes[index].cloggedEvents.append(first.event)
        }
        switch first.event {
        case .restarted: stepTwin(.restarted, index, &observer)
        case .command(let command): stepTwin(.command(command), index, &observer)
        case .timer(let timer): stepTwin(.timer(timer), index, &observer)
        case .persisted(let ticket): stepTwin(.persisted(ticket), index, &observer)
        case .receive(let message, from: let peer): stepTwin(.receive(message, from: id(peer)), index, &observer)
        case .deliver(let message, let to, let cause):
            guard hosts[to].status == .running || hosts[to].status == .paused else {
                sendingEvent = cause
                return observer.didLose(.receiverDown, from: id(host), to: id(to), in: self)
            }
            let digest = Self.fingerprint(of: message)
            hosts[to].backlog.append(.message(message, from: id(host), digest: digest, cause: cause))
            scheduleWake(to)
        }
    }

    private mutating func stepTwin<Watcher: Observer>(_ input: Input<Machine>, _ index: Int, _ observer: inout Watcher)
    where Watcher.Machine == Machine {
        guard var twin = byzantineNodes[index].twin.take() else { return }
        let host = byzantineNodes[index].host
        let local = hosts[host].clock.local(at: now)
        var outbox = Outbox<Effect<Machine>>()
        outbox.clockOffset = hosts[host].clock.offset
        var probe = Probe()
        probe.time = now
        outbox.probe(&probe) { outbox in twin.step(input, at: local, into: &outbox) }
        byzantineNodes[index].twin = twin
        observer.twinDidStep(outbox, at: id(host), in: self)
        // Every event of a twin takes time, so that a loop of them cannot stop the clock.
        let soon = (now + .microseconds(1)).nanoseconds
        while !outbox.isEmpty {
            switch outbox.take() {
            case .send(let message, to: let peer):
                let decoded = Machine.Message.isAlwaysDecoded ? try? message.decodedCopy() : message
                guard hasNode(peer), let message = decoded else { continue }
                if peer == id(host) {
                    schedule(.receive(message, from: host), at: soon, index)
                } else {
                    sendFromTwin(message, index, to: position(peer), &observer)
                }
            case .setTimer(let timer, at: let instant):
                cancelTwinTimer(timer, index)
                let deadline = now + hosts[host].clock.virtualLength(of: instant - local)
                schedule(.timer(timer), at: max(deadline.nanoseconds, soon), index)
            case .cancelTimer(let timer): cancelTwinTimer(timer, index)
            case .persist(_, let ticket): schedule(.persisted(ticket), at: soon, index)
            case .output: break
            }
        }
    }

    private mutating func cancelTwinTimer(_ timer: Machine.Timer, _ index: Int) {
        byzantineNodes[index].twinEvents.removeAll { if case .timer(timer) = $0.event { true } else { false } }
    }

    private mutating func sendFromTwin<Watcher: Observer>(
        _ message: Machine.Message, _ index: Int, to: Int, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = byzantineNodes[index].host
        let fingerprint = Self.fingerprint(of: message)
        sendToTwin(message, fingerprint, from: host, isFromTwin: true, to: to)
        guard network.isCut(from: host, to: to) == isDisplaced(host) else { return }
        let cause = eventCount
        guard route(message, fingerprint, from: host, to: to, index, as: { .deliver($0, to: to, cause: cause) })
        else { return }
        byzantineNodes[index].messageCounts[Int(ByzantineBehavior.twins.rawValue)] += 1
        observer.willInject(message, by: .twins, from: id(host), to: id(to), in: self)
    }

    /// Sends a message to the twin of its receiver, if there is one on the sender's side of the partition.
    mutating func sendToTwin(
        _ message: Machine.Message, _ fingerprint: UInt64, from: Int, isFromTwin: Bool, to: Int
    ) {
        guard let index = byzantineIndex(to), byzantineNodes[index].twin != nil else { return }
        let changesSide = (isFromTwin && isDisplaced(from)) != isDisplaced(to)
        guard network.isCut(from: from, to: to) == changesSide else { return }
        _ = route(message, fingerprint, from: from, to: to, index) { .receive($0, from: from) }
    }

    /// Whether a node's twin is on the other side of a partition.
    private func isDisplaced(_ host: Int) -> Bool {
        network.isDisturbed
            && hosts.indices.contains { network.isCut(from: host, to: $0) || network.isCut(from: $0, to: host) }
    }

    /// Schedules the arrivals of a message under the conditions of its link; returns `false` if it is lost.
    private mutating func route(
        _ message: Machine.Message, _ fingerprint: UInt64, from: Int, to: Int, _ index: Int,
        as event: (Machine.Message) -> TwinEvent
    ) -> Bool {
        let waiting = byzantineNodes[index].twinEvents.count + byzantineNodes[index].cloggedEvents.count
        guard waiting < Self.twinEventLimit else { return false }
        let link = id(from).rawValue << 32 | id(to).rawValue
        let bits = random.bits(.twinLink, link, UInt64(bitPattern: now.nanoseconds), fingerprint)
        var queues = byzantineNodes[index].twinLinks
        let route = network.routeForTwin(
            from: from, to: to, kind: message.kind, byteCount: network.needsByteCount ? message.byteCount : 0,
            bits: bits, at: now, queues: &queues)
        byzantineNodes[index].twinLinks = queues
        guard route.arrives else { return false }
        let soon = (now + .microseconds(1)).nanoseconds
        if route.isDuplicated { schedule(event(message), at: max(route.second, soon), index) }
        guard let arriving = route.damage.map({ message.damaged(by: $0) }) ?? message else { return route.isDuplicated }
        schedule(event(arriving), at: max(route.first, soon), index)
        return true
    }

    /// Resumes the twins' messages whose links are no longer clogged.
    mutating func releaseUncloggedTwinMessages() {
        for index in byzantineNodes.indices {
            let events = byzantineNodes[index].cloggedEvents
            byzantineNodes[index].cloggedEvents = []
            for event in events {
                if let link = event.link(of: byzantineNodes[index].host),
                    network.isClogged(from: link.from, to: link.to)
                {
                    byzantineNodes[index].cloggedEvents.append(event)
                } else {
                    schedule(event, at: now.nanoseconds, index)
                }
            }
        }
    }
}
