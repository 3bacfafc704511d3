public import MeshCore

/// Writes a trace of a run, with one line for each step, fault and lost message.
///
/// The same run gives the same bytes on every machine.
///
/// As JSON Lines, every line has `t` (virtual nanoseconds), `e` (the number of the event) and `n` (the node). A step
/// adds `in` (the kind of its input), `what` (the content), for a message `from` and `by` (the number of the event that
/// sent it), and `fx`, the effects in their order. Other lines have `ev`, the change of a node or the fate of a
/// message, the latter with `by`. As text, a line is for people: time, node, input, and effects except timers.
public struct TraceLog: Sendable {
    /// The output format.
    public enum Format: Sendable {
        /// One JSON object per line.
        case jsonLines
        case text
    }

    /// The lines so far; remove them from time to time with ``takeBytes()``.
    public private(set) var bytes: [UInt8] = []
    public let format: Format
    /// The number of bytes up to the end of the input, while the line of a step lacks its effects.
    private var inputEnd: Int?

    public init(format: Format = .jsonLines) {
        self.format = format
    }

    /// Removes and returns the lines so far.
    public mutating func takeBytes() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    /// Begins the line of a step.
    public mutating func beginStep<Machine: StateMachine>(
        _ input: Input<Machine>, event: UInt64, cause: UInt64, at time: Instant, node: NodeID
    ) {
        appendPrefix(event, time, node)
        switch input {
        case .receive(let message, from: let peer):
            switch format {
            case .jsonLines:
                field("in", "receive")
                field("from", peer.description)
                // The sender is unknown for messages that are replayed and not sent, such as recorded ones.
                if cause > 0 { append(",\"by\":\(cause)") }
                field("what", message.description)
            case .text: append("\(peer) -> \(message.description)")
            }
        case .timer(let timer): appendInput("timer", timer.description)
        case .command(let command): appendInput("command", command.description)
        case .persisted(let ticket): appendInput("persisted", ticket.rawValue.description)
        case .restarted: appendInput("restarted", "")
        }
        inputEnd = bytes.count
    }

    /// Ends the line of a step with the effects.
    public mutating func endStep<Machine: StateMachine>(_ effects: borrowing Outbox<Effect<Machine>>) {
        if format == .jsonLines { append(",\"fx\":[") }
        var isFirst = true
        effects.forEach { effect in
            switch format {
            case .jsonLines:
                if !isFirst { append(",") }
                isFirst = false
                quote(Self.describe(effect))
            case .text:
                guard !Self.isTimer(effect) else { return }
                append("\n                             ")
                append(Self.describe(effect))
            }
        }
        append(format == .jsonLines ? "]}\n" : "\n")
        inputEnd = nil
    }

    /// Ends the line of a step that a trap has interrupted, or removes it if it lacks even its input.
    package mutating func abandonStep() {
        guard let end = inputEnd.take() else {
            while let last = bytes.last, last != UInt8(ascii: "\n") { bytes.removeLast() }
            return
        }
        bytes.removeLast(bytes.count - end)
        append(format == .jsonLines ? ",\"fx\":[]}\n" : "\n")
    }

    /// Writes a line about an event outside of the machines.
    ///
    /// - Parameter cause: The number of the event that sent the message in question.
    public mutating func note(
        _ text: String, event: UInt64, cause: UInt64? = nil, at time: Instant, node: NodeID
    ) {
        appendPrefix(event, time, node)
        switch format {
        case .jsonLines:
            field("ev", text)
            if let cause { append(",\"by\":\(cause)") }
            append("}\n")
        case .text:
            append("* \(text)\n")
        }
    }

    /// An effect as a short line.
    public static func describe<Machine: StateMachine>(_ effect: Effect<Machine>) -> String {
        switch effect {
        case .send(let message, to: let peer): "send \(peer.description) \(message.description)"
        case .setTimer(let timer, at: let instant): "set \(timer.description) at \(instant.nanoseconds)"
        case .cancelTimer(let timer): "cancel \(timer.description)"
        case .persist(let record, let ticket): "persist #\(ticket.rawValue) \(record.description)"
        case .output(let output): "output \(output.description)"
        }
    }

    private static func isTimer<Machine: StateMachine>(_ effect: Effect<Machine>) -> Bool {
        switch effect {
        case .setTimer, .cancelTimer: true
        case .send, .persist, .output: false
        }
    }

    private mutating func appendPrefix(_ event: UInt64, _ time: Instant, _ node: NodeID) {
        switch format {
        case .jsonLines:
            append("{\"t\":\(time.nanoseconds),\"e\":\(event),\"n\":")
            quote(node.description)
        case .text:
            column("\(event)", width: 9, isRight: true)
            append("  ")
            column(time.description, width: 12, isRight: true)
            append("  ")
            column(node.rawValue == 0 ? "-" : node.description, width: 5, isRight: false)
        }
    }

    private mutating func appendInput(_ kind: StaticString, _ what: String) {
        switch format {
        case .jsonLines:
            field("in", kind.description)
            if !what.isEmpty { field("what", what) }
        case .text: append(what.isEmpty ? kind.description : "\(kind) \(what)")
        }
    }

    private mutating func field(_ name: StaticString, _ value: String) {
        append(",\"")
        append(name.description)
        append("\":")
        quote(value)
    }

    private mutating func column(_ text: String, width: Int, isRight: Bool) {
        let padding = width - text.utf8.count
        if isRight { pad(padding) }
        append(text)
        if !isRight { pad(max(padding, 1)) }
    }

    private mutating func pad(_ count: Int) {
        for _ in 0..<max(count, 0) { bytes.append(32) }
    }

    private mutating func append(_ text: String) {
        bytes.append(contentsOf: text.utf8)
    }

    private mutating func quote(_ text: String) {
        JSONText.quote(text, into: &bytes)
    }
}

/// The subset of JSON that traces need.
package enum JSONText {
    /// Appends a quoted JSON string, also escaping the characters that a terminal would interpret.
    package static func quote(_ text: String, into bytes: inout [UInt8]) { JSON.quote(text, into: &bytes) }
}
