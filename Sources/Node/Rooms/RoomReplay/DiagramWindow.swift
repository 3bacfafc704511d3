import MeshCore
import MeshTab
import Scenarios
import Simulator

/// Keeps the events that a diagram shows: the first ones after a given time, or else the last ones of the replay.
struct DiagramWindow: Sendable {
    enum Entry: Sendable {
        case event(ReplayEvent)
        case host(NodeID, isUp: Bool, String, Instant)

        var time: Instant {
            switch self {
            case .event(let event): event.context.time
            case .host(_, _, _, let time): time
            }
        }
    }

    private let start: Instant?
    private let limit: Int
    private var entries: Ring<Entry> = Ring()
    private(set) var eventCount: Int = 0
    /// What the entries before the window have left.
    private var earlierCount: UInt64 = 0
    private var earlierFacts: [NodeID: [Diagram.Fact]] = [:]
    private var wasUp: [NodeID: Bool] = [:]

    init(from start: Instant?, limit: Int) { (self.start, self.limit) = (start, limit) }

    /// Whether later events are of no use.
    var isFull: Bool { start != nil && eventCount >= limit }

    mutating func add(_ entry: Entry) {
        guard entry.time >= start ?? .zero else { return drop(entry) }
        entries.append(entry)
        if case .event = entry { eventCount += 1 }
        while eventCount > limit, let first = entries.popFirst() {
            if case .event = first { eventCount -= 1 }
            drop(first)
        }
    }

    private mutating func drop(_ entry: Entry) {
        switch entry {
        case .host(let node, let isUp, _, _): wasUp[node] = isUp
        case .event(let event):
            earlierCount += 1
            for fact in Self.facts(in: event) {
                earlierFacts[event.context.node, default: []].removeAll { $0.name == fact.name }
                earlierFacts[event.context.node, default: []].append(fact)
            }
        }
    }

    /// The state that a tab reports to its page in an event.
    private static func facts(in event: ReplayEvent) -> [Diagram.Fact] {
        var facts: [(String, String)] = []
        for item in event.outputs {
            if item.name == "ready" { facts += [("pass", "\(item[at: 1]["role"])"), ("peers", "none")] }
            if item.name == "failed" { facts.append(("failed", "\(item[at: 1])")) }
            if let hub = item.value(ofEvent: "hub") {
                facts.append(("hub", hub["online"].isTrue ? "online" : "offline"))
            }
            if let peers = item.value(ofEvent: "peers")?.elements {
                let list = peers.map { "\($0["id"]) \($0["link"])" }.joined(separator: ", ")
                facts.append(("peers", peers.isEmpty ? "none" : list))
            }
        }
        return facts.map { Diagram.Fact(name: $0, value: .text($1)) }
    }

    /// The messages that never arrive, although their receiver is recorded without a gap for more than 2 s.
    private var lostMessages: Set<Int> {
        var (lost, arrived, lastTimes) = (Set<Int>(), Set<Int>(), [NodeID: Instant]())
        for index in (0..<entries.count).reversed() {
            // Nothing is known of a tab between or before its recordings.
            if case .host(let node, _, _, _) = entries[index] { lastTimes[node] = nil }
            guard case .event(let event) = entries[index] else { continue }
            let (node, time) = (event.context.node, event.context.time)
            if lastTimes[node] == nil { lastTimes[node] = time }
            if let number = event.arrival { arrived.insert(number) }
            for (number, _, receiver) in event.sends where !arrived.contains(number) {
                if let last = lastTimes[receiver], last - time > .seconds(2) { lost.insert(number) }
            }
        }
        return lost.intersection(messagesOnRecordedLinks)
    }

