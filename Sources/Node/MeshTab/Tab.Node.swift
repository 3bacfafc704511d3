package import MeshCore
import MeshCryptography
package import MeshPortable
package import MeshRoom
import MeshSignalling

extension Tab {
    /// A frame that must not leave before the records that precede it are durable.
    package struct HeldFrame: NetworkMessage, FieldListable {
        let frame: Room.Frame

        package init(_ frame: Room.Frame) { self.frame = frame }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(frame.kind, frame.body) }
    }

    /// The inputs of a ``Node``.
    package enum Command: Traceable, FieldListable {
        /// An item of the host.
        case item(CBOR)
        /// A frame that the driver has released.
        case transmit(HeldFrame, to: NodeID)

        package static var kinds: [StaticString] { ["item", "transmit"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .item(let item): sink.tag(0, item)
            case .transmit(let frame, let peer): sink.tag(1, frame, peer)
            }
        }
    }

    /// The timers of a ``Node``.
    package enum Timer: Hashable, Traceable, FieldListable {
        case tick
        case channels(ChannelHostMachine.Timer)
        case service(ServicePart, UInt16)

        package static var kinds: [StaticString] { ["tick", "channels", "service"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .tick: sink.tag(0)
            case .channels(let timer): sink.tag(1, timer)
            case .service(let part, let code): sink.tag(2, part, UInt64(code))
            }
        }
    }

    /// The state machine of a tab: a room's network, channels, and the services of its build.
    ///
    /// Only what reveals stored state waits for the disk. Those frames are `send` effects, which the driver passes back
    /// as ``Command/transmit(_:to:)``, and those replies are outputs. Everything else, such as pings and requests for
    /// signatures, is returned by ``takeItems()``.
    package struct Node<Services: TabServices>: StateMachine {
        package typealias Message = HeldFrame
        package typealias Timer = Tab.Timer
        package typealias Command = Tab.Command
        package typealias Output = CBOR
        package typealias Stable = Tab.Stable<Services>

        let plan: Plan
        package internal(set) var network: Room.Network
        package internal(set) var channels: ChannelHostMachine
        package internal(set) var services: Services
        var now: Instant = .zero
        /// The items that need not wait for the disk.
        var items: [CBOR] = []
        var effects: [Effect<Node>] = []
        var questions: SortedMap<Int64, Question> = SortedMap()
        var lastQuestion: Int64 = 0
        /// The ticket of the services' latest record that they want to hear of.
        var ticket: Ticket = Ticket(0)
        /// Whether a frame, a reply or a service may be waiting for the disk; the session resets it.
        var awaitsDisk: Bool = false

        var iceServers: CBOR = .list([])
        /// The peers that the channels, the services and the host were last told of.
        var peers: [NodeID] = []
        /// The connections that the host knows to be links.
        var links: [UInt32] = []
        var hasNewPeers: Bool = false
        var joined: [NodeID] = []

        var watches: SortedMap<Int64, Watch> = SortedMap()
        /// The channels whose operations are reported.
        var traced: [Bytes] = []
        /// The channels whose registers have changed since the host was told, and which may have other conflicts.
        var written: [Bytes] = []
        var syncs: [Sync] = []
        /// The calls of several batches that are not all signed yet, and which no commit may divide.
        var unsignedCalls: [Int64] = []
        var delivery: Delivery = Delivery()
        /// The peers whose clocks were last seen to differ from this tab's.
        var skewed: [NodeID] = []
        var tick: Int64 = 0

        package init(_ plan: Plan) {
            self.plan = plan
            var (link, limits) = (plan.link, plan.settings)
            if plan.signalling != .hub { link.hubs = [] }
            if plan.signalling == .manual { limits.attemptTimeout = .seconds(600) }
            var features = Services.features
            if plan.hasMedia { features.formUnion(.media) }
            if Services.isWhole, plan.extendsServices { features.formUnion(.sealing) }
            network = Room.Network(
                pass: plan.pass, link: link, about: plan.about, features: features, settings: limits,
                random: plan.random)
            var settings = Channel.Settings()
            // Where all pairs are linked, the author pushes to everybody and nobody forwards.
            settings.fanout = max(plan.settings.fullMeshLimit - 1, settings.fanout)
            // A message costs a browser about a millisecond, and acknowledgements and presence go from all to all.
            (settings.interval, settings.acknowledgementDelay) = (.seconds(2), .seconds(10))
            settings.presenceInterval = .seconds(7)
            channels = ChannelHostMachine(key: plan.pass.holder, settings: settings, random: plan.random)
            services = Services(plan)
        }

        package mutating func restore(_ stable: Stable) {
            channels.restore(stable.channels)
            services.restore(stable.services)
        }

        package mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            self.now = now
            switch input {
            case .restarted: start()
            case .timer(.tick):
                effects.append(.setTimer(.tick, at: now + Room.Network.tickInterval))
                stepNetwork(.tick)
                stepServices(.tick)
                tick += 1
                if tick % Tab.Delivery.probeTicks == 0, needsConfirmations { askForConfirmations() }
                reportClocks()
                sendBeaconIfDue()
            case .timer(.channels(let timer)): stepChannels(.timer(timer))
            case .timer(.service(let part, let code)): stepServices(.timer(part, code))
            case .command(.item(let item)): handle(item)
            case .command(.transmit(let held, network.id)): stepServices(.frame(held.frame, from: network.id))
            case .command(.transmit(let held, let peer)): stepNetwork(.send(held.frame, to: peer))
            case .persisted(let ticket): stepServices(.persisted(ticket))
            case .receive: break
            }
            if !syncs.isEmpty { advanceSyncs() }
            if !delivery.calls.isEmpty { advanceFlush() }
            for effect in effects {
                switch effect {
                case .send, .output: awaitsDisk = true
                case .setTimer, .cancelTimer, .persist: break
                }
                outbox.append(effect)
            }
            effects = []
        }

        /// Removes and returns the items for the host that do not wait for the disk, with the new watched values.
        package mutating func takeItems() -> [CBOR] {
            reportPeers()
            reportWatches()
            for name in written { items.append(.event("written", .object(Self.fields(naming: name)))) }
            written = []
            defer { items = [] }
            return items
        }

        private mutating func start() {
            effects.append(.setTimer(.tick, at: now + Room.Network.tickInterval))
            stepChannels(.restarted)
            stepServices(.restarted)
            let pass = plan.pass
            let summary = CBOR.object([
                .field("id", CBOR(network.id)), .field("room", .text(plan.link.room)), .field("role", CBOR(pass.role)),
                .field("expiry", .time(pass.expiry)), .field("key", CBOR(pass.holder)),
                .field("allowsFallback", .flag(plan.link.allowsFallback)),
            ])
            items.append(.item("ready", [summary]))
            stepNetwork(.start)
            sendBeaconIfDue()
        }

        private mutating func handle(_ item: CBOR) {
            do throws(Failure) {
                if item[at: 0].isWord("call") {
                    perform(
                        Call(id: try item[at: 1].integer(), method: try item[at: 2].string(), arguments: item[at: 3]))
                } else if item[at: 0].isWord("answer") {
                    if let question = questions.removeValue(forKey: try item[at: 1].integer()) {
                        answer(question, item[at: 2])
                    }
                } else if item[at: 0].isWord("local.received") {
                    receiveLocally(try item[at: 1].string())
                } else {
                    if item[at: 0].isWord("stop") { awaitsDisk = true }
                    stepNetwork(try Room.Network.Input(item))
                }
            } catch {
                items.append(error.problem(with: nil))
            }
        }

        private mutating func perform(_ call: Call) {
            do throws(Failure) {
                if call.method == "invite" {
                    try invite(call)
                } else if call.method == "sync" {
                    try beginSync(call)
                } else if call.method == "flush" {
                    beginFlush(call)
                } else if call.method == "commit" {
                    effects.append(.output(.done(call.id)))
                } else if Services.isWhole, call.method == "block" {
                    try performBlocking(call)
                } else if call.method.hasPrefix("signal.") {
                    try performSignalling(call)
                } else if call.method == "unwatch" || call.method.hasPrefix("channel.") {
                    try performOnChannel(call)
                } else {
                    if call.method == "state.set" { delivery.hasWritten = true }
                    stepServices(.call(call))
                }
            } catch {
                items.append(.error(call.id, error))
            }
        }

        // MARK: - Cryptography

        /// Passes a request to the host; without one, the question is answered as rejected.
        mutating func ask(_ question: Question, _ request: CBOR?) {
            guard let request else { return answer(question, .null) }
            lastQuestion += 1
            questions[lastQuestion] = question
            items.append(request.numbered(lastQuestion))
        }

        private mutating func answer(_ question: Question, _ answer: CBOR) {
            switch question {
            case .network(let id): stepNetwork(.answer(Cryptography.Answer(id: id, answer.result)))
            case .channels(let id): stepChannels(.command(.answer(id: id, answer.content)))
            case .service(let part, let id, let cipher):
                if Services.isWhole { perform(cipher.resume(with: answer.result), for: part, id) }
            case .invitation(let invitation): items.append(invitation.reply(signature: answer.content, plan))
            }
        }

        private mutating func perform(_ step: Cipher.Step, for part: ServicePart, _ id: UInt64) {
            switch step {
            case .ask(let request, then: let cipher): ask(.service(part, id, cipher), request)
            case .finish(let result): stepServices(.answer(part, Cryptography.Answer(id: id, result)))
            }
        }

        // MARK: - Services

        mutating func stepServices(_ input: ServiceInput) {
            let dropped = network.droppedFrames
            for effect in services.step(input, in: network, at: now) {
                switch effect {
                case .send(let frame, let peer): stepNetwork(.send(frame, to: peer))
                case .sendWhenDurable(let frame, let peer): effects.append(.send(HeldFrame(frame), to: peer))
                case .emit(let item): items.append(item)
                case .emitWhenDurable(let item): effects.append(.output(item))
                case .confirmSending(let call):
                    awaitConfirmations(ofBroadcast: true)
                    let full = Failure("crowded", "a peer's queue is full, so the message did not go to all; send less")
                    items.append(network.droppedFrames == dropped ? .done(call) : .error(call, full))
                case .ask(let part, let request):
                    if Services.isWhole { perform(Cipher.begin(request.operation), for: part, request.id) }
                case .askAs(let key, let id, let operation):
                    if Services.isWhole { perform(Cipher.begin(operation, openingAs: key), for: .profile, id) }
                case .setTimer(let part, let code, let time): effects.append(.setTimer(.service(part, code), at: time))
                case .cancelTimer(let part, let code): effects.append(.cancelTimer(.service(part, code)))
                case .persist(let record, let next):
                    if let next { (ticket, awaitsDisk) = (next, true) }
                    effects.append(.persist(.service(record), ticket))
                case .announce(let input): stepNetwork(input)
                case .hasSameState(let peer): noteSameState(of: peer)
                }
            }
        }
    }
}
