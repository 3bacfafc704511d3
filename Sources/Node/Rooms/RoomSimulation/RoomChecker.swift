package import MeshCore
import MeshRoom
import MeshTab
package import Scenarios
package import Simulator

/// Checks what the applications of a room's tabs see.
///
/// Delivery is checked only in calm periods, which begin 10 s after a node has started or stopped, a packet was lost,
/// or a link has failed. What the DHT and the vault return outside calm periods is not checked.
package struct RoomChecker: StepChecker, HostChecker, LossChecker {
    package typealias Machine = SimulatedTab

    package static var admission: Property {
        Property("room-admission", "no tab accepts a peer without an authentic pass")
    }
    package static var rights: Property { Property("room-rights", "no tab shows what a reader has written or sent") }
    package static var messages: Property {
        Property("room-messages", "a message arrives at most once at a running tab, and names its true sender")
    }
    package static var offers: Property { Property("room-offers", "the later offers of a link never cross") }
    package static var connected: Property {
        Property("room-connected", "after a fault-free period each tab lists exactly the others with a valid pass")
    }
    package static var convergence: Property {
        Property(
            "room-convergence", "after a fault-free period all tabs show the same data, with every confirmed write")
    }
    package static var delivery: Property {
        Property("room-delivery", "every message of a calm period arrives, and every value of the DHT or vault is read")
    }
    package static var media: Property {
        Property("room-media", "after a fault-free period every link has negotiated the latest tracks")
    }
    package static var log: Property {
        Property("room-log", "all tabs apply one sequence of commands, which has each confirmed command exactly once")
    }

    package static var writes: Property {
        Property(
            "room-writes",
            "after a fault-free period each write shows, was replaced by a page that had seen it, or is a conflict")
    }

    package static var conditionalProperties: [Property] { properties + [writes] }
    package static var properties: [Property] { [admission, rights, messages, offers, log] }
    package static var eventualProperties: [Property] { [connected, convergence, delivery, media, writes] }
    package static var settlingTime: Interval { .seconds(10) }

    private static var calmTime: Interval { .seconds(10) }

    private struct Message {
        let evidence: Evidence
        /// The receivers that must still get it, if it was sent in a calm period.
        var missing: [NodeID]
        var receivers: [NodeID] = []
    }

    package private(set) var violations: [Violation] = []
    private var lastDisturbance: Instant = .zero
    private var sent: SortedMap<UInt64, Message> = SortedMap()
    private var stored: SortedMap<UInt64, Evidence> = SortedMap()
    private var commands: CommandHistory = CommandHistory()
    private var history: WriteHistory = WriteHistory()
    private var settings: Machine.Settings = Machine.Settings()
    private var nodes: [NodeID] = []
    private var hasCalmMessage: Bool = false
    private var hasArrival: Bool = false
    private var hasTracks: Bool = false

    package init() {}

    private func standing(of node: NodeID) -> Machine.Standing { settings.standing(of: node, among: nodes) }

    private mutating func report(_ violation: Violation) {
        if !violations.contains(where: { $0.property == violation.property }) { violations.append(violation) }
    }

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        if nodes.isEmpty { (settings, nodes) = (simulation[node].settings, simulation[node].nodes) }
        let context = simulation.eventContext(at: node)
        var outputs: [Machine.Output] = []
        effects.forEach { if case .output(let output) = $0 { outputs.append(output) } }
        for output in outputs {
            switch output {
            case .stored(let number): stored[number] = context.evidence("confirms #\(number)")
            case .sent(let number, let receiver): expect(number, at: receiver, context, simulation)
            case .arrived(let number, let sender): noteArrival(of: number, from: sender, context)
            case .saw(let author):
                guard !standing(of: author).mayWrite else { continue }
                report(
                    Violation(Self.rights, "\(node) shows data of \(author)", evidence: [context.evidence("shows it")]))
            case .joined(let peer):
                guard standing(of: peer) == .outsider else { continue }
                report(
                    Violation(Self.admission, "\(node) has admitted \(peer)", evidence: [context.evidence("admits it")])
                )
            // An outsider's attempts keep failing.
            case .disturbed: if standing(of: node) != .outsider { disturb(at: simulation.now) }
            case .applied, .proposed:
                guard let text = commands.objection(to: output, at: node) else { continue }
                report(Violation(Self.log, text, evidence: [context.evidence("reports it")]))
            case .writing, .written: history.note(output, at: node)
            case .reply: break
            }
        }
        // Reading a machine copies it, so only some steps do.
        guard simulation.eventCount % 32 == 0, case let adapters = simulation[node].adapters else { return }
        if adapters.tracks > 0 { hasTracks = true }
        guard adapters.hasCrossedOffers else { return }
        report(Violation(Self.offers, "two offers have crossed at \(node)", evidence: [context.evidence("has both")]))
    }

    package mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>)
    {
        disturb(at: simulation.now)
        // A tab that reloads does not remember which messages it has seen.
        guard case .started = change else { return }
        for number in sent.keys { sent[number]?.receivers.removeAll { $0 == node } }
    }

    package mutating func didLose(
        _ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        if simulation.status(of: to) == .running { disturb(at: simulation.now) }
    }

    private mutating func disturb(at now: Instant) {
        guard now - lastDisturbance >= .milliseconds(100) else { return }
        lastDisturbance = now
        for (number, message) in sent where now - message.evidence.time < Self.calmTime { sent[number]?.missing = [] }
    }

    /// The running nodes whose passes are valid at the end of a run.
    private func admitted(_ simulation: borrowing Simulation<Machine>) -> [NodeID] {
        var found: [NodeID] = []
        for node in nodes where simulation.status(of: node) == .running {
            let (standing, isEarly) = (standing(of: node), simulation.now < .zero + settings.expiry)
            if standing == .writer || standing == .reader || standing == .visitor && isEarly { found.append(node) }
        }
        return found
    }

    private mutating func expect(
        _ number: UInt64, at receiver: NodeID?, _ context: EventContext, _ simulation: borrowing Simulation<Machine>
    ) {
        let present = admitted(simulation)
        let isCalm = context.time - lastDisturbance >= Self.calmTime && present.contains(context.node)
        let missing = isCalm ? present.filter { $0 != context.node && (receiver ?? $0) == $0 } : []
        if !missing.isEmpty { hasCalmMessage = true }
        sent[number] = Message(evidence: context.evidence("sends #\(number)"), missing: missing)
    }

    private mutating func noteArrival(of number: UInt64, from sender: NodeID, _ context: EventContext) {
        hasArrival = true
        if sent[number]?.evidence.node != sender || sent[number]?.receivers.contains(context.node) == true {
            let text = "#\(number) from \(sender) was not sent by it, or arrives at \(context.node) again"
            report(Violation(Self.messages, text, evidence: [context.evidence("receives it")]))
        }
        sent[number]?.receivers.append(context.node)
        sent[number]?.missing.removeAll { $0 == context.node }
    }

    // MARK: - The end of a run

    package func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        var tabs: [Machine] = []
        for node in admitted(simulation) { tabs.append(simulation[node]) }
        if property == Self.connected { return checkPeers(of: tabs) }
        if property == Self.convergence { return checkData(of: tabs) }
        if property == Self.media { return checkTracks(of: tabs) }
        if property == Self.writes {
            return history.objection(to: tabs.filter { standing(of: $0.id).mayWrite }).map {
                Violation(property, $0, evidence: [])
            }
        }
        for (number, message) in sent
        where !message.missing.isEmpty && simulation.now - message.evidence.time >= Self.calmTime {
            return Violation(property, "#\(number) has not reached \(message.missing[0])", evidence: [message.evidence])
        }
        return nil
    }

    private func checkPeers(of tabs: [Machine]) -> Violation? {
        for tab in tabs where tab.application.peers != tabs.map({ $0.id }).filter({ $0 != tab.id }) {
            let listed = tab.application.peers.map { $0.description }.joined(separator: " ")
            return Violation(Self.connected, "\(tab.id) lists [\(listed)] of \(tabs.count) tabs", evidence: [])
        }
        return nil
    }

    /// Compares the writers; a reader may also have writes that it may not pass on.
    private func checkData(of tabs: [Machine]) -> Violation? {
        guard let first = tabs.first(where: { standing(of: $0.id).mayWrite }) else { return nil }
        let model = first.application
        for tab in tabs {
            let shown = tab.application
            if let index = shown.machine?.index, index != commands.count {
                return Violation(
                    Self.convergence, "\(tab.id) has applied \(index) of \(commands.count) commands", evidence: [])
            }
            let isEqual = shown.log == model.log && shown.text == model.text && shown.state == model.state
            let isSuperset =
                model.log.allSatisfy { shown.log.contains($0) }
                && model.state.keys.allSatisfy { shown.state.contains($0) }
            let isWhole = shown.counter == Int64(shown.log.count) && shown.text.count == shown.log.count
            guard !isWhole || !(standing(of: tab.id).mayWrite ? isEqual : isSuperset) else { continue }
            let text =
                "\(tab.id) shows \(shown.log.count) entries and \(shown.state.count) keys, "
                + "and \(first.id) \(model.log.count) and \(model.state.count)"
            return Violation(Self.convergence, text, evidence: [])
        }
        for (number, evidence) in stored where tabs.contains(where: { $0.id == evidence.node }) {
            guard !model.log.contains(number), !model.state.contains(number) else { continue }
            return Violation(Self.convergence, "#\(number) of \(evidence.node) is lost", evidence: [evidence])
        }
        return nil
    }

    private func checkTracks(of tabs: [Machine]) -> Violation? {
        for tab in tabs {
            for other in tabs where tab.adapters.tracks(of: other.id) ?? other.adapters.tracks != other.adapters.tracks
            {
                return Violation(Self.media, "\(tab.id) lacks the latest tracks of \(other.id)", evidence: [])
            }
        }
        return nil
    }

    package func requires(_ property: Property, after operations: [Bytes]) -> Bool {
        switch property {
        case Self.messages: operations.contains("send")
        case Self.offers: operations.contains("media")
        case Self.log: operations.contains("propose")
        case Self.writes: operations.contains("write")
        case _: false
        }
    }

    package func untestedReason(for property: Property) -> UntestedReason? {
        let cases: [(Property, Bool, String, String)] = [
            (Self.admission, settings.outsiderCount > 0, "no node had a forged pass", "set \"room outsiders 1\""),
            (Self.rights, settings.readerCount > 0, "no node was a reader", "set \"room readers 1\""),
            (Self.messages, hasArrival, "no message arrived", "add \"send\" to the workload's mix"),
            (Self.offers, hasTracks, "no tab changed its tracks", "add \"media\" to the workload's mix"),
            (Self.media, hasTracks, "no tab changed its tracks", "add \"media\" to the workload's mix"),
            (Self.convergence, !stored.isEmpty, "no write was confirmed", "add \"edit\" to the workload's mix"),
            (Self.log, commands.isShared, "no two tabs applied a command", "add \"propose\" to the workload's mix"),
            (Self.writes, history.hasRivals, "no two writes competed", "add \"write\" to the workload's mix"),
            (Self.delivery, hasCalmMessage, "no message was sent in a calm period", "let the clients run for longer"),
        ]
        for (tested, isTested, reason, advice) in cases where tested == property && !isTested {
            return UntestedReason(reason: reason, advice: advice)
        }
        return nil
    }
}
