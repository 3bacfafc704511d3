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
        package var flags: Flags { Flags(rawValue: trustFlags) }
        /// Whether the node has an ``AmnesiaGuard``, and so answers with a ``LogReport``.
        var checksLog: Bool = false
        /// What the node remembers of the receiver.
        var record: PeerRecord?
        /// The history of the node's log; `nil` without an ``AmnesiaGuard``.
        var summary: LogSummary?
        /// An admin's admission of the node, in case the peer has missed it.
        var certificate: TrustCertificate?
        /// The node's ``Trust/lineage``, followed by the receiver's admission if that has just joined through it.
        package var lineage: [TrustCertificate] = []
        /// The node's wall clock, which the body of each pong has too; `nil` from a build that compares no clocks.
        package var time: Instant?

        package init(instance: UInt64) { self.instance = instance }

        /// Whether the node lacks messages that this build sends, and so must be refused.
        package var isOutdated: Bool { wireVersion < WireVersion.datedMessages }
    }
}

extension LinkFrame.Hello {
    /// What a node tells its peer about the exchange of trust, and about the roles that it enforces.
    package struct Flags: OptionSet, Sendable {
        package let rawValue: UInt64

        package init(rawValue: UInt64) { self.rawValue = rawValue }

        /// The node has admins, and so needs a ``TrustCertificate`` for each change.
        static var readsCertificates: Flags { Flags(rawValue: 1) }
        /// The node does not let the peer admit others.
        static var ignoresAdmissions: Flags { Flags(rawValue: 2) }
        /// The node does not let the peer revoke others.
        static var ignoresRevocations: Flags { Flags(rawValue: 4) }
        /// The node can be a member of closed channels; always set, because 7099032f checks it.
        static var supportsClosedChannels: Flags { Flags(rawValue: 8) }
        /// The node keeps few links, and forwards frames for others.
        package static var runsOverlay: Flags { Flags(rawValue: 16) }
        /// The node answers every ``PeerQuery``; always set, because 7099032f checks it.
        static var answersQueries: Flags { Flags(rawValue: 32) }
        /// The node keeps the tokens that its peers have accepted, and returns them after a rollback.
        static var keepsUsedTokens: Flags { Flags(rawValue: 64) }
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
        guard certificate != nil || !lineage.isEmpty || time != nil else { return }
        writer.bytes(Bytes(certificate?.bytes ?? []))
        guard !lineage.isEmpty || time != nil else { return }
        writer.number(lineage.count)
        for admission in lineage { writer.bytes(Bytes(admission.bytes)) }
        if let time { writer.signed(time.nanoseconds) }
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
        for _ in 0..<((try? reader.count(each: 1, limit: Trust.lineageLimit)) ?? 0) {
            guard let bytes = try? reader.bytes(limit: TrustCertificate.byteLimit),
                let admission = TrustCertificate(bytes: bytes.storage)
            else {
                _ = reader.rest()
                return
            }
            lineage.append(admission)
        }
        time = (try? reader.signed()).map { Instant(nanoseconds: $0) }
        _ = reader.rest()
    }
}
