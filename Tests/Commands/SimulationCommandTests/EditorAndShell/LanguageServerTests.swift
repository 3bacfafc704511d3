import CommandTestKit
import Foundation
import Testing

/// A session of an editor: everything it sends, then everything it got.
private struct EditorSession {
    private struct Response<Result: Decodable>: Decodable {
        var id: Int?
        var result: Result
    }

    private struct Published: Decodable {
        struct Parameters: Decodable {
            var diagnostics: [Diagnostic]
        }

        var method: String
        var params: Parameters
    }

    struct Position: Codable, Equatable {
        var line: Int
        var character: Int
    }

    struct Range: Codable, Equatable {
        var start: Position
        var end: Position

        init(_ line: Int, _ columns: Swift.Range<Int>) {
            start = Position(line: line, character: columns.lowerBound)
            end = Position(line: line, character: columns.upperBound)
        }
    }

    struct Diagnostic: Decodable {
        var range: Range
        var severity: Int
        var message: String
    }

    struct Edit: Decodable {
        var range: Range
        var newText: String
    }

    struct Completion: Decodable {
        var label: String
        var textEdit: Edit
    }

    struct Hover: Decodable, Equatable {
        struct Text: Decodable, Equatable {
            var value: String
        }

        var contents: Text
    }

    struct Tokens: Decodable {
        var data: [Int]
    }

    struct CodeAction: Decodable {
        struct Changes: Decodable {
            var changes: [String: [Edit]]
        }

        var title: String
        var edit: Changes
    }

    struct File: Encodable {
        var uri = "file:///test.mesh"
        var languageId = "mesh"
        var version = 1
        var text = ""
    }

    struct Parameters: Encodable {
        struct Change: Encodable {
            var text: String
        }

        var textDocument = File()
        var position: Position?
        var range: Range?
        var contentChanges: [Change]?
    }

    private struct Call: Encodable {
        var jsonrpc = "2.0"
        var id: Int?
        var method: String
        var params: Parameters?
    }

    private(set) var input = ""
    private(set) var messages: [Data] = []
    private(set) var result = MeshCommand.Result(status: -1, output: "", error: "")

    init() throws { try send("initialize", id: 0) }

    mutating func send(_ method: String, id: Int? = nil, _ parameters: Parameters? = nil) throws {
        let body = try JSONEncoder().encode(Call(id: id, method: method, params: parameters))
        send(body: String(decoding: body, as: UTF8.self))
    }

    mutating func send(body: String) { input += "Content-Length: \(body.utf8.count)\r\n\r\n" + body }

    mutating func open(_ text: String) throws {
        try send("textDocument/didOpen", Parameters(textDocument: File(text: text)))
    }

    /// Opens a document and requests completions at its end.
    mutating func complete(_ text: String, id: Int) throws {
        try open(text)
        let lines = text.components(separatedBy: "\n")
        let end = Position(line: lines.count - 1, character: lines[lines.count - 1].utf16.count)
        try send("textDocument/completion", id: id, Parameters(position: end))
    }

    /// Ends the session and reads the answers.
    mutating func finish(program: String = "mesh") throws {
        try send("shutdown", id: -1)
        try send("exit")
        result = try MeshCommand.run(["language-server"], input: input, program: program)
        var rest = Data(result.output.utf8)
        while let head = rest.range(of: Data("\r\n\r\n".utf8)) {
            let line = String(decoding: rest[..<head.lowerBound], as: UTF8.self)
            let length = try #require(Int(line.replacing("Content-Length: ", with: "")))
            messages.append(rest[head.upperBound...].prefix(length))
            rest = rest[head.upperBound...].dropFirst(length)
        }
        #expect(rest.isEmpty, "nothing but messages may stand on standard output")
    }

    func answer<Result: Decodable>(_ id: Int) throws -> Result {
        let decoder = JSONDecoder()
        let answers = messages.compactMap { try? decoder.decode(Response<Result>.self, from: $0) }
        return try #require(answers.first { $0.id == id }).result
    }

    /// The completions in the response to a request.
    func words(_ id: Int) throws -> [String] { (try answer(id) as [Completion]).map { $0.label } }

    /// Every list of diagnostics that was published.
    var diagnostics: [[Diagnostic]] {
        messages.compactMap { try? JSONDecoder().decode(Published.self, from: $0) }.map { $0.params.diagnostics }
    }
}

@Suite("mesh language-server")
struct LanguageServerTests {
    private static let cluster = """
        scenario "t"
        duration 5s
        cluster
          nodes 3 as eu
          run raft

        """

