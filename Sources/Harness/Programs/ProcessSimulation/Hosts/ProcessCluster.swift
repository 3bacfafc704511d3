import MeshCore
import Scenarios
import Simulator
import VirtualHosts

/// The hosts of a run, and what is due for them.
///
/// Whatever a simulation event causes is due a nanosecond later, so a run is the same wherever it pauses.
struct ProcessCluster: Sendable {
    enum Task: Sendable {
        case step(host: Int)
        /// A packet to or from a client arrives.
        case deliver(Packet)
        /// A sync is about to take effect, and a line may wait for that.
        case announceSync(host: Int, path: String, incarnation: Int)
        case completeSync(host: Int, number: Int, incarnation: Int)
        case startClient(host: Int)
        case stopClient(host: Int)
        case driveClient(host: Int)
        case endLateCall(host: Int)
        case probe(host: Int)
        case endShutdown(host: Int)
    }

    private struct Entry: Comparable, Sendable {
        var time: Instant
        var sequence: Int
        var task: Task

        static func < (left: Entry, right: Entry) -> Bool { (left.time, left.sequence) < (right.time, right.sequence) }
        static func == (left: Entry, right: Entry) -> Bool { left.sequence == right.sequence }
    }

    /// A line that a program has printed.
    struct Line: Sendable {
        var time: Instant
        var event: UInt64
        var host: Int
        var text: String
    }

    /// The nodes, and then the clients.
    var hosts: [Host] = []
    var lines: [Line] = []
    var history: ClientHistory
    var directory: NodeDirectory
    /// `nil` if the clients choose their own operations.
    var driver: ClientDriver?
    var violations: [Violation] = []
    /// Whether the crash among the violations is a signal such as `SIGSEGV`, and not an exit status.
    var hasFatalSignal: Bool = false
    var hasEvaluatedAssertion: Bool = false
    var hasCheckedCommand: Bool = false
    var lastClientExit: Instant?
    /// The lines `pause clients` that are in force.
    var clientPauses: [HostReport.ClientPause] = []
    /// The lines of the timeline that have hit a process, a file or a client.
    var effectiveLines: [Int] = []
    /// When each host last sent data to another one.
    var lastHeard: SortedMap<Int, Instant> = SortedMap()
    /// How often each node has stopped.
    var incarnations: [Int]
    /// The files of the machine that programs have used, if the run has a trace.
    var inputs: Set<String> = []
    /// The date at the start, in nanoseconds since 1970.
    let date: Int
    let random: Random
    let nodeCount: Int
    let savesSetups: Bool
    /// The time before the first line that a running setup could notice.
    let calmStart: Interval

    private let tearsWrites: Bool
    private let hasExpectations: Bool
    /// The first thing that could not be checked, such as a command of the timeline that was killed.
    private var unchecked: String?
    private var tasks: MinHeap<Entry> = MinHeap()
    private var taskCount: Int = 0
    /// The last arrival on each link of a client, by its two addresses.
    private var lastArrivals: SortedMap<Int, Instant> = SortedMap()

    /// - Parameter scenario: The scenario as sampled for one seed.
    init(_ scenario: Scenario) {
        date =
            scenario.cluster.custom?.processes?.date.flatMap { CalendarDate($0.text)?.nanoseconds }
            ?? Int(NodeClock.epoch)
        random = Random(seed: scenario.seeds[0])
        nodeCount = Int(scenario.cluster.nodeCount)
        incarnations = [Int](repeating: 0, count: nodeCount)
        var modelled = scenario
        if scenario.workloads.allSatisfy({ $0.model == nil }) {
            modelled.workloads = scenario.workloads.map(\.withDefaultModel)
        }
        history = ClientHistory(modelled)
        driver = ClientDriver(scenario, random)
        let hasReadyLine = scenario.cluster.custom?.processes?.readyProbes.isEmpty == false
        directory = NodeDirectory(nodeCount: nodeCount, areReady: !hasReadyLine)
        tearsWrites = scenario.disk.tornWrites ?? false
        hasExpectations = !scenario.expectations.isEmpty
        calmStart = scenario.timeline.compactMap(\.earliestDisturbanceOfSetup).min() ?? scenario.end
        savesSetups = scenario.timeline.contains {
            if case .event(let event) = $0, case .operate(.rollBackDisk, _) = event.action { true } else { false }
        }
        for (index, (host, workload)) in Host.all(of: scenario).enumerated() {
            hosts.append(host)
            guard let workload, workload.generated == nil else { continue }
            schedule(.startClient(host: index), at: .zero + (workload.from?.value ?? .zero))
            if let until = workload.until { schedule(.stopClient(host: index), at: .zero + until.value) }
        }
        startDrivenClients()
    }

