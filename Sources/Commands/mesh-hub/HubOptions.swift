import CommandArguments
import Glibc
import MeshCore
import MeshHTTP
import MeshHub
import MeshSignalling
import MeshWebSocket

/// The command line of `mesh-hub`.
///
/// An option with a list takes commas, or may be repeated.
struct HubOptions {
    var host: String = "127.0.0.1"
    var port: UInt16 = 3_000
    /// The address under which browsers reach the hub, without a final slash.
    var url: String?
    var room: String?
    var certificate: String?
    var key: String?
    /// Roots for the certificates of federated hubs.
    var authority: String?
    var webFolders: [String] = []
    var iceServers: [String] = []
    var turnSecret: Bytes?
    /// The bearer token for `/peers`.
    var token: Bytes?
    var corsOrigin: String = "*"
    var messageLimit: Int = 1 << 20
    /// Whether the per-address limit was chosen, and therefore applies to loopback too, where a proxy may be.
    var limitsLoopback: Bool = false
    var printsEvents: Bool = false
    var settings: Hub.Settings = Hub.Settings()

    init(_ words: [String]) throws(SocketError) {
        let arguments = try Arguments(words, options: Option.hub)
        if let word = arguments.operands.first { throw Self.unknown(word) }
        printsEvents = arguments.has("--events")
        for option in Option.hub where option.value != nil {
            guard let value = arguments.value(option.name) else { continue }
            guard !value.isEmpty else { throw SocketError("\(option.name) needs a value") }
            try set(option.name, to: value)
        }
        if !arguments.has("--listen") {
            host = System.environment("HOST") ?? host
            if let text = System.environment("PORT") { port = UInt16(try Self.number(text, "PORT", in: 0...65_535)) }
        }
        try check()
    }

    private mutating func set(_ name: String, to value: String) throws(SocketError) {
        let list = value.split(separator: ",").map { String($0) }
        switch name {
        case "--listen":
            guard let address = try? Authority(Array(value.utf8)[...]), let number = address.port, !address.host.isEmpty
            else { throw SocketError("--listen needs HOST:PORT, such as 127.0.0.1:3000 or [::]:443, not \(value)") }
            (host, port) = (address.host, number)
        case "--url": url = value.hasSuffix("/") ? String(value.dropLast()) : value
        case "--room": room = value
        case "--certificate": certificate = value
        case "--key": key = value
        case "--authority": authority = value
        case "--web": webFolders += list
        case "--ice": iceServers += list
        case "--turn-secret-file": turnSecret = try Self.secret(in: value)
        case "--token-file": token = try Self.secret(in: value)
        case "--federate":
            for address in list { _ = try WebSocketURL(address) }
            settings.federation += list.map { Bytes($0) }
        case "--federation-secret-file": settings.federationSecret = try Self.secret(in: value)
        case "--cors-origin": corsOrigin = value
        case "--max-connections": settings.maxConnections = try Self.number(value, name, in: 1...100_000)
        case "--max-per-address":
            settings.maxConnectionsPerSource = try Self.number(value, name, in: 1...100_000)
            limitsLoopback = true
        case "--max-message": messageLimit = try Self.number(value, name, in: 1_024...1 << 20)
        case "--max-rate": settings.messageRate = try Self.number(value, name, in: 1...1_000_000)
        case "--idle-timeout": settings.idleSeconds = try Self.number(value, name, in: 3...3_600)
        default: throw Self.unknown(name)
        }
    }

    private func check() throws(SocketError) {
        guard (certificate == nil) == (key == nil) else { throw SocketError("--certificate and --key go together") }
        guard settings.federation.isEmpty || settings.federationSecret != nil else {
            throw SocketError("--federate needs --federation-secret-file, with the same secret on every hub")
        }
        guard settings.federation.count <= 64 else { throw SocketError("--federate takes at most 64 hubs") }
        if let url, !url.hasPrefix("http://") && !url.hasPrefix("https://") || url.contains("#") {
            throw SocketError("--url needs an address such as https://hub.example, not \(url)")
        }
        if let room, room.utf8.count > SignallingMessage.networkNameLimit {
            throw SocketError("--room takes at most \(SignallingMessage.networkNameLimit) bytes")
        }
        guard corsOrigin.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else {
            throw SocketError("--cors-origin needs * or an origin such as https://app.example")
        }
        for server in iceServers {
            guard !server.contains("@") else {
                throw SocketError("--ice takes no credentials, which every visitor would get; use --turn-secret-file")
            }
            guard Self.isICEAddress(server) else {
                throw SocketError("--ice needs addresses such as stun:HOST:3478 or turn:HOST:3478, not \(server)")
            }
            guard server.hasPrefix("stun") || turnSecret != nil else {
                throw SocketError("\(server) needs --turn-secret-file, with coturn's static-auth-secret")
            }
        }
        for folder in webFolders where System.attributes(of: folder, type: S_IFDIR) == nil {
            throw SocketError("--web: \(folder) is not a folder")
        }
        if let authority { _ = try WebTLS.client(authorityFile: authority) }
    }

    /// Whether browsers accept an address of a STUN or TURN server (RFC 7064 and RFC 7065).
    private static func isICEAddress(_ text: String) -> Bool {
        let scheme = text.prefix { $0 != ":" }
        let endpoint = text.dropFirst(scheme.count + 1).prefix { $0 != "?" }
        let queries = scheme.hasPrefix("turn") ? ["", "?transport=udp", "?transport=tcp"] : [""]
        guard ["stun", "stuns", "turn", "turns"].contains(scheme), queries.contains(String(text.drop { $0 != "?" })),
            endpoint.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:[]".contains($0)) }),
            let authority = try? Authority(Array(endpoint.utf8)[...])
        else { return false }
        var address = [UInt8](repeating: 0, count: 16)
        let isIPv6 = unsafe inet_pton(AF_INET6, authority.host, &address) == 1
        guard isIPv6 || endpoint.first != "[" else { return false }
        return !authority.host.isEmpty && authority.port != 0 && endpoint.last != ":"
    }

    private static func unknown(_ word: String) -> SocketError {
        SocketError("unknown argument \(word); see \"mesh hub --help\"")
    }

    private static func number(_ text: String, _ name: String, in range: ClosedRange<Int>) throws(SocketError) -> Int {
        guard let number = Int(text), range.contains(number) else {
            throw SocketError("\(name) needs a number from \(range.lowerBound) to \(range.upperBound), not \(text)")
        }
        return number
    }

    /// Reads the first line of a file; a secret on the command line would be visible to every user.
    private static func secret(in path: String) throws(SocketError) -> Bytes {
        let content = try System.contents(of: path)
        let line: ArraySlice<UInt8>
        do { line = try TextFile(content).lines.first ?? [] } catch { throw SocketError(error.message(in: path)) }
        guard line.count >= 16 else {
            throw SocketError("\(path) holds fewer than 16 characters; write it with \"openssl rand -hex 32\"")
        }
        return Bytes(Array(line))
    }
}
