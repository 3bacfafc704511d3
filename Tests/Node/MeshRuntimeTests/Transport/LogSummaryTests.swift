import MeshCore
import MeshRuntime
import Testing

@Suite("Comparing the histories of two logs")
struct LogSummaryTests {
    /// Creates a log from words such as `2x`: the term, and the command or `?` if it is elided.
    private func log(_ text: String) -> Raft.Log {
        var stable = Raft.Stable()
        for word in text.split(separator: " ") {
            let payload: Raft.Payload = word.last == "?" ? .elided : .command(Bytes(String(word)))
            let index = stable.log.lastIndex.next
            let entry = Raft.Entry(term: Raft.Term(UInt64(word.dropLast()) ?? 0), index: index, payload: payload)
            stable.apply(.append(from: index, entries: Raft.Entries(entry)))
        }
        return stable.log
    }

    /// Whether either side finds a conflict.
    private func differ(_ one: String, _ other: String, committed: UInt64 = 0) throws -> Bool {
        try [(one, other), (other, one)].contains { sender, receiver in
            let commitIndex = Raft.LogIndex(committed)
            var writer = WireWriter()
            LogSummary(log(sender), commitIndex: commitIndex).encode(into: &writer)
            var reader = WireReader(writer.take())
            return try LogSummary(from: &reader).conflict(in: log(receiver), commitIndex: commitIndex) != nil
        }
    }

    @Test("A shorter log, an uncommitted suffix and the log of a witness have the same history")
    func same() throws {
        #expect(try !differ("", "1a 1b"))
        #expect(try !differ("1a 1b", "1a 1b 1c 2d", committed: 2))
        #expect(try !differ("1a 1b 1c", "1a 2d 2e 3f", committed: 1))
        #expect(try !differ("1a 1b 2c", "1? 1? 2?", committed: 3))
    }

    @Test("Different entries of one term are found, even below later terms")
    func twoLeaders() throws {
        #expect(try differ("1a 2b", "1a 2x 2y 2z"))
        #expect(try differ("1a 2b 2c 2d 2e 2f", "1a 2x 3y 3y 3y 4z 4z 4z"))
        #expect(try differ("1a 2b 3c 3d 3e 4f 4g", "1a 2x 3c 3d 3e 4f 4g"))
    }

    @Test("Different terms at an index that both have committed are found")
    func committed() throws { #expect(try differ("1a 2b 2c 2d 2e", "1a 3x 3y 3z 3z", committed: 2)) }
}
