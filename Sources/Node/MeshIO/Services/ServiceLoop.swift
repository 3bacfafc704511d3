import MeshCore
import MeshCryptography
import MeshServices

/// The event loop of a service, which feeds its machine, persists its records and performs its cryptography.
struct ServiceLoop<Machine: ServiceMachine, Log: CompactableStore & ~Copyable>: ~Copyable, EventLoop
where Log.Stable == Machine.Stable {
    private let service: Service<Machine>
    private let connection: ServiceHost.Connection
    private let provider: OpenSSLCryptography
    private let standing: NodeStanding
    private let watched: FileDirectory?
    private var driver: NodeDriver<HostedService<Machine>, Log>
    private var input: (batch: Service<Machine>.Queue.Batch?, inspections: [Reply<Machine>]) = (nil, [])
    private var now: ClockReading = SystemClock.now
    private var isAlone: Bool = false
    private var layout: Regions.Layout = Regions.Layout()
    private var nextExpiry: Instant = .zero
    private var schedule: CompactionSchedule = CompactionSchedule()

    init(
        _ service: Service<Machine>, _ connection: ServiceHost.Connection, _ log: consuming Log,
        watching folder: FileDirectory?
    ) {
        let configuration: Mesh.Configuration = service.host.configuration
        let context: ServiceContext = ServiceContext(
            node: KeyedNode(connection.identity.publicKey), seed: .random(in: .min ... .max),
            configuration: configuration)
        var machine: Machine = service.definition.makeMachine(context)
        if let stable = log.stable { machine.restore(stable) }
        driver = NodeDriver(HostedService(consume machine, queuesRequests: true), recordStore: log)
        self.service = service
        self.connection = connection
        provider = OpenSSLCryptography(connection.identity)
        standing = configuration.standing
        watched = folder
    }

    mutating func run() throws(FileError) {
        service.host.configuration.problems.clear(.serviceFailed, subject: service.definition.name)
        observe()
        // Without the stored regions, the service would take other nodes for the replicas.
        while service.definition.layoutCommand != nil, service.host.regions.layout == nil, !service.isClosed {
            service.expireRequests(at: SystemClock.now.elapsed)
            service.wakeup.wait(until: SystemClock.now.elapsed + .seconds(1))
        }
        try iterate()
        try driver.close()
    }

    mutating func beginIteration() -> Bool {
        guard let taken = service.takeInput() else { return false }
        (input, now) = (taken, standing.cautiousNow)
        return true
    }

    mutating func perform(_ phase: LoopPhase) throws(FileError) {
        switch phase {
        case .checkLog:
            isAlone = input.batch?.members?.isEmpty ?? isAlone
            let doubts: HostDoubts = standing.doubts(isAlone: isAlone)
            // The time must be at least as well founded as the doubts say.
            now = standing.cautiousNow
            driver.configure { $0.node.update(doubts) }
        case .receive: receive()
        case .takeRequests:
            for command in input.batch?.commands ?? [] { driver.take(.command(.application(command)), at: now) }
        case .release:
            release()
            for reply in exchange(&input.inspections, with: []) { reply(.success(driver.machine.node)) }
        case .commit:
            // Answers of the provider may lead to further records.
            repeat {
                try driver.settle(at: standing.cautiousNow)
                release()
            } while driver.isWaitingForDisk
        case .maintain: try maintain()
        case .checkStanding, .forward: break
        }
    }

    func wait() {
        let (deadline, isPolling) = (driver.nextDeadline, watched != nil || service.hasPendingRequests)
        service.wakeup.wait(until: isPolling ? min(deadline ?? nextExpiry, nextExpiry) : deadline)
    }

    private mutating func receive() {
        if let command = service.definition.layoutCommand, let new = service.host.regions.layout, new != layout {
            layout = new
            driver.take(.command(.application(command(new))), at: now)
        }
        if let members = input.batch?.members { driver.take(.command(.members(members)), at: now) }
        for (frame, peer) in input.batch?.frames ?? [] {
            guard let message = decode(frame, from: peer), service.definition.admits?(message, peer) != false else {
                continue
            }
            driver.take(.receive(message, from: peer), at: now)
        }
    }

    private mutating func maintain() throws(FileError) {
        input.batch = nil
        if driver.machine.hasStarted {
            observe()
            service.checkConditions(on: driver.machine.node)
        }
        let isDue: Bool = nextExpiry <= now.elapsed
        if watched != nil, isDue || service.host.configuration.space.isLimited { try checkSpace() }
        guard isDue else { return }
        try watched?.checkIsInPlace()
        service.expireRequests(at: now.elapsed)
        nextExpiry = now.elapsed + .seconds(1)
    }

    private func observe() { service.definition.observe?(driver.machine.node, service.host) }

    /// Reserves space for the log's next snapshot, and compacts the log if the disk is tight.
    private mutating func checkSpace() throws(FileError) {
        let (space, definition) = (service.host.configuration.space, service.definition)
        var schedule: CompactionSchedule = schedule
        defer { self.schedule = schedule }
        try space.compact(logBytes: driver.recordStore.byteCount, &schedule) { disk throws(FileError) in
            try driver.withRecordStore { log throws(FileError) in try log.compact(on: disk) }
            if let stable = driver.recordStore.stable { definition.reclaim?(driver.machine.node, stable, disk) }
            return driver.recordStore.byteCount
        }
        space.reserve(definition.snapshotReserve(logBytes: driver.recordStore.byteCount), for: definition.name)
    }

    private func decode(_ frame: [UInt8], from peer: NodeID) -> Machine.Message? {
        var reader: WireReader = WireReader(Bytes(frame, in: 2..<frame.count))
        do throws(WireError) {
            let message: Machine.Message = try Machine.Message(from: &reader)
            try reader.finish()
            return message
        } catch {
            service.host.configuration.problems.report(
                .messageIgnored, subject: "\(peer)",
                "ignored a message of \(service.definition.name) from \(peer): \(error)")
            return nil
        }
    }

    /// Answers the machine's cryptographic requests, and performs the effects that wait for no sync.
    private mutating func release() {
        while true {
            var request: Cryptography.Request?
            driver.configure { request = $0.takeRequest() }
            guard let request else { break }
            let answer: Cryptography.Answer = Cryptography.Answer(id: request.id, provider.perform(request.operation))
            driver.take(.command(.answer(answer)), at: standing.cautiousNow)
        }
        var envelopes: [ChannelEnvelope] = []
        while let effect = driver.nextOutgoingEffect() {
            switch effect {
            case .send(let message, to: let peer): envelopes.append(service.envelope(message, to: peer))
            case .output(.application(let output, completes: let id)): service.deliver(output, completing: id)
            case .output(.cryptography): fatalError("the host queues its cryptographic requests")
            }
        }
        if !envelopes.isEmpty { connection.send(envelopes) }
    }
}
