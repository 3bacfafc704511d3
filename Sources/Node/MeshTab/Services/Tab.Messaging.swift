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

        init(_ plan: Plan) {
            let id = plan.node.node
            var gossipSettings = Gossip.Settings(interval: .seconds(2))
            gossipSettings.keepsDeletions = plan.keepsDeletions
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
            case .tick, .timer, .persisted, .call, .answer: break
            }
        }

        mutating func perform(_ call: Call, _ context: inout ServiceContext) throws(Failure) {
            guard call.method == "send" || call.method == "state.set" else { throw .unknownMethod }
            guard context.mayWrite else { throw .readOnly }
            guard call.method == "state.set" else { return try send(call, &context) }
            let peers = context.peers(with: .messages)
            guard peers.isEmpty || peers.contains(where: { context.network.clockSkew(of: $0.id) != .behind }) else {
                throw Failure("clock", "no peer would accept the write: this device's clock is over a minute ahead")
            }
            let (key, value) = (try call.arguments["key"].string(), try call.arguments["value"].optionalString())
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
            guard name != .null else { return stepBroadcast(.command(.broadcast(payload)), for: call.id, &context) }
            guard let receiver = receivers.first else {
                let isPresent = context.network.peers.contains { CBOR($0.id).content == name.content }
                throw isPresent ? Failure("unsupported", "the peer has only channels") : Failure(Room.Failure(.noRoute))
            }
            stepBroadcast(.command(.send(payload, to: receiver.id)), for: call.id, &context)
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
                stepBroadcast(.receive(allowed, from: peer), &context)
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
            var pushed: Room.Frame?
            for effect in Tab.effects(of: &gossip, input, at: context.now) {
                switch effect {
                case .send(let message, to: let peer):
                    // The reply to the last round is still arriving, and another would repeat it.
                    if case .timer(.round) = input, context.network.isBusy(peer) { continue }
                    if case .push(let entries) = message, !isWorthPushing(entries, in: context.network) { continue }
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

        private mutating func stepBroadcast(
            _ input: Input<Broadcast.Node>, for call: Int64 = 0, _ context: inout ServiceContext
        ) {
            var isSent = false
            for effect in Tab.effects(of: &broadcast, input, at: context.now) {
                switch effect {
                case .send(let message, to: let peer):
                    guard isOwn(message, to: peer) else { continue }
                    context.effects.append(.send(Self.frame(.broadcast, Room.encode(message)), to: peer))
                case .setTimer(let timer, at: let time):
                    context.effects.append(.setTimer(.broadcast, UInt16(timer.rawValue), at: time))
                case .cancelTimer(let timer): context.effects.append(.cancelTimer(.broadcast, UInt16(timer.rawValue)))
                case .persist: break
                case .output(.sent): isSent = true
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
            func message(_ envelope: Broadcast.Envelope, isDirect: Bool) -> CBOR {
                let members: [CBOR.Field] = [
                    .field("from", CBOR(envelope.id.origin)), .field("data", .bytes(envelope.payload)),
                    .field("direct", .flag(isDirect)),
                ]
                return .event("message", .object(members))
            }
            switch output {
            case .sentDirect(let id, _, _): calls[id] = call
            case .delivered(let envelope): context.emit(message(envelope, isDirect: false))
            case .received(let envelope): context.emit(message(envelope, isDirect: true))
            case .confirmed(let id, _): if let call = calls.removeValue(forKey: id) { context.emit(.done(call)) }
            case .undeliverable(let id, _):
                guard let call = calls.removeValue(forKey: id) else { return }
                context.emit(.error(call, Failure("undeliverable", "the peer has not confirmed the message")))
            case .rejected(.tooLong): context.emit(.error(call, Failure("too-large", "a message has at most 1 MiB")))
            case .rejected(.busy): context.emit(.error(call, Failure("crowded", "too many messages are unconfirmed")))
            case .sent, .ended, .ignored: break
            }
        }
    }
}
