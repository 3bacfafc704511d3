import FoundationEssentials
import Glibc
import MeshTables

/// The part of `mesh attach` that needs SQLite.
@main
enum Attach {
    /// The usage text is minimal, because `mesh attach` validates and documents the options.
    private static let usage = "mesh-attach does the work of \"mesh attach\", see \"mesh attach --help\""

    /// The options, and whether each takes a value.
    private static let options: [String: Bool] = [
        "--tables": true, "--counters": true, "--sets": true, "--merges": true, "--append-only": true, "--name": true,
        "--dry-run": false, "--conflicts": false, "--restore": true, "--dismiss": true, "--unshare": true,
    ]

    static func main() {
        // A database that this program creates is private to its owner; an existing one keeps its mode.
        _ = umask(0o077)
        var operands: [String] = []
        var options: [String: String] = [:]
        var rest = CommandLine.arguments.dropFirst()
        while let next = rest.popFirst() {
            if next == "--help" || next == "-h" { return Console.print(usage) }
            guard next.hasPrefix("--") else {
                operands.append(next)
                continue
            }
            guard let hasValue = Self.options[next], let value = hasValue ? rest.popFirst() : "" else {
                failWithUsage("\(next) is not an option, or its value is missing")
            }
            options[next] = value
        }
        guard operands.count == 2 else { failWithUsage("expected the folder of a node and a database") }
        let path = operands[1]
        guard FileManager.default.fileExists(atPath: path) else { failWithUsage("\(path): there is no such file") }
        do {
            try run(operands[0], path, options)
        } catch {
            fail("\(path): \(error)", status: 2)
        }
    }

    private static func run(_ folder: String, _ path: String, _ options: [String: String]) throws {
        let tables = tables(options)
        if options["--dry-run"] != nil {
            let errors = try SharedDatabase.validationErrors(for: tables, in: path)
            for problem in errors { Console.print(problem) }
            if !errors.isEmpty { exit(1) }
            return Console.print("these tables can be shared: \(tables.map { $0.name }.joined(separator: ", "))")
        }
        let database = try SharedDatabase(path)
        if options["--conflicts"] != nil { return try show(database) }
        for option in ["--restore", "--dismiss"] {
            guard let number = options[option] else { continue }
            guard let conflict = try database.conflicts.first(where: { "\($0.id)" == number }) else {
                failWithUsage("there is no conflict \(number)")
            }
            return option == "--restore" ? try database.restore(conflict) : try database.dismiss(conflict)
        }
        if let names = options["--unshare"] {
            for name in names.split(separator: ",") { try database.unshare(String(name)) }
            return
        }
        let name = options["--name"] ?? URL(fileURLWithPath: path).deletingPathExtension().lastPathComponent
        guard (1...SyncChannel.nameLimit).contains(name.utf8.count) else {
            failWithUsage("a database name must be 1 to \(SyncChannel.nameLimit) bytes long: choose one with --name")
        }
        try database.share(tables)
        let shared = try database.sharedTables
        if shared.isEmpty { failWithUsage("no table is shared yet: name some with --tables") }
        guard lock(path) else { failWithUsage("\(path): another \"mesh attach\" is running for this database") }
        Console.print("\(path) is attached: \(shared.joined(separator: ", "))")
        var syncLoop = SyncLoop(folder: folder, database: database, path: path, name: name)
        syncLoop.run()
    }

    /// Parses the tables and their merge rules from the options.
    private static func tables(_ options: [String: String]) -> [SharedTable] {
        func list(_ name: String) -> [String] { options[name]?.split(separator: ",").map { String($0) } ?? [] }
        var tables = list("--tables").map { SharedTable($0) }
        func change(_ option: String, _ name: String, _ change: (inout SharedTable, String) -> Void) {
            let parts = name.split(separator: ".", maxSplits: 1).map { String($0) }
            guard let index = tables.firstIndex(where: { $0.name == parts.first }) else {
                failWithUsage("\(option) names \(name), but the table is not in --tables")
            }
            change(&tables[index], parts.count > 1 ? parts[1] : "")
        }
        for name in list("--append-only") { change("--append-only", name) { table, _ in table.isAppendOnly = true } }
        for name in list("--counters") { change("--counters", name) { $0.counters.append($1) } }
        for name in list("--sets") { change("--sets", name) { $0.sets.append($1) } }
        for rule in options["--merges"]?.split(separator: ";") ?? [] {
            let parts = rule.split(separator: "=", maxSplits: 1).map { part in
                String(part.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
            }
            guard parts.count == 2 else { failWithUsage("--merges needs TABLE.COLUMN=SQL, not \(rule)") }
            change("--merges", parts[0]) { $0.merges[$1] = parts[1] }
        }
        return tables
    }

    /// Takes a lock that prevents a second process from writing the same keys, and holds it until the process exits.
    private static func lock(_ path: String) -> Bool {
        let file = unsafe open(path + "-mesh", O_RDONLY | O_CLOEXEC)
        return file < 0 || flock(file, LOCK_EX | LOCK_NB) == 0
    }

    private static func show(_ database: SharedDatabase) throws {
        for conflict in try database.conflicts { Console.print("\(conflict.id): \(conflict)") }
        for parked in try database.parkedRows {
            let row = parked.row.map { $0.description }.joined(separator: ", ")
            Console.print("\(parked.table): \(row) is parked: \(parked.reason)")
        }
        for reason in try database.blockedReasons { Console.print("remote changes are waiting for \(reason)") }
    }

    private static func failWithUsage(_ reason: String) -> Never {
        fail("\(reason)\n\"mesh attach --help\" lists the options.", status: 2)
    }

    private static func fail(_ text: String, status: Int32) -> Never {
        for line in "mesh: \(text)".split(separator: "\n") { Console.print(line, to: STDERR_FILENO) }
        exit(status)
    }
}
