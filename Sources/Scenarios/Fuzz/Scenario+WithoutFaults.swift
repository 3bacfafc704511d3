import MeshCore
package import ScenarioLanguage

extension Scenario {
    /// Returns the scenario without these kinds of faults.
    package func without(_ kinds: [FaultKind]) -> Scenario {
        var scenario = self
        let kinds: [FaultKind] = kinds.flatMap { $0.members }
        scenario.network.conditions.remove(kinds, isPermanent: true)
        scenario.network.rules = network.rules.compactMap { rule in
            var rule: LinkRule = rule
            rule.conditions.remove(kinds, isPermanent: true)
            return rule.conditions.isEmpty ? nil : rule
        }
        if kinds.contains(.delays) { scenario.network.schedule = nil }
        scenario.timeline = timeline.compactMap { statement in
            switch statement {
            case .chaos(var chaos):
                if kinds.contains(.kills) { chaos.restartsReceivers = false }
                return chaos.kind.faultKinds.contains { kinds.contains($0) } ? nil : .chaos(chaos)
            case .event(var event):
                guard case .degrade(var rule) = event.action else {
                    return event.action.faultKinds.contains { kinds.contains($0) } ? nil : statement
                }
                rule.conditions.remove(kinds, isPermanent: false)
                event.action = .degrade(rule)
                return rule.conditions.isEmpty ? nil : .event(event)
            }
        }
        return scenario
    }
}

extension Scenario.LinkConditions {
    fileprivate mutating func remove(_ kinds: [FaultKind], isPermanent: Bool) {
        if kinds.contains(.loss) { (loss, corrupt, queue) = (nil, nil, nil) }
        if kinds.contains(.duplication) { duplicate = nil }
        if kinds.contains(.reordering) { reorder = nil }
        if kinds.contains(.delays), !isPermanent { (latency, addedLatency, bandwidth) = (nil, nil, nil) }
    }
}

extension Scenario.ChaosKind {
    fileprivate var faultKinds: [FaultKind] {
        switch self {
        case .partitions, .cuts, .flaps: [.partitions]
        case .clogs: [.delays]
        case .crashes(let mode): mode.faultKinds
        case .pauses, .slowdowns: [.pauses]
        case .stalls: [.disks]
        // A node stops when its disk fails.
        case .diskFaults, .bitRot, .tornWrites, .fullDisks: [.disks, .kills, .powerFailures]
        }
    }
}

extension Scenario.Action {
    /// The kinds of fault that a system must all tolerate to survive the action.
    package var faultKinds: [FaultKind] {
        switch self {
        case .partition, .isolate, .cut: [.partitions]
        case .clog: [.delays]
        case .crash(_, let mode), .crashAtSync(_, _, let mode): mode.faultKinds
        case .restart, .upgrade, .downgrade: [.kills]
        case .operate(.rollBackDisk, _): [.rollbacks]
        case .operate(.restartGracefully, _): [.restarts]
        case .operate(.killProcess, _): [.processKills]
        case .operate(.corruptFile, _): [.corruption]
        case .pauseClients: [.clientPauses]
        case .trip("connections break", _): [.brokenConnections]
        case .trip(Scenario.Processes.preemptionFault, _), .operate(.preempt, _): [.preemptions]
        case .pause, .slow: [.pauses]
        case .clock: [.clocks]
        case .stallDisk, .slowDisk: [.disks]
        case .diskFault: [.disks, .kills, .powerFailures] + (corruptsAtRest ? [.corruption] : [])
        case _: []
        }
    }
}

extension Scenario.CrashMode {
    fileprivate var faultKinds: [FaultKind] {
        switch self {
        case .cleanly: [.kills]
        case .losingUnsynced: [.powerFailures]
        case .wiped: [.powerFailures, .wipes]
        }
    }
}