    func index(of node: NodeID) -> Int { Int(node.rawValue) - 1 }

    /// The index of the host with an address, if there is one.
    func index(of address: Int) -> Int? {
        [address - HostAddress.node(1), nodeCount + address - HostAddress.client(1)].first {
            hosts.indices.contains($0) && hosts[$0].settings.address == address
        }
    }

    var hasRunningClient: Bool { hosts.contains { $0.node == nil && !$0.launches.isEmpty } || history.hasLinesOfNodes }

    func lastLines(of host: Int, count: Int) -> [Line] {
        Array(lines.reversed().lazy.filter { $0.host == host }.prefix(count)).reversed()
    }

    // MARK: Tasks

    var nextTime: Instant? { tasks.first?.time }

    mutating func schedule(_ task: Task, at time: Instant) {
        taskCount += 1
        tasks.insert(Entry(time: time, sequence: taskCount, task: task))
    }

    mutating func takeTask(dueBy now: Instant) -> Task? {
        nextTime ?? .distantFuture <= now ? tasks.popFirst()?.task : nil
    }

    mutating func scheduleStep(of host: Int, at time: Instant) {
        guard time < hosts[host].nextStep ?? .distantFuture else { return }
        hosts[host].nextStep = time
        schedule(.step(host: host), at: time)
    }

    mutating func wake(_ host: Int, after now: Instant) { scheduleStep(of: host, at: now + .nanoseconds(1)) }

    mutating func add(_ action: HostAction, to host: Int, after now: Instant) {
        hosts[host].actions.append(action)
        wake(host, after: now)
    }

    /// Sends a packet between a client and another host, under the conditions that apply to every link of the node.
    ///
    /// No partition separates clients from nodes, as in Jepsen.
    mutating func sendOverClientLink(_ packet: Packet, _ simulation: borrowing Simulation<ProcessNode>) {
        let ends = [packet.source, packet.destination].compactMap { index(of: $0.address) }
        guard ends.count == 2 else { return }
        if packet.kind == .syn || !packet.payload.isEmpty { history.noteContact(from: ends[0], to: ends[1]) }
        if !packet.payload.isEmpty { freezeIfPaused(client: max(ends[0], ends[1]), of: min(ends[0], ends[1])) }
        let conditions =
            ends.first { $0 < nodeCount }.map { simulation.network.conditions(from: $0, to: $0) }
            ?? simulation.network.base
        let link = ends[0] << 32 | ends[1]
        let bits = random.bits(.clientLink, UInt64(link), UInt64(simulation.now.nanoseconds), UInt64(taskCount))
        guard !Random.isHit(conditions.loss, from: Random.further(bits, 1)) else { return }
        let latency = max(conditions.latency.sample(bits) + conditions.addedLatency, .nanoseconds(1))
        let arrival = max(simulation.now + latency, lastArrivals[link] ?? .zero)
        lastArrivals[link] = arrival
        schedule(.deliver(packet), at: arrival)
    }

    // MARK: Faults

