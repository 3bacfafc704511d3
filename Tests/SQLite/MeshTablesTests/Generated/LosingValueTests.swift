import Foundation
import MeshCore
import MeshTables
import Testing

/// Several machines fetch the same articles, edit them, and keep local attachments, as a feed reader does.
///
/// `MESH_TABLE_RUNS` sets the number of runs.
struct LosingValueTests {
    private static let runCount = ProcessInfo.processInfo.environment["MESH_TABLE_RUNS"].flatMap { UInt64($0) } ?? 30
    private static let schema = """
        CREATE TABLE t (url TEXT PRIMARY KEY NOT NULL, note TEXT, label TEXT NOT NULL DEFAULT 'none', seen INT);
        CREATE TABLE local (url REFERENCES t ON DELETE CASCADE, body TEXT)
        """
    private static let fetch = "INSERT OR IGNORE INTO t (url) VALUES ('u')"

    /// Two machines that both have the row `u`.
    private func pair(_ table: SharedTable = "t") throws -> Computers {
        let computers = try Computers(Self.schema, [table])
        try computers.commit("a", Self.fetch)
        try computers.sync()
        return computers
    }

    private func lost(_ computers: Computers, _ name: String) -> String {
        computers.text(name, "SELECT table_name, row_key, column_name, lost_value FROM mesh_lost_values")
    }

