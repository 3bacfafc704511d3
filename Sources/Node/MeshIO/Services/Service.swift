import Dispatch
package import MeshCore
package import MeshCryptography
package import MeshServices
import Synchronization

/// One service during one run of its node: the queues between its thread and all others.
package final class Service<Machine: ServiceMachine>: AnyService {
    /// A reply gets the output that completes its request, or `nil` once its condition is met.
    typealias Queue = ServiceQueue<Machine.Command, Reply<Machine.Output?>, FileError>

    private struct State {
        var queue: Queue
        var inspections: [Reply<Machine>] = []
        var conditions: [UInt64: @Sendable (Machine) -> Bool] = [:]
        var onEvent: (@Sendable (Machine.Output) -> Void)?
    }

    let definition: ServiceDefinition<Machine>
    let host: ServiceHost
    let wakeup: Wakeup = Wakeup()
    private let state: Mutex<State>
    private let thread: DispatchQueue
    private let outputs: EventHub<Machine.Output>

    init(_ definition: ServiceDefinition<Machine>, _ host: ServiceHost) {
        self.definition = definition
        self.host = host
        self.state = Mutex(State(queue: Queue(limitsEachPeer: definition.limitsEachPeer)))
        self.thread = DispatchQueue(label: "mesh.\(definition.name)", qos: .userInitiated)
        self.outputs = EventHub(limit: host.configuration.maxEvents)
    }

    // MARK: - Called by the application

    /// Gives the machine a command, and returns the output that completes it.
    ///
    /// - Parameters:
    ///   - timeout: The time after which the outcome is unknown; by default the node's operation timeout. It is checked
    ///     once a second, so a machine with deadlines of its own should be given more time than they need.
    ///   - command: Makes the command from the number that ``ServiceMachine/completedRequest(in:)`` must return.
    package func request(
        timeout: Interval? = nil, _ command: (UInt64) -> Machine.Command
    ) async throws(MeshError) -> Machine.Output {
        try await Mesh.awaitReply { request(timeout: timeout, command, reply: $0) }
    }

    /// Does the same without a task; `reply` is called once, usually on the service's thread, and must not block.
    package func request(
        timeout: Interval? = nil, _ command: (UInt64) -> Machine.Command, reply: @escaping Reply<Machine.Output>
    ) {
        guard !host.isPaused else { return reply(.failure(.notRunning)) }
        let id = state.withLock { $0.queue.makeRequestID() }
        let made = command(id)
        let space: SpaceGate = host.configuration.space
        guard let reply = space.admit(space.isLimited ? definition.newByteCount?(made) : nil, reply) else { return }
        expect(id, within: timeout, isLimited: true, { $0.queue.append(made) }) { result in
            reply(result.flatMap { $0.map { .success($0) } ?? .failure(.outcomeUnknown) })
        }
    }

    /// Returns once a condition holds for the machine, whose records are then durable.
    ///
    /// - Parameter isLimited: Whether it is refused while the service has too many operations.
    /// - Throws: ``MeshError/outcomeUnknown`` after the timeout, by default the node's operation timeout.
    package func wait(
        timeout: Interval? = nil, isLimited: Bool = true, until isMet: @escaping @Sendable (Machine) -> Bool
    ) async throws(MeshError) {
        let id = state.withLock { $0.queue.makeRequestID() }
        defer { state.withLock { $0.conditions[id] = nil } }
        _ = try await Mesh.awaitReply { (reply: @escaping Reply<Machine.Output?>) in
            expect(id, within: timeout, isLimited: isLimited, { $0.conditions[id] = isMet }, reply: reply)
        }
    }

    private func expect(
        _ id: UInt64, within timeout: Interval?, isLimited: Bool, _ begin: (inout State) -> Void,
        reply: @escaping Reply<Machine.Output?>
    ) {
        let deadline = SystemClock.now.elapsed + (timeout ?? host.configuration.operationTimeout)
        let refusal = enqueue { state in
            guard !isLimited || state.queue.requestCount < host.configuration.maxOperations else { return .busy }
            state.queue.expect(id, until: deadline, reply)
            begin(&state)
            return nil
        }
        if let refusal { reply(.failure(refusal)) }
    }

    /// Gives the machine a command that has no reply, also while the node is paused.
    ///
    /// - Returns: Why the command was dropped; `nil` if it is queued.
    @discardableResult
    package func post(_ command: Machine.Command) -> MeshError? {
        enqueue { state in
            state.queue.append(command)
            return nil
        }
    }

    /// The matching outputs after this call that complete no request; a slow reader loses the oldest.
    ///
    /// The stream ends when the node stops or the service's disk fails.
    package func events(where isWanted: @escaping @Sendable (Machine.Output) -> Bool) -> AsyncStream<Machine.Output> {
        start()
        return outputs.stream(where: isWanted)
    }

    /// Sets the function that gets every such output on the service's thread, without loss; it must not block.
    func onEvent(_ handler: @escaping @Sendable (Machine.Output) -> Void) { state.withLock { $0.onEvent = handler } }

    /// Returns something about the machine, once it has handled the input that arrived before this call.
    package func inspect<Value: Sendable>(_ body: @escaping @Sendable (Machine) -> Value) async throws(MeshError)
        -> Value
    {
        try await Mesh.awaitReply { inspect(body, reply: $0) }
    }

    /// Does the same without a task; `reply` must not block.
    func inspect<Value: Sendable>(_ body: @escaping @Sendable (Machine) -> Value, reply: @escaping Reply<Value>) {
        let refusal = enqueue { state in
            state.inspections.append { reply($0.map(body)) }
            return nil
        }
        if let refusal { reply(.failure(refusal)) }
    }

    /// Returns something about the machine, once all records that it had emitted by then are durable.
    package func inspectDurably<Value: Sendable>(
        _ body: @escaping @Sendable (Machine) -> Value
    ) async throws(MeshError) -> Value {
        try await Mesh.awaitReply { (reply: @escaping Reply<Value>) in
            inspect(body) { [self] result in
                guard case .success = result else { return reply(result) }
                // The next iteration of the loop begins only after this one's sync has succeeded.
                inspect({ _ in true }, reply: { reply($0.flatMap { _ in result }) })
            }
        }
    }

    /// The members that the machine was last given.
    package var members: [KeyedNode] { state.withLock { $0.queue.members ?? [] } }

    /// Returns the frame that carries a message to this service on another node.
    func envelope(_ message: Machine.Message, to peer: NodeID) -> ChannelEnvelope {
        var writer = WireWriter(appendingTo: [ServiceHost.frameMarker, definition.tag])
        message.encode(into: &writer)
        return ChannelEnvelope(writer.take(), peer)
    }

    /// The number of events that slow readers have missed.
    var lostEventCount: UInt64 { outputs.lostCount }

    /// Changes the state and wakes the thread, starting it if necessary.
    private func enqueue(_ change: (inout State) -> MeshError?) -> MeshError? {
        var isStarting = false
        var needsWakeup = false
        let refusal: MeshError? = state.withLock { state in
            switch state.queue.admit(at: SystemClock.now.elapsed) {
            case .closed: return .notRunning
            case .failed(let error): return .storage(error)
            case .running: break
            case .starting:
                isStarting = true
                outputs.reopen()
                thread.async { [self] in finish(ServiceThread.run(self)) }
            }
            needsWakeup = state.queue.isIdle
            return change(&state)
        }
        if isStarting { host.requestMembers() }
        if needsWakeup { wakeup.signal() }
        return refusal
    }

    // MARK: - Called by the host

    var spansClusters: Bool { definition.spansClusters }

    func wake() { wakeup.signal() }

    func start() { _ = enqueue { _ in nil } }

    func receive(_ frame: [UInt8], from peer: NodeID) {
        _ = enqueue { state in
            state.queue.receive(frame, from: peer)
            return nil
        }
    }

    func update(members: [KeyedNode]) {
        if state.withLock({ $0.queue.update(members: members) }) { wakeup.signal() }
    }

    func close() {
        state.withLock { $0.queue.close() }
        wakeup.signal()
        thread.sync {}
        outputs.end()
    }

    // MARK: - Called by the service's thread

    /// Removes and returns the input, which is empty until the members are known; `nil` once the node has stopped.
    func takeInput() -> (batch: Queue.Batch?, inspections: [Reply<Machine>])? {
        state.withLock { state in
            guard !state.queue.isClosed else { return nil }
            guard let batch = state.queue.takeBatch() else { return (nil, []) }
            return (batch, exchange(&state.inspections, with: []))
        }
    }

    /// Passes an output to the request that it completes, or to the readers of events.
    func deliver(_ output: Machine.Output, completing id: UInt64?) {
        guard let id else {
            state.withLock { $0.onEvent }?(output)
            return outputs.publish(output)
        }
        state.withLock { $0.queue.complete(id) }?(.success(output))
    }

    func checkConditions(on machine: Machine) {
        for (id, isMet) in state.withLock({ $0.conditions }) where isMet(machine) {
            state.withLock { $0.queue.complete(id) }?(.success(nil))
        }
    }

    var isClosed: Bool { state.withLock { $0.queue.isClosed } }

    var hasPendingRequests: Bool { state.withLock { $0.queue.requestCount > 0 } }

    func expireRequests(at now: Instant) {
        for reply in state.withLock({ $0.queue.expireRequests(at: now) }) { reply(.failure(.outcomeUnknown)) }
    }

    private func finish(_ error: FileError?) {
        if let error, let onFatalFailure = definition.onFatalFailure {
            onFatalFailure(error)
        } else if let error {
            host.configuration.problems.raise(
                .serviceFailed, subject: definition.name, "\(definition.name) has stopped: \(error)")
        }
        outputs.end()
        let (retries, now) = (definition.onFatalFailure == nil, SystemClock.now.elapsed)
        let (pending, inspections) = state.withLock { state in
            (state.queue.stop(because: error, retries: retries, at: now), exchange(&state.inspections, with: []))
        }
        for reply in inspections { reply(.failure(error.map { .storage($0) } ?? .notRunning)) }
        for reply in pending { reply(.failure(error.map { .storage($0) } ?? .outcomeUnknown)) }
    }
}
