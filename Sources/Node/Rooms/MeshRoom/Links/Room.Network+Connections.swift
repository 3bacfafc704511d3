import MeshCore
import MeshSignalling

/// The messages on a connection, its timeouts, and its end.
extension Room.Network {
    mutating func handle(_ event: ConnectionEvent, on number: UInt32) {
        guard let phase = connections[number]?.phase else { return }
        switch event {
        case .described(let text):
            guard phase != .linked else { return sendDescription(text, on: number) }
            signal(connections[number]?.isOfferer == true ? .offer : .answer, text, on: number)
        case .candidate(let text): signal(.candidate, text, on: number)
        case .opened(let local, let remote): beginHandshake(on: number, local: local, remote: remote)
        case .received(let message): receive(message, on: number)
        case .path(let isRelayed):
            guard connections[number]?.isRelayed != isRelayed else { return }
            connections[number]?.isRelayed = isRelayed
            if phase == .linked { handleChangeOfLinks() }
        case .closed(let detail):
            let cause: Room.Failure.Cause =
                switch phase {
                case .offering, .connecting: .noPath
                case .greeting, .verifying: .handshake
                case .linked: .closed
                }
            fail(number, Room.Failure(cause, detail), tellsPeer: false)
        case .needsOffer:
            connections[number]?.needsOffer = true
            negotiate(on: number)
        }
    }

    mutating func advanceConnection(_ number: UInt32) {
        connections[number]?.idleTicks += 1
        guard let connection = connections[number] else { return }
        guard connection.phase == .linked else {
            let longest = connection.viaPeers ? Settings().attemptTimeout : settings.attemptTimeout
            guard connection.idleTicks > ticks(min(settings.attemptTimeout, longest)) else { return }
            let phase = connection.phase
            return fail(
                number, Room.Failure(phase == .offering ? .noAnswer : phase == .connecting ? .noPath : .handshake))
        }
        guard connection.idleTicks <= ticks(settings.linkTimeout) + connection.stream.expectedTicks else {
            return fail(number, Room.Failure(.timeout))
        }
        connections[number]?.stream.tick()
        connections[number]?.quietTicks += 1
        // The pings of a peer that sends much wait behind its data, so it must hear from this side without asking.
        if connection.quietTicks >= ticks(settings.linkTimeout) * 2 / 3,
            let total = connections[number]?.stream.takeCredit(isUrgent: true)
        {
            transmit(.credit, Room.encode(total), on: number)
        }
        // Packets are expensive in a browser, so only a quiet link is pinged, and usually by the larger id alone.
        let overdue = connection.idleTicks - ticks(settings.linkTimeout) * (id > connection.peer ? 5 : 7) / 12
        let isWanted = connection.roundTrip == nil || connection.needsPing
        guard overdue >= 0 ? overdue % 2 == 0 : isWanted && tick % 4 == 0 else { return }
        connections[number]?.needsPing = false
        transmit(.ping, Room.encode(now), on: number)
    }

    // MARK: - Sending

    mutating func transmit(_ frame: Room.Frame, on number: UInt32) {
        if connections[number]?.stream.append(frame) != true { droppedFrames += 1 }
        flush(number)
    }

    private mutating func flush(_ number: UInt32) {
        while let piece = connections[number]?.stream.nextPiece() {
            connections[number]?.quietTicks = 0
            outputs.append(.connection(number, .transmit(piece, isReliable: true)))
        }
    }

    private mutating func transmit(_ tag: Room.MessageTag, _ body: Bytes, on number: UInt32) {
        let message = Bytes([tag.rawValue] + body.slice)
        connections[number]?.quietTicks = 0
        outputs.append(.connection(number, .transmit(message, isReliable: tag != .ping && tag != .pong)))
    }

    // MARK: - Receiving

