import MeshCore
import MeshCryptography
import MeshDHT
import MeshHTTP
import MeshServices
import MeshRuntime

/// The routes of the distributed hash table.
extension ControlHandler {
    private typealias Table = DistributedHashTable

    static let dhtRoutes: [Route] = [
        Route("GET /dht/KEY...", options: DHT.Call.get.routeOptions + ["json"]) { try $0.get($1) },
        Route("GET /dht/KEY...?follow", options: ["owner=", "owned", "immutable"]) { try $0.watch($1) },
        Route("PUT /dht/KEY...", options: DHT.Call.put.routeOptions, body: .any) {
            try $0.write(.put, to: try $0.key(of: $1), $1)
        },
        Route("DELETE /dht/KEY...", options: DHT.Call.delete.routeOptions) {
            try $0.write(.delete, to: try $0.key(of: $1), $1)
        },
        Route("POST /dht?immutable", options: ["life=", "replicas=", "timeout="], body: .any) { handler, request in
            // Hashing would block the server's thread for longer than the largest value needs.
            try checkSize(request.body.count)
            try handler.write(.put, to: .hash(of: Bytes(request.body)), request)
        },
        Route("POST /dht?query=", options: ["timeout="], body: .any) { try $0.query($1) },
    ]

    private static func checkSize(_ count: Int) throws(RequestError) {
        guard count > DHT.valueByteLimit else { return }
        throw RequestError(status: 413, "the value has \(count) bytes, and the DHT stores at most 256 KiB; split it")
    }

    private func key(of request: HTTPRequest) throws -> Table.Key {
        guard ["owner", "owned", "immutable"].count(where: request.has) <= 1 else {
            throw RequestError("a key is either owned or immutable, and has one owner")
        }
        if request.has("immutable") { return .immutable(String(decoding: request.key, as: UTF8.self)) }
        if request.has("owned"), let own = mesh.publicKey { return .owned(Bytes(request.key), by: own) }
        guard let owner = try request.publicKey("owner") else { return .named(Bytes(request.key)) }
        return .owned(Bytes(request.key), by: owner)
    }

    private func address(of key: Table.Key) throws(RequestError) -> DHT.Key {
        do throws(Table.Failure) { return try key.address } catch { throw RequestError(error.description) }
    }

    /// Runs a command with the request's timeout, and responds with what `body` makes of its outcome.
    private func run(
        _ request: HTTPRequest, _ command: (_ timeout: Interval) throws -> (UInt64) -> DHT.Command,
        _ body: @escaping @Sendable (DHT.Outcome) -> HTTPResponse
    ) throws {
        let timeout: Interval = try request.arguments.duration(.timeout) ?? Table.defaultTimeout
        mesh.dht.request(timeout, try command(timeout)) { [reply] result in
            switch result {
            case .success(let outcome): reply(body(outcome))
            case .failure(let failure): reply(Self.response(to: failure))
            }
        }
    }

    private func get(_ request: HTTPRequest) throws {
        let (address, isJSON) = (try address(of: try key(of: request)), request.has("json"))
        try run(request, { try DHT.Call.get.command(address, nil, request.arguments, timeout: $0) }) { outcome in
            guard case .found(let record) = outcome, let value = record.value else {
                return HTTPResponse(404, "there is no such key")
            }
            if isJSON { return HTTPResponse(Self.json(of: Table.Entry(record), at: address)) }
            var response = HTTPResponse(bytes: value.storage)
            response.fields = "Mesh-Sequence: \(record.sequence)\r\n"
            return response
        }
    }

    private func write(_ call: DHT.Call, to key: Table.Key, _ request: HTTPRequest) throws {
        try Self.checkSize(request.body.count)
        let address: DHT.Key = try address(of: key)
        try run(request, { try call.command(address, Bytes(request.body), request.arguments, timeout: $0) }) {
            outcome in
            guard case .stored(let record, let replicas) = outcome else {
                return Self.response(to: .unconfirmed(silent: []))
            }
            return HTTPResponse([
                "key": Self.json(of: record.key), "sequence": .number(record.sequence),
                "replicas": Self.json(of: replicas),
            ])
        }
    }

    private func watch(_ request: HTTPRequest) throws {
        let key = try key(of: request)
        let address = try address(of: key)
        let changes: AsyncStream<Table.Change>
        do throws(Table.Failure) { changes = try mesh.dht.watch(key) } catch { return reply(Self.response(to: error)) }
        follow { [mesh] output in
            for await change in changes {
                switch change {
                case .value(let entry): try await output.write(line: Self.json(of: entry, at: address))
                case .absent: try await output.write(line: Self.json(of: nil, at: address))
                case .interrupted(let failure):
                    try await output.write(line: ["key": Self.json(of: address), "interrupted": .text("\(failure)")])
                }
            }
            try Task.checkCancellation()
            // A node that keeps running ends the stream only if the table's disk has failed.
            do throws(Table.Failure) { _ = try mesh.dht.watch(key) } catch {
                if case .node(.storage(let failure)) = error { throw failure }
            }
        }
    }

    private func query(_ request: HTTPRequest) throws {
        let (topic, payload) = (Bytes(request.value("query") ?? []), Bytes(request.body))
        try run(request, { timeout in { .query(id: $0, topic: topic, payload, timeout: timeout) } }) { outcome in
            guard case .gathered(let responses, let silent) = outcome else {
                return Self.response(to: .timedOut(silent: []))
            }
            let answers = responses.compactMap { response in response.value.map { ("\(response.node)", JSON.bytes($0)) }
            }
            let declined = responses.filter { $0.value == nil }.map(\.node)
            return HTTPResponse([
                "answers": .object(answers), "declined": Self.json(of: declined), "silent": Self.json(of: silent),
            ])
        }
    }

    // MARK: - Responses

    private static func json(of nodes: [NodeID]) -> JSON { .texts(nodes.map(\.description)) }

    private static func json(of key: DHT.Key) -> JSON {
        guard key.kind == .immutable, let hash = Hash256(bytes: key.name.storage) else { return .bytes(key.name) }
        return .text(hash.hexadecimalText)
    }

    private static func json(of entry: Table.Entry?, at key: DHT.Key) -> JSON {
        guard let entry else { return ["key": json(of: key), "value": .null] }
        return [
            "key": json(of: key), "value": .bytes(entry.value), "sequence": .number(entry.sequence),
            "origin": entry.origin.map { .text("\($0)") } ?? .null, "expires": .time(entry.expires),
        ]
    }

    private static func response(to failure: Table.Failure) -> HTTPResponse {
        var body: JSON = ["error": .text(failure.description), "isDefinite": .flag(failure.isDefinite)]
        let status: Int
        switch failure {
        case .node(let error): return HTTPResponse(error: error)
        case .invalid: status = 400
        case .mismatch(let sequence):
            status = 409
            body.add("sequence", .number(sequence))
        case .quotaExceeded: status = 413
        case .cryptography: status = 500
        case .timedOut, .unavailable, .contended, .unconfirmed:
            status = failure.isDefinite ? 503 : 504
            body.add("silent", json(of: failure.silentNodes))
        }
        return HTTPResponse(body, status: status)
    }
}