    @Test(arguments: 1...runCount)
    func `No insertion beats an edit, and no value is lost without being readable with SQL`(seed: UInt64) throws {
        var draws: UInt64 = 0
        func draw(_ count: Int) -> Int {
            draws += 1
            return Int(Random(seed: seed << 20 | draws).bits(1) % UInt64(count))
        }
        let (computers, names, deletes) = (
            try Computers(seed: seed), ["a", "b", "c"].prefix(2 + draw(2)), seed % 2 == 0
        )
        for name in names { try computers.add(name, Self.schema, ["t"]) }
        // The values that no application has knowingly replaced, and the queries for the cells that were edited.
        var (values, editedCells): (Set<String>, Set<String>) = ([], [])
        // The machines that have inserted and updated a row at once, and those that have set its `seen` to 0.
        var (editedInsertions, resets): ([String: Set<String>], [String: Set<String>]) = ([:], [:])
        for step in 0..<40 {
            let (name, url, column) = (names[draw(names.count)], "'u\(draw(3))'", ["note", "label"][draw(2)])
            // As in Django, the default of `seen` is not in the schema.
            let (cell, fetch) = ("SELECT \(column) FROM t WHERE url = \(url)", "INSERT OR IGNORE INTO t (seen, url")
            switch draw(10) {
            case 0, 1:
                try computers.commit(name, "\(fetch), note) VALUES (1, \(url), \(draw(2) == 0 ? "NULL" : "'feed'"))")
            case 2...4:
                values.remove(computers.text(name, cell))
                let reset: String = draw(3) == 0 ? ", seen = 0" : ""
                if !reset.isEmpty { resets[url, default: []].insert(name) }
                if computers.text(name, "SELECT 1 FROM t WHERE url = \(url)").isEmpty {
                    editedInsertions[url, default: []].insert(name)
                }
                let edit = "UPDATE t SET \(column) = 'edit\(step)'\(reset) WHERE url = \(url)"
                try computers.commit(name, "\(fetch)) VALUES (1, \(url)); \(edit)")
                values.insert("edit\(step)")
                editedCells.insert(cell)
            case 5 where computers.text(name, "SELECT 1 FROM t WHERE url = \(url)") == "1":
                try computers.commit(name, "INSERT INTO local VALUES (\(url), 'local\(step)')")
                values.insert("local\(step)")
            case 6 where deletes:
                let shown = "SELECT note FROM t WHERE url = \(url) UNION SELECT label FROM t WHERE url = \(url)"
                let gone = computers.text(name, "\(shown) UNION SELECT body FROM local WHERE url = \(url)")
                values.subtract(gone.split(separator: " ").map(String.init))
                try computers.commit(name, "PRAGMA foreign_keys = ON; DELETE FROM t WHERE url = \(url)")
            case 7:
                try computers[name].compact(heldBy: names.map { try computers[$0].progress })
            case let choice:
                let (receiver, sender) = (try computers[name], try computers[names[draw(names.count)]])
                if try choice == 8 && draw(2) == 0 || !receiver.progress.covers(sender.compacted) {
                    try receiver.resync(with: sender.snapshot())
                } else {
                    try receiver.apply(sender.batches(after: receiver.progress))
                }
            }
        }
        try computers.sync()
        try computers.expect("SELECT * FROM t ORDER BY url", computers.text("a", "SELECT * FROM t ORDER BY url"))
        for cell in editedCells where !deletes { #expect(computers.text("a", cell).hasPrefix("edit"), "\(cell)") }
        for (url, authors) in resets where !deletes {
            guard computers.text("a", "SELECT seen FROM t WHERE url = \(url)") != "0" else { continue }
            // Only the insertion of a row that was updated too can win, because that update may have written the 1.
            #expect(editedInsertions[url]?.isSubset(of: authors) == false, "\(url)")
            let listed: String = "SELECT lost_value FROM mesh_lost_values WHERE column_name = 'seen' AND row_key = "
            #expect(names.contains { computers.text($0, listed + url).contains("0") }, "\(url)")
        }
        let everything = """
            SELECT note FROM t UNION SELECT label FROM t UNION SELECT body FROM local
            UNION SELECT lost_value FROM mesh_lost_values
            """
        let found = names.flatMap { computers.text($0, everything).split(separator: " ").map(String.init) }
        #expect(values.subtracting(found) == [])
    }

    @Test(arguments: [false, true]) func `A later insertion resets no edit, and its defaults are no conflicts`(
        isCapturedBetween: Bool
    ) throws {
        let computers = try Computers(Self.schema, ["t"])
        try computers.run("a", Self.fetch)
        if isCapturedBetween { _ = try computers["a"].progress }
        try computers.commit("a", "UPDATE t SET label = 'star', note = 'quote this'")
        try computers.commit("b", Self.fetch)
        try computers.commit("b", "UPDATE t SET seen = 1")
        try computers.expect("SELECT * FROM t", "u|quote this|star|1")
        // The update that was captured with its insertion may have written the NULL.
        for name in ["a", "b"] { #expect(lost(computers, name) == (isCapturedBetween ? "" : "t|u|seen|")) }
    }

    @Test func `An update to a default beats a later insertion, although it is captured with its own`() throws {
        let computers = try Computers(Self.schema, ["t"])
        let insertion: String = "INSERT INTO t VALUES ('u', 'feed', 'new', 1)"
        try computers.commit("a", "\(insertion); UPDATE t SET note = NULL, label = 'none', seen = 0")
        try computers.commit("b", insertion)
        try computers.expect("SELECT note IS NULL, label, seen FROM t", "1|none|0")
    }

    @Test func `Of two rows that were inserted and updated at once, the defaults lose and are listed`() throws {
        let computers = try Computers(Self.schema, ["t"])
        try computers.commit("a", "\(Self.fetch); UPDATE t SET label = 'star', note = 'quote this'")
        try computers.commit("b", "\(Self.fetch); UPDATE t SET seen = 1")
        try computers.expect("SELECT * FROM t", "u|quote this|star|1")
        try computers.expect("SELECT column_name FROM mesh_lost_values ORDER BY 1", "label note seen")
    }

    @Test func `An update of a row that one machine has freed does not beat its new insertion elsewhere`() throws {
        let computers = try pair()
        try computers.commit("a", "DELETE FROM t")
        try computers.commit("b", "UPDATE t SET note = 'late'")
        try computers.sync()
        try computers["a"].compact(heldBy: [computers["b"].progress])
        try computers.commit("a", "INSERT INTO t (url, note) VALUES ('u', 'new')")
        try computers.expect("SELECT note FROM t", "new")
        #expect(lost(computers, "b").contains("t|u|note|late"))
    }

    @Test func `A losing value outlives later writes and the deletion of its row, until it is dismissed`() throws {
        let computers = try pair()
        for draft in ["draft", "a day of work"] { try computers.commit("b", "UPDATE t SET note = '\(draft)'") }
        try computers.commit("a", "UPDATE t SET note = 'typo'")
        try computers.sync()
        for (name, change) in [
            ("a", "UPDATE t SET note = 'x'"), ("b", "UPDATE t SET note = 'y'"), ("a", "DELETE FROM t"),
        ] {
            try computers.commit(name, change)
            try computers.sync()
            try computers.compact()
            for name in ["a", "b"] { #expect(lost(computers, name) == "t|u|note|a day of work") }
        }
        try computers["a"].dismiss(try #require(computers["a"].conflicts.first))
        #expect(try lost(computers, "a") == "" && computers["a"].conflicts == [] && computers["b"].conflicts.count == 1)
    }

    @Test func `The table of lost values follows a rename, and is written again after a drop`() throws {
        let computers = try pair()
        for name in ["a", "b"] { try computers.commit(name, "UPDATE t SET note = '\(name)'") }
        try computers.sync()
        #expect(lost(computers, "a") == "t|u|note|a")
        for change in ["ALTER TABLE t RENAME note TO text", "DROP TABLE mesh_lost_values"] {
            try computers.commit("a", change)
            #expect(lost(computers, "a") == "t|u|text|a")
        }
    }

    @Test func `An unlisted column has no conflicts, not even with a deletion`() throws {
        var table: SharedTable = "t"
        table.unlistedColumns = ["seen"]
        let computers = try pair(table)
        try computers.commit("a", "UPDATE t SET seen = 1, note = 'a'")
        try computers.commit("b", "UPDATE t SET seen = 2, note = 'b'")
        try computers.sync()
        try computers.commit("a", "UPDATE t SET seen = 3")
        try computers.commit("b", "DELETE FROM t")
        try computers.expect("SELECT column_name, lost_value FROM mesh_lost_values", "note|a")
        table.unlistedColumns = ["note"]
        try computers["a"].share([table])
        #expect(lost(computers, "a") == "")
        table.unlistedColumns = ["missing"]
        #expect(throws: TablesError.noColumn(table: "t", column: "missing")) { try computers["a"].share([table]) }
    }

    @Test func `A write does not end the conflict of a first value`() throws {
        let computers = try Computers()
        try computers.add("a", Self.schema + "; INSERT INTO t (url, note) VALUES ('u', 'first')", ["t"])
        try computers.add("b", Self.schema, ["t"])
        try computers.commit("b", "INSERT INTO t (url, note) VALUES ('u', 'winner')")
        try computers.sync()
        try computers.run("a", "UPDATE t SET note = 'later'")
        try computers.expect("SELECT lost_value FROM mesh_lost_values", "first")
    }

    @Test func `Restoring a deleted row does not overwrite a newer one`() throws {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, note)", ["t"])
        try computers.commit("a", "INSERT INTO t VALUES ('u', 'old')")
        try computers.sync()
        try computers.commit("a", "UPDATE t SET note = 'edited'")
        try computers.commit("b", "DELETE FROM t")
        try computers.sync()
        try computers.commit("a", "INSERT INTO t VALUES ('u', 'fresh')")
        let conflict = try #require(try computers["a"].conflicts.first)
        #expect(throws: TablesError.self) { try computers["a"].restore(conflict) }
        try computers.expect("SELECT note FROM t", "fresh")
        try computers.commit("a", "UPDATE t SET id = 'v'")
        try computers["a"].restore(conflict)
        try computers.expect("SELECT group_concat(note) FROM (SELECT note FROM t ORDER BY id)", "edited,fresh")
    }

    @Test(arguments: [false, true]) func `An unshared row that a remote deletion removes can be restored`(
        isUnlisted: Bool
    ) throws {
        let computers = try pair()
        if isUnlisted { try computers["b"].setUnlistedTables(["local"]) }
        try computers.commit("b", "INSERT INTO local VALUES ('u', 'the only copy')")
        try computers.commit("a", "DELETE FROM t")
        try computers.expect("SELECT count(*) FROM local", "0")
        #expect(try computers["b"].conflicts.map { $0.lost } == (isUnlisted ? [] : [["u", "the only copy"]]))
        for conflict in try computers["b"].conflicts { try computers["b"].restore(conflict) }
        #expect(computers.text("b", "SELECT * FROM local") == (isUnlisted ? "" : "u|the only copy"))
        #expect(lost(computers, "b") == "")
    }

    @Test func `The conflicts of format 2 get their values, unless they had ended`() throws {
        let computers = try pair()
        for name in ["a", "b"] { try computers.commit(name, "UPDATE t SET note = '\(name)', label = '\(name)'") }
        try computers.sync()
        try computers.commit("a", "UPDATE t SET label = 'settled'")
        computers.close("a")
        try computers.run(
            "a",
            """
            UPDATE mesh_conflicts SET lost = NULL; DROP TABLE mesh_lost_values; DROP INDEX mesh_conflicts_rows;
            DELETE FROM mesh_state WHERE name = 'last conflict'; UPDATE mesh_state SET value = 2 WHERE name = 'format'
            """)
        try computers.commit("a", "UPDATE t SET note = 'later'")
        #expect(lost(computers, "a") == "t|u|note|a")
    }
}
