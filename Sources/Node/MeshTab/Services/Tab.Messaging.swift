import MeshChannels
import MeshCore
import MeshCryptography
import MeshRoom

extension Tab {
    /// Broadcasts, direct messages and shared state, in the wire format of `MeshNode.Message`.
    ///
    /// The room's network reaches every peer, so the origin of a message sends it to all and no tab forwards it.
    struct Messaging: Sendable {
        /// The numbers of the two protocols in a `MeshNode.Message`.
        private enum Component: UInt8 { case gossip = 4, broadcast }

        var gossip: Gossip.Node
        private var broadcast: Broadcast.Node
        /// The calls that wait for the receipt of a direct message.
        private var calls: SortedMap<Broadcast.MessageID, Int64> = SortedMap()
        /// The hash of the shared state when a peer was last asked for its own.
        private var comparedHash: UInt64?
        /// `nil` if messages are confirmed on arrival, and are not sealed; see ``Plan/extendsServices``.
        private var inbox: Inbox?
        private var queue: SealingQueue = SealingQueue()

        init(_ plan: Plan) {
            inbox = plan.extendsServices ? Inbox() : nil
            let id = plan.node.node
            var gossipSettings = Gossip.Settings(interval: .seconds(2))
            gossipSettings.keepsDeletions = true
            gossip = Gossip.Node(id: id, peers: [], settings: gossipSettings, random: plan.random)
            let settings = Broadcast.Settings(receiptTimeout: .seconds(2), maxPayloadBytes: 1 << 20)
            broadcast = Broadcast.Node(id: id, peers: [], settings: settings, random: plan.random)
        }

        mutating func step(_ input: ServiceInput, _ context: inout ServiceContext) {
            switch input {
            case .restarted:
                stepGossip(.restarted, &context)
                stepGossip(.command(.subscribe("*")), &context)
            case .timer(.gossip, let code):
                if let timer = Gossip.Timer(rawValue: UInt8(code)) { stepGossip(.timer(timer), &context) }
            case .timer(.broadcast, let code):
                if let timer = Broadcast.Timer(rawValue: UInt8(code)) { stepBroadcast(.timer(timer), &context) }
            case .peers(let new): updatePeers(new: new, &context)
            case .frame(let frame, let peer): if frame.kind == .message { receive(frame.body, from: peer, &context) }
            case .compare(with: let peer, let hashOnly):
                comparedHash = gossip.stateHash
                stepGossip(.command(.reconcile(with: peer, hashOnly: hashOnly)), &context)
            case .tick: inbox?.advance(&context)
            case .answer(.broadcast, let answer): queue.take(answer)
            case .timer, .persisted, .call, .answer: break
            }
            advanceQueue(&context)
        }

        mutating func perform(_ call: Call, _ context: inout ServiceContext) throws(Failure) {
            guard call.method != "message.take" else { return try confirm(call, &context) }
            guard call.method != "state.conflicts" else {
                return context.emit(.done(call.id, .list(gossip.conflicts.map { CBOR($1, at: [$0]) })))
            }
            guard call.method == "send" || call.method == "state.set" else { throw .unknownMethod }
            guard context.mayWrite else { throw .readOnly }
            guard call.method == "state.set" else { return try send(call, &context) }
            let peers = context.peers(with: .messages)
            guard peers.isEmpty || peers.contains(where: { context.network.clockSkew(of: $0.id) != .behind }) else {
                throw Failure("clock", "no peer would accept the write: this device's clock is over a minute ahead")
            }
            let (key, value) = (try call.arguments["key"].string(), try call.arguments["value"].optionalString())
            if let basis = try call.arguments["basis"].basis(of: value) {
                var outbox = Gossip.Node.Effects(capacity: 8)
                gossip.write(key, value, on: basis, at: context.now, into: &outbox)
                var effects: [Effect<Gossip.Node>] = []
                while !outbox.isEmpty { effects.append(outbox.take()) }
                return perform(effects, for: call.id, &context)
            }
            let command = value.map { Gossip.Command.set(key: key, value: $0) } ?? .delete(key: key)
            stepGossip(.command(command), for: call.id, &context)
        }

