package import MeshCore
import MeshCryptography
import MeshPortable
import MeshRoom
import MeshTab

/// The application of a simulated tab: it makes calls, and keeps what a page would show.
extension SimulatedTab {
    /// An operation of the workload.
    package enum Command: Traceable, FieldListable {
        /// The operations of `workload room`.
        package enum Kind: UInt8, Tagged { case edit, set, send, broadcast, dht, vault, media, propose = 8, write }

        case operation(Kind, number: UInt64, bits: UInt64)
        case request(KeyValueStore.Request)

        package static var kinds: [StaticString] {
            ["edit", "set", "send", "broadcast", "dht", "vault", "media", "raft", "propose", "write"]
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .operation(let kind, let number, let bits): sink.tag(kind.rawValue, number, bits)
            case .request(let request): sink.tag(7, request)
            }
        }
    }

    /// What the checker learns; numbers are those of operations.
    package enum Output: Traceable, FieldListable {
        /// An edit or a write was confirmed as durable.
        case stored(UInt64)
        /// A message was sent to one node or to all; for the DHT and the vault it asks that node to read a new value.
        case sent(UInt64, to: NodeID?)
        case arrived(UInt64, from: NodeID)
        /// The application has seen data that a node has written or sent.
        case saw(author: NodeID)
        case joined(NodeID)
        /// A link or an attempt has failed, or a peer has left.
        case disturbed
        case reply(KeyValueStore.Reply)
        /// The application has applied the command at an index, or without one has restored a snapshot.
        case applied(UInt64?, index: UInt64, state: UInt64)
        /// A proposal was confirmed, or has failed with an error which says that it had no effect.
        case proposed(UInt64, isApplied: Bool)
        /// A page writes a contested key, of which it has seen the value of another operation.
        case writing(UInt64, key: UInt64, over: UInt64?)
        /// That write was confirmed as durable.
        case written(UInt64, isDeletion: Bool)

        package static var kinds: [StaticString] {
            [
                "stored", "sent", "arrived", "saw", "joined", "disturbed", "reply", "applied", "proposed", "writing",
                "written",
            ]
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .stored(let number): sink.tag(0, number)
            case .sent(let number, let node): sink.tag(1, number, node)
            case .arrived(let number, let node): sink.tag(2, number, node)
            case .saw(let node): sink.tag(3, node)
            case .joined(let node): sink.tag(4, node)
            case .disturbed: sink.tag(5)
            case .reply(let reply): sink.tag(6, reply)
            case .applied(let number, let index, let state): sink.tag(7, number, index, state)
            case .proposed(let number, let isApplied): sink.tag(8, number, isApplied)
            case .writing(let number, let key, let replaced): sink.tag(9, number, key, replaced)
            case .written(let number, let isDeletion): sink.tag(10, number, isDeletion)
            }
        }
    }

    /// The value of every operation, which names its author.
    struct Token: Equatable, Sendable {
        var kind: Command.Kind
        var number: UInt64
        var author: NodeID

        init(_ kind: Command.Kind, _ number: UInt64, by author: NodeID) {
            (self.kind, self.number, self.author) = (kind, number, author)
        }

        init?(_ value: CBOR) {
            var reader = WireReader(value.content ?? Bytes())
            guard let kind = try? Command.Kind(from: &reader), let number = try? reader.number(),
                let author = try? reader.node()
            else { return nil }
            self.init(kind, number, by: author)
        }

        var bytes: Bytes {
            var writer = WireWriter()
            writer.fields(kind, number, author)
            return Bytes(writer.take())
        }
    }

    struct Application: Sendable {
        /// What to do when a call is done.
        enum Continuation: Sendable {
            /// Repeats the creation of the Raft group or of the replica set if the tab had not joined in time.
            case create(StaticString)
            case watch(Bytes)
            case report(Token)
            case grant(Token, to: NodeID)
            case announce(Token, to: NodeID)
            case compare(Token)
            case propose(Token)
            case written(UInt64, isDeletion: Bool)
            case reply(KeyValueStore.Request)
        }

        var calls: SortedMap<Int64, Continuation> = SortedMap()
        var lastCall: Int64 = 0
        var log: [UInt64] = []
        var text: Bytes = Bytes()
        var counter: Int64 = 0
        var state: SortedMap<UInt64, Bytes> = SortedMap()
        /// What the page has last seen of each contested key.
        var seen: SortedMap<UInt64, Bytes> = SortedMap()
        /// The peers that have joined and not left.
        var peers: [NodeID] = []
        var forwardedCount: Int = 0
        /// The state machine: the index of its last command, and a hash of all of them; `nil` until the tab proposes.
        var machine: (index: UInt64, state: UInt64)?
        var restoreCount: Int = 0
    }

    private func node(_ name: CBOR) -> NodeID? { nodes.first { CBOR(settings.id(of: $0)) == name } }

    mutating func call(
        _ method: StaticString, _ arguments: [CBOR.Field], then next: Application.Continuation? = nil
    ) {
        application.lastCall += 1
        application.calls[application.lastCall] = next
        inputs.append(
            .command(.item(.item("call", [.integer(application.lastCall), .word(method), .object(arguments)]))))
    }

    /// The replicas are the first three writers, so that larger rooms have clients too.
    private mutating func create(_ method: StaticString) {
        let writers = nodes.filter { settings.standing(of: $0, among: nodes) == .writer }.prefix(3)
        call(method, [.field("keys", .list(writers.map { CBOR(settings.key(of: $0)) }))], then: .create(method))
    }

    mutating func perform(_ command: Command, at now: Instant) {
        guard case .operation(let kind, let number, let bits) = command else {
            if case .request(let request) = command { perform(request) }
            return
        }
        guard tab != nil else { return }
        let token = Token(kind, number, by: id)
        guard settings.standing(of: id, among: nodes).mayWrite else { return forge(token, at: now) }
        let others = nodes.filter { $0 != id && settings.standing(of: $0, among: nodes) == .writer }
        let receiver = others.isEmpty ? id : others[Int(Random.number(below: UInt64(others.count), from: bits))]
        let value = CBOR.bytes(token.bytes)
        switch kind {
        case .edit:
            let place = Int64(Random.number(below: UInt64(application.text.count + 1), from: bits))
            let edits: [CBOR] = [
                .item("log", [.list([]), .word("append"), value]),
                .item("counter", [.list([.word("a")]), .word("add"), .integer(1)]),
                .item("text", [.list([]), .word("type"), .integer(place), .bytes(Bytes([97 + UInt8(number % 26)]))]),
            ]
            call(
                "channel.edit", [.field("channel", .word("doc")), .field("edits", .list(edits))], then: .report(token))
        case .set: call("state.set", [.field("key", value), .field("value", value)], then: .report(token))
        case .send: send(token, to: receiver)
        case .broadcast: send(token, to: nil)
        case .dht:
            call("dht.put", [.field("key", value), .field("value", value)], then: .announce(token, to: receiver))
        case .vault:
            call("vault.put", [.field("name", value), .field("value", value)], then: .grant(token, to: receiver))
        case .propose: propose(token)
        case .write: write(token, bits: bits)
        case .media:
            adapters.changeTracks()
            if settings.defect == .hidesTracks { adapters.items = [] }
        }
        if kind == .dht || kind == .vault { outputs.append(.sent(number, to: receiver)) }
    }

    private mutating func send(_ token: Token, to receiver: NodeID?) {
        if token.kind == .send || token.kind == .broadcast { outputs.append(.sent(token.number, to: receiver)) }
        // Some messages need several pieces.
        let padding = [UInt8](repeating: 0, count: token.number % 16 == 0 ? 40_000 : 0)
        let data = CBOR.bytes(Bytes(token.bytes.storage + padding))
        let isSealed = settings.hasInbox && receiver != nil && token.number % 2 == 0
        let name = CBOR(receiver.map { settings.id(of: $0) })
        call("send", [.field("data", data), .field("to", name), .field("sealed", .flag(isSealed))])
    }

    private mutating func propose(_ token: Token) {
        if application.machine == nil {
            application.machine = (0, 0)
            call("raft.follow", [])
        }
        // Every other command fills a segment, so that short runs have snapshots.
        let padding = [UInt8](repeating: 0, count: token.number % 2 == 0 ? 2_048 : 0)
        for _ in 0..<(settings.defect == .proposesTwice ? 2 : 1) {
            call(
                "raft.propose", [.field("command", .bytes(Bytes(token.bytes.storage + padding)))], then: .propose(token)
            )
        }
    }

    private mutating func follow(_ item: CBOR) {
        guard var machine = application.machine else { return }
        guard !item[at: 0].isWord("snapshot") else {
            let state = settings.defect == .savesEmptySnapshots ? 0 : machine.state
            return call("raft.snapshot", [.field("index", item[at: 1]), .field("state", .bytes(Room.encode(state)))])
        }
        let number = item[at: 0].isWord("apply") ? Token(item[at: 2])?.number : nil
        if let number {
            var digest = Digest()
            digest.fields(machine.state, number)
            machine.state = digest.value
        } else {
            machine.state = Room.decode(UInt64.self, from: item[at: 2].content ?? Bytes()) ?? 0
            application.restoreCount += 1
        }
        machine.index = UInt64(item[at: 1].number)
        application.machine = machine
        outputs.append(.applied(number, index: machine.index, state: machine.state))
    }

    private mutating func perform(_ request: KeyValueStore.Request) {
        guard tab != nil else { return outputs.append(.reply(KeyValueStore.Reply(to: request, nil))) }
        switch request.operation {
        case .put(let key, let value):
            call("raft.put", [.field("key", .bytes(key)), .field("value", .bytes(value))], then: .reply(request))
        case .get(let key): call("raft.get", [.field("key", .bytes(key))], then: .reply(request))
        case .delete(let key): call("raft.delete", [.field("key", .bytes(key))], then: .reply(request))
        case .compareAndSwap(let key, let expected, let value):
            let old = expected.map { CBOR.bytes($0) } ?? .null
            call(
                "raft.swap", [.field("key", .bytes(key)), .field("expected", old), .field("value", .bytes(value))],
                then: .reply(request))
        case .openSession, .closeSession: outputs.append(.reply(KeyValueStore.Reply(to: request, nil)))
        }
    }

    // MARK: - Items of the tab

    mutating func handle(_ item: CBOR) {
        let (number, value) = (item[at: 1].number, item[at: 2])
        switch item[at: 0].content ?? Bytes() {
        case "ready":
            for type in ["log", "text", "counter"] as [Bytes] {
                let path = CBOR.list(type == "counter" ? [.word("a")] : [])
                let place: [CBOR.Field] = [
                    .field("channel", .word("doc")), .field("stream", .text(type)), .field("path", path),
                ]
                call("channel.watch", place + [.field("type", .text(type))], then: .watch(type))
            }
            if id == NodeID(2) || settings.defect == .everyTabCreatesRaft { create("raft.create") }
            if id == NodeID(2) { create("storage.create") }
        case "value": if case .watch(let type)? = application.calls[number] { show(value, of: type) }
        case "done": if let next = application.calls[number] { finish(number, next, value) }
        case "watched": follow(value)
        case "error":
            if case .propose(let token)? = application.calls[number], !value.isWord("outcome-unknown") {
                outputs.append(.proposed(token.number, isApplied: false))
            }
            if case .create(let method)? = application.calls[number], value.isWord("unavailable") { create(method) }
            guard case .reply(let request)? = application.calls.removeValue(forKey: number),
                !value.isWord("outcome-unknown")
            else { return }
            outputs.append(.reply(KeyValueStore.Reply(to: request, nil)))
        case "event": handleEvent(item[at: 1].content ?? Bytes(), value)
        case _: outputs.append(.disturbed)
        }
    }

    private mutating func show(_ value: CBOR, of type: Bytes) {
        if type == "text" { application.text = value.applied(to: .bytes(application.text)).content ?? Bytes() }
        if type == "counter" { application.counter = value.number }
        guard type == "log" else { return }
        application.log.removeLast(application.log.count - Int(value["from"].number))
        for entry in value["entries"].elements {
            application.log.append(Token(entry["value"])?.number ?? .max)
            if let author = node(entry["author"]) { outputs.append(.saw(author: author)) }
        }
    }

    private mutating func finish(_ number: Int64, _ next: Application.Continuation, _ value: CBOR) {
        switch next {
        case .watch: return
        case .create: break
        case .propose(let token): outputs.append(.proposed(token.number, isApplied: true))
        case .written(let number, let isDeletion): outputs.append(.written(number, isDeletion: isDeletion))
        case .report(let token): outputs.append(.stored(token.number))
        case .grant(let token, to: let reader):
            let key = CBOR(settings.key(of: reader))
            let arguments: [CBOR.Field] = [
                .field("name", .bytes(token.bytes)), .field("key", key), .field("role", .word("reader")),
            ]
            call("vault.grant", arguments, then: .announce(token, to: reader))
        case .announce(let token, to: let reader): send(token, to: reader)
        case .compare(let token):
            if Token(value) == token { outputs.append(.arrived(token.number, from: token.author)) }
        case .reply(let request):
            var result: KeyValueStore.Result? = .done
            if case .get = request.operation { result = .value(value.content) }
            // A failed comparison does not tell the value that it found, and has had no effect.
            if value == .flag(false) { result = nil }
            outputs.append(.reply(KeyValueStore.Reply(to: request, result)))
        }
        application.calls[number] = nil
    }

    private mutating func handleEvent(_ name: Bytes, _ value: CBOR) {
        switch name {
        case "join":
            guard let peer = node(value) else { return }
            application.peers.insertInOrder(peer)
            outputs.append(.joined(peer))
        case "leave":
            let peer = node(value["peer"])
            application.peers.removeAll { $0 == peer }
            outputs.append(.disturbed)
        case "peers": application.forwardedCount = value.elements.count { $0["link"].isWord("forwarded") }
        case "problem":
            if value["code"].isWord("timeout") || value["code"].isWord("closed") { outputs.append(.disturbed) }
        case "state":
            guard let token = Token(value["key"]) else { return }
            application.state[token.number] = value["value"].content
            outputs.append(.saw(author: token.author))
        case "message":
            if value["receipt"] != .null { call("message.take", [.field("receipt", value["receipt"])]) }
            if let token = Token(value["data"]), let sender = node(value["from"]) { receive(token, from: sender) }
        case _: break
        }
    }

    private mutating func receive(_ token: Token, from sender: NodeID) {
        outputs.append(.saw(author: token.author))
        let name = CBOR.bytes(token.bytes)
        if token.kind == .dht {
            call("dht.get", [.field("key", name)], then: .compare(token))
        } else if token.kind == .vault {
            call(
                "vault.get", [.field("name", name), .field("owner", CBOR(settings.key(of: sender)))],
                then: .compare(token))
        } else {
            outputs.append(.arrived(token.number, from: sender))
        }
    }

    // MARK: - Writing without the right to

    /// Sends every peer the frame that a writer would send, with valid signatures.
    private mutating func forge(_ token: Token, at now: Instant) {
        let own = settings.id(of: id)
        var frames: [Room.Frame] = []
        if token.kind == .edit {
            var channel = Channel.Node(id: own, members: [], isOpen: true, settings: Channel.Settings(), random: random)
            let append = Channel.Command.append(id: 1, [Channel.EditRequest("log", .append(token.bytes))], others: 0)
            for case .output(.applied(var batch)) in Tab.effects(of: &channel, .command(append), at: now) {
                let (key, text) = (settings.key(of: id), Bytes(ChannelSignature.message(of: batch.hash, in: "doc")))
                batch.signature = ChannelSignature.encoded(
                    SimulatedKeys.signature(of: text, by: key).storage, key: key.bytes)
                let packet = ChannelPacket.message(channel: "doc", .push([Channel.SyncItem(batch)]))
                frames.append(Room.Frame(.custom, Bytes(packet.content)))
            }
        } else {
            var configuration = MeshNode.Configuration(id: own, peers: [own, NodeID(1)])
            (configuration.gossip, configuration.broadcast) = (Gossip.Settings(), Broadcast.Settings())
            var node = MeshNode(configuration, random: random)
            let command: MeshNode.Command =
                token.kind == .set
                ? .gossip(.set(key: token.bytes, value: token.bytes)) : .broadcast(.broadcast(token.bytes))
            for case .send(let message, _) in Tab.effects(of: &node, .command(command), at: now) {
                frames.append(Room.Frame(.message, Bytes([Frame.version] + Room.encode(message).slice)))
            }
        }
        for peer in application.peers {
            for frame in frames { inputs.append(.command(.transmit(Tab.HeldFrame(frame), to: settings.id(of: peer)))) }
        }
    }
}