    @Test("An error is shown at its position, after tabs and emoji too, and is cleared when it is corrected")
    func invalidInput() throws {
        var session = try EditorSession()
        let wrong =
            "scenario \"🙂 é\" titel\nduration 5s\ncluster nodes 3\n  run raft\ntimeline\n\tat 2s\tcrahs leader\n"
        try session.open(wrong)
        try session.send(
            "textDocument/codeAction", id: 1, EditorSession.Parameters(range: EditorSession.Range(5, 9..<9)))
        let right = wrong.replacing(" titel", with: "").replacing("crahs", with: "crash")
        try session.send(
            "textDocument/didChange",
            EditorSession.Parameters(contentChanges: [EditorSession.Parameters.Change(text: right)]))
        try session.send("textDocument/didClose", EditorSession.Parameters())
        try session.finish()
        #expect(session.result.status == 0 && session.result.error.isEmpty)
        let lists = session.diagnostics
        try #require(lists.map { $0.count } == [2, 0, 0])
        // The smiling face has two units of UTF-16.
        #expect(lists[0][0].range == EditorSession.Range(0, 16..<21))
        #expect(lists[0][1].range == EditorSession.Range(5, 7..<12))
        #expect(lists[0][1].severity == 1 && lists[0][1].message.contains("did you mean \"crash\"?"))
        let corrections: [EditorSession.CodeAction] = try session.answer(1)
        let edit = try #require(corrections.first?.edit.changes["file:///test.mesh"]?.first)
        #expect(corrections.count == 1 && edit.newText == "crash" && edit.range == EditorSession.Range(5, 7..<12))
    }