        private mutating func send(_ call: Call, _ context: inout ServiceContext) throws(Failure) {
            let (payload, name) = (try call.arguments["data"].string(), call.arguments["to"])
            let receivers = context.peers(with: .messages).filter {
                name == .null || CBOR($0.id).content == name.content
            }
            guard
                payload.count <= Broadcast.Settings().maxPayloadBytes
                    || !receivers.contains(where: { $0.role == .member })
            else { throw Failure("too-large", "a message to a native node has at most 24 KiB") }
            let isSealed = call.arguments["sealed"].isTrue
            defer { advanceQueue(&context) }
            guard name != .null else {
                guard !isSealed else { throw Failure("bad-argument", "a sealed message needs the option to") }
                return queue.append(.outgoing(call, to: nil), plain: payload)
            }
            guard !context.network.blocked.contains(where: { CBOR($0).content == name.content }) else { throw .blocked }
            guard let receiver = receivers.first else {
                let isPresent = context.network.peers.contains { CBOR($0.id).content == name.content }
                throw isPresent ? Failure("unsupported", "the peer has only channels") : Failure(Room.Failure(.noRoute))
            }
            guard isSealed else { return queue.append(.outgoing(call, to: receiver.id), plain: payload) }
            guard receiver.features.contains(.sealing) else {
                throw Failure("unsupported", "a native node or an older tab cannot open a tab's sealed message")
            }
            let sealing = Cryptography.Operation.seal(
                payload, context: SealingQueue.context(from: broadcast.id), recipient: receiver.key)
            queue.append(.outgoing(call, to: receiver.id), after: sealing, &context)
        }

        /// Sends the receipt of a message that a listener has taken.
        private mutating func confirm(_ call: Call, _ context: inout ServiceContext) throws(Failure) {
            if let id = Room.decode(Broadcast.MessageID.self, from: try call.arguments["receipt"].string()),
                let (message, peer) = inbox?.take(id)?.receipt
            {
                context.effects.append(.send(Self.frame(.broadcast, Room.encode(message)), to: peer))
            }
            context.emit(.done(call.id))
        }

        private mutating func updatePeers(new: [NodeID], _ context: inout ServiceContext) {
            let peers = context.peers(with: .messages).map { $0.id }
            for peer in broadcast.links where !peers.contains(peer) {
                stepBroadcast(.command(.removeLink(peer)), &context)
                stepGossip(.command(.removePeer(peer)), &context)
            }
            for peer in new where peers.contains(peer) {
                stepBroadcast(.command(.addLink(peer)), &context)
                stepGossip(.command(.addPeer(peer)), &context)
                stepGossip(.command(.reconcile(with: peer, hashOnly: false)), &context)
            }
        }

        private mutating func receive(_ body: Bytes, from peer: NodeID, _ context: inout ServiceContext) {
            guard body.count > 2, body[0] == Frame.version else { return }
            let content = body.part(2..<body.count)
            switch Component(rawValue: body[1]) {
            case .gossip:
                guard let message = Room.decode(Gossip.Message.self, from: content),
                    let allowed = context.network.screened(message, from: peer)
                else { return }
                if let hash = Self.senderHash(in: allowed), hash == gossip.stateHash || hash == comparedHash {
                    context.effects.append(.hasSameState(peer))
                }
                if case .digest = allowed, context.network.isBusy(peer) { return }
                stepGossip(.receive(allowed, from: peer), &context)
            case .broadcast:
                guard let message = Room.decode(Broadcast.Message.self, from: content),
                    let allowed = context.network.screened(message, from: peer)
                else { return }
                if accepts(allowed, context) { stepBroadcast(.receive(allowed, from: peer), &context) }
            case nil: break
            }
        }

        private static func frame(_ component: Component, _ message: Bytes) -> Room.Frame {
            Room.Frame(.message, Bytes([Frame.version, component.rawValue] + message.slice))
        }

        // MARK: - Shared state

        private mutating func stepGossip(
            _ input: Input<Gossip.Node>, for call: Int64? = nil, _ context: inout ServiceContext
        ) {
            let isRound: Bool = if case .timer(.round) = input { true } else { false }
            perform(Tab.effects(of: &gossip, input, at: context.now), for: call, isRound: isRound, &context)
        }

