import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh channel`: edits, reads and manages channels through a running node.
enum ChannelSubcommand {
    private typealias Action = FolderAction<ChannelRequest>

    private static let actions: [Action] =
        [
            Action(word: "append", operands: "CHANNEL STREAM [TEXT]", counts: 2...3, options: ["--hex"], run: append),
            Action(
                word: "edit", operands: "CHANNEL STREAM PATH OPERATION [VALUE]", counts: 3...Int.max,
                options: ["--at", "--count", "--hex"], run: edit),
            Action(
                word: "read", operands: "[CHANNEL [STREAM [PATH]]]", counts: 0...Int.max,
                options: ["--after", "--limit", "--at", "--time", "--raw", "--hex"], run: read),
            Action(
                word: "history", operands: "CHANNEL [STREAM]", counts: 1...2, options: ["--after", "--limit"],
                run: history),
            Action(
                word: "watch", operands: "CHANNEL STREAM [PATH]", counts: 2...Int.max,
                options: ["--after", "--raw", "--hex"], run: watch),
            Action(
                word: "entry", operands: "CHANNEL STREAM [PATH] ID", counts: 3...Int.max, options: ["--raw", "--hex"],
                run: entry),
            Action(word: "compare", operands: "CHANNEL ID ID", counts: 3...3, run: compare),
            Action(word: "list", operands: "[CHANNEL]", counts: 0...1, options: ["--after", "--limit"], run: list),
            Action(word: "status", operands: "[CHANNEL [STREAM]]", counts: 0...2, run: status),
            Action(word: "members", operands: "CHANNEL", counts: 1...1, run: members),
            Action(word: "create", operands: "CHANNEL", counts: 1...1, run: create),
            Action(
                word: "add", operands: "CHANNEL reader|writer KEY...", counts: 3...Int.max, options: ["--key"],
                run: assign),
            Action(word: "remove", operands: "CHANNEL KEY...", counts: 2...Int.max, run: assign),
            Action(word: "join", operands: "CHANNEL", counts: 1...1, options: ["--open"], run: manage),
            Action(
                word: "delete", operands: "CHANNEL", counts: 1...1, options: ["--everywhere", "--force"], run: manage),
        ]
        + ["leave", "accept-loss", "checkpoint", "pause", "resume"].map {
            Action(word: $0, operands: "CHANNEL", counts: 1...1, run: manage)
        }

    private static let readingActions: [String] = [
        "read", "history", "watch", "entry", "compare", "list", "status", "members",
    ]

    static let definition = Subcommand(
        name: "channel",
        group: .data,
        summary: "edit, read or watch the CRDTs of a channel through a running node",
        operands: "ACTION FOLDER [CHANNEL [STREAM ...]]",
        options: [
            Option(name: "--held", value: "N", summary: "append, edit: wait until N other nodes have stored the edit"),
            Option(name: "--json", value: nil, summary: "print all fields as JSON, including the ids of entries"),
            Option(name: "--at", value: "N", summary: "edit, read: the position in a list, or in a text in bytes"),
            Option(name: "--count", value: "N", summary: "edit: how many elements or bytes to remove (default: 1)"),
            Option(name: "--limit", value: "N", summary: "read, history, list: stop after N items, and print a cursor"),
            Option(
                name: "--after", value: "CURSOR",
                summary: "read, history, list, watch: continue after a cursor or an id"),
            Option(
                name: "--time", value: "TIME",
                summary: "read: as of a time that history prints, or in Unix milliseconds"),
            Option(name: "--raw", value: nil, summary: "read, watch, entry: write the exact bytes of values"),
            Option(name: "--hex", value: nil, summary: "each KEY, TEXT and VALUE operand is in hexadecimal"),
            Option(
                name: "--creator", value: "NODE", summary: "the closed channel of self, a trusted node id, or a KEY"),
            Option(name: "--key", value: "FOLDER", summary: "add: on any member, sign with the creator's key in there"),
            Option(name: "--open", value: nil, summary: "join: the open channel, although a closed one has its name"),
            Option(name: "--everywhere", value: nil, summary: "delete: on all nodes, also on those that are down"),
            Option(name: "--force", value: nil, summary: "delete: although no other node has all of this copy"),
        ],
        details: """
            A channel is a set of CRDTs that several nodes edit concurrently. A node can edit at any time, even
            offline: eventually all nodes have the same contents. The actions are:

              append FOLDER CHANNEL STREAM [TEXT]                  append an entry to the stream's log
              edit FOLDER CHANNEL STREAM PATH OPERATION [VALUE]    edit any CRDT
              read FOLDER [CHANNEL [STREAM [PATH]]]                print the channels, the streams, or a CRDT
              history FOLDER CHANNEL [STREAM]                      print who has changed what and when
              watch FOLDER CHANNEL STREAM [PATH]                   print a CRDT, then its changes
              entry FOLDER CHANNEL STREAM [PATH] ID                print a log entry with its author and clocks
              compare FOLDER CHANNEL ID ID                         print before, after, concurrent or same
              list FOLDER [CHANNEL]                                print the channels, or the streams with their types
              status FOLDER [CHANNEL [STREAM]]                     print health, and what members have acknowledged
              members FOLDER CHANNEL                               print who is online; if closed, all roles and keys
              create FOLDER CHANNEL                                create a closed channel, managed by this node
              add FOLDER CHANNEL reader|writer KEY...              add members to it, or change their role
              remove FOLDER CHANNEL KEY...                         remove members from it
              join FOLDER CHANNEL                                  become a member, even of an empty channel
              leave FOLDER CHANNEL                                 remove the local copy once it has been handed over
              delete FOLDER CHANNEL                                remove the local copy, or with --everywhere all
              accept-loss FOLDER CHANNEL                           go on without edits that are lost or withdrawn
              checkpoint FOLDER CHANNEL                            on the checkpoint author: erase deleted data now
              pause FOLDER CHANNEL                                 stop syncing until "resume" or a restart
              resume FOLDER CHANNEL                                sync again

            Every node can read and edit an open channel, which needs no "create". A closed channel goes only to its
            members. KEY is what "mesh keys" prints, or the folder of a node. A closed channel is named with --creator,
            even on its creator; a name alone always means the open channel. Only create, add and remove imply
            --creator self. After "leave" or "delete", "join" returns to the members, and "create" removes them.
            Once the creator is gone, "add --key" still adds members; the node never sees that key.

            Each stream has one CRDT of every type, and so has each key of its map. PATH is [map KEY]... TYPE, and
            "log" if omitted. The types and their operations are:

              log        append VALUE
              register   write VALUE, clear
              counter    add N, subtract N, reset
              set        insert VALUE, remove VALUE
              list       insert VALUE [--at N], remove --at N [--count N]
              text       insert VALUE [--at N], remove --at N [--count N], replace VALUE
              map        remove KEY

            If TEXT or VALUE is omitted or is -, it is read from standard input. Each entry or element is printed on
            one line, with line ends and other control characters as \\xNN; --json and --raw are exact. --raw
            puts nothing between or after values; only names and the rows of a map still end with a newline.
            """,
        exitStatuses: [
            .success: "the operation succeeded",
            .failure: "too few nodes stored the edit in time, but it is applied; "
                + "there is no such channel, entry or value, or it is erased; status: a channel has a problem; "
                + "leave, delete: no other member has everything; "
                + "leave, delete: the node is not a member; remove: a key is not a member's",
            .usage: "invalid arguments, the node is not running, its role forbids the request, or the request failed",
        ],
        examples: [
            ("mesh channel append a project messages \"hello\"", "through the node in folder a"),
            ("mesh channel watch b project messages", "print all entries, then follow new ones"),
            ("mesh channel edit a project likes map alice counter add 1", "the counter under the key \"alice\""),
            ("mesh channel read b project likes map --limit 100", "the first keys, and a cursor for --after"),
            ("mesh channel create a plans", "a closed channel, of which a is the only member"),
            ("mesh channel add a plans writer $(mesh keys b)", "b gets the channel, and may edit it"),
            ("mesh channel append a plans notes \"in May\" --creator self", "on b, it is --creator a"),
        ],
        operandKind: .wordAndFiles(actions.map(\.word)),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let example = "append a project messages hello"
        let action = try Action.select(from: actions, of: definition, arguments, example: example) { word in
            let held = ChannelResolver.creatorActions.contains(word) ? [] : ["--held"]
            return ["--json"] + held + (word == "create" ? [] : ["--creator"])
        }
        var request = try ChannelRequest(arguments)
        var client = try await NodeFolder(arguments.operands[1]).connect()
        try request.resolveChannel(&client)
        do {
            if readingActions.contains(action.word), isUnknown(request, &client) {
                let text: String = ChannelRefusalText.unknownChannel(request.names[0])
                // A watch may precede the first edit, and nodes can be present in a channel without edits.
                guard ["watch", "members"].contains(action.word) else { return failure(text) }
                Terminal.error("mesh: warning: \(text)")
            }
            if action.word == "watch" { warnIfIncomplete(request, &client) }
            let status = try action.run(request, &client)
            if ["read", "history", "list", "entry"].contains(action.word) { warnIfIncomplete(request, &client) }
            return action.word == "status" && status == .success && warnIfIncomplete(request, &client)
                ? .failure : status
        } catch let error as ErasedContent {
            return failure(error.reason)
        } catch let error as CRDTPath.ParseError {
            throw UsageError("\(error)", hint: "\"mesh channel --help\" lists the types and their operations.")
        }
    }

    /// Whether no node is known to have the channel, even after the peers were asked.
    private static func isUnknown(_ request: ChannelRequest, _ client: inout ControlClient) -> Bool {
        #if MUTANTS
        if RuntimeMutant.unknownChannelReadsEmpty.isEnabled { return false }
        #endif
        func isAbsent() -> Bool {
            (try? JSON(parsing: client.expect("GET", request.channel + "?health")))?["exists"]?.bool == false
        }
        guard let name = request.names.first, ClosedChannelName(qualified: name) == nil, isAbsent() else {
            return false
        }
        // Unlike the health, a read waits for the peers.
        return (try? client.expect("GET", request.channel + "?members")) != nil && isAbsent()
    }

    /// Warns if the node lacks data that a peer has of the channel, and returns whether it is unable to take that.
    ///
    /// A node that is new to a channel finds that out only during its first read.
    @discardableResult
    private static func warnIfIncomplete(_ request: ChannelRequest, _ client: inout ControlClient) -> Bool {
        guard !request.names.isEmpty,
            let health = try? JSON(parsing: client.expect("GET", request.channel + "?health")),
            let field = ["readWarning", "syncProblem"].first(where: { health[$0]?.string != nil })
        else { return false }
        Terminal.error("mesh: warning: this node's copy may be incomplete: \(line(health[field]))")
        return health["syncProblem"]?.string != nil
    }

    // MARK: - Editing

    @Sendable private static func append(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus
    {
        try submit(request.value(request.words.first), to: request.stream, request, &client)
    }

    @Sendable private static func edit(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        var words = request.words
        let path = try CRDTPath(taking: &words, trailingCount: 2)
        let operation = try path.operation(words.popFirst())
        guard words.count <= (path.takesValue(operation) ? 1 : 0) else {
            throw UsageError(
                "\"\(path.kind) \(operation)\" takes \(path.takesValue(operation) ? "one value" : "no value")",
                hint: "give a position with --at, and a length with --count")
        }
        let value = path.takesValue(operation) ? try request.value(words.first, isText: path.kind == .counter) : []
        return try submit(value, to: request.url(of: path) + "/\(operation)", request, &client)
    }

    private static func submit(
        _ value: [UInt8], to url: String, _ request: ChannelRequest, _ client: inout ControlClient
    ) throws -> ExitStatus {
        let answer = try client.request("POST", url + request.query("held", "at", "count"), value)
        guard answer.status == 200 || answer.status == 504 else { throw UsageError(ControlClient.reason(answer)) }
        if request.isJSON { Terminal.writeExactly(answer.body) }
        guard answer.status == 504 else { return .success }
        let done = request.action == "append" ? "the entry is appended" : "the edit is applied"
        let count = request.arguments.value("--held") ?? "0"
        Terminal.error("mesh: \(done), but fewer than \(count) other nodes have stored it so far")
        return .failure
    }

    // MARK: - Membership

    @Sendable private static func manage(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus
    {
        let isEverywhere: Bool = request.arguments.has("--everywhere")
        let answer =
            switch request.action {
            case "join": try client.request("PUT", request.channel + (request.arguments.has("--open") ? "?open" : ""))
            case "delete" where isEverywhere: try client.request("DELETE", request.channel + "?everywhere")
            case "delete":
                try client.request("DELETE", request.channel + (request.arguments.has("--force") ? "?force" : ""))
            case let word: try client.request("POST", request.channel + "?\(word)")
            }
        let isLastCopy: Bool = (try? JSON(parsing: answer.body))?["reason"]?.string == "last-copy"
        if isLastCopy || isEverywhere && answer.status == 404 || request.action == "leave" && answer.status == 409 {
            return failure(ControlClient.reason(answer))
        }
        guard answer.status == 200 else { throw UsageError(ControlClient.reason(answer)) }
        if request.isJSON { Terminal.writeExactly(answer.body) }
        let json = try JSON(parsing: answer.body)
        if let number = json["checkpoint"]?.int, !request.isJSON {
            Terminal.print("made checkpoint \(number); \"mesh sync\" waits until the connected members have it")
        }
        if (json["left"] ?? json["deleted"])?.bool == false {
            return failure("this node is not a member of the channel \"\(request.names[0])\", so nothing was removed")
        }
        if let holders = json["remaining"]?.strings, !holders.isEmpty {
            let end: String = isEverywhere ? " until those are reached" : ""
            Terminal.error("mesh: note: copies remain on \(holders.joined(separator: ", "))\(end)")
        }
        if json["member"]?.bool == false {
            Terminal.error("mesh: warning: this node is not a member of the channel \"\(request.names[0])\"")
        }
        return .success
    }

    @Sendable private static func members(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus
    {
        guard ClosedChannelName(qualified: request.names[0]) == nil else { return try roster(request, &client) }
        for member in try JSON(parsing: client.expect("GET", request.channel + "?members")).array ?? [] {
            Terminal.print(request.isJSON ? "\(member)" : "\(line(member["node"]))  \(line(member["status"]))")
        }
        return .success
    }

    static func failure(_ reason: String) -> ExitStatus {
        Terminal.error("mesh: \(reason)")
        return .failure
    }
}
