import MeshCore
import MeshHTTP
import MeshServices
import MeshVault
import MeshRuntime

/// The routes of the vault and of its shared documents.
extension ControlHandler {
    static let vaultRoutes: [Route] = objectRoutes + collectionRoutes + batchRoutes + documentRoutes

    private static let objectRoutes: [Route] = [
        route("GET", .get) { success, _, info in
            var response = HTTPResponse(bytes: success.value.storage)
            response.fields = "Mesh-Confirmed: \(info.isConfirmed)\r\n"
            return response
        },
        route("GET", .get, form: "described") { success, _, info in
            HTTPResponse(bytes: Array("\(info.json)\n".utf8) + success.value.storage)
        },
        route("GET", .get, form: "json") { success, _, info in
            var json = info.json
            json.add("value", .bytes(success.value))
            return HTTPResponse(json)
        },
        route("GET /vault/NAME...?info", ["owner="]) { vault, request in
            HTTPResponse(try await vault.info(of: Bytes(request.key), owner: request.publicKey("owner")).json)
        },
        route("GET /vault/NAME...?stored", ["owner="]) { vault, request in
            HTTPResponse(bytes: try await vault.stored(Bytes(request.key), owner: request.publicKey("owner")).bytes)
        },
        route("PUT", .put) { _, _, info in HTTPResponse(info.json) },
        route("PUT /vault/NAME...?restore", ["space=", "overwrite", "force", "expires=", "metadata="], body: .any) {
            vault, request in
            let restored = try await vault.restore(
                Bytes(request.body), named: Bytes(request.key), in: request.space,
                expires: request.instant("expires"), metadata: request.texts("metadata") ?? [:],
                overwrite: request.has("overwrite"), force: request.has("force"))
            var json: JSON = restored?.info.json ?? ["name": .bytes(Bytes(request.key))]
            json.add("result", .text((restored?.result ?? .expired).rawValue))
            return HTTPResponse(["objects": .list([json])])
        },
        route("DELETE", .delete) { _, _, _ in HTTPResponse(["done": .flag(true)]) },
        route("POST", .grant, respond: accessChange), route("POST", .revoke, respond: accessChange),
    ]

    private static let collectionRoutes: [Route] = [
        route("GET /vault", ["owner=", "prefix=", "space="]) { vault, request in
            let (owner, space) = (try request.publicKey("owner"), request.has("space") ? try request.space : nil)
            return response(try await vault.list(owner: owner, prefix: request.namePrefix, space: space))
        },
        route("GET /vault?stats", ["owner=", "prefix="]) { vault, request in
            HTTPResponse(try await vault.statistics(owner: request.publicKey("owner"), prefix: request.namePrefix).json)
        },
        route("GET /vault?search=", ["owner=", "prefix=", "space=", "names"]) { vault, request in
            let (text, owner) = (Bytes(request.value("search") ?? []), try request.publicKey("owner"))
            let space = request.has("space") ? try request.space : nil
            return response(
                try await vault.search(
                    for: text, inValues: !request.has("names"), owner: owner, prefix: request.namePrefix, space: space))
        },
        Route("GET /vault?backup", options: ["force"]) { handler, request in
            handler.stream(contentType: "application/octet-stream") { [vault = handler.mesh.vault] output in
                do throws(VaultError) {
                    try await vault.backup(force: request.has("force")) { bytes throws(VaultError) in
                        do { try await output.write(bytes) } catch { throw VaultError(MeshError.cancelled) }
                    }
                } catch {
                    var json: JSON = error.json
                    json.add("silent", .list(error.silentNodes.map { .node($0) }))
                    throw ErrorResponse(HTTPResponse(json, status: error.status), description: error.description)
                }
            }
        },
        route("POST /vault?restore", ["overwrite", "force"], body: .upTo(64 << 20)) { vault, request in
            let results = try await vault.restore(
                request.body, overwrite: request.has("overwrite"), force: request.has("force"))
            let objects: [JSON] = results.map { restored in
                var json = restored.info.json
                json.add("result", .text(restored.result.rawValue))
                json.add("missingGrants", .list(restored.missingGrants.map { $0.json }))
                return json
            }
            return HTTPResponse(["objects": .list(objects)])
        },
    ]