        private func perform(
            _ effects: [Effect<Gossip.Node>], for call: Int64?, isRound: Bool = false, _ context: inout ServiceContext
        ) {
            var pushed: Room.Frame?
            for effect in effects {
                switch effect {
                case .send(let message, to: let peer):
                    // The reply to the last round is still arriving, and another would repeat it.
                    if isRound, context.network.isBusy(peer) { continue }
                    if case .push(let entries) = message, call == nil, !isWorthPushing(entries, in: context.network) {
                        continue
                    }
                    let frame = Self.frame(.gossip, Room.encode(message))
                    if case .digest = message {
                        // It only opens a comparison, and must not force a commit in each round.
                        context.effects.append(.send(frame, to: peer))
                        continue
                    }
                    guard call != nil, case .push = message else {
                        context.effects.append(.sendWhenDurable(frame, to: peer))
                        continue
                    }
                    // A local write goes to all peers at once, instead of a sample of them.
                    guard frame != pushed else { continue }
                    pushed = frame
                    for peer in broadcast.links { context.effects.append(.sendWhenDurable(frame, to: peer)) }
                case .setTimer(let timer, at: let time):
                    context.effects.append(.setTimer(.gossip, UInt16(timer.rawValue), at: time))
                case .cancelTimer(let timer): context.effects.append(.cancelTimer(.gossip, UInt16(timer.rawValue)))
                case .persist(let record, _): context.persist(Room.encode(record), of: .gossip)
                case .output(let output): Self.report(output, for: call, &context)
                }
            }
        }

        /// The hash in the reply to a comparison; a digest does not count, because it may be older than the question.
        private static func senderHash(in message: Gossip.Message) -> UInt64? {
            switch message {
            case .symbols(let batch): batch.hash
            case .summary(let ranges): ranges == [Reconciliation.RangeSummary(.all, .hashes([]))] ? 0 : nil
            case .push, .digest, .entries, .more, .want: nil
            }
        }

        /// A tab pushes its writes to every peer, so only those of native nodes need to be passed on.
        private func isWorthPushing(_ entries: [Gossip.Entry], in network: Room.Network) -> Bool {
            entries.contains { $0.version.origin == network.id || network.role(of: $0.version.origin) != .writer }
        }

        private static func report(_ output: Gossip.Output, for call: Int64?, _ context: inout ServiceContext) {
            switch output {
            case .stored: if let call { context.effects.append(.emitWhenDurable(.done(call))) }
            case .changed(let key, let value, _):
                guard !Channel.Node.holdsPieces(key) else { return }
                guard !Gossip.isWriteRecord(key) else { return context.emit(.event("state.written", .null)) }
                context.emit(
                    .event("state", .object([.field("key", .bytes(key)), .field("value", CBOR(optional: value))])))
            case .rejected(_, let reason):
                if let call { context.emit(.error(call, Failure("too-large", explained: Bytes(reason.description)))) }
            case .ignored:
                let text = Bytes("shared state: " + output.description)
                context.emit(Failure("ignored", explained: text).problem(with: nil))
            }
        }

        // MARK: - Messages

        private func accepts(_ message: Broadcast.Message, _ context: ServiceContext) -> Bool {
            switch message {
            case .broadcast(let envelope): !context.network.blocked.contains(envelope.id.origin)
            case .direct(let envelope, _, _):
                !context.network.blocked.contains(envelope.id.origin) && inbox?.isFull != true
            case .receipt: true
            }
        }

        /// Sends and delivers the messages that wait for no cryptography.
        private mutating func advanceQueue(_ context: inout ServiceContext) {
            while let entry = queue.next() {
                switch (entry.message, try? entry.payload?.get()) {
                case (.outgoing(let call, let receiver), let bytes?):
                    let payload = entry.isSealed ? Bytes(SealingQueue.prefix.storage + bytes.slice) : bytes
                    let command = receiver.map { Broadcast.Command.send(payload, to: $0) } ?? .broadcast(payload)
                    stepBroadcast(.command(command), for: call, &context)
                case (.outgoing(let call, _), nil): context.emit(.error(call.id, .cryptography))
                case (.incoming(let id, let isDirect), let bytes?):
                    guard !context.network.blocked.contains(id.origin), !isDirect || inbox?.isWaiting(id) != false
                    else { continue }
                    context.emit(event(id, bytes, isDirect: isDirect, isSealed: entry.isSealed))
                case (.incoming(let id, _), nil):
                    context.emit(Failure("ignored", "a sealed message cannot be opened").problem(with: id.origin))
                }
            }
        }

