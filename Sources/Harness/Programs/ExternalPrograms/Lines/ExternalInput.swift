import MeshCore

/// An input of a stepped program; docs/guides/writing-a-stepped-program.md specifies the lines.
enum ExternalInput {
    case start(NodeID, among: [NodeID], ExternalDisk)
    case message(ExternalMessage, from: NodeID)
    case timer(ExternalTimer)
    case request(KeyValueStore.Request)
    case call(UInt64, body: Bytes)
    case durable(ticket: Int64)
    /// Asks whether the published states of the nodes have a property.
    case check(property: Bytes, states: [(node: NodeID, state: Bytes)])

    /// Returns the line, including the line break.
    func line(now: Instant, random: UInt64) -> [UInt8] {
        var line: [UInt8] = []
        line.reserveCapacity(112)
        line.add("{\"input\":")
        write(into: &line)
        // The time is truncated to microseconds, so that a floating-point number holds it exactly.
        let (whole, rest) = UInt64(max(now.nanoseconds / 1_000, 0)).quotientAndRemainder(dividingBy: 1_000)
        line.add(",\"now\":", whole)
        if rest > 0 { line.add(rest < 10 ? ".00" : rest < 100 ? ".0" : ".", rest) }
        line.add(",\"random\":", random)
        line.add("}\n")
        return line
    }

    private func write(into line: inout [UInt8]) {
        switch self {
        case .start(let id, let nodes, let disk):
            let names = nodes.map { "\"\($0)\"" }.joined(separator: ",")
            line += "\"start\",\"node\":\"\(id)\",\"nodes\":[\(names)],\"disk\":[".utf8
            for (index, record) in disk.records.enumerated() { line.add(index > 0 ? "," : "", json: record.text) }
            // A Maelstrom program reads this line as its "init" message, and its reply identifies it as one.
            line += "],\"src\":\"c0\",\"dest\":\"\(id)\",\"body\":".utf8
            line += "{\"type\":\"init\",\"msg_id\":1,\"node_id\":\"\(id)\",\"node_ids\":[\(names)]}".utf8
        case .message(let message, let peer):
            line.add("\"message\",\"from\":\"n", peer.rawValue)
            line.add("\",\"message\":", json: message.text)
        case .timer(let timer): line.add("\"timer\",\"timer\":", string: timer.name)
        case .request(let request): Self.write(request, into: &line)
        case .call(let id, let body):
            line.add("\"call\",\"id\":\"", id)
            line.add("\",\"body\":", json: body)
        case .durable(let ticket):
            line.add(ticket < 0 ? "\"durable\",\"ticket\":-" : "\"durable\",\"ticket\":", ticket.magnitude)
        case .check(let property, let states):
            line.add("\"check\",\"property\":", string: property)
            line.add(",\"states\":{")
            for (index, entry) in states.enumerated() {
                line.add(index > 0 ? ",\"n" : "\"n", entry.node.rawValue)
                line.add("\":", json: entry.state)
            }
            line.add("}")
        }
    }

    private static func write(_ request: KeyValueStore.Request, into line: inout [UInt8]) {
        line.add("\"request\",\"id\":\"", request.id)
        line.add("\"")
        if let stamp = request.commandID {
            line.add(",\"session\":", stamp.session)
            line.add(",\"sequence\":", stamp.sequence)
        }
        switch request.operation {
        case .get(let key): line.add(",\"op\":\"get\",\"key\":", string: key)
        case .put(let key, let value):
            line.add(",\"op\":\"put\",\"key\":", string: key)
            line.add(",\"value\":", string: value)
        case .delete(let key): line.add(",\"op\":\"delete\",\"key\":", string: key)
        case .compareAndSwap(let key, let expected, let value):
            line.add(",\"op\":\"cas\",\"key\":", string: key)
            if let expected { line.add(",\"expected\":", string: expected) } else { line.add(",\"expected\":null") }
            line.add(",\"value\":", string: value)
        case .openSession: line.add(",\"op\":\"open\"")
        case .closeSession(let session): line.add(",\"op\":\"close\",\"session\":", session)
        }
    }
}
