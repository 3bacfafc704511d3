import MeshCore
package import Scenarios

extension Scenario {
    /// Whether a campaign adds faults to this scenario: one whose policy has faults, and whose timeline has none.
    package var takesGeneratedFaults: Bool {
        !policy.faults.isEmpty
            && timeline.allSatisfy {
                if case .event(let event) = $0 { event.action.info.role != .fault } else { false }
            }
    }

    /// Returns the scenario with the faults of a seed, all of which a correct system survives.
    ///
    /// Each seed uses only some kinds of fault, so that those come often enough to meet (swarm testing).
    package func addingFaults(seed: UInt64, without omitted: [FaultKind]) -> Scenario {
        var scenario = sampled(seed: seed)
        let generator = FaultGenerator(scenario, chooser: SeededChooser(seed: seed))
        scenario.duration = .fixed(scenario.end)
        scenario.timeline += generator.events(among: policy.faults, without: omitted).map { .event($0) }
        // Without these, a power failure would never hit a sync in progress or tear a write.
        scenario.disk.fsync = disk.fsync ?? IntervalRange(.milliseconds(1), .milliseconds(5))
        scenario.disk.tornWrites = disk.tornWrites ?? generator.chooser.chance(70, "torn writes")
        let isChecked = expectations.contains { $0.claim == .always("cluster-recovers") }
        if !isChecked, workloads.contains(where: { $0.until == nil }) { scenario.checkRecovery(isPromised: false) }
        return scenario
    }
}

private struct FaultGenerator {
    let chooser: SeededChooser
    private let nodes: [NodeID]
    /// The milliseconds in which faults happen; the rest lets the cluster form before them and recover after them.
    private let window: ClosedRange<Int64>

    init(_ scenario: Scenario, chooser: SeededChooser) {
        self.chooser = chooser
        nodes = scenario.nodes(of: nil)
        let length = scenario.end.nanoseconds / 1_000_000
        let firstClient = (scenario.workloads.map { $0.from?.value.nanoseconds ?? 0 }.min() ?? 0) / 1_000_000
        let start = min(max(firstClient, length / 10), length / 2)
        window = start...max(length * 3 / 4, start + 4)
    }

    func events(among weights: [CampaignPolicy.FaultWeight], without omitted: [FaultKind]) -> [Scenario.TimelineEvent] {
        let allowed = weights.filter { kind, _ in
            !omitted.contains(kind) && (kind != .partitions || nodes.count > 1)
        }
        var kinds = allowed.filter { chooser.chance($0.percent, "use \($0.kind)") }.map(\.kind)
        if kinds.isEmpty { kinds = allowed.prefix(1).map(\.kind) }
        guard !kinds.isEmpty else { return [] }
        let span = window.upperBound - window.lowerBound
        let events = (0..<chooser.number(1, 6, "count")).map { index -> (Int64, Scenario.TimelineEvent) in
            let label = "fault \(index)"
            // Half of the faults outlast a typical timeout, and the others are of any order of magnitude.
            let length =
                chooser.chance(50, label + " is long")
                ? chooser.number(span / 4, span / 2, label + " length")
                : chooser.magnitude(span / 200 + 1, span / 2, label)
            let time = chooser.number(window.lowerBound, window.upperBound - length, label + " time")
            let action = action(chooser.one(of: kinds, label + " kind"), label, mayStop: !omitted.contains(.crashes))
            let lasting = action.canBeUndone ? Scenario.JitteredInterval(.fixed(.milliseconds(length))) : nil
            return (time, Scenario.TimelineEvent(.at(.fixed(.milliseconds(time))), action, lasting: lasting))
        }
        return events.sorted { $0.0 < $1.0 }.map(\.1)
    }

    /// One node, or a random number of them.
    private func victims(_ label: String, atMost limit: Int) -> Scenario.Target {
        var rest = nodes
        let count = chooser.chance(60, label + " one") ? 1 : chooser.number(1, Int64(max(limit, 1)), label + " count")
        let chosen = (0..<count).map {
            rest.remove(at: Int(chooser.number(below: UInt64(rest.count), "\(label) \($0)")))
        }
        return count == 1 ? .node(chosen[0]) : .list(chosen.sorted().map { .node($0) })
    }

    private func action(_ kind: FaultKind, _ label: String, mayStop: Bool) -> Scenario.Action {
        let (some, few) = (victims(label, atMost: nodes.count), victims(label, atMost: nodes.count / 2))
        let milliseconds = { Interval.milliseconds(chooser.magnitude($0, $1, label + " amount")) }
        var conditions = Scenario.LinkConditions()
        let choices: [Scenario.Action]
        switch kind {
        case .partitions:
            choices = [
                .isolate(few), .isolate(few), .isolate(few), .cut(.init(from: few, to: .any)),
                .cut(.init(from: .any, to: few)),
            ]
        case .crashes:
            let moment = Scenario.SyncPoint(.fixed(chooser.number(1, 8, label + " sync")), isBefore: true)
            choices = [
                .crash(some, .cleanly), .crash(some, .losingUnsynced), .crash(.all, .losingUnsynced),
                .crashAtSync(some, moment, .losingUnsynced),
            ]
        case .pauses: choices = [.pause(few)]
        case .clocks:
            let offset = milliseconds(100, 120_000)
            let drift = Scenario.Drift(partsPerBillion: chooser.number(-50_000, 50_000, label + " drift") * 1_000)
            choices = [.skew(.fixed(offset)), .skew(.fixed(.zero - offset)), .drift(.fixed(drift))].map {
                .clock(few, $0)
            }
        case .disks:
            let errors: [Scenario.DiskFault] = mayStop ? [.full, .failedWrite, .failedFsync, .tornWrite] : []
            let slow = Scenario.IntervalRange(.milliseconds(20), milliseconds(20, 1_000))
            choices = [.stallDisk(few), .slowDisk(few, to: slow)] + errors.map { .diskFault($0, on: few) }
        case .delays:
            conditions.latency = .uniform(Scenario.IntervalRange(.milliseconds(1), milliseconds(10, 1_000)))
            choices = [.degrade(Scenario.LinkRule(links: .every, conditions: conditions))]
        case _:
            conditions.loss = .fixed(.percent(chooser.number(1, 30, label + " loss")))
            choices = [.degrade(Scenario.LinkRule(links: .every, conditions: conditions))]
        }
        return chooser.one(of: choices, label + " action")
    }
}
