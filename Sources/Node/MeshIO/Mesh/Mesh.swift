import Dispatch
public import MeshCore
import MeshRoom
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
/// The node has threads of its own; any task can call its methods. A cancelled operation ends at once with
/// ``MeshError/cancelled``. Queues are bounded: see ``Configuration/maxOperations`` and ``Configuration/maxEvents``.
public final class Mesh: Sendable {
    public let configuration: Configuration

    /// The stages of a node's life.
    public enum Lifecycle: String, Hashable, Sendable {
        /// The node has not been started.
        case new
        case running
        /// See ``Mesh/pause()``.
        case paused
        case stopped
    }

    private struct State {
        var lifecycle: Lifecycle = .new
        /// The error that stopped the node.
        var failure: MeshError?
        var waiters: [CheckedContinuation<MeshError?, Never>] = []
    }

    private let state = Mutex(State())
    package let mailbox: RequestQueue
    private let events: EventHub<Event>
    package let channels: ChannelHost
    package let services: ServiceHost
    package let copies: CopyKeeper = CopyKeeper()
    let delegate: any NodeDelegate
    private let drive: @Sendable (Mesh, @escaping @Sendable (MeshError?) -> Void) -> MeshError?

    /// Creates a node; the public initializers, in `MeshRuntime`, supply the delegate.
    package init<TransportType: Transport & ~Copyable>(
        _ configuration: Configuration, delegate: any NodeDelegate, standing: NodeStanding = NodeStanding(),
        transport makeTransport: @escaping @Sendable () throws(MeshError) -> TransportType
    ) {
        var configuration = configuration
        configuration.standing = standing
        self.events = EventHub(limit: configuration.maxEvents)
        configuration.problems = ProblemRegistry(events: events, limit: configuration.maxEvents)
        if let write = configuration.logging?.write {
            configuration.problems.log { [id = configuration.node.id] in
                write(Logging.Line(time: SystemClock.now.wall, node: id, part: .transport, level: .info, text: $0))
            }
        }
        configuration.space = SpaceGate(
            id: configuration.node.id, folder: configuration.folder, segmentBytes: configuration.storage.segmentBytes)
        self.configuration = configuration
        self.delegate = delegate
        self.channels = ChannelHost(configuration, keeper: copies)
        self.services = ServiceHost(configuration)
        self.mailbox = RequestQueue(limit: configuration.maxOperations)
        self.drive = { mesh, started in
            do throws(MeshError) {
                try mesh.configuration.check()
                try mesh.configuration.roomHost?.prepare()
                guard let folder = mesh.configuration.folder else {
                    let restart = try mesh.makeRestart()
                    let node = restart.makeNode(MeshNode.Stable(), at: SystemClock.now)
                    return mesh.run(
                        NodeDriver(node, recordStore: VolatileRecordStore()), restart, try makeTransport(), started)
                }
                let log = try Self.open(folder, mesh.configuration.storage)
                var restart = try mesh.makeRestart()
                restart.logFolder = log.folder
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
    /// A stopped node that has a folder can be started again. Its streams and subscriptions ended when it stopped, and
    /// it needs ``describe(_:)`` again.
    ///
    /// - Throws: The reason for a failure, which includes that the node is running.
    public func start() async throws(MeshError) {
        try begin()
        copies.prepare(self)
        let failure = await withCheckedContinuation { (waiter: CheckedContinuation<MeshError?, Never>) in
            // A serial queue provides the thread.
            DispatchQueue(label: "mesh.\(id)", qos: .userInitiated).async { [self] in
                finish(drive(self) { waiter.resume(returning: $0) })
            }
        }
        guard let failure else { return copies.start(self) }
        // The caller may try again at once.
        _ = await waitUntilStopped()
        throw failure
    }

    /// Marks the node as running.
    private func begin() throws(MeshError) {
        let before = state.withLock { state in
            let before = state.lifecycle
            if before == .new || before == .stopped && configuration.folder != nil {
                state = State(lifecycle: .running)
            }
            return before
        }
        switch before {
        case .new: break
        case .running, .paused: throw .configuration("the node has been started already")
        case .stopped:
            // It would have forgotten its votes.
            guard configuration.folder != nil else {
                throw .configuration("a Mesh without a folder can start only once; create a new one")
            }
            events.reopen()
            problems.reopen()
        }
    }

    /// Runs the node on the calling thread until it stops, for applications that manage their own threads.
    ///
    /// - Returns: The error that stopped the node.
    package func run() -> MeshError? {
        do { try begin() } catch { return error }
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

    /// The node's current stage.
    public var lifecycle: Lifecycle { state.withLock { $0.lifecycle } }

    /// Takes the node offline until ``resume()``: it transfers leadership, closes its links and stops its timers.
    ///
    /// Its copies of the gossip state and of the channels can still be read and written. Other operations fail with
    /// ``MeshError/notRunning``. Its peers consider it failed, so a paused voter does not count towards a majority.
    ///
    /// - Returns: `false` if the node was paused already.
    @discardableResult
    public func pause() async throws(MeshError) -> Bool { try await setPaused(true) }

    /// Ends a pause: the node restores its links and catches up.
    ///
    /// - Returns: `false` if the node was not paused.
    @discardableResult
    public func resume() async throws(MeshError) -> Bool { try await setPaused(false) }

    private func setPaused(_ isPaused: Bool) async throws(MeshError) -> Bool {
        try await submit { reply in
            .setPaused(isPaused) { [self] result in
                if result == .success(true) { state.withLock { $0.lifecycle = isPaused ? .paused : .running } }
                reply(result)
            }
        }
    }

    /// Waits until the node has stopped.
    ///
    /// - Returns: The error that stopped the node; `nil` after ``stop()``, or if it was never started.
    public func waitUntilStopped() async -> MeshError? {
        await withCheckedContinuation { waiter in
            let outcome: MeshError?? = state.withLock { state in
                switch state.lifecycle {
                case .new, .stopped: return .some(state.failure)
                case .running, .paused:
                    state.waiters.append(waiter)
                    return nil
                }
            }
            if let outcome { waiter.resume(returning: outcome) }
        }
    }

    private func finish(_ error: MeshError?) {
        copies.stop()
        // End the streams first: as soon as the node counts as stopped, it may be started again.
        if let error { problems.report(.nodeFailed, severity: .error, isLogged: false, "\(error)") }
        events.publish(Event(.stopped, error: error))
        events.end()
        problems.errors.end()
        let waiters = state.withLock { exchange(&$0, with: State(lifecycle: .stopped, failure: error)).waiters }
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

    /// The events after this call that `mesh events` prints: all kinds but `applied`, `refused` and `stopped`.
    public var notices: AsyncStream<Event> {
        events.stream { $0.kind != .applied && $0.kind != .refused && $0.kind != .stopped }
    }

    /// The errors after this call: each problem when it is raised or changes, and failures that leave no lasting state.
    public var errors: AsyncStream<Problem> { problems.errors.stream { _ in true } }

    /// The number of events that slow readers have missed.
    package var lostEventCount: UInt64 { events.lostCount + problems.errors.lostCount }

    package func post(_ request: Request) { mailbox.post(request) }
}

// MARK: - On the node's thread

extension Mesh {
    private static func open(
        _ folder: String, _ settings: Storage.Settings
    ) throws(MeshError) -> LogDriver<MeshNode.Stable> {
        do throws(FileError) {
            let log = try LogDriver<MeshNode.Stable>(opening: folder, settings: settings)
            try log.folder.beginWatching()
            return log
        } catch {
            throw .storage(error)
        }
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

    private func run<TransportType: Transport & ~Copyable, Log: CompactableStore & ~Copyable>(
        _ driver: consuming NodeDriver<MeshNode, Log>, _ restart: NodeRestart, _ transport: consuming TransportType,
        _ started: @Sendable (MeshError?) -> Void
    ) -> MeshError? where Log.Stable == MeshNode.Stable {
        driver.observer = restart.recorder
        problems.restore(from: configuration.folder)
        transport.report(to: problems)
        var restart = restart
        restart.amnesiaGuard = configuration.amnesiaGuard?.take(reportingTo: problems)
        let notifier = Notifier(events: events, problems: problems)
        configuration.standing.hasLostData = copies.isRefillingAfterLoss
        let handler = RequestHandler(configuration, notifier, SecureInbox(services, mailbox))
        let (alarm, guests) = (transport.alarm, GuestTable(configuration.roomHost, id: id))
        var loop = NodeLoop(
            driver, transport, mailbox, handler, configuration.logging, restart, channels, services, copies, guests)
        configuration.roomHost?.open(for: self, waking: alarm)
        started(nil)
        let failure = loop.run()
        restart.recorder?.end(at: SystemClock.now)
        return failure
    }
}
