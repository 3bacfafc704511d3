import Dispatch
public import MeshCore
import Synchronization

/// A mesh node in this process, which runs the protocols of MeshCore with a real clock, network and disk.
///
/// ```swift
/// let mesh = Mesh(configuration) { () throws(MeshError) in try InProcessTransport(network, id) }
/// try await mesh.start()
/// _ = try await mesh.propose(.put(key: "colour", value: "blue"))   // exactly once, durable on a majority
/// let colour = try await mesh.read("colour")                       // linearizable
/// try await mesh.set("cursor:7", "12,80")                          // gossip: eventually consistent
/// await mesh.stop()
/// ```
///
/// One thread drives the node; every method can be called from any task. A cancelled operation ends at once with
/// ``MeshError/cancelled``. Queues are bounded: see ``Configuration/maxOperations`` and ``Configuration/maxEvents``.
public final class Mesh: Sendable {
    public let configuration: Configuration

    private enum Lifecycle {
        case new
        case running
        case stopped(MeshError?)
    }

    private struct State {
        var lifecycle = Lifecycle.new
        var waiters: [CheckedContinuation<MeshError?, Never>] = []
    }

    private let state = Mutex(State())
    private let mailbox: RequestQueue
    private let events: EventHub<Event>
    let noticeHub: EventHub<Notice>
    let channels: ChannelHost
    private let drive: @Sendable (Mesh, @escaping @Sendable (MeshError?) -> Void) -> MeshError?

    /// Creates a node; call ``start()`` to start it.
    ///
    /// - Parameter makeTransport: Creates the transport; called once, in the thread that drives the node.
    public init<TransportType: Transport & ~Copyable>(
        _ configuration: Configuration,
        transport makeTransport: @escaping @Sendable () throws(MeshError) -> TransportType
    ) {
        var configuration = configuration
        self.noticeHub = EventHub(limit: configuration.maxEvents)
        configuration.problems = ProblemRegistry(notices: noticeHub)
        if let write = configuration.logging?.write {
            configuration.problems.log { [id = configuration.node.id] in
                write(Logging.Line(time: SystemClock.now.wall, node: id, part: .transport, level: .info, text: $0))
            }
        }
        self.configuration = configuration
        self.channels = ChannelHost(configuration)
        self.mailbox = RequestQueue(limit: configuration.maxOperations)
        self.events = EventHub(limit: configuration.maxEvents)
        self.drive = { mesh, started in
            do throws(MeshError) {
                try mesh.configuration.check()
                guard let folder = mesh.configuration.folder else {
                    let restart = try mesh.makeRestart()
                    let node = restart.makeNode(MeshNode.Stable(), at: SystemClock.now)
                    return mesh.run(
                        NodeDriver(node, recordStore: VolatileRecordStore()), restart, try makeTransport(), started)
                }
                let log = try Self.open(folder, mesh.configuration.storage)
                let restart = try mesh.makeRestart()
                let node = restart.makeNode(log.log.stable, at: SystemClock.now)
                return mesh.run(NodeDriver(node, recordStore: log), restart, try makeTransport(), started)
            } catch {
                started(error)
                return error
            }
        }
        channels.backups.attach(self)
    }

    public var id: NodeID { configuration.node.id }

    /// The node's current problems, to which an application can add its own.
    public var problems: ProblemRegistry { configuration.problems }

    /// Starts the node: recovers its disk, opens its sockets, and joins the mesh.
    ///
    /// - Throws: The reason for a failure; a node can be started only once.
    public func start() async throws(MeshError) {
        guard begin() else { throw .configuration("a Mesh can start only once; create a new one") }
        let failure = await withCheckedContinuation { (waiter: CheckedContinuation<MeshError?, Never>) in
            // A serial queue provides the thread.
            DispatchQueue(label: "mesh.\(id)", qos: .userInitiated).async { [self] in
                finish(drive(self) { waiter.resume(returning: $0) })
            }
        }
        if let failure { throw failure }
    }

    /// Marks the node as running; `false` if it was started before.
    private func begin() -> Bool {
        state.withLock { state in
            guard case .new = state.lifecycle else { return false }
            state.lifecycle = .running
            return true
        }
    }

