import MeshCore
import MeshRuntime
import MeshTestKit

/// Three `MeshNode`s with their request trackers, on simulated disks and lossy links under virtual time.
final class TrackedGroup {
    struct Disk: RecordStore {
        typealias Stable = MeshNode.Stable
        typealias Failure = Never

        var stable: Stable
        var last: Ticket?

        mutating func append(_ record: consuming MeshNode.Stable.Record, _ ticket: Ticket) {
            stable.apply(record)
            last = ticket
        }

        mutating func commit() throws(Never) -> Ticket? { last.take() }
    }

    final class Process {
        var driver: NodeDriver<MeshNode, Disk>
        var tracker: RequestTracker
        var isWoken: Bool = true

        init(_ node: MeshNode, _ stable: MeshNode.Stable, _ tracker: RequestTracker) {
            driver = NodeDriver(node, recordStore: Disk(stable: stable))
            self.tracker = tracker
        }
    }

    /// A request, with the ticks of its start and of each of its completions.
    struct Call {
        let operation: RequestTracker.Operation
        let start: Int
        var ends: [(tick: Int, result: Result<RequestAnswer, RequestFailure>)] = []
    }

    static let tickLength: Interval = .milliseconds(20)
    static let timeout: Interval = .seconds(4)
    static let ids: [NodeID] = [NodeID(1), NodeID(2), NodeID(3)]

    var random: RandomStream
    var lossPercent: Int = 0
    /// The node that hears no other, and whether the others still hear it.
    var isolated: (node: Int, isHeard: Bool)?
    private(set) var processes: [Process] = []
    /// The call with token `n` is at index `n - 1`.
    private(set) var calls: [Call] = []
    /// The log indices at which each value or custom command has taken effect on any node.
    private(set) var effects: [Bytes: Set<Raft.LogIndex>] = [:]
    private(set) var tick: Int = 0
    private var log: [Raft.LogIndex: Bytes] = [:]
    private var packets: [(message: MeshNode.Message, from: Int, to: Int, due: Int)] = []
    private let sessionLimit: Int

    init(seed: UInt64, sessionLimit: Int = Sessions.defaultLimit) {
        random = RandomStream(seed: seed)
        self.sessionLimit = sessionLimit
        processes = Self.ids.indices.map { start($0, MeshNode.Stable()) }
    }

    var leader: Int? { processes.firstIndex { $0.driver.machine.raft?.role == .leader } }

    private var now: ClockReading {
        let time = Instant.zero + Self.tickLength * Int64(tick + 1)
        return ClockReading(wall: time, elapsed: time)
    }

    private func configuration(_ node: Int) -> MeshNode.Configuration {
        var (configuration, raft) = (MeshNode.Configuration(id: Self.ids[node], peers: Self.ids), Raft.Settings())
        raft.snapshotAfter = 24
        (configuration.raft, configuration.sessionLimit) = (raft, sessionLimit)
        (configuration.gossip, configuration.broadcast) = (Gossip.Settings(), Broadcast.Settings())
        return configuration
    }

    private func machine(_ node: Int, _ stable: MeshNode.Stable) -> MeshNode {
        var machine = MeshNode(configuration(node), random: Random(seed: random.bits()))
        machine.restore(stable)
        return machine
    }

    private func start(_ node: Int, _ stable: MeshNode.Stable) -> Process {
        let tracker = RequestTracker(configuration(node), timeout: Self.timeout, random: Random(seed: random.bits()))
        let process = Process(machine(node, stable), stable, tracker)
        process.driver.take(.restarted, at: now)
        return process
    }

    /// Replaces a node's process, or only its machine as when a recording is full.
    func restart(_ node: Int, keepsTracker: Bool) {
        iterate(node)
        let process = processes[node]
        let stable = process.driver.recordStore.stable
        if keepsTracker {
            process.driver.begin(machine(node, stable), at: now)
            process.tracker.noteRestart(at: now.elapsed)
            process.isWoken = true
        } else {
            process.tracker.failAll()
            collect(process)
            processes[node] = start(node, stable)
        }
    }

    /// Begins a request whose value is unique, and returns its index in `calls`.
    @discardableResult
    func request(on node: Int, _ make: (Bytes) -> RequestTracker.Operation) -> Int {
        let (process, operation) = (processes[node], make(Bytes("value \(calls.count)")))
        calls.append(Call(operation: operation, start: tick))
        process.tracker.take(operation, for: RequestToken(calls.count), process.driver.machine, at: now.elapsed)
        process.isWoken = true
        return calls.count - 1
    }

    /// Lets time pass; as in production, a node runs only for an event or at one of its deadlines.
    func run(ticks: Int) {
        for _ in 0..<ticks {
            tick += 1
            let due = packets.filter { $0.due <= tick }
            packets.removeAll { $0.due <= tick }
            for (message, sender, node, _) in due {
                let process = processes[node]
                if case .gossip(let gossip) = message {
                    process.tracker.note(gossip, from: Self.ids[sender], process.driver.machine, at: now)
                }
                process.driver.take(.receive(message, from: Self.ids[sender]), at: now)
                process.isWoken = true
            }
            for (node, process) in processes.enumerated() {
                let deadlines = [process.tracker.nextDeadline, process.driver.nextDeadline]
                if process.isWoken || deadlines.contains(where: { $0.map { $0 <= now.elapsed } ?? false }) {
                    iterate(node)
                }
            }
        }
    }

    private func iterate(_ node: Int) {
        let (process, now) = (processes[node], now)
        let running = RunningNodes(linked: Self.ids, isSparse: false)
        process.tracker.advance(process.driver.machine, running, at: now.elapsed)
        for command in exchange(&process.tracker.effects.commands, with: []) {
            process.driver.take(.command(command), at: now)
        }
        process.driver.settle(at: now)
        while let effect = process.driver.nextOutgoingEffect() {
            switch effect {
            case .send(let message, let peer): send(message, from: node, to: Int(peer.rawValue) - 1)
            case .output(let output):
                observe(output)
                process.tracker.handle(output, at: now.elapsed)
            }
        }
        process.tracker.complete(process.driver.machine, at: now.elapsed)
        process.isWoken = !process.tracker.effects.commands.isEmpty
        collect(process)
    }

    private func send(_ message: MeshNode.Message, from sender: Int, to node: Int) {
        if let isolated, isolated.node == node || isolated.node == sender && !isolated.isHeard { return }
        guard random.number(below: 100) >= lossPercent else { return }
        packets.append((message, sender, node, tick + 1 + random.number(below: 2)))
    }

    private func observe(_ output: MeshNode.Output) {
        switch output {
        case .raft(.apply(let entries)):
            for entry in entries {
                guard case .command(let command) = entry.payload else { continue }
                log[entry.index] = command
                if command.hasPrefix("value ") { effects[command, default: []].insert(entry.index) }
            }
        case .applied(let index, _, .done, isRepeat: false):
            var reader = WireReader(log[index] ?? Bytes())
            guard case .put(_, let value)? = try? KeyValueStore.Request(from: &reader).operation else { return }
            effects[value, default: []].insert(index)
        case _: break
        }
    }

    private func collect(_ process: Process) {
        while let report = process.tracker.effects.reports.popFirst() {
            if case .completed(let token, let result) = report { calls[Int(token) - 1].ends.append((tick, result)) }
        }
    }
}
