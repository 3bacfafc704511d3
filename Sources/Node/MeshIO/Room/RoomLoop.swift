import Glibc
import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling
import MeshWebRTC
import MeshWebSocket

/// Drives a room's state machine, which tabs run too, with native connections, WebSocket and OpenSSL.
final class RoomLoop {
    /// For how many peers, and for how long, a failed attempt is remembered.
    private static let failureLimit: (count: Int, age: Interval) = (64, .seconds(600))

    private struct Connection {
        let peer: NodeID
        let channel: PeerConnection
        var progress: ConnectionProgress = ConnectionProgress()
    }

    private let host: RoomHost
    private let configuration: Mesh.Configuration
    private let cryptography: OpenSSLCryptography
    private let gate: GuestGate
    private let ownServers: [ICEServer]
    private var settings: PeerConnection.Settings
    private var network: Room.Network
    /// The inputs that outputs have caused, which wait until all earlier outputs are performed.
    private var followUps: [Room.Network.Input] = []
    private var connections: [UInt32: Connection] = [:]
    private var sockets: [UInt32: WebSocketClient] = [:]
    private var tunnels: [Tunnel] = []
    private var status: WebRTCRoom.Status = WebRTCRoom.Status()
    private var hasNewStatus: Bool = true
    /// The peers in the status's failures, oldest first.
    private var failedPeers: [(id: NodeID, time: Instant)] = []
    /// How far the connection had got that was closed last; its failure is the next output.
    private var lastClosed: Connection?

    init(_ host: RoomHost, _ plan: RoomHost.Plan, _ mesh: Mesh) {
        var (link, limits) = (plan.credentials.link, Room.Network.Settings())
        if host.settings.signalling != .hub { link.hubs = [] }
        limits.attemptTimeout = host.settings.attemptTimeout
        self.host = host
        configuration = mesh.configuration
        cryptography = OpenSSLCryptography(host.identity)
        gate = GuestGate(host, mesh)
        (settings, ownServers) = (plan.connections, plan.connections.servers)
        network = Room.Network(
            pass: plan.pass, link: link, about: Bytes("\(["name": .node(mesh.id)] as JSON)"),
            features: [.messages, .store], settings: limits, random: Random(seed: .random(in: .min ... .max)))
        status.name = link.room.description
        if !link.hubs.isEmpty { status.hubFailure = "the node is still connecting to its hub" }
    }

    /// Runs on the calling thread until the node stops.
    func run() {
        step(.start)
        var nextTick = SystemClock.now.elapsed + Room.Network.tickInterval
        while true {
            let (inputs, isLast) = host.takeInputs()
            for input in inputs { handle(input) }
            if nextTick <= SystemClock.now.elapsed {
                nextTick = SystemClock.now.elapsed + Room.Network.tickInterval
                step(.tick)
                forgetOldFailures()
            }
            pumpTunnels()
            if isLast { break }
            publishStatus()
            wait(until: nextTick)
        }
        step(.stop)
        try? ConnectionThread.shared().waitUntilIdle()
    }

    private func wait(until deadline: Instant) {
        let wakeup = pollfd(fd: host.wakeup.descriptor, events: Int16(POLLIN), revents: 0)
        var waiting = [wakeup] + tunnels.map(\.interest)
        let milliseconds = max(0, (deadline - SystemClock.now.elapsed).nanoseconds / 1_000_000 + 1)
        _ = unsafe poll(&waiting, nfds_t(waiting.count), Int32(clamping: milliseconds))
        if waiting[0].revents != 0 { host.wakeup.reset() }
        for (tunnel, result) in zip(tunnels, waiting.dropFirst()) where result.revents != 0 { tunnel.isDue = true }
    }

    private func publishStatus() {
        guard exchange(&hasNewStatus, with: false) || status.droppedFrames != network.droppedFrames else { return }
        status.peers = network.peers.compactMap { WebRTCRoom.Peer($0) }
        for peer in status.peers where peer.path != .forwarded { status.failures[peer.id] = nil }
        (status.iceServers, status.droppedFrames) = (settings.servers.map(\.description), network.droppedFrames)
        host.publish(status, servers: settings.servers)
    }

    private func log(_ text: @autoclosure () -> String) {
        configuration.logging?.log(.transport, .info, network.id, at: SystemClock.now.wall, text())
    }

