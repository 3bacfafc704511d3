import AsyncSimulation
import MeshCore
import Scenarios
import Simulator

/// A database on n1, with a read-through cache on every other node.
///
/// `cache checks-versions off` enables the bug: a value that was requested before a write arrives after the
/// invalidation for that write. The cache stores the stale value and serves it from then on.
struct Cache: Program {
    static let database = NodeID(1)

    struct Entry: Sendable, FieldListable {
        var key: Bytes
        /// The number of writes to the key.
        var version: Int
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(key, version) }
    }

    enum Message: NetworkMessage, FieldListable {
        case fetch(Bytes)
        case value(Entry)
        case invalidate(Entry)

        static var kinds: [StaticString] { ["ask", "value", "changed"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .fetch(let key): sink.tag(0, key)
            case .value(let entry): sink.tag(1, entry)
            case .invalidate(let entry): sink.tag(2, entry)
            }
        }
    }

    enum Command: Traceable, FieldListable {
        case read(Bytes)
        case write(Bytes)

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .read(let key): sink.tag(0, key)
            case .write(let key): sink.tag(1, key)
            }
        }
        var description: String {
            switch self {
            case .read(let key): "read \(key)"
            case .write(let key): "write \(key)"
            }
        }
    }

    /// A node served a read, or received an invalidation.
    struct Output: Traceable, FieldListable {
        var entry: Entry
        var isRead: Bool
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(entry, isRead) }
        var description: String { "\(isRead ? "serves" : "learns of") version \(entry.version) of \(entry.key)" }
    }

    func run(on node: Node) async throws {
        if node.id == Self.database { await runDatabase(on: node) } else { await runCache(on: node) }
    }

    private func runDatabase(on node: Node) async {
        let versions = Versions()
        await withDiscardingTaskGroup { group in
            group.addTask {
                for await case .write(let key) in node.commands {
                    node.broadcast(.invalidate(Entry(key: key, version: await versions.increment(key))))
                }
            }
            for await case (.fetch(let key), let reader) in node.messages {
                node.send(.value(Entry(key: key, version: await versions.current(key))), to: reader)
            }
        }
    }

    private actor Versions {
        private var versions: [Bytes: Int] = [:]
        func current(_ key: Bytes) -> Int { versions[key] ?? 0 }
        func increment(_ key: Bytes) -> Int {
            versions[key, default: 0] += 1
            return current(key)
        }
    }

    private func runCache(on node: Node) async {
        let localCache = LocalCache(node)
        await withDiscardingTaskGroup { group in
            group.addTask {
                for await case .read(let key) in node.commands { await localCache.serve(key) }
            }
            for await (message, _) in node.messages {
                switch message {
                case .value(let entry): localCache.replies.give(entry, for: entry.key)
                case .invalidate(let entry): await localCache.invalidate(entry)
                case .fetch: break
                }
            }
        }
    }

    private actor LocalCache {
        private let node: Node
        nonisolated let replies = PendingReplies<Bytes, Entry>()
        private var entries: [Bytes: Entry] = [:]
        /// The highest version of each key for which the node has received an invalidation.
        private var invalidatedVersions: [Bytes: Int] = [:]

        init(_ node: Node) { self.node = node }

        func serve(_ key: Bytes) async {
            if entries[key] == nil {
                let reply = await node.clock.within(.milliseconds(50)) { [replies, node] in
                    await replies.ask(key) { node.send(.fetch(key), to: Cache.database) }
                }
                guard let reply else { return }
                if node.settings.checksVersions, reply.version < invalidatedVersions[key] ?? 0 { return }
                entries[key] = reply
            }
            if let entry = entries[key] { node.output(Output(entry: entry, isRead: true)) }
        }

        func invalidate(_ entry: Entry) {
            invalidatedVersions[entry.key] = max(invalidatedVersions[entry.key] ?? 0, entry.version)
            entries[entry.key] = nil
            node.output(Output(entry: entry, isRead: false))
        }
    }
}

/// The name, settings, workload and checker that scenarios use.
extension Cache {
    static var name: StaticString { "cache" }

    struct Settings: FieldCodable {
        /// Whether the cache rejects a value that is older than the latest invalidation.
        var checksVersions = true

        static var blank: Settings { Settings() }
        mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("checks-versions", &checksVersions)
        }
    }

    static var operations: [StaticString] { ["read", "write"] }
    static func command(for operation: CustomOperation) -> Command? {
        operation.name == "read" ? .read(operation.key) : .write(operation.key)
    }

    struct PropertyChecker: OutputChecker, HostChecker {
        typealias Machine = ProgramMachine<Cache>

        static let freshness = Property("no-stale-values", "a node serves no value older than its latest invalidation")
        static var properties: [Property] { [freshness] }

        private(set) var violations: [Violation] = []
        /// The latest invalidation for each node and key.
        private var invalidations = SortedMap<Bytes, (version: Int, evidence: Evidence)>()

        mutating func didOutput(_ output: Output, _ context: EventContext) {
            let nodeKey = Bytes("\(context.node) \(output.entry.key)")
            let evidence = context.evidence("\(output)")
            guard let known = invalidations[nodeKey], known.version >= output.entry.version else {
                if !output.isRead { invalidations[nodeKey] = (output.entry.version, evidence) }
                return
            }
            guard output.isRead, known.version > output.entry.version else { return }
            let text = "\(context.node) \(output), but knows of version \(known.version)"
            violations.append(Violation(Self.freshness, text, evidence: [known.evidence, evidence]))
        }

        mutating func didChange(
            _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<ProgramMachine<Cache>>
        ) {
            // A restarted cache has lost its invalidations.
            guard change == .started else { return }
            for nodeKey in invalidations.keys where nodeKey.hasPrefix(Bytes("\(node) ")) {
                invalidations[nodeKey] = nil
            }
        }
    }
}
