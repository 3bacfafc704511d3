import AsyncSimulation
import MeshCore
import Scenarios
import Simulator

/// A job queue on n1, with a worker on every other node.
///
/// A job whose lease expires is given to another worker.
///
/// `queue marks-first off` enables an actor reentrancy bug: the actor checks whether a job is done, awaits a disk sync,
/// and only then marks the job as done. While it is suspended, it can complete the same job a second time.
struct WorkQueue: Program {
    static let server = NodeID(1)

    enum Message: NetworkMessage, FieldListable {
        case idle
        case job(Bytes)
        case finished(Bytes)

        static var kinds: [StaticString] { ["idle", "job", "finished"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .idle: sink.tag(0)
            case .job(let name): sink.tag(1, name)
            case .finished(let name): sink.tag(2, name)
            }
        }
    }

    enum Record: Traceable, FieldListable, WireCodable {
        case added(Bytes)
        case done(Bytes)

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .added(let job): sink.tag(0, job)
            case .done(let job): sink.tag(1, job)
            }
        }
        init(from reader: inout WireReader) throws(WireError) {
            let isDone = try reader.byte() == 1
            let job = try reader.bytes(limit: 100)
            self = isDone ? .done(job) : .added(job)
        }
        var description: String {
            switch self {
            case .added(let job): "added \(job)"
            case .done(let job): "done \(job)"
            }
        }
    }

    typealias Command = Bytes
    /// A job that is done.
    typealias Output = Bytes

    func run(on node: Node) async throws {
        if node.id == Self.server { await serve(on: node) } else { await work(on: node) }
    }

    private func serve(on node: Node) async {
        let queue = Queue(node)
        await withDiscardingTaskGroup { group in
            group.addTask { for await job in node.commands { await queue.add(job) } }
            for await (message, worker) in node.messages {
                switch message {
                case .idle: if let job = await queue.lease() { node.send(.job(job), to: worker) }
                // Use a child task so that the next message does not wait for the disk.
                case .finished(let job): group.addTask { await queue.finish(job) }
                case .job: break
                }
            }
        }
    }

    private func work(on node: Node) async {
        async let _: Void = {
            while !Task.isCancelled {
                node.send(.idle, to: Self.server)
                try? await Task.sleep(for: .milliseconds(20))
            }
        }()
        for await case (.job(let job), _) in node.messages {
            try? await Task.sleep(for: .milliseconds(Int.random(in: 5...100)))
            node.send(.finished(job), to: Self.server)
        }
    }

    private actor Queue {
        private let node: Node
        private var pending: [Bytes] = []
        private var leases: [Bytes: ContinuousClock.Instant] = [:]
        private var done: Set<Bytes> = []

        init(_ node: Node) {
            self.node = node
            for case .done(let job) in node.disk.records { done.insert(job) }
            for case .added(let job) in node.disk.records where !done.contains(job) { pending.append(job) }
        }

        func add(_ job: Bytes) {
            pending.append(job)
            node.disk.append(.added(job))
            node.show("open", pending.count)
        }

        /// Leases the first pending job that has no active lease.
        func lease() -> Bytes? {
            let now = ContinuousClock.now
            guard let job = pending.first(where: { leases[$0].map { $0 < now } ?? true }) else { return nil }
            leases[job] = now + node.settings.lease.duration
            return job
        }

        func finish(_ job: Bytes) async {
            guard !done.contains(job) else { return }
            if node.settings.marksFirst { done.insert(job) }
            node.disk.append(.done(job))
            try? await node.disk.sync()
            done.insert(job)
            pending.removeAll { $0 == job }
            leases[job] = nil
            node.output(job)
            node.show("open", pending.count)
        }
    }
}

/// The name, settings, workload and checker that scenarios use.
extension WorkQueue {
    static var name: StaticString { "queue" }
    static var facts: [StaticString] { ["open"] }

    struct Settings: FieldCodable {
        var lease = Interval.milliseconds(80)
        /// Whether a job is marked as done before the actor awaits the disk sync.
        var marksFirst = true

        static var blank: Settings { Settings() }
        mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("lease", &lease)
            try fields.field("marks-first", &marksFirst)
        }
    }

    /// The decoder reads names of at most 100 bytes.
    static var clientContract: ClientContract { ClientContract(longestValue: 100) }
    static var operations: [StaticString] { ["add"] }
    static func command(for operation: CustomOperation) -> Bytes? { operation.value }

    struct PropertyChecker: OutputChecker {
        typealias Machine = ProgramMachine<WorkQueue>

        static let atMostOnce = Property("done-once", "no job is done twice")
        static var properties: [Property] { [atMostOnce] }

        private(set) var violations: [Violation] = []
        private var done = SortedMap<Bytes, Evidence>()

        mutating func didOutput(_ job: Bytes, _ context: EventContext) {
            let evidence = context.evidence("\(job) is done")
            if let first = done[job] {
                violations.append(Violation(Self.atMostOnce, "\(job) is done twice", evidence: [first, evidence]))
            }
            done[job] = evidence
        }
    }
}
