package import MeshCore
package import MeshTab
package import Scenarios
package import Simulator

/// Replays the recordings of a room's tabs in one simulation, compares their outputs, and checks their properties.
///
/// Steps are ordered by the tabs' wall clocks, except that a message does not arrive before it was sent. The replay
/// ends at the first step that differs from its recording or breaks a property.
package struct RoomReplay: ~Copyable {
    /// Changes the outputs of a step after they were compared, which shows that the checker can fail.
    package typealias Defect = @Sendable ([CBOR]) -> [CBOR]

    /// Why two recordings, given by their indices, cannot be replayed together.
    package enum Mismatch: Error, Equatable {
        case differentRooms(Int, Int)
        /// They are of the same tab at the same time.
        case overlapping(Int, Int)
    }

    /// The position in one recording.
    private struct Cursor {
        let recording: TabRecording
        let node: NodeID
        /// The virtual time of each step.
        let times: [Instant]
        var stepCount: Int = 0

        var nextTime: Instant? { stepCount < times.count ? times[stepCount] : nil }
    }

    /// How far a sender's clock may be ahead of its receiver's.
    private static var skewLimit: Interval { .seconds(2) }

    private var simulation: Simulation<RecordedTab> = Simulation(seed: 0)
    private var observer: ReplayObserver
    private var cursors: [Cursor]
    private var digest: Digest = Digest()
    private let end: Instant?
    private let defect: Defect?
    /// The first step, counted from 1, whose output was another than in the tab, and the index of its recording.
    package private(set) var divergence: (recording: Int, step: Int)?

    /// Prepares the replay of recordings that have at least one step each.
    ///
    /// - Parameter end: The virtual time at which to stop, counted from the first recorded step.
    package init(_ recordings: [TabRecording], until end: Instant? = nil, defect: Defect? = nil) throws(Mismatch) {
        let origin = recordings.compactMap { $0.steps.first?.wall }.min() ?? .zero
        let cursors = recordings.map { Cursor(recording: $0, node: $0.node, times: Self.times(of: $0, since: origin)) }
        try Self.checkCompatibility(of: cursors)
        var names = NodeNames()
        for cursor in cursors { names.add(cursor.node) }
        let issuer = recordings.compactMap { $0.issuer }.first
        observer = ReplayObserver(checker: RecordedRoomChecker(issuer: issuer), names: names)
        (self.cursors, self.end, self.defect) = (cursors, end, defect)
        // Each start replaces the machine.
        for _ in names.nodes { simulation.addNode { _, _ in RecordedTab(recordings[0]) } }
        simulation.attachReplay(to: NodeTable(names.nodes))
    }

    /// Follows the monotonic clock, and the wall clock where that is ahead, as after the computer has slept.
    private static func times(of recording: TabRecording, since origin: Instant) -> [Instant] {
        var (time, elapsed) = (Int64(0), recording.steps.first?.elapsed ?? 0)
        return recording.steps.map { step in
            let wall = (step.wall - origin).nanoseconds / 1_000
            time = min(max(time + max(step.elapsed - elapsed, 0), wall), TabRecording.clockLimit)
            elapsed = step.elapsed
            return Instant(nanoseconds: time * 1_000)
        }
    }

    private static func checkCompatibility(of cursors: [Cursor]) throws(Mismatch) {
        for (second, later) in cursors.enumerated() {
            for (first, earlier) in cursors[..<second].enumerated() {
                let (one, other) = (earlier.recording, later.recording)
                if one.issuer != nil, other.issuer != nil, one.issuer != other.issuer || one.room != other.room {
                    throw .differentRooms(first, second)
                }
                guard earlier.node == later.node, let end = one.steps.last, let otherEnd = other.steps.last else {
                    continue
                }
                if one.steps[0].wall <= otherEnd.wall, other.steps[0].wall <= end.wall {
                    throw .overlapping(first, second)
                }
            }
        }
    }

    // MARK: - Running

    /// Replays one more step of a tab; returns `false` if the replay is over instead.
    package mutating func step() -> Bool {
        guard divergence == nil, observer.checker.violation == nil, observer.diagram?.isFull != true,
            let index = nextCursor, let time = cursors[index].nextTime, time <= end ?? time
        else { return false }
        let (node, count) = (cursors[index].node, cursors[index].stepCount)
        if count == 0 {
            let tab = RecordedTab(cursors[index].recording, defect: defect)
            simulation.replayStart(node, as: tab, holding: [], at: time, observing: &observer)
        }
        let wall = cursors[index].recording.steps[count].wall
        while simulation[node].stepCount == count, observer.diagram?.isFull != true,
            let input = simulation[node].nextInput
        {
            simulation.replay(input, to: node, at: time, local: wall, into: &digest, observing: &observer)
        }
        cursors[index].stepCount += 1
        if simulation[node].hasDiverged { divergence = (index, count + 1) }
        if cursors[index].nextTime == nil { simulation.replayExit(node, at: time, observing: &observer) }
        return true
    }

    /// The recording with the earliest step whose messages have been sent.
    private var nextCursor: Int? {
        var waiting = cursors.indices.compactMap { index in cursors[index].nextTime.map { (time: $0, index: index) } }
        guard waiting.count > 1 else { return waiting.first?.index }
        waiting.sort { ($0.time, $0.index) < ($1.time, $1.index) }
        // A tab starts again only once its previous recording is over.
        waiting.removeAll { cursors[$0.index].stepCount == 0 && isRunning(cursors[$0.index].node) }
        guard let first = waiting.first else { return nil }
        return waiting.first { $0.time - first.time <= Self.skewLimit && !awaitsSender(cursors[$0.index]) }?.index
            ?? first.index
    }

    private func isRunning(_ node: NodeID) -> Bool {
        simulation.hasNode(node) && simulation.status(of: node) == .running
    }

    /// Whether the next step of a recording receives a message that a recorded peer has yet to send.
    private func awaitsSender(_ cursor: Cursor) -> Bool {
        guard cursor.stepCount > 0, let time = cursor.nextTime else { return false }
        return simulation[cursor.node].nextArrivals.contains { message, sender in
            !observer.isInFlight(message, from: sender, to: cursor.node)
                && cursors.contains { $0.node == sender && $0.nextTime.map { $0 - time <= Self.skewLimit } == true }
        }
    }

    // MARK: - Results

    /// The number of steps of all tabs so far.
    package var stepCount: Int { cursors.reduce(0) { $0 + $1.stepCount } }

    package var names: NodeNames { observer.names }

    /// The broken property, with short names.
    package var violation: Violation? {
        guard var violation = observer.checker.violation else { return nil }
        violation.text = names.short(violation.text)
        for index in violation.evidence.indices {
            violation.evidence[index].node = names.short(violation.evidence[index].node)
        }
        return violation
    }

    /// All properties, each with the reason why the replay has not tested it, if it has not.
    package var properties: [(property: Property, untestedReason: String?)] {
        RecordedRoomChecker.properties.map { ($0, observer.checker.tested.contains($0) ? nil : $1) }
    }

    /// Starts a trace in JSON Lines.
    package mutating func beginTrace() { observer.trace = TraceLog() }

    /// Removes and returns the trace so far.
    package mutating func takeTrace() -> [UInt8] { observer.trace?.takeBytes() ?? [] }

    /// Replays all steps, and draws at most `eventLimit` events: the first ones from `start`, or else the last ones.
    package mutating func diagram(
        title: String, from start: Instant?, eventLimit: Int
    ) -> (records: [Diagram.Record], eventCount: Int) {
        observer.diagram = DiagramWindow(from: start, limit: eventLimit)
        while step() {}
        var records = observer.diagram?.records(title: title, until: simulation.now, names: names) ?? []
        if let violation { records.append(.violation(Diagram.BrokenProperty(violation: violation, isDemanded: true))) }
        if let divergence { records.append(.deed("step \(divergence.step) differs from its recording")) }
        let verdict: Verdict = violation != nil ? .broken : divergence != nil ? .unknown : .held
        records.append(
            .end(verdict: verdict.text, digest: simulation.digest.description, events: simulation.eventCount))
        return (records, observer.diagram?.eventCount ?? 0)
    }
}
