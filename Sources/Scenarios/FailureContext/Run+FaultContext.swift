import MeshCore
import Simulator

/// Describes the active faults as failure context.
extension BasicRun {
    /// All current faults of nodes, links, disks and clocks.
    var activeFaultContext: [FailureContext] {
        let faults = faults.entries.flatMap { facts(about: $0.fault) }
        func about(_ kind: FailureContext.Kind) -> [FailureContext] { faults.filter { $0.kind == kind } }
        let ofNodes = [.slow, .code, .byzantine].flatMap(about)
        return stoppedNodes + ofNodes + about(.link) + networkConditions + about(.disk) + clockContext
    }

    private var stoppedNodes: [FailureContext] {
        func nodes(_ status: HostStatus) -> [NodeID] { simulation.nodes.filter { simulation.status(of: $0) == status } }
        let (down, paused, absent) = (nodes(.crashed), nodes(.paused), nodes(.absent))
        let times = down.compactMap { recorder.downSince(nodeIndex($0)) }.map { simulation.now - $0 }
        var length = ""
        if let least = times.min(), let most = times.max() {
            let (shortest, longest) = (Amount.text(least), Amount.text(most))
            length = Bytes(shortest) == Bytes(longest) ? " for \(longest)" : " for \(shortest) to \(longest)"
        }
        let found = [
            FailureContext(.down, down, Phrase.sentence(down, "has", "have") + " been down\(length)"),
            FailureContext(.paused, paused, Phrase.sentence(paused, "is paused", "are paused")),
            FailureContext(.absent, absent, Phrase.sentence(absent, "has", "have") + " not started"),
        ]
        return found.filter { !$0.nodes.isEmpty }
    }

    /// Describes an injected fault; returns nothing if the state of the node or its clock already shows it.
    private func facts(about fault: Fault) -> [FailureContext] {
        func disk(of node: NodeID, _ what: String) -> [FailureContext] {
            [FailureContext(.disk, [node], "the disk of \(node) \(what)")]
        }
        switch fault {
        case .slow(let node, let length):
            return [FailureContext(.slow, [node], "\(node) is slow: each step takes \(Amount.text(length))")]
        case .code(let node, let name):
            return [FailureContext(.code, [node], "\(node) has the fault \"\(name)\" in its code")]
        case .byzantine(let node, let behavior):
            return [FailureContext(.byzantine, [node], "\(node) is Byzantine: it \(behavior.text)")]
        case .cut, .clog, .conditions:
            return shown(fault).map { key in
                let text = key.kind == .link ? key.text : "\(key.kind.word): \(key.text)"
                return FailureContext(.link, key.groups.flatMap { $0 }, text)
            }
        case .slowDisk(let node, .uniform(let low, let high)):
            let length = low == high ? Amount.text(low) : "\(Amount.text(low)) to \(Amount.text(high))"
            return disk(of: node, "is slow: an fsync takes \(length)")
        case .slowDisk(let node, _): return disk(of: node, "is slow")
        case .stalledDisk(let node, _): return disk(of: node, "hangs")
        case .disk(let node, let fault, lasts: true): return disk(of: node, fault == .full ? "is full" : "fails")
        case .pausedClients(let node, _): return [FailureContext(.slow, [node], "the clients of \(node) are paused")]
        case .disk(_, _, lasts: false), .drift, .skew, .jitter, .crash, .pause: return []
        }
    }

    private var networkConditions: [FailureContext] {
        let loss = simulation.network.base.loss
        let found =
            loss == .zero ? [] : [FailureContext(.link, "the network loses \(Amount.text(loss)) of the messages")]
        return found
            + scenario.network.rules.map { FailureContext(.link, "the network has \(Scenario.Action.degrade($0))") }
    }

    /// Clocks that are off by a millisecond or more.
    private var clockContext: [FailureContext] {
        var facts: [(node: NodeID, fact: String)] = []
        // Recorded nodes have their own clocks.
        for node in simulation.nodes where recorded == nil && simulation.status(of: node) == .running {
            let offset = simulation.localTime(of: node).nanoseconds - NodeClock.epoch - simulation.now.nanoseconds
            guard offset.magnitude >= 1_000_000 else { continue }
            let length = Amount.text(Interval(nanoseconds: Int64(clamping: offset.magnitude)))
            facts.append((node, "\(length) \(offset > 0 ? "ahead" : "behind")"))
        }
        return Phrase.group(facts).map { nodes, fact in
            FailureContext(.clock, nodes, "the clock of \(Phrase.names(nodes)) is \(fact)")
        }
    }
}
