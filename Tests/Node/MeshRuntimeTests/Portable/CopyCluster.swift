import MeshCore
import MeshRuntime
import MeshTestKit

/// Nodes that run the procedures about copies under virtual time, with plain tables as their kinds of data.
///
/// Nothing spreads by itself, so every copy that appears is the work of a procedure.
final class CopyCluster {
    struct Item: Hashable {
        let kind: DataKind
        let id: Bytes
    }

    /// A procedure that runs on a node until that stops.
    final class Job {
        var machine: any Procedure
        fileprivate let node: NodeID
        fileprivate let run: UInt64
        fileprivate let finish: (any Procedure) -> Void
        fileprivate var alarm: Instant?
        fileprivate(set) var isFinished = false

        fileprivate init(
            _ machine: any Procedure, on node: NodeID, run: UInt64, finish: @escaping (any Procedure) -> Void
        ) {
            (self.machine, self.node, self.run, self.finish) = (machine, node, run, finish)
        }
    }

    struct Node {
        var disk: [Item: UInt64] = [:]
        /// Zero while the node is down.
        var run: UInt64 = 0
        var problemCount: UInt64 = 0
        var isDeparting = false
        var hasLostData = false
        /// Until then it seems to run, but receives nothing.
        var frozenUntil = Instant.zero
        var keeper: Job?
        var findings: Keeper.Findings?
        fileprivate var answers: [UInt64: PendingAnswer] = [:]
    }

    var random: RandomStream
    var nodes: [NodeID: Node] = [:]
    var members: [NodeID]
    /// The members of each channel; one whose name starts with `closed` is secret.
    var channels: [Bytes: [NodeID]] = [:]
    /// What each node has told the others of its channels.
    var announced: [NodeID: [Item: UInt64]] = [:]
    var lossPercent = 0
    /// How long a node takes to list its offer.
    var listingTime = Interval.zero
    private(set) var summaries: [NodeID: Audit.Summary] = [:]
    private(set) var hasWarned = false
    private(set) var sentBytes = 0
    private(set) var now = Instant.zero + .seconds(1)
    /// The latest first.
    private var events: [(time: Instant, body: () -> Void)] = []

    init(seed: UInt64, size: Int) {
        random = RandomStream(seed: seed)
        members = (1...UInt64(size)).map { NodeID($0) }
        for node in members { start(node) }
    }

    subscript(node: NodeID) -> Node {
        get { nodes[node] ?? Node() }
        set { nodes[node] = newValue }
    }

    func keeper(of node: NodeID) -> Keeper? { self[node].run == 0 ? nil : self[node].keeper?.machine as? Keeper }

    func replicas(of item: Item) -> [NodeID] {
        if item.kind == .gossip { return members }
        if item.kind == .channels { return (channels[item.id] ?? []).filter(members.contains) }
        func rank(_ node: NodeID) -> UInt64 {
            (UInt64(Checksum.crc32c(item.id)) &* node.rawValue &* 0x9E37_79B9) % 1_009
        }
        return Array(members.sorted { (rank($0), $0) < (rank($1), $1) }.prefix(item.id.hasPrefix("sole") ? 1 : 3))
    }

    func view(of node: NodeID) -> ClusterView {
        let others = members.filter { $0 != node }
        var view = ClusterView(of: node, members: others, running: others.filter { self[$0].run != 0 })
        view.isDeparting = self[node].isDeparting
        return view
    }

    func start(_ node: NodeID) {
        self[node] = Node(disk: self[node].disk, run: random.bits() | 1, hasLostData: self[node].hasLostData)
        self[node].keeper = launch(Keeper(hasCopies: true, hasLostData: self[node].hasLostData, at: now), on: node)
    }

    func crash(_ node: NodeID, emptying: Bool = false) {
        self[node] = Node(disk: emptying ? [:] : self[node].disk, hasLostData: emptying || self[node].hasLostData)
    }

