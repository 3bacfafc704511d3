import MeshCore

/// A key-value store hosted on node n1, to which the other nodes forward requests.
struct Starter: StateMachine {
    enum Message: NetworkMessage, FieldListable {
        case request(KeyValueStore.Request)
        case reply(KeyValueStore.Reply)

        static var kinds: [StaticString] { ["request", "reply"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .request(let request): sink.tag(0, request)
            case .reply(let reply): sink.tag(1, reply)
            }
        }
    }

    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply
    /// The durable state: a log of all writes, in order.
    typealias Stable = EveryRecord<KeyValueStore.Request>

    static let keeper = NodeID(1)

    let id: NodeID
    private(set) var store = KeyValueStore()
    /// The result of each request, used to deduplicate requests that the network delivers twice.
    private var results = SortedMap<UInt64, KeyValueStore.Result>()

    init(_ id: NodeID) { self.id = id }

    mutating func restore(_ stable: Stable) {
        for change in stable.records { _ = apply(change) }
    }

    mutating func step(_ input: consuming Input<Starter>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .command(let request) where id == Self.keeper: serve(request, for: id, &outbox)
        case .command(let request): outbox.send(.request(request), to: Self.keeper)
        case .receive(.request(let request), from: let node): serve(request, for: node, &outbox)
        case .receive(.reply(let reply), from: _): outbox.output(reply)
        case .timer, .persisted, .restarted: break
        }
    }

    private mutating func serve(_ request: KeyValueStore.Request, for node: NodeID, _ outbox: inout Effects) {
        // Campaigns count both calls: they should satisfy `sometimes`, and they enable the `fault` for a while.
        outbox.sometimes(results[request.id] != nil, "a request comes twice")
        let reply = KeyValueStore.Reply(to: request, apply(request))
        // The deliberate bug: the reply is sent before the write is durable. Only effects that follow `persist` wait
        // for the disk, so move the last line above the reply to fix it.
        if !outbox.fault("the reply is lost") { send(reply, to: node, &outbox) }
        if request.operation.isWrite { outbox.persist(request) }
    }

    private mutating func apply(_ request: KeyValueStore.Request) -> KeyValueStore.Result {
        if let result = results[request.id] { return result }
        let result = store.apply(request).result
        results[request.id] = result
        return result
    }

    private func send(_ reply: KeyValueStore.Reply, to node: NodeID, _ outbox: inout Effects) {
        if node == id { outbox.output(reply) } else { outbox.send(.reply(reply), to: node) }
    }
}