    private mutating func receive(_ message: Bytes, on number: UInt32) {
        guard let phase = connections[number]?.phase, !message.isEmpty, let tag = Room.MessageTag(rawValue: message[0])
        else { return }
        if phase == .linked { connections[number]?.idleTicks = 0 }
        let body = message.part(1..<message.count)
        switch tag {
        case .piece, .lastPiece:
            do throws(Room.Failure) { try receivePiece(message, on: number, in: phase) } catch { fail(number, error) }
        case .credit:
            connections[number]?.stream.credit(upTo: Room.decode(UInt64.self, from: body) ?? 0)
            flush(number)
        case .ping:
            guard phase == .linked, body.count <= 10 else { return }
            transmit(.pong, body, on: number)
            if let time = Room.decode(Instant.self, from: body) { compareClocks(pingedAt: time, on: number) }
        case .pong: if let time = Room.decode(Instant.self, from: body) { notePong(sentAt: time, on: number) }
        case .goodbye:
            let cause = Room.decode(Room.Failure.self, from: body)?.cause ?? .closed
            fail(number, Room.Failure(cause, cause == .left ? Bytes() : "according to the peer"), tellsPeer: false)
        }
    }

    private mutating func receivePiece(
        _ piece: Bytes, on number: UInt32, in phase: Room.Connection.Phase
    ) throws(Room.Failure) {
        guard phase == .greeting || phase == .linked else {
            connections[number]?.held.append(piece)
            connections[number]?.heldCost += Room.FrameStream.cost(of: piece)
            guard connections[number]?.heldCost ?? 0 > 2 * Room.FrameStream.window else { return }
            throw Room.Failure(.violation, "too much data before the handshake")
        }
        let limit = phase == .linked ? Room.RoutedFrame.byteLimit : Room.FrameStream.pieceLimit
        let frame = try connections[number]?.stream.add(piece, limit: limit)
        if let total = connections[number]?.stream.takeCredit() { transmit(.credit, Room.encode(total), on: number) }
        guard let frame, let peer = connections[number]?.peer else { return }
        guard phase == .linked else { return try handleHello(frame, on: number) }
        switch frame.kind {
        case .hello: throw Room.Failure(.violation, "a second hello")
        case .announcement: handleAnnouncement(frame.body, from: peer)
        case .summary: handleSummary(frame.body, from: peer)
        case .routed: handleRouted(frame.body)
        case .negotiation: handleNegotiation(frame.body, on: number)
        case .signal, .message, .custom, .storeRequest, .storeReply, .dht, .vault, .raft, .tunnel, .members, .service:
            deliver(frame, from: peer)
        }
    }

    mutating func releaseHeldMessages(of number: UInt32) {
        let held = connections[number]?.held ?? []
        connections[number]?.held = []
        connections[number]?.heldCost = 0
        for message in held { receive(message, on: number) }
    }

    private mutating func notePong(sentAt time: Instant, on number: UInt32) {
        guard time <= now, time > now - settings.linkTimeout else { return }
        // Report only a marked change, so that an idle room causes no events. A busy device delays single pings.
        let (sample, rise, fall) = (now - time, Interval.milliseconds(50), Interval.milliseconds(5))
        if let known = connections[number]?.roundTrip, sample < known * 2 + rise, known < sample * 2 + fall {
            return
        }
        connections[number]?.roundTrip = sample
        hasChanged = true
    }

    // MARK: - Closing

    /// Closes a connection without changing ``links``.
    mutating func close(_ number: UInt32, telling reason: Room.Failure?) {
        guard let phase = connections[number]?.phase else { return }
        connections[number] = nil
        if let reason, phase != .offering, phase != .connecting { transmit(.goodbye, Room.encode(reason), on: number) }
        outputs.append(.connection(number, .close))
    }

    /// Ends an attempt or a link, reports why, and schedules another attempt.
    mutating func fail(_ number: UInt32, _ failure: Room.Failure, tellsPeer: Bool = true) {
        guard let connection = connections[number] else { return }
        let peer = connection.peer
        close(number, telling: tellsPeer ? failure : nil)
        let wasLink = links[peer] == number
        guard wasLink || !links.contains(peer) else { return }
        links[peer] = nil
        members[peer]?.failure = failure
        if members[peer]?.nextHop != nil { hasChanged = true }
        if failure.cause != .left { outputs.append(.failed(peer, failure)) }
        backOff(from: connection.key, after: failure)
        guard wasLink else { return }
        members[peer]?.hasLeft = failure.cause == .left
        handleChangeOfLinks()
    }
}