    func write(_ item: Item, version: UInt64, on nodes: [NodeID]) {
        for node in nodes { store(item, version, on: node) }
    }

    private func store(_ item: Item, _ version: UInt64, on node: NodeID) {
        let latest = max(version, self[node].disk[item] ?? 0)
        nodes[node]?.disk[item] = latest
        if item.kind == .channels { announced[node, default: [:]][item] = latest }
    }

    // MARK: - Time

    /// Returns whether the condition has come to hold.
    @discardableResult
    func run(for interval: Interval, until condition: () -> Bool = { false }) -> Bool {
        let end = now + interval
        while !condition() {
            guard let next = events.last, next.time <= end else {
                now = end
                return false
            }
            events.removeLast()
            now = next.time
            next.body()
        }
        return true
    }

    private func schedule(at time: Instant, _ body: @escaping () -> Void) {
        events.insert((max(time, now), body), at: events.firstIndex { $0.time <= max(time, now) } ?? events.count)
    }

    private func soon(_ body: @escaping () -> Void) {
        schedule(at: now + .microseconds(Int64(100 + random.number(below: 3_000))), body)
    }

    private func transmit(to node: NodeID, _ body: @escaping () -> Void) {
        if random.number(below: 100) >= lossPercent {
            soon { [unowned self] in if self[node].run != 0, self[node].frozenUntil <= now { body() } }
        }
    }

    // MARK: - Procedures

    @discardableResult
    func launch(_ machine: any Procedure, on node: NodeID, finish: @escaping (any Procedure) -> Void = { _ in }) -> Job
    {
        let job = Job(machine, on: node, run: self[node].run, finish: finish)
        soon { [unowned self] in step(job) }
        return job
    }

    /// Runs a procedure to its end; `nil` if it has none.
    func complete<Machine: Procedure>(_ machine: Machine, on node: NodeID) -> Machine? {
        let job = launch(machine, on: node)
        return run(for: .seconds(60)) { job.isFinished } ? job.machine as? Machine : nil
    }

    func audit(_ node: NodeID, isThorough: Bool) -> Audit.Result? {
        guard var keeper = keeper(of: node), let job = self[node].keeper else { return nil }
        let request = keeper.requestAudit(isThorough: isThorough, within: .seconds(30), at: now)
        job.machine = keeper
        step(job)
        run(for: .seconds(30)) { self.keeper(of: node)?.audit(for: request) != nil }
        return self.keeper(of: node)?.audit(for: request)
    }

    private func step(_ job: Job, after completion: (DataAction, DataResult)? = nil) {
        guard self[job.node].run == job.run, !job.isFinished else { return }
        var actions = completion.map { job.machine.handle($1, of: $0, at: now) } ?? []
        actions += job.machine.advance(at: now)
        if var keeper = job.machine as? Keeper, let findings = keeper.takeFindings() {
            (job.machine, self[job.node].findings) = (keeper, findings)
            if !findings.abandoned.isEmpty { hasWarned = true }
        }
        job.isFinished = job.machine.isFinished
        guard !job.isFinished else { return job.finish(job.machine) }
        for action in actions {
            perform(action, on: job.node) { [unowned self] result in
                soon { [unowned self] in step(job, after: (action, result)) }
            }
        }
        guard let deadline = job.machine.deadline, deadline != job.alarm else { return }
        job.alarm = deadline
        schedule(at: deadline) { [unowned self] in
            guard job.alarm == deadline else { return }
            job.alarm = nil
            step(job)
        }
    }

