package import MeshCore

/// A node's signed statement of whether it is a member of a channel and how far it has got, which its peers keep.
///
/// Of two records of one node and channel, that with the higher version and then revision is the later one. A node must
/// reach the marks of all revisions of its latest version; only a new version releases it from them.
package struct MembershipRecord: Equatable, Sendable {
    /// Keeps a successor from overflowing.
    private static var versionLimit: UInt64 { 1 << 62 }

    /// The bytes that a seal adds to each part that it encrypts.
    package static var tagCount: Int { 16 }
    /// What a sealed name encrypts: the creator's key, the length of the short name, and the short name with padding.
    package static var paddedNameCount: Int { PublicKey.byteCount + 1 + Channel.Address.nameLimit }
    private static var signatureCount: Int { 64 }
    /// The size of a signature that a seal has encrypted.
    package static var sealedSignatureCount: Int { signatureCount + tagCount }
    private static var signatureLimit: Int { sealedSignatureCount + signatureCount }

    package enum State: UInt64, Sendable {
        /// The node is a member, and has nothing that it could lose.
        case empty
        case stored
        case left
    }

    /// The name, which a seal may have encrypted together with the mark and the signature.
    package var channel: Bytes
    /// The remainder modulo 3 is the state, so that a node that has lost its records cannot reuse it for another.
    package let version: UInt64
    /// Counts the marks of this version.
    package private(set) var revision: UInt64 = 0
    /// An encoded ``ProgressMark``; empty unless the state is `stored`.
    package var mark: Bytes = Bytes()
    /// Empty for in-process nodes, which trust each other.
    ///
    /// A sealed record has the encrypted signature, followed by its own, which anybody can verify.
    package var signature: Bytes = Bytes()

    package var state: State { State(rawValue: version % 3) ?? .left }

    package var progress: ProgressMark { ProgressMark(decoding: mark) }

    package var isOfClosedChannel: Bool { channel.count > Channel.Address.nameLimit }

    /// Whether the name is encrypted; no qualified name starts with a zero byte, and no open one is as long.
    package var isSealed: Bool { channel.count == 1 + Self.tagCount + Self.paddedNameCount && channel.slice.first == 0 }

    /// Whether every member may learn of the record from a third node.
    package var isRelayed: Bool { isSealed ? signature.count == Self.signatureLimit : !isOfClosedChannel }

    /// Creates and signs the record that supersedes another.
    package init(_ state: State, in channel: Bytes, after previous: MembershipRecord?, keys: some MembershipKeys) {
        self.init(state, in: channel, from: previous.map { $0.version + 1 } ?? 0, keys: keys)
    }

    /// Creates and signs a record with at least a version.
    init(_ state: State, in channel: Bytes, from first: UInt64, keys: some MembershipKeys) {
        self.channel = channel
        version = first + (state.rawValue + 3 - first % 3) % 3
        signature = Bytes(keys.sign(signedBytes))
    }

    /// Returns a signed record of the same version with another mark.
    package func marking(_ progress: ProgressMark, after previous: UInt64, keys: some MembershipKeys)
        -> MembershipRecord
    {
        var record = self
        (record.revision, record.mark) = (previous + 1, progress.encoded)
        record.signature = Bytes(keys.sign(record.signedBytes))
        return record
    }

    package func isSigned(by keys: some MembershipKeys) -> Bool { keys.hasSigned(signedBytes, with: signature.storage) }

    /// Returns what decides whether the owner of a key has made the record, which may be sealed.
    func check(under key: PublicKey) -> SignatureCheck? {
        key.check(Array(signature.slice.dropFirst(isSealed ? Self.sealedSignatureCount : 0)), of: signedBytes)
    }

    package func supersedes(_ other: MembershipRecord?) -> Bool {
        other.map { (version, revision) > ($0.version, $0.revision) } ?? true
    }

    package var signedBytes: [UInt8] {
        let context: Bytes = "mesh membership "
        var writer = WireWriter(appendingTo: context.storage)
        writer.bytes(channel)
        writer.number(version)
        writer.number(revision)
        writer.bytes(mark)
        if isSealed { writer.bytes(Bytes(Array(signature.slice.prefix(Self.sealedSignatureCount)))) }
        return writer.take()
    }

    // MARK: - Encoding

    private init(from reader: inout WireReader) throws(WireError) {
        channel = try reader.bytes(limit: Channel.Address.qualifiedLimit)
        version = min(try reader.number(), Self.versionLimit)
        revision = min(try reader.number(), Self.versionLimit)
        mark = try reader.bytes(limit: ProgressMark.byteLimit + Self.tagCount)
        signature = try reader.bytes(limit: Self.signatureLimit)
    }

    /// Encodes a node and some of its records.
    package static func encode(
        _ records: some Collection<MembershipRecord>, of node: NodeID, into writer: inout WireWriter
    ) {
        writer.node(node)
        writer.number(records.count)
        for record in records {
            writer.bytes(record.channel)
            writer.number(record.version)
            writer.number(record.revision)
            writer.bytes(record.mark)
            writer.bytes(record.signature)
        }
    }

    package static func decode(from reader: inout WireReader) throws(WireError) -> (
        node: NodeID, records: [MembershipRecord]
    ) {
        let node = try reader.node()
        var records: [MembershipRecord] = []
        for _ in 0..<(try reader.count(each: 5, limit: Int(Int32.max))) {
            let record = try MembershipRecord(from: &reader)
            if record.isSealed || ClosedChannelName.isOpenOrQualified(record.channel) { records.append(record) }
        }
        return (node, records)
    }
}
