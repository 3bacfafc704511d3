import MeshCore

/// Records the messages of a test: in `messages.jsonl`, on the terminal, and as a trace for the diagram.
///
/// The trace has the format of `mesh replay --trace`, which `mesh view` and `mesh trace` read.
package final class MessageLog {
    /// The number of events in the trace without `--out`, which keeps the diagram quick to write and to open.
    package static let shortTraceLimit: Int = 2_000

    /// Whether anything is still being recorded.
    private(set) var isActive: Bool = true
    /// Whether the trace ends before the test did.
    package private(set) var isTraceCut: Bool = false
    private let console: any TestConsole
    private let messages: (any TestFile)?
    private var trace: (any TestFile)?
    private let traceLimit: Int
    private let showsSent: Bool
    private let showsReceived: Bool
    private var eventCount: Int = 0
    /// The lines to show at the next ``flush()``.
    private var shown: [String] = []

    init(_ options: TestOptions, _ console: any TestConsole) throws {
        self.console = console
        messages = options.out == nil ? nil : try console.open("messages.jsonl")
        trace = options.hasNumberedNodes ? try console.open("trace.jsonl") : nil
        traceLimit = options.out == nil ? Self.shortTraceLimit : .max
        (showsSent, showsReceived) = (options.showsSent, options.showsReceived)
    }

    func sent(_ envelope: TestNetwork.Envelope, at now: Instant) {
        messages?.append(Array("{\"time\":\(now.nanoseconds),\"message\":".utf8) + envelope.line + [125, 10])
        if showsSent { shown.append("send " + String(decoding: envelope.line, as: UTF8.self)) }
        guard trace != nil, let sender = envelope.sender else { return }
        let effect = (envelope.receiver == nil ? "output to " : "send ") + envelope.destination + " " + text(envelope)
        record(sender.name, at: now, ["in": "output", "what": "", "fx": .texts([effect])])
        envelope.event = eventCount
    }

    func received(_ envelope: TestNetwork.Envelope, at now: Instant) {
        if showsReceived { shown.append("recv " + String(decoding: envelope.line, as: UTF8.self)) }
        guard trace != nil, let receiver = envelope.receiver else { return }
        var members: JSON =
            if let sender = envelope.sender, let cause = envelope.event {
                ["in": "receive", "from": .text(sender.name), "by": .int(cause), "what": .text(text(envelope))]
            } else {
                ["in": "command", "what": .text("from " + envelope.source + " " + text(envelope))]
            }
        members.add("fx", .list([]))
        record(receiver.name, at: now, members)
    }

    func lost(_ envelope: TestNetwork.Envelope, at now: Instant) {
        guard let sender = envelope.sender, let cause = envelope.event else { return }
        record(sender.name, at: now, ["ev": .text("message to \(envelope.destination) is lost"), "by": .int(cause)])
    }

    /// Records an event at a node, or in the whole network if `node` is `nil`.
    func note(_ text: String, at node: String?, _ now: Instant) { record(node ?? "run", at: now, ["ev": .text(text)]) }

    func flush() {
        messages?.flush()
        trace?.flush()
        if !shown.isEmpty { console.show(shown.joined(separator: "\n")) }
        shown = []
    }

    private func text(_ envelope: TestNetwork.Envelope) -> String {
        String(decoding: envelope.body.encoded(.minimal), as: UTF8.self)
    }

    private func record(_ node: String, at now: Instant, _ members: JSON) {
        guard let file = trace else { return }
        guard eventCount < traceLimit else {
            file.flush()
            (trace, isTraceCut, isActive) = (nil, true, showsSent || showsReceived)
            return
        }
        eventCount += 1
        var event: JSON = ["t": .int(Int(now.nanoseconds)), "e": .int(eventCount), "n": .text(node)]
        event += members
        file.append(event.encoded(.minimal) + [10])
    }
}
