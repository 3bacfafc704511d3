import MeshCore

/// What a node knows about the names of channels, whether or not it stores them.
///
/// A name's *generation* counts its deletions in the whole cluster. Every message and record of a channel carries
/// it, so a member that has missed a deletion can pass nothing on to a later channel of that name.
package struct ChannelNames: Sendable {
    /// What nodes tell each other.
    struct Announcement: Sendable {
        var generations: [(name: Bytes, generation: UInt64)] = []
        var closedDigests: [UInt64] = []
    }

    package static var fileName: String { "channel-names" }
    private static var layout: ChecksummedContent { ChecksummedContent(magic: "meshnam", version: 1) }
    /// That of the records of no node, which builds without this type ignore.
    private static var announcementPrefix: [UInt8] { MembershipRecords.messagePrefix + Array(repeating: 0, count: 8) }
    private static var envelopeMarker: UInt8 { UInt8(ascii: "D") }
    /// The bits of a record's version below its generation.
    private static var versionBits: UInt64 { 40 }
    private static var generationLimit: UInt64 { 1 << 21 }
    private static var countLimit: Int { 1 << 20 }
    private static var namesPerMessage: Int { 1_024 }

    private(set) var generations: SortedMap<Bytes, UInt64> = SortedMap()
    /// The hashes of the short names of other nodes' closed channels.
    private var closedDigests: SortedSet<UInt64> = []

    package init() {}

    subscript(name: Bytes) -> UInt64 {
        get { generations[name] ?? 0 }
        set { generations[name] = newValue }
    }

    /// The version that marks the last deletion of a name; the records of its present channel are above it.
    func deletionVersion(of name: Bytes) -> UInt64? {
        generations[name].map { ($0 << Self.versionBits) / 3 * 3 + MembershipRecord.State.left.rawValue }
    }

    /// The generation in which a record was made, if that is later than this node knows.
    func laterGeneration(of record: MembershipRecord) -> UInt64? {
        let generation: UInt64 = record.version >> Self.versionBits
        return generation > self[record.channel] && generation < Self.generationLimit ? generation : nil
    }

    func isCurrent(_ record: MembershipRecord) -> Bool {
        deletionVersion(of: record.channel).map { record.version > $0 } ?? true
    }

    // MARK: - Closed channels

    static func digest(of shortName: Bytes) -> UInt64 {
        var digest: Digest = Digest()
        digest.mix(shortName)
        return digest.value
    }

    func hasClosedChannel(named name: Bytes) -> Bool { closedDigests.contains(Self.digest(of: name)) }

    /// Returns whether any is new.
    mutating func note(closedDigests new: [UInt64]) -> Bool {
        let count: Int = closedDigests.count
        for digest in new where closedDigests.count < Self.countLimit { closedDigests.insert(digest) }
        return closedDigests.count > count
    }

    /// Keeps only the hashes, and returns whether the other names lacked any of those.
    mutating func replace(by other: ChannelNames) -> Bool {
        let known: [UInt64] = Array(exchange(&self, with: other).closedDigests)
        return note(closedDigests: known)
    }

    // MARK: - Messages

    /// Adds the generation to a message or a probe of a channel whose name has been deleted before.
    func stamped(_ envelope: ChannelEnvelope) -> ChannelEnvelope {
        guard !generations.isEmpty, let name = envelope.channel, let generation = generations[name] else {
            return envelope
        }
        var writer: WireWriter = WireWriter(appendingTo: [Self.envelopeMarker])
        writer.number(generation)
        return ChannelEnvelope(writer.take() + envelope.content, envelope.peer)
    }

    static func unstamped(_ envelope: ChannelEnvelope) -> (envelope: ChannelEnvelope, generation: UInt64) {
        guard envelope.content.first == envelopeMarker else { return (envelope, 0) }
        var reader: WireReader = WireReader(Bytes(envelope.content, in: 1..<envelope.content.count))
        guard let generation: UInt64 = try? reader.number(), generation < generationLimit else { return (envelope, 0) }
        return (ChannelEnvelope(reader.rest().storage, envelope.peer), generation)
    }

    static func envelopes(of announcement: Announcement, to peer: NodeID) -> [ChannelEnvelope] {
        let count: Int = max(announcement.generations.count, announcement.closedDigests.count)
        return stride(from: 0, to: count, by: namesPerMessage).map { start in
            var writer: WireWriter = WireWriter(appendingTo: announcementPrefix)
            let part: Announcement = Announcement(
                generations: Array(announcement.generations.dropFirst(start).prefix(namesPerMessage)),
                closedDigests: Array(announcement.closedDigests.dropFirst(start).prefix(namesPerMessage)))
            write(part, into: &writer)
            return ChannelEnvelope(writer.take(), peer)
        }
    }

    /// Returns `nil` for any other content.
    static func announcement(in content: [UInt8]) -> Announcement? {
        guard content.starts(with: announcementPrefix) else { return nil }
        var reader: WireReader = WireReader(Array(content.dropFirst(announcementPrefix.count)))
        return try? read(from: &reader)
    }

    // MARK: - The file

    package var encoded: [UInt8] {
        let all: Announcement = Announcement(
            generations: generations.map { ($0.key, $0.value) }, closedDigests: Array(closedDigests))
        return Self.layout.encoded { Self.write(all, into: &$0) }
    }

    package static func decoded(_ content: [UInt8]) throws(ChecksummedContent.Failure) -> ChannelNames {
        let all: Announcement = try layout.decoded(content) { reader throws(WireError) in try read(from: &reader) }
        var names: ChannelNames = ChannelNames()
        for (name, generation) in all.generations { names[name] = generation }
        names.closedDigests = SortedSet(all.closedDigests)
        return names
    }

    private static func write(_ announcement: Announcement, into writer: inout WireWriter) {
        writer.number(announcement.generations.count)
        for (name, generation) in announcement.generations {
            writer.bytes(name)
            writer.number(generation)
        }
        writer.number(announcement.closedDigests.count)
        for digest in announcement.closedDigests { writer.fixed64(digest) }
    }

    private static func read(from reader: inout WireReader) throws(WireError) -> Announcement {
        var all: Announcement = Announcement()
        for _ in 0..<(try reader.count(each: 2, limit: countLimit)) {
            let name: Bytes = try reader.bytes(limit: Channel.Address.qualifiedLimit)
            let generation: UInt64 = try reader.number()
            guard ClosedChannelName.isOpenOrQualified(name), (1..<generationLimit).contains(generation) else {
                throw .invalid("a name or a generation that no channel has")
            }
            all.generations.append((name, generation))
        }
        for _ in 0..<(try reader.count(each: 8, limit: countLimit)) { all.closedDigests.append(try reader.fixed64()) }
        return all
    }
}
