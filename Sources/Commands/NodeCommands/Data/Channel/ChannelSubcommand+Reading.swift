import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The actions that print the contents of a channel.
extension ChannelSubcommand {
    @Sendable static func read(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let isPartial = !request.query("after", "limit", "at", "time").isEmpty
        guard request.names.count == 2 else {
            guard !isPartial else {
                throw UsageError(
                    "--after, --limit, --at and --time need a stream", hint: "\"mesh channel list\" pages streams")
            }
            for name in try JSON(parsing: client.expect("GET", request.channel)).array ?? [] {
                write(request.isJSON ? Array("\(name)".utf8) : request.isRaw ? bytes(name) : Array(line(name).utf8))
            }
            return .success
        }
        let path = try request.path(request.words)
        let url = try request.url(of: path)
        if path.kind == .register || path.kind == .counter {
            let json = try fetch(url + request.query("after", "limit", "at", "time"), &client)
            return absence(of: path, json).map(failure) ?? showValue(json, of: path.kind, request)
        }
        var problem: String?
        if path.kind == .log, path.keys.isEmpty, !isPartial {
            // One response has the whole log in log order, even if entries arrive meanwhile.
            var isEmpty = true
            try client.streamLines(request.stream) { text in
                isEmpty = false
                let entry = request.isJSON ? text : format((try? JSON(parsing: text)) ?? .null, of: .log, request)
                write([entry], of: .log, request)
                return true
            }
            guard isEmpty else { return .success }
            problem = (try? JSON(parsing: client.expect("GET", url + "?limit=1"))).flatMap { absence(of: path, $0) }
        } else {
            try forEachPage(of: url, isText: path.kind == .text, request, &client) { page, items in
                problem = absence(of: path, page)
                guard problem == nil else { return }
                guard path.kind == .text, !request.isJSON else {
                    return write(items.map { format($0, of: path.kind, request) }, of: path.kind, request)
                }
                writeWhole(bytes(page["text"]), isLast: page["more"]?.bool != true, request)
            }
        }
        guard let problem else { return .success }
        let status = failure(problem)
        return request.words.isEmpty ? .success : status
    }

    @Sendable static func list(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        guard !request.names.isEmpty else {
            let isPlain = !request.isJSON && request.query("after", "limit").isEmpty
            return try isPlain ? listChannels(request, &client) : read(request, &client)
        }
        try forEachPage(of: request.channel + "?streams", isText: false, request, &client) { _, items in
            write(items.map { Array((request.isJSON ? "\($0)" : "\(line($0["name"]))\t\(sizes($0["types"]))").utf8) })
        }
        return .success
    }

    @Sendable static func watch(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let path = try request.path(request.words)
        guard !request.isRaw || path.kind == .log else { throw UsageError("--raw applies only to watching a log") }
        let url = request.words.isEmpty ? request.stream : try request.url(of: path)
        try client.streamLines(url + "?follow" + request.query("after").replacing("?", with: "&")) { text in
            let change = request.isJSON ? .null : (try? JSON(parsing: text)) ?? JSON.null
            if let withdrawn = change["withdrawn"] {
                let start = withdrawn["after"]?.string.map { " after \($0)" } ?? ""
                Terminal.error("mesh: the entries of \(line(withdrawn["author"]))\(start) were withdrawn")
            } else {
                write([request.isJSON ? text : format(change: change, of: path.kind, request)], of: path.kind, request)
            }
            return true
        }
        return .success
    }

    @Sendable static func entry(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let url = try request.url(of: request.path(request.words.dropLast()))
        let answer = try client.request("GET", url + ChannelRequest.query([("id", request.arguments.operands.last)]))
        guard answer.status != 404 else { return failure(ControlClient.reason(answer)) }
        guard answer.status == 200 else { throw UsageError(ControlClient.reason(answer)) }
        let json = try JSON(parsing: answer.body)
        guard !request.isJSON, !request.isRaw else {
            Terminal.writeExactly(request.isJSON ? answer.body : bytes(json["text"]))
            return .success
        }
        let rows = [
            ("id", line(json["id"])), ("author", line(json["author"])), ("key", json["authorKey"]?.string ?? "unknown"),
            ("sequence", line(json["sequence"])),
            ("clock", "\(line(json["clock"]?["time"])) ms, counter \(line(json["clock"]?["counter"]))"),
            ("vector clock", clock(json["vectorClock"])), ("held by", "\(line(json["held"])) other nodes"),
            ("text", line(json["text"])),
        ]
        write(rows.map { Array(($0.padding(toLength: 14, withPad: " ", startingAt: 0) + $1).utf8) })
        return .success
    }

