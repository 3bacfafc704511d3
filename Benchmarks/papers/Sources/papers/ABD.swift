import MeshHarness

/// The atomic registers of Attiya, Bar-Noy and Dolev (1995), with many writers (Lynch and Shvartsman, 1997).
///
/// An operation asks a majority for the newest version of its key, and then stores that or a newer one at a majority.
struct ABD: StateMachine {
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply
    typealias Stable = EveryRecord<Version>

    struct Mistakes: CustomSettings {
        var clockTags = false
        var reusesTags = false
        var recoversByReading = false

        mutating func list(into list: inout SettingList) {
            list.add("clock-tags", &clockTags)
            list.add("reuses-tags", &reusesTags)
            list.add("recovers-by-reading", &recoversByReading)
        }
    }

    /// A value of a key, whose tag is its number and its writer.
    struct Version: Traceable, FieldListable, WireCodable {
        var key: Bytes
        var number = 0
        var writer = NodeID(1)
        var value: Bytes?

        func isNewer(than other: Version) -> Bool { (number, writer) > (other.number, other.writer) }
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(key, number, writer, value) }
    }

    enum Message: NetworkMessage, FieldListable {
        case query(id: UInt64, key: Bytes)
        case version(id: UInt64, Version)
        case update(id: UInt64, Version)
        case updated(id: UInt64)
        case recover(id: UInt64)
        case state(id: UInt64, [Version])

        static var kinds: [StaticString] { ["query", "version", "update", "updated", "recover", "state"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .query(let id, let key): sink.tag(0, id, key)
            case .version(let id, let version): sink.tag(1, id, version)
            case .update(let id, let version): sink.tag(2, id, version)
            case .updated(let id): sink.tag(3, id)
            case .recover(let id): sink.tag(4, id)
            case .state(let id, let versions): sink.tag(5, id, versions)
            }
        }
    }

    enum Timer: String, Traceable { case resend }

    struct Operation {
        let request: KeyValueStore.Request
        var version: Version
        var isUpdating = false
        var answered = SortedSet<NodeID>()
        var resendsLeft = 10
    }

    var host: Host
    let mistakes: Mistakes
    var versions = SortedMap<Bytes, Version>()
    var operations = SortedMap<UInt64, Operation>()
    /// The last number that this node has given to each key since it started.
    var issued = SortedMap<Bytes, Int>()
    /// Present while a node that has lost its versions reads those of a majority.
    var recovery: (id: UInt64, answered: SortedSet<NodeID>)?

    mutating func restore(_ stable: Stable) {
        guard !mistakes.recoversByReading || stable.records.isEmpty else {
            return recovery = (host.draw(), SortedSet())
        }
        for version in stable.records { versions[version.key] = version }
    }

    mutating func step(_ input: consuming Input<ABD>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted, .timer(.resend):
            for peer in host.peers { if let recovery { outbox.send(.recover(id: recovery.id), to: peer) } }
            for id in Array(operations.keys) {
                send(id, &outbox)
                operations[id]?.resendsLeft -= 1
                if operations[id]?.resendsLeft == 0 { operations[id] = nil }
            }
            outbox.setTimer(.resend, at: now + host.timeout())
        case .command(let request):
            guard recovery == nil, let key = request.key else { return outbox.output(Output(to: request, nil)) }
            let id = host.draw()
            operations[id] = Operation(request: request, version: Version(key: key))
            send(id, &outbox)
        case .receive(let message, from: let sender): handle(message, from: sender, at: now, &outbox)
        case .persisted: break
        }
    }

    private mutating func handle(_ message: Message, from sender: NodeID, at now: Instant, _ outbox: inout Effects) {
        if case .state = message {} else if recovery != nil { return }
        switch message {
        case .query(let id, let key): outbox.send(.version(id: id, version(of: key)), to: sender)
        case .version(let id, let version):
            guard var operation = operations[id], !operation.isUpdating else { return }
            if version.isNewer(than: operation.version) { operation.version = version }
            operation.answered.insert(sender)
            operations[id] = operation
            guard operation.answered.count >= host.majority else { return }
            let chosen = versionToStore(for: operation, at: now, &outbox)
            operations[id] = Operation(request: operation.request, version: chosen, isUpdating: true)
            send(id, &outbox)
        case .update(let id, let version):
            store(version, &outbox)
            outbox.send(.updated(id: id), to: sender)
        case .updated(let id):
            operations[id]?.answered.insert(sender)
            guard let operation = operations[id], operation.answered.count >= host.majority else { return }
            operations[id] = nil
            let isRead = if case .get = operation.request.operation { true } else { false }
            outbox.output(Output(to: operation.request, isRead ? .value(operation.version.value) : .done))
        case .recover(let id): outbox.send(.state(id: id, Array(versions.values)), to: sender)
        case .state(let id, let versions):
            guard recovery?.id == id else { return }
            for version in versions { store(version, &outbox) }
            recovery?.answered.insert(sender)
            if recovery?.answered.count == host.majority { recovery = nil }
        }
    }

    private mutating func versionToStore(for operation: Operation, at now: Instant, _ outbox: inout Effects) -> Version
    {
        var new = operation.version
        if case .get = operation.request.operation { return new }
        new.value = if case .put(_, let value) = operation.request.operation { value } else { nil }
        let floor = mistakes.clockTags ? Int((now - Instant.zero).nanoseconds) : new.number
        new.number = max(floor, issued[new.key] ?? 0, mistakes.clockTags ? 0 : version(of: new.key).number) + 1
        new.writer = host.id
        issued[new.key] = new.number
        // The updates wait for this write, so the node knows after a crash that it has used the tag.
        if !mistakes.reusesTags { store(new, &outbox) }
        return new
    }

    /// Sends the message of an operation's phase to the nodes that have not answered it.
    private func send(_ id: UInt64, _ outbox: inout Effects) {
        guard let operation = operations[id] else { return }
        let version = operation.version
        for node in host.nodes where !operation.answered.contains(node) {
            outbox.send(operation.isUpdating ? .update(id: id, version) : .query(id: id, key: version.key), to: node)
        }
    }

    private func version(of key: Bytes) -> Version { versions[key] ?? Version(key: key) }

    private mutating func store(_ new: Version, _ outbox: inout Effects) {
        guard new.isNewer(than: version(of: new.key)) else { return }
        versions[new.key] = new
        outbox.persist(new)
    }
}

extension ABD.Version {
    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            key: try reader.field(), number: try reader.field(), writer: try reader.field(), value: try reader.field())
    }
}

extension ABD: Subject {
    static var name: StaticString { "abd" }
    static func makeMachine(_ plan: NodePlan<Mistakes>) -> Self { Self(host: Host(plan), mistakes: plan.settings) }

    static func command(for request: KeyValueStore.Request) -> KeyValueStore.Request? {
        switch request.operation {
        case .get, .put, .delete: request
        case .compareAndSwap, .openSession, .closeSession: nil
        }
    }
}
