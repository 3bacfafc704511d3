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

    /// Answers the next request of a client, and returns whether more may follow at once.
    func serveRequest(of client: Client) -> Bool {
        let taken: Result<RequestHead, RequestError>? = client.http.read { framer in
            do throws(RequestError) { return try framer.takeHead(limit: Self.requestLimit).map { .success($0) } } catch
            {
                return .failure(error)
            }
        }
        guard let taken else { return client.http.isEnding }
        var response: Response
        do throws(RequestError) {
            let head = try taken.get()
            _ = try head.host()
            let hasBody = try BodyReader.length(of: head) != 0
            if !client.http.framer.skipBody(of: head, limit: Self.requestLimit) {
                client.http.framer.format.keepsAlive = false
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
            client.http.framer.format.keepsAlive = false
            response = Response(error)
        }
        send(response, to: client)
        return true
    }

    func send(_ response: Response, to client: Client) {
        var response = response
        response.fields.append("Access-Control-Allow-Origin: \(options.corsOrigin)")
        client.stream.write(response.encoded(as: client.http.framer.format))
        client.http.endResponse()
    }

    private func upgrade(_ client: Client, _ head: RequestHead, target: Bytes) throws(RequestError) {
        client.stream.write(try WebSocketHandshake.response(to: head))
        // Hubs pass on a client's largest message inside one of their own, and whole records at once.
        let isHub = hub.settings.federationSecret != nil && Hub.isHub(target: target)
        client.codec = WebSocketCodec(
            .server, messageLimit: isHub ? WebSocketClient.messageLimit : options.messageLimit)
        if isHub { client.queueLimit = 64 << 20 }
        client.http.beginServing()
        step(.accepted(client.socket, target: target, source: client.source))
        receive(exchange(&client.http.framer, with: RequestFramer()).input, from: client)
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
        // An empty path is the same as a slash (RFC 9110, 4.2.3).
        let decoded = path.isEmpty ? [UInt8(ascii: "/")] : PercentEncoding.decoded(path)
        var response: Response
        switch String(decoding: decoded, as: UTF8.self) {
        case "/health": response = Response(health)
        case "/hubs": response = Response(hubs)
        case "/stats": response = Response(statistics)
        case "/peers":
            guard let token = options.token else {
                throw RequestError(status: 403, "/peers names networks, so it needs a hub with --token-file")
            }
            // Comparing hashes reveals nothing about the token through timing.
            guard SHA256.hash(Array(head.authorization ?? [])) == SHA256.hash("Bearer ".utf8 + token.storage) else {
                throw RequestError(status: 401, "/peers needs the hub's token", field: "WWW-Authenticate: Bearer")
            }
            response = Response(peers)
        default: return try files.response(to: head, path: decoded)
        }
        if try head.hasCached(tag: nil) { (response.status, response.body) = (304, []) }
        return response
    }
}
