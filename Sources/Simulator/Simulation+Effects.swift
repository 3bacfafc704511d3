public import MeshCore

extension Simulation {
    /// Performs an effect, or defers it until the records before it are durable.
    @inlinable
    mutating func execute<Watcher: Observer>(
        _ effect: consuming Effect<Machine>, at host: Int, _ local: Instant, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        switch consume effect {
        case .send(var message, to: let peer):
            var fingerprint = Digest()
            message.digest(into: &fingerprint)
            runningDigest.mix(fingerprint.value &+ DigestTag.send)
            runningDigest.mix(peer)
            let isSampled = integrity.selects(Int(message.kind.rawValue), runningDigest.value ^ fingerprint.value)
            if Machine.Message.isAlwaysDecoded || isSampled || message.byteCount > Frame.byteLimit {
                guard let decoded = decode(copy message, isSampled: isSampled, from: host, to: peer, &observer)
                else { return }
                message = decoded
            }
            if hosts[host].log.isIdle && hosts[host].deferredEffects.isEmpty {
                release(consume message, to: peer, fingerprint.value, at: host, &observer)
            } else {
                deferEffect(.send(consume message, to: peer), fingerprint.value, at: host)
            }
        case .output(let output):
            runningDigest.mix(DigestTag.output)
            output.digest(into: &runningDigest)
            if hosts[host].log.isIdle && hosts[host].deferredEffects.isEmpty {
                observer.forwardRelease(of: consume output, at: id(host), in: self)
            } else {
                deferEffect(.output(consume output), 0, at: host)
            }
        case .setTimer(let timer, at: let instant):
            runningDigest.mix(DigestTag.setTimer)
            timer.digest(into: &runningDigest)
            runningDigest.mix(instant)
            setTimer(timer, in: hosts[host].clock.virtualLength(of: instant - local), at: host)
        case .cancelTimer(let timer):
            runningDigest.mix(DigestTag.cancelTimer)
            timer.digest(into: &runningDigest)
            let slot = hosts[host].slot(of: timer)
            hosts[host].timers[slot].isSet = false
        case .persist(var record, let ticket):
            runningDigest.mix(DigestTag.persist &+ ticket.rawValue << 8)
            record.digest(into: &runningDigest)
            if integrity.selects(IntegrityChecker.records, runningDigest.value) {
                integrity.check(record: record, after: hosts[host].log.stable, eventContext(at: id(host)))
            }
            if Machine.Message.isAlwaysDecoded { record = integrity.decode(record: record, eventContext(at: id(host))) }
            let byteCount = hosts[host].log.appendUnchecked(consume record, ticket).count
            if byteCount > Storage.Settings.recordByteLimit {
                integrity.reportRecord(byteCount: byteCount, eventContext(at: id(host)))
            }
        }
    }

    /// Returns a message as its receiver gets it; `nil` if a real link or a real receiver would drop it.
    @inlinable
    @inline(never)
    mutating func decode<Watcher: Observer>(
        _ message: Machine.Message, isSampled: Bool, from host: Int, to peer: NodeID, _ observer: inout Watcher
    ) -> Machine.Message? where Watcher.Machine == Machine {
        guard hasNode(peer) else { return message }
        if let decoded = integrity.decode(message: message, isSampled: isSampled, eventContext(at: id(host))) {
            return decoded
        }
        sendingEvent = eventCount
        observer.didLose(.damaged, from: id(host), to: peer, in: self)
        return nil
    }

    @inlinable
    mutating func deferEffect(_ effect: consuming Effect<Machine>, _ fingerprint: UInt64, at host: Int) {
        let barrier = hosts[host].log.appendedSequence
        hosts[host].deferredEffects.append(effect, .init(fingerprint: fingerprint, barrier: barrier))
    }

    /// Releases a deferred send or output from the node.
    @inlinable
    mutating func release<Watcher: Observer>(
        _ effect: consuming Effect<Machine>, _ fingerprint: UInt64, at host: Int, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        switch consume effect {
        case .send(let message, to: let peer): release(consume message, to: peer, fingerprint, at: host, &observer)
        case .output(let output): observer.forwardRelease(of: consume output, at: id(host), in: self)
        case .setTimer, .cancelTimer, .persist: break
        }
    }

