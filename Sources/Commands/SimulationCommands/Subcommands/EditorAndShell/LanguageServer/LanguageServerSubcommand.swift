import Foundation
import MeshCore

/// `mesh language-server`: provides editors with diagnostics and completions for scenario files.
///
/// Source: Language Server Protocol 3.17. It uses full document synchronization and UTF-16 columns, which every editor
/// supports.
struct LanguageServerSubcommand {
    static let definition = Subcommand(
        name: "language-server",
        group: .editorAndShell,
        summary: "provide an editor with diagnostics and completions for scenario files",
        operands: "",
        options: [],
        details: """
            Speaks the Language Server Protocol on standard input and output. An editor starts this command for
            .mesh files; docs/guides/editors.md has the settings for common editors.
            """,
        exitStatuses: [
            .success: "the editor shut the server down",
            .failure: "the editor exited or disconnected without a shutdown request",
            .usage: "invalid arguments, or the input is a terminal or is not Language Server Protocol",
        ],
        examples: [("mesh language-server", "the command to configure in your editor")],
        operandKind: .word([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.isEmpty else { throw UsageError("\"mesh language-server\" takes no operand") }
        guard !Platform.isTerminal(FileHandle.standardInput.fileDescriptor) else {
            throw UsageError(
                "\"mesh language-server\" is started by an editor", hint: "\"mesh check FILE\" shows the same errors")
        }
        var server = LanguageServerSubcommand()
        while let message = try JSONRPCConnection.read() {
            if let call = JSONRPCCall.accept(message), let status = server.handle(call) { return status }
        }
        return .failure
    }

    /// The lifecycle state of the session, which determines the requests that are valid.
    private enum Phase {
        case new, ready, shutDown
    }

    private var phase = Phase.new
    private var files: [OpenDocument] = []

    /// Handles one message.
    ///
    /// - Returns: The exit status if this was the last message.
    private mutating func handle(_ call: JSONRPCCall) -> ExitStatus? {
        if call.method == "exit" { return phase == .shutDown ? .success : .failure }
        guard let id = call.id else {
            // A malformed notification is ignored, because notifications get no response.
            if phase == .ready { handleNotification(call) }
            return nil
        }
        do { JSONRPCConnection.respond(id, try result(of: call)) } catch { JSONRPCConnection.reject(id, error) }
        return nil
    }

    /// Answers a request.
    private mutating func result(of call: JSONRPCCall) throws(ResponseError) -> JSON {
        let position = EditorPosition(call.parameters?["position"])
        switch (call.method, phase) {
        case ("initialize", .new):
            phase = .ready
            let server: JSON = ["name": .text(CommandLineTool.current.name), "version": .text(Version.text)]
            return ["capabilities": Self.capabilities, "serverInfo": server]
        case (_, .new): throw ResponseError(.notInitialized, "the first request must be initialize")
        case (_, .shutDown): throw ResponseError(.invalidRequest, "the session is over")
        case ("shutdown", .ready):
            phase = .shutDown
            return .null
        case ("textDocument/completion", .ready):
            return .list(try file(of: call).completions(at: call.require(position)).map { $0.json })
        case ("textDocument/hover", .ready):
            guard let text = try file(of: call).hoverText(at: call.require(position)) else { return .null }
            return ["contents": ["kind": "plaintext", "value": .text(text)]]
        case ("textDocument/codeAction", .ready):
            let range = try call.require(EditorRange(call.parameters?["range"]))
            return .list(try file(of: call).codeActions(in: range).map { $0.json })
        case ("textDocument/semanticTokens/full", .ready):
            return ["data": .list(try file(of: call).semanticTokens.map { .int($0) })]
        case ("initialize", .ready): throw ResponseError(.invalidRequest, "the session is already initialized")
        case (_, .ready): throw ResponseError(.unknownMethod, "\(call.method) is not supported")
        }
    }

    private static var capabilities: JSON {
        let types = CustomKeywords.Kind.allCases.map { "\($0)" }
        let legend: JSON = ["tokenModifiers": .list([]), "tokenTypes": .texts(types)]
        return [
            "codeActionProvider": ["codeActionKinds": .texts(["quickfix"])],
            // Names such as `raft.vote` contain a dot.
            "completionProvider": ["triggerCharacters": .texts(["."])],
            "hoverProvider": .flag(true),
            "positionEncoding": "utf-16",
            "semanticTokensProvider": ["full": .flag(true), "legend": legend],
            // Full synchronization: every change carries the whole document.
            "textDocumentSync": .int(1),
        ]
    }

    private mutating func handleNotification(_ call: JSONRPCCall) {
        guard let document = call.parameters?["textDocument"], let uri = document["uri"]?.string else { return }
        switch call.method {
        case "textDocument/didOpen":
            guard let text = document["text"]?.string else { return }
            update(OpenDocument(uri, document["version"]?.int, text))
        case "textDocument/didChange":
            guard let text = call.parameters?["contentChanges"]?.array?.last?["text"]?.string else { return }
            update(OpenDocument(uri, document["version"]?.int, text))
        case "textDocument/didClose":
            files.removeAll { $0.uri == uri }
            publish([], for: uri, version: nil)
        case _: return
        }
    }

    /// Stores the latest version of a document and publishes its diagnostics.
    private mutating func update(_ file: OpenDocument) {
        files.removeAll { $0.uri == file.uri }
        files.append(file)
        publish(file.findings.map { $0.diagnostic }, for: file.uri, version: file.version)
    }

    private func publish(_ diagnostics: [Diagnostic], for uri: String, version: Int?) {
        var parameters: JSON = ["diagnostics": .list(diagnostics.map { $0.json }), "uri": .text(uri)]
        parameters.add("version", version.map { .int($0) })
        JSONRPCConnection.notify("textDocument/publishDiagnostics", parameters)
    }

    /// The document that a request refers to.
    private func file(of call: JSONRPCCall) throws(ResponseError) -> OpenDocument {
        let uri = try call.require(call.parameters?["textDocument"]?["uri"]?.string)
        guard let file = files.first(where: { $0.uri == uri }) else {
            throw ResponseError(.invalidParameters, "\(uri) is not open")
        }
        return file
    }
}
