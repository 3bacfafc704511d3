public import MeshCore

/// A request from a replaying simulation that the driver must perform on a real node.
public enum ControlRequest<Machine: StateMachine>: Sendable {
    case command(Machine.Command, at: NodeID)
    /// Start a node, for the first time or again.
    case start(NodeID)
    case crash(NodeID, CrashMode)
    case pause(NodeID)
    case resume(NodeID)
}

/// Replay of externally recorded events, which the simulation does not schedule itself.
///
/// The machines take the inputs that other machines took, such as those of recorded processes, and reach the same
/// states; observers see the same events. Effects are not performed, because the messages, timers and disk writes
/// happened elsewhere; only reported durability is applied. A change that the application makes to a node becomes a
/// ``ControlRequest`` for the driver of the real node.
extension Simulation {
    /// Switches to replay for the rest of the simulation; no node may have started.
    ///
    /// - Parameter nodeTable: The ids of the external nodes.
    public mutating func attachReplay(to nodeTable: NodeTable = NodeTable()) {
        isReplay = true
        self.nodeTable = nodeTable
    }

    /// Removes and returns the control requests made since the last call.
    public mutating func takeControlRequests() -> [ControlRequest<Machine>] {
        defer { controlRequests = [] }
        return controlRequests
    }

    /// Replays the start of a node with this machine, which was restored from these records and has not taken an input
    /// yet.
    ///
    /// - Complexity: O(size of the records).
    @inlinable
    public mutating func replayStart<Watcher: Observer>(
        _ node: NodeID, as machine: Machine, holding records: [Machine.Stable.Record], at time: Instant,
        observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        if hosts[position(node)].status != .absent { replayExit(node, at: time, observing: &observer) }
        advanceTime(to: time)
        let host = position(node)
        hosts[host].disk = ByteDisk()
        hosts[host].log = WriteAheadLog(settings: hosts[host].log.settings)
        for (index, record) in records.enumerated() {
            _ = hosts[host].log.appendUnchecked(record, Ticket(UInt64(UInt(bitPattern: index + 1))))
        }
        makeDurable(host)
        hosts[host].machine = machine
        hosts[host].status = .running
        observer.didChange(.started, at: node, in: self)
    }

    /// Replays the exit of a node, which loses the records that were not durable.
    @inlinable
    public mutating func replayExit<Watcher: Observer>(
        _ node: NodeID, at time: Instant, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = position(node)
        guard hosts[host].status == .running || hosts[host].status == .paused else { return }
        advanceTime(to: time)
        crashDisk(host, .losingUnsynced, nil)
        hosts[host].deferredEffects.removeAll()
        hosts[host].status = .crashed
        observer.didChange(.crashed(.losingUnsynced), at: node, in: self)
    }

    /// Replays a node's pause or resumption.
    @inlinable
    public mutating func replayPause<Watcher: Observer>(
        _ node: NodeID, isPaused: Bool, at time: Instant, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = position(node)
        guard hosts[host].status == (isPaused ? .running : .paused) else { return }
        advanceTime(to: time)
        hosts[host].status = isPaused ? .paused : .running
        observer.didChange(isPaused ? .paused : .resumed, at: node, in: self)
    }

    /// Replays an input of a node.
    ///
    /// - Parameters:
    ///   - time: The virtual time of the input; a time in the past counts as the current time.
    ///   - local: The time on the node's own clock.
    ///   - digest: Receives the input and its effects, see `Digest.mix`.
    @inlinable
    public mutating func replay<Watcher: Observer>(
        _ input: consuming Input<Machine>, to node: NodeID, at time: Instant, local: Instant,
        into digest: inout Digest, observing observer: inout Watcher
    ) where Watcher.Machine == Machine {
        advanceTime(to: time)
        let host = position(node)
        let replayed = copy input
        digest.mix(replayed)
        if case .persisted = replayed {
            makeDurable(host)
            observer.didPersist(at: node, in: self)
            let durable = hosts[host].log.durableSequence
            while hosts[host].deferredEffects.release(upTo: durable) != nil {
                let effect = hosts[host].deferredEffects.take()
                observer.willRelease(effect, at: node, in: self)
            }
        }
        stepCount &+= 1
        observer.willStep(replayed, at: node, in: self)
        var outbox = Outbox<Effect<Machine>>()
        hosts[host].machine.step(input, at: local, into: &outbox)
        digest.mix(outbox)
        runningDigest.mix(digest.value)
        observer.didStep(outbox, at: node, in: self)
        outbox.drain { effect in track(effect, at: host, &observer) }
    }

    @inlinable
    mutating func advanceTime(to time: Instant) { if time > currentTime { currentTime = time } }

    /// Tracks the records of a replayed node and the effects that wait for them, and ignores all other effects.
    @inlinable
    mutating func track<Watcher: Observer>(
        _ effect: consuming Effect<Machine>, at host: Int, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        switch effect {
        case .setTimer, .cancelTimer: break
        case .persist(let record, let ticket): _ = hosts[host].log.appendUnchecked(record, ticket)
        case .send(let message, to: let peer): releaseOrDefer(.send(message, to: peer), at: host, &observer)
        case .output(let output): releaseOrDefer(.output(output), at: host, &observer)
        }
    }

    @inlinable
    mutating func releaseOrDefer<Watcher: Observer>(
        _ effect: consuming Effect<Machine>, at host: Int, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        if hosts[host].log.isIdle && hosts[host].deferredEffects.isEmpty {
            observer.willRelease(effect, at: id(host), in: self)
        } else {
            deferEffect(effect, 0, at: host)
        }
    }

    /// Performs all operations of a log at once.
    @inlinable
    mutating func makeDurable(_ host: Int) {
        for lane in [Storage.Lane.log, .image] {
            while let operation = hosts[host].log.nextOperation(in: lane) {
                do {
                    try hosts[host].disk.perform(operation, capacity: Int64.max)
                } catch {
                    invariant(false, "a disk without limits and faults does what it is asked")
                }
                _ = hosts[host].log.completed(lane)
            }
        }
    }
}
