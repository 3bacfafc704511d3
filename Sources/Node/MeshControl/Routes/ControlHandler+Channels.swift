import MeshCore
import MeshHTTP
import Synchronization
import MeshRuntime

/// The routes under `/channels`.
extension ControlHandler {
    static let channelRoutes: [Route] = addingClosedPaths(to: wholeChannelRoutes + closedChannelRoutes + streamRoutes)

    private static let wholeChannelRoutes: [Route] = [
        Route("GET /channels") { handler, _ in handler.respond { try await handler.mesh.channelNames.json } },
        Route("GET /channels?health") { handler, _ in
            handler.respond { .list(try await handler.mesh.channelHealth.map(\.json)) }
        },
        route("GET /channels/CHANNEL?health") { channel, _ in try await channel.health.json },
        read("GET /channels/CHANNEL") { channel, _ in try await channel.streams.json },
        read("GET /channels/CHANNEL?members") { channel, _ in .list(try await channel.onlineMembers.map(\.json)) },
        read("GET /channels/CHANNEL?sync") { channel, _ in try await channel.syncState.json },
        read("GET /channels/CHANNEL?streams", options: ["after=", "limit="], listStreams),
        read("GET /channels/CHANNEL?history", options: ["after=", "limit="], listHistory),
        Route("GET /channels/CHANNEL?history&all", options: ["after="]) { try $0.readWholeHistory($1) },
        read("GET /channels/CHANNEL?compare=&with=") { channel, request in
            guard let order = try await channel.order(of: request.entryID("compare"), request.entryID("with")) else {
                throw RequestError(status: 404, "this node does not have both entries in this channel")
            }
            return ["order": .text("\(order)")]
        },
        route("PUT /channels/CHANNEL", options: ["open"]) { channel, request in
            try await checkJoin(of: channel, isOpen: request.has("open"))
            try await channel.join()
            return ["joined": .flag(true)]
        },
        route("POST /channels/CHANNEL?leave") { channel, _ in ["left": .flag(try await channel.leave())] },
        route("DELETE /channels/CHANNEL", options: ["force"]) { channel, request in
            if !request.has("force"), await channel.hasOnlyCopy {
                let text: String =
                    "nothing was deleted, because no other node is known to have all of this node's copy; to discard "
                    + "it, add --force, or --everywhere to delete the channel on all nodes"
                throw ErrorResponse(
                    HTTPResponse(["error": .text(text), "reason": "last-copy"], status: 409), description: text)
            }
            return [
                "deleted": .flag(try await channel.delete()),
                "remaining": .list(channel.otherHolders.map { .node($0) }),
            ]
        },
        route("DELETE /channels/CHANNEL?everywhere") { channel, _ in
            ["deleted": .flag(true), "remaining": .list(try await channel.deleteEverywhere().map { .node($0) })]
        },
        route("POST /channels/CHANNEL?accept-loss") { channel, _ in
            try await channel.acceptLoss()
            return ["accepted": .flag(true)]
        },
        route("POST /channels/CHANNEL?checkpoint") { channel, _ in
            ["checkpoint": .number(try await channel.checkpoint().number)]
        },
        route("POST /channels/CHANNEL?pause") { channel, _ in
            ["paused": .flag(true), "member": .flag(try await channel.perform(.pause))]
        },
        route("POST /channels/CHANNEL?resume") { channel, _ in
            ["paused": .flag(false), "member": .flag(try await channel.perform(.resume))]
        },
    ]

    private static let streamRoutes: [Route] = [
        read("GET /channels/CHANNEL/STREAM?history", options: ["after=", "limit="], listHistory),
        Route("GET /channels/CHANNEL/STREAM?history&all", options: ["after="]) { try $0.readWholeHistory($1) },
        Route("GET /channels/CHANNEL/STREAM", options: ["after=", "limit=", "id=", "time="]) { handler, request in
            let isPartial = ["after", "limit", "id", "time"].contains { request.has($0) }
            try isPartial ? handler.readCRDT(request) : handler.readWholeLog(request)
        },
        Route("GET /channels/CHANNEL/STREAM?follow", options: ["after="]) { try $0.followCRDT($1) },
        Route("GET /channels/CHANNEL/STREAM?keys") { $0.readRegisters($1) },
        Route("GET /channels/CHANNEL/STREAM?keys&follow") { $0.followRegisters($1) },
        read("GET /channels/CHANNEL/STREAM?sync") { try await $0.stream(Bytes($1.path[2])).syncState.json },
        Route("POST /channels/CHANNEL/STREAM", options: ["held="], body: .any) { handler, request in
            try handler.edit(request, [.append(Bytes(request.body))])
        },
        Route("PATCH /channels/CHANNEL/STREAM", options: ["held="], body: .any) { try $0.writeRegisters($1) },
        Route("GET /channels/CHANNEL/STREAM/PATH...", options: ["after=", "limit=", "at=", "id=", "raw", "time="]) {
            try $0.readCRDT($1)
        },
        Route("GET /channels/CHANNEL/STREAM/PATH...?follow", options: ["after="]) { try $0.followCRDT($1) },
        Route("POST /channels/CHANNEL/STREAM/PATH...", options: ["held=", "at=", "count="], body: .any) {
            try $0.editCRDT($1)
        },
    ]

