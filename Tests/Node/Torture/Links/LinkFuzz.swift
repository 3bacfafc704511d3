import MeshCore
import MeshRuntime

/// A single fuzzing entry point for every decoder that untrusted bytes can reach; the first input byte selects one.
enum LinkFuzz {
    /// The names of the decoders, by index.
    static let names = ["hello", "news", "token", "beacon", "trust", "address", "key", "datagram", "message"]

    /// Decodes an input.
    ///
    /// - Returns: A description of the failure if the decoded value does not round-trip, and otherwise `nil`.
    static func violation(of input: [UInt8]) -> String? {
        guard let first = input.first else { return nil }
        let body = Array(input.dropFirst())
        let text = String(decoding: body, as: UTF8.self)
        let isValid: Bool
        switch Int(first) % names.count {
        case 0: isValid = roundTrips(body, { (writer, hello: LinkFrame.Hello) in hello.encode(into: &writer) })
        case 1:
            let updates = (try? LinkFrame.trustUpdates(body)) ?? []
            isValid = updates.allSatisfy { item in
                var writer = WireWriter()
                item.encode(into: &writer)
                return roundTrips(writer.bytes, { (writer, item: LinkFrame.TrustUpdate) in item.encode(into: &writer) })
            }
        case 2: isValid = (try? JoinToken(text)).map { (try? JoinToken($0.description)) == $0 } ?? true
        case 3: isValid = Beacon(body).map { Beacon($0.bytes) == $0 } ?? true
        case 4:
            isValid = (try? Trust(own: key, text: text)).map { (try? Trust(own: key, text: "\($0)")) == $0 } ?? true
        case 5: isValid = (try? Address(text)).map { (try? Address("\($0)")) == $0 } ?? true
        case 6: isValid = (try? PublicKey(text)).map { (try? PublicKey("\($0)")) == $0 } ?? true
        case 7: isValid = refusesDatagram(body)
        case _: isValid = roundTrips(body.isEmpty ? [0] : body)
        }
        return isValid ? nil : "\(names[Int(first) % names.count]): the decoded value does not round-trip"
    }

    private static func roundTrips<Value: WireCodable & Equatable>(
        _ bytes: [UInt8], _ encode: (inout WireWriter, Value) -> Void
    ) -> Bool {
        var reader = WireReader(bytes)
        guard let value = try? Value(from: &reader) else { return true }
        var writer = WireWriter()
        encode(&writer, value)
        var again = WireReader(writer.bytes)
        return (try? Value(from: &again)) == value
    }

    /// Whether a message in its link encoding round-trips.
    private static func roundTrips(_ bytes: [UInt8]) -> Bool {
        guard let message = try? LinkFrame.message(bytes) else { return true }
        var again: [UInt8] = []
        LinkFrame.appendContent(message, to: &again)
        return (try? LinkFrame.message(again)) == message
    }

    /// Whether a datagram that was made without the session key is rejected.
    private static func refusesDatagram(_ bytes: [UInt8]) -> Bool {
        guard DatagramSession.sessionID(of: bytes, bytes.count) != nil else { return true }
        let material = (0..<DatagramSession.materialBytes).map { UInt8(truncatingIfNeeded: $0 * 91) }
        return (try? DatagramSession(material: material, isInitiator: true).open(bytes, bytes.count)) == nil
    }

    /// RFC 8032, section 7.1, test 1.
    private static let key: PublicKey = {
        let bytes: [UInt8] = [
            0xd7, 0x5a, 0x98, 0x01, 0x82, 0xb1, 0x0a, 0xb7, 0xd5, 0x4b, 0xfe, 0xd3, 0xc9, 0x64, 0x07, 0x3a,
            0x0e, 0xe1, 0x72, 0xf3, 0xda, 0xa6, 0x23, 0x25, 0xaf, 0x02, 0x1a, 0x68, 0xf7, 0x07, 0x51, 0x1a,
        ]
        guard let key = PublicKey(bytes) else { fatalError("the key from RFC 8032 is invalid") }
        return key
    }()

    /// Returns one valid input for each decoder; text inputs cover each of their forms.
    static func seeds() -> [(name: String, input: [UInt8])] {
        let contact = Contact(key: key, address: Address(host: "node-1.example", port: 7_001))
        let token = JoinToken(by: Identity(), for: .seconds(60), at: .zero)
        var hello = LinkFrame.Hello(instance: 77)
        (hello.host, hello.port, hello.datagramPort) = ("10.0.0.1", 7_001, 7_001)
        (hello.fingerprint, hello.token) = (9, token.bytes)
        var helloWriter = WireWriter()
        hello.encode(into: &helloWriter)
        var updates = WireWriter()
        updates.number(2)
        for item in [LinkFrame.TrustUpdate.trusted(contact), .revoked(key)] { item.encode(into: &updates) }
        let trust = "\(contact)\nrevoked \(Identity().publicKey)\nspent 5 1000 \(Identity().publicKey)\n"
        var message: [UInt8] = []
        LinkFrame.appendContent(.heartbeat(.beat(life: 1, count: 2)), to: &message)
        let datagram = DatagramSession(material: [UInt8](repeating: 1, count: 104), isInitiator: true).seal([1, 2, 3])
        let bodies: [[UInt8]] = [
            helloWriter.bytes, updates.bytes, Array("\(token)".utf8),
            Beacon(mesh: "office", key: key, port: 7_001).bytes,
            Array(trust.utf8), Array("[fe80::1%2]:7001".utf8), Array("\(key)".utf8), datagram, message,
        ]
        return zip(names, bodies).enumerated().map { ($1.0, [UInt8($0)] + $1.1) }
    }
}