    private func perform(_ action: DataAction, on node: NodeID, _ done: @escaping (DataResult) -> Void) {
        switch action {
        case .inspect: done(.view(view(of: node)))
        case .inspectGossip:
            let (disk, peers) = (self[node].disk, view(of: node).running)
            let situation = GossipHandOver.Situation(peers: peers, connected: peers, isAlone: false) { key in
                disk[Item(kind: .gossip, id: key)].map(Self.gossipVersion)
            }
            done(.gossip(situation))
        case .list(let kind, of: node): done(.inventory(Inventory(holdings(of: kind, in: self[node].disk))))
        case .list(let kind, of: let other):
            let all = holdings(of: kind, in: announced[other] ?? [:])
            let readable = all.filter { !$0.isSecret || $0.replicas.contains(node) }
            done(.inventory(Inventory(readable, secretCount: all.count(where: \.isSecret))))
        case .check(let kind, let holdings, _): done(.flags(flags(holdings, of: kind, on: node)))
        case .ask(let peer, let query): ask(peer, query.parts[...], from: node, timeout: query.timeout, [], done)
        case .send(let kind, let holdings, to: let peer):
            send(kind == .gossip ? self.holdings(of: kind, in: self[node].disk) : holdings, of: kind, node, peer)
            done(.done)
        case .askForOffer(let peer, let timeout):
            ask(peer, PeerQuery.offers.parts[...], from: node, timeout: timeout, [], done)
        case .finishRefill:
            self[node].hasLostData = false
            done(.done)
        case .fetch: done(.done)
        case .syncGossip: done(.failure(""))
        case .audit(let audit): launch(audit, on: node) { if let audit = $0 as? Audit { done(.count(audit.result)) } }
        case .publish(let summary):
            summaries[node] = Audit.Summary(decoding: summary.encoded)
            done(.done)
        case .readStore: soon { [unowned self] in done(view(of: node).running.isEmpty ? .failure("") : .done) }
        case .awaitRefill:
            guard keeper(of: node)?.isReady == false else { return done(.obstacles([])) }
            soon { [unowned self] in perform(action, on: node, done) }
        case .handOver(let kind, _): handOver(kind, on: node) { done(.obstacles($0)) }
        case .listDamage: done(.obstacles([]))
        case .warn:
            hasWarned = true
            done(.done)
        }
    }

    private func handOver(_ kind: DataKind, on node: NodeID, _ done: @escaping ([Obstacle]) -> Void) {
        let obstacles = [Obstacle(cause: kind.name, remedy: "")]
        let own = holdings(of: kind, in: self[node].disk)
        guard kind == .gossip else {
            let keepers = view(of: node).running.filter { !self[$0].isDeparting }
            let isKept = own.allSatisfy { holding in keepers.contains { flags([holding], of: kind, on: $0) == [true] } }
            return done(isKept ? [] : obstacles)
        }
        let writes = own.map { (key: $0.id, version: Self.gossipVersion(Self.number($0.version))) }
        launch(GossipHandOver(writes, needsDisk: true, until: now + .seconds(5)), on: node) {
            done(($0 as? GossipHandOver)?.unconfirmedCount == 0 ? [] : obstacles)
        }
    }

    // MARK: - Data

    private static func number(_ version: Bytes) -> UInt64 { UInt64(version.description) ?? 0 }

    private static func gossipVersion(_ number: UInt64) -> Gossip.Version {
        Gossip.Version(stamp: Gossip.Stamp(number), origin: NodeID(1))
    }

    private func holdings(of kind: DataKind, in disk: [Item: UInt64]) -> [Holding] {
        disk.filter { $0.key.kind == kind }.sorted { $0.key.id < $1.key.id }.map { item, version in
            let replicas = replicas(of: item)
            var holding = Holding(
                id: item.id, version: Bytes("\(version)"), label: kind == .channels ? "\(item.id)" : "",
                replicas: replicas, wantedCopies: replicas.count)
            holding.isSecret = item.id.hasPrefix("closed")
            return holding
        }
    }

    private func flags(_ holdings: [Holding], of kind: DataKind, on node: NodeID) -> [Bool] {
        holdings.map { self[node].disk[Item(kind: kind, id: $0.id)] ?? 0 >= Self.number($0.version) }
    }