    @Sendable static func compare(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let query = ChannelRequest.query(zip(["compare", "with"], request.arguments.operands[3...]).map { ($0, $1) })
        let answer = try client.request("GET", request.channel + query)
        guard answer.status != 404 else { return failure(ControlClient.reason(answer)) }
        guard answer.status == 200 else { throw UsageError(ControlClient.reason(answer)) }
        let json = try JSON(parsing: answer.body)
        Terminal.print(request.isJSON ? "\(json)" : line(json["order"]))
        return .success
    }

    @Sendable static func history(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let url: String = (request.names.count == 2 ? request.stream : request.channel) + "?history"
        var isCut: Bool = false
        func show(_ items: [JSON]) {
            write(items.map { request.isJSON ? $0.encoded(.terminalSafe) : Array(format(revision: $0).utf8) })
        }
        if request.arguments.has("--limit") {
            try forEachPage(of: url, isText: false, request, &client) { page, items in
                isCut = page["checkpoint"]?.bool == true
                show(items)
            }
        } else {
            var items: [JSON] = []
            defer { show(items) }
            try client.streamLines(url + "&all" + request.query("after").replacing("?", with: "&")) { line in
                guard let item = try? JSON(parsing: line) else { return true }
                if item["checkpoint"] == nil { items.append(item) } else { isCut = true }
                if items.count == 1_000 { show(exchange(&items, with: [])) }
                return true
            }
        }
        if isCut { Terminal.error("mesh: warning: a checkpoint has replaced earlier edits") }
        return .success
    }

    /// The stream no longer has what it contained at the time of `--time`.
    struct ErasedContent: Error {
        let reason: String
    }

    private static func fetch(_ url: String, _ client: inout ControlClient) throws -> JSON {
        let answer = try client.request("GET", url)
        guard answer.status != 410 else { throw ErasedContent(reason: ControlClient.reason(answer)) }
        guard answer.status == 200 else { throw UsageError(ControlClient.reason(answer)) }
        return try JSON(parsing: answer.body)
    }

    /// Fetches pages up to `--limit`, and passes each with its items to `body`; the item of a text is the page.
    private static func forEachPage(
        of url: String, isText: Bool, _ request: ChannelRequest, _ client: inout ControlClient,
        _ body: (JSON, [JSON]) -> Void
    ) throws {
        let limit = try request.arguments.value("--limit").map { try OptionValueParser.count($0, of: "--limit") }
        var (remaining, after, index) = (
            limit ?? .max, request.arguments.value("--after"), request.arguments.value("--at")
        )
        while true {
            let length = min(remaining, isText ? 1 << 20 : 1_000)
            let query = ChannelRequest.query([
                ("after", after), ("at", index), ("limit", "\(length)"), ("time", request.time),
            ])
            let page: JSON = try fetch(url + (url.contains("?") ? "&" + query.dropFirst() : query), &client)
            var items = page["items"]?.array ?? [page]
            (after, index) = (page["next"]?.string, nil)
            remaining -= isText ? bytes(page["text"]).count : items.count
            if limit != nil, !isText, !items.isEmpty { items[items.count - 1].add("next", page["next"]) }
            body(page, items)
            guard page["more"]?.bool == true, let after else { return }
            if remaining <= 0 { return Terminal.error("mesh: there is more; continue with --after \(after)") }
        }
    }

    /// Explains an empty CRDT if the stream or key has others, because then the type was probably mistaken.
    private static func absence(of path: CRDTPath, _ response: JSON) -> String? {
        guard case .object(let types)? = response["types"], !types.isEmpty,
            !types.contains(where: { $0.0 == path.kind.rawValue })
        else { return nil }
        let owner = path.keys.isEmpty ? "stream" : "key"
        return "the \(path.kind) of this \(owner) is empty; name a type that is in use: "
            + types.map(\.0).joined(separator: ", ")
    }

    private static func showValue(_ json: JSON, of kind: CRDTPath.Kind, _ request: ChannelRequest) -> ExitStatus {
        guard json["value"]?.isNull == false else { return failure("the register is empty") }
        if request.isJSON || kind == .counter {
            write(Array((request.isJSON ? "\(json)" : line(json["value"])).utf8))
            return .success
        }
        writeWhole(bytes(json["value"]), isLast: true, request)
        if let count = json["values"]?.array?.count, count > 1 {
            Terminal.error("mesh: this is the latest of \(count) concurrent values; --json prints all")
        }
        return .success
    }
}

// MARK: - Formatting

extension ChannelSubcommand {
    /// The bytes of a value in a response, which is a string or `{"hex": "00ff"}`; anything else is taken as JSON.
    static func bytes(_ json: JSON?) -> [UInt8] {
        guard let json, !json.isNull else { return [] }
        if let digits = json["hex"]?.string, let bytes = Bytes(hexadecimalDigits: digits) { return bytes.storage }
        return Array((json.string ?? json.description).utf8)
    }