    typealias ChannelAction = @Sendable (SharedChannel, HTTPRequest) async throws -> JSON

    static func route(_ pattern: String, options: [String] = [], _ action: @escaping ChannelAction) -> Route {
        Route(pattern, options: options) { handler, request in
            handler.respond {
                try await reportingAbsence { try await action(handler.mesh.channel(Bytes(request.path[1])), request) }
            }
        }
    }

    /// Creates a route that first gives a channel that is new to this node time to sync.
    static func read(_ pattern: String, options: [String] = [], _ action: @escaping ChannelAction) -> Route {
        Route(pattern, options: options) { handler, request in
            let channel = handler.mesh.channel(Bytes(request.path[1]))
            handler.respond(reading: channel) { HTTPResponse(try await action(channel, request)) }
        }
    }

    /// Sends the response to a read, with a warning if the channel lacks edits even after it had time to sync.
    private func respond(reading channel: SharedChannel, _ body: @escaping @Sendable () async throws -> HTTPResponse) {
        respondWith {
            try await Self.reportingAbsence {
                try await channel.catchUp()
                let fields = try await channel.warningFields
                var response: HTTPResponse
                // An entry or a cursor may be unknown because of the missing edits.
                do { response = try await Self.reportingAbsence(body) } catch { response = HTTPResponse(error: error) }
                response.fields += fields
                return response
            }
        }
    }

    /// Turns the error for a channel that this node has left into a 404.
    private static func reportingAbsence<Value>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch MeshError.channelLeft(let text) {
            throw RequestError(status: 404, text)
        }
    }

    private func sharedStream(_ request: HTTPRequest) -> SharedStream {
        mesh.channel(Bytes(request.path[1])).stream(Bytes(request.path[2]))
    }
}

// MARK: - Reading

extension ControlHandler {
    @Sendable private static func listStreams(of channel: SharedChannel, _ request: HTTPRequest) async throws -> JSON {
        let last = try CRDTReader.key(ofCursor: request.text("after"))
        let limit = try request.number("limit", in: 1...CRDTReader.limits.maximum) ?? CRDTReader.limits.standard
        let page = try await channel.inspect { KeyedItem.streams(of: $0, after: last, limit: limit) }
        let items: [JSON] = page.items.map { ["name": .bytes($0.key), "types": $0.sizes.json] }
        return .page(items, next: CRDTReader.cursor(page.last), hasMore: page.hasMore)
    }

    @Sendable private static func listHistory(of channel: SharedChannel, _ request: HTTPRequest) async throws -> JSON {
        let last: Channel.EntryID? = request.has("after") ? try request.entryID("after") : nil
        let limit: Int = try request.number("limit", in: 1...CRDTReader.limits.maximum) ?? CRDTReader.limits.standard
        let stream: Bytes? = request.path.dropFirst(2).first.map { Bytes($0) }
        let found: [Channel.Revision] = try await channel.history(of: stream, after: last, limit: limit + 1)
        var byteCount: Int = 0
        let page: ArraySlice<Channel.Revision> = found.prefix(limit).prefix { revision in
            defer { byteCount += revision.action.values.reduce(0) { $0 + ($1?.count ?? 0) } }
            return byteCount < Channel.Node.pageByteLimit
        }
        let next: String? = (page.last?.id ?? last)?.description
        var json: JSON = .page(page.map(\.json), next: next, hasMore: page.count < found.count)
        json.add("checkpoint", .flag(try await channel.inspect { $0.checkpoint != nil }))
        return json
    }

