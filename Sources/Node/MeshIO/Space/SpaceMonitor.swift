import MeshCore

extension Mesh.Problem.Kind {
    /// A disk has only its reserve left; the subject is the voter, unless the disk is this node's.
    static let diskNearlyFull: Self = Self("disk-nearly-full")
}

/// The part of a node's loop that measures the disk, compacts the node's log, and raises the alarms.
struct SpaceMonitor: ~Copyable {
    let gate: SpaceGate
    private let channels: ChannelHost
    private var schedule: CompactionSchedule = CompactionSchedule()
    private var nextMeasurement: Instant = .zero
    private var arrived: [(message: SpaceMessage, from: NodeID)] = []
    private var alarms: [NodeID] = []

    init(_ channels: ChannelHost, waking alarm: Wakeup) {
        self.channels = channels
        gate = channels.configuration.space
        gate.open(waking: alarm)
    }

    deinit { gate.close() }

    func isDue(at now: Instant) -> Bool { now >= nextMeasurement || gate.needsMeasurement }

    mutating func measureSoon() { nextMeasurement = .zero }

    /// Removes its own messages from those that have arrived.
    mutating func take(from envelopes: inout [(content: [UInt8], from: NodeID)]) {
        envelopes.removeAll { content, peer in
            guard let message = SpaceMessage(content) else { return false }
            arrived.append((message, peer))
            measureSoon()
            return true
        }
    }

    /// Returns the messages to send; call it when all records are durable.
    mutating func measure<Log: CompactableStore & ~Copyable>(
        _ driver: inout NodeDriver<MeshNode, Log>, reachable: [NodeID], bft: Mesh.BFTStatus?, at now: ClockReading
    ) throws(FileError) -> [(message: SpaceMessage, to: NodeID)] where Log.Stable == MeshNode.Stable {
        gate.reserve(Int64(channels.usage.byteCount), for: "channels")
        gate.reserve(driver.snapshotReserve, for: "node")
        try gate.compact(logBytes: driver.recordStore.byteCount, &schedule) { [gate] disk throws(FileError) in
            try driver.compact(on: disk, at: now)
            gate.reserve(driver.snapshotReserve, for: "node")
            return driver.recordStore.byteCount
        }
        let id: NodeID = driver.machine.id
        // Without consensus, no node matters less than another.
        let voters: [NodeID] = bft?.voters ?? driver.machine.raft?.configuration.voters ?? reachable + [id]
        let disk: DiskSpace? = gate.measure()
        let time: Instant = SystemClock.now.elapsed
        let received: [(message: SpaceMessage, from: NodeID)] = exchange(&arrived, with: [])
        let (messages, current, pause) = gate.withBudget { budget in
            budget.note(reachable: reachable, voters: voters, faulty: bft.map { $0.voters.count - $0.quorum } ?? 0)
            for (message, peer) in received { budget.receive(message, from: peer) }
            return (budget.note(disk, at: time), budget.alarms, budget.pause)
        }
        nextMeasurement = time + pause
        if current != alarms { show(current, on: id) }
        return messages
    }

    /// An alarm is a warning, because a load balancer must still pass on reads and deletions.
    private mutating func show(_ current: [NodeID], on id: NodeID) {
        let problems: ProblemRegistry = channels.configuration.problems
        for node in exchange(&alarms, with: current) where !current.contains(node) {
            problems.clear(.diskNearlyFull, subject: node == id ? "" : "\(node)")
        }
        for node in current {
            let owner: String = node == id ? "this node" : "\(node)"
            problems.raise(
                .diskNearlyFull, subject: node == id ? "" : "\(node)", severity: .warning,
                "the disk of \(owner) has only its reserve left, and no room for new data; reads and deletions still "
                    + "work. Delete data, or enlarge the disk")
        }
    }
}
