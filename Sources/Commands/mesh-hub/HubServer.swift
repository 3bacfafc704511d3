import CLinux
import Glibc
import MeshCore
import MeshCryptography
import MeshHTTP
import MeshHub
import MeshSignalling
import MeshWebSocket
import Synchronization

/// Drives a ``Hub`` with real sockets, in one thread.
final class HubServer {
    /// An accepted connection, which speaks HTTP until it is upgraded.
    final class Client {
        let socket: Hub.Socket
        let stream: SocketStream
        let source: Bytes?
        var http: ServerConnection
        var codec: WebSocketCodec?
        var polledEvents: (forReading: Bool, forWriting: Bool) = (true, false)
        /// The most bytes that may wait for a WebSocket that does not read.
        var queueLimit: Int = 8 << 20

        init(_ socket: Hub.Socket, _ stream: SocketStream, source: Bytes?, at now: Instant) {
            self.socket = socket
            self.stream = stream
            self.source = source
            http = ServerConnection(HubServer.timeouts, at: now)
        }

        var isSending: Bool { stream.queuedCount > 0 }
        /// When the connection is dropped; `nil` while the hub machine is in charge of it.
        var deadline: Instant? { http.deadline(isSending: isSending) }
    }

    /// A hub is public, so it waits for less time than a node, and its downloads must pass a slow mobile link.
    private static var timeouts: ServerConnection.Timeouts {
        ServerConnection.Timeouts(head: .seconds(10), stall: .seconds(10), idle: .seconds(10), minimumRate: 16 << 10)
    }
    /// The most connections that are not open WebSockets; the one that expires first makes room for another.
    private static let httpConnectionLimit: Int = 512
    private static let listenerTag: UInt64 = .max
    private static let wakeupTag: UInt64 = .max - 1
    /// What the threads of outgoing sockets have reported.
    private static let inbox: Mutex<[(Hub.Socket, WebSocketClient.Event)]> = Mutex([])

    let options: HubOptions
    let files: StaticFiles
    private(set) var hub: Hub
    /// The seconds for which the server has run.
    private(set) var uptime: Int = 0
    private let listener: Listener
    private let poller: Int32 = epoll_create1(Int32(EPOLL_CLOEXEC))
    private var tls: WebTLS?
    private var clients: [Hub.Socket: Client] = [:]
    private var dialled: [Hub.Socket: WebSocketClient] = [:]
    /// The clients that may have bytes to write.
    private var unflushed: Set<Hub.Socket> = []
    private var isListening: Bool = true

    init(_ options: HubOptions, listener: Listener, origin: String) throws(SocketError) {
        self.options = options
        self.listener = listener
        files = StaticFiles(preferring: options.webFolders)
        var settings = options.settings
        settings.name = Bytes(origin)
        hub = Hub(settings: settings, seed: System.randomBytes(32))
        try loadCertificate()
        var limit = rlimit()
        _ = unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        limit.rlim_cur = limit.rlim_max
        _ = unsafe setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }

    private var now: Instant { .zero + .seconds(Int64(uptime)) }

    private func loadCertificate() throws(SocketError) {
        guard let certificate = options.certificate, let key = options.key else { return }
        tls = try WebTLS.server(certificateFile: certificate, keyFile: key)
    }

    // MARK: - The event loop

    /// Serves until a signal asks to stop, and then for as long as clients need to close, at most 3 s.
    func run() {
        watch(listener.descriptor, EPOLL_CTL_ADD, tag: Self.listenerTag)
        watch(Signals.wakeup, EPOLL_CTL_ADD, tag: Self.wakeupTag)
        var ready = unsafe [epoll_event](repeating: epoll_event(), count: 256)
        var (nextTick, end): (Instant, Instant?) = (System.elapsedTime, nil)
        while end.map({ System.elapsedTime < $0 && !(clients.isEmpty && dialled.isEmpty) }) ?? true {
            let milliseconds = max(0, (nextTick - System.elapsedTime).nanoseconds / 1_000_000 + 1)
            let count = unsafe epoll_wait(poller, &ready, Int32(ready.count), Int32(milliseconds))
            if System.elapsedTime >= nextTick {
                // Ticks that a suspended process has missed are not made up for, so its clients do not time out.
                nextTick = System.elapsedTime + .seconds(1)
                tick()
            }
            for index in 0..<max(Int(count), 0) {
                let (tag, events) = unsafe (ready[index].data.u64, ready[index].events)
                if tag == Self.listenerTag { acceptClients() } else if tag == Self.wakeupTag { handleWakeup() }
                guard let client = clients[tag] else { continue }
                unflushed.insert(tag)
                if events & ~EPOLLOUT.rawValue != 0 { read(client) }
            }
            if Signals.asksToStop, end == nil {
                end = System.elapsedTime + .seconds(3)
                shutDown()
            }
            while let socket = unflushed.popFirst() { if let client = clients[socket] { flush(client) } }
        }
    }

