import Foundation
import MeshCore

/// `kafka`: append-only logs in which each message has a unique offset.
///
/// A client resumes reading each log where it stopped, and must neither skip a message nor see one twice.
struct KafkaTest: TestWorkload {
    // Keys are strings of digits, because some programs parse them as numbers.
    private static let keys = (0..<4).map { "\($0)" }

    /// The next offset of each client and log.
    private var offsets: [Int: [String: Int]] = [:]
    /// Offsets that a client has processed and not yet committed.
    private var processed: [Int: [String: Int]] = [:]

    mutating func next(_ client: Int, _ number: Int, _ random: inout TestRandom) -> [String: Any] {
        if let offsets = processed.removeValue(forKey: client) {
            return ["type": "commit_offsets", "offsets": offsets]
        }
        let keys = Self.keys
        switch random.number(20) {
        case 0..<10: return ["type": "send", "key": random.element(of: keys), "msg": number]
        case 10: return ["type": "list_committed_offsets", "keys": keys]
        case _:
            let next = offsets[client] ?? [:]
            return ["type": "poll", "offsets": Dictionary(uniqueKeysWithValues: keys.map { ($0, next[$0] ?? 0) })]
        }
    }

    mutating func didComplete(_ operation: TestOperation) {
        guard operation.kind == "poll", operation.outcome == .succeeded else { return }
        for (key, pairs) in Self.messages(operation) {
            guard let last = pairs.last?.offset else { continue }
            offsets[operation.client, default: [:]][key] = last + 1
            processed[operation.client, default: [:]][key] = last
        }
    }

    /// Polls until no new messages are returned.
    func finalRequest(after last: TestOperation?) -> [String: Any]? {
        guard let last else {
            return ["type": "poll", "offsets": Dictionary(uniqueKeysWithValues: Self.keys.map { ($0, 0) })]
        }
        var offsets = last.request["offsets"] as? [String: Int] ?? [:]
        var isNew = false
        for (key, pairs) in Self.messages(last) {
            guard let end = pairs.last?.offset, end >= offsets[key] ?? 0 else { continue }
            offsets[key] = end + 1
            isNew = true
        }
        return isNew ? ["type": "poll", "offsets": offsets] : nil
    }

    private static func messages(_ poll: TestOperation) -> [String: [(offset: Int, text: String)]] {
        (poll.answer?["msgs"] as? [String: [[Any]]] ?? [:]).mapValues { pairs in
            pairs.compactMap { pair in
                guard pair.count == 2, let offset = pair[0] as? Int else { return nil }
                return (offset, MaelstromServices.text(pair[1]))
            }
        }
    }

    func check(_ history: [TestOperation]) -> [TestFinding] {
        var findings: [TestFinding] = []
        /// The message at each offset of each log, and the operation that reported it.
        var logs: [String: [Int: (text: String, source: TestOperation)]] = [:]
        func learn(_ key: String, _ offset: Int, _ text: String, _ source: TestOperation) {
            if let other = logs[key]?[offset], other.text != text {
                let finding = "offset \(offset) of \(key) holds \(other.text) and \(text)"
                findings.append(TestFinding("one-message-per-offset", finding, [other.source, source]))
            }
            logs[key, default: [:]][offset] = (text, source)
        }
        for operation in history where operation.outcome == .succeeded {
            if operation.kind == "send" {
                guard let offset = operation.answer?["offset"] as? Int, let key = operation.request["key"] as? String
                else {
                    findings.append(TestFinding("kafka", "an answer to \"send\" has no offset", [operation]))
                    continue
                }
                learn(key, offset, MaelstromServices.text(operation.request["msg"]), operation)
            } else if operation.kind == "poll" {
                for (key, pairs) in Self.messages(operation) {
                    for pair in pairs { learn(key, pair.offset, pair.text, operation) }
                }
            }
        }
        for poll in history where poll.kind == "poll" && poll.outcome == .succeeded {
            let asked = poll.request["offsets"] as? [String: Int] ?? [:]
            for (key, pairs) in Self.messages(poll) {
                findings += Self.check(poll, key, pairs.map(\.offset), from: asked[key] ?? 0, logs[key] ?? [:])
            }
        }
        findings += Self.unexplainedMessages(logs, history)
        return Array((findings + Self.uncommittedOffsets(history) + Self.missing(history)).prefix(5))
    }

