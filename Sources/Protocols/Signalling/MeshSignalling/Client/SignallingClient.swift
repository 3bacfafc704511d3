package import MeshCore
package import MeshCryptography

/// Keeps a peer connected to one of its hubs, without I/O.
///
/// Tabs and native nodes both embed it.
///
/// The client opens a socket, signs the hub's challenge, and announces itself. It trusts nothing that the hub says:
/// a hub can withhold introductions and signals, but peers authenticate each other.
package struct SignallingClient: Sendable {
    private enum Phase { case stopped, waiting, connecting, signing, announcing, online }

    /// The time allowed for connecting, and for the answer to a ping.
    package static var timeout: Interval { .seconds(10) }
    /// The silence after which the client pings; a page cannot see WebSocket pings.
    package static var pingInterval: Interval { .seconds(25) }
    /// The longest wait between attempts.
    package static var backoffLimit: Interval { .seconds(16) }
    /// The most peers that a client may ask for.
    package static var closestLimit: Int { 64 }

    private let key: PeerKey
    private let hubs: [Bytes]
    private let network: Bytes
    private let allowsFallback: Bool
    private let random: Random
    private var closest: Int

    private var phase: Phase = .stopped
    /// The number of the current socket, which is also that of its request for a signature.
    private var socket: UInt32 = 0
    private var hubIndex: Int = 0
    /// The attempts that have failed since the last lasting connection.
    private var failures: Int = 0
    private var onlineSince: Instant = .zero
    private var awaitsPong: Bool = false

    /// When to deliver ``Input/timer``; any input may change it.
    package private(set) var deadline: Instant?

    package var isOnline: Bool { phase == .online }

    /// Creates a stopped client.
    ///
    /// - Parameters:
    ///   - hubs: The `ws` or `wss` addresses, which are tried in turn. With none, the client stays stopped.
    ///   - allowsFallback: Whether the hub puts the client into the global network while it is alone in its own.
    ///   - closest: To how many peers, by XOR distance, the hub introduces the client.
    package init(
        key: PeerKey, hubs: [Bytes], network: Bytes, allowsFallback: Bool = false, closest: Int = 3, random: Random
    ) {
        self.key = key
        self.hubs = hubs
        self.network = network
        self.allowsFallback = allowsFallback
        self.closest = min(max(closest, 1), Self.closestLimit)
        self.random = random
    }

    package mutating func handle(_ input: Input, at now: Instant) -> [Output] {
        switch input {
        case .start: return phase == .stopped && !hubs.isEmpty ? connect(at: now) : []
        case .stop: return stop()
        case .timer: return handleTimer(at: now)
        case .opened: return []
        case .received(let text, let number): return isCurrent(number) ? receive(text, at: now) : []
        case .closed(let number, let code, let reason):
            return isCurrent(number) ? fail(Self.explanation(code, reason), at: now) : []
        case .signed(let answer): return announce(answer, at: now)
        case .send(let signal, let peer):
            guard isOnline else { return [.unreachable(peer)] }
            return [
                write(SignallingMessage(signal.kind.messageType, data: signal.data).adding("targetPeerId", JSON(peer)))
            ]
        case .discover:
            closest = min(closest * 2, Self.closestLimit)
            return isOnline ? [write(SignallingMessage("discover", data: .object([("closest", .count(closest))])))] : []
        case .retry:
            failures = 0
            return phase == .waiting ? connect(at: now) : isOnline && !awaitsPong ? ping(at: now) : []
        }
    }

    private var hasSocket: Bool { phase != .stopped && phase != .waiting }

    private func isCurrent(_ number: UInt32) -> Bool { hasSocket && number == socket }

    private func write(_ message: SignallingMessage) -> Output { .write(message.text, socket: socket) }

    // MARK: - Connecting

    private mutating func connect(at now: Instant) -> [Output] {
        socket &+= 1
        (phase, awaitsPong, deadline) = (.connecting, false, now + Self.timeout)
        var url = hubs[hubIndex].storage
        let hasQuery = url.contains(UInt8(ascii: "?"))
        if !hasQuery, url.count(where: { $0 == UInt8(ascii: "/") }) < 3 { url.append(UInt8(ascii: "/")) }
        url += (hasQuery ? "&mesh=1&peerId=" : "?mesh=1&peerId=").utf8
        url += PeerAddress(key).text.slice
        return [.open(url: Bytes(url), socket: socket)]
    }

    private mutating func announce(_ answer: Cryptography.Answer, at now: Instant) -> [Output] {
        guard phase == .signing, answer.id == UInt64(socket) else { return [] }
        guard case .success(let proof) = answer.result else { return abandon("the key could not sign", at: now) }
        phase = .announcing
        let data = JSON.object([
            ("peerId", JSON(PeerAddress(key))), ("key", JSON(key)), ("proof", .utf8(proof.hexadecimalText)),
            ("closest", .count(closest)), ("fallback", .flag(allowsFallback)),
        ])
        return [write(SignallingMessage("announce", data: data).adding("networkName", .utf8(network)))]
    }

    private mutating func stop() -> [Output] {
        let goodbye = isOnline ? [write(SignallingMessage("goodbye"))] : []
        let outputs = hasSocket ? goodbye + [.close(socket: socket)] : []
        (phase, deadline, failures) = (.stopped, nil, 0)
        return outputs
    }

    private mutating func handleTimer(at now: Instant) -> [Output] {
        // A deadline beyond the longest wait means that the clock has jumped back.
        guard let deadline, deadline <= now || deadline - now > Self.pingInterval else { return [] }
        switch phase {
        case .stopped: return []
        case .waiting: return connect(at: now)
        case .online where !awaitsPong: return ping(at: now)
        case .connecting, .signing, .announcing, .online:
            return abandon(Bytes("the hub did not answer within \(Self.timeout.description)"), at: now)
        }
    }

    private mutating func ping(at now: Instant) -> [Output] {
        (awaitsPong, deadline) = (true, now + Self.timeout)
        return [write(SignallingMessage("ping"))]
    }

    private mutating func abandon(_ reason: Bytes, at now: Instant) -> [Output] {
        [.close(socket: socket)] + fail(reason, at: now)
    }

    private mutating func fail(_ reason: Bytes, at now: Instant) -> [Output] {
        // A hub that accepts the client and drops it at once must not reset the back-off.
        if isOnline, now - onlineSince >= Self.timeout { failures = 0 }
        let hub = hubs[hubIndex]
        let rounds = min(failures / hubs.count, 8)
        let longest = min(Interval.milliseconds(250) * (1 << Int64(rounds)), Self.backoffLimit)
        failures += 1
        hubIndex = (hubIndex + 1) % hubs.count
        phase = .waiting
        deadline = now + Random.interval(longest / 2, longest, from: random.bits(.reconnect, UInt64(socket)))
        return [.offline(hub: hub, reason: reason)]
    }

    private static func explanation(_ code: UInt16, _ reason: Bytes) -> Bytes {
        let summary = code == 1006 ? "the hub cannot be reached" : "the hub closed the connection with code \(code)"
        return reason.isEmpty ? Bytes(summary) : Bytes(Array(summary.utf8) + ": ".utf8 + reason.slice.prefix(300))
    }

    // MARK: - Receiving

    private mutating func receive(_ text: Bytes, at now: Instant) -> [Output] {
        guard let message = try? SignallingMessage(parsing: text) else {
            // Once online, the message may be a peer's, which must not be able to end the connection.
            return isOnline ? [] : abandon("the server does not speak the signalling protocol", at: now)
        }
        if phase == .connecting, message.type == "connected" {
            guard let challenge = message.data["challenge"]?.hexadecimalBytes, challenge.count == 16 else {
                return abandon("the server is not a Mesh hub", at: now)
            }
            phase = .signing
            let operation = Cryptography.Operation.sign(challenge, context: SignallingMessage.proofContext)
            return [.sign(Cryptography.Request(id: UInt64(socket), operation))]
        }
        if phase == .announcing, message.type == "welcome" { (phase, onlineSince) = (.online, now) }
        guard isOnline else { return [] }
        (awaitsPong, deadline) = (false, now + Self.pingInterval)
        return output(for: message).map { [$0] } ?? []
    }

    /// Translates a message; `nil` for a malformed or unknown one, which a later version of the hub may send.
    private func output(for message: SignallingMessage) -> Output? {
        let data = message.data
        switch message.type {
        case "welcome":
            let servers = (data["iceServers"]?.array ?? []).prefix(16).compactMap { IceServer($0) }
            return .online(hub: hubs[hubIndex], iceServers: servers, peers: max(data["peers"]?.int ?? 0, 0))
        case "peer-discovered": return data["key"]?.peerKey.flatMap { $0 == key ? nil : .discovered($0) }
        case "peer-disconnected": return data["peerId"]?.peerAddress.map { .departed($0) }
        case "unreachable": return data["peerId"]?.peerAddress.map { .unreachable($0) }
        case "network-changed":
            let isFallback = data["fallback"]?.bool == true
            return .moved(network: isFallback ? SignallingMessage.globalNetwork : network, isFallback: isFallback)
        case _:
            guard let signal = Signal(message), let sender = message.json["fromKey"]?.peerKey, sender != key
            else { return nil }
            return .signal(signal, from: sender)
        }
    }
}

extension Random.Purpose {
    static var reconnect: Random.Purpose { Random.Purpose(0x5101) }
}
