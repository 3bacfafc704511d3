import MeshCore
import MeshTables
import Testing

/// An application writes rows whose keys have the ids of their parents, and uses any id that it has read for one.
struct FormerParentTests {
    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `Each key names one row, which has the value of its last write`(seed: UInt64) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let type = ["INT", "TEXT"][draw(2)]
        let computers = try Computers(
            """
            CREATE TABLE people (id INTEGER PRIMARY KEY, name TEXT);
            CREATE TABLE tags (person \(type) REFERENCES people, tag TEXT, note, PRIMARY KEY (person, tag))
            """, ["people", "tags"])
        try computers.commit("a", "INSERT INTO people (name) VALUES ('ann')")
        try computers.commit("b", "INSERT INTO people (name) VALUES ('bob')")
        try computers.sync()
        let ids = ["1", computers.text("a", "SELECT id FROM people WHERE name = 'ann'")]
        try computers["a"].defersBookkeeping = draw(2) == 0
        try computers["a"].flushBookkeeping()
        var expected: [Int: Int] = [:]
        for note in 1...8 {
            let (id, tag, other) = (ids[draw(2)], draw(3), draw(3))
            if draw(3) == 0, expected[other] != nil, other != tag {
                let change = "SET person = \(id), tag = \(tag), note = \(note) WHERE tag = \(other)"
                try computers.commit("a", "UPDATE OR REPLACE tags \(change)")
                expected[other] = nil
            } else {
                let earlier = draw(2) == 0 ? "(\(ids[1]), \(tag), 0), " : ""
                try computers.commit("a", "REPLACE INTO tags VALUES \(earlier)(\(id), \(tag), \(note))")
            }
            expected[tag] = note
            if draw(2) == 0 { try computers.sync() }
        }
        let rows = expected.sorted { $0.key < $1.key }.map { "ann|\($0.key)|\($0.value)" }.joined(separator: " ")
        try computers.expect("SELECT name, tag, note FROM tags LEFT JOIN people ON person = id ORDER BY tag", rows)
        #expect(try computers["a"].parkedRows.isEmpty)
    }
}
