import MeshCore
import MeshTab
import Simulator

/// One input of a recorded tab, with its effects.
struct ReplayEvent: Sendable {
    let context: EventContext
    let input: Input<RecordedTab>
    /// The number of the message that arrives, if a recorded tab has sent it.
    var arrival: Int?
    var outputs: [CBOR] = []
    /// Messages are numbered from 0 over all tabs.
    var sends: [(number: Int, message: RecordedTab.Message, receiver: NodeID)] = []
}

/// Observes the simulation of recorded tabs: it matches arrivals with sends, and feeds the checker and the outputs.
struct ReplayObserver: Observer {
    typealias Machine = RecordedTab

    private struct Transfer: Hashable {
        let sender: NodeID
        let receiver: NodeID
        let bytes: Bytes
    }

    var checker: RecordedRoomChecker
    var names: NodeNames
    var trace: TraceLog?
    var diagram: DiagramWindow?
    private var event: ReplayEvent?
    /// The numbers of the messages to recorded tabs that have not arrived.
    private var inFlight: [Transfer: [Int]] = [:]
    private var messageCount: Int = 0

    init(checker: RecordedRoomChecker, names: NodeNames) { (self.checker, self.names) = (checker, names) }

    func isInFlight(_ message: Machine.Message, from sender: NodeID, to receiver: NodeID) -> Bool {
        inFlight[Transfer(sender: sender, receiver: receiver, bytes: message.bytes)] != nil
    }

    mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        let input = copy input
        event = ReplayEvent(context: simulation.eventContext(at: node), input: input)
        trace?.beginStep(input, event: simulation.eventCount, cause: 0, at: simulation.now, node: node)
        guard case .receive(let message, from: let sender) = input else { return }
        names.add(sender)
        // Of equal messages the latest arrives, because an earlier one may have been lost.
        let transfer = Transfer(sender: sender, receiver: node, bytes: message.bytes)
        let number = inFlight[transfer]?.popLast()
        event?.arrival = number
        if inFlight[transfer]?.isEmpty == true { inFlight[transfer] = nil }
    }

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        guard var event = event.take() else { return }
        trace?.endStep(effects)
        effects.forEach { effect in
            if case .output(let item) = effect { event.outputs.append(item) }
            guard case .send(let message, to: let receiver) = effect else { return }
            event.sends.append((messageCount + event.sends.count, message, receiver))
        }
        messageCount += event.sends.count
        for (number, message, receiver) in event.sends {
            names.add(receiver)
            guard simulation.hasNode(receiver) else { continue }
            inFlight[Transfer(sender: node, receiver: receiver, bytes: message.bytes), default: []].append(number)
        }
        for item in event.outputs { if let peer = item.value(ofEvent: "join")?.node { names.add(peer) } }
        diagram?.add(.event(event))
        let tab = simulation[node]
        // The outputs of a step that has diverged are not those of the tab.
        guard !tab.hasDiverged else { return }
        checker.check(event)
        if tab.isBetweenSteps { checker.compareValues(at: tab.channelHashes, event.context) }
    }

    mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>) {
        let isStart = change == .started
        if isStart { checker.didStart(node) }
        let text = isStart ? "starts" : "is not heard of any more: its recording ends"
        trace?.note(text, event: simulation.eventCount, at: simulation.now, node: node)
        diagram?.add(.host(node, isUp: isStart, text, simulation.now))
    }
}