    @Test("Advice from mesh check is a warning")
    func advice() throws {
        var session = try EditorSession()
        let text = Self.cluster + "network\n  latency 400ms\n"
        try session.open(text)
        try session.finish()
        let found = try #require(session.diagnostics.first)
        #expect(!found.isEmpty && found.allSatisfy { $0.severity == 2 })
        try MeshCommand.withFile(text) { path in
            let printed = try MeshCommand.run("check", path).error
            for warning in found { #expect(printed.contains(warning.message)) }
        }
    }

    @Test("Completions offer the words that can follow, and replace the typed prefix")
    func completions() throws {
        var session = try EditorSession()
        let cases: [(text: String, offered: [String], not: String)] = [
            ("", ["scenario", "cluster"], "crash"),
            (Self.cluster + "timeline\n  ", ["at", "every", "whenever"], "crash"),
            (Self.cluster + "timeline\n  at 2s ", ["crash", "disk full on", "heal everything"], "raft-safety"),
            (Self.cluster + "timeline\n  at 2s crash ", ["leader", "eu", "n3"], "n4"),
            (Self.cluster + "timeline\n  at 2s crash leader ", ["for", "losing"], "leader"),
            (Self.cluster + "timeline\n  at 2s loss 5% of raft.v", ["raft.vote"], "loss"),
            (Self.cluster + "timeline\n  when leader ", ["elected", "is", "crashed"], "leader"),
            ("cluster\n  run ", ["raft", "gossip", "mesh"], "starter"),
            (Self.cluster + "  raft heartbeat 50ms  election-t", ["election-timeout", "pre-vote"], "fanout"),
            (Self.cluster + "expect\n  always ", ["raft-safety", "linearizable"], "always"),
            (Self.cluster + "expect\n  leader ", ["changes"], "leader"),
            (Self.cluster + "expect\n  elections ", ["<="], "elections"),
        ]
        for (index, test) in cases.enumerated() { try session.complete(test.text, id: index + 1) }
        try session.complete("scenario \"ra", id: 50)
        try session.complete("# ra", id: 51)
        try session.finish()
        for (index, test) in cases.enumerated() {
            let words = try session.words(index + 1)
            for word in test.offered { #expect(words.contains(word), "\(word) behind \(test.text)") }
            #expect(!words.contains(test.not), "\(test.not) behind \(test.text)")
        }
        let settings: [EditorSession.Completion] = try session.answer(9)
        #expect(settings.first?.textEdit.range == EditorSession.Range(5, 23..<33))
        #expect(try session.words(50).isEmpty && session.words(51).isEmpty)
    }

    @Test("Hovering over a word shows what it does, or the default of its setting")
    func meanings() throws {
        var session = try EditorSession()
        try session.open(Self.cluster + "  raft heartbeat 50ms\ntimeline\n  at 2s crash leader\n")
        for (id, line, character) in [(1, 5, 10), (2, 7, 8), (3, 7, 3)] {
            let position = EditorSession.Position(line: line, character: character)
            try session.send("textDocument/hover", id: id, EditorSession.Parameters(position: position))
        }
        try session.finish()
        #expect((try session.answer(1) as EditorSession.Hover).contents.value.hasPrefix("heartbeat: default: "))
        #expect((try session.answer(2) as EditorSession.Hover).contents.value.hasPrefix("crash: "))
        #expect(try session.answer(3) as EditorSession.Hover? == nil)
    }

    @Test("A program with a protocol of its own offers its words")
    func customKeywords() throws {
        var session = try EditorSession()
        try session.complete("cluster\n  nodes 3\n  run ", id: 1)
        try session.complete("cluster\n  nodes 3\n  run starter\nexpect\n  at end: n1 ", id: 2)
        try session.open("scenario \"🙂 starter\"  # starter\ncluster\n  run starter\nexpect\n  at end: n1 keys > 0\n")
        try session.send("textDocument/semanticTokens/full", id: 3, EditorSession.Parameters())
        try session.finish(program: "starter")
        #expect(try session.words(1).contains("starter"))
        #expect(try session.words(2).contains("keys"))
        // A protocol in the third line, a fact two lines below.
        #expect((try session.answer(3) as EditorSession.Tokens).data == [2, 6, 7, 0, 0, 2, 13, 4, 1, 0])
    }

    @Test("Unknown requests get an error, and unknown notifications get none")
    func unknown() throws {
        var session = try EditorSession()
        try session.send("textDocument/rename", id: 1)
        try session.send("textDocument/completion", id: 2)
        try session.send("$/setTrace")
        try session.finish()
        #expect(session.messages.count == 4 && session.result.status == 0)
        #expect(session.result.output.contains("-32601") && session.result.output.contains("-32602"))
    }

    @Test(
        "A malformed message gets an error response, and the session continues",
        arguments: [
            ("{", -32_700, "null"), ("", -32_700, "null"), (#"{"id":1,"method":"shutdown"}}"#, -32_700, "null"),
            ("[]", -32_600, "null"), ("7", -32_600, "null"), (#"{"id":1}"#, -32_600, "1"),
            (#"{"id":"a","method":7}"#, -32_600, #""a""#), (#"{"id":true,"method":"shutdown"}"#, -32_600, "null"),
            (#"{"id":1,"method":"textDocument/hover","params":7}"#, -32_602, "1"),
        ])
    func malformedMessage(_ body: String, _ code: Int, _ id: String) throws {
        var session = try EditorSession()
        session.send(body: body)
        try session.finish()
        #expect(session.result.status == 0 && session.result.error.isEmpty)
        try #require(session.messages.count == 3)
        let response = String(decoding: session.messages[1], as: UTF8.self)
        #expect(response.contains("\"code\":\(code),") && response.contains("\"id\":\(id),"), "\(response)")
    }

    @Test("Responses and malformed notifications are ignored")
    func ignoredMessages() throws {
        var session = try EditorSession()
        session.send(body: #"{"id":1,"result":null}"#)
        session.send(body: #"{"method":"textDocument/didOpen","params":{"textDocument":7}}"#)
        try session.finish()
        #expect(session.messages.count == 2 && session.result.status == 0)
    }

    @Test("A position past the end of a line or of the document means that end", arguments: ["\n", "\r\n", "\r"])
    func positionsPastTheEnd(_ lineBreak: String) throws {
        var session = try EditorSession()
        try session.open(["scenario \"x\"", "dura", "clus"].joined(separator: lineBreak))
        for (id, line, character) in [(1, 1, 200), (2, 50, 0), (3, 1, -1)] {
            let position = EditorSession.Position(line: line, character: character)
            try session.send("textDocument/completion", id: id, EditorSession.Parameters(position: position))
        }
        try session.finish()
        for id in [1, 2] {
            let items: [EditorSession.Completion] = try session.answer(id)
            #expect(items.first?.textEdit.range == EditorSession.Range(id, 0..<4))
        }
        #expect(session.result.output.contains("-32602"))
    }

    @Test("A byte order mark counts as a column of the first line only")
    func byteOrderMark() throws {
        var session = try EditorSession()
        try session.open("\u{feff}scenaro \"x\"\n")
        try session.open("\u{feff}\nscenaro \"x\"\n")
        try session.complete("\u{feff}scen", id: 1)
        try session.finish()
        let ranges = session.diagnostics.prefix(2).map { $0.first { $0.message.contains("scenaro") }?.range }
        #expect(ranges == [EditorSession.Range(0, 1..<8), EditorSession.Range(1, 0..<7)])
        let items: [EditorSession.Completion] = try session.answer(1)
        #expect(items.first?.textEdit.range == EditorSession.Range(0, 1..<5))
    }

    @Test(
        "Input that is not the language server protocol ends with a message on standard error",
        arguments: [
            ("hello\n", "not Language Server Protocol"), ("Content-Length: x\r\n\r\n", "length"),
            ("Content-Length: -1\r\n\r\n", "length"), ("\r\n", "without a Content-Length"),
        ])
    func malformed(_ input: String, _ message: String) throws {
        let result = try MeshCommand.run(["language-server"], input: input)
        #expect(result.status == 2 && result.output.isEmpty && result.error.contains(message), "\(result.error)")
    }
}