    private func watch(
        _ descriptor: Int32, _ operation: Int32, tag: UInt64, forReading: Bool = true, forWriting: Bool = false
    ) {
        var event = unsafe epoll_event()
        unsafe event.events = (forReading ? EPOLLIN.rawValue : 0) | (forWriting ? EPOLLOUT.rawValue : 0)
        unsafe event.data.u64 = tag
        _ = unsafe epoll_ctl(poller, operation, descriptor, &event)
    }

    private func tick() {
        if uptime % HubCryptography.turnRenewal == 0, uptime == 0 || options.turnSecret != nil {
            step(.iceServers(HubCryptography.iceServers(options, at: System.wallTime)))
        }
        uptime += 1
        if !isListening, !hub.isShutDown { watch(listener.descriptor, EPOLL_CTL_ADD, tag: Self.listenerTag) }
        isListening = true
        for client in clients.values {
            client.http.now = now
            // The poller reports a slow reader's progress late.
            if client.deadline ?? now < now { flush(client) }
            if client.deadline ?? now < now { expire(client) }
        }
        step(.tick)
    }

    private func expire(_ client: Client) {
        guard let error = client.http.timeOut(isSending: client.isSending) else { return finish(client, "timed out") }
        send(Response(error), to: client)
        unflushed.insert(client.socket)
    }

    private func shutDown() {
        _ = close(listener.descriptor)
        for client in clients.values where client.codec == nil { end(client) }
        step(.shutDown)
    }

    private func handleWakeup() {
        var count: eventfd_t = 0
        _ = unsafe eventfd_read(Signals.wakeup, &count)
        if Signals.takeReload() {
            do throws(SocketError) { try loadCertificate() } catch {
                Console.warn("warning: the previous certificate stays in use: \(error)")
            }
        }
        let events = Self.inbox.withLock { events in
            defer { events = [] }
            return events
        }
        for (socket, event) in events {
            switch event {
            case .opened: continue
            case .text(let text): step(.received(text, socket))
            case .closed(let code, let reason):
                dialled[socket] = nil
                step(.closed(socket, reason: Self.explanation(code, Bytes(reason))))
            }
        }
    }

    private static func explanation(_ code: UInt16, _ reason: Bytes) -> Bytes {
        reason.isEmpty ? Bytes("closed with code \(code)") : reason
    }

    // MARK: - The machine

    func step(_ input: Hub.Input) {
        var verdicts: [Hub.Input] = []
        for output in hub.handle(input, at: System.wallTime) {
            switch output {
            case .write(let text, let socket):
                dialled[socket]?.send(text)
                send(on: socket) { $0.send(text: text) }
            case .ping(let socket): send(on: socket) { $0.ping() }
            case .close(let socket, let code, let reason):
                dialled[socket]?.close(code: code)
                send(on: socket) { $0.close(code: code, reason: reason) }
                if let client = clients[socket] { end(client) }
            case .dial(let url, let socket):
                let address = String(decoding: url.slice, as: UTF8.self)
                dialled[socket] = WebSocketClient(url: address, authorityFile: options.authority) { event in
                    Self.inbox.withLock { $0.append((socket, event)) }
                    Signals.wake()
                }
            case .verify(let request): verdicts.append(.verified(HubCryptography.answer(request)))
            case .event(let event): report(event)
            }
        }
        for verdict in verdicts { step(verdict) }
    }

    private func send(on socket: Hub.Socket, _ body: (inout WebSocketCodec) -> Void) {
        guard let client = clients[socket], var codec = client.codec.take() else { return }
        body(&codec)
        client.stream.write(codec.takeOutput())
        client.codec = codec
        unflushed.insert(socket)
    }

    // MARK: - Connections

