import MeshCore

/// Restores a node from its durable state and starts a new incarnation in its recording, where a replay can begin.
///
/// A state machine's volatile state cannot be recorded, so a node whose recording is full restarts in place: it
/// discards the state that a crash would destroy, and continues with the same loop, links and log.
struct NodeRestart: Sendable {
    let configuration: MeshNode.Configuration
    let recorder: Recorder?
    /// The guard against a lost log; `nil` unless the node runs Raft over TCP and has a folder.
    var amnesiaGuard: AmnesiaHost?
    /// The folder of the log; `nil` if the node has none.
    var logFolder: FileDirectory?
    private var nextFolderCheck: Instant = .zero
    private var schedule: RestartSchedule = RestartSchedule(at: SystemClock.now.elapsed)

    init(_ configuration: MeshNode.Configuration, _ recorder: Recorder?) {
        self.configuration = configuration
        self.recorder = recorder
    }

    /// Creates the node for a new incarnation.
    func makeNode(_ stable: MeshNode.Stable, at now: ClockReading) -> MeshNode {
        var system = SystemRandomNumberGenerator()
        let seed = system.next()
        var node = MeshNode(configuration, random: Random(seed: seed))
        node.restore(stable)
        recorder?.begin(
            Recording.Start(configuration, seed: seed, restored: stable, at: now, uptime: SystemClock.uptime))
        return node
    }

    /// Checks that the log is in place and lets the guard examine it; call it before the inputs of an iteration.
    ///
    /// - Returns: Whether the node was restarted as an amnesiac.
    mutating func checkLog<Log: FileRecordStore & ~Copyable>(
        _ driver: inout NodeDriver<MeshNode, Log>, at now: ClockReading
    ) throws(FileError) -> Bool where Log.Stable == MeshNode.Stable {
        if now.elapsed >= nextFolderCheck {
            nextFolderCheck = now.elapsed + .seconds(1)
            try logFolder?.checkIsInPlace()
        }
        guard let amnesiaGuard else { return false }
        let action = amnesiaGuard.advance(driver.machine, at: now.elapsed)
        // The first phase of the timer must expire, or the node would reject every candidate for a dead leader's sake.
        if let delay = amnesiaGuard.electionDelay, driver.machine.raft?.hasHeardLeader != true {
            driver.postpone(.raft(.election), by: delay, at: now)
        }
        switch action {
        case .nothing: break
        case .acceptLoss: driver.take(.command(.raft(.acceptLoss)), at: now)
        case .becomeAmnesiac:
            try driver.amend(with: .raft(.amnesia(true)), at: now)
            guard let stable = driver.recordStore.stable else { return false }
            recorder?.end(at: now)
            driver.begin(makeNode(stable, at: now), at: now)
            _ = amnesiaGuard.advance(driver.machine, at: now.elapsed)
        }
        return action == .becomeAmnesiac
    }

    /// Returns the action that the state of the recording calls for.
    mutating func next(at now: Instant, isLeader: () -> Bool) -> RestartSchedule.Action {
        schedule.next(fullness: recorder?.fullness ?? 0, at: now, isLeader: isLeader)
    }
}
