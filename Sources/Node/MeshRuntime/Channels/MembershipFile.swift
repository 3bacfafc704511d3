import MeshCore

/// The file `channel-members`, which holds the ``MembershipRecord``s of a node and of its peers.
///
/// Layout: magic, version (1), each node with its displaced records, each node with its latest ones, CRC-32C (4).
struct MembershipFile {
    /// The latest record for each node and channel.
    typealias Table = [NodeID: [Bytes: MembershipRecord]]

    private static let magic: [UInt8] = Array("meshmbr".utf8)
    private static let version: UInt8 = 1

    let path: String

    init(in folder: String) { path = "\(folder)/channel-members" }

    /// Returns empty tables if the file does not exist.
    func read() throws(FileError) -> (latest: Table, displaced: Table) {
        guard let content = try WholeFile.read(path) else { return ([:], [:]) }
        let damaged = FileError.explained("\(path) is damaged")
        var checksum = WireReader(Array(content.suffix(4)))
        guard content.count > Self.magic.count + 4, content.starts(with: Self.magic),
            (try? checksum.fixed32()) == Checksum.crc32c(content, count: content.count - 4)
        else { throw damaged }
        guard content[Self.magic.count] == Self.version else { throw .newer(path) }
        var reader = WireReader(Array(content.dropFirst(Self.magic.count + 1).dropLast(4)))
        var (latest, displaced) = (Table(), Table())
        while reader.remaining > 0 {
            guard let (node, records) = try? MembershipRecord.decode(from: &reader) else { throw damaged }
            displaced[node] = latest.updateValue(Dictionary(records.map { ($0.channel, $0) }) { $1 }, forKey: node)
        }
        return (latest, displaced)
    }

    func write(_ latest: Table, displaced: Table) throws(FileError) {
        var writer = WireWriter(appendingTo: Self.magic + [Self.version])
        for table in [displaced, latest] {
            for (node, records) in table { MembershipRecord.encode(records.values, of: node, into: &writer) }
        }
        writer.fixed32(Checksum.crc32c(writer.bytes))
        do { try WholeFile.replace(path, with: writer.take()) } catch {
            try? ChannelDirectory.remove(path + ".new")
            throw error
        }
    }
}
