import MeshCore
import MeshPortable

/// The channel host of a real node, with its default settings, on a simulated disk and simulated links.
///
/// All nodes join one open channel. The first creates a closed one, and makes the others its writers.
struct SimulatedChannelHost: StateMachine {
    typealias Message = SimulatedLink.Packet
    typealias Stable = SimulatedDisk
    typealias Host = DurableChannelHost<SimulatedPlatform>

    enum Timer: UInt8, Traceable, Tagged {
        case heartbeat, host

        var description: String { self == .host ? "host" : "heartbeat" }
    }

    /// Appends a number to one of the channels.
    struct Command: Traceable, FieldListable {
        let number: UInt64
        let isClosed: Bool

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(number, isClosed) }
    }

    enum Output: Traceable, FieldListable {
        /// An append has ended; after a success, another node has it too.
        case answered(UInt64, isSuccess: Bool)
        case forked
        /// The warning of withdrawn edits has ended without an operator.
        case retractedWarning

        static var kinds: [StaticString] { ["answered", "forked", "retracted"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .answered(let number, let isSuccess): sink.tag(0, number, isSuccess)
            case .forked: sink.tag(1)
            case .retractedWarning: sink.tag(2)
            }
        }
    }

    /// What happens once when the fault of the same index in ``incidentNames`` begins.
    private enum Incident: CaseIterable { case copy, wipe, rollBack, demotion, leave, checkpoint, soleEdit, deletion }

    static var incidentNames: [StaticString] {
        [
            "disk copied", "disk wiped", "disk rolled back", "demotes the last node", "leaves", "makes a checkpoint",
            "edits its notes", "deletes the notes",
        ]
    }

    static var openName: Bytes { "open" }

    private let index: Int
    private let nodes: [NodeID]
    private let keys: [SimulatedKeyring]
    private let hasCheckpoints: Bool
    private let random: Random
    let closedName: Bytes
    private var disk: SimulatedDisk = SimulatedDisk()
    private(set) var host: Host?
    private var links: [SimulatedLink] = []
    private var linkTime: Instant = .zero
    private var news: ChannelPeers.News = ChannelPeers.News()
    private var requests: [(request: ChannelRequest, caller: SimulatedPlatform.Caller)] = []
    private var incidents: [Incident] = []
    private var hasWarning: Bool = false
    /// How often a channel has reported that it is recovering, since the last crash.
    private(set) var damageCount: Int = 0

    init(_ id: NodeID, of nodes: [NodeID], hasCheckpoints: Bool, random: Random) {
        let keys = nodes.map { SimulatedKeyring(of: $0) }
        (self.nodes, self.keys, self.hasCheckpoints, self.random) = (nodes, keys, hasCheckpoints, random)
        index = nodes.firstIndex(of: id) ?? 0
        closedName = Channel.Address(name: "closed", creatorKey: Bytes(keys[0].key.bytes))?.qualifiedName ?? Bytes()
    }

    mutating func restore(_ stable: SimulatedDisk) { disk = stable }

    mutating func step(
        _ input: consuming Input<SimulatedChannelHost>, at time: Instant, into outbox: inout Effects
    ) {
        let now = ClockReading(wall: time, elapsed: outbox.virtualTime ?? time)
        var (isHeartbeat, needsStep) = (false, true)
        host?.platform.now = now
        switch input {
        case .restarted:
            start(at: now)
            if now.elapsed < .zero + .seconds(1) { setUp() }
            isHeartbeat = true
        case .timer(.heartbeat):
            for peer in links.indices where links[peer].expire(at: now.elapsed) { updateLink(to: peer, at: now) }
            injectFaults(at: now, &outbox)
            isHeartbeat = true
        case .timer(.host): break
        case .receive(let packet, from: let node): needsStep = receive(packet, from: node, at: now)
        case .command(let command):
            let edit = Channel.EditRequest("s", .append(Bytes("\(command.number)")))
            request(.fixed([edit]), in: command.isClosed ? closedName : Self.openName, .append(number: command.number))
        case .persisted: return
        }
        if isHeartbeat { outbox.setTimer(.heartbeat, at: time + SimulatedLink.interval) }
        if needsStep { stepHost(at: now, &outbox) }
        for peer in links.indices where peer != index {
            if let packet = links[peer].takePacket(isHeartbeat: isHeartbeat) { outbox.send(packet, to: nodes[peer]) }
        }
    }

    // MARK: - Starting

    private mutating func start(at now: ClockReading) {
        let (own, ids) = (keys[index], keys.map { $0.key.id })
        // The timeout and the fanout are those of `Mesh.Configuration` and of a room.
        let plan = ChannelHostPlan(
            id: own.key.id, key: own.key, configured: ids, isStoring: true, operationTimeout: .seconds(10),
            compactionDelay: Channel.Settings().compactionDelay, bridgeFanout: 15, copies: 3)
        let platform = SimulatedPlatform(own, checkpointAuthor: hasCheckpoints ? keys[0].key : nil, on: disk, at: now)
        let seed = random.bits(.simulatedHost, UInt64(now.elapsed.nanoseconds))
        host = Host(plan, on: platform, random: Random(seed: seed))
        links = nodes.map { _ in SimulatedLink(at: now.elapsed) }
        (news, requests, linkTime, hasWarning) = (ChannelPeers.News(), [], now.elapsed, false)
        news.keys = keys.map { $0.key }.filter { $0 != own.key }
        news.cluster = SortedSet(ids)
    }

    private mutating func setUp() {
        requests.append((.perform(Self.openName, .join), .nobody))
        if index == 0 { requests.append((.perform(closedName, .create), .creation)) }
    }

    private mutating func request(_ edits: ChannelRequest.Edits, in name: Bytes, _ caller: SimulatedPlatform.Caller) {
        guard let now = host?.platform.now.elapsed else { return }
        var others = 0
        if case .fixed = edits { others = 1 }
        requests.append((.append(name, edits, others: others, deadline: now + .seconds(10)), caller))
    }

    private mutating func assign(_ role: Channel.Role, to peer: Int) {
        request(.assignment(role, to: Channel.Identity(keys[peer].key)), in: closedName, .nobody)
    }

    private mutating func injectFaults(at now: ClockReading, _ outbox: inout Effects) {
        let isFull = outbox.fault("channel files fail")
        host?.platform.isFull = isFull
        for (incident, name) in zip(Incident.allCases, Self.incidentNames) {
            let (isActive, wasActive) = (outbox.fault(name), incidents.contains(incident))
            if !isActive { incidents.removeAll { $0 == incident } }
            guard isActive, !wasActive else { continue }
            incidents.append(incident)
            switch incident {
            case .copy: host?.platform.write(.copy)
            case .wipe, .rollBack:
                let record: SimulatedDisk.Record = incident == .wipe ? .wipe : .rollBack
                disk = host?.platform.disk ?? disk
                disk.apply(record)
                outbox.persist(record)
                start(at: now)
            case .soleEdit: request(.fixed([Channel.EditRequest("s", .append("note"))]), in: "notes", .nobody)
            case .deletion: requests.append((.perform("notes", .delete), .nobody))
            case .demotion: assign(.reader, to: nodes.count - 1)
            case .leave: requests.append((.perform(Self.openName, .leave), .nobody))
            case .checkpoint: request(.checkpoint, in: Self.openName, .nobody)
            }
        }
    }

    // MARK: - The wiring of a real node

    private mutating func updateLink(to peer: Int, at now: ClockReading) {
        let (id, isUp) = (keys[peer].key.id, links[peer].isUp)
        let linked = links.indices.filter { links[$0].isUp }.map { keys[$0].key.id }.sorted()
        if isUp { linkTime = now.elapsed }
        news.linked = (linked, linkTime)
        host?.platform.memberships.update(linked: linked)
        guard isUp, let greeting = host?.platform.memberships.greet(id) else { return }
        news.greeted.insert(id)
        send(greeting)
    }

    /// Returns whether the host has anything to do.
    private mutating func receive(_ packet: Message, from node: NodeID, at now: ClockReading) -> Bool {
        guard let peer = nodes.firstIndex(of: node) else { return false }
        let (id, (frames, hasChanged)) = (keys[peer].key.id, links[peer].receive(packet, at: now.elapsed))
        if hasChanged { updateLink(to: peer, at: now) }
        for frame in frames {
            if MembershipRecords.isMessage(frame.storage) {
                let answers = host?.platform.memberships.receive(frame.storage, from: id)
                send(answers ?? [])
            } else {
                news.envelopes.append(ChannelEnvelope(frame.storage, id))
            }
        }
        return hasChanged || !frames.isEmpty
    }

    private mutating func send(_ envelopes: [ChannelEnvelope]) {
        for envelope in envelopes {
            if let peer = keys.firstIndex(where: { $0.key.id == envelope.peer }) { links[peer].send(envelope.content) }
        }
    }

    /// Steps the host; its records come first, so the simulator holds all else back until they are durable.
    private mutating func stepHost(at now: ClockReading, _ outbox: inout Effects) {
        guard var running = host.take() else { return }
        running.beginIteration(exchange(&news, with: ChannelPeers.News()), exchange(&requests, with: []))
        for phase in LoopPhase.order { running.perform(phase) }
        var deadline = running.nextDeadline
        for record in exchange(&running.platform.changes, with: []) { outbox.persist(record) }
        let effects = exchange(&running.platform.effects, with: [])
        let answers = exchange(&running.platform.answers, with: [])
        running.checkInvariants()
        host = running
        for effect in effects { perform(effect, &outbox) }
        for (caller, isSuccess) in answers {
            if case .append(let number) = caller { outbox.output(.answered(number, isSuccess: isSuccess)) }
            guard case .creation = caller else { continue }
            for peer in nodes.indices.dropFirst() { assign(.writer, to: peer) }
            deadline = now.elapsed
        }
        if let deadline { outbox.setTimer(.host, at: now.wall + max(deadline - now.elapsed, .milliseconds(1))) }
    }

    private mutating func perform(_ effect: ChannelHostEffect, _ outbox: inout Effects) {
        switch effect {
        case .send(let envelopes): send(envelopes)
        case .report(.forked, _, _): outbox.output(.forked)
        case .raise(.damaged, _, _, _): damageCount += 1
        case .raise(.editsWithdrawn, _, _, _): hasWarning = true
        case .clear(.editsWithdrawn, _): if exchange(&hasWarning, with: false) { outbox.output(.retractedWarning) }
        case _: break
        }
    }
}

extension Random.Purpose {
    /// The seed of a simulated node's channel host.
    fileprivate static var simulatedHost: Random.Purpose { Random.Purpose(0x0783) }
}
