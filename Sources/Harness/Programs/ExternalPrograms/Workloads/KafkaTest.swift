import HistoryCheckers
import MeshCore

/// `kafka`: append-only logs in which each message has a unique offset.
///
/// A client resumes reading each log where it stopped, and commits what it has read. Keys are strings of digits,
/// because some programs parse them as numbers.
struct KafkaTest: TestWorkload {
    /// The most keys in one request, and the number of keys in a scenario.
    private static let batchSize: Int = 4

    private var keys: ActiveKeys?
    /// The next offset of each client and log.
    private var offsets: [Int: [String: Int]] = [:]
    /// The offsets that each client has processed and not yet committed.
    private var processed: [Int: [(String, JSON)]] = [:]

    init(_ limits: WorkloadLimits?) { keys = limits.map { ActiveKeys($0) } }

    var model: History.Model { .kafka }

    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON {
        if let offsets = processed.removeValue(forKey: client) {
            return ["type": "commit_offsets", "offsets": .object(offsets)]
        }
        let choice = random.number(20)
        if choice < 10 {
            let write = keys?.write(&random) ?? (key: random.number(Self.batchSize), value: number)
            return ["type": "send", "key": .text(String(write.key)), "msg": .int(write.value)]
        }
        var names: [String] = []
        for index in 0..<Self.batchSize {
            let name = String(keys?.read(&random) ?? index)
            if !names.contains(name) { names.append(name) }
        }
        if choice == 10 { return ["type": "list_committed_offsets", "keys": .texts(names)] }
        return ["type": "poll", "offsets": .object(names.map { ($0, .int(offsets[client]?[$0] ?? 0)) })]
    }

    func result(of kind: String) -> ReplyMember? {
        switch kind {
        case "send": ReplyMember("offset", .integer)
        case "poll": ReplyMember("msgs", .messages)
        case "list_committed_offsets": ReplyMember("offsets", .offsets)
        case _: nil
        }
    }

    mutating func didComplete(_ operation: TestOperation) {
        guard operation.kind == "poll", operation.outcome == .succeeded else { return }
        for (key, _) in operation.request["offsets"]?.members ?? [] {
            guard let last = Self.lastOffset(of: key, in: operation) else { continue }
            offsets[operation.client, default: [:]][key] = last + 1
            processed[operation.client, default: []].append((key, .int(last)))
        }
    }

    /// Polls each batch of keys from the start, until no new messages are returned.
    func finalRead(after last: TestOperation?) -> JSON? {
        var asked = last?.request["offsets"]?.members ?? []
        var isNew = false
        for (index, (key, from)) in asked.enumerated() {
            guard let last, let end = Self.lastOffset(of: key, in: last), end >= from.int ?? 0 else { continue }
            asked[index] = (key, .int(end + 1))
            isNew = true
        }
        if isNew { return ["type": "poll", "offsets": .object(asked)] }
        let first = (asked.compactMap { key, _ in Int(key) }.max() ?? -1) + 1
        let end = min(first + Self.batchSize, keys?.total ?? Self.batchSize)
        guard first < end else { return nil }
        return ["type": "poll", "offsets": .object((first..<end).map { (String($0), .int(0)) })]
    }

    private static func lastOffset(of key: String, in poll: TestOperation) -> Int? {
        poll.reply?["msgs"]?[key]?.array?.last?.array?.first?.int.map { min($0, .max - 1) }
    }
}