        private func event(_ id: Broadcast.MessageID, _ data: Bytes, isDirect: Bool, isSealed: Bool) -> CBOR {
            var members: [CBOR.Field] = [
                .field("from", CBOR(id.origin)), .field("data", .bytes(data)), .field("direct", .flag(isDirect)),
            ]
            if inbox != nil {
                members += [.field("id", CBOR(id)), .field("sealed", .flag(isSealed))]
                if isDirect { members.append(.field("receipt", .bytes(Room.encode(id)))) }
            }
            return .event("message", .object(members))
        }

        private mutating func enqueue(_ envelope: Broadcast.Envelope, isDirect: Bool, _ context: inout ServiceContext) {
            let payload = envelope.payload
            guard inbox != nil else {
                return context.emit(event(envelope.id, payload, isDirect: isDirect, isSealed: false))
            }
            if isDirect { inbox?.add(envelope) }
            let message = SealingQueue.Message.incoming(envelope.id, isDirect: isDirect)
            // Only the first hop proves the origin.
            guard isDirect, envelope.hops == 1, payload.hasPrefix(SealingQueue.prefix) else {
                return queue.append(message, plain: payload)
            }
            let sealed = payload.part(SealingQueue.prefix.count..<payload.count)
            queue.append(
                message, after: .open(sealed, context: SealingQueue.context(from: envelope.id.origin)), &context)
        }

        private mutating func stepBroadcast(
            _ input: Input<Broadcast.Node>, for sending: Call? = nil, _ context: inout ServiceContext
        ) {
            let call = sending?.id ?? 0
            var isSent = false
            // The frame of a broadcast, which is the same for all peers.
            var shared: Room.Frame?
            for effect in Tab.effects(of: &broadcast, input, at: context.now) {
                switch effect {
                case .send(let message, to: let peer):
                    guard isOwn(message, to: peer), inbox?.withholds(message, to: peer) != true,
                        !context.network.blocked.contains(peer)
                    else { continue }
                    let frame = shared ?? Self.frame(.broadcast, Room.encode(message))
                    if case .broadcast = message { shared = frame }
                    context.effects.append(.send(frame, to: peer))
                case .setTimer(let timer, at: let time):
                    context.effects.append(.setTimer(.broadcast, UInt16(timer.rawValue), at: time))
                case .cancelTimer(let timer): context.effects.append(.cancelTimer(.broadcast, UInt16(timer.rawValue)))
                case .persist: break
                case .output(.sent(let id, _)), .output(.sentDirect(let id, _, _)):
                    if case .output(.sent) = effect { isSent = true } else { calls[id] = call }
                    if sending?.arguments["identify"].isTrue == true {
                        context.emit(.item("sent", [.integer(call), CBOR(id)]))
                    }
                case .output(let output): report(output, for: call, &context)
                }
            }
            if isSent { context.effects.append(.confirmSending(call)) }
        }

        private func isOwn(_ message: Broadcast.Message, to peer: NodeID) -> Bool {
            switch message {
            case .broadcast(let envelope): envelope.hops == 1
            case .direct(let envelope, let receiver, _): envelope.hops == 1 && receiver == peer
            case .receipt(_, let receiver, _): receiver == broadcast.id
            }
        }

        private mutating func report(_ output: Broadcast.Output, for call: Int64, _ context: inout ServiceContext) {
            switch output {
            case .delivered(let envelope): enqueue(envelope, isDirect: false, &context)
            case .received(let envelope): enqueue(envelope, isDirect: true, &context)
            case .confirmed(let id, _): if let call = calls.removeValue(forKey: id) { context.emit(.done(call)) }
            case .undeliverable(let id, _):
                guard let call = calls.removeValue(forKey: id) else { return }
                let text: StaticString =
                    inbox == nil
                    ? "the peer has not confirmed the message"
                    : "the peer has not confirmed the message; it is away, or has no listener for it"
                context.emit(.error(call, Failure("undeliverable", text)))
            case .rejected(.tooLong): context.emit(.error(call, Failure("too-large", "a message has at most 1 MiB")))
            case .rejected(.busy): context.emit(.error(call, Failure("crowded", "too many messages are unconfirmed")))
            case .sent, .sentDirect, .ended, .ignored: break
            }
        }
    }
}
