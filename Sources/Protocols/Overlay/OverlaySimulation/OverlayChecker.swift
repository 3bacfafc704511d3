package import MeshCore
package import MeshOverlay
package import Scenarios
package import Simulator

/// Checks that an overlay stays connected within its limits, and delivers messages.
///
/// Evictions and messages are checked only in calm periods, which begin 10 s after a node has started or stopped, a
/// message to a running node was lost or made up by a Byzantine node, or a link has timed out. The length of routes is
/// not checked.
package struct OverlayChecker: StepChecker, HostChecker, LossChecker, InjectionChecker {
    package typealias Machine = SimulatedOverlayNode

    package static var degree: Property {
        Property("overlay-degree", "no node has more links than its maximum, or than its voters and the ring need")
    }
    package static var eviction: Property {
        Property("overlay-eviction", "in a calm period, the two ends of an evicted link stay connected")
    }
    package static var connected: Property {
        Property("overlay-connected", "after a fault-free period the links connect all running nodes")
    }
    package static var minimum: Property {
        Property("overlay-minimum", "after a fault-free period a node is below its minimum only if none can make room")
    }
    package static var delivery: Property {
        Property("overlay-delivery", "every direct message, packet and broadcast of a calm period is delivered")
    }

    package static var secrecy: Property {
        Property("overlay-secrecy", "no relay, and no node but its recipients, can read a sealed message")
    }
    package static var authenticity: Property {
        Property("overlay-authentic", "a signed or sealed message is delivered only unaltered, to its recipients, once")
    }
    package static var session: Property {
        Property("overlay-session", "a relay session delivers its frames once and in order, or reports the gap")
    }

    package static var conditionalProperties: [Property] { properties }
    package static var properties: [Property] { [degree, eviction, secrecy, authenticity, session] }
    package static var eventualProperties: [Property] { [connected, minimum, delivery] }
    package static var settlingTime: Interval { .seconds(15) }

    /// How long the overlay may take to repair itself.
    private static var repairTime: Interval { .seconds(10) }
    /// How long a message may be under way, so that a fault within this time may have lost it.
    private static var deliveryTime: Interval { .seconds(10) }

    private struct Pending {
        /// The number of nodes that the message has yet to reach.
        var missing: Int
        let evidence: Evidence
        /// The receiver of a single packet in a relay session.
        var sessionPeer: NodeID?
    }

    package private(set) var violations: [Violation] = []
    private var lastDisturbance: Instant = .zero
    private var pending: SortedMap<UInt64, Pending> = SortedMap()
    /// The number of messages of calm periods that have reached all their receivers.
    package private(set) var deliveredCount: Int = 0
    private var hasFullNode: Bool = false
    private var hasCalmEviction: Bool = false
    var submissions: SortedMap<UInt64, Submission> = SortedMap()
    private(set) var startCounts: SortedMap<NodeID, Int> = SortedMap()
    /// The nodes that have had a twin, which signs with the same key.
    private(set) var twinned: [NodeID] = []
    /// The sealed messages in mutated packets, whose simulated ciphertexts may name another reader.
    var mutatedSeals: [(number: UInt64, reader: NodeID)] = []
    private var hasMutatedPacket: Bool = false
    private var undecodablePacket: Evidence?
    private var sessions: SessionChecker = SessionChecker()
    var hasSealedPacket: Bool = false
    var hasVerifiedMessage: Bool = false

    package init() {}

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        var outputs: [Machine.Output] = []
        effects.forEach { if case .output(let output) = $0 { outputs.append(output) } }
        // Reading a machine copies it, which would double the cost of steps that report no change.
        if !outputs.isEmpty || simulation.eventCount % 16 == 0 { checkDegree(of: simulation[node].overlay, simulation) }
        for output in outputs {
            switch output {
            case .overlay(.disconnected(_, .silent)): disturb(at: simulation.now)
            case .overlay(.evicted(let peer, _)): checkEviction(of: peer, by: node, simulation)
            case .overlay: break
            case .sent(let number, let receiver): expect(number, at: receiver, from: node, simulation)
            case .arrived(let number): noteArrival(of: number)
            case .submitted(let message):
                let evidence = simulation.eventContext(at: node).evidence("submits #\(message.number)")
                submissions[message.number] = Submission(message: message, evidence: evidence)
            case .verified(let payload, let sender):
                let number = checkDelivery(of: payload, from: sender, simulation.eventContext(at: node))
                if let number { noteArrival(of: number) }
            case .confirmed(let number, let recipients):
                checkReceipts(of: number, from: recipients, simulation.eventContext(at: node))
            case .stale: disturb(at: simulation.now)
            case .undecodable:
                guard !hasMutatedPacket, undecodablePacket == nil else { break }
                undecodablePacket = simulation.eventContext(at: node).evidence("drops a packet")
            case .relaying(let frame, let peer):
                sessions.noteSent(frame, from: node, to: peer)
                let number = Machine.number(in: frame.part(8..<frame.count))
                if let number { pending[number]?.sessionPeer = peer }
            case .relayed(let frame, let peer):
                // A twin has sessions of its own under the same key.
                guard !twinned.contains(peer), !twinned.contains(node) else { break }
                let (round, context) = (simulation[node].overlay.round, simulation.eventContext(at: node))
                if let violation = sessions.checkDelivery(of: frame, from: peer, round: round, context) {
                    report(violation)
                }
            case .interrupted(let peer):
                sessions.noteInterruption(at: node, with: peer)
                // The packets under keys that a restarted receiver lacks are lost, and this is the sender's notice.
                for (number, message) in pending where message.evidence.node == node && message.sessionPeer == peer {
                    pending[number] = nil
                }
            }
        }
        if sessions.hasGap(at: node), let late = sessions.overdueGap(at: node, round: simulation[node].overlay.round) {
            report(late)
        }
        guard !submissions.isEmpty else { return }
        let context = simulation.eventContext(at: node)
        effects.forEach { if case .send(.packet(let packet), to: _) = $0 { checkSecrecy(of: packet, context) } }
    }

    private mutating func noteArrival(of number: UInt64) {
        pending[number]?.missing -= 1
        guard pending[number]?.missing == 0 else { return }
        pending[number] = nil
        deliveredCount += 1
    }

    package mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>)
    {
        if case .started = change {
            startCounts[node, default: 0] += 1
            sessions.noteStart(of: node)
        }
        disturb(at: simulation.now)
    }

    package mutating func didLose(
        _ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        if simulation.status(of: to) == .running { disturb(at: simulation.now) }
    }

    package mutating func willInject(
        _ message: Overlay.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<Machine>
    ) {
        disturb(at: simulation.now)
        if behavior == .twins, !twinned.contains(from) { twinned.append(from) }
        guard case .packet(let packet) = message else { return }
        if behavior == .twins { checkSecrecy(of: packet, simulation.eventContext(at: from)) }
        guard behavior == .mutates else { return }
        hasMutatedPacket = true
        mutatedSeals += Self.seals(in: packet)
    }

    private mutating func disturb(at now: Instant) {
        lastDisturbance = now
        for (number, message) in pending where now - message.evidence.time < Self.deliveryTime { pending[number] = nil }
    }

    private func isCalm(at now: Instant) -> Bool { now - lastDisturbance >= Self.repairTime }

    private mutating func checkDegree(of overlay: Overlay.Node, _ simulation: borrowing Simulation<Machine>) {
        let (node, count) = (overlay.id, overlay.neighbours.count)
        if count >= overlay.settings.maxPeers { hasFullNode = true }
        let limit = max(overlay.settings.maxPeers, overlay.pinned.count + 2)
        guard count > limit else { return }
        let evidence = simulation.eventContext(at: node).evidence("has \(count) links")
        report(Violation(Self.degree, "\(node) has \(count) links instead of at most \(limit)", evidence: [evidence]))
    }

    private mutating func checkEviction(of peer: NodeID, by node: NodeID, _ simulation: borrowing Simulation<Machine>) {
        guard isCalm(at: simulation.now), simulation.status(of: peer) == .running else { return }
        hasCalmEviction = true
        guard !Self.component(of: node, simulation).contains(peer) else { return }
        let evidence = simulation.eventContext(at: node).evidence("evicts \(peer)")
        report(Violation(Self.eviction, "\(node) has evicted its only path to \(peer)", evidence: [evidence]))
    }

    private mutating func expect(
        _ number: UInt64, at receiver: NodeID?, from node: NodeID, _ simulation: borrowing Simulation<Machine>
    ) {
        guard isCalm(at: simulation.now) else { return }
        var missing = pending[number]?.missing ?? 0
        for other in receiver.map({ [$0] }) ?? simulation.nodes where simulation.status(of: other) == .running {
            if other != node { missing += 1 }
        }
        guard missing > 0 else { return }
        let text = "sends #\(number) to \(receiver?.description ?? "all")"
        pending[number] = Pending(missing: missing, evidence: simulation.eventContext(at: node).evidence(text))
    }

    mutating func report(_ violation: Violation) {
        if !violations.contains(where: { $0.property == violation.property }) { violations.append(violation) }
    }

    /// The running nodes that a node reaches over links which both ends have.
    private static func component(
        of start: NodeID, _ simulation: borrowing Simulation<Machine>
    ) -> SortedMap<NodeID, Bool> {
        var reached: SortedMap<NodeID, Bool> = SortedMap()
        reached[start] = true
        var frontier = [start]
        while let node = frontier.popLast() {
            for neighbour in simulation[node].overlay.neighbours where !reached.contains(neighbour.id) {
                guard simulation.status(of: neighbour.id) == .running,
                    simulation[neighbour.id].overlay.isLinked(to: node)
                else { continue }
                reached[neighbour.id] = true
                frontier.append(neighbour.id)
            }
        }
        return reached
    }

    /// Whether a node has a free slot, or a shortcut to a node above its minimum.
    private static func canMakeRoom(_ overlay: Overlay.Node, _ simulation: borrowing Simulation<Machine>) -> Bool {
        for neighbour in overlay.neighbours where overlay.rank(of: neighbour) == .spare {
            let peer = simulation[neighbour.id].overlay
            if peer.neighbours.count > peer.settings.minimum { return true }
        }
        return overlay.neighbours.count < overlay.settings.maxPeers
    }

    /// Reports a node that is below its minimum although another could make room for it.
    private static func missedMinimum(among running: [NodeID], _ simulation: borrowing Simulation<Machine>)
        -> Violation?
    {
        for node in running {
            let overlay = simulation[node].overlay
            guard overlay.neighbours.count < overlay.settings.minimum else { continue }
            for other in running where other != node && !overlay.isLinked(to: other) {
                guard canMakeRoom(simulation[other].overlay, simulation) else { continue }
                let text = "\(node) has \(overlay.neighbours.count) links, below its minimum, and none with \(other)"
                return Violation(minimum, text, evidence: [])
            }
        }
        return nil
    }

    package func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        var running: [NodeID] = []
        for node in simulation.nodes where simulation.status(of: node) == .running { running.append(node) }
        guard let first = running.first else { return nil }
        if property == Self.connected {
            let reached = Self.component(of: first, simulation)
            guard let other = running.first(where: { !reached.contains($0) }) else { return nil }
            let text = "\(first) reaches \(reached.count) of \(running.count) running nodes, and not \(other)"
            return Violation(property, text, evidence: [])
        }
        if property == Self.minimum {
            guard let violation = Self.missedMinimum(among: running, simulation) else { return nil }
            // A node that has just lost a link to a nearer peer needs a few rounds to replace it.
            var later = copy simulation
            later.run(until: simulation.now + .seconds(10))
            return Self.missedMinimum(among: running, later) == nil ? nil : violation
        }
        if let evidence = undecodablePacket {
            return Violation(property, "\(evidence.node) cannot decode a packet", evidence: [evidence])
        }
        for (number, message) in pending where simulation.now - message.evidence.time >= Self.deliveryTime {
            let text = "#\(number) from \(message.evidence.node) has missed \(message.missing) of its receivers"
            return Violation(property, text, evidence: [message.evidence])
        }
        return nil
    }

    package func requires(_ property: Property, after operations: [Bytes]) -> Bool {
        switch property {
        case Self.secrecy: operations.contains("seal")
        case Self.authenticity: operations.contains("sign")
        case _: false
        }
    }

    package func untestedReason(for property: Property) -> UntestedReason? {
        if property == Self.degree, !hasFullNode {
            return UntestedReason(
                reason: "no node reached its maximum", advice: "add nodes, or lower \"overlay max-peers\"")
        }
        if property == Self.eviction, !hasCalmEviction {
            return UntestedReason(
                reason: "no link was evicted in a calm period", advice: "add \"resize\" to the workload's mix")
        }
        if property == Self.secrecy, !hasSealedPacket {
            return UntestedReason(reason: "no sealed message was sent", advice: "add \"seal\" to the workload's mix")
        }
        if property == Self.authenticity, !hasVerifiedMessage {
            return UntestedReason(
                reason: "no signed or sealed message was delivered", advice: "add \"sign\" to the workload's mix")
        }
        if property == Self.session, !sessions.hasDelivery {
            return UntestedReason(
                reason: "no frame arrived in a relay session",
                advice: "write \"overlay sessions on\", and use more nodes than each can link with")
        }
        guard property == Self.delivery, deliveredCount == 0, pending.isEmpty else { return nil }
        return UntestedReason(
            reason: "no message was sent in a calm period",
            advice: "let the clients run until more than 10s after the last fault")
    }
}
