import MeshCore
import MeshRuntime

extension SharedChannel.Health {
    var json: JSON {
        func time(_ instant: Instant) -> JSON { .number(UInt64(clamping: instant.nanoseconds / 1_000_000)) }
        var json: JSON = [
            "name": .bytes(name), "paused": .flag(isPaused), "here": .count(onlineCount),
            "streams": .count(streamCount), "entries": .count(entryCount), "edits": .count(batchCount),
            "bytes": .count(byteCount), "waiting": .count(waitingCount),
            "forkers": .list(equivocators.map { .node($0) }),
            "unproven": .flag(hasLegacySnapshot), "refused": .count(rejectedSnapshotCount),
            "agreed": lastSyncTime.map(time) ?? .null,
        ]
        json += [
            "condition": .text(condition.rawValue), "problem": problem.map { .text($0) } ?? .null,
            "damagedFiles": damagedFiles.map { .text($0) } ?? .null,
            "pending": .count(pendingCount), "acknowledged": .count(acknowledgedCount),
        ]
        let creator = ClosedChannelName(qualified: name)?.creator
        json += ["role": .text("\(role)"), "creator": creator.map { .text("\($0)") } ?? .null]
        json += [
            "checkpoint": checkpoint.map { .number($0.number) } ?? .null,
            "checkpointAuthor": checkpointAuthor.map { .node($0) } ?? .null,
            "warnings": .list(warnings.map { .text($0) }),
        ]
        json.add("syncProblem", syncProblem.map { .text($0) } ?? .null)
        json.add("exists", .flag(exists))
        json.add("readWarning", readWarning.map { .text($0) } ?? .null)
        json.add("vectorClock", .object(clock.sorted { $0.key < $1.key }.map { ("\($0)", .count($1)) }))
        json.add("lastSync", .object(lastSyncTimes.sorted { $0.key < $1.key }.map { ("\($0)", time($1)) }))
        return json
    }
}

extension Channel.Presence {
    var json: JSON {
        ["node": .node(node), "status": .bytes(status), "capabilities": .list(capabilities.map { .bytes($0) })]
    }
}

extension Channel.Log.Entry {
    func json(authorKey: JSON) -> JSON {
        [
            "author": .node(author), "time": .number(date.milliseconds), "text": .bytes(value),
            "id": .text(id.description), "sequence": .number(UInt64(id.sequence)),
            "clock": ["time": .number(time.milliseconds), "counter": .number(UInt64(time.counter))],
            "authorKey": authorKey,
        ]
    }
}

extension Channel.Revision {
    var json: JSON {
        var json: JSON = [
            "id": .text(id.description), "author": .node(id.author), "time": .number(date.milliseconds),
            "stream": .bytes(stream), "keys": .list(keys.map { .bytes($0) }), "type": .text("\(action.words.type)"),
            "operation": .text("\(action.words.operation)"),
        ]
        json.add("values", .list(action.values.map { $0.map { .bytes($0) } ?? .null }))
        json.add("amount", action.amount.map { .digits("\($0)") } ?? .null)
        return json
    }
}

extension SharedChannel {
    /// Converts entries to JSON, with the author's key from each signature.
    func json(of entries: [Channel.Log.Entry], signatures: [Bytes?]) -> [JSON] {
        // Formatting a key is expensive, and authors are few.
        var keys: [ArraySlice<UInt8>: JSON] = [:]
        return zip(entries, signatures).map { entry, signature in
            let bytes = signature?.slice.prefix(PublicKey.byteCount)
            let known = bytes.flatMap { keys[$0] }
            let text = known ?? key(of: entry, signature: signature).map { .text($0.description) } ?? .null
            if known == nil, let bytes { keys[bytes] = text }
            return entry.json(authorKey: text)
        }
    }
}

extension LogFollower.Withdrawal {
    var json: JSON {
        let after: JSON = after.map { .text($0.description) } ?? .null
        return ["withdrawn": ["author": .node(through.author), "after": after, "through": .text(through.description)]]
    }
}

extension SharedStream.EntryDetails {
    var json: JSON {
        var json = entry.json(authorKey: authorKey.map { .text($0.description) } ?? .null)
        json += ["vectorClock": vectorClock.json, "held": .count(acknowledgementCount)]
        return json
    }
}

extension Channel.SyncState {
    var json: JSON {
        let members: [JSON] = members.map {
            [
                "node": .node($0.node), "online": .flag($0.isOnline), "vectorClock": $0.vectorClock.json,
                "pending": .count($0.pendingCount),
            ]
        }
        return [
            "count": .count(count), "pending": .count(pendingCount), "vectorClock": vectorClock.json,
            "members": .list(members),
        ]
    }
}

extension [Channel.OperationReference] {
    fileprivate var json: JSON { .object(map { ("\($0.author)", .number(UInt64($0.number))) }) }
}

extension [KeyedItem.Size] {
    var json: JSON { .object(map { ($0.kind.rawValue, $0.number.map { .digits("\($0)") } ?? .flag(true)) }) }
}

extension KeyedItem {
    /// The item as an element of a set or a key of a map.
    func json(in kind: CRDTPath.Kind) -> JSON {
        guard kind == .map else { return ["value": .bytes(key)] }
        return ["key": .bytes(key), "value": value.map { .bytes($0) } ?? .null, "types": sizes.json]
    }
}

extension JSON {
    /// A page of items, with the cursor for the next page.
    static func page(_ items: [JSON], next: String?, hasMore: Bool) -> JSON {
        ["items": .list(items), "next": next.map { .text($0) } ?? .null, "more": .flag(hasMore)]
    }
}
