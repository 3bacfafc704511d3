import MeshChannels
import MeshCore

/// The answers to `channel.history` and `channel.at`.
extension Channel.Node {
    func past(for call: Tab.Call, at now: Instant) throws(Tab.Failure) -> CBOR {
        let arguments: CBOR = call.arguments
        guard call.method == "channel.history" else {
            let time: Instant = .zero + .milliseconds(min(max(try arguments["time"].integer(), 0), .max / 1_000_000))
            return content(of: try arguments["stream"].string(), at: time, now: now).map { CBOR(content: $0) } ?? .null
        }
        let cursor: Bytes? = try arguments["after"].optionalString()
        let last: Channel.EntryID? = cursor.flatMap { Channel.EntryID(String(decoding: $0.slice, as: UTF8.self)) }
        let (stream, limit): (Bytes?, Int) = (try arguments["stream"].optionalString(), try arguments["limit"].count())
        guard cursor == nil || last != nil, let found = history(of: stream, after: last, limit: limit) else {
            throw Tab.Failure("bad-argument", "\"after\" is not the id of an edit that this tab has")
        }
        return .list(found.map { CBOR(revision: $0) })
    }
}

extension CBOR {
    fileprivate init(revision: Channel.Revision) {
        let action: Channel.Revision.Action = revision.action
        self = .object([
            .field("id", .text(Bytes(revision.id.description))), .field("author", CBOR(revision.id.author)),
            .field("time", .time(revision.date.milliseconds)), .field("stream", .bytes(revision.stream)),
            .field("keys", .strings(revision.keys)), .field("type", .word(action.words.type)),
            .field("operation", .word(action.words.operation)),
            .field("values", .list(action.values.map { CBOR(optional: $0) })),
            .field("amount", action.amount.map { .integer($0) } ?? .null),
        ])
    }

    fileprivate init(content: Channel.Content) {
        let map: [CBOR] = content.keys.map { .list([.bytes($0), CBOR(content: content.map[$0] ?? .empty)]) }
        self = .object([
            .field("register", CBOR(optional: content.register.value)),
            .field("counter", .integer(content.counter.value)), .field("set", .strings(content.set.values)),
            .field("log", .strings(content.log.entries.map { $0.value })),
            .field("list", .strings(content.list.elements(in: 0..<content.list.count))),
            .field("text", .bytes(Bytes(content.text.elements(in: 0..<content.text.count)))), .field("map", .list(map)),
        ])
    }
}