    private static let batchRoutes: [Route] = [
        Route("GET /vault/NAME...?follow", options: ["owner="]) { handler, request in
            let owner = try request.publicKey("owner")
            do throws(VaultError) {
                handler.report(try handler.mesh.vault.watch(Bytes(request.key), owner: owner))
            } catch {
                handler.reply(HTTPResponse(error.json, status: error.status))
            }
        },
        Route("GET /vault?follow", options: ["owner=", "prefix="]) { handler, request in
            handler.report(handler.mesh.vault.watch(prefix: request.namePrefix, owner: try request.publicKey("owner")))
        },
        route("POST /vault?get", ["owner="], body: .any) { vault, request in
            let names: [Bytes] = try request.items(#"["NAME", ...]"#) { bytes(of: $0) }
            return response(await vault.readAll(names, owner: try request.publicKey("owner"))) { read in
                var json = read.info.json
                json.add("value", .bytes(read.value))
                return json
            }
        },
        route("POST /vault?put", ["owner=", "space=", "force"], body: .any) { vault, request in
            let objects: [(name: Bytes, value: Bytes)] = try request.items(#"[{"name":"NAME","value":"VALUE"}, ...]"#) {
                guard let name = bytes(of: $0["name"]), let value = bytes(of: $0["value"]),
                    case .object(let members) = $0, members.count == 2
                else { return nil }
                return (name, value)
            }
            let results = try await vault.putAll(
                objects, owner: request.publicKey("owner"), in: request.space, force: request.has("force"))
            return response(results) { $0.json }
        },
        route("DELETE /vault?prefix=", ["owner=", "force"]) { vault, request in
            let results = try await vault.deleteAll(
                withPrefix: request.namePrefix, owner: request.publicKey("owner"), force: request.has("force"))
            return response(results) { _ in nil }
        },
        route("DELETE /vault?all", ["force"]) { vault, request in
            response(try await vault.deleteEverything(force: request.has("force"))) { _ in nil }
        },
    ]

    private static let documentRoutes: [Route] = [
        route("PUT /documents/NAME...", []) { vault, request in
            try await vault.createDocument(Bytes(request.key))
            return HTTPResponse(["done": .flag(true)])
        },
        route("DELETE /documents/NAME...", ["owner="]) { vault, request in
            try await request.document(in: vault).delete()
            return HTTPResponse(["done": .flag(true)])
        },
        route("GET /documents/NAME...", ["owner="]) { vault, request in
            let entries: [JSON] = try await request.document(in: vault).entries.map { entry in
                ["author": .node(entry.author), "value": entry.value.map { .bytes($0) } ?? .null]
            }
            return HTTPResponse(["entries": .list(entries)])
        },
        route("GET /documents/NAME...?stored", ["owner="]) { vault, request in
            HTTPResponse(bytes: try await request.document(in: vault).stored().bytes)
        },
        route("POST /documents/NAME...", ["owner="], body: .any) { vault, request in
            let document = try request.document(in: vault)
            try await document.append(Bytes(request.body))
            return HTTPResponse(["done": .flag(true)])
        },
        route("POST /documents/NAME...?send", ["owner="], body: .any) { vault, request in
            HTTPResponse([
                "sent": .flag(true), "id": .id(try await request.document(in: vault).send(Bytes(request.body))),
            ])
        },
        Route("GET /documents/NAME...?messages", options: ["owner="]) { handler, request in
            let document: VaultDocument = try request.document(in: handler.mesh.vault)
            let messages: AsyncThrowingStream<Mesh.Message, any Error> = document.subscribe()
            handler.follow(after: { try await withStatus { _ = try await document.keys(isConfirmed: false) } }) {
                output in
                try await withStatus {
                    for try await message in messages { try await output.write(line: message.json) }
                }
            }
        },
        route("POST /documents/NAME...?grant=", ["role="]) { vault, request in
            try await request.document(in: vault).add(request.requiredKey("grant"), as: request.role)
            return HTTPResponse(["done": .flag(true)])
        },
        route("POST /documents/NAME...?revoke=", []) { vault, request in
            HTTPResponse([
                "hadGrant": .flag(try await request.document(in: vault).remove(request.requiredKey("revoke")))
            ])
        },
    ]

    private static func route(
        _ pattern: String, _ options: [String], body: Route.Body = .none,
        _ serve: @escaping @Sendable (VaultStore, HTTPRequest) async throws -> HTTPResponse
    ) -> Route {
        Route(pattern, options: options, body: body) { handler, request in
            handler.respondWith { [vault = handler.mesh.vault] in
                do { return try await serve(vault, request) } catch let error as VaultError {
                    return HTTPResponse(error.json, status: error.status)
                }
            }
        }
    }

    /// - Parameter form: The flag that selects this form of the response.
    private static func route(
        _ method: String, _ call: Vault.Call, form: String? = nil,
        respond: @escaping @Sendable (Vault.Success, _ unreached: [NodeID], VaultStore.Info) -> HTTPResponse
    ) -> Route {
        let query: String = (form ?? call.subject?.routeOption).map { "?\($0)" } ?? ""
        return route("\(method) /vault/NAME...\(query)", call.routeOptions, body: call == .put ? .any : .none) {
            let result = try await $0.serve(call.request(Bytes($1.key), Bytes($1.body), $1.arguments))
            return respond(result.success, result.unreached, result.info)
        }
    }

    private static func withStatus(_ body: () async throws -> Void) async throws {
        do { try await body() } catch let error as VaultError {
            throw RequestError(status: error.status, error.description)
        }
    }

    private func report(_ watch: VaultStore.Watch) {
        follow { output in
            for await change in watch { try await output.write(line: change.json) }
        }
    }

    /// The inverse of `JSON.bytes`.
    private static func bytes(of json: JSON?) -> Bytes? {
        if let text = json?.string { return Bytes(text) }
        guard let digits = json?["hex"]?.string else { return nil }
        return Bytes(hexadecimalDigits: digits)
    }

    private static func response<Success>(
        _ results: [VaultStore.BatchResult<Success>], _ describe: (Success) -> JSON?
    ) -> HTTPResponse {
        let objects: [JSON] = results.map { item in
            switch item.result {
            case .success(let success): return describe(success) ?? ["name": .bytes(item.name), "done": .flag(true)]
            case .failure(let error):
                var json = error.json
                json.add("name", .bytes(item.name))
                return json
            }
        }
        return HTTPResponse(["objects": .list(objects)])
    }

    @Sendable private static func accessChange(_ success: Vault.Success, unreached: [NodeID], _ info: VaultStore.Info)
        -> HTTPResponse
    {
        var json = info.json
        json.add("hadGrant", .flag(success.hadGrant))
        json.add("droppedValue", .flag(success.droppedValue))
        json.add("unreached", .list(unreached.map { .node($0) }))
        return HTTPResponse(json)
    }

    private static func response(_ listing: VaultStore.Listing) -> HTTPResponse {
        var json: JSON = ["objects": .list(listing.objects.map { $0.json })]
        json.add("corrupt", .count(listing.corruptCount))
        json.add("confirmed", .flag(listing.isConfirmed))
        if listing.isPartial { json.add("partial", .flag(true)) }
        return HTTPResponse(json)
    }
}

extension VaultError {
    fileprivate var json: JSON {
        ["error": .text(description), "reason": .text(reason.rawValue), "isDefinite": .flag(isDefinite)]
    }

