import MeshCore

// Checks of locks that may expire, and that give each holder a fencing token.

extension History {
    private var tokenField: Value { values.keyword("fencing-token") }

    var hasFencingTokens: Bool { records.contains { [tokenField] in field(tokenField, of: $0) != nil } }

    /// Checks that tokens grow in real time, and that no holder releases the lock after its successor acquired it.
    ///
    /// The value of `acquire` and `release` names the holder. An acquire without a release is no anomaly, because the
    /// lock may have expired.
    func checkFencedLock() throws(FormatError) -> Report {
        let verbs = try verbs(among: [.acquire, .release], "acquire and release")
        var tokens = [Int64](repeating: 0, count: count)
        var events: [(position: Int, index: Int)] = []
        for (index, record) in records.enumerated() where record.outcome == .ok {
            events.append((2 * record.invoked, index))
            guard verbs[index] == .acquire else { continue }
            guard let token = field(tokenField, of: record)?.integer else {
                throw error(inResultOf: record, "each successful acquire needs an integer as its fencing-token")
            }
            tokens[index] = token
            events.append((2 * record.completed + 1, index))
        }
        var report = Report(property: "")
        var holders = Numbering()
        var lastAcquires: [Int] = []
        // Of the acquires that have completed, the one with the greatest token.
        var newest: Int?
        for (position, index) in events.sorted(by: { $0.position < $1.position }) {
            if position % 2 == 1 {
                let holder = holders.add(records[index].input)
                if holder == lastAcquires.count { lastAcquires.append(index) } else { lastAcquires[holder] = index }
                if newest.map({ tokens[$0] < tokens[index] }) ?? true { newest = index }
            } else if let newest, verbs[index] == .acquire, tokens[index] < tokens[newest] {
                let summary =
                    "the token \(tokens[index]) was granted after the token \(tokens[newest])"
                    + ", to the holders \(values.text(records[index].input)) and \(values.text(records[newest].input))"
                report.add("stale-token", summary, [newest, index], in: self)
            } else if let newest, verbs[index] == .release, let holder = holders.find(records[index].input),
                tokens[lastAcquires[holder]] < tokens[newest]
            {
                let own = lastAcquires[holder]
                let summary = "the token \(tokens[own]) still held the lock after \(tokens[newest]) was granted"
                report.add("two-holders", summary, [own, newest, index], in: self)
            }
        }
        let grants = indices.filter { verbs[$0] == .acquire && records[$0].outcome == .ok }
            .sorted { (tokens[$0], $0) < (tokens[$1], $1) }
        for (first, second) in zip(grants, grants.dropFirst()) where tokens[first] == tokens[second] {
            report.add("duplicate-token", "the token \(tokens[first]) was granted twice", [first, second], in: self)
        }
        report.count("tokens", grants.count)
        if grants.count < 2 { report.unknownReason = "the lock was acquired fewer than two times" }
        report.notChecked = ["that a lock expires no earlier than it should"]
        return report
    }
}
