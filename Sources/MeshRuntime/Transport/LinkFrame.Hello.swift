package import MeshCore

extension LinkFrame {
    /// The handshake frame, which each side sends first.
    package struct Hello: Hashable, Sendable {
        /// The version of this frame, always 1; every node refuses other versions.
        package static let version: UInt8 = 1

        /// A random number chosen at process start, which distinguishes a restarted node from a second link.
        package var instance: UInt64
        /// The node's advertised address; if the host is empty, the peer uses the connection's source address.
        package var host = ""
        package var port: UInt16?
        /// The node's UDP port; 0 if it has none.
        package var datagramPort: UInt16 = 0
        /// The fingerprint of the node's trusted keys.
        package var fingerprint: UInt64 = 0
        /// A join token, in case the peer does not trust this node yet.
        package var token: [UInt8] = []
        /// The highest version of frames and messages that the node supports; 1 if the field is absent.
        package var wireVersion = WireVersion.newest
        /// The node's recent incarnations; `nil` without an ``IncarnationHistory``.
        package var starts: IncarnationHistory.Starts?
        /// Whether the node reads trust certificates, and which trust changes it ignores from the peer; 0 if absent.
        package var trustFlags: UInt64 = 0
        /// Whether the node has an ``AmnesiaGuard``, and so answers with a ``LogReport``.
        var checksLog: Bool = false
        /// What the node remembers of the receiver.
        var record: PeerRecord?
        /// The history of the node's log; `nil` without an ``AmnesiaGuard``.
        var summary: LogSummary?
        /// An admin's admission of the node, in case the peer has missed it.
        var certificate: TrustCertificate?

        package init(instance: UInt64) { self.instance = instance }
    }

    /// A member's announcement that a third node is trusted or revoked.
    package enum TrustUpdate: Hashable, Sendable {
        /// The node is trusted, and may be found at this address.
        case trusted(Contact)
        case revoked(PublicKey)

        /// The maximum number of updates in one frame.
        package static let countLimit = 64
    }
}

extension LinkFrame.Hello: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.byte(Self.version)
        writer.number(instance)
        writer.bytes(Bytes(host))
        writer.number(UInt64(port ?? 0))
        writer.number(UInt64(datagramPort))
        writer.number(fingerprint)
        writer.bytes(Bytes(token))
        writer.number(wireVersion)
        writer.number(starts?.count ?? 0)
        if let starts {
            writer.number(starts.numbers.count)
            for number in starts.numbers { writer.number(number) }
        }
        writer.number(trustFlags)
        writer.flag(checksLog)
        writer.flag(record != nil)
        record?.encode(into: &writer)
        writer.flag(summary != nil)
        summary?.encode(into: &writer)
        if let certificate { writer.bytes(Bytes(certificate.bytes)) }
    }

    /// Reads the fields of this version, and ignores additional ones of later versions.
    package init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.byte()
        guard version == Self.version else { throw .unknownVersion(version) }
        let instance = try reader.number()
        let (host, port) = try LinkFrame.readAddress(from: &reader)
        let datagramPort = try LinkFrame.readPort(from: &reader)
        let fingerprint = try reader.number()
        let token = try reader.bytes(limit: JoinToken.byteLimit).storage
        self.init(instance: instance)
        (self.host, self.port, self.datagramPort) = (host, port, datagramPort ?? 0)
        (self.fingerprint, self.token) = (fingerprint, token)
        wireVersion = reader.remaining == 0 ? 1 : max(1, try reader.number())
        let startCount = reader.remaining == 0 ? 0 : try reader.number()
        if startCount > 0 {
            var numbers: [UInt64] = []
            for _ in 0..<(try reader.count(each: 1, limit: 256)) { numbers.append(try reader.number()) }
            guard !numbers.isEmpty else { throw .invalid("a start without a number") }
            starts = IncarnationHistory.Starts(count: startCount, numbers: numbers)
        }
        trustFlags = reader.remaining == 0 ? 0 : try reader.number()
        if reader.remaining > 0 {
            checksLog = try reader.flag()
            if try reader.flag() { record = try PeerRecord(from: &reader) }
        }
        if reader.remaining > 0, try reader.flag() { summary = try LogSummary(from: &reader) }
        if let bytes = try? reader.bytes(limit: TrustCertificate.byteLimit) {
            certificate = TrustCertificate(bytes: bytes.storage)
        }
        _ = reader.rest()
    }
}

extension LinkFrame.TrustUpdate: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .trusted(let contact):
            writer.byte(0)
            writer.bytes(Bytes(contact.key.bytes))
            // An address with a zone index is valid only on this machine.
            let address = contact.address.flatMap { $0.host.contains("%") ? nil : $0 }
            writer.bytes(Bytes(address?.host ?? ""))
            writer.number(UInt64(address?.port ?? 0))
        case .revoked(let key):
            writer.byte(1)
            writer.bytes(Bytes(key.bytes))
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let tag = try reader.byte()
        let bytes = try reader.bytes(limit: PublicKey.byteCount)
        guard let key = PublicKey(bytes.storage) else { throw .invalid("a key of another length") }
        switch tag {
        case 0:
            let (host, port) = try LinkFrame.readAddress(from: &reader)
            let address = host.isEmpty ? nil : port.map { Address(host: host, port: $0) }
            self = .trusted(Contact(key: key, address: address))
        case 1: self = .revoked(key)
        default: throw .unknownTag(UInt64(tag))
        }
    }
}

extension LinkFrame {
    /// Reads a host, which may be empty, and an optional port.
    static func readAddress(from reader: inout WireReader) throws(WireError) -> (host: String, port: UInt16?) {
        let host = try reader.bytes(limit: Address.hostLimit)
        let port = try readPort(from: &reader)
        // Allow only the characters of host names and addresses, so that a peer cannot inject other text.
        let isHost = host.slice.allSatisfy { byte in
            byte >= 48 && byte <= 58 || byte | 32 >= 97 && byte | 32 <= 122 || [37, 45, 46, 95].contains(byte)
        }
        guard isHost else { throw .invalid("a host of other characters") }
        return (host.description, port)
    }

    private static func readPort(from reader: inout WireReader) throws(WireError) -> UInt16? {
        let port = try reader.number()
        guard port <= 65_535 else { throw .tooLong(port) }
        return port == 0 ? nil : UInt16(port)
    }

    package static func trustUpdates(_ bytes: [UInt8]) throws(WireError) -> [TrustUpdate] {
        var reader = WireReader(bytes)
        let count = try reader.count(each: PublicKey.byteCount + 2, limit: TrustUpdate.countLimit)
        var updates: [TrustUpdate] = []
        for _ in 0..<count { updates.append(try TrustUpdate(from: &reader)) }
        try reader.finish()
        return updates
    }
}