    /// The messages whose receiver has heard from their sender in its current recording.
    ///
    /// Any other may have been sent on a link from before that recording, and have arrived there.
    private var messagesOnRecordedLinks: Set<Int> {
        var (numbers, senders) = (Set<Int>(), [NodeID: Set<NodeID>]())
        for index in 0..<entries.count {
            switch entries[index] {
            case .host(let node, _, _, _): senders[node] = nil
            case .event(let event):
                let node = event.context.node
                if case .receive(_, from: let sender) = event.input { senders[node, default: []].insert(sender) }
                for (number, _, receiver) in event.sends where senders[receiver]?.contains(node) == true {
                    numbers.insert(number)
                }
            }
        }
        return numbers
    }

    /// Returns the records of the diagram, without its verdict.
    func records(title: String, until end: Instant, names: NodeNames) -> [Diagram.Record] {
        let first = entries.first?.time ?? end
        let header = Diagram.Header(
            title: title, seed: nil, nodeCount: names.nodes.count, start: first, end: end, event: earlierCount)
        var writer = Writer(names: names, lost: lostMessages, clock: first, records: [.run(header)])
        for node in names.nodes {
            let name = names.short(node)
            writer.records.append(.state(name, [Diagram.Fact(name: "id", value: .text(node.description))]))
            writer.add(earlierFacts[node] ?? [], of: name)
            if let isUp = wasUp[node] {
                writer.records.append(.host(name, isUp ? .up : .down, isUp ? "runs" : "is down"))
            }
        }
        for index in 0..<entries.count { writer.add(entries[index]) }
        return writer.records
    }

    private struct Writer {
        let names: NodeNames
        let lost: Set<Int>
        var clock: Instant
        var records: [Diagram.Record]
        var texts: [String: Int] = [:]
        /// The number in the replay of the diagram's first message.
        var firstMessage: Int?

        mutating func number(of text: String) -> Int {
            if let number = texts[text] { return number }
            records.append(.text(names.short(text)))
            let number = texts.count
            texts[text] = number
            return number
        }

        mutating func add(_ facts: [Diagram.Fact], of name: NodeID) {
            let shortened = facts.map { fact in
                guard case .text(let text) = fact.value else { return fact }
                return Diagram.Fact(name: fact.name, value: .text(names.short(text)))
            }
            if !facts.isEmpty { records.append(.state(name, shortened)) }
        }

        mutating func add(_ entry: Entry) {
            if entry.time > clock { records.append(.passes(entry.time - clock)) }
            clock = entry.time
            switch entry {
            case .host(let node, let isUp, let text, _):
                records.append(.host(names.short(node), isUp ? .up : .down, text))
            case .event(let event): add(event, at: names.short(event.context.node))
            }
        }

        private mutating func add(_ event: ReplayEvent, at name: NodeID) {
            let input = record(of: event, at: name)
            records.append(input)
            for item in event.outputs {
                let text = number(of: Self.text(of: item))
                records.append(.output(text: text))
            }
            add(DiagramWindow.facts(in: event), of: name)
            for (number, message, receiver) in event.sends {
                let first = firstMessage ?? number
                firstMessage = first
                let text = self.number(of: message.description)
                records.append(.leaves(from: name, to: names.short(receiver), text: text, sentBy: nil))
                if lost.contains(number) { records.append(.lost(message: number - first, .network)) }
            }
        }

        private mutating func record(of event: ReplayEvent, at name: NodeID) -> Diagram.Record {
            switch event.input {
            case .receive(let message, from: let sender):
                if let number = event.arrival, let firstMessage, number >= firstMessage {
                    return .takes(name, message: number - firstMessage, [])
                }
                return .takesUnknown(name, from: names.short(sender), text: number(of: message.description))
            case .command(let item): return .input(name, .command, text: number(of: Self.text(of: item)))
            case .timer(let timer): return .input(name, .timer, text: number(of: timer.description))
            case .persisted: return .input(name, .persisted, text: number(of: ""))
            case .restarted: return .input(name, .restarted, text: number(of: ""))
            }
        }

        /// An item without its brackets, because the viewer takes the first words for the kind of a text.
        private static func text(of item: CBOR) -> String { item.elements.map { "\($0)" }.joined(separator: " ") }
    }
}
