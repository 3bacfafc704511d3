import MeshCore
import MeshPortable
import MeshRoom

/// The application's calls on channels, and the events of channels.
extension Tab.Node {
    mutating func performOnChannel(_ call: Tab.Call) throws(Tab.Failure) {
        let arguments = call.arguments
        if call.method == "unwatch" {
            watches[try arguments["watch"].integer()] = nil
            return items.append(.done(call.id))
        }
        let name = try Self.qualifiedName(of: arguments["channel"])
        if !channels.contains(name) { stepChannels(.command(.open(name))) }
        switch call.method {
        case "channel.open": break
        case "channel.position", "channel.locate":
            guard let watch = watches[try arguments["watch"].integer()], let node = channels[name] else {
                throw Tab.Failure("bad-argument", "there is no such text or list")
            }
            return items.append(.done(call.id, try watch.convertPosition(for: call, in: node)))
        case "channel.history", "channel.at":
            guard Services.isWhole, let node = channels[name] else {
                throw Tab.Failure("unsupported", "this build has no history; import the whole one")
            }
            return items.append(.done(call.id, try node.past(for: call, at: now)))
        case "channel.conflicts": return items.append(.done(call.id, .list(conflicts(in: name))))
        case "channel.edit": return try edit(name, call)
        case "channel.assign": return try assignRole(in: name, call)
        case "channel.watch":
            watches[call.id] = try Tab.Watch(arguments, in: name)
            reportWatches()
        case "channel.appear":
            let status = try arguments["status"].optionalString() ?? Bytes()
            guard status.count <= 16 * 1_024 else { throw Tab.Failure("too-large", "a presence has at most 16 KiB") }
            // A status holds 1 KiB, and continues in the capabilities.
            var parts: [Bytes] = []
            for start in stride(from: 0, through: status.count, by: 1_024) {
                parts.append(status.part(start..<min(start + 1_024, status.count)))
            }
            stepChannels(.command(.channel(name, .appear(status: parts.removeFirst(), capabilities: parts))))
        case "channel.trace":
            traced.removeAll { $0 == name }
            if arguments["on"].isTrue { traced.append(name) }
        case _: throw Tab.Failure("unsupported", "channels have no such method")
        }
        items.append(.done(call.id))
    }

    private func conflicts(in name: Bytes) -> [CBOR] {
        var found: [CBOR] = []
        guard let node = channels[name] else { return found }
        for stream in node.storedStreams.keys where !Channel.Node.holdsPieces(stream) {
            node.content(of: stream)?.forEachConflict { found.append(CBOR($1, at: [stream] + $0)) }
        }
        return found
    }

    private mutating func edit(_ name: Bytes, _ call: Tab.Call) throws(Tab.Failure) {
        guard plan.pass.role >= .writer else { throw .readOnly }
        var requests: [Channel.EditRequest] = []
        for item in call.arguments["edits"].elements { requests.append(try Channel.EditRequest(item)) }
        guard !requests.isEmpty else { return effects.append(.output(.done(call.id))) }
        let others = call.arguments["others"] == .null ? 0 : try call.arguments["others"].count()
        try append(requests, to: name, id: call.id, others: others)
        delivery.hasWritten = true
    }

    mutating func stepChannels(_ input: Input<ChannelHostMachine>) {
        perform(Tab.effects(of: &channels, input, at: now))
    }

    mutating func perform(_ channelEffects: [Effect<ChannelHostMachine>]) {
        for effect in channelEffects {
            switch effect {
            case .send(let packet, to: let peer): send(packet, to: peer)
            case .setTimer(let timer, at: let time): effects.append(.setTimer(.channels(timer), at: time))
            case .cancelTimer(let timer): effects.append(.cancelTimer(.channels(timer)))
            case .persist(let record, _): effects.append(.persist(.channel(record), ticket))
            case .output(.sign(let id, let message)):
                ask(.channels(id), .item("sign", [.bytes(message), .flag(false)]))
            case .output(.verify(let id, let key, let signature, let message)):
                ask(.channels(id), .item("verify", [.bytes(key), .bytes(signature), .bytes(message)]))
            case .output(.channel(let name, let output)): handle(output, of: name)
            case .output(.roster(let name, let hasWithdrawn)): reportRoster(of: name, hasWithdrawnEdits: hasWithdrawn)
            case .output(.signingFailed): items.append(.failed(.cryptography))
            // Names are checked before they are used.
            case .output(.invalidName): break
            }
        }
    }

    mutating func send(_ packet: ChannelPacket, to peer: NodeID) {
        var frame = Room.Frame(.custom, Bytes(packet.content))
        frame.needsLink = packet.channel.count > Channel.Address.nameLimit
        // A presence reveals no stored state, so a moving cursor need not commit the edits that have just arrived.
        if case .message(_, .here) = packet { return stepNetwork(.send(frame, to: peer)) }
        effects.append(.send(Tab.HeldFrame(frame), to: peer))
    }