    /// Each page would decode all edits again.
    private func readWholeHistory(_ request: HTTPRequest) throws {
        let last: Channel.EntryID? = request.has("after") ? try request.entryID("after") : nil
        let (channel, name) = (mesh.channel(Bytes(request.path[1])), request.path.dropFirst(2).first.map { Bytes($0) })
        stream { output in
            try await Self.reportingAbsence {
                try await channel.catchUp()
                output.add(fields: try await channel.warningFields)
                let revisions: [Channel.Revision] = try await channel.history(of: name, after: last)
                if try await channel.inspect({ $0.checkpoint != nil }) {
                    try await output.write(line: ["checkpoint": .flag(true)])
                }
                for revision in revisions { try await output.write(line: revision.json) }
            }
        }
    }

    private func reader(_ request: HTTPRequest) throws -> CRDTReader {
        try CRDTReader(sharedStream(request), request.crdtPath(hasOperation: false).path, request)
    }

    private func readCRDT(_ request: HTTPRequest) throws {
        let reader = try reader(request)
        let id = request.has("id") ? try request.entryID("id") : nil
        let isRaw = request.has("raw")
        respond(reading: reader.stream.channel) { [present = reader] in
            var reader: CRDTReader = present
            try await reader.rewind()
            if let id {
                if !isRaw { try await reader.stream.channel.poll() }
                guard let found = try await reader.stream.entry(id, at: reader.path.keys) else {
                    return HTTPResponse(404, "this node has no such entry in this log")
                }
                return isRaw ? HTTPResponse(bytes: found.entry.value.storage) : HTTPResponse(found.json)
            }
            if isRaw {
                let value = try await reader.inspect { $1.value(of: $0.register) }
                return value.map { HTTPResponse(bytes: $0.storage) } ?? HTTPResponse(404, "the register is empty")
            }
            var json = try await reader.read()
            json.add("types", try await reader.inspect { content, _ in content.sizes }.json)
            return HTTPResponse(json)
        }
    }

    /// Responds with the entries that the log has now, in log order.
    private func readWholeLog(_ request: HTTPRequest) throws {
        let reader = try reader(request)
        stream { output in
            try await Self.reportingAbsence {
                try await reader.stream.channel.catchUp()
                output.add(fields: try await reader.stream.channel.warningFields)
                var cursor: Channel.Log.Cursor? = Channel.Log.Cursor()
                while let next = cursor {
                    let (items, page) = try await reader.entries(after: next, includesLaterArrivals: false)
                    for item in items { try await output.write(line: item) }
                    cursor = page.hasMore ? page.next : nil
                }
            }
        }
    }

    private func followCRDT(_ request: HTTPRequest) throws {
        let reader = try reader(request)
        let isResuming = request.has("after")
        let check: @Sendable () async throws -> Void = {
            try await Self.reportingAbsence {
                guard isResuming else { return try await reader.inspect { _, _ in } }
                try await reader.stream.channel.catchUp()
                _ = try await reader.read()
            }
        }
        follow(reading: reader.stream.channel, after: check) { output in
            try await reader.follow { try await output.write(line: $0) }
        }
    }
}

// MARK: - Editing

extension ControlHandler {
    private func editCRDT(_ request: HTTPRequest) throws {
        let (path, operation) = try request.crdtPath(hasOperation: true)
        let change = try CRDTEdit(path, operation ?? .append, request)
        let (stream, durability) = (sharedStream(request), try request.durability)
        let problem = EditProblem()
        let edits: ChannelRequest.Edits =
            change.fixedEdit.map { .fixed([Channel.EditRequest(stream.name, $0)]) }
            ?? .computed { node in
                switch change.edits(of: stream.name, in: node) {
                case .success(let edits): return edits.map { Channel.EditRequest(stream.name, $0) }
                case .failure(let error):
                    problem.error.withLock { $0 = error }
                    return []
                }
            }
        Task { [reply] in
            // The edit itself reports a failed channel, and rejoins one that this node has left.
            if change.dependsOnState { try? await stream.channel.catchUp() }
            stream.channel.submit(edits, until: durability) { id, result in
                reply(Self.response(id, problem.error.withLock { $0 }.map { .failure($0) } ?? result))
            }
        }
    }

    private func edit(_ request: HTTPRequest, _ edits: [Channel.Edit]) throws {
        let stream = sharedStream(request)
        let requests = edits.map { Channel.EditRequest(stream.name, $0) }
        stream.channel.submit(.fixed(requests), until: try request.durability) { [reply] in reply(Self.response($0, $1))
        }
    }