    /// Finds messages that nobody sent to their log, that were refused, or that have two offsets.
    private static func unexplainedMessages(
        _ logs: [String: [Int: (text: String, source: TestOperation)]], _ history: [TestOperation]
    ) -> [TestFinding] {
        var sent: Set<[String]> = []
        for send in history where send.kind == "send" && send.outcome != .failed {
            sent.insert([send.request["key"] as? String ?? "", MaelstromServices.text(send.request["msg"])])
        }
        var findings: [TestFinding] = []
        for (key, log) in logs.sorted(by: { $0.key < $1.key }) {
            var offsets: [String: Int] = [:]
            for (offset, message) in log.sorted(by: { $0.key < $1.key }) {
                let place = "offset \(offset) of \(key) holds \(message.text)"
                if !sent.contains([key, message.text]) {
                    findings.append(TestFinding("kafka", "\(place), which was refused or never sent", [message.source]))
                } else if let earlier = offsets.updateValue(offset, forKey: message.text) {
                    findings.append(TestFinding("kafka", "\(place), and so does offset \(earlier)", [message.source]))
                }
            }
        }
        return findings
    }

    /// Finds offsets that are listed as committed although no client committed them.
    private static func uncommittedOffsets(_ history: [TestOperation]) -> [TestFinding] {
        var latest: [String: Int] = [:]
        for commit in history where commit.kind == "commit_offsets" {
            latest.merge(commit.request["offsets"] as? [String: Int] ?? [:]) { max($0, $1) }
        }
        return history.compactMap { list in
            guard list.kind == "list_committed_offsets", list.outcome == .succeeded else { return nil }
            let offsets = list.answer?["offsets"] as? [String: Int] ?? [:]
            let unexpected = offsets.filter { $0.value > latest[$0.key] ?? -1 }
            guard let (key, offset) = unexpected.min(by: { $0.key < $1.key }) else { return nil }
            return TestFinding("committed-offsets", "nobody committed offset \(offset) of \(key)", [list])
        }
    }

    /// Finds acknowledged messages that no final poll returned.
    private static func missing(_ history: [TestOperation]) -> [TestFinding] {
        var present: [String: Set<String>] = [:]
        let polls = history.filter { $0.isFinal && $0.outcome == .succeeded }
        for poll in polls {
            for (key, pairs) in messages(poll) { present[key, default: []].formUnion(pairs.map(\.text)) }
        }
        guard !polls.isEmpty else { return [] }
        let lost = history.filter { send in
            guard send.kind == "send", send.outcome == .succeeded, let key = send.request["key"] as? String else {
                return false
            }
            return present[key]?.contains(MaelstromServices.text(send.request["msg"])) != true
        }
        guard let first = lost.first else { return [] }
        let text = "in the end, no node has \(lost.count) acknowledged messages, such as this one"
        return [TestFinding("no-lost-message", text, [first])]
    }

    private static func check(
        _ poll: TestOperation, _ key: String, _ offsets: [Int], from first: Int,
        _ log: [Int: (text: String, source: TestOperation)]
    ) -> [TestFinding] {
        guard let last = offsets.last else { return [] }
        if offsets[0] < first || zip(offsets, offsets.dropFirst()).contains(where: { $0 >= $1 }) {
            return [TestFinding("growing-offsets", "a poll of \(key) from \(first) got \(offsets)", [poll])]
        }
        let seen = Set(offsets)
        guard first < last, let skipped = log.keys.filter({ $0 >= first && $0 < last && !seen.contains($0) }).min(),
            let source = log[skipped]?.source
        else { return [] }
        let text = "a poll of \(key) from \(first) to \(last) skipped offset \(skipped), which exists"
        return [TestFinding("no-lost-message", text, [source, poll])]
    }
}