    // MARK: - Inputs

    private func handle(_ input: RoomHost.Input) {
        switch input {
        case .network(let input): step(input)
        case .connection(let number, let event): handle(event, of: number)
        case .connect(let key):
            for (number, connection) in connections where connection.peer == Room.id(of: key) {
                guard !connection.progress.isOpen else { continue }
                step(.connection(number, .closed(detail: "a new offer has replaced this one")))
            }
            (status.failures[Room.id(of: key)], hasNewStatus) = (nil, true)
            step(.dial(key))
        case .tunnel(let peer, let socket):
            let tunnel = Tunnel(to: peer, number: .random(in: .min ... .max), socket: socket)
            tunnels.append(tunnel)
            step(.send(tunnel.opening, to: peer))
        }
    }

    private func handle(_ event: PeerConnection.Event, of number: UInt32) {
        let translated: Room.Network.ConnectionEvent
        switch event {
        case .described(let text): translated = .described(Bytes(text))
        case .candidate(let candidate): translated = .candidate(Bytes(candidate.description))
        case .opened(let local, let remote): translated = .opened(local: Bytes(local), remote: Bytes(remote))
        case .received(let bytes, _): translated = .received(Bytes(bytes))
        case .closed(let reason):
            // The reason says more than a diagnosis would.
            connections[number]?.progress.isOpen = true
            translated = .closed(detail: Bytes(reason))
        case .progressed(let progress):
            connections[number]?.progress = progress
            translated = .path(isRelayed: progress.route?.isRelayed == true)
        }
        step(.connection(number, translated))
    }

    private func step(_ input: Room.Network.Input) {
        followUps = [input]
        while !followUps.isEmpty {
            for input in exchange(&followUps, with: []) {
                for output in network.handle(input, at: SystemClock.now.wall) { perform(output) }
            }
        }
    }

    // MARK: - Outputs

    private func perform(_ output: Room.Network.Output) {
        switch output {
        case .cryptography(let request):
            followUps.append(.answer(Cryptography.Answer(id: request.id, cryptography.perform(request.operation))))
        case .hub(let output): perform(output)
        case .signal(let signal, to: let key):
            guard let key = PublicKey(key) else { return }
            host.signals.publish(WebRTCRoom.Signal(signal, from: host.identity.publicKey, to: key))
        case .connection(let number, let action): perform(action, on: number)
        case .joined(let id):
            guard let peer = network.peer(id) else { return }
            log("\(id) has entered the room as a \(WebRTCRoom.Role(peer.role))")
            if let guest = Guest(peer) { host.report(.joined(guest)) }
        case .left(let id, let failure):
            log("\(id) has left the room: \(failure.message)")
            tunnels.removeAll { $0.peer == id }
            host.report(.left(id, reason: failure.message.description))
        case .changed: hasNewStatus = true
        case .failed(let peer, let failure): note(failure, of: peer)
        case .received(let frame, from: let peer):
            if frame.kind != .tunnel { return gate.receive(frame, from: peer, network) }
            if network.role(of: peer) == .member { receiveTunnelFrame(frame.body, from: peer) }
        }
    }

    private func note(_ failure: Room.Failure, of peer: NodeID?) {
        hasNewStatus = true
        guard let peer else {
            (status.hub, status.hubFailure) = (nil, failure.message.description)
            configuration.problems.clear(.hubUnreachable)
            return configuration.problems.raise(
                .passExpired, severity: .warning, "this node is out of its room: \(failure.message)")
        }
        var text = failure.message.description
        if failure.cause == .noPath, let closed = lastClosed, closed.peer == peer {
            text = closed.progress.diagnosis(servers: settings.servers) ?? failure.detail.description
        }
        log("no WebRTC link with \(peer): \(text)")
        // A link that ends is no failure to connect; most likely a tab was closed.
        guard failure.cause != .timeout, failure.cause != .closed else { return }
        status.failures[peer] = text
        failedPeers = failedPeers.filter { $0.id != peer } + [(peer, SystemClock.now.elapsed)]
    }

    private func forgetOldFailures() {
        let oldest = SystemClock.now.elapsed - Self.failureLimit.age
        while let first = failedPeers.first, failedPeers.count > Self.failureLimit.count || first.time < oldest {
            (status.failures[failedPeers.removeFirst().id], hasNewStatus) = (nil, true)
        }
    }

