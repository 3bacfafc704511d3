import MeshCore

/// Reassembles batches and snapshots from their parts.
struct Reassembler {
    /// Two senders may split one batch differently, so the number of parts belongs to the key.
    private struct Key: Hashable {
        let id: Envelope.BatchID
        let count: Int
    }

    private var incomplete: [Key: [Int: Bytes]] = [:]

    /// Adds a part, and returns the whole batch or snapshot if this part completes it.
    mutating func add(_ part: Envelope.Part) -> Bytes? {
        if part.count == 1 { return part.bytes }
        let name = Key(id: Envelope.BatchID(author: part.author, stamp: part.stamp), count: part.count)
        incomplete[name, default: [:]][part.index] = part.bytes
        guard let parts = incomplete[name], parts.count == part.count else { return nil }
        incomplete[name] = nil
        var bytes: [UInt8] = []
        bytes.reserveCapacity(part.count * Envelope.byteLimit)
        var writer = WireWriter(appendingTo: bytes)
        for index in 0..<part.count { writer.block(parts[index] ?? Bytes()) }
        return Bytes(writer.take())
    }
}
