import MeshCore
import MeshRuntime
import Testing

/// Nodes that exchange trust over links which deliver in order and can break, and that restart from their files.
struct TrustingGroup {
    let keys: [PublicKey]
    private let settings: [TrustExchange.Settings]
    private(set) var nodes: [TrustExchange] = []
    /// The unread bytes on each open link, by sender and receiver.
    private var streams: [[Int]: [UInt8]] = [:]
    /// The keys that each node has ever revoked.
    private var revoked: [Set<PublicKey>]

    /// Creates nodes of which the founders have each other in their settings, and the others the first node.
    init(count: Int, founders: Int, admins: [Int]) {
        let keys = (0..<count).compactMap { PublicKey([UInt8](repeating: UInt8($0 + 2), count: 32)) }
        self.keys = keys
        settings = keys.indices.map { node in
            var settings = TrustExchange.Settings()
            settings.peers = keys.prefix(node < founders ? founders : 1).map { Contact(key: $0, address: nil) }
            settings.admins = admins.map { keys[$0] }
            return settings
        }
        revoked = keys.map { _ in [] }
        nodes = keys.indices.map { start($0, from: Trust(own: keys[$0])) }
    }

    /// A stand-in for Ed25519 that is the same in every run.
    static func signature(of message: [UInt8], by key: [UInt8]) -> [UInt8] {
        let sum = Checksum.crc32c(key + message)
        return (0..<32).map { UInt8(truncatingIfNeeded: sum >> ($0 % 4 * 8)) } + [UInt8](repeating: 0, count: 32)
    }

    private func start(_ node: Int, from trust: Trust) -> TrustExchange {
        let key = keys[node].bytes
        let platform = TrustExchange.Platform(
            sign: { Self.signature(of: $0, by: key) },
            passes: { $0.signature == Self.signature(of: $0.message, by: $0.key) }, isLoopback: { $0.isLoopback })
        return TrustExchange(trust, settings[node], on: platform)
    }

    /// The open links, each in both directions.
    var links: [[Int]] { streams.keys.sorted { $0.lexicographicallyPrecedes($1) } }

    func trusts(_ node: Int, _ other: Int) -> Bool { nodes[node].trust[keys[other].id] != nil }

    /// Gives a node an input, performs its effects, and checks that no revoked key has returned.
    @discardableResult
    mutating func step<Result>(_ node: Int, _ input: (inout TrustExchange) -> Result) -> Result {
        let result = input(&nodes[node])
        for effect in exchange(&nodes[node].effects, with: []) {
            switch effect {
            case .send(let frames, to: let id): streams[[node, index(of: id)]]? += frames
            case .revoked(let id):
                revoked[node].insert(keys[index(of: id)])
                disconnect(node, index(of: id))
            case .trusted, .hint, .ignored: break
            }
        }
        #expect(Set(nodes[node].trust.revoked) == revoked[node])
        return result
    }

    private func index(of id: NodeID) -> Int { keys.map(\.id).firstIndex(of: id) ?? -1 }

    /// Performs a handshake, and returns why it was refused.
    @discardableResult
    mutating func connect(_ dialer: Int, _ other: Int, token: JoinToken? = nil) -> Refusal? {
        guard streams[[dialer, other]] == nil else { return .duplicate }
        let (first, second) = (keys[dialer], keys[other])
        if let refusal = nodes[dialer].refusal(of: second, target: second, isInitiator: true) { return refusal }
        var hello = nodes[dialer].hello(for: second, instance: 1, isLoopback: false)
        hello.token = token?.bytes ?? []
        if let refusal = step(other, { $0.verify(first, hello, at: .zero) }) { return refusal }
        let reply = nodes[other].hello(for: first, instance: 1, isLoopback: false)
        (streams[[dialer, other]], streams[[other, dialer]]) = ([], [])
        step(other) { $0.openLink(with: first, hello, isInitiator: false, isLoopback: false) }
        step(dialer) { $0.openLink(with: second, reply, isInitiator: true, isLoopback: false) }
        return nil
    }

    /// Closes a link, which loses the frames in flight.
    mutating func disconnect(_ one: Int, _ other: Int) {
        (streams[[one, other]], streams[[other, one]]) = (nil, nil)
        nodes[one].closeLink(with: keys[other].id)
        nodes[other].closeLink(with: keys[one].id)
    }

    /// Restarts a node from the text of its trust file.
    mutating func restart(_ node: Int) throws {
        for other in keys.indices { disconnect(node, other) }
        var stored = try Trust(own: keys[node], text: nodes[node].trust.description)
        // Loading drops the certificates that OpenSSL does not verify.
        let old = nodes[node].trust
        for certificate in keys.map({ old.certificate(of: $0) }) + [old.ownCertificate] {
            if let certificate { stored.store(certificate) }
        }
        nodes[node] = start(node, from: stored)
        step(node) { _ in }
    }

    /// Delivers the next frame on a link; returns `false` if there is none.
    @discardableResult
    mutating func deliver(on link: [Int]) -> Bool {
        guard let bytes = streams[link], !bytes.isEmpty, let (kind, length) = LinkFrame.header(bytes) else {
            return false
        }
        let (body, sender) = (Array(bytes.dropFirst(LinkFrame.headerBytes).prefix(length)), keys[link[0]].id)
        streams[link]?.removeFirst(LinkFrame.headerBytes + length)
        let isValid = step(link[1]) {
            kind == .certificates
                ? $0.receive(certificates: body, from: sender)
                : $0.receive(updates: body, from: sender, mayAnswer: true)
        }
        #expect(isValid)
        return true
    }

    /// Delivers frames until none is left.
    mutating func settle() {
        for _ in 0..<1_000 where links.contains(where: { streams[$0]?.isEmpty == false }) {
            for link in links { deliver(on: link) }
        }
        #expect(streams.values.allSatisfy { $0.isEmpty }, "an update circulates")
    }
}
