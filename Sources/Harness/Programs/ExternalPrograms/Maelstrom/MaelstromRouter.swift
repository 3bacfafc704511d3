import MeshCore

/// A message of the Maelstrom protocol on the simulated network.
struct MaelstromEnvelope: NetworkMessage {
    /// Unique in the run, except across restarts of the sender.
    let id: Int
    let source: String
    let destination: String
    let body: JSON
    /// The message without a line break, as its sender wrote it.
    let line: Bytes

    var description: String { "\(source) to \(destination) \(ExternalMessage(Bytes(body.encoded(.minimal))))" }
    func digest(into digest: inout Digest) { digest.mix(line) }
}

/// Numbers the messages of one machine, and finds the simulated node for the name of a node, a service or a client.
struct MaelstromRouter: Sendable {
    private let indices: [String: Int]
    private let nodeCount: Int
    private var nextID: Int

    /// - Parameter index: That of the machine among all nodes of the scenario.
    init(_ nodes: [String], at index: Int) {
        let services = MaelstromServices.names.map { ($0, nodes.count) }
        indices = Dictionary(Array(zip(nodes, nodes.indices)) + services) { first, _ in first }
        (nodeCount, nextID) = (nodes.count, max(nodes.count + 1 - index, 0))
    }

    func isNodeOrService(_ name: String) -> Bool { indices[name] != nil }

    /// Sends a message of a client or a service.
    mutating func send(_ body: JSON, from source: String, to target: String, _ outbox: inout MaelstromMachine.Effects) {
        let message: JSON = ["id": .int(nextID), "src": .text(source), "dest": .text(target), "body": body]
        post(message.encoded(.minimal), source, target, body, &outbox)
    }

    /// Sends a line that a program wrote, and returns its message.
    mutating func send(
        line text: [UInt8], _ outbox: inout MaelstromMachine.Effects
    ) throws(ContractViolation) -> MaelstromEnvelope {
        // Some runtimes start their output with a byte order mark.
        var line = text.starts(with: [0xef, 0xbb, 0xbf]) ? Array(text[3...]) : text
        guard let message = try? JSON(parsing: line, allowsTrailingCommas: true), let source = message["src"]?.string,
            let target = message["dest"]?.string, let body = message["body"], case .object = body
        else { throw ContractViolation.malformedMessage(line) }
        if indices[target] ?? nodeCount < nodeCount, line[0] == 0x7b, message["id"] == nil {
            line.insert(contentsOf: "\"id\":\(nextID),".utf8, at: 1)
        }
        return post(line, source, target, body, &outbox)
    }

    @discardableResult
    private mutating func post(
        _ line: [UInt8], _ source: String, _ target: String, _ body: JSON, _ outbox: inout MaelstromMachine.Effects
    ) -> MaelstromEnvelope {
        let envelope = MaelstromEnvelope(id: nextID, source: source, destination: target, body: body, line: Bytes(line))
        nextID += nodeCount + 2
        outbox.send(envelope, to: NodeID(UInt64((indices[target] ?? nodeCount + 1) + 1)))
        return envelope
    }
}