    private func send(_ holdings: [Holding], of kind: DataKind, _ node: NodeID, _ peer: NodeID) {
        let disk = self[node].disk
        transmit(to: peer) { [unowned self] in
            for item in holdings.map({ Item(kind: kind, id: $0.id) }) {
                if let version = disk[item] { store(item, version, on: peer) }
            }
        }
    }

    // MARK: - Queries

    private func ask(
        _ peer: NodeID, _ parts: ArraySlice<Bytes>, from node: NodeID, timeout: Interval, _ earlier: [Bytes],
        _ done: @escaping (DataResult) -> Void
    ) {
        guard let part = parts.first else { return done(.items(earlier)) }
        var (pending, items) = (PendingQuery(part, id: random.bits(), timeout: timeout), earlier)
        var hasEnded = false
        func advance() {
            guard !hasEnded else { return }
            if let request = pending.advance(at: now) {
                deliver(request, to: peer, isLocal: peer == node) { [unowned self] request in
                    serve(request, on: peer, for: node) { page in
                        items += pending.receive(page)
                        advance()
                    }
                }
                schedule(at: pending.deadline, advance)
            }
            guard let isWhole = pending.isWhole else { return }
            hasEnded = true
            isWhole ? ask(peer, parts.dropFirst(), from: node, timeout: timeout, items, done) : done(.failure(""))
        }
        advance()
    }

    private func deliver(
        _ message: QueryMessage, to node: NodeID, isLocal: Bool, _ body: @escaping (QueryMessage) -> Void
    ) {
        guard !isLocal else { return soon { body(message) } }
        let content = message.encoded
        sentBytes += content.count
        transmit(to: node) { QueryMessage(content).map(body) }
    }

    private func serve(
        _ request: QueryMessage, on node: NodeID, for asker: NodeID, _ reply: @escaping (QueryMessage) -> Void
    ) {
        func proceed(_ answer: PendingAnswer) {
            var answer = answer
            let full = answer.unacknowledged ?? answer.takeFullPage()
            nodes[node]?.answers[request.id] = full == nil ? nil : answer
            deliver(full ?? answer.lastPage, to: asker, isLocal: asker == node, reply)
        }
        if var answer = self[node].answers[request.id] {
            if answer.receive(request) != nil || answer.unacknowledged == nil { proceed(answer) }
        } else if request.page == 0, let query = try? PeerQuery(request.body) {
            answer(query, on: node, for: asker) { items in
                var answer = PendingAnswer(id: request.id)
                for item in items { answer.append(item) }
                proceed(answer)
            }
        }
    }

    private func answer(_ query: PeerQuery, on node: NodeID, for asker: NodeID, _ done: @escaping ([Bytes]) -> Void) {
        let state = self[node]
        switch query {
        case .confirm(let kind, let holdings), .send(let kind, let holdings),
            .confirmAnnounced(let kind, let holdings, _):
            if case .send = query { send(holdings, of: kind, node, asker) }
            let answer = Confirmation(
                run: state.run, problemCount: state.problemCount, isTransient: state.isDeparting,
                isRefilling: keeper(of: node)?.isReady != true, flags: flags(holdings, of: kind, on: node))
            done([answer.item])
        case .offers where members.contains(asker):
            var offer = Offer(run: state.run)
            for kind in DataKind.allCases {
                offer.add(holdings(of: kind, in: state.disk), of: kind, for: asker, in: view(of: node))
            }
            schedule(at: now + listingTime) { [items = offer.items] in done(items) }
        case .losses(without: let subject):
            launch(Audit(of: subject, in: view(of: node), at: now), on: node) {
                if let audit = $0 as? Audit { done([audit.result.losses(for: asker).item]) }
            }
        case .writes(let writes, _) where !state.isDeparting:
            let flags = writes.map {
                Self.gossipVersion(state.disk[Item(kind: .gossip, id: $0.key)] ?? 0) >= $0.version
            }
            done([Bytes(flags.map { $0 ? 1 : 0 })])
        case _: done([])
        }
    }
}
