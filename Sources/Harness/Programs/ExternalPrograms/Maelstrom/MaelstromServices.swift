import MeshCore

/// The services that Maelstrom offers to programs: `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`.
///
/// Source: Maelstrom, doc/services.md.
package struct MaelstromServices: Sendable {
    package static let names: [String] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"]

    private struct Version {
        var stamp: Int
        var value: JSON
    }

    private struct Replica {
        var values: [Bytes: Version] = [:]
        /// A Lamport clock, so a later write at a replica that is behind can lose.
        var clock: Int = 0
        /// The keys that have changed since the other replica last merged this one.
        var changed: Set<Bytes> = []
    }

    /// How many states of `seq-kv` a node can fall behind.
    private static let stateLimit: Int = 32

    private var linear: [Bytes: JSON] = [:]
    private var time: Int = 0
    /// The recent versions of each key of `seq-kv`, stamped with the number of the state that introduced them.
    private var versions: [Bytes: [Version]] = [:]
    private var newestState: Int = 0
    /// The newest state of `seq-kv` that each node has seen.
    private var seen: [String: Int] = [:]
    private var replicas: [Replica] = [Replica(), Replica()]

    /// Handles a request and returns the body of the reply.
    mutating func reply(to request: JSON, from node: String, at service: String, _ random: inout TestRandom) -> JSON {
        var reply: JSON
        let key = Bytes(Self.sorted(request["key"] ?? .null).encoded(.minimal))
        switch service {
        case "lin-tso" where request["type"]?.string == "ts":
            reply = ["type": "ts_ok", "ts": .int(time)]
            time += 1
        case "lin-tso": reply = Self.unsupported
        case "seq-kv": reply = sequential(request, key, from: node, &random)
        case "lww-kv": reply = eventual(request, key, &random)
        case _:
            let result = Self.apply(request, to: linear[key])
            if let value = result.written { linear[key] = value }
            reply = result.reply
        }
        reply.add("in_reply_to", request["msg_id"])
        return reply
    }

    /// Serves `seq-kv` from a random state that is no older than the node's last one, or from the newest state if the
    /// request would change the random one.
    private mutating func sequential(
        _ request: JSON, _ key: Bytes, from node: String, _ random: inout TestRandom
    ) -> JSON {
        let oldest = max(seen[node] ?? 0, newestState + 1 - Self.stateLimit)
        let chosen = oldest + random.number(newestState - oldest + 1)
        let old = versions[key]?.last { $0.stamp <= chosen }?.value
        let attempt = Self.apply(request, to: old)
        guard let written = attempt.written, old.map({ Self.isEqual($0, written) }) != true else {
            seen[node] = chosen
            return attempt.reply
        }
        let result = Self.apply(request, to: versions[key]?.last?.value)
        newestState += 1
        seen[node] = newestState
        if let value = result.written {
            versions[key, default: []].append(Version(stamp: newestState, value: value))
            if versions[key, default: []].count > Self.stateLimit { versions[key]?.removeFirst() }
        }
        return result.reply
    }

    /// Serves `lww-kv` from a random replica, after merging one random replica into another.
    private mutating func eventual(_ request: JSON, _ key: Bytes, _ random: inout TestRandom) -> JSON {
        let (source, target) = (random.number(2), random.number(2))
        if source != target {
            for key in replicas[source].changed {
                guard let version = replicas[source].values[key] else { continue }
                if version.stamp > replicas[target].values[key]?.stamp ?? -1 { replicas[target].values[key] = version }
            }
            replicas[source].changed = []
            replicas[target].clock = max(replicas[target].clock, replicas[source].clock)
        }
        let chosen = random.number(2)
        let result = Self.apply(request, to: replicas[chosen].values[key]?.value)
        if let value = result.written {
            replicas[chosen].clock += 1
            // The index of the replica breaks ties, so that both end with the same value.
            replicas[chosen].values[key] = Version(stamp: replicas[chosen].clock * 2 + chosen, value: value)
            replicas[chosen].changed.insert(key)
        }
        return result.reply
    }

    private static func apply(_ request: JSON, to present: JSON?) -> (reply: JSON, written: JSON?) {
        switch request["type"]?.string {
        case "read":
            guard let present else { return (error(20, "key does not exist"), nil) }
            return (["type": "read_ok", "value": present], nil)
        case "write": return (["type": "write_ok"], request["value"] ?? .null)
        case "cas":
            let expected = request["from"] ?? .null
            if let present {
                guard isEqual(present, expected) else {
                    return (error(22, "current value \(present) is not \(expected)"), nil)
                }
            } else if request["create_if_not_exists"]?.bool != true {
                return (error(20, "key does not exist"), nil)
            }
            return (["type": "cas_ok"], request["to"] ?? .null)
        case _: return (unsupported, nil)
        }
    }

    private static var unsupported: JSON { error(10, "this service has no such request") }

    private static func error(_ code: Int, _ text: String) -> JSON {
        ["type": "error", "code": .int(code), "text": .text(text)]
    }

    /// Whether two values are equal, whatever the order of their members.
    private static func isEqual(_ left: JSON, _ right: JSON) -> Bool {
        let (first, second) = (Bytes(left.encoded(.minimal)), Bytes(right.encoded(.minimal)))
        guard first != second, first.count == second.count else { return first == second }
        return Bytes(sorted(left).encoded(.minimal)) == Bytes(sorted(right).encoded(.minimal))
    }

    private static func sorted(_ value: JSON) -> JSON {
        switch value {
        case .list(let values): .list(values.map(sorted))
        case .object(let members): .object(members.map { ($0, sorted($1)) }.sorted { $0.0 < $1.0 })
        case .null, .flag, .number, .digits, .text: value
        }
    }
}
