import MeshCore
import MeshHTTP
import MeshRuntime

/// The routes of the replicated store and of the gossip state.
extension ControlHandler {
    package static let keyRoutes: [Route] = [
        Route("PUT /store/KEY...", body: .any) { $0.propose(.put(key: try $1.storeKey, value: Bytes($1.body))) },
        Route("GET /store/KEY...") { $0.read(try $1.storeKey) },
        Route("PUT /store/KEY...?expected=", body: .any) { try $0.swap($1, $1.value("expected"), for: $1.body) },
        Route("PUT /store/KEY...?absent", body: .any) { try $0.swap($1, nil, for: $1.body) },
        Route("POST /store/KEY...?expected-length=", body: .upTo(2 * HTTPRequest.bodyByteLimit)) { handler, request in
            let length = try request.number("expected-length", in: 0...request.body.count) ?? 0
            try handler.swap(request, Array(request.body[..<length]), for: Array(request.body[length...]))
        },
        Route("DELETE /store/KEY...") { $0.propose(.delete(key: try $1.storeKey)) },
        Route("GET /state/KEY...") { $0.mesh.post(.get(Bytes($1.key), $0.replyWithValue)) },
        Route("GET /state/KEY...?follow") { handler, request in
            handler.subscribe(Bytes(request.key)) { subscription in
                subscription.take().map { ["key": .bytes($0.key), "value": $0.value.map { .bytes($0) } ?? .null] }
            }
        },
        Route("PUT /state/KEY...", options: ["life="], body: .any) { handler, request in
            let timeToLive = try request.number("life", in: 1...(1 << 40 - 1)).map { Interval.milliseconds(Int64($0)) }
            handler.set(request, to: Bytes(request.body), timeToLive: timeToLive)
        },
        Route("DELETE /state/KEY...") { $0.set($1, to: nil, timeToLive: nil) },
    ]

    private static let done: HTTPResponse = HTTPResponse(["done": .flag(true)])

    /// Responds to a read with the value, or with 404 if the key is absent.
    private var replyWithValue: Reply<Bytes?> {
        { [reply] result in
            reply(
                makeResponse(to: result) {
                    $0.map { HTTPResponse(bytes: $0.storage) } ?? HTTPResponse(404, "there is no such key")
                })
        }
    }

    /// Responds to a write, with 409 if its condition was not met.
    private var replyWithOutcome: Reply<KeyValueStore.Result> {
        { [reply] result in
            reply(
                makeResponse(to: result) { result in
                    guard case .mismatch(let found) = result else { return Self.done }
                    let value: JSON = found.map { .bytes($0) } ?? .null
                    return HTTPResponse(["error": .text("the key has another value"), "found": value], status: 409)
                })
        }
    }

    private func read(_ key: Bytes) {
        ValueFetches.run(key, on: mesh, reply: replyWithValue) { [mesh] in mesh.post(.read(key, $0)) }
    }

    private func swap(_ request: HTTPRequest, _ expected: [UInt8]?, for value: [UInt8]) throws(RequestError) {
        let key = try request.storeKey
        ValueFetches.run(key, on: mesh, reply: replyWithOutcome) { [mesh] in
            mesh.propose(.compareAndSwap(key: key, expected: expected.map { Bytes($0) }, value: Bytes(value)), $0)
        }
    }

    private func propose(_ operation: KeyValueStore.Operation) { mesh.propose(operation, replyWithOutcome) }

    private func set(_ request: HTTPRequest, to value: Bytes?, timeToLive: Interval?) {
        mesh.post(
            .set(Bytes(request.key), value, timeToLive: timeToLive) { [reply] in
                reply(makeResponse(to: $0) { Self.done })
            })
    }
}

extension HTTPRequest {
    fileprivate var storeKey: Bytes {
        get throws(RequestError) {
            guard key.count <= KeyValueStore.keyByteLimit else {
                throw RequestError(status: 413, "the key is over 1 KiB")
            }
            return Bytes(key)
        }
    }
}