    /// Returns the response to an edit: the ID of its first operation, and the number of acknowledgements.
    private static func response(_ id: Channel.EntryID?, _ result: Result<Int, MeshError>) -> HTTPResponse {
        switch (id, result) {
        case (let id, .success(let count)):
            return HTTPResponse(["held": .count(count), "id": id.map { .text($0.description) } ?? .null])
        case (let id?, .failure(.outcomeUnknown)):
            let reason = "the edit is applied on this node, but too few other nodes have stored it so far"
            let json: JSON = ["error": .text(reason), "isDefinite": .flag(false), "id": .text(id.description)]
            return HTTPResponse(json, status: 504)
        case (_, .failure(.tooLarge)):
            let reason =
                "the edit is too large, and nothing happened: a log entry, a register value or an insertion into a "
                + "stream's own text may have 8 MiB, anything else must fit in one message, including a "
                + "\"replace\" that removes text; split it, for example into \"remove\" and \"insert\""
            return HTTPResponse(["error": .text(reason), "isDefinite": .flag(true)], status: 413)
        case (_, .failure(let error)): return HTTPResponse(error: error)
        }
    }
}

/// Carries the reason for not making an edit from its computation to its completion.
private final class EditProblem: Sendable {
    let error: Mutex<MeshError?> = Mutex(nil)
}

// MARK: - The registers of a map

extension ControlHandler {
    private func writeRegisters(_ request: HTTPRequest) throws {
        let edits: [Channel.Edit] = try HTTPRequest.fields(request.body[...], limit: 4_096).map {
            .at(Bytes($0.name), .write($0.value.map { Bytes($0) }))
        }
        try edit(request, edits)
    }

    private func readRegisters(_ request: HTTPRequest) {
        stream { [source = sharedStream(request)] output in
            try await Self.reportingAbsence {
                try await source.channel.catchUp()
                output.add(fields: try await source.channel.warningFields)
                for (key, value) in try await source.registers { try await output.write(line: Self.line(key, value)) }
            }
        }
    }

    /// Streams a line for every key, then one for every change; a slow reader skips intermediate values.
    private func followRegisters(_ request: HTTPRequest) {
        let source = sharedStream(request)
        let check: @Sendable () async throws -> Void = {
            try await Self.reportingAbsence { try await source.channel.inspect { _ in } }
        }
        follow(reading: source.channel, after: check) { output in
            var before: [Bytes: Bytes] = [:]
            try await source.onEveryChange {
                let values = try await source.registers
                for (key, value) in values where before.removeValue(forKey: key) != value {
                    try await output.write(line: Self.line(key, value))
                }
                for key in before.keys.sorted() { try await output.write(line: Self.line(key, nil)) }
                before = Dictionary(uniqueKeysWithValues: values)
                // Each pass reads all keys, so the changes of a large map have to coalesce.
                if values.count > 128 { try await Task.sleep(for: .microseconds(100 * min(values.count, 10_000))) }
            }
        }
    }

    private static func line(_ key: Bytes, _ value: Bytes?) -> JSON {
        ["key": .bytes(key), "value": value.map { .bytes($0) } ?? .null]
    }
}

extension SharedStream {
    /// The last value written to each key of the map, sorted by key; read in one step, so that no batch is split.
    fileprivate var registers: [(Bytes, Bytes)] {
        get async throws(MeshError) {
            try await channel.inspect { [name] node in
                node.storedContent(of: name).map.compactMap { key, content in
                    node.value(of: content.register).map { (key, $0) }
                }
            }
        }
    }
}

extension HTTPRequest {
    fileprivate var durability: SharedChannel.Durability {
        get throws { .heldBy(try number("held", in: 0...Int(Int32.max)) ?? 0) }
    }

    fileprivate func entryID(_ name: String) throws -> Channel.EntryID {
        guard let id = text(name).flatMap({ Channel.EntryID($0) }) else {
            throw RequestError("\"\(name)\" is not an entry id, which has the form AUTHOR:SEQUENCE:HASH")
        }
        return id
    }

    /// Parses the segments after the stream; without any, the path is the stream's log.
    fileprivate func crdtPath(hasOperation: Bool) throws -> (path: CRDTPath, operation: CRDTPath.Operation?) {
        var words = path.dropFirst(3).map { Bytes($0) }[...]
        guard !words.isEmpty else { return (CRDTPath(), nil) }
        let result: (CRDTPath, CRDTPath.Operation?)
        do throws(CRDTPath.ParseError) {
            let path = try CRDTPath(taking: &words, trailingCount: hasOperation ? 1 : 0)
            result = (path, hasOperation ? try path.operation(words.popFirst()) : nil)
        } catch {
            throw RequestError("\(error)")
        }
        guard let extra = words.first else { return result }
        throw RequestError(
            "unexpected \"\(extra)\" in the path; GET a type, or POST an operation with its value as body")
    }
}

extension [Bytes] {
    fileprivate var json: JSON { .list(map { .bytes($0) }) }
}