    @inlinable
    mutating func release<Watcher: Observer>(
        _ message: consuming Machine.Message, to peer: NodeID, _ fingerprint: UInt64, at host: Int,
        _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        observer.forwardRelease(of: message, to: peer, at: id(host), in: self)
        if byzantineNodes.isEmpty {
            transmit(consume message, fingerprint, from: host, to: peer, &observer)
        } else {
            transmitWithByzantineFaults(consume message, fingerprint, from: host, to: peer, &observer)
        }
    }

    /// Puts a message on the network.
    ///
    /// A message is moved from its sender to the queue and on to its receiver, and is copied only when it is
    /// duplicated, because each copy would retain its arrays.
    @inlinable
    mutating func transmit<Watcher: Observer>(
        _ message: consuming Machine.Message, _ fingerprint: UInt64, from host: Int, to peer: NodeID,
        _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        guard hasNode(peer) else { return }
        let to = position(peer)
        let kind = message.kind
        let byteCount = network.needsByteCount ? message.byteCount : 0
        let route = network.route(
            from: host, to: to, kind: kind, wire: message.wire, byteCount: byteCount, content: fingerprint, at: now)
        guard route.arrives else {
            sendingEvent = eventCount
            observer.didLose(.network, from: id(host), to: peer, in: self)
            return
        }
        if route.isDuplicated {
            // The receiver may change an object in the first copy.
            let second = Machine.Message.isAlwaysDecoded ? try? (copy message).decodedCopy() : nil
            deliver(second ?? (copy message), fingerprint, from: host, to: to, at: route.second)
        }
        guard let damage = route.damage else {
            deliver(message, fingerprint, from: host, to: to, at: route.first)
            return
        }
        guard let damaged = message.damaged(by: damage) else {
            sendingEvent = eventCount
            observer.didLose(.damaged, from: id(host), to: peer, in: self)
            return
        }
        var damagedFingerprint = Digest()
        damaged.digest(into: &damagedFingerprint)
        deliver(damaged, damagedFingerprint.value, from: host, to: to, at: route.first)
    }

    @inlinable
    mutating func deliver(
        _ message: consuming Machine.Message, _ fingerprint: UInt64, from: Int, to: Int, at time: Int64
    ) {
        #if MUTANTS
        let time = time + InjectedNondeterminism.delay
        #endif
        queue.push(consume message, .init(from: from, to: to, digest: fingerprint, cause: eventCount), at: time)
    }

    /// Sets a timer to expire after a length of virtual time.
    ///
    /// A timer that moves to a later time keeps its queue entry, and is queued again when that is due. So postponing a
    /// timer, the common case, costs no heap operation.
    @inlinable
    mutating func setTimer(_ timer: Machine.Timer, in length: Interval, at host: Int) {
        let slot = hosts[host].slot(of: timer)
        let deadline = (now + length).nanoseconds
        let sequence = queue.takeSequence()
        let (needsEntry, leavesEntry) = hosts[host].timers[slot].set(deadline, sequence)
        guard needsEntry else { return }
        if leavesEntry { staleTimerCount += 1 }
        queue.heap.insert(.init(time: deadline, sequence: sequence, payload: .init(timer: slot, host: host)))
        if staleTimerCount > 64 && staleTimerCount * 4 > queue.count { dropStaleTimers() }
    }

    /// Removes stale timers from the queue, so that they never make up more than a quarter of it.
    ///
    /// - Complexity: O(n log n), amortised over the n/4 timers that became stale since the last call.
    @usableFromInline
    mutating func dropStaleTimers() {
        let hosts = hosts
        queue.heap.filter { entry in
            guard entry.payload.kind == .timer else { return true }
            let timers = hosts[entry.payload.host].timers
            let slot = entry.payload.timerSlot
            return slot < timers.count && timers[slot].queuedSequence == entry.sequence
        }
        staleTimerCount = 0
    }
}
