import MeshCore
import Simulator

/// The injected faults that are currently active, in the order in which they started.
///
/// Only the network knows which links a cut affects.
struct ActiveFaults: Sendable {
    private(set) var entries: [(number: UInt64, fault: Fault)] = []
    /// The number of faults started so far, which is also the number that the next fault gets.
    private(set) var count: UInt64 = 0
    /// How far jitter has moved each clock.
    var jitterOffsets: SortedMap<NodeID, Interval> = SortedMap()

    mutating func add(_ fault: Fault) {
        // The node was running, so an earlier crash is over, and its scheduled end must not end this one.
        if fault.kind == .crash || fault.kind == .pause { entries.removeAll { $0.fault.hasSameTarget(fault) } }
        entries.append((count, fault))
        count += 1
    }

    /// Removes a crash or a pause that an event has ended before its scheduled end.
    ///
    /// - Parameter status: The node's current status; it may have crashed again since the event.
    mutating func note(_ scenarioEvent: ScenarioEvent, status: HostStatus) {
        guard case .node(let node, let event) = scenarioEvent.kind else { return }
        if event == .restarted, status == .running {
            entries.removeAll { if case .crash(node, _) = $0.fault { true } else { false } }
        } else if event == .resumed || event == .crashed, status != .paused {
            entries.removeAll { if case .pause(node) = $0.fault { true } else { false } }
        }
    }

    /// Removes a fault; returns `nil` if it has already ended.
    mutating func remove(_ number: UInt64) -> Fault? {
        entries.firstIndex { $0.number == number }.map { entries.remove(at: $0).fault }
    }

    /// Returns the distinct actions that would end those of the given faults that are still active.
    func verbs(ending numbers: Range<UInt64>) -> [Scenario.Verb] {
        var verbs: [Scenario.Verb] = []
        for entry in entries where numbers.contains(entry.number) {
            if let verb = entry.fault.kind.end, !verbs.contains(verb) { verbs.append(verb) }
        }
        return verbs
    }

    /// Removes all faults and returns them in the order in which they must be ended.
    mutating func removeAll() -> [Fault] {
        defer { entries = [] }
        return Fault.Kind.allCases.flatMap { kind in entries.map { $0.fault }.filter { $0.kind == kind } }
    }

    /// Returns the latest active fault that affects the same attribute of the same node.
    func last(like fault: Fault) -> Fault? { entries.last { $0.fault.hasSameTarget(fault) }?.fault }

    /// Returns the end of the longest stall of a node's disk.
    func stallEnd(of node: NodeID) -> Instant {
        var end = Instant.zero
        for case (_, .stalledDisk(node, until: let time)) in entries { end = max(end, time) }
        return end
    }

    /// Whether links, disks, clocks and the speed of nodes are undisturbed; crashes and pauses do not count.
    var isClear: Bool { !entries.contains { $0.fault.isDisturbing } }

    /// Whether nothing but clocks is disturbed, so that every message and write still completes as usual.
    var onlyAffectClocks: Bool {
        entries.allSatisfy { !$0.fault.isDisturbing || $0.fault.kind == .drift || $0.fault.kind == .skew }
    }
}

extension Fault.Kind {
    /// The action that ends this kind of fault and no other.
    fileprivate var end: Scenario.Verb? {
        switch self {
        case .cut: .heal
        case .clog: .unclog
        case .crash: .restart
        case .pause: .resume
        case .conditions, .slow, .slowDisk, .stalledDisk, .drift, .skew, .disk, .code, .byzantine, .pausedClients: nil
        }
    }
}
