import MeshCore
import Scenarios

/// Turns a kind of fault into lines of a timeline.
extension FaultGenerator {
    mutating func lines(of source: Source, _ strike: Strike) -> [Scenario.TimelineEvent] {
        var strike: Strike = strike
        let action: Scenario.Action
        switch source {
        // Any command may fail during a fault.
        case .offer(.operate(.run(let command, _, _), let target)):
            action = .operate(.run(command, status: nil, output: nil), on: target)
        case .offer(let offered): action = offered
        case .fault(let kind, let tolerance):
            let candidates: [NodeID] = scenario.nodes(of: tolerance.target)
            guard !candidates.isEmpty else { return [] }
            if kind.isDamage { return damage(kind, of: candidates, files: tolerance.pattern, strike) }
            if tolerance.target != nil, !candidates.contains(where: { strike.victim == .node($0) }) {
                strike.victim = .node(draws.one(of: candidates))
            }
            action = chooseAction(kind, tolerance, &strike)
        }
        var line: Scenario.TimelineEvent = Scenario.TimelineEvent(at: strike.time, action, for: strike.length)
        line.aim = strike.aim
        return [line]
    }

    private mutating func chooseAction(
        _ kind: FaultKind, _ tolerance: Scenario.FaultModel.Tolerance, _ strike: inout Strike
    ) -> Scenario.Action {
        let victim: Scenario.Target = strike.victim
        switch kind {
        case .kills, .powerFailures:
            // A node that is back at once still gets the messages for its last incarnation.
            if draws.chance(scenario.runsProcesses ? 40 : 75) {
                strike.length = min(strike.length, draws.magnitude(1, timeout / 16))
            }
            if kind == .kills, !scenario.runsProcesses, draws.chance(40) { return .restart(victim) }
            let hitsAll: Bool = strike.time > 0 && model.faultsPerRound != 1 && draws.chance(kind == .kills ? 10 : 25)
            return .crash(hitsAll ? tolerance.target ?? .all : victim, kind == .kills ? .cleanly : .losingUnsynced)
        case .restarts: return scenario.runsProcesses ? .operate(.restartGracefully, on: victim) : .restart(victim)
        case .processKills: return .operate(.killProcess(tolerance.pattern ?? Bytes()), on: victim)
        case .partitions: return choosePartition(around: victim, involvesOthers: tolerance.target == nil)
        case .pauses: return .pause(victim)
        case .clientPauses: return .pauseClients(victim)
        case .brokenConnections: return .trip("connections break", on: victim)
        case .preemptions: return .trip(Scenario.Processes.preemptionFault, on: tolerance.target ?? .all)
        case .clocks: return .clock(victim, chooseClockChange())
        case .disks:
            // A node may stop when its disk fails.
            let errors: [Scenario.DiskFault] =
                scenario.runsProcesses && allows(.kills) ? [.full, .failedWrite, .failedFsync] : []
            let slow: Scenario.IntervalRange = .init(.milliseconds(20), draws.magnitude(20, 1_000).interval)
            return draws.one(
                of: [.stallDisk(victim), .slowDisk(victim, to: slow)] + errors.map { .diskFault($0, on: victim) })
        case .delays where nodes.count > 1 && draws.chance(70): return .clog(chooseLinks(of: victim))
        case .delays, .loss, .duplication, .reordering:
            let links: Scenario.Links =
                tolerance.target == nil && (nodes.count == 1 || draws.chance(50)) ? .every : chooseLinks(of: victim)
            return .degrade(chooseRule(kind, on: links))
        case .crashes, .wipes, .rollbacks, .corruption: fatalError("\(kind) has no single action")
        }
    }

    private mutating func choosePartition(around victim: Scenario.Target, involvesOthers: Bool) -> Scenario.Action {
        var choices: [Scenario.Action] = [.isolate(victim), .isolate(victim), .isolate(victim)]
        choices += [
            .cut(.init(from: victim, to: .rest)), .cut(.init(from: victim, to: .rest)), .cut(chooseLinks(of: victim)),
        ]
        if involvesOthers, nodes.count > 2 {
            // Any third node is a bridge between these two.
            let pair: Scenario.Links = Scenario.Links(from: victim, to: Self.otherNode, isBothWays: true)
            choices += [.cut(pair), draws.one(of: [.cut(pair), .partition(.bridge(victim))])]
        }
        if involvesOthers, nodes.count > 3 {
            choices += [
                .isolate(.list([victim, Self.otherNode])), .partition(draws.one(of: [.halves, .halves, .ring])),
            ]
        }
        return draws.one(of: choices)
    }

