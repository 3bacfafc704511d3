import MeshCore

/// What changes of roles have withdrawn from a node's replica of a closed channel, and has not returned.
///
/// Layout: magic, version (1), latest batches, kept batches, CRC-32C (4).
struct WithdrawnEdits: Equatable {
    private static let magic: [UInt8] = Array("meshwdr".utf8)
    private static let version: UInt8 = 1

    /// The latest withdrawn batch with edits of each author.
    private(set) var latest: [Channel.BatchReference] = []
    /// This node's own batches, and the withdrawn ones that they may depend on; oldest first.
    private(set) var kept: [Channel.SyncItem] = []

    var isEmpty: Bool { latest.isEmpty }

    /// The authors of the edits, in ascending order.
    var authors: [NodeID] { Set(latest.map(\.author)).sorted() }

    /// Adds batches in causal order.
    mutating func add(_ batches: [Channel.Batch], on node: NodeID) {
        let last = Dictionary(batches.filter(\.hasEdits).map { ($0.author, $0) }) { $1 }
        latest += last.values.compactMap { Channel.BatchReference(of: $0) }.filter { !latest.contains($0) }
        guard last[node] != nil || !kept.isEmpty else { return }
        let known = Set(kept)
        // An earlier withdrawal can depend on this one, but not the reverse.
        kept = batches.map { Channel.SyncItem($0) }.filter { !known.contains($0) } + kept
    }

    /// The latest batch of which a node has the only copy.
    func latestKept(on node: NodeID) -> Channel.BatchReference? {
        kept.isEmpty ? nil : latest.last { $0.author == node }
    }

    /// Adds a batch that was kept, but is gone.
    mutating func addLost(_ batch: Channel.BatchReference) {
        if !latest.contains(batch) { latest.append(batch) }
    }

    /// Forgets the edits that a replica has again.
    mutating func remove(presentIn machine: Channel.Node) {
        latest.removeAll { machine.contains(reference: $0) }
        if !authors.contains(machine.id) { kept = [] }
    }

    /// Whether a replica has all dependencies of the kept batches, which a checkpoint may have dropped.
    func canReturn(to machine: Channel.Node) -> Bool {
        var hashes: Set<Channel.BatchHash> = [Channel.BatchHash.none]
        var needed: [Channel.BatchHash] = []
        for item in kept {
            guard case .batch(let batch) = item.kind else { continue }
            hashes.insert(batch.hash)
            needed += batch.dependencies + [batch.previous]
        }
        return needed.allSatisfy { hashes.contains($0) || machine.hasApplied($0) }
    }

    var encoded: [UInt8] {
        var writer = WireWriter(appendingTo: Self.magic + [Self.version])
        latest.encode(into: &writer)
        kept.encode(into: &writer)
        writer.fixed32(Checksum.crc32c(writer.bytes))
        return writer.take()
    }

    /// Decodes the content of a file, or returns `nil` if it is damaged.
    static func decoded(_ content: [UInt8], of path: String) throws(FileError) -> WithdrawnEdits? {
        guard content.count > magic.count + 4, content.starts(with: magic) else { return nil }
        var checksum = WireReader(Array(content.suffix(4)))
        guard (try? checksum.fixed32()) == Checksum.crc32c(content, count: content.count - 4) else { return nil }
        guard content[magic.count] == version else { throw .newer(path) }
        var reader = WireReader(Array(content.dropFirst(magic.count + 1).dropLast(4)))
        guard let latest: [Channel.BatchReference] = try? reader.list(limit: Int(Int32.max)),
            let kept: [Channel.SyncItem] = try? reader.list(limit: Int(Int32.max))
        else { return nil }
        return WithdrawnEdits(latest: latest, kept: kept)
    }
}

extension Channel.BatchID {
    var droppedHash: Channel.BatchHash? {
        var writer = WireWriter()
        encode(into: &writer)
        var reader = WireReader(writer.take())
        guard (try? reader.node()) != nil, (try? reader.number()) != nil else { return nil }
        return try? Channel.BatchHash(from: &reader)
    }
}

extension Channel.BatchReference {
    fileprivate init?(of batch: Channel.Batch) {
        var writer = WireWriter()
        batch.hash.encode(into: &writer)
        writer.fixed64(batch.author.rawValue)
        writer.fixed32(batch.last)
        writer.fixed64(batch.time.rawValue)
        var reader = WireReader(writer.take())
        try? self.init(from: &reader)
    }
}
