import Dispatch
import Glibc
import MeshCore
import Synchronization
package import MeshRuntime

/// The HTTP/1.1 server of a node's control API.
///
/// It listens on a Unix domain socket in the node's folder, which only its owner can open, and on TCP addresses. One
/// thread serves all clients, within the ``ClientLimits`` of each listener.
package final class ControlServer: Sendable {
    private let mesh: Mesh
    private let build: String
    private let wakeup: Wakeup = Wakeup()
    private let replies: Mutex<[QueuedReply]> = Mutex([])
    private let isStopping: Atomic<Bool> = Atomic(false)
    private let isFinished: DispatchSemaphore = DispatchSemaphore(value: 0)

    private struct QueuedReply {
        let descriptor: Int32
        let requestNumber: UInt64
        /// `nil` only signals that a stream has more.
        var response: HTTPResponse?
        /// The memory that counts the response while it is queued.
        var reservation: (memory: ClientPool.Memory, byteCount: Int)?
        /// Whether the response was dropped because it exceeds the memory limit.
        var isDropped: Bool = false
    }

    /// Starts to serve some routes of a node.
    package init(
        _ mesh: Mesh, _ listeners: [ControlListener], routes: [Route], build: String, limits: ClientLimits,
        log: @escaping @Sendable (String) -> Void
    ) {
        self.mesh = mesh
        self.build = build
        DispatchQueue(label: "mesh.control").async { [self] in
            Loop(self, listeners.map { ClientPool($0, routes, limits: limits, log: log) }).run()
            isFinished.signal()
        }
    }

    /// Rejects new clients, and waits up to a second for the connected ones to receive their responses.
    package func stop() {
        isStopping.store(true, ordering: .releasing)
        wakeup.signal()
        _ = isFinished.wait(timeout: .now() + 1)
    }

    /// Passes a reply to the server's thread.
    ///
    /// - Parameter memory: Counts a large response here, before the node produces the next one.
    private func enqueue(_ reply: QueuedReply, memory: ClientPool.Memory, isRead: Bool) {
        var reply = reply
        // Only the response to a request that had no effect can be replaced with "try again".
        if let count = reply.response?.body.count, count > ClientLimits.smallByteCount,
            isRead || reply.response?.status == 409
        {
            if memory.reserve(count) {
                reply.reservation = (memory, count)
            } else {
                (reply.response, reply.isDropped) = (nil, true)
            }
        }
        let isFirst = replies.withLock { replies in
            replies.append(reply)
            return replies.count == 1
        }
        if isFirst { wakeup.signal() }
    }
}

extension ControlServer {
    /// The state of the server's thread.
    private final class Loop {
        private let server: ControlServer
        private let pools: [ClientPool]
        private var poller: Poller = Poller()
        private var connections: [Int32: ControlConnection] = [:]
        /// The listeners that are not polled because the process has no descriptor left.
        private var pausedListeners: [Int32] = []
        /// The connections whose streams wait for memory.
        private var awaitingMemory: Set<Int32> = []
        private var buffer: [UInt8] = [UInt8](repeating: 0, count: 64 << 10)
        private var requestCount: UInt64 = 0
        private var now: Instant = SystemClock.now.elapsed

        private var isStopping: Bool { server.isStopping.load(ordering: .acquiring) }

        init(_ server: ControlServer, _ pools: [ClientPool]) {
            self.server = server
            self.pools = pools
        }

        func run() {
            poller.add(server.wakeup, tag: UInt64(server.wakeup.descriptor))
            for pool in pools { register(pool.listener.descriptor) }
            let period = min(.seconds(1), pools.map { $0.limits.headTime / 2 }.min() ?? .seconds(1))
            var lastCheck = now
            while !isStopping || !connections.isEmpty {
                let count = poller.wait(connections.isEmpty && pausedListeners.isEmpty ? .seconds(60) : period)
                now = SystemClock.now.elapsed
                server.mesh.mailbox.batch { for index in 0..<count { handle(poller[index]) } }
                takeReplies()
                if now - lastCheck >= period {
                    lastCheck = now
                    checkDeadlines()
                }
                for descriptor in awaitingMemory {
                    if let connection = connections[descriptor], !connection.pool.memory.isExceeded {
                        serve(connection)
                    }
                }
                guard isStopping else { continue }
                for connection in connections.values where !connection.isWaiting {
                    connection.endStream()
                    disconnect(connection)
                }
            }
            for pool in pools { close(pool.listener.descriptor) }
        }

        private func register(_ descriptor: Int32) { poller.add(descriptor, tag: UInt64(UInt32(descriptor))) }