    private func acceptClients() {
        do throws(SocketError) {
            for _ in 0..<64 {
                guard let arrival = try listener.accept() else { return }
                let stream = try SocketStream(arrival.descriptor, tls: tls)
                let isExempt = arrival.isLoopback && !options.limitsLoopback
                let client = Client(hub.makeSocket(), stream, source: isExempt ? nil : arrival.source, at: now)
                makeRoom(for: client)
                clients[client.socket] = client
                watch(stream.descriptor, EPOLL_CTL_ADD, tag: client.socket)
            }
        } catch {
            // The listener would stay readable, so it rests until the next tick.
            Console.warn("warning: \(error)")
            watch(listener.descriptor, EPOLL_CTL_DEL, tag: Self.listenerTag)
            isListening = false
        }
    }

    /// Drops the oldest connection that is not an open WebSocket, preferring the newcomer's own address.
    private func makeRoom(for newcomer: Client) {
        guard clients.count >= Self.httpConnectionLimit else { return }
        let others = clients.values.filter { $0.deadline != nil }
        guard others.count >= Self.httpConnectionLimit else { return }
        let own = others.filter { $0.source == newcomer.source }
        if let oldest = (own.count > 8 ? own : others).min(by: { $0.socket < $1.socket }) { drop(oldest, "evicted") }
    }

    private func read(_ client: Client) {
        do throws(SocketError) {
            guard let bytes = try client.stream.read() else {
                guard client.codec == nil, !client.http.hasInputEnded else {
                    return drop(client, "the connection ended")
                }
                return client.http.hasInputEnded = true
            }
            if client.codec == nil || client.http.isEnding {
                client.http.receive(bytes[...], isSending: client.isSending)
            } else {
                receive(bytes[...], from: client)
            }
        } catch {
            drop(client, Bytes(error.description))
        }
    }

    /// Passes the bytes of a WebSocket through its codec to the machine.
    func receive(_ bytes: ArraySlice<UInt8>, from client: Client) {
        var events: [WebSocketCodec.Event] = []
        send(on: client.socket) { events = $0.receive(bytes) }
        for event in events {
            switch event {
            case .text(let text): step(.received(text, client.socket))
            case .heartbeat: step(.heartbeat(client.socket))
            case .binary:
                let reason: Bytes = "the hub takes only text frames"
                send(on: client.socket) { $0.close(code: 1003, reason: reason) }
                end(client)
                step(.closed(client.socket, reason: reason))
            case .closed(let code, let reason):
                end(client)
                step(.closed(client.socket, reason: Self.explanation(code, reason)))
            }
        }
    }

    private func flush(_ client: Client) {
        do throws(SocketError) {
            repeat {
                let byteCount = try client.stream.flush()
                client.http.noteSent(byteCount, isAll: !client.isSending)
            } while !client.isSending && advance(client)
        } catch {
            return drop(client, Bytes(error.description))
        }
        guard client.codec == nil || client.stream.queuedCount <= client.queueLimit else {
            return drop(client, "the client does not read")
        }
        let events = (client.http.wantsToRead(isBusy: client.isSending), client.isSending)
        guard events != exchange(&client.polledEvents, with: events) else { return }
        watch(client.stream.descriptor, EPOLL_CTL_MOD, tag: client.socket, forReading: events.0, forWriting: events.1)
    }

    /// Does the next thing once the output is empty, and returns whether more may follow at once.
    private func advance(_ client: Client) -> Bool {
        switch client.http.nextAction() {
        case .readRequest: return serveRequest(of: client)
        case .shutDown:
            client.stream.finish()
            return true
        case .close: finish(client, "the connection ended")
        case .wait: break
        }
        return false
    }

    /// Sends what is queued and waits for the peer to close; closing with unread input could discard the last frame.
    private func end(_ client: Client) {
        client.http.end()
        unflushed.insert(client.socket)
    }

    /// Drops a connection that has not failed; the client of TLS learns that nothing was cut off.
    private func finish(_ client: Client, _ reason: Bytes) {
        if !client.isSending { client.stream.finish() }
        drop(client, reason)
    }

    private func drop(_ client: Client, _ reason: Bytes) {
        guard clients.removeValue(forKey: client.socket) != nil else { return }
        watch(client.stream.descriptor, EPOLL_CTL_DEL, tag: client.socket)
        if client.codec != nil { step(.closed(client.socket, reason: reason)) }
    }
}