    mutating func didChange(_ change: HostChange, at node: NodeID, _ now: Instant) {
        let host = index(of: node)
        if change == .paused || change == .resumed { directory.entries[host].isPaused = change == .paused }
        switch change {
        case .started: boot(host, now)
        case .crashed(let mode):
            // Such a node may stop again and again, and no read could follow the last time.
            if hosts[host].service?.hasRefused != true {
                history.faults.noteInterruption("\(node) stopped at \(now)", isCrash: true, at: now)
            }
            stop(host, mode, now)
        case .paused: history.faults.noteInterruption("\(node) was paused at \(now)", isCrash: false, at: now)
        case .resumed, .storageFailed, .refused, .salvaged: break
        }
        wake(host, after: now)
    }

    private mutating func stop(_ index: Int, _ mode: CrashMode, _ now: Instant) {
        if let command = hosts[index].awaitedCommand { noteUnchecked("\(hosts[index].name) stopped during \(command)") }
        incarnations[index] += 1
        directory.note(leads: false, at: index)
        var host = hosts[index]
        host.probeTime = nil
        host.service = nil
        host.actions.append(mode == .clean ? .kill : .powerFailure(tears: tearsWrites))
        if mode == .wiped || host.isSettingUp {
            host.actions.append(.wipeDisk)
            host.isPrepared = false
        }
        if mode == .wiped { host.isDamaged = true }
        (host.hasPower, host.launches, host.partialLines) = (mode == .clean, SortedMap(), SortedMap())
        hosts[index] = host
    }

    mutating func noteUnchecked(_ reason: String) { unchecked = unchecked ?? reason }

    /// Why the verdict is unknown if the run ends now.
    var openReason: String? {
        if let unchecked { return unchecked }
        for host in hosts {
            if host.mayHang, driver?.blamesSystem != true {
                return
                    "the run ended while \(host.name) was computing without a system call, perhaps in an endless loop"
            }
            if let command = host.awaitedCommand { return "the run ended during \(command) on \(host.name)" }
            if host.dueBitRot > 0 { return "no program ran on \(host.name) after its bit rot" }
            if host.hasFailedSetup, !host.hasRunCommand { return "the setup of \(host.name) never succeeded" }
            if host.isSettingUp, !host.hasRunCommand { return "the setup of \(host.name) never ended" }
            if let wait = host.wait, !hosts[index(of: wait.nodes[wait.position % wait.nodes.count])].refusesToRun {
                return "\(host.name) never started: " + directory.reasonToWait(for: wait.target, among: wait.nodes)
            }
        }
        if let reason = driver?.openReason ?? missingContactReason { return reason }
        let running: [NodeID] = hosts.filter { $0.service != nil }.compactMap(\.node)
        // An audit covers the nodes of its clients, and the others may be standbys.
        if driver == nil, history.faults.calmSince == .zero, running.contains(where: { !directory[$0].isReady }) {
            return "without any fault, " + directory.reasonToWait(for: nil, among: running)
        }
        guard !hasExpectations, !history.isEmpty else { return nil }
        return "nothing checks the operations that the programs print; expect \"always process-history\""
    }
}

extension Host {
    /// A running command whose end must be seen, in quotes.
    var awaitedCommand: String? {
        for launch in launches.values {
            if case .operation(let status, let output) = launch.purpose, status != nil || output != nil {
                return "\"\(launch.text)\""
            }
        }
        return nil
    }
}

extension Scenario.TimelineStatement {
    /// A crash simply ends a setup, and the faults of disks and networks do not reach one that runs alone.
    fileprivate var earliestDisturbanceOfSetup: Interval? {
        guard case .event(let event) = self, case .at(let time) = event.trigger else { return nil }
        switch event.action {
        case .operate(.preempt, _): return nil
        case .operate, .clock, .pause: return time.value
        case _: return nil
        }
    }
}

extension Random.Purpose {
    /// The latency and the loss of a packet to or from a client.
    fileprivate static var clientLink: Random.Purpose { Random.Purpose(0x3010) }
    /// The seed of a host.
    static var hostSeed: Random.Purpose { Random.Purpose(0x3011) }
}
