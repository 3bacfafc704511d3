import MeshCore
import MeshHTTP
import Synchronization
import MeshRuntime

/// The routes for a node's peers, lifecycle, events and log entries.
extension ControlHandler {
    static let nodeRoutes: [Route] = [
        Route("GET /peers") { handler, _ in handler.inspect { HTTPResponse(Mesh.Status($0).peersJSON) } },
        Route("POST /peers/NODE?disconnect") { handler, request in
            let peer = try request.node(at: 1)
            handler.respond { ["changed": .flag(try await handler.mesh.disconnect(from: peer))] }
        },
        Route("POST /peers/NODE?connect") { handler, request in
            let peer = try request.node(at: 1)
            handler.respond { ["changed": .flag(try await handler.mesh.connect(to: peer))] }
        },
        Route("POST /peers", options: ["min=", "max="]) { handler, request in
            let (min, max) = (try request.number("min", in: 0...Int.max), try request.number("max", in: 0...Int.max))
            guard min != nil || max != nil else { throw RequestError("name a limit: ?min=N or ?max=N") }
            handler.respond {
                try await handler.mesh.setPeerLimits(min: min, max: max)
                return try await handler.mesh.status.peersJSON
            }
        },
        Route("POST /pause") { handler, _ in handler.respond { ["changed": .flag(try await handler.mesh.pause())] } },
        Route("POST /resume") { handler, _ in handler.respond { ["changed": .flag(try await handler.mesh.resume())] } },
        Route("GET /events?follow") { handler, _ in
            let notices = handler.mesh.notices
            handler.follow { output in for await notice in notices { try await output.write(line: notice.json) } }
        },
        Route("GET /errors") { handler, _ in
            handler.reply(HTTPResponse(.list(handler.mesh.problems.current.map(\.json))))
        },
        Route("DELETE /errors/KIND") { handler, request in
            let kind = Mesh.Problem.Kind(String(decoding: request.path[1], as: UTF8.self))
            handler.respond {
                let count = try handler.mesh.problems.acknowledge(kind)
                await handler.mesh.shareWarnings()
                return ["acknowledged": .count(count)]
            }
        },
        Route("GET /errors?follow") { handler, _ in handler.followErrors() },
        Route("GET /log", options: ["after=", "limit="]) { handler, request in
            let after = try request.number("after", in: 0...Int.max).map { Raft.LogIndex(UInt64($0)) }
            let limit = try request.number("limit", in: 1...10_000) ?? 100
            handler.respond { [mesh = handler.mesh] in
                .list(try await lines(of: mesh.logEntries(after: after, limit: limit), in: mesh, past: nil))
            }
        },
        Route("GET /log?follow", options: ["after="]) { handler, request in
            handler.followLog(after: try request.number("after", in: 0...Int.max).map { Raft.LogIndex(UInt64($0)) })
        },
    ]

    /// Responds with each entry that the node applies after an index, or from now on.
    private func followLog(after index: Raft.LogIndex?) {
        let (mesh, events) = (mesh, mesh.events { $0.kind == .applied })
        let start = Mutex(Raft.LogIndex.zero)
        let begin: @Sendable () async throws -> Void = {
            guard let applied = try await mesh.inspect({ $0.node.raft?.appliedIndex ?? $0.bft?.appliedIndex }) else {
                throw mesh.configuration.bft == nil ? MeshError.switchedOff("the replicated log") : .notRunning
            }
            start.withLock { $0 = applied }
        }
        follow(after: begin) { output in
            let past: Raft.LogIndex = start.withLock { $0 }
            var position = try await Self.writeEntries(of: mesh, after: index ?? past, past: past, to: output)
            for await event in events where event.index ?? .zero > position {
                position = try await Self.writeEntries(of: mesh, after: position, past: past, to: output)
            }
        }
    }

    /// Describes entries without the values that the store no longer has.
    ///
    /// - Parameter past: The last entry before a follower began, which sees the later ones as they were; `nil` for all.
    private static func lines(of entries: [Mesh.LogEntry], in mesh: Mesh, past: Raft.LogIndex?) async throws -> [JSON] {
        let old: [Mesh.LogEntry] = Array(entries.prefix { $0.index <= past ?? $0.index })
        let erased: [Bool] = old.isEmpty ? [] : try await mesh.haveErasedValues(old)
        return entries.indices.map { entries[$0].json(isErased: $0 < erased.count && erased[$0]) }
    }

    /// Writes all applied entries after an index, and returns the index of the last one.
    private static func writeEntries(
        of mesh: Mesh, after index: Raft.LogIndex, past: Raft.LogIndex, to output: ResponseStream
    ) async throws -> Raft.LogIndex {
        var position = index
        while true {
            let entries = try await mesh.logEntries(after: position, limit: 1_000)
            guard let first = entries.first, let last = entries.last else { return position }
            if first.index != position.next {
                try await output.write(line: ["index": .number(first.index.rawValue - 1), "kind": "compacted"])
            }
            for line in try await lines(of: entries, in: mesh, past: past) { try await output.write(line: line) }
            position = last.index
        }
    }

    /// Responds with the current problems, and then with each new error.
    private func followErrors() {
        let errors = mesh.errors
        let current = mesh.problems.current
        follow { output in
            for problem in current { try await output.write(line: problem.json) }
            for await problem in errors where !current.contains(problem) { try await output.write(line: problem.json) }
        }
    }
}

extension Mesh.Event {
    fileprivate var json: JSON {
        var object: JSON = ["kind": .text(kind.name), "time": .time(time)]
        object.add("peer", peer.map { .node($0) })
        object.add("text", text.map { .text($0) })
        object.add("id", messageID.map { .id($0) })
        object.add("problem", problem?.json)
        object.add("message", message?.json)
        return object
    }
}

extension Mesh.Message {
    var json: JSON {
        var object: JSON = [
            "from": .node(sender), "id": .id(id), "toAll": .flag(!isDirect), "path": .list(path.map { .node($0) }),
            "hops": .count(hops), "ttl": .count(timeToLive), "sent": .time(sent), "text": .bytes(payload),
        ]
        guard let signer else { return object }
        object.add("signer", .text("\(signer)"))
        object.add("sealed", .flag(isSealed))
        object.add("recipients", .list(recipients.map { .node($0.id) }))
        return object
    }
}

extension Mesh.LogEntry {
    fileprivate func json(isErased: Bool) -> JSON {
        var object: JSON = ["index": .number(index.rawValue), "term": .number(term.rawValue), "time": .time(timestamp)]
        object.add("created", .time(created))
        switch payload {
        case .noOp: object += ["kind": "no-op"]
        case .elided: object += ["kind": "elided"]
        case .configuration(let group): object += ["kind": "configuration", "text": .text("\(group)")]
        case .command(let command):
            object += ["kind": "command", "command": isErased ? .null : .bytes(command)]
            object.add("text", operation.map { .text(isErased ? Self.textWithoutValues($0) : "\($0)") })
        }
        return object
    }
}

extension Mesh.LogEntry {
    private static func textWithoutValues(_ operation: KeyValueStore.Operation) -> String {
        switch operation {
        case .put(let key, _): "put \(key) (erased)"
        case .compareAndSwap(let key, _, _): "cas \(key) (erased)"
        case _: "\(operation)"
        }
    }
}

extension JSON {
    /// A message's id with its whole number; its description has only the part that counts from 1 after each start.
    static func id(_ id: Broadcast.MessageID) -> JSON { .text("\(id.origin)#\(id.number)") }
}