    private mutating func handle(_ output: Channel.Output, of name: Bytes) {
        switch output {
        case .applied(let batch):
            invalidateWatches(of: name, streams: batch.operations.map { $0.stream })
            if batch.operations.contains(where: { if case .write = $0.innermost.change { true } else { false } }) {
                noteWrite(in: name)
            }
            if traced.contains(name) { reportOperation(batch, in: name) }
        case .recalled:
            invalidateWatches(of: name, streams: nil)
            noteWrite(in: name)
        case .held(0, _, _), .refused(0, _): break
        case .held(let id, _, _):
            unsignedCalls.removeAll { $0 == Int64(bitPattern: id) }
            effects.append(.output(.done(Int64(bitPattern: id))))
        case .refused(let id, let reason):
            unsignedCalls.removeAll { $0 == Int64(bitPattern: id) }
            items.append(.error(Int64(bitPattern: id), Tab.Failure(reason)))
        case .appeared(let presence):
            if peers.contains(presence.node), !hides(presence.node) {
                reportPresence(presence.wholeStatus, of: presence.node, in: name)
            }
        case .disappeared(let peer): reportPresence(nil, of: peer, in: name)
        case .forked(let author, _):
            let failure = Tab.Failure("forked", "a peer has signed two histories of a channel, and both are kept")
            items.append(failure.problem(with: author))
        // A full buffer and a roster that is not up to date are routine.
        case .ignored(.crowded, _), .ignored(.stranger, _), .sign, .judge: break
        case .ignored(let reason, from: let peer):
            let text = Bytes("a channel has ignored data of a peer: " + reason.description)
            items.append(Tab.Failure("ignored", explained: text).problem(with: peer))
        }
    }

    private mutating func noteWrite(in name: Bytes) {
        if !written.contains(name) { written.append(name) }
    }

    /// Ends or renews a peer's presence with its membership, which changes sooner than a channel's heartbeats tell.
    mutating func reportPresence(of peer: NodeID, isHere: Bool) {
        for name in channels.names {
            guard let presence = channels[name]?.onlineMembers.first(where: { $0.node == peer }) else { continue }
            reportPresence(isHere ? presence.wholeStatus : nil, of: peer, in: name)
        }
    }

    private mutating func reportPresence(_ status: Bytes?, of peer: NodeID, in name: Bytes) {
        let members: [CBOR.Field] = [.field("peer", CBOR(peer)), .field("status", CBOR(optional: status))]
        items.append(.event("presence", .object(Self.fields(naming: name) + members)))
    }

    private mutating func reportOperation(_ batch: Channel.Batch, in name: Bytes) {
        var reader = WireReader(Room.encode(batch.hash))
        let hash = hexadecimal((try? reader.fixed64()) ?? 0) + hexadecimal((try? reader.fixed64()) ?? 0)
        let last = Channel.EntryID("\(batch.author.description):\(batch.last):\(hash)")
        let clock = last.flatMap { channels[name]?.vectorClock(of: $0) } ?? []
        let edits = batch.operations.filter { !$0.isMarker }.map {
            CBOR.list([.bytes($0.stream), .word($0.change.kind), .strings($0.innermost.keys)])
        }
        let members: [CBOR.Field] = [
            .field("author", CBOR(batch.author)), .field("sequence", .number(batch.last)),
            .field("time", .time(batch.time.milliseconds)), .field("edits", .list(edits)),
            .field("clock", .list(clock.map { .list([CBOR($0.author), .number($0.number)]) })),
        ]
        items.append(.event("operation", .object(Self.fields(naming: name) + members)))
    }
}

extension Channel.Presence {
    fileprivate var wholeStatus: Bytes {
        status.count < 1_024 ? status : capabilities.reduce(status) { Bytes($0.storage + $1.slice) }
    }
}

extension Tab.Failure {
    init(_ reason: Channel.RefusalReason) { self.init(reason.code, explained: Bytes(reason.description)) }
}

extension Channel.RefusalReason {
    fileprivate var code: StaticString {
        switch self {
        case .tooLarge: "too-large"
        case .crowded: "crowded"
        case .notMember, .notWriter, .notCreator: "forbidden"
        case .revoked: "outcome-unknown"
        case .noSuchPlace, .tooDeep, .notCheckpointAuthor, .olderMember, .idTaken, .fixedRole: "bad-argument"
        }
    }
}

extension Channel.Change {
    /// The name of the edit that makes such a change.
    fileprivate var kind: StaticString {
        switch self {
        case .pass: "pass"
        case .write: "write"
        case .add: "add"
        case .reset: "reset"
        case .insert: "insert"
        case .remove: "remove"
        case .append: "append"
        case .type: "type"
        case .place: "place"
        case .erase: "erase"
        case .drop: "drop"
        case .at(_, let change): change.kind
        }
    }
}

extension Channel.EditRequest {
    /// Reads a list of the stream, the path of map keys, the kind of the edit, and its arguments.
    ///
    /// The second argument of `write` and of `clear` is the basis.
    fileprivate init(_ item: CBOR) throws(Tab.Failure) {
        let (path, first, second) = (try item[at: 1].strings(), item[at: 3], item[at: 4])
        guard path.count <= 8 else { throw Tab.Failure("bad-argument", "maps nest at most 8 levels deep") }
        let edit: Channel.Edit
        switch try item[at: 2].string() {
        case "write": edit = .write(try first.optionalString())
        case "add": edit = .add(try first.integer())
        case "reset": edit = .reset
        case "insert": edit = .insert(try first.string())
        case "remove": edit = .remove(try first.string())
        case "append": edit = .append(try first.string())
        case "type": edit = .type(try second.string(), at: try first.count())
        case "erase": edit = .erase(at: try first.count(), count: try second.count())
        case "place": edit = .place(try second.strings(), at: try first.count())
        case "drop": edit = .drop(at: try first.count(), count: try second.count())
        case "clear": edit = .clear(try first.string())
        case _: throw Tab.Failure("bad-argument", "there is no such kind of edit")
        }
        self.init(try item[at: 0].string(), edit, at: path)
        if case .write(let value) = edit { basis = try second.basis(of: value) }
        if case .clear = edit { basis = try second.basis(of: nil) }
    }
}
