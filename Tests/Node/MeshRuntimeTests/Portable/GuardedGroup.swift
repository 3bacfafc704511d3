import MeshCore
import MeshRuntime

/// Three Raft voters with their guards against a lost log, on simulated disks and links under virtual time.
struct GuardedGroup {
    /// A node's log folder.
    struct Disk {
        var log: Raft.Stable = Raft.Stable()
        var history: [UInt8]?
        /// Differs in a copy of the files, but not in a snapshot of the volume.
        var inode: UInt64 = 1

        var stamp: FolderStamp { FolderStamp(inode: inode, seconds: 0) }
    }

    struct Process {
        var raft: Raft.Node
        var amnesiaGuard: AmnesiaGuard
        var timers: [(name: Raft.Timer, at: Instant)] = []
    }

    private enum Frame {
        case report(LogReport)
        case message(Raft.Message)
    }

    static let nodes: [Int] = [0, 1, 2]

    var disks: [Disk] = [Disk(), Disk(), Disk()]
    private(set) var processes: [Process?] = [nil, nil, nil]
    /// What each node has told its operator.
    private(set) var notices: [[AmnesiaGuard.Notice]] = [[], [], []]
    private var frames: [(frame: Frame, from: Int, to: Int)] = []
    private var now: Instant = .zero
    private var state: UInt64

    /// Starts a new group.
    init(seed: UInt64) throws {
        state = seed
        for node in Self.nodes { try start(node, isFirst: true) }
    }

    /// The next number of SplitMix64.
    mutating func random() -> UInt64 {
        state &+= 0x9e37_79b9_7f4a_7c15
        let first = (state ^ state >> 30) &* 0xbf58_476d_1ce4_e5b9
        let second = (first ^ first >> 27) &* 0x94d0_49bb_1331_11eb
        return second ^ second >> 31
    }

    mutating func random(below limit: Int) -> Int { Int(random() % UInt64(limit)) }

    private static func id(_ node: Int) -> NodeID { NodeID(UInt64(node + 1)) }

    // MARK: Processes

    mutating func start(_ node: Int, isFirst: Bool = false) throws {
        let id = Self.id(node)
        var history = IncarnationHistory(owner: id)
        if let file = disks[node].history {
            history = try IncarnationHistory(file: file, owner: id, place: (disks[node].stamp, 0))
        }
        history.addStart(number: random() | 1, isFirst: isFirst)
        var settings = AmnesiaGuard.Settings()
        settings.waitTime = .milliseconds(2_500)
        var amnesiaGuard = AmnesiaGuard(history)
        amnesiaGuard.watch(settings, foundingID: random())
        processes[node] = Process(raft: makeRaft(node), amnesiaGuard: amnesiaGuard)
        save(node)
        step(node, .restarted)
        examine(node)
        let offset = random(below: 3)
        for peer in Self.nodes.map({ ($0 + offset) % 3 }) where peer != node { link(node, peer) }
    }

    /// Stops a node, which saves its marks only if it is not killed.
    mutating func stop(_ node: Int, isKilled: Bool) {
        if !isKilled, let raft = processes[node]?.raft, processes[node]?.amnesiaGuard.end(raft) == true {
            save(node)
        }
        processes[node] = nil
        frames.removeAll { $0.from == node || $0.to == node }
        for peer in Self.nodes { processes[peer]?.amnesiaGuard.exchange.noteClosedLink(with: Self.id(node)) }
    }

    private mutating func makeRaft(_ node: Int) -> Raft.Node {
        var raft = Raft.Node(
            id: Self.id(node), configuration: Raft.Configuration(voters: Self.nodes.map(Self.id)),
            settings: Raft.Settings(), random: Random(seed: random()))
        raft.restore(disks[node].log)
        return raft
    }

    private mutating func link(_ first: Int, _ second: Int) {
        guard let one = processes[first]?.amnesiaGuard.exchange, let other = processes[second]?.amnesiaGuard.exchange
        else { return }
        for (exchange, sender, node) in [(one, first, second), (other, second, first)] {
            var hello = LinkFrame.Hello(instance: 1)
            exchange.complete(&hello, for: Self.id(node))
            _ = processes[node]?.amnesiaGuard.exchange.note(hello, from: Self.id(sender))
            examine(node)
        }
    }

    private mutating func save(_ node: Int) {
        disks[node].history = processes[node]?.amnesiaGuard.exchange.history.file(stamp: disks[node].stamp)
        processes[node]?.amnesiaGuard.exchange.history.hasChanged = false
    }

    // MARK: The loop of a node

