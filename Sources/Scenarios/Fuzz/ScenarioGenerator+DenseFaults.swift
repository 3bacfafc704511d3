import MeshCore

/// Generates faults that follow each other as quickly as a protocol's own steps.
///
/// Most events of a long scenario are heartbeats between its faults. A short scenario whose faults are scaled to the
/// protocol's timeout has many more faults per event.
extension ScenarioGenerator {
    /// What dense faults may aim at.
    package struct FaultTargets {
        /// How long nodes wait for each other, in milliseconds.
        var timeout: Int64
        /// The longest delay of a message, in milliseconds.
        var latency: Int64
        /// Targets that are not random, such as `leader` or `n1`.
        var nodes: [String]
        /// The kinds of messages that may be singled out.
        var messageKinds: [String]
        /// Events that may trigger faults.
        var events: [String]
        /// Actions of the protocol, such as `transfer leadership`; only the first event triggers them.
        var actions: [String] = []

        package init(timeout: Int64, latency: Int64, nodes: [String], messageKinds: [String], events: [String] = []) {
            self.timeout = timeout
            self.latency = latency
            self.nodes = nodes
            self.messageKinds = messageKinds
            self.events = events
        }
    }

    /// Generates repeating sequences of up to three faults, each sequence at one node.
    package mutating func generateFaultSequences(_ targets: FaultTargets, count: Int64) {
        for ordinal in 1...count {
            let label = "sequence \(ordinal)"
            let node = chooser.one(of: targets.nodes, label + " node")
            let isTriggered = !targets.events.isEmpty && chooser.chance(60, label + " is triggered")
            let event = isTriggered ? chooser.one(of: targets.events, label + " event") : nil
            // Other events could be caused by the action that they trigger.
            let actions = event == nil || event == targets.events.first ? targets.actions : []
            let period = chooser.number(targets.timeout * 3, targets.timeout * 8, label + " period")
            var delay = chooser.magnitude(max(targets.latency / 2, 1), targets.timeout * 2, label + " delay")
            for step in 1...chooser.number(1, 3, label + " length") {
                let label = "\(label) step \(step)"
                let start = min(faultStart + period / 2 + delay, faultEnd - maxTriggerDelay - 1)
                let trigger =
                    event.map { "whenever \($0) after \(delay)ms \(window)" }
                    ?? "every \(period)ms from \(start)ms until \(faultEnd - maxTriggerDelay)ms"
                let isAction = !actions.isEmpty && chooser.chance(30, label + " is action")
                let action = isAction ? chooser.one(of: actions, label + " action") : fault(at: node, targets, label)
                timeline.append("\(trigger)  \(action)")
                delay += chooser.magnitude(1, targets.timeout * 2, label + " delay")
            }
        }
    }

    /// Makes the network lose, delay or duplicate about `share` percent of the kinds of messages.
    mutating func generateMessageFaults(_ targets: FaultTargets, share: UInt64) {
        for kind in targets.messageKinds where chooser.chance(share, "faults of \(kind)") {
            let percent = chooser.one(of: [20, 50] as [Int64], "share of \(kind)")
            let delay = chooser.magnitude(targets.timeout, targets.timeout * 12, "delay of \(kind)")
            let conditions = [
                "loss \(percent * 3 / 2)%", "reorder \(percent)% by \(delay)ms",
                "duplicate 50%  reorder \(percent)% by \(delay)ms", "duplicate 100%  reorder 50% by \(delay)ms",
            ]
            timeline.append("at 0s  \(chooser.one(of: conditions, "fault of \(kind)")) of \(kind) for \(faultEnd)ms")
        }
    }

    /// Deposes every leader after a while, so that the faults which wait for an election repeat.
    mutating func generateLeaderChanges(_ targets: FaultTargets, tenure: ClosedRange<Int64>) {
        let tenure = chooser.magnitude(tenure.lowerBound, tenure.upperBound, "tenure")
        let absence = chooser.number(targets.timeout * 2, targets.timeout * 5, "absence")
        var faults = ["isolate leader", "crash leader losing unsynced", "cut leader -> any", "cut leader -> any"]
        if nodes > 3 { faults += [String](repeating: "partition {leader, random follower} | rest", count: 2) }
        let fault = chooser.one(of: faults, "turnover")
        timeline.append("whenever leader elected after \(tenure)ms \(window)  \(fault) for \(absence)ms")
        guard fault == "cut leader -> any", chooser.chance(75, "late replies") else { return }
        // The leader still receives replies, but late, and so hears late of its successor.
        let delay = chooser.magnitude(targets.timeout / 2, targets.timeout * 2, "reply delay")
        let start = max(tenure - chooser.number(1, targets.timeout, "replies late from"), 1)
        timeline.append(
            "whenever leader elected after \(start)ms \(window)  latency plus \(delay)ms on any -> leader "
                + "for \(absence)ms")
    }

    /// Restarts a node several times per timeout, so that the messages of its incarnations are in flight together.
    mutating func generateCrashLoop(of node: String, _ targets: FaultTargets) {
        let period = chooser.magnitude(max(targets.timeout / 8, 4), targets.timeout, "crash loop")
        let downtime = chooser.one(of: [1, period / 4], "crash loop downtime")
        timeline.append("every ~\(period)ms \(window)  crash \(node) losing unsynced for \(downtime)ms")
    }

    /// Ends the faults, and in some scenarios leaves a minority unavailable.
    mutating func endFaults() {
        timeline.append("at \(faultEnd)ms  heal everything")
        generatePermanentFaults(Self.outages)
    }

    /// Chooses a temporary fault of a node or of its links.
    func fault(at node: String, _ targets: FaultTargets, _ label: String) -> String {
        let lasting = "for \(chooser.number(targets.timeout, targets.timeout * 5, label + " lasting"))ms"
        let downtime = chooser.chance(30, label + " is brief") ? "for 1ms" : lasting
        let link = chooser.one(of: ["\(node) -> any", "any -> \(node)"], label + " link")
        let kind = targets.messageKinds.isEmpty ? "" : " of " + chooser.one(of: targets.messageKinds, label + " kind")
        let side = chooser.one(of: ["before", "after"], label + " side")
        let sync = chooser.number(1, 3, label + " sync")
        let delay = chooser.number(targets.timeout / 4, targets.timeout, label + " plus")
        let faults = [
            "isolate \(node) \(lasting)", "isolate \(node) \(lasting)", "pause \(node) \(lasting)",
            "partition {\(node), random 1} | rest \(lasting)", "crash \(node) losing unsynced \(downtime)",
            "crash \(node) \(side) sync \(sync) losing unsynced \(downtime)", "cut \(link) \(lasting)",
            "cut \(link) \(lasting)", "clog \(link) \(lasting)", "loss 100% on \(link)\(kind) \(lasting)",
            "latency plus \(delay)ms on \(link) \(lasting)",
        ]
        return chooser.one(of: faults, label + " fault")
    }
}