    /// Runs the node on the calling thread until it stops, for applications that manage their own threads.
    ///
    /// - Returns: The error that stopped the node.
    package func run() -> MeshError? {
        guard begin() else { return .configuration("a Mesh can start only once; create a new one") }
        let failure = drive(self) { _ in }
        finish(failure)
        return failure
    }

    /// Stops the node and waits until it has released its disk and its sockets; has no effect if it is not running.
    ///
    /// The node transfers leadership and announces its departure. A new node can then be started in the same folder.
    public func stop() async {
        post(.stop(leavesGroup: false))
        _ = await waitUntilStopped()
    }

    /// Leaves the Raft group permanently and stops the node.
    ///
    /// If the group needs its vote, the node only stops and can be started again; ``leaveGroup()`` reports that case as
    /// an error.
    public func leave() async {
        post(.stop(leavesGroup: true))
        _ = await waitUntilStopped()
    }

    /// Leaves the Raft group permanently and stops the node, provided that a majority of the remaining voters is
    /// running.
    ///
    /// - Throws: ``MeshError/configuration(_:)`` naming the voters to start or remove first; the node then keeps
    ///   running.
    public func leaveGroup() async throws(MeshError) {
        _ = try await submit { .leave($0) }
        _ = await waitUntilStopped()
    }

    /// Waits until the node has stopped.
    ///
    /// - Returns: The error that stopped the node; `nil` after ``stop()``, or if it was never started.
    public func waitUntilStopped() async -> MeshError? {
        await withCheckedContinuation { waiter in
            let outcome: MeshError?? = state.withLock { state in
                switch state.lifecycle {
                case .new: return .some(nil)
                case .stopped(let error): return .some(error)
                case .running:
                    state.waiters.append(waiter)
                    return nil
                }
            }
            if let outcome { waiter.resume(returning: outcome) }
        }
    }

    private func finish(_ error: MeshError?) {
        let waiters = state.withLock { state in
            state.lifecycle = .stopped(error)
            defer { state.waiters = [] }
            return state.waiters
        }
        if let error { problems.report(.nodeFailed, severity: .error, isLogged: false, "\(error)") }
        events.publish(.stopped(error))
        events.end()
        noticeHub.end()
        for waiter in waiters { waiter.resume(returning: error) }
    }

    /// All events after this call; a slow reader loses the oldest, see ``Configuration/maxEvents``.
    public var allEvents: AsyncStream<Event> { events.stream { _ in true } }

    /// The matching events after this call; other events do not wake the reader, which would slow down every write.
    ///
    /// - Parameter isWanted: The filter, called synchronously on the node's thread.
    public func events(where isWanted: @escaping @Sendable (Event) -> Bool) -> AsyncStream<Event> {
        events.stream(where: isWanted)
    }

    /// The number of events that slow readers have missed.
    package var lostEventCount: UInt64 { events.lostCount }

    package func post(_ request: Request) { mailbox.post(request) }
}

// MARK: - On the node's thread

extension Mesh {
    private static func open(
        _ folder: String, _ settings: Storage.Settings
    ) throws(MeshError) -> LogDriver<MeshNode.Stable> {
        do { return try LogDriver(opening: folder, settings: settings) } catch { throw .storage(error) }
    }

    /// Opens the recording, if configured.
    private func makeRestart() throws(MeshError) -> NodeRestart {
        do throws(FileError) {
            let recorder = try configuration.recording.map { path throws(FileError) in
                try Recorder(path, byteLimit: configuration.recordingByteLimit)
            }
            return NodeRestart(configuration.node, recorder)
        } catch {
            throw .storage(error)
        }
    }

    private func run<TransportType: Transport & ~Copyable, Log: FileRecordStore & ~Copyable>(
        _ driver: consuming NodeDriver<MeshNode, Log>, _ restart: NodeRestart, _ transport: consuming TransportType,
        _ started: @Sendable (MeshError?) -> Void
    ) -> MeshError? where Log.Stable == MeshNode.Stable {
        driver.observer = restart.recorder
        transport.report(to: problems)
        var loop = NodeLoop(
            driver, transport, mailbox, RequestHandler(configuration, events), events, configuration.logging, restart,
            channels)
        started(nil)
        let failure = loop.run()
        restart.recorder?.end(at: SystemClock.now)
        return failure
    }
}
