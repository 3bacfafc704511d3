import MeshCore
import MeshPortable

extension Tab {
    /// A CRDT, or the members of a closed channel, whose value or change the host is sent after every change.
    struct Watch: Sendable {
        private enum Kind: Sendable { case register, counter, set, list, text, map, log, members }

        let channel: Bytes
        let stream: Bytes
        private let path: [Bytes]
        private let kind: Kind
        var isStale: Bool = true
        private var last: CBOR?
        /// The entries of a log that the host has.
        private var entries: [Channel.EntryID] = []
        /// The text or the list that the host has.
        private var text: Channel.Text = Channel.Content.empty.text
        private var list: Channel.List<Bytes> = Channel.Content.empty.list

        init(_ arguments: CBOR, in channel: Bytes) throws(Failure) {
            self.channel = channel
            stream = try arguments["stream"].string()
            path = try arguments["path"].strings()
            switch try arguments["type"].string() {
            case "register": kind = .register
            case "counter": kind = .counter
            case "set": kind = .set
            case "list": kind = .list
            case "text": kind = .text
            case "map": kind = .map
            case "log": kind = .log
            case "members": kind = .members
            case _: throw Failure("bad-argument", "there is no such type of CRDT")
            }
        }

        /// Whether the host has been sent a value.
        private var hasBegun: Bool { last != nil }

        /// Returns the value, the changed end of a log, or the delta of a text or list; `nil` if the host has it.
        mutating func update(from node: Channel.Node) -> CBOR? {
            isStale = false
            var content = kind == .register || kind == .map ? node.content(of: stream) : node.storedStreams[stream]
            for key in path { content = content?.map[key] }
            let found = content ?? .empty
            let value: CBOR
            switch kind {
            case .register: value = .strings(found.register.values)
            case .counter: value = .integer(found.counter.value)
            case .set: value = .strings(found.set.values)
            case .list:
                defer { list = found.list }
                return report("list", found.list.delta(from: list).map { CBOR($0) { .strings($0) } })
            case .text:
                defer { text = found.text }
                return report("text", found.text.delta(from: text).map { CBOR($0) { .bytes(Bytes($0)) } })
            case .map:
                value = .list(found.keys.map { .list([.bytes($0), CBOR(optional: found.map[$0]?.register.value)]) })
            case .log: return updateLog(from: node)
            case .members: value = CBOR(membersOf: node.roster)
            }
            defer { last = value }
            return value == last ? nil : value
        }

        private mutating func report(_ name: StaticString, _ steps: [CBOR]) -> CBOR? {
            defer { last = .some(.null) }
            return steps.isEmpty && hasBegun ? nil : .object([.field(name, .list(steps))])
        }

        /// Converts an index to a position, which is the ID of the element before it, or a position to its index.
        func convertPosition(for call: Call, in node: Channel.Node) throws(Failure) -> CBOR {
            let content = node.storedContent(of: stream, at: path)
            guard call.method == "channel.locate" else {
                let index = try call.arguments["index"].count()
                let range = index - 1..<index
                let ids = kind == .text ? node.ids(in: range, of: content.text) : node.ids(in: range, of: content.list)
                return .text(Bytes(ids.first?.description ?? ""))
            }
            let position = try call.arguments["position"].string()
            guard !position.isEmpty else { return .integer(0) }
            guard let id = Channel.EntryID(String(decoding: position.slice, as: UTF8.self)) else {
                throw Failure("bad-argument", "this is not a position; get one from position()")
            }
            let index =
                kind == .text ? node.index(after: id, in: content.text) : node.index(after: id, in: content.list)
            return index.map { .integer(Int64($0)) } ?? .null
        }

        /// - Complexity: O(new entries) if they follow all others, and otherwise O(entries).
        private mutating func updateLog(from node: Channel.Node) -> CBOR? {
            let all = node.storedContent(of: stream, at: path).log.entries
            var kept = entries.count
            if kept > all.count || kept > 0 && all[kept - 1].id != entries[kept - 1] {
                kept = 0
                while kept < min(all.count, entries.count), all[kept].id == entries[kept] { kept += 1 }
            }
            guard last == nil || kept < max(all.count, entries.count) else { return nil }
            last = .some(.null)
            entries.removeLast(entries.count - kept)
            var added: [CBOR] = []
            for entry in all[kept...] {
                entries.append(entry.id)
                added.append(
                    .object([
                        .field("id", .text(Bytes(entry.id.description))), .field("author", CBOR(entry.author)),
                        .field("time", .time(entry.date.milliseconds)),
                        .field("value", .bytes(node.reassembled(entry).value)),
                    ]))
            }
            return .object([.field("from", .integer(Int64(kept))), .field("entries", .list(added))])
        }
    }
}

extension Tab.Node {
    /// Marks the watches of some streams, or with `nil` of all streams of a channel.
    mutating func invalidateWatches(of channel: Bytes, streams: [Bytes]?) {
        for index in 0..<watches.count {
            watches.updateValue(at: index) { watch in
                if watch.channel == channel, streams?.contains(watch.stream) ?? true { watch.isStale = true }
            }
        }
    }

    mutating func reportWatches() {
        for index in 0..<watches.count where watches.values[index].isStale {
            guard let node = channels[watches.values[index].channel],
                let value = watches.updateValue(at: index, { $0.update(from: node) })
            else { continue }
            items.append(.item("value", [.integer(watches.keys[index]), value]))
        }
    }
}
