import MeshCore
import MeshCryptography
import MeshPortable
import MeshRoom
import MeshSignalling

/// Connects the room's network to the host, the channels and the services.
extension Tab.Node {
    mutating func stepNetwork(_ input: Room.Network.Input) {
        var received: [(Room.Frame, NodeID)] = []
        var (requests, hasChanged) = ([Cryptography.Request](), false)
        // Pass the actions on first: what follows may step the network again, and pieces must keep their order.
        for output in network.handle(input, at: now) {
            switch output {
            case .cryptography(let request): requests.append(request)
            case .hub(let output): report(output)
            case .connection(let number, let action): items.append(item(for: action, on: .number(number)))
            case .signal(let signal, to: let key): carry(signal, to: key)
            case .joined(let peer): if !hides(peer) { joined.append(peer) }
            case .left(let peer, let reason): reportDeparture(of: peer, reason)
            case .changed: hasChanged = true
            case .failed(let peer?, let failure): items.append(Tab.Failure(failure).problem(with: peer))
            case .failed(nil, let failure): items.append(.failed(Tab.Failure(failure)))
            case .received(let frame, let peer): received.append((frame, peer))
            }
        }
        if hasChanged { updatePeers() }
        for request in requests { ask(.network(request.id), .request(request.operation)) }
        for (frame, peer) in received { receive(frame, from: peer) }
    }

    private mutating func updatePeers() {
        hasNewPeers = true
        let (before, all) = (peers, network.peers)
        peers = all.map { $0.id }
        if peers != before { stepChannels(.command(.peers(all.map { $0.key }))) }
        stepServices(.peers(new: peers.filter { !before.contains($0) }))
    }

    private mutating func receive(_ frame: Room.Frame, from peer: NodeID) {
        // The host hears of a peer before it hears from it.
        if joined.contains(peer) { reportPeers() }
        guard frame.kind == .custom else { return stepServices(.frame(frame, from: peer)) }
        guard let packet = ChannelPacket(content: frame.body.storage) else { return }
        if case .probe(let probe) = packet, probe.kind != .question {
            noteAnswer(probe, from: peer)
            noteConfirmation(probe, from: peer)
        }
        guard case .message(let name, let message) = packet else { return stepChannels(.receive(packet, from: peer)) }
        // A tab stores only what its application has opened, so it follows no invitation to a closed channel.
        guard channels.contains(name), let allowed = network.screened(message, from: peer) else { return }
        stepChannels(.receive(.message(channel: name, allowed), from: peer))
    }

    // MARK: - Items for the host

    private mutating func reportDeparture(of peer: NodeID, _ reason: Room.Failure) {
        peers.removeAll { $0 == peer }
        stopAwaiting(peer, isMissed: reason.cause != .left)
        guard !joined.contains(peer) else { return joined.removeAll { $0 == peer } }
        if !hides(peer) { reportLeave(of: peer, Tab.Failure(reason)) }
    }

    mutating func reportLeave(of peer: NodeID, _ reason: Tab.Failure) {
        reportPresence(of: peer, isHere: false)
        let members: [CBOR.Field] = [
            .field("peer", CBOR(peer)), .field("code", .text(reason.code)), .field("message", .text(reason.message)),
        ]
        items.append(.event("leave", .object(members)))
    }

    mutating func reportClocks() {
        let before = skewed
        skewed = peers.filter { network.clockSkew(of: $0) != nil }
        for peer in skewed where !before.contains(peer) {
            let failure = Tab.Failure("clock", "the peer's clock and this device's differ by more than a minute")
            items.append(failure.problem(with: peer))
        }
    }

    mutating func reportPeers() {
        guard hasNewPeers else { return }
        hasNewPeers = false
        let all = Services.isWhole ? network.peers.filter { !hides($0.id) } : network.peers
        let known = links
        items.append(.event("peers", .list(all.map { CBOR($0) })))
        links = []
        for peer in all {
            guard let number = network.connection(to: peer.id) else { continue }
            links.append(number)
            if !known.contains(number) { items.append(.item("rtc.linked", [.number(number), CBOR(peer.id)])) }
        }
        for peer in joined {
            items.append(.event("join", CBOR(peer)))
            reportPresence(of: peer, isHere: true)
        }
        joined = []
    }