    /// The HTTP status; as for other routes, 504 means that the outcome is unknown.
    fileprivate var status: Int {
        guard isDefinite else { return 504 }
        switch reason {
        case .notFound: return 404
        case .accessDenied: return 403
        case .conflict, .corrupt: return 409
        case .invalidArgument: return 400
        case .tooLarge: return 413
        case .unavailable, .unconfirmed: return 503
        case .cryptographyFailed: return 500
        case .noSpace: return 507
        }
    }
}

extension HTTPRequest {
    fileprivate var namePrefix: Bytes { Bytes(value("prefix") ?? []) }

    /// Parses the body as a JSON list, all of whose items must be valid.
    fileprivate func items<Item>(_ form: String, _ parse: (JSON) -> Item?) throws(RequestError) -> [Item] {
        let list = (try? JSON(parsing: body))?.array
        guard let items = list?.compactMap(parse), items.count == list?.count else {
            throw RequestError("the objects must be given as JSON of the form \(form)")
        }
        return items
    }

    fileprivate var space: VaultStore.Space {
        get throws(RequestError) {
            guard let space = VaultStore.Space(rawValue: text("space") ?? "private") else {
                throw RequestError("the space must be private, shared, public or frozen")
            }
            return space
        }
    }

    fileprivate var role: VaultStore.Role {
        get throws(RequestError) {
            guard let role = VaultStore.Role(rawValue: text("role") ?? "reader") else {
                throw RequestError("the role must be reader or writer")
            }
            return role
        }
    }

    fileprivate func document(in vault: VaultStore) throws -> VaultDocument {
        vault.document(Bytes(key), owner: try publicKey("owner") ?? vault.identity.publicKey)
    }
}
