import MeshCore

// The read path, from a link's socket to messages.
extension TCPTransport {
    /// Reads, decrypts and processes the bytes that have arrived on a link.
    mutating func read(_ link: Link, at now: Instant, into events: inout [TransportEvent]) {
        let state = unsafe Sockets.read(
            link.descriptor, withBuffer: { unsafe link.session.receive($0) },
            take: { take($0, from: link, at: now, into: &events) })
        switch state {
        case .open: break
        case .closed: closeLink(link, .closed, at: now, into: &events)
        case .failed(let reason): closeLink(link, .system(reason), at: now, into: &events)
        }
    }

    /// Processes the bytes that a link's TLS session has received.
    ///
    /// - Returns: Whether to keep reading from the link.
    private mutating func take(
        _ count: Int, from link: Link, at now: Instant, into events: inout [TransportEvent]
    ) -> Bool {
        counters.bytesReceived += UInt64(count)
        link.health.noteReceived(at: now)
        let before = link.messageCount
        if !link.session.isEstablished { continueTLSHandshake(link, at: now, into: &events) }
        if link.session.isEstablished { readFrames(link, at: now, into: &events) }
        let isThrottled = throttle(link, bytes: count, messages: link.messageCount - before, at: now)
        return !isThrottled && link.phase != .closed
    }

    /// Charges a peer's traffic against its rate limit, and pauses reading if it is exceeded.
    private mutating func throttle(_ link: Link, bytes: Int, messages: Int, at now: Instant) -> Bool {
        guard link.phase == .open, let key = link.key, let peer = peers[key.id] else { return false }
        let pause = peer.rate.charge(bytes: bytes, messages: messages, at: now)
        guard link.throttledUntil == nil, let pause else { return false }
        counters.throttles += 1
        link.throttledUntil = now + pause
        poller.change(link.descriptor, tag: link.slot.tag, forReading: false, forWriting: link.waitsForWritable)
        nextCheck = min(nextCheck, now + pause)
        return true
    }

    /// Resumes reading from a link whose pause is over, and returns the time of the next check.
    mutating func unthrottle(_ link: Link, at now: Instant) -> Instant {
        guard let end = link.throttledUntil else { return .distantFuture }
        guard end <= now else { return end }
        link.throttledUntil = nil
        link.health.noteReceived(at: now)
        poller.change(link.descriptor, tag: link.slot.tag, forWriting: link.waitsForWritable)
        return .distantFuture
    }

    /// Resumes reading from a link whose TLS session had to write first.
    mutating func resume(_ link: Link, at now: Instant, into events: inout [TransportEvent]) {
        if link.session.isReadBlocked, link.phase != .closed { readFrames(link, at: now, into: &events) }
    }

    /// Decrypts received bytes and processes their frames.
    private mutating func readFrames(_ link: Link, at now: Instant, into events: inout [TransportEvent]) {
        var records: [UInt8] = []
        swap(&records, &buffer)
        defer { swap(&records, &buffer) }
        while link.phase != .closed {
            var count = 0
            switch link.session.read(into: &records, at: 0, count: &count) {
            case .waiting:
                // The TLS session replies to some records itself.
                if link.session.hasOutput { markDirty(link) }
                return
            case .closed: return closeLink(link, .closed, at: now, into: &events)
            case .failed: return disconnect(link, .brokenTLS, at: now, into: &events)
            case .done: break
            }
            takeFrames(of: link, from: records, count, at: now, into: &events)
        }
    }