    private mutating func report(_ output: SignallingClient.Output) {
        func status(_ hub: Bytes, _ problem: Bytes?) -> CBOR {
            let message = problem.map { CBOR.text($0) } ?? .null
            return .event(
                "hub",
                .object([
                    .field("online", .flag(problem == nil)), .field("url", .text(hub)), .field("message", message),
                ]))
        }
        switch output {
        case .open(let url, let socket): items.append(.item("hub.open", [.number(socket), .text(url)]))
        case .write(let text, let socket): items.append(.item("hub.write", [.number(socket), .text(text)]))
        case .close(let socket): items.append(.item("hub.close", [.number(socket)]))
        case .online(let hub, let servers, _):
            iceServers = .list(
                servers.map {
                    .object([
                        .field("urls", .text($0.url)), .field("username", .text($0.username)),
                        .field("credential", .text($0.credential)),
                    ])
                })
            items.append(status(hub, nil))
        case .offline(let hub, let reason): items.append(status(hub, reason))
        case .moved(let network, let isFallback):
            items.append(.event("network", .list([.text(network), .flag(isFallback)])))
        case .sign, .discovered, .departed, .signal, .unreachable: break
        }
    }

    private func item(for action: Room.Network.ConnectionAction, on number: CBOR) -> CBOR {
        switch action {
        case .create(let peer): .item("rtc.create", [number, CBOR(peer), iceServers])
        case .offer: .item("rtc.offer", [number])
        case .answer(let offer): .item("rtc.answer", [number, .text(offer)])
        case .accept(let answer): .item("rtc.accept", [number, .text(answer)])
        case .candidate(let text): .item("rtc.candidate", [number, .text(text)])
        case .transmit(let message, let isReliable): .item("rtc.send", [number, .bytes(message), .flag(isReliable)])
        case .close: .item("rtc.close", [number])
        }
    }
}

extension Room.Network.Input {
    /// Reads an event of the host's adapters.
    init(_ item: CBOR) throws(Tab.Failure) {
        let (name, value) = (item[at: 0], item[at: 2])
        if name.isWord("retry") || name.isWord("stop") {
            self = name.isWord("retry") ? .retry : .stop
            return
        }
        let (number, text) = (UInt32(try item[at: 1].count()), value.content ?? Bytes())
        if name.isWord("rtc.received") {
            self = .connection(number, .received(text))
        } else if name.isWord("rtc.described") {
            self = .connection(number, .described(text))
        } else if name.isWord("rtc.candidate") {
            self = .connection(number, .candidate(text))
        } else if name.isWord("rtc.opened") {
            self = .connection(number, .opened(local: text, remote: try item[at: 3].string()))
        } else if name.isWord("rtc.path") {
            self = .connection(number, .path(isRelayed: value.isTrue))
        } else if name.isWord("rtc.closed") {
            self = .connection(number, .closed(detail: text))
        } else if name.isWord("rtc.negotiate") {
            self = .connection(number, .needsOffer)
        } else if name.isWord("hub.opened") {
            self = .hub(.opened(socket: number))
        } else if name.isWord("hub.received") {
            self = .hub(.received(text, socket: number))
        } else if name.isWord("hub.closed") {
            let (code, reason) = (UInt16(clamping: try value.count()), item[at: 3].content ?? Bytes())
            self = .hub(.closed(socket: number, code: code, reason: reason))
        } else {
            throw Tab.Failure("bad-argument", "the JavaScript and the wasm file are of different versions")
        }
    }
}

extension CBOR {
    init(_ role: Room.Role) { self = .word(role == .reader ? "reader" : role == .writer ? "writer" : "member") }

    fileprivate init(_ peer: Room.Peer) {
        let isLinked = peer.nextHop == peer.id
        let problem = peer.failure.map {
            CBOR.object([.field("code", .text($0.code)), .field("message", .text($0.message))])
        }
        let link: StaticString = !isLinked ? "forwarded" : peer.isRelayed ? "relayed" : "direct"
        let roundTrip: CBOR? = peer.roundTrip.map { .integer($0.nanoseconds / 1_000) }
        let neighbours: [CBOR] = peer.neighbours.map { .list([CBOR($0.id), .flag($0.isRelayed)]) }
        self = .object([
            .field("id", CBOR(peer.id)), .field("key", CBOR(peer.key)), .field("role", CBOR(peer.role)),
            .field("expiry", .time(peer.expiry)), .field("about", .bytes(peer.about)),
            .field("link", .word(link)),
            .field("via", CBOR(isLinked ? nil : peer.nextHop)),
            .field("roundTrip", roundTrip ?? .null),
            .field("problem", problem ?? .null),
            .field("neighbours", .list(neighbours)),
        ])
    }
}
