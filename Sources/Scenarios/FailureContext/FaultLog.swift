package import MeshCore
package import Simulator

/// The faults and the changes of leader in a run of external programs, for the report of a failure.
package struct FaultLog: Sendable {
    package struct Entry: Sendable {
        package var time: Instant
        /// When the fault ended; `nil` while it lasts, and ``time`` for what has no duration.
        package var end: Instant?
        /// The node whose name precedes the text.
        package var node: NodeID?
        package var text: String
        package var kind: Kind

        /// Creates an entry without a duration.
        package init(_ kind: Kind, _ text: String, of node: NodeID? = nil, at time: Instant) {
            (self.kind, self.text, self.node) = (kind, text, node)
            (self.time, end) = (time, time)
        }
    }

    package enum Kind: Equatable, Sendable {
        case powerFailure
        /// A power failure that empties the disk.
        case wipe
        /// A node is killed or paused.
        case stop
        /// Any other fault, with its number in ``FaultChangeTracker``.
        case fault(Int)
        /// A node's program ends by itself, as it may after a fault of its disk.
        case exit
        case leader
        case action
    }

    package private(set) var entries: [Entry] = []
    private var faults: FaultChangeTracker = FaultChangeTracker()
    /// How the node that is stopping has ended, unless it was killed.
    var ending: (kind: Kind, text: String)?

    /// Begins with the faults that a scenario has throughout.
    init(_ scenario: Scenario) {
        for share in scenario.disk.shares where share.share.value != .zero {
            add(Entry(.action, "throughout, at random on all disks: \(share.fault.words)", at: .zero))
        }
    }

    mutating func add(_ entry: Entry) { entries.append(entry) }

    mutating func add(_ change: HostChange, _ text: String, of node: NodeID, at time: Instant) {
        if let index = entries.lastIndex(where: { $0.node == node && $0.end == nil }) { entries[index].end = time }
        guard change != .started, change != .resumed else { return }
        let kind: Kind =
            change == .crashed(.losingUnsynced) ? .powerFailure : change == .crashed(.wiped) ? .wipe : .stop
        begin(Entry(ending?.kind ?? kind, text, of: node, at: time))
    }

    /// Records the faults that began or ended since the last call.
    mutating func recordFaultChanges(_ current: [FaultChangeTracker.Key], at time: Instant) {
        for change in faults.changes(to: current) {
            if case .begins(let fault) = change { begin(Entry(.fault(fault.id), fault.label, at: time)) }
            if case .ends(let id) = change, let index = entries.lastIndex(where: { $0.kind == .fault(id) }) {
                entries[index].end = time
            }
        }
    }

    private mutating func begin(_ entry: Entry) {
        entries.append(entry)
        entries[entries.count - 1].end = nil
    }
}

extension Diagram.Fault {
    /// The text, with the kind as a prefix unless the text says it.
    package var label: String {
        switch kind {
        case .partition, .cut, .clog, .byzantine: "\(kind.word) \(text)"
        case .link, .slow, .disk, .clock, .code: text
        }
    }
}

extension Scenario {
    /// Whether the nodes are external programs of any kind, rather than Swift values.
    var runsExternalPrograms: Bool {
        runsProcesses || cluster.custom?.name == "program" || cluster.custom?.name == "maelstrom"
    }
}

extension RunObservers {
    /// Stops a node whose program has failed after a fault, and starts it again later.
    package mutating func supervise(_ node: NodeID, in simulation: inout Simulation<Tested.Machine>) {
        recorder.faultLog?.ending = (.exit, "exits with an error")
        simulation.supervise(node, observing: &self)
        recorder.faultLog?.ending = nil
    }

    /// Starts a node again whose processes have all ended after `SIGTERM`.
    package mutating func restartAfterShutdown(_ node: NodeID, in simulation: inout Simulation<Tested.Machine>) {
        recorder.faultLog?.ending = (.stop, "has shut down")
        simulation.crash(node, .clean, observing: &self)
        recorder.faultLog?.ending = nil
        simulation.start(node, observing: &self)
    }
}

extension BasicRun {
    /// Empty unless the nodes are external programs.
    package var faultLog: [FaultLog.Entry] { recorder.faultLog?.entries ?? [] }

    package var propertyChecker: Tested.PropertyChecker { observers.propertyChecker }

    /// Keeps the system calls of processes out of the trace.
    package mutating func omitSystemCalls() { recorder.tracesSystemCalls = false }
}
