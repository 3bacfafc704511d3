import MeshCore
import MeshHTTP
import MeshHub
import MeshSignalling
import MeshWebSocket

/// An answer to an HTTP request.
struct Response {
    var status: Int = 200
    var type: String = "application/json"
    var fields: [String] = []
    var body: [UInt8]

    init(_ json: JSON) { body = json.encoded(.terminalSafe) + [10] }

    init(status: Int = 200, type: String, fields: [String], body: [UInt8]) {
        (self.status, self.type, self.fields, self.body) = (status, type, fields, body)
    }

    init(_ error: RequestError) {
        self.init(
            status: error.status, type: "text/plain; charset=utf-8", fields: error.field.map { [$0] } ?? [],
            body: Array("\(error.reason)\n".utf8))
    }

    func encoded(as format: ResponseFormat) -> [UInt8] {
        var output: [UInt8] = []
        let seconds = System.wallTime.nanoseconds / 1_000_000_000
        format.beginHead(status: status, contentType: type, length: body.count, seconds: seconds, in: &output)
        for line in ["Cache-Control: no-cache", "X-Content-Type-Options: nosniff"] + fields + [""] {
            output += "\(line)\r\n".utf8
        }
        return format.isHead ? output : output + body
    }
}

/// HTTP requests, and the upgrade to WebSocket.
extension HubServer {
    /// The most bytes of a request's head, and of a body, which is discarded.
    private static let requestLimit: Int = 16_384
    private static let methods: String = "GET, HEAD, OPTIONS"

    /// Answers the next request of a client, and returns whether there was a complete one.
    func serveRequest(of client: Client) -> Bool {
        guard client.codec == nil, !client.isEnding else { return false }
        var response: Response
        do throws(RequestError) {
            guard let head = try client.requests.takeHead(limit: Self.requestLimit) else { return false }
            _ = try head.host()
            let hasBody = try BodyReader.length(of: head) != 0
            if !client.requests.skipBody(of: head, limit: Self.requestLimit) {
                client.requests.format.keepsAlive = false
            }
            let isGlobal = head.method == "OPTIONS" && head.target.elementsEqual("*".utf8)
            guard let target = isGlobal ? [] : head.pathAndQuery else { throw RequestError("the request needs a path") }
            if WebSocketHandshake.isRequested(by: head) {
                guard !hasBody else { throw RequestError("a request for a WebSocket takes no body") }
                try upgrade(client, head, target: Bytes(Array(target)))
                return true
            }
            do { response = try answer(head, path: target.prefix { $0 != UInt8(ascii: "?") }) } catch {
                response = Response(error)
            }
        } catch {
            client.requests.format.keepsAlive = false
            response = Response(error)
        }
        response.fields.append("Access-Control-Allow-Origin: \(options.corsOrigin)")
        client.stream.write(response.encoded(as: client.requests.format))
        // The allowance for the download assumes at least 16 KiB a second.
        let seconds = 10 + response.body.count / 16_384
        if client.requests.format.keepsAlive {
            client.deadline = uptime + seconds
        } else {
            end(client, within: seconds)
        }
        return true
    }

    private func upgrade(_ client: Client, _ head: RequestHead, target: Bytes) throws(RequestError) {
        client.stream.write(try WebSocketHandshake.response(to: head))
        // Hubs pass on a client's largest message inside one of their own, and whole records at once.
        let isHub = hub.settings.federationSecret != nil && Hub.isHub(target: target)
        client.codec = WebSocketCodec(
            .server, messageLimit: isHub ? WebSocketClient.messageLimit : options.messageLimit)
        if isHub { client.queueLimit = 64 << 20 }
        client.deadline = nil
        step(.accepted(client.socket, target: target, source: client.source))
        receive(exchange(&client.requests, with: RequestFramer()).input, from: client)
    }

    private func answer(_ head: RequestHead, path: ArraySlice<UInt8>) throws(RequestError) -> Response {
        if head.method == "OPTIONS" {
            let fields = ["Allow", "Access-Control-Allow-Methods"].map { "\($0): \(Self.methods)" }
            return Response(
                status: 204, type: "", fields: fields + ["Access-Control-Allow-Headers: Authorization"], body: [])
        }
        guard head.method == "GET" || head.method == "HEAD" else {
            throw RequestError(status: 405, "the hub answers only \(Self.methods)", field: "Allow: \(Self.methods)")
        }
        switch String(decoding: path, as: UTF8.self) {
        case "/health": return Response(health)
        case "/hubs": return Response(hubs)
        case "/stats": return Response(statistics)
        case "/peers":
            guard let token = options.token else {
                throw RequestError(status: 403, "/peers names networks, so it needs a hub with --token-file")
            }
            // Comparing hashes reveals nothing about the token through timing.
            guard SHA256.hash(Array(head.authorization ?? [])) == SHA256.hash("Bearer ".utf8 + token.storage) else {
                throw RequestError(status: 401, "/peers needs the hub's token", field: "WWW-Authenticate: Bearer")
            }
            return Response(peers)
        default: return try files.response(to: head, path: PercentEncoding.decoded(path))
        }
    }
}
