import Glibc
public import MeshCore
import Synchronization

/// Runs a custom state machine, the same value that the simulator runs, over real TLS links with the real clock.
///
/// ```swift
/// let node = MachineNode<ChainNode>()
/// let machine = ChainNode(identity.publicKey.id, in: nodes)
/// try node.run(machine, store: LogDriver(opening: "chain"), over: transport) { output in print(output) }
/// ```
///
/// ``run(_:store:over:onOutput:)`` returns after ``stop()``. Any thread may send commands or stop the node.
public final class MachineNode<Machine: StateMachine>: Sendable where Machine.Message: WireCodable {
    private struct State: Sendable {
        var commands: [Machine.Command] = []
        var wakeup: Wakeup?
        var address: Address?
        var isStopping = false
    }

    private let state = Mutex(State())
    private let problems = ProblemRegistry()

    /// Creates a node that logs to standard error.
    public init() {
        problems.log { text in
            let line = "mesh: \(text)\n"
            _ = unsafe write(STDERR_FILENO, line, line.utf8.count)
        }
    }

    /// Creates a node that passes its log lines to a function, on its own thread.
    ///
    /// It logs a message that is too large or cannot be decoded, at most once in 10 s for each peer and reason.
    public init(log: @escaping @Sendable (String) -> Void) { problems.log(to: log) }

    /// Queues a command for the machine, which receives it as soon as it is running.
    public func command(_ command: Machine.Command) {
        state.withLock { state in
            state.commands.append(command)
            state.wakeup?.signal()
        }
    }

    /// The listener's address, including the port that the system chose; `nil` before the run.
    public var address: Address? { state.withLock { $0.address } }

    /// Ends the run.
    public func stop() {
        state.withLock { state in
            state.isStopping = true
            state.wakeup?.signal()
        }
    }

    /// Runs the machine in the calling thread until ``stop()``.
    ///
    /// - Parameters:
    ///   - machine: The machine in its initial state; it is restored from the store.
    ///   - store: A `LogDriver` for a folder, or a ``VolatileRecordStore`` for a machine that persists nothing.
    ///   - transport: The node's identity and its peers, whose ids are derived from their keys.
    ///   - output: Receives the machine's outputs.
    /// - Throws: The error of the disk or of the listener that ended the run, or that of a record that could not be
    ///   read back.
    public func run<Log: FileRecordStore & ~Copyable>(
        _ machine: Machine, store: consuming Log, over transport: TCPTransport.Configuration,
        onOutput output: (Machine.Output) -> Void
    ) throws(MeshError) where Log.Stable == Machine.Stable {
        var links: TCPTransport
        do throws(TransportError) { links = try TCPTransport(transport) } catch { throw .transport(error) }
        links.report(to: problems)
        let (wakeup, address) = (links.alarm, links.address)
        state.withLock { ($0.wakeup, $0.address) = (wakeup, address) }
        defer { state.withLock { $0.wakeup = nil } }
        var restored = EncodingMachine(inner: machine, problems: problems)
        if let stable = store.stable { restored.restore(stable) }
        var driver = NodeDriver(restored, recordStore: store)
        driver.take(.restarted, at: SystemClock.now)
        var loop: Loop<Log>? = Loop(node: self, driver: driver, links: links)
        let failure: FileError? = withoutActuallyEscaping(output) { output in
            guard var loop = loop.take() else { return nil }
            loop.output = output
            do throws(FileError) {
                try loop.iterate()
                try loop.driver.close()
                return nil
            } catch {
                return error
            }
        }
        if let failure { throw .storage(failure) }
    }

    private var isStopping: Bool { state.withLock { $0.isStopping } }
    private var hasCommands: Bool { state.withLock { $0.isStopping || !$0.commands.isEmpty } }

    private func takeCommands() -> [Machine.Command] {
        state.withLock { state in
            defer { state.commands = [] }
            return state.commands
        }
    }

    private struct Loop<Log: FileRecordStore & ~Copyable>: ~Copyable, EventLoop where Log.Stable == Machine.Stable {
        let node: MachineNode
        var driver: NodeDriver<EncodingMachine<Machine>, Log>
        var links: TCPTransport
        var output: (Machine.Output) -> Void = { _ in }
        var now: ClockReading = SystemClock.now
        var toSelf: [(content: [UInt8], from: NodeID)] = []

        mutating func beginIteration() -> Bool {
            now = SystemClock.now
            return !node.isStopping
        }

        mutating func perform(_ phase: LoopPhase) throws(FileError) {
            switch phase {
            case .receive:
                for (bytes, peer) in exchange(&toSelf, with: []) + links.takeOwnMessages() {
                    driver.take(.receive(RawMessage(bytes: bytes), from: peer), at: now)
                }
            case .takeRequests: for command in node.takeCommands() { driver.take(.command(command), at: now) }
            case .release: release()
            case .commit: try driver.settle(at: now)
            case .checkLog, .checkStanding, .forward, .maintain: break
            }
        }

        mutating func wait() {
            var events: [TransportEvent] = []
            links.wait(until: node.hasCommands || !toSelf.isEmpty ? .zero : driver.nextDeadline, into: &events)
        }

        private mutating func release() {
            while let effect = driver.nextOutgoingEffect() {
                switch effect {
                case .send(let message, to: let peer):
                    // The size is checked first, so that it is reported without a link too.
                    guard links.admits(byteCount: message.bytes.count, to: peer) else { continue }
                    if peer == links.identity.publicKey.id {
                        toSelf.append((message.bytes, peer))
                    } else {
                        links.send(own: message, to: peer)
                    }
                case .output(let value): output(value)
                }
            }
        }
    }
}