    private func perform(_ action: Room.Network.ConnectionAction, on number: UInt32) {
        let channel = connections[number]?.channel
        func text(_ bytes: Bytes) -> String { String(decoding: bytes.slice, as: UTF8.self) }
        switch action {
        case .create(let peer): createConnection(number, with: peer)
        case .offer: channel?.offer()
        case .answer(let offer): channel?.answer(offer: text(offer))
        case .accept(let answer): channel?.accept(answer: text(answer))
        case .candidate(let candidate): channel?.add(candidate: text(candidate))
        case .transmit(let bytes, let isReliable): channel?.send(bytes.storage, isReliable: isReliable)
        case .close:
            channel?.close()
            lastClosed = connections.removeValue(forKey: number)
        }
    }

    private func createConnection(_ number: UInt32, with peer: NodeID) {
        do throws(WebRTCError) {
            let channel = try PeerConnection(settings) { [host] event in
                // A reliable channel must not continue after a gap.
                guard !host.post(.connection(number, event)), case .received(_, isReliable: true) = event else {
                    return
                }
                host.post(.connection(number, .closed("the peer sends faster than this node reads")))
            }
            connections[number] = Connection(peer: peer, channel: channel)
        } catch {
            followUps.append(.connection(number, .closed(detail: Bytes(error.description))))
        }
    }

    private func perform(_ output: SignallingClient.Output) {
        switch output {
        case .open(let url, let socket): openSocket(socket, to: String(decoding: url.slice, as: UTF8.self))
        case .write(let text, let socket): sockets[socket]?.send(text)
        case .close(let socket): sockets.removeValue(forKey: socket)?.close()
        case .online(let hub, let servers, _):
            if status.hub == nil { log("connected to the hub \(hub)") }
            (status.hub, status.hubFailure, hasNewStatus) = (hub.description, nil, true)
            // A hub may also name servers that only browsers can use.
            settings.servers = ownServers + servers.compactMap { try? ICEServer($0) }
            configuration.problems.clear(.hubUnreachable)
        case .offline(let hub, let reason):
            let text = "no connection to the hub \(hub): \(reason)"
            (status.hub, status.hubFailure, hasNewStatus) = (nil, text, true)
            configuration.problems.raise(.hubUnreachable, severity: .warning, text)
        case _: break
        }
    }

    private func openSocket(_ socket: UInt32, to url: String) {
        // The client has one socket at a time, and does not close one that has failed.
        for earlier in exchange(&sockets, with: [:]).values { earlier.close() }
        sockets[socket] = WebSocketClient(url: url, authorityFile: host.settings.hubAuthorityFile) { [host] event in
            let input: SignallingClient.Input =
                switch event {
                case .opened: .opened(socket: socket)
                case .text(let text): .received(text, socket: socket)
                case .closed(let code, let reason): .closed(socket: socket, code: code, reason: Bytes(reason))
                }
            host.post(.network(.hub(input)))
        }
    }

    // MARK: - Tunnels

    private func receiveTunnelFrame(_ body: Bytes, from peer: NodeID) {
        guard let message = Room.decode(Tunnel.Message.self, from: body) else { return }
        if let tunnel = tunnels.first(where: { $0.peer == peer && $0.number == message.number }) {
            return tunnel.receive(message)
        }
        guard message.kind == .open, tunnels.count(where: { $0.peer == peer }) < Tunnel.limitPerPeer,
            let (near, far) = Tunnel.makeSockets()
        else { return }
        tunnels.append(Tunnel(to: peer, number: message.number, socket: far))
        host.accept(tunnel: near)
    }

    private func pumpTunnels() {
        for tunnel in tunnels where tunnel.isDue {
            for frame in tunnel.pump() { step(.send(frame, to: tunnel.peer)) }
        }
        tunnels.removeAll { $0.hasEnded }
    }
}

extension ICEServer {
    fileprivate init(_ server: IceServer) throws(WebRTCError) {
        let texts = [server.url, server.username, server.credential].map { String(decoding: $0.slice, as: UTF8.self) }
        try self.init(texts[0], username: texts[1], password: texts[2])
    }
}
