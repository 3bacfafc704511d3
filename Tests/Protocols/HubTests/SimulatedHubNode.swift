import MeshCore
import MeshCryptography
import MeshHub
import MeshSignalling
import Scenarios
import Simulator

/// A hub or a signalling client on a simulated node, which a scenario selects with `run hub`.
///
/// The first nodes are hubs. A WebSocket is a numbered sequence of segments without retransmission, so one lost
/// segment stalls one direction for good, and only the protocol's own timeouts can recover.
struct SimulatedHubNode: StateMachine {
    struct Message: NetworkMessage, FieldListable {
        enum Kind: UInt8, Tagged, Sendable { case open, text, ping, pong, close, reset }

        let type: Kind
        let connection: UInt64
        let sequence: UInt64
        let text: Bytes

        static var kinds: [StaticString] { ["open", "text", "ping", "pong", "close", "reset"] }

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.tag(type.rawValue, connection, sequence, text) }
    }

    enum Timer: UInt8, Hashable, Traceable, Tagged {
        case tick, client

        static var kinds: [StaticString] { ["tick", "client"] }
    }

    enum Output: Traceable, FieldListable {
        case introduced(NodeID)
        /// A signal has arrived under one name; its text says who really sent it, and to whom.
        case signal(from: NodeID, sender: UInt64, target: UInt64)

        static var kinds: [StaticString] { ["introduced", "signal"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .introduced(let peer): sink.tag(0, peer)
            case .signal(let peer, let sender, let target): sink.tag(1, peer, sender, target)
            }
        }
    }

    private struct Stream {
        let peer: NodeID
        let socket: UInt64
        var sent: UInt64 = 0
        var received: UInt64 = 0
        var early: SortedMap<UInt64, Message> = SortedMap()
    }

    let plan: NodePlan<Settings>
    private(set) var hub: Hub?
    private(set) var client: SignallingClient?
    /// The peers that the client has been introduced to, and that have not departed.
    private(set) var known: [NodeID] = []
    private var streams: SortedMap<UInt64, Stream> = SortedMap()
    private var ticks: Int = 0

    init(_ plan: NodePlan<Settings>) {
        self.plan = plan
        let (index, count) = (Int(plan.id.rawValue) - 1, plan.settings.hubs)
        let urls = (0..<count).map { Bytes("ws://\($0 + 1)/") }
        guard index >= count else {
            var settings = Hub.Settings()
            settings.idleSeconds = 15
            settings.federationSecret = plan.settings.sharesSecret ? "secret" : Bytes("secret \(index)")
            // In a chain, records and signals cross several hubs. Otherwise every hub dials all, itself included.
            settings.federation = plan.settings.isChain ? Array(urls[..<index].suffix(1)) : urls
            hub = Hub(settings: settings, seed: Bytes(hexadecimalDigits(plan.nonce)))
            return
        }
        let first = index % count
        client = SignallingClient(
            key: key(of: plan.id), hubs: Array(urls[first...] + urls[..<first]),
            network: plan.settings.mixesNetworks ? "all" : network(of: plan.id), allowsFallback: isLoner(plan.id),
            closest: 1, random: plan.random)
    }

    // MARK: - Who belongs together

    private func key(of node: NodeID) -> PeerKey {
        SimulatedCryptography.key(of: node, seed: UInt64(plan.settings.idSeed))
    }

    /// The last two clients each have a network of their own, and meet in the global fallback.
    private func isLoner(_ node: NodeID) -> Bool { plan.nodes.suffix(2).contains(node) }

    private func network(of node: NodeID) -> Bytes { Bytes(isLoner(node) ? "\(node)" : "room \(node.rawValue / 7)") }

    /// The other clients that this one must be able to reach, and the only ones.
    var partners: [NodeID] {
        plan.nodes.dropFirst(plan.settings.hubs).filter {
            $0 != plan.id && (network(of: $0) == network(of: plan.id) || isLoner($0) && isLoner(plan.id))
        }
    }

    // MARK: - Steps

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            stepClient(.start, at: now, into: &outbox)
            outbox.setTimer(.tick, at: now + .milliseconds(1))
        case .timer(.tick):
            ticks += 1
            outbox.setTimer(.tick, at: now + .seconds(1))
            stepHub(.tick, at: now, into: &outbox)
            guard client?.isOnline == true, ticks % 3 == 0, !partners.isEmpty else { return }
            let target = partners[ticks / 3 % partners.count]
            let signal = Signal(.offer, Bytes("\(plan.id.rawValue)"), attempt: target.rawValue)
            stepClient(.send(signal, to: PeerAddress(key(of: target))), at: now, into: &outbox)
        case .timer(.client): stepClient(.timer, at: now, into: &outbox)
        case .receive(let message, let peer): receive(message, from: peer, at: now, into: &outbox)
        case .persisted, .command: return
        }
    }

    private mutating func stepHub(_ input: Hub.Input, at now: Instant, into outbox: inout Effects) {
        for output in hub?.handle(input, at: now) ?? [] {
            switch output {
            case .dial(let url, let socket): open(url, socket, into: &outbox)
            case .write(let text, let socket): send(.text, text, on: socket, into: &outbox)
            case .ping(let socket): send(.ping, on: socket, into: &outbox)
            case .close(let socket, _, let reason): send(.close, reason, on: socket, into: &outbox)
            case .verify(let request): stepHub(.verified(answer(request)), at: now, into: &outbox)
            case .event: continue
            }
        }
    }

    private mutating func stepClient(_ input: SignallingClient.Input, at now: Instant, into outbox: inout Effects) {
        let deadline = client?.deadline
        for output in client?.handle(input, at: now) ?? [] {
            switch output {
            case .open(let url, let socket): open(url, UInt64(socket), into: &outbox)
            case .write(let text, let socket): send(.text, text, on: UInt64(socket), into: &outbox)
            case .close(let socket): send(.close, on: UInt64(socket), into: &outbox)
            case .sign(let request): stepClient(.signed(answer(request)), at: now, into: &outbox)
            case .offline, .moved: known = []
            case .discovered(let peer):
                known.append(SimulatedCryptography.node(of: peer))
                outbox.output(.introduced(SimulatedCryptography.node(of: peer)))
            case .departed(let address): known = known.filter { PeerAddress(key(of: $0)) != address }
            case .signal(let signal, let peer):
                let sender = UInt64(signal.text.description) ?? 0
                outbox.output(
                    .signal(from: SimulatedCryptography.node(of: peer), sender: sender, target: signal.attempt))
            case .online, .unreachable: continue
            }
        }
        let hasFired = if case .timer = input { true } else { false }
        guard let next = client?.deadline, hasFired || next != deadline else { return }
        // On a drifting clock a timer fires early, and the rest of the wait may round to nothing.
        outbox.setTimer(.client, at: max(next, now + .milliseconds(1)))
    }

    private func answer(_ request: Cryptography.Request) -> Cryptography.Answer {
        SimulatedCryptography(identity: key(of: plan.id)).answer(request, entropy: 0)
    }

    // MARK: - Sockets

    private mutating func open(_ url: Bytes, _ socket: UInt64, into outbox: inout Effects) {
        streams[plan.nonce &+ socket] = Stream(peer: NodeID(UInt64(url[5] - 48)), socket: socket)
        send(.open, url.part(6..<url.count), on: socket, into: &outbox)
    }

    private mutating func send(_ type: Message.Kind, _ text: Bytes = "", on socket: UInt64, into outbox: inout Effects)
    {
        guard let index = streams.values.firstIndex(where: { $0.socket == socket }) else { return }
        let (connection, stream) = (streams.keys[index], streams.values[index])
        outbox.send(Message(type: type, connection: connection, sequence: stream.sent, text: text), to: stream.peer)
        if type == .close { streams[connection] = nil } else { streams[connection]?.sent += 1 }
    }

    private mutating func receive(_ message: Message, from peer: NodeID, at now: Instant, into outbox: inout Effects) {
        // The two ends of a connection use complementary numbers, so that a hub can connect to itself.
        let connection = ~message.connection
        if message.type == .open, !streams.contains(connection), let socket = hub?.makeSocket() {
            streams[connection] = Stream(peer: peer, socket: socket)
        }
        guard let stream = streams[connection] else {
            guard message.type != .reset, message.type != .close else { return }
            return outbox.send(Message(type: .reset, connection: connection, sequence: 0, text: ""), to: peer)
        }
        streams[connection]?.early[message.type == .reset ? stream.received : message.sequence] = message
        while let sequence = streams[connection]?.received,
            let next = streams[connection]?.early.removeValue(forKey: sequence)
        {
            streams[connection]?.received += 1
            let (socket, number) = (stream.socket, UInt32(stream.socket))
            switch next.type {
            case .open: stepHub(.accepted(socket, target: next.text, source: nil), at: now, into: &outbox)
            case .text:
                stepHub(.received(next.text, socket), at: now, into: &outbox)
                stepClient(.received(next.text, socket: number), at: now, into: &outbox)
            case .ping: send(.pong, on: socket, into: &outbox)
            case .pong: stepHub(.heartbeat(socket), at: now, into: &outbox)
            case .close, .reset:
                streams[connection] = nil
                stepHub(.closed(socket, reason: next.text), at: now, into: &outbox)
                stepClient(.closed(socket: number, code: 1006, reason: next.text), at: now, into: &outbox)
            }
        }
    }
}

extension SimulatedHubNode: Subject {
    typealias Machine = SimulatedHubNode
    typealias PropertyChecker = HubChecker

    struct Settings: CustomSettings {
        var hubs: Int = 1
        var isChain: Bool = false
        var idSeed: Int = 1
        /// Off, the hubs cannot federate, which the checker must notice.
        var sharesSecret: Bool = true
        /// On, all clients announce the same network, which the checker must notice.
        var mixesNetworks: Bool = false

        mutating func list(into list: inout SettingList) {
            list.add("hubs", &hubs)
            list.add("chain", &isChain)
            list.add("id-seed", &idSeed)
            list.add("shared-secret", &sharesSecret)
            list.add("mixed-networks", &mixesNetworks)
            if !(1...9).contains(hubs) { list.reject("choose 1 to 9 hubs") }
        }
    }

    static var name: StaticString { "hub" }

    static func makeMachine(_ plan: NodePlan<Settings>) -> SimulatedHubNode { SimulatedHubNode(plan) }
}