    /// Processes the frames in received bytes; an incomplete one is kept until the rest arrives.
    private mutating func takeFrames(
        of link: Link, from bytes: [UInt8], _ end: Int, at now: Instant, into events: inout [TransportEvent]
    ) {
        var offset = 0
        while link.phase != .closed, offset < end {
            if let (kind, length) = link.partial {
                let part = bytes[offset..<min(end, offset + length - link.incoming.count)]
                link.incoming.append(contentsOf: part)
                offset = part.endIndex
                #if MUTANTS
                if RuntimeMutant.framePartForgotten.isEnabled, link.incoming.count < length {
                    return link.incoming.removeLast(part.count)
                }
                #endif
                guard link.incoming.count == length else { return }
                var body: [UInt8] = []
                swap(&body, &link.incoming)
                link.partial = nil
                take(kind, body, from: link, at: now, into: &events)
                continue
            }
            let part = bytes[offset..<min(end, offset + LinkFrame.headerBytes - link.header.count)]
            link.header.append(contentsOf: part)
            offset = part.endIndex
            guard link.header.count == LinkFrame.headerBytes else { return }
            let header = LinkFrame.header(link.header)
            link.header.removeAll(keepingCapacity: true)
            guard let (kind, length) = header else { return disconnect(link, .malformedFrame, at: now, into: &events) }
            var limit = kind == .message || kind == .custom ? limits.frameBytes : LinkFrame.controlLimit
            // A packet adds its route and its encryption to a frame.
            if kind == .overlay, link.flags.contains(.runsOverlay) { limit = Frame.byteLimit + 1_024 }
            guard length <= limit else {
                if link.phase == .open, let peer = link.key?.id {
                    problems.report(
                        .messageTooLarge, subject: "from \(peer)",
                        "refused a message of \(length) bytes from \(peer): this node takes at most \(limit)")
                }
                return disconnect(link, .oversizedFrame, at: now, into: &events)
            }
            if end - offset >= length {
                // Copy the body, so that a message that shares it does not keep the whole buffer alive.
                let body = Array(bytes[offset..<offset + length])
                offset += length
                take(kind, body, from: link, at: now, into: &events)
            } else {
                // The kernel commits this memory only as the bytes arrive.
                link.incoming.reserveCapacity(length)
                link.partial = (kind, length)
            }
        }
    }

    private mutating func take(
        _ kind: LinkFrame.Kind, _ body: [UInt8], from link: Link, at now: Instant, into events: inout [TransportEvent]
    ) {
        switch (kind, link.phase) {
        case (.hello, .awaitingHello):
            do throws(WireError) {
                var reader = WireReader(body)
                handleHello(link, try LinkFrame.Hello(from: &reader), at: now, into: &events)
            } catch {
                disconnect(link, Refusal(error, otherwise: .malformedFrame), at: now, into: &events)
            }
        case (.message, .open):
            guard let key = link.key else { return }
            do throws(WireError) {
                events.append(.received(try LinkFrame.message(body), from: key.id))
            } catch {
                problems.reportUndecodable(from: key.id, error)
                return disconnect(link, Refusal(error, otherwise: .malformedMessage), at: now, into: &events)
            }
            counters.received += 1
            link.messageCount += 1
            markUsed(link)
        case (.custom, .open):
            guard let key = link.key, customMessages != nil else { return }
            counters.received += 1
            link.messageCount += 1
            markUsed(link)
            customMessages?.append((body, key.id))
        case (.ping, .open):
            // A peer that pings without reading must not fill the memory with pongs.
            guard link.waitingBytes < limits.queueBytes else { return }
            LinkFrame.append(.pong, to: &link.outgoing) { $0.signed(SystemClock.now.wall.nanoseconds) }
            markDirty(link)
        case (.pong, .open): notePong(body, of: link, at: now, into: &events)
        case (.copied, .open): events.append(.refused(identity.publicKey.id, .idTaken))
        case (.trustUpdates, .open), (.certificates, .open):
            if !receiveTrust(kind, body, from: link) { disconnect(link, .malformedFrame, at: now, into: &events) }
        case (.logReport, .open):
            var reader = WireReader(body)
            guard let report = try? LogReport(from: &reader) else {
                return disconnect(link, .malformedFrame, at: now, into: &events)
            }
            receive(report, from: link)
        case (.overlay, .open):
            if !receiveOverlayFrame(body, from: link, at: now) {
                disconnect(link, .malformedFrame, at: now, into: &events)
            }
        case (.goodbye, _):
            if body.starts(with: [Refusal.revoked.rawValue, Self.recoveryFlag]) { noteRecovery(of: link) }
            closeLink(link, .refused(body.first.flatMap { Refusal(rawValue: $0) }), at: now, into: &events)
        case (.hello, _), (.message, _), (.ping, _), (.pong, _), (.trustUpdates, _), (.custom, _),
            (.copied, _), (.certificates, _), (.logReport, _), (.overlay, _):
            disconnect(link, .malformedFrame, at: now, into: &events)
        }
    }
}
