import CommandArguments
import FoundationEssentials
import MeshTables

/// The command line of `mesh-attach`.
struct AttachOptions {
    /// The options that replace the default action, which is to sync until stopped.
    private static let actions: [String] = [
        "--dry-run", "--status", "--metrics", "--verify", "--conflicts", "--restore", "--dismiss", "--unshare",
        "--resume", "--release", "--revert-to", "--take-over", "--detach",
    ]

    /// The folder of the node.
    let folder: String
    /// The path of the database.
    let path: String
    /// The application to run; empty if there is none.
    let command: [String]
    /// One of ``actions``, or `nil` for the default action.
    let action: String?
    private let arguments: Arguments

    init(_ words: some Collection<String>) throws(UsageError) {
        let arguments = try Arguments(words, of: "mesh attach", options: Option.attach, .lenient)
        guard arguments.operands.count == 2 || arguments.operands.count > 2 && words.contains("--") else {
            throw UsageError("expected the folder of a node and a database")
        }
        let actions = Self.actions.filter(arguments.has)
        guard actions.count <= 1 else { throw UsageError("\(actions[0]) and \(actions[1]) cannot be combined") }
        guard !arguments.has("--json") || actions == ["--status"] else { throw UsageError("--json needs --status") }
        if arguments.has("--unlisted"), !arguments.has("--tables") { throw UsageError("--unlisted needs --tables") }
        self.folder = arguments.operands[0]
        self.path = arguments.operands[1]
        self.command = Array(arguments.operands.dropFirst(2))
        if let action = actions.first, !command.isEmpty { throw UsageError("\(action) runs no command") }
        self.action = actions.first
        self.arguments = arguments
    }

    /// The names of the options on the command line.
    var given: [String] { Option.attach.map(\.name).filter(arguments.has) }

    subscript(option: String) -> String? { arguments.value(option) }

    func list(_ option: String) -> [String] { self[option]?.split(separator: ",").map { String($0) } ?? [] }

    /// The value of `--name`, which must be given.
    var name: String {
        get throws(UsageError) {
            guard let name = self["--name"], (1...SyncChannel.nameLimit).contains(name.utf8.count) else {
                throw UsageError(
                    "give the database a --name of 1 to \(SyncChannel.nameLimit) bytes, the same on all its machines")
            }
            return name
        }
    }

    /// Returns the group that the database is to be in, given the one that it remembers.
    func group(remembered: DatabaseGroup?) throws(UsageError) -> DatabaseGroup {
        let place: String = URL(fileURLWithPath: path).resolvingSymlinksInPath().path
        guard let remembered, self["--name"] == nil else { return DatabaseGroup(name: try name, fileName: place) }
        let stem: String = URL(fileURLWithPath: path).deletingPathExtension().lastPathComponent
        if remembered.isChosen, [place, stem].contains(remembered.fileName) {
            return DatabaseGroup(name: remembered.name, fileName: place)
        }
        // A copy may be meant as another machine's replica, or as a test database.
        let fact: String =
            remembered.isChosen ? "is a copy of a database, or was moved" : "has taken its name from its file"
        throw UsageError(
            "\(path) \(fact): add --name \(remembered.name) to sync with the same databases as before, "
                + "or another name to keep it apart")
    }

    /// The seconds between periodic comparisons with the peers; zero turns them off.
    var verifyInterval: Double {
        get throws(UsageError) {
            guard let text = self["--verify-interval"] else { return 600 }
            guard let seconds = UInt32(text) else {
                throw UsageError("--verify-interval needs a whole number of seconds, not \(text)")
            }
            return Double(seconds)
        }
    }

    /// The parts of `--merges`, which are separated by the semicolons outside the quotation marks of their SQL.
    private var mergeRules: [Substring] {
        var (isInSQL, quote): (Bool, Character?) = (false, nil)
        return (self["--merges"] ?? "").split { character in
            if character == quote {
                quote = nil
            } else if quote == nil, character == ";" {
                isInSQL = false
                return true
            } else if quote == nil, isInSQL, character == "'" || character == "\"" {
                quote = character
            }
            if character == "=" { isInSQL = true }
            return false
        }
    }

    /// The unshared tables that `--unlisted` names as a whole.
    var unlistedTables: [String] { list("--unlisted").filter { !$0.contains(".") } }

    /// The tables to share, with their merge rules.
    var tables: [SharedTable] {
        get throws(UsageError) {
            var tables = list("--tables").map { SharedTable($0) }
            func column(_ option: String, _ name: String) throws(UsageError) -> (table: Int, name: String) {
                // The longest name wins, because that of a table may contain a dot.
                let matches = tables.indices.filter { name.hasPrefix(tables[$0].name + ".") }
                guard let index = matches.max(by: { tables[$0].name.count < tables[$1].name.count }) else {
                    guard name.contains(".") else { throw UsageError("\(option) needs TABLE.COLUMN, not \(name)") }
                    throw UsageError("\(option) names \(name), but the table is not in --tables")
                }
                return (index, String(name.dropFirst(tables[index].name.count + 1)))
            }
            for name in list("--append-only") {
                guard let index = tables.firstIndex(where: { $0.name == name }) else {
                    throw UsageError("--append-only names \(name), but the table is not in --tables")
                }
                tables[index].isAppendOnly = true
            }
            for name in list("--counters") {
                let column = try column("--counters", name)
                tables[column.table].counters.append(column.name)
            }
            for name in list("--sets") {
                let column = try column("--sets", name)
                tables[column.table].sets.append(column.name)
            }
            for name in list("--unlisted") where name.contains(".") || tables.contains(where: { $0.name == name }) {
                let column = try column("--unlisted", name)
                tables[column.table].unlistedColumns.append(column.name)
            }
            for rule in mergeRules {
                let parts = rule.split(separator: "=", maxSplits: 1).map { part in
                    String(part.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
                }
                guard parts.count == 2 else { throw UsageError("--merges needs TABLE.COLUMN=SQL, not \(rule)") }
                let column = try column("--merges", parts[0])
                tables[column.table].merges[column.name] = parts[1]
            }
            return tables
        }
    }
}
