import MeshCore

/// Chooses the few lines of all logs that most likely explain a failure.
///
/// The weights are guesses, tried on failures of Redis, etcd, PostgreSQL and SQLite. They rank a panic above all else,
/// and then what a program had never said before the first fault.
struct LogSelection {
    private struct Candidate {
        var index: Int
        var words: [Substring]
        var changes: Set<String>
        var score: Int
        var count: Int = 1
    }

    /// Lines that follow each other within this time were printed in one go.
    private static let burst: Interval = .milliseconds(20)
    /// How long after the wrong operation a log may still explain it, as when a deposed leader notices.
    private static let aftermath: Interval = .seconds(2)

    let lines: [OutputLine]
    /// From the fault before the first evidence to the last evidence.
    let period: ClosedRange<Instant>
    let firstFault: Instant?

    /// Returns lines in the order of time, each with the number of similar lines of its host.
    func best(_ limit: Int, skipping isShown: (OutputLine) -> Bool) -> [(line: OutputLine, count: Int)] {
        var rest = candidates.filter { $0.score > 0 && !isShown(lines[$0.index]) }
        var chosen: [Candidate] = []
        while chosen.count < limit,
            let best = rest.indices.max(by: { (rest[$0].score, rest[$0].index) < (rest[$1].score, rest[$1].index) })
        {
            let next = rest.remove(at: best)
            chosen.append(next)
            // Prefer other statements and other moments for the remaining lines.
            for index in rest.indices {
                if rest[index].words == next.words { rest[index].score -= 8 }
                if !rest[index].changes.isDisjoint(with: next.changes) { rest[index].score -= 2 }
                let distance = lines[rest[index].index].time - lines[next.index].time
                if abs(distance.nanoseconds) < Self.burst.nanoseconds { rest[index].score -= 1 }
            }
            rest.removeAll { $0.score <= 0 }
        }
        return chosen.sorted { $0.index < $1.index }.map { (lines[$0.index], $0.count) }
    }

    /// The best line of each statement on each host.
    private var candidates: [Candidate] {
        var found: [[Substring]: Candidate] = [:]
        var usual: Set<[Substring]> = []
        // For each host that is printing a dump after a panic, the time and the number of its latest line.
        var dumps: [String: (time: Instant, number: Int)] = [:]
        for (index, line) in lines.enumerated() where line.time <= period.upperBound + Self.aftermath {
            let text = LogText(line.text)
            guard !text.words.isEmpty else { continue }
            if let firstFault, line.time < firstFault { usual.insert(text.words) }
            let changes = text.changes
            let isNew = !usual.contains(text.words)
            let number = dumps[line.host].flatMap { line.time - $0.time < Self.burst ? $0.number + 1 : nil }
            dumps[line.host] = (number ?? (text.isFatal ? 0 : nil)).map { (line.time, $0) }
            var score = (period.contains(line.time) ? 6 : -4) + (isNew ? 4 : -6)
            score += (text.isError ? 5 : 0) + (changes.isEmpty ? 0 : 6)
            if text.isFatal, isNew {
                score += 30
            } else if let number {
                // Rust and Redis state the reason in the next line.
                score += number <= 2 ? 8 : -9
            }
            var candidate = Candidate(index: index, words: text.words, changes: changes, score: score)
            let key = text.words + [line.host[...]]
            if let earlier = found[key] {
                if earlier.score >= score { candidate = earlier }
                candidate.count = earlier.count + 1
            }
            found[key] = candidate
        }
        return Array(found.values)
    }
}