    /// A value as text that stays on one line and in one column.
    static func line(_ json: JSON?) -> String { Bytes(bytes(json)).description }

    /// A vector clock, such as `n1:4 n2:7`.
    static func clock(_ json: JSON?) -> String {
        guard case .object(let authors)? = json, !authors.isEmpty else { return "empty" }
        return authors.map { "\($0):\($1)" }.joined(separator: " ")
    }

    /// The types in use with their sizes, such as `log 3, map`.
    private static func sizes(_ json: JSON?) -> String {
        guard case .object(let types)? = json else { return "" }
        return types.map { $1.literal == nil ? $0 : "\($0) \($1)" }.joined(separator: ", ")
    }

    /// Formats an entry, an element or a key.
    private static func format(_ item: JSON, of kind: CRDTPath.Kind, _ request: ChannelRequest) -> [UInt8] {
        guard !request.isJSON else { return item.encoded(.terminalSafe) }
        func column(_ name: String) -> [UInt8] { request.isRaw ? bytes(item[name]) : Array(line(item[name]).utf8) }
        guard kind == .map else {
            let value = bytes(item[kind == .log ? "text" : "value"])
            guard !request.isRaw, Bytes(value).description.utf8.count != value.count else { return value }
            // There is only one column, so tabs can stay.
            let parts = value.split(separator: 9, omittingEmptySubsequences: false)
            return Array(parts.map { Bytes(Array($0)).description }.joined(separator: "\t").utf8)
        }
        let types = sizes(item["types"])
        return column("key") + [9] + column("value") + (types == "register 1" ? [] : [9] + types.utf8)
    }

    /// The time, the author, the stream, the words of `mesh channel edit`, and the values, between tabs.
    private static func format(revision: JSON) -> String {
        let milliseconds: Int = revision["time"]?.int ?? 0
        let second: String = Date(timeIntervalSince1970: Double(milliseconds / 1_000)).ISO8601Format()
        let path: [String] = (revision["keys"]?.array ?? []).flatMap { ["map", line($0)] }
        let columns: [String] = [
            "\(second.dropLast()).\(String(1_000 + milliseconds % 1_000).dropFirst())Z", line(revision["author"]),
            line(revision["stream"]),
            (path + [line(revision["type"]), line(revision["operation"])]).joined(separator: " "),
        ]
        let values: [String] = (revision["values"]?.array ?? []).map { $0.isNull ? "(erased)" : line($0) }
        return (columns + values + (revision["amount"]?.isNull == false ? [line(revision["amount"])] : []))
            .joined(separator: "\t")
    }

    private static func format(change: JSON, of kind: CRDTPath.Kind, _ request: ChannelRequest) -> [UInt8] {
        switch kind {
        case .log: return format(change, of: kind, request)
        case .register, .counter:
            return Array((change["value"]?.isNull == false ? line(change["value"]) : "(empty)").utf8)
        case .set, .map:
            guard change["present"]?.bool != true else { return "+ ".utf8 + format(change, of: kind, request) }
            return Array("- \(line(change[kind == .map ? "key" : "value"]))".utf8)
        case .list, .text:
            let inserted = change["insert"] ?? .null
            let isInsertion = inserted.array?.isEmpty != true && inserted.string != ""
            let parts =
                (change["remove"]?.int == 0 ? [] : ["remove \(line(change["remove"]))"])
                + (isInsertion ? ["insert \(inserted)"] : [])
            return Array("at \(line(change["at"])): \(parts.joined(separator: ", "))".utf8)
        }
    }

    private static func write(_ line: [UInt8]) { Terminal.writeExactly(line + [10]) }

    private static func write(_ lines: [[UInt8]]) { Terminal.writeExactly(lines.flatMap { $0 + [10] }) }

    /// Writes formatted items; raw values get no separator, because they may contain any.
    private static func write(_ items: [[UInt8]], of kind: CRDTPath.Kind, _ request: ChannelRequest) {
        if request.isRaw, kind != .map { Terminal.writeExactly(items.flatMap { $0 }) } else { write(items) }
    }

    /// Writes a register or a text: exactly to a file or pipe, and as printable text to a terminal.
    private static func writeWhole(_ bytes: [UInt8], isLast: Bool, _ request: ChannelRequest) {
        guard !request.isRaw, Platform.isTerminal(STDOUT_FILENO) else { return Terminal.writeExactly(bytes) }
        Terminal.write(Data(bytes + (isLast && bytes.last != 10 ? [10] : [])), to: .standardOutput)
    }
}
