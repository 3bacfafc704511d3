public import MeshCore
public import Simulator

/// A run with external nodes.
///
/// Its timeline, clients, checkers and metrics are those of any run; only the nodes are not simulated. The run takes
/// their events from recordings, and returns the actions to perform on them; see `takeOrders()`. The same scenario
/// and the same checkers thus apply to real processes and to simulated nodes.
extension Run {
    /// Prepares a run that replays external events.
    ///
    /// - Parameter roll: The ids of the nodes, if they are not numbered from 1.
    public init(
        replaying scenario: Scenario, seed: UInt64, roll: NodeTable = NodeTable(), trace: TraceLog.Format? = nil,
        until limit: Instant? = nil
    ) {
        self.init(scenario, seed: seed, trace: trace, until: limit, storage: nil, roll: roll)
    }

    /// Removes and returns the actions for the nodes: starts, crashes, pauses and commands, in order.
    ///
    /// Cuts and other conditions of links are read from the simulation's network.
    package mutating func takeOrders() -> [ControlRequest<MeshNode>] { simulation.takeControlRequests() }

    /// Adds events of nodes, with the time since the start of the run; they are processed when the run reaches it.
    ///
    /// Add causes before their effects, or in the same call.
    public mutating func add(_ events: [(time: Instant, node: NodeID, news: RecordedNodeEvent)]) {
        recorded?.add(events.map { RecordedEvents.Entry(time: $0.time, node: $0.node, event: $0.news) })
    }

    /// The points at which machines diverged from their recordings; empty if none did.
    public var differences: [ReplayDivergence] { recorded?.differences ?? [] }

    /// Processes the events before an instant, and moves there.
    ///
    /// - Returns: Whether the instant was reached; `false` if the run must pause before.
    mutating func replay(until end: Instant) -> Bool {
        while let time = recorded?.nextTime, time < end {
            if recorder.wantsStop { return false }
            if let entry = recorded?.popFirst() { replay(entry) }
        }
        return simulation.run(until: end, observing: &observers)
    }

    private mutating func replay(_ entry: RecordedEvents.Entry) {
        guard simulation.hasNode(entry.node) else { return }
        let index = nodeIndex(entry.node)
        switch entry.event {
        case .ended: simulation.replayExit(entry.node, at: entry.time, observing: &observers)
        case .silent: recorder.recordingDidEnd(entry.node, event: simulation.eventCount, at: entry.time)
        case .paused: simulation.replayPause(entry.node, isPaused: true, at: entry.time, observing: &observers)
        case .resumed: simulation.replayPause(entry.node, isPaused: false, at: entry.time, observing: &observers)
        case .recorded(.started(let start)):
            recorded?.incarnations[index] = RecordedEvents.Incarnation()
            simulation.replayStart(
                entry.node, as: start.machine, holding: start.records, at: entry.time, observing: &observers)
        case .recorded(.stopped): simulation.replayExit(entry.node, at: entry.time, observing: &observers)
        case .recorded(.took(let input, at: let time, let check)):
            replay(input, local: time.wall, entry) { UInt8(truncatingIfNeeded: $0.digest.value) == check }
        case .recorded(.mark(let count, let digest)):
            let incarnation = recorded?.incarnations[index]
            if incarnation?.count != count || incarnation?.digest.value != digest {
                recordDivergence(entry, "a checkpoint of the recording")
            }
        }
    }

    private mutating func replay(
        _ input: Input<MeshNode>, local: Instant, _ entry: RecordedEvents.Entry,
        matchesRecording: (RecordedEvents.Incarnation) -> Bool
    ) {
        let index = nodeIndex(entry.node)
        guard simulation.status(of: entry.node) != .absent, var incarnation = recorded?.incarnations[index] else {
            return
        }
        simulation.replay(
            input, to: entry.node, at: entry.time, local: local, into: &incarnation.digest, observing: &observers)
        incarnation.count += 1
        recorded?.incarnations[index] = incarnation
        if !matchesRecording(incarnation) { recordDivergence(entry, Self.text(of: input)) }
    }

    private static func text(of input: Input<MeshNode>) -> String {
        switch input {
        case .receive(let message, from: let peer): "\(message.description) from \(peer)"
        case .timer(let timer): "the timer \(timer.description)"
        case .command(let command): "the command \(command.description)"
        case .persisted(let ticket): "record \(ticket.rawValue) is durable"
        case .restarted: "the start"
        }
    }

    private mutating func recordDivergence(_ entry: RecordedEvents.Entry, _ input: String) {
        guard let incarnation = recorded?.incarnations[nodeIndex(entry.node)],
            !differences.contains(where: { $0.node == entry.node })
        else {
            return
        }
        let difference = ReplayDivergence(node: entry.node, count: incarnation.count, time: entry.time, input: input)
        recorded?.differences.append(difference)
    }
}