    private mutating func examine(_ node: Int) {
        guard var process = processes[node], process.amnesiaGuard.isDue(at: now) else { return }
        let action = process.amnesiaGuard.advance(process.raft, at: now)
        for notice in exchange(&process.amnesiaGuard.notices, with: []) where !notices[node].contains(notice) {
            notices[node].append(notice)
        }
        for (report, peer) in exchange(&process.amnesiaGuard.exchange.outgoing, with: []) {
            frames.append((.report(report), node, Int(peer.rawValue) - 1))
        }
        if let delay = process.amnesiaGuard.electionDelay, !process.raft.hasHeardLeader,
            let index = process.timers.firstIndex(where: { $0.name == .election && $0.at <= now })
        {
            process.timers[index].at = now + .nanoseconds(delay.lowerBound + Int64(random(below: delay.count)))
        }
        let needsSave = exchange(&process.amnesiaGuard.needsSave, with: false)
        processes[node] = process
        if needsSave, process.amnesiaGuard.exchange.history.hasChanged { save(node) }
        switch action {
        case .nothing: break
        case .acceptLoss: step(node, .command(.acceptLoss))
        case .becomeAmnesiac:
            disks[node].log.apply(.amnesia(true))
            processes[node] = Process(raft: makeRaft(node), amnesiaGuard: process.amnesiaGuard)
            step(node, .restarted)
            examine(node)
        }
    }

    private mutating func step(_ node: Int, _ input: Input<Raft.Node>) {
        var outbox = Outbox<Effect<Raft.Node>>()
        let now = now
        processes[node]?.raft.step(input, at: now, into: &outbox)
        var effects: [Effect<Raft.Node>] = []
        outbox.drain { effects.append($0) }
        var tickets: [Ticket] = []
        for effect in effects {
            switch effect {
            case .setTimer(let name, let time):
                processes[node]?.timers.removeAll { $0.name == name }
                processes[node]?.timers.append((name, time))
            case .cancelTimer(let name): processes[node]?.timers.removeAll { $0.name == name }
            case .persist(let record, let ticket):
                disks[node].log.apply(record)
                tickets.append(ticket)
            case .send(let message, let peer):
                let receiver = Int(peer.rawValue) - 1
                if processes[receiver] != nil { frames.append((.message(message), node, receiver)) }
            case .output: break
            }
        }
        for ticket in tickets { step(node, .persisted(ticket)) }
    }

    /// Lets 25 ms pass.
    private mutating func tick() {
        now = now + .milliseconds(25)
        let arrived = exchange(&frames, with: [])
        for node in Self.nodes {
            // The transport takes the reports before the iteration.
            for case (.report(let report), let sender, node) in arrived
            where processes[node]?.amnesiaGuard.exchange.receive(report, from: Self.id(sender)) == true {
                save(node)
            }
            for phase in LoopPhase.order { perform(phase, on: node, arrived) }
        }
    }

    private mutating func perform(_ phase: LoopPhase, on node: Int, _ arrived: [(frame: Frame, from: Int, to: Int)]) {
        switch phase {
        case .checkLog: examine(node)
        case .receive:
            for case (.message(let message), let sender, node) in arrived {
                let (log, peer) = (processes[node]?.raft.log, Self.id(sender))
                guard processes[node]?.amnesiaGuard.admits(message, from: peer, log: { log }) == true else { continue }
                step(node, .receive(message, from: peer))
            }
        case .commit:
            for timer in processes[node]?.timers.filter({ [now] in $0.at <= now }) ?? [] {
                processes[node]?.timers.removeAll { $0.name == timer.name }
                step(node, .timer(timer.name))
            }
        case .checkStanding, .forward, .takeRequests, .release, .maintain: break
        }
    }

    // MARK: The operator

    mutating func letVote(_ node: Int, without other: Int) {
        processes[node]?.amnesiaGuard.stopWaiting(for: [Self.id(other)])
    }

    /// Runs for up to 30 s until a condition holds.
    mutating func run(until isDone: (GuardedGroup) -> Bool) -> Bool {
        for _ in 0..<1_200 {
            if isDone(self) { return true }
            tick()
        }
        return false
    }

    /// Whether the running nodes are voters that follow one leader, and have committed the same log.
    var isSettled: Bool {
        let all = processes.compactMap { $0?.raft.status }
        guard let leader = all.first(where: { $0.role == .leader }), leader.lastTerm == leader.term else {
            return false
        }
        return all.allSatisfy {
            $0.leader == leader.id && !$0.isAmnesiac && $0.configuration.voters.count == 3
                && $0.commitIndex == leader.lastIndex
        }
    }

    /// Waits until the group has settled, and until every running node has committed a command.
    mutating func write(_ command: Bytes) -> Bool {
        guard run(until: \.isSettled), let leader = Self.nodes.first(where: { processes[$0]?.raft.role == .leader })
        else { return false }
        step(leader, .command(.propose(command, id: 1)))
        return run(until: \.isSettled)
    }

    /// The commands in a running node's log.
    func commands(of node: Int) -> [Bytes] {
        guard let log = processes[node]?.raft.log else { return [] }
        return (0...log.lastIndex.rawValue).compactMap { index in
            if case .command(let command)? = log.entry(at: Raft.LogIndex(index))?.payload { command } else { nil }
        }
    }
}