        private func handle(_ event: Poller.Readiness) {
            let descriptor = Int32(truncatingIfNeeded: event.tag)
            if let connection = connections[descriptor] {
                serve(connection, isReadable: event.isReadable)
            } else if let pool = pools.first(where: { $0.listener.descriptor == descriptor }) {
                accept(into: pool)
            }
        }

        /// Accepts a few clients, so that a flood of them cannot displace one before its request is read.
        private func accept(into pool: ClientPool) {
            for _ in 0..<min(32, pool.limits.connections - pool.limits.requests) {
                guard let descriptor = Sockets.acceptClient(pool.listener.descriptor) else {
                    guard errno == EMFILE || errno == ENFILE else { return }
                    pool.report(.descriptors, "the process has no free file descriptors; raise its limit (ulimit -n)")
                    // The listener stays readable, so the loop would spin.
                    poller.remove(pool.listener.descriptor)
                    return pausedListeners.append(pool.listener.descriptor)
                }
                guard !isStopping, makeRoom(in: pool) else {
                    close(descriptor)
                    continue
                }
                let connection = ControlConnection(descriptor, in: pool, at: now)
                connections[descriptor] = connection
                register(descriptor)
                serve(connection, isReadable: true)
            }
        }

        /// At the limit, closes the connection whose client has been inactive for longest.
        private func makeRoom(in pool: ClientPool) -> Bool {
            guard pool.connectionCount >= pool.limits.connections else { return true }
            pool.report(
                .connections, "the limit of \(pool.limits.connections) connections is reached; closing inactive ones")
            let inactive = connections.values.lazy.filter { $0.pool === pool && !$0.hasRequestInProgress }
            guard let oldest = inactive.min(by: { $0.lastProgress < $1.lastProgress }) else { return false }
            disconnect(oldest)
            return true
        }

        private func takeReplies() {
            var taken = server.replies.withLock { exchange(&$0, with: []) }
            var touched: Set<Int32> = []
            // Releasing each reply at once keeps a large response from existing twice.
            taken.reverse()
            while let reply = taken.popLast() {
                if let (memory, count) = reply.reservation { memory.byteCount.subtract(count, ordering: .relaxed) }
                guard let connection = connections[reply.descriptor], connection.requestNumber == reply.requestNumber
                else {
                    reply.response?.source?.cancel()
                    continue
                }
                if reply.isDropped {
                    connection.pool.report(.memory, "refused a request: \(connection.pool.memoryReason)")
                }
                guard let response = reply.isDropped ? .overloaded(connection.pool.memoryReason) : reply.response else {
                    touched.insert(reply.descriptor)
                    continue
                }
                connection.respond(response, at: now)
                serve(connection)
            }
            for descriptor in touched { if let connection = connections[descriptor] { serve(connection) } }
        }

        private func checkDeadlines() {
            for descriptor in exchange(&pausedListeners, with: []) { register(descriptor) }
            for connection in connections.values where connection.isOverdue(at: now) {
                // The delay may be the node's own, and the poller reports a slow reader's progress late.
                serve(connection, isReadable: true)
                guard !connection.isClosed else { continue }
                connection.expire(at: now)
                serve(connection)
            }
        }

        private func serve(_ connection: ControlConnection, isReadable: Bool = false) {
            if isReadable { connection.read(by: &buffer, at: now) }
            connection.advance(at: now) { start($0, $1, on: connection) }
            guard !connection.isClosed else { return disconnect(connection) }
            let (descriptor, events) = (connection.descriptor, connection.wantedEvents)
            poller.change(descriptor, tag: UInt64(UInt32(descriptor)), from: connection.polledEvents, to: events)
            connection.polledEvents = events
            if connection.awaitsMemory {
                awaitingMemory.insert(descriptor)
            } else if !awaitingMemory.isEmpty {
                awaitingMemory.remove(descriptor)
            }
        }

        private func start(_ request: HTTPRequest, _ route: Route, on connection: ControlConnection) {
            requestCount += 1
            connection.requestNumber = requestCount
            let (descriptor, memory, isRead) = (connection.descriptor, connection.pool.memory, request.method == "GET")
            let handler = ControlHandler(mesh: server.mesh, build: server.build) { [server, requestCount] response in
                let reply = QueuedReply(descriptor: descriptor, requestNumber: requestCount, response: response)
                server.enqueue(reply, memory: memory, isRead: isRead)
            }
            do { try route.serve(handler, request) } catch { handler.reply(HTTPResponse(error: error)) }
        }

        private func disconnect(_ connection: ControlConnection) {
            connection.close()
            connections[connection.descriptor] = nil
            awaitingMemory.remove(connection.descriptor)
            close(connection.descriptor)
        }
    }
}
