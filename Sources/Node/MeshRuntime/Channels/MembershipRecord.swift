import MeshCore

/// A node's signed statement of whether it is a member of a channel and how far it has got, which its peers keep.
///
/// Of two records of one node and channel, that with the higher version and then revision is the later one. A node must
/// reach the marks of all revisions of its latest version; only a new version releases it from them.
struct MembershipRecord: Equatable, Sendable {
    /// Keeps a successor from overflowing.
    private static let versionLimit: UInt64 = 1 << 62

    private static let signatureCount: Int = 64
    /// The size of a signature that a ``MembershipSeal`` has encrypted.
    static let sealedSignatureCount: Int = signatureCount + MembershipSeal.tagCount
    private static let signatureLimit: Int = sealedSignatureCount + signatureCount

    enum State: UInt64, Sendable {
        /// The node is a member, and has nothing that it could lose.
        case empty
        case stored
        case left
    }

    /// The name, which a ``MembershipSeal`` may have encrypted together with the mark and the signature.
    var channel: Bytes
    /// The remainder modulo 3 is the state, so that a node that has lost its records cannot reuse it for another.
    let version: UInt64
    /// Counts the marks of this version.
    private(set) var revision: UInt64 = 0
    /// An encoded ``ProgressMark``; empty unless the state is `stored`.
    var mark: Bytes = Bytes()
    /// Empty for in-process nodes, which trust each other.
    ///
    /// A sealed record has the encrypted signature, followed by its own, which anybody can verify.
    var signature: Bytes = Bytes()

    var state: State { State(rawValue: version % 3) ?? .left }

    var progress: ProgressMark { ProgressMark(decoding: mark) }

    var isOfClosedChannel: Bool { channel.count > Channel.Address.nameLimit }

    var isSealed: Bool { MembershipSeal.isSealed(channel) }

    /// Whether every member may learn of the record from a third node.
    var isRelayed: Bool { isSealed ? signature.count == Self.signatureLimit : !isOfClosedChannel }

    /// Creates and signs the record that supersedes another.
    init(_ state: State, in channel: Bytes, after previous: MembershipRecord?, signer: ChannelSigner) {
        let first = previous.map { $0.version + 1 } ?? 0
        self.channel = channel
        version = first + (state.rawValue + 3 - first % 3) % 3
        if let identity = signer.identity { signature = Bytes(identity.sign(signedBytes)) }
    }

    /// Returns a signed record of the same version with another mark.
    func marking(_ progress: ProgressMark, after previous: UInt64, signer: ChannelSigner) -> MembershipRecord {
        var record = self
        (record.revision, record.mark) = (previous + 1, progress.encoded)
        if let identity = signer.identity { record.signature = Bytes(identity.sign(record.signedBytes)) }
        return record
    }

    func isSigned(by signer: ChannelSigner) -> Bool {
        signer.identity?.publicKey.verifies(signature.storage, of: signedBytes) ?? true
    }

    /// Adds the signature of a sealed record.
    mutating func signSealed(as identity: Identity) {
        signature = Bytes(Array(signature.slice) + identity.sign(signedBytes))
    }

    /// Whether the owner of a key has made the record, which may be sealed.
    func isAuthentic(under key: PublicKey) -> Bool {
        key.verifies(Array(signature.slice.dropFirst(isSealed ? Self.sealedSignatureCount : 0)), of: signedBytes)
    }

    func supersedes(_ other: MembershipRecord?) -> Bool {
        other.map { (version, revision) > ($0.version, $0.revision) } ?? true
    }

    private var signedBytes: [UInt8] {
        var writer = WireWriter(appendingTo: Array("mesh membership ".utf8))
        writer.bytes(channel)
        writer.number(version)
        writer.number(revision)
        writer.bytes(mark)
        if isSealed { writer.bytes(Bytes(Array(signature.slice.prefix(Self.sealedSignatureCount)))) }
        return writer.take()
    }

    // MARK: - Encoding

    private init(from reader: inout WireReader) throws(WireError) {
        channel = try reader.bytes(limit: ClosedChannelName.qualifiedLimit)
        version = min(try reader.number(), Self.versionLimit)
        revision = min(try reader.number(), Self.versionLimit)
        mark = try reader.bytes(limit: ProgressMark.byteLimit + MembershipSeal.tagCount)
        signature = try reader.bytes(limit: Self.signatureLimit)
    }

    /// Encodes a node and some of its records.
    static func encode(_ records: some Collection<MembershipRecord>, of node: NodeID, into writer: inout WireWriter) {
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

    static func decode(from reader: inout WireReader) throws(WireError) -> (node: NodeID, records: [MembershipRecord]) {
        let node = try reader.node()
        var records: [MembershipRecord] = []
        for _ in 0..<(try reader.count(each: 5, limit: Int(Int32.max))) {
            let record = try MembershipRecord(from: &reader)
            if record.isSealed || ClosedChannelName.isOpenOrQualified(record.channel) { records.append(record) }
        }
        return (node, records)
    }
}
