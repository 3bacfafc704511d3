import ExternalPrograms
import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// Runs a node under Maelstrom: reads lines, passes them to the node, and writes its messages and replies.
struct MaelstromLoop: ~Copyable {
    private let kind: MaelstromWorkloadFactory
    private let options: MaelstromOptions
    private var node: MaelstromNode?

    init(_ kind: @escaping MaelstromWorkloadFactory, _ options: MaelstromOptions) {
        self.kind = kind
        self.options = options
    }

    /// Runs until standard input ends.
    mutating func run() throws {
        var reader = LineReader(STDIN_FILENO)
        while let lines = try reader.lines(until: node?.nextDeadline) {
            let now = SystemClock.now
            var output = Data()
            for line in lines { try receive(line, at: now, &output) }
            try node?.settle(at: now, &output)
            if !output.isEmpty { Terminal.write(output, to: .standardOutput) }
        }
        node?.stop(at: SystemClock.now)
    }

    private mutating func receive(_ text: Data, at now: ClockReading, _ output: inout Data) throws {
        guard let line = MaelstromMessage(text) else {
            let line = String(decoding: text.prefix(200), as: UTF8.self)
            return Terminal.error("mesh: ignored an invalid line: \(line)")
        }
        if line.kind == "init" { return try initialize(line, at: now, &output) }
        guard node != nil else { return Terminal.error("mesh: ignored a \"\(line.kind)\" before \"init\"") }
        node?.receive(line, at: now, &output)
    }

    private mutating func initialize(_ line: MaelstromMessage, at now: ClockReading, _ output: inout Data) throws {
        var outbox = MaelstromOutbox(at: now)
        let request = MaelstromRequest(line)
        let names = line.body["node_ids"] as? [String]
        guard node == nil, let name = line.body["node_id"] as? String, let names, names.contains(name) else {
            outbox.reject(request, .malformedRequest, "\"init\" must come once, with node_id in node_ids")
            return MaelstromNode.write(outbox, from: line.destination, &output)
        }
        node = try MaelstromNode(name, names, kind, options, at: now)
        node?.start(at: now, &output)
        outbox.answer(request)
        MaelstromNode.write(outbox, from: name, &output)
    }
}

/// A node with its workload, and the names that Maelstrom gives to nodes.
struct MaelstromNode: ~Copyable {
    private let name: String
    /// The node names in the order of their ids, which start at 1.
    private let names: [String]
    private var driver: NodeDriver<MeshNode, VolatileRecordStore<MeshNode.Stable>>
    private var workload: any MaelstromWorkload

    private let recorder: Recorder?

    init(
        _ name: String, _ names: [String], _ kind: MaelstromWorkloadFactory, _ options: MaelstromOptions,
        at now: ClockReading
    ) throws {
        let names = Array(Set(names)).sorted()
        let ids = names.indices.map { NodeID(UInt64($0) + 1) }
        let id = NodeID(UInt64(names.firstIndex(of: name) ?? 0) + 1)
        self.name = name
        self.names = names
        self.workload = kind(id, options)
        var configuration = MeshNode.Configuration(id: id, peers: ids)
        workload.configure(&configuration, options)
        var system = SystemRandomNumberGenerator()
        let start = Recording.Start(
            configuration, seed: system.next(), restored: MeshNode.Stable(), at: now, uptime: SystemClock.uptime)
        self.recorder = try options.recordings.map { try Recorder("\($0)/\(name)\(Recordings.suffix)") }
        recorder?.begin(start)
        self.driver = NodeDriver(start.machine, recordStore: VolatileRecordStore())
        driver.observer = recorder
    }

    /// Marks the end of the recording.
    mutating func stop(at now: ClockReading) { recorder?.end(at: now) }

    /// The next deadline of the node or of its workload.
    var nextDeadline: Instant? {
        guard let timer = driver.nextDeadline else { return workload.nextDeadline }
        guard let other = workload.nextDeadline else { return timer }
        return min(timer, other)
    }

    mutating func start(at now: ClockReading, _ output: inout Data) {
        driver.take(.restarted, at: now)
        var outbox = MaelstromOutbox(at: now)
        workload.start(&outbox)
        finish(outbox, &output)
    }

    mutating func receive(_ line: MaelstromMessage, at now: ClockReading, _ output: inout Data) {
        if line.kind == Self.peerKind { return receiveFromPeer(line, at: now) }
        var outbox = MaelstromOutbox(at: now)
        workload.handle(MaelstromRequest(line), &outbox)
        finish(outbox, &output)
    }

    /// Runs the steps that are due, and writes all messages and replies.
    mutating func settle(at now: ClockReading, _ output: inout Data) throws {
        var outbox = MaelstromOutbox(at: now)
        workload.expire(&outbox)
        finish(outbox, &output)
        try driver.settle(at: now)
        while let departure = driver.nextOutgoingEffect() {
            switch departure {
            case .send(let message, to: let peer): send(message, to: peer, &output)
            case .output(let nodeOutput):
                var outbox = MaelstromOutbox(at: now)
                workload.handle(nodeOutput, &outbox)
                finish(outbox, &output)
                try driver.settle(at: now)
            }
        }
    }

    private mutating func finish(_ outbox: MaelstromOutbox, _ output: inout Data) {
        for command in outbox.commands { driver.take(.command(command), at: outbox.now) }
        Self.write(outbox, from: name, &output)
    }

    static func write(_ outbox: MaelstromOutbox, from name: String, _ output: inout Data) {
        for answer in outbox.replies {
            output.append(MaelstromMessage(from: name, to: answer.client, answer.body).text)
        }
    }
}

// MARK: - Between nodes

extension MaelstromNode {
    /// The Maelstrom message type for traffic between nodes.
    private static let peerKind = "mesh"

    private func send(_ message: MeshNode.Message, to peer: NodeID, _ output: inout Data) {
        let index = Int(peer.rawValue) - 1
        guard names.indices.contains(index) else { return }
        var writer = WireWriter()
        message.encode(into: &writer)
        let body: [String: Any] = ["type": Self.peerKind, "data": Data(writer.bytes).base64EncodedString()]
        output.append(MaelstromMessage(from: name, to: names[index], body).text)
    }

    private mutating func receiveFromPeer(_ line: MaelstromMessage, at now: ClockReading) {
        guard let index = names.firstIndex(of: line.source), let text = line.body["data"] as? String,
            let data = Data(base64Encoded: text)
        else {
            return Terminal.error("mesh: ignored a message from \(line.source), which is not a node of this cluster")
        }
        var reader = WireReader(Array(data))
        do throws(WireError) {
            let message = try MeshNode.Message(from: &reader)
            try reader.finish()
            driver.take(.receive(message, from: NodeID(UInt64(index) + 1)), at: now)
        } catch {
            Terminal.error("mesh: ignored a message from \(line.source): \(error)")
        }
    }
}