    /// A random target prefers the nodes that its line has not named.
    private static var otherNode: Scenario.Target { .random(.fixed(1), of: .all) }

    private mutating func chooseLinks(of victim: Scenario.Target) -> Scenario.Links {
        draws.one(of: [
            .init(from: victim, to: .rest), .init(from: .rest, to: victim), .init(from: victim, to: Self.otherNode),
        ])
    }

    /// Loses, delays or repeats some messages, or most of one kind.
    mutating func chooseRule(_ kind: FaultKind, on links: Scenario.Links) -> Scenario.LinkRule {
        let known: [Bytes] = calm?.patterns(of: .send).filter { $0.isScenarioWord } ?? []
        let kinds: [Bytes] = !known.isEmpty && draws.chance(80) ? [draws.one(of: known)] : []
        let share: Scenario.Setting<Ratio> = .fixed(
            .percent(Int64(kinds.isEmpty ? draws.number(1...40) : kind == .duplication ? 100 : draws.number(30...80))))
        let delay: Milliseconds =
            scenario.runsProcesses ? draws.magnitude(10, 1_000) : draws.magnitude(timeout / 8, timeout * 4)
        var conditions: Scenario.LinkConditions = Scenario.LinkConditions()
        if kind == .loss { conditions.loss = share }
        if kind == .delays { conditions.latency = .uniform(Scenario.IntervalRange(.milliseconds(1), delay.interval)) }
        if kind == .duplication { conditions.duplicate = share }
        if kind == .reordering || (kind == .duplication && allows(.reordering)) {
            conditions.reorder = Scenario.Reorder(
                share: kinds.isEmpty ? share : .fixed(.percent(50)), by: delay.setting)
        }
        return Scenario.LinkRule(links: links, kinds: kinds, conditions: conditions)
    }

    private mutating func chooseClockChange() -> Scenario.ClockChange {
        // Not round, so that two incarnations of a node never see the same time.
        let size: Interval =
            draws.magnitude(timeout / 2, scenario.runsProcesses ? 120_000 : timeout * 16).interval + .microseconds(417)
        let offset: Scenario.Setting<Interval> = .fixed(draws.chance(50) ? size : .zero - size)
        // Leases must assume some bound; NTP slews a clock by at most 500 ppm.
        let bound: Int = scenario.runsProcesses ? 50_000 : 500
        let drift: Scenario.Drift = Scenario.Drift(partsPerBillion: Int64(draws.number(-bound...bound)) * 1_000)
        return draws.one(of: [
            .skew(offset), .skew(offset), .jump(offset), .jitter(.fixed(size)), .drift(.fixed(drift)),
        ])
    }

    /// Destroys data of one node, the same in the whole run, because no system survives the loss of all its copies.
    private mutating func damage(
        _ kind: FaultKind, of candidates: [NodeID], files: Bytes?, _ strike: Strike
    ) -> [Scenario.TimelineEvent] {
        let node: NodeID = damagedNode ?? draws.one(of: candidates)
        guard candidates.contains(node) else { return [] }
        damagedNode = node
        let victim: Scenario.Target = .node(node)
        if kind == .wipes {
            return [Scenario.TimelineEvent(at: strike.time, .crash(victim, .wiped), for: strike.length)]
        }
        if kind == .rollbacks {
            return [
                Scenario.TimelineEvent(at: strike.time, .operate(.saveDisk, on: victim)),
                Scenario.TimelineEvent(at: strike.time + strike.length - 1, .operate(.rollBackDisk, on: victim)),
            ]
        }
        var corruption: Scenario.Action = .diskFault(.bitRot, on: victim)
        if scenario.runsProcesses {
            corruption = .operate(
                .corruptFile(files ?? draws.one(of: (calm?.patterns(of: .write) ?? []) + ["*"])), on: victim)
        }
        // Most programs read their files only when they start.
        let downtime: Milliseconds = draws.magnitude(1, strike.length)
        return [
            Scenario.TimelineEvent(at: strike.time, corruption),
            Scenario.TimelineEvent(at: strike.time, .crash(victim, .cleanly), for: downtime),
        ]
    }
}
