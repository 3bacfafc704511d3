import MeshCore

/// A node's signed statement of whether it is a member of a channel, which its peers keep for it.
///
/// Of two records of one node and channel, that with the higher version is the later one.
struct MembershipRecord: Sendable {
    /// Keeps a successor from overflowing.
    private static let versionLimit: UInt64 = 1 << 62

    enum State: UInt64, Sendable {
        /// The node is a member, and has nothing that it could lose.
        case empty
        case stored
        case left
    }

    /// The name, which a ``MembershipSeal`` may have encrypted together with the signature.
    var channel: Bytes
    /// The remainder modulo 3 is the state, so that a node that has lost its records cannot reuse it for another.
    let version: UInt64
    /// Empty for in-process nodes, which trust each other.
    var signature: Bytes = Bytes()

    var state: State { State(rawValue: version % 3) ?? .left }

    var isOfClosedChannel: Bool { channel.count > Channel.Address.nameLimit }

    var isSealed: Bool { MembershipSeal.isSealed(channel) }

    /// Creates and signs the record that supersedes another.
    init(_ state: State, in channel: Bytes, after previous: MembershipRecord?, signer: ChannelSigner) {
        let first = previous.map { $0.version + 1 } ?? 0
        self.channel = channel
        version = first + (state.rawValue + 3 - first % 3) % 3
        if let identity = signer.identity { signature = Bytes(identity.sign(signedBytes)) }
    }

    func isSigned(by signer: ChannelSigner) -> Bool {
        signer.identity?.publicKey.verifies(signature.storage, of: signedBytes) ?? true
    }

    func supersedes(_ other: MembershipRecord?) -> Bool { other.map { version > $0.version } ?? true }

    private var signedBytes: [UInt8] {
        var writer = WireWriter(appendingTo: Array("mesh membership ".utf8))
        writer.bytes(channel)
        writer.number(version)
        return writer.take()
    }

    // MARK: - Encoding

    private init(from reader: inout WireReader) throws(WireError) {
        channel = try reader.bytes(limit: ClosedChannelName.qualifiedLimit)
        version = min(try reader.number(), Self.versionLimit)
        signature = try reader.bytes(limit: 64 + MembershipSeal.tagCount)
    }

    /// Encodes a node and some of its records.
    static func encode(_ records: some Collection<MembershipRecord>, of node: NodeID, into writer: inout WireWriter) {
        writer.node(node)
        writer.number(records.count)
        for record in records {
            writer.bytes(record.channel)
            writer.number(record.version)
            writer.bytes(record.signature)
        }
    }

    static func decode(from reader: inout WireReader) throws(WireError) -> (node: NodeID, records: [MembershipRecord]) {
        let node = try reader.node()
        var records: [MembershipRecord] = []
        for _ in 0..<(try reader.count(each: 3, limit: Int(Int32.max))) {
            let record = try MembershipRecord(from: &reader)
            if record.isSealed || ClosedChannelName.isOpenOrQualified(record.channel) { records.append(record) }
        }
        return (node, records)
    }
}
