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

    func encoded(hasBody: Bool) -> [UInt8] {
        let reasons: [Int: String] = [
            200: "OK", 304: "Not Modified", 400: "Bad Request", 401: "Unauthorized", 403: "Forbidden", 404: "Not Found",
            405: "Method Not Allowed", 426: "Upgrade Required", 431: "Request Header Fields Too Large",
        ]
        let content = status == 304 ? [] : ["Content-Type: \(type)", "Content-Length: \(body.count)"]
        let common = ["Cache-Control: no-cache", "X-Content-Type-Options: nosniff"]
        let lines = ["HTTP/1.1 \(status) \(reasons[status] ?? "Error")"] + content + common + fields + ["", ""]
        return Array(lines.joined(separator: "\r\n").utf8) + (hasBody ? body : [])
    }
}

/// HTTP requests, and the upgrade to WebSocket.
extension HubServer {
    /// Answers the next request of a client, and returns whether there was a complete one.
    func serveRequest(of client: Client) -> Bool {
        guard client.codec == nil, !client.isEnding, !client.request.isEmpty else { return false }
        var (response, hasBody, keepsAlive): (Response, Bool, Bool) = (Response(.null), true, false)
        do throws(RequestError) {
            let limits = RequestHead.Limits(head: 16_384, body: 0)
            guard let head = try RequestHead.parse(client.request[...], limits: limits) else { return false }
            client.request = Array(client.request[head.bodyStart...])
            hasBody = head.method != "HEAD"
            _ = try head.host()
            guard let target = head.pathAndQuery, !head.hasTransferEncoding else {
                throw RequestError("the request needs a path, and takes no body")
            }
            if WebSocketHandshake.isRequested(by: head) {
                try upgrade(client, head, target: Bytes(Array(target)))
                return true
            }
            keepsAlive = head.keepsAlive
            response = try answer(head, path: target.prefix { $0 != UInt8(ascii: "?") })
        } catch {
            response = Response(error)
        }
        response.fields.append("Access-Control-Allow-Origin: \(options.corsOrigin)")
        if !keepsAlive { response.fields.append("Connection: close") }
        client.stream.write(response.encoded(hasBody: hasBody))
        // The allowance for the download assumes at least 16 KiB a second.
        let seconds = 10 + response.body.count / 16_384
        if keepsAlive { client.deadline = uptime + seconds } else { end(client, within: seconds) }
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
        receive(client.request[...], from: client)
        client.request = []
    }

    private func answer(_ head: RequestHead, path: ArraySlice<UInt8>) throws(RequestError) -> Response {
        guard head.method == "GET" || head.method == "HEAD" else {
            throw RequestError(status: 405, "the hub answers only GET and HEAD", field: "Allow: GET, HEAD")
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
