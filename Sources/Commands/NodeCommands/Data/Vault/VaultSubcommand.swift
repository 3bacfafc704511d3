import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import MeshServices
import MeshVault
import SimulationCommands

/// `mesh vault`: stores, reads and shares encrypted values through a running node.
enum VaultSubcommand {
    private typealias Action = FolderAction<VaultRequest>

    private static let actions: [Action] = [
        Action(.put, operands: "NAME [VALUE]", counts: 1...2, run: put),
        Action(.get, operands: "NAME", counts: 1...1, besides: ["--raw", "--key"], run: get),
        Action(.delete, operands: "[NAME]", counts: 0...1, besides: ["--prefix", "--all", "--document"], run: delete),
        Action(
            word: "put-many", operands: "[NAME VALUE]...", counts: 0...Int.max,
            options: ["--owner", "--space", "--force"], run: putMany),
        Action(word: "get-many", operands: "NAME...", counts: 1...Int.max, options: ["--owner"], run: getMany),
        Action(word: "watch", operands: "[NAME]", counts: 0...1, options: ["--owner", "--prefix"], run: watch),
        Action(.grant, operands: "NAME KEY", counts: 2...2, besides: ["--write", "--document"], run: grant),
        Action(.revoke, operands: "NAME KEY", counts: 2...2, besides: ["--document"], run: revoke),
        Action(word: "info", operands: "NAME", counts: 1...1, options: ["--owner"], run: info),
        Action(word: "list", operands: "", counts: 0...0, options: ["--owner", "--prefix", "--space"], run: list),
        Action(word: "stats", operands: "", counts: 0...0, options: ["--owner", "--prefix"], run: stats),
        Action(
            word: "search", operands: "TEXT", counts: 1...1, options: ["--owner", "--prefix", "--space", "--names"],
            run: list),
        Action(word: "backup", operands: "FILE", counts: 1...1, options: ["--overwrite", "--force"], run: backup),
        Action(
            word: "restore", operands: "FILE", counts: 1...1, options: ["--overwrite", "--force", "--key"], run: restore
        ),
        Action(word: "create", operands: "DOCUMENT", counts: 1...1, options: [], run: create),
        Action(word: "append", operands: "DOCUMENT [TEXT]", counts: 1...2, options: ["--owner"], run: append),
        Action(word: "read", operands: "DOCUMENT", counts: 1...1, options: ["--owner", "--key"], run: read),
    ]

    static let definition = Subcommand(
        name: "vault",
        group: .data,
        summary: "store, read and share encrypted values through a running node",
        operands: "ACTION FOLDER [NAME [VALUE|KEY]]",
        options: [
            Option(name: "--owner", value: "KEY", summary: "the object of this key instead of the node's own"),
            Option(
                name: "--space", value: "SPACE",
                summary: "put: private (default), shared, public or frozen; list, search: only this space"),
            Option(
                name: "--prefix", value: "TEXT",
                summary: "list, search, stats, watch, delete: the names that begin with TEXT"),
            Option(name: "--ttl", value: "D", summary: "put: the time to live, or none (default: the expiry stays)"),
            Option(
                name: "--meta", value: "KEY=VALUE",
                summary: "put: metadata, as secret as the name, or none (default: it stays)",
                isRepeatable: true),
            Option(name: "--all", value: nil, summary: "delete: all objects and documents that the node owns"),
            Option(name: "--write", value: nil, summary: "grant: the key may also write and delete the object"),
            Option(name: "--document", value: nil, summary: "grant, revoke, delete: NAME is a shared document"),
            Option(name: "--names", value: nil, summary: "search: look only at names, not at values and metadata"),
            Option(
                name: "--overwrite", value: nil,
                summary: "restore: replace other values; backup: replace a file with other objects"),
            Option(name: "--key", value: "FOLDER", summary: "get, read, restore: decrypt with the key in this folder"),
            Option(name: "--force", value: nil, summary: "go on although the replicas that answer may have lost data"),
            Option(name: "--json", value: nil, summary: "print all fields as JSON"),
            StoredValue.raw,
        ],
        details: """
            An object belongs to the key of the node that created it, and is stored on up to five nodes. They verify
            its signatures but cannot read it. Each action needs a majority of them. The actions are:

              put FOLDER NAME [VALUE]          store a value of up to 8 MiB, durably
              get FOLDER NAME                  print a value
              delete FOLDER NAME               delete an object and its grants, or with --document a document
              put-many FOLDER [NAME VALUE]...  store several values, or those of a JSON list on standard input
              get-many FOLDER NAME...          print several names with their values
              watch FOLDER NAME                print the state and then its changes as JSON, checking once a second
              grant FOLDER NAME KEY            let a key read the object, or with --write also change it
              revoke FOLDER NAME KEY           end its access; it cannot decrypt any later value
              info FOLDER NAME                 print its owner, space, size, expiry, metadata and grants
              list FOLDER                      print the node's objects and those shared with it
              stats FOLDER                     print their number and size
              search FOLDER TEXT               print those whose name, value or metadata contains TEXT
              backup FOLDER FILE               save the node's objects, still encrypted
              restore FOLDER FILE              put back those that have no value; needs the backup's key
              create FOLDER DOCUMENT           create a shared document: a closed channel with encrypted entries
              append FOLDER DOCUMENT [TEXT]    append an entry to it
              read FOLDER DOCUMENT             print its entries

            delete and watch take --prefix instead of NAME. Each of several objects succeeds or fails by itself.
            restore also takes a file from "mesh backup". After "mesh restore", use --key with an old node's folder.

            KEY is what "mesh keys" prints, or the folder of a node. If VALUE or TEXT is omitted or is -, it is read
            from standard input byte for byte, which also keeps it out of the shell's history and the process list.

            A private object is encrypted, and is called shared once it has a grant. Public and frozen objects are not
            encrypted, and every node can read them. A frozen one never changes, and writing it needs all its replicas.
            """,
        exitStatuses: [
            .success: "the action succeeded",
            .failure: "there is no such object; search: nothing matches; revoke: the key had no access; "
                + "restore: a different value was kept",
            .usage: "invalid arguments, access is denied, or the request failed or its outcome is unknown; "
                + "the message says which",
            .interrupted: "watch: stopped by Ctrl-C",
        ],
        examples: [
            ("mesh vault put a diary secret", "only the node in folder a can read it"),
            ("mesh vault grant a diary $(mesh keys b)", "b can read it too"),
            ("mesh vault get b diary --owner $(mesh keys a)", "also while a is down"),
            ("mesh vault revoke a diary $(mesh keys b)", "b cannot read the next value"),
            ("mesh vault put a beach < beach.jpg", "a value from a file"),
        ],
        operandKind: .wordAndFiles(actions.map(\.word)),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let action = try Action.select(from: actions, of: definition, arguments, example: "put a diary secret") { _ in
            ["--json"]
        }
        let request = try VaultRequest(arguments)
        var client = try await NodeFolder(arguments.operands[1]).connect()
        do { return try action.run(request, &client) } catch let error as VaultRequest.NotFound {
            Terminal.error("mesh: \(error.message)")
            return .failure
        }
    }
}

extension FolderAction where Request == VaultRequest {
    /// - Parameter others: The options that only the command has.
    fileprivate init(
        _ call: Vault.Call, operands: String, counts: ClosedRange<Int>, besides others: [String] = [],
        run: @escaping @Sendable (VaultRequest, inout ControlClient) throws -> ExitStatus
    ) {
        self.init(word: "\(call.word)", operands: operands, counts: counts, options: call.options + others, run: run)
    }
}
