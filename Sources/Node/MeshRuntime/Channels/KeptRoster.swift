import MeshCore

/// A copy of a closed channel's roster outside the channel's log, so that no removal is forgotten with that log.
///
/// Layout: magic, version (1), whether it is unconfirmed (1), creation time, changes, CRC-32C (4).
struct KeptRoster: Equatable {
    private static let magic: [UInt8] = Array("meshros".utf8)
    private static let version: UInt8 = 1

    /// The latest change for each member and role.
    private var changes: [NodeID: [Channel.MembershipChange]] = [:]
    /// Whether the node may have known further changes before it lost files.
    var isUnconfirmed: Bool = false
    /// On the creator, the time in milliseconds at which it last started without members; earlier roles are void.
    var creationTime: UInt64 = 0

    /// Adds changes whose signatures are valid.
    mutating func merge(_ incoming: [Channel.MembershipChange]) {
        for change in incoming {
            let known = changes[change.member.id] ?? []
            guard !known.contains(where: { $0.role == change.role && $0.number > change.number }) else { continue }
            changes[change.member.id] = (known.filter { $0.role != change.role } + [change])
                .sorted { $0.role.rawValue < $1.role.rawValue }
        }
    }

    /// Whether the latest change of a node's role lets it write no more.
    func isFormerWriter(_ node: NodeID) -> Bool {
        // Of two changes with the same number, the one that allows less comes first, and is in effect.
        let latest = changes[node]?.max { $0.number < $1.number }
        return latest.map { $0.role != .writer } ?? false
    }

    /// Returns the records that bring the roster in a log up to date.
    func records(missingFrom stable: Channel.Stable?) -> [Channel.Stable.Record] {
        let stored = Set(stable?.membershipChanges ?? [])
        var all = self
        all.merge(Array(stored))
        return all.changes.values.joined().filter { !stored.contains($0) }.map { .membership($0) }
    }

    var encoded: [UInt8] {
        var writer = WireWriter(appendingTo: Self.magic + [Self.version])
        writer.flag(isUnconfirmed)
        writer.number(creationTime)
        for change in changes.values.joined() { change.encode(into: &writer) }
        writer.fixed32(Checksum.crc32c(writer.bytes))
        return writer.take()
    }

    /// Reads a file, or returns `nil` if it is missing or damaged.
    static func read(_ path: String) throws(FileError) -> KeptRoster? {
        guard let content = try WholeFile.read(path), content.count > magic.count + 4, content.starts(with: magic)
        else { return nil }
        var checksum = WireReader(Array(content.suffix(4)))
        guard (try? checksum.fixed32()) == Checksum.crc32c(content, count: content.count - 4) else { return nil }
        guard content[magic.count] == version else { throw .newer(path) }
        var reader = WireReader(Array(content.dropFirst(magic.count + 1).dropLast(4)))
        guard let isUnconfirmed = try? reader.flag(), let time = try? reader.number() else { return nil }
        var roster = KeptRoster()
        (roster.isUnconfirmed, roster.creationTime) = (isUnconfirmed, time)
        while reader.remaining > 0 {
            guard let change = try? Channel.MembershipChange(from: &reader) else { return nil }
            roster.merge([change])
        }
        return roster
    }
}
