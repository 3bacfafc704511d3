import CommandTestKit
import Foundation
import MeshTables
import Testing

@Suite("Tables on real nodes")
struct AttachTests {
    @Test("Two databases stay equal, even when the process that syncs them is killed")
    func two() throws {
        let nodes = try NodeProcesses(["a", "b"])
        // A node answers soon after its start.
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        var programs: [String: Process] = [:]
        defer { for program in programs.values { end(program) } }
        let databases = try nodes.names.map { name in
            let database = try SharedDatabase(nodes.path("\(name).db"))
            try database.run("CREATE TABLE notes (id TEXT PRIMARY KEY NOT NULL, title, reads INTEGER)")
            return database
        }
        try databases[0].run("INSERT INTO notes VALUES ('old', 'older than the sharing', 0)")
        for name in nodes.names { programs[name] = try attach(name, nodes) }
        let old: [[SQLValue]] = [["old", "older than the sharing", 0]]
        #expect(try rows(databases[1], old) == old)

        if let program = programs["b"] { end(program) }
        try databases[0].run("UPDATE notes SET reads = reads + 2")
        try databases[1].run("UPDATE notes SET reads = reads + 3, title = 'new'")
        try databases[1].run("INSERT INTO notes VALUES ('x', 'y', 1)")
        programs["b"] = try attach("b", nodes)
        let new: [[SQLValue]] = [["old", "new", 5], ["x", "y", 1]]
        for database in databases { #expect(try rows(database, new) == new) }

        // A change that needs a column that does not exist yet waits for the column.
        try databases[0].run("ALTER TABLE notes ADD COLUMN colour")
        try databases[0].run("UPDATE notes SET colour = 'red'")
        sleep(1)
        #expect(try rows(databases[1], new) == new)
        try databases[1].run("ALTER TABLE notes ADD COLUMN colour")
        let red = new.map { $0 + ["red"] }
        for database in databases { #expect(try rows(database, red) == red) }
    }

    @Test("A new database starts from a large snapshot, and a node without a database keeps a copy")
    func late() throws {
        let nodes = try NodeProcesses(["a", "b", "c"])
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
        let databases = try ["a", "b"].map { name in
            let database = try SharedDatabase(nodes.path("\(name).db"))
            try database.run("CREATE TABLE notes (id TEXT PRIMARY KEY NOT NULL, title, reads INTEGER)")
            try database.share([SharedTable("notes", counters: ["reads"])])
            return database
        }
        try databases[0].run("INSERT INTO notes VALUES ('large', randomblob(300000), 1)")
        try databases[0].compact(heldBy: [databases[0].progress])
        try databases[1].run("INSERT INTO notes VALUES ('own', randomblob(100000), 2)")
        let both = try databases.flatMap { try $0.rows("SELECT * FROM notes") }
        let programs = try ["a", "b"].map { try attach($0, nodes) }
        defer { for program in programs { end(program) } }
        for database in databases { #expect(try rows(database, both).elementsEqual(both)) }
        for name in nodes.names {
            #expect(try nodes.eventually { try nodes.mesh("channel", "read", name).output == "tables/app\n" })
        }
    }

    @Test("A table that cannot be shared is refused with the reason, and nothing changes")
    func refused() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        let database = try SharedDatabase(nodes.path("app.db"))
        try database.run("CREATE TABLE notes (id TEXT PRIMARY KEY NOT NULL, title, reads INTEGER)")
        try database.run("CREATE TABLE lines (text)")
        try database.run("CREATE TABLE tags (id INTEGER PRIMARY KEY)")
        try Data("no database".utf8).write(to: nodes.folder.appendingPathComponent("text.db"))
        let calls: [(words: String, status: Int32, reason: String)] = [
            ("a app.db --tables notes --dry-run", 0, "these tables can be shared: notes"),
            ("a app.db --tables notes,nots --dry-run", 1, "there is no table nots"),
            ("a app.db --tables lines --dry-run", 1, "the table lines has no primary key"),
            ("a app.db --tables lines", 2, "the table lines has no primary key"),
            ("a app.db --tables tags --name app", 2, "SQLite chooses the ids"),
            ("a app.db", 2, "give the database a --name"),
            ("a app.db --tables notes", 2, "give the database a --name"),
            ("a app.db --tables notes --counters notes.read", 2, "the table notes has no column read"),
            ("a app.db --tables notes --counters tags.reads", 2, "the table is not in --tables"),
            ("a app.db --tables notes --merges notes.title=random()", 2, "non-deterministic"),
            ("a app.db --tables notes --name \(String(repeating: "n", count: 58))", 2, "--name of 1 to 57 bytes"),
            ("a app.db --tables notes --counters reads", 2, "--counters needs TABLE.COLUMN"),
            ("a app.db --tables notes --verify-interval soon", 2, "needs a whole number of seconds"),
            ("a app.db --dry-run", 2, "--dry-run needs --tables"),
            ("a app.db --verify --conflicts", 2, "cannot be combined"),
            ("a app.db --verify", 2, #"start "mesh attach""#),
            ("a app.db --json", 2, "--json needs --status"),
            ("a app.db --status", 1, "not attached"),
            ("a app.db --status --json", 1, #""attached":false"#),
            ("a app.db --metrics", 0, "mesh_attach_up 0"),
            ("a other.db --tables notes", 2, "there is no such file"),
            ("a text.db --tables notes", 2, "file is not a database"),
            ("a text.db --name notes", 2, "not a database"),
            ("a text.db --writer --name notes", 2, "not a database"),
            ("a text.db --detach", 2, "not a database"),
            ("b app.db --tables notes --name app", 2, "there is no node here"),
        ]
        for call in calls {
            let words = ["attach"] + call.words.split(separator: " ").map { String($0) }
            let result = try MeshCommand.run(words, folder: nodes.folder)
            #expect(result.status == call.status, "\(call.words)")
            #expect((result.output + result.error).contains(call.reason), "\(result.output)\(result.error)")
        }
        #expect(try database.sharedTables == [])
        let files = try FileManager.default.contentsOfDirectory(atPath: nodes.folder.path)
        #expect(files.filter { $0.hasPrefix("text.db") } == ["text.db"])
    }

    private func attach(_ name: String, _ nodes: NodeProcesses) throws -> Process {
        let program = Process()
        program.executableURL = MeshCommand.executable
        program.arguments = [
            "attach", name, "\(name).db", "--tables", "notes", "--counters", "notes.reads", "--name", "app",
        ]
        program.currentDirectoryURL = nodes.folder
        program.standardOutput = FileHandle.nullDevice
        try program.run()
        return program
    }

    /// Waits until the notes are the expected ones, and returns them.
    private func rows(_ database: SharedDatabase, _ expected: [[SQLValue]]) throws -> [[SQLValue]] {
        var rows: [[SQLValue]] = []
        for _ in 0..<400 where rows != expected {
            usleep(50_000)
            rows = try database.rows("SELECT * FROM notes ORDER BY id")
        }
        return rows
    }

    private func end(_ program: Process) {
        _ = kill(program.processIdentifier, SIGKILL)
        program.waitUntilExit()
    }
}
