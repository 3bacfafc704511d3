import MeshCore

/// Records the messages and logs of a test: in its result folder, on the terminal, and as a trace for the diagram.
///
/// The trace has the format of `mesh replay --trace`, which `mesh view` and `mesh trace` read, but the test's names.
package final class MessageLog {
    /// Message counts.
    package struct Traffic {
        /// Including those between nodes and services.
        package var betweenNodes: Int = 0
        package var withClients: Int = 0
        package var lost: Int = 0
    }

    /// The number of events in the trace without `--out`, which keeps the diagram quick to write and to open.
    package static let shortTraceLimit: Int = 2_000

    package private(set) var traffic: Traffic = Traffic()
    /// Whether the trace ends before the test did.
    package private(set) var isTraceCut: Bool = false
    private let options: TestOptions
    private let console: any TestConsole
    private let messages: (any TestFile)?
    private var trace: (any TestFile)?
    /// The file for each node's standard error, and the start of a line of it that has not been shown yet.
    private var logs: [(file: (any TestFile)?, unfinishedLine: [UInt8])]
    private var eventCount: Int = 0
    /// The traced messages in flight, by the simulation's event that sent them.
    private var inFlight: [UInt64: [(envelope: MaelstromEnvelope, receiver: NodeID, event: Int)]] = [:]
    /// The changes of the network that have yet to be traced, latest first, with times from ``workloadStart``.
    private var networkChanges: [(time: Instant, function: String, text: String)]
    var workloadStart: Instant?
    /// The lines to show at the next ``flush()``.
    private var shown: [String] = []

    init(_ options: TestOptions, _ console: any TestConsole, faults: [TestFault]) throws {
        (self.options, self.console) = (options, console)
        logs = try options.nodes.map { (try console.openLog(of: $0), []) }
        messages = options.out == nil ? nil : try console.open("messages.jsonl")
        trace = options.hasNumberedNodes ? try console.open("trace.jsonl") : nil
        networkChanges = faults.filter(\.kind.affectsNetwork).flatMap(\.changes).reversed()
    }

    func sent(_ envelope: MaelstromEnvelope, from sender: NodeID, to receiver: NodeID, cause: UInt64, _ now: Instant) {
        let isOfClient = sender == options.clientsNode || receiver == options.clientsNode
        if isOfClient { traffic.withClients += 1 } else { traffic.betweenNodes += 1 }
        messages?.append(Array("{\"time\":\(now.nanoseconds),\"message\":".utf8) + envelope.line.slice + [125, 10])
        if options.showsSent { shown.append("send " + String(decoding: envelope.line.slice, as: UTF8.self)) }
        guard trace != nil, let sender = name(of: sender) else { return }
        let effect = (name(of: receiver) == nil ? "output to " : "send ") + envelope.destination + " " + text(envelope)
        record(sender, at: now, ["in": "output", "what": "", "fx": .texts([effect])])
        inFlight[cause, default: []].append((envelope, receiver, eventCount))
    }

    func received(_ envelope: MaelstromEnvelope, from sender: NodeID, at node: NodeID, cause: UInt64, _ now: Instant) {
        if options.showsReceived { shown.append("recv " + String(decoding: envelope.line.slice, as: UTF8.self)) }
        let sent = take(inFlight[cause]?.firstIndex { $0.envelope.id == envelope.id }, of: cause)
        guard trace != nil, let receiver = name(of: node) else { return }
        var members: JSON =
            if let sender = name(of: sender), let event = sent?.event {
                ["in": "receive", "from": .text(sender), "by": .int(event), "what": .text(text(envelope))]
            } else {
                ["in": "command", "what": .text("from " + envelope.source + " " + text(envelope))]
            }
        members.add("fx", .list([]))
        record(receiver, at: now, members)
    }

    /// - Parameter isAtOnce: Whether the message is the one that has just been sent.
    func lost(from sender: NodeID, to receiver: NodeID, cause: UInt64, isAtOnce: Bool, _ now: Instant) {
        traffic.lost += 1
        let position =
            isAtOnce ? inFlight[cause]?.indices.last : inFlight[cause]?.firstIndex { $0.receiver == receiver }
        guard let sender = name(of: sender), let sent = take(position, of: cause) else { return }
        record(
            sender, at: now, ["ev": .text("message to \(sent.envelope.destination) is lost"), "by": .int(sent.event)])
    }

    func note(_ text: String, at node: NodeID, _ now: Instant) {
        record(name(of: node) ?? "run", at: now, ["ev": .text(text)])
    }

    /// Records what a node has written to standard error.
    func logged(_ bytes: [UInt8], by node: NodeID) {
        logs[Int(node.rawValue) - 1].file?.append(bytes)
        if options.showsErrors { show(bytes, of: Int(node.rawValue) - 1) }
    }

    /// Shows the last line of a process that has ended, even without a line break.
    func endLog(of node: NodeID) {
        let index = Int(node.rawValue) - 1
        if index < logs.count, !logs[index].unfinishedLine.isEmpty { show([10], of: index) }
    }

    func flush() {
        for file in [messages, trace] + logs.map(\.file) { file?.flush() }
        if !shown.isEmpty { console.show(shown.joined(separator: "\n")) }
        shown = []
    }

    private func show(_ bytes: [UInt8], of index: Int) {
        let (lines, rest) = BufferedProcess.lines(in: logs[index].unfinishedLine + bytes, keepsEmpty: true)
        logs[index].unfinishedLine = rest
        shown += lines.map { options.nodes[index] + ": " + String(decoding: $0, as: UTF8.self) }
    }

    /// `nil` for the services and the clients.
    private func name(of node: NodeID) -> String? { options.nodes.dropFirst(Int(node.rawValue) - 1).first }

    private func take(_ position: Int?, of cause: UInt64) -> (
        envelope: MaelstromEnvelope, receiver: NodeID, event: Int
    )? {
        defer { if inFlight[cause]?.isEmpty == true { inFlight[cause] = nil } }
        return position.flatMap { inFlight[cause]?.remove(at: $0) }
    }

    private func text(_ envelope: MaelstromEnvelope) -> String {
        String(decoding: envelope.body.encoded(.minimal), as: UTF8.self)
    }

    private func record(_ node: String, at now: Instant, _ members: JSON) {
        while let workloadStart, let change = networkChanges.last, workloadStart + (change.time - .zero) <= now {
            networkChanges.removeLast()
            write("run", at: workloadStart + (change.time - .zero), ["ev": .text(change.text)])
        }
        write(node, at: now, members)
    }

    private func write(_ node: String, at now: Instant, _ members: JSON) {
        guard let file = trace else { return }
        guard options.out != nil || eventCount < Self.shortTraceLimit else {
            file.flush()
            return (trace, isTraceCut) = (nil, true)
        }
        eventCount += 1
        var event: JSON = ["t": .int(Int(now.nanoseconds)), "e": .int(eventCount), "n": .text(node)]
        event += members
        file.append(event.encoded(.minimal) + [10])
    }
}
