import MeshCore
import MeshPages
import Scenarios
import Synchronization

/// The playground of an application with custom protocols: serves the page and its scenarios, and runs the simulator.
struct PlaygroundSite: Sendable {
    /// Scenario files and folders; if empty, the scenarios for the application's protocols are used.
    let operands: [String]
    private let runs = PlaygroundRuns()

    init(operands: [String]) { self.operands = operands }

    func respond(_ request: PageRequest) -> PageResponse {
        guard request.isLocal else {
            return .error("403 Forbidden", "this page is for http://localhost on this machine")
        }
        let path = request.target.prefix { $0 != "?" }
        if request.method == "POST", path.hasPrefix("/simulator/") {
            return simulate(path.split(separator: "/").dropFirst().map(String.init), request.body)
        }
        if let error = PageResponse.error(ofReading: request) { return error }
        switch path {
        case "/":
            let page = ToolName.current.applied(to: PageFiles.text("playground/index.html"))
            return PageResponse(Array(page.utf8), of: "index.html")
        case "/scenarios.json": return PageResponse(Array(scenarios.utf8), of: "scenarios.json")
        // This script sends the page's simulator calls to this process instead of to mesh.wasm.
        case "/playground/simulator.js": return file("playground/command.js")
        case _: return file(String(path.dropFirst()))
        }
    }

    private func file(_ name: String) -> PageResponse {
        PageFiles.bytes(name).map { PageResponse($0, of: name) } ?? .notFound
    }

    /// The scenarios to choose from as JSON, read from disk on every request.
    private var scenarios: String {
        let roots = operands.isEmpty ? [Files.exists("scenarios") ? "scenarios" : "."] : operands
        var texts: [JSON] = []
        for path in (try? Files.find(roots)) ?? [] {
            guard let source = try? Files.bytes(path, limit: PageServer.bodyLimit) else { continue }
            guard !operands.isEmpty || SubjectCatalog.current.isCustom(source) else { continue }
            let name = path.hasPrefix("./") ? String(path.dropFirst(2)) : path
            texts.append(["path": .text(name), "text": .text(String(decoding: source, as: UTF8.self))])
        }
        if texts.isEmpty, let scenario = try? CommandLineTool.current.customSubjects.first?.fuzzed(seed: 1) {
            texts = [["path": "drawn.mesh", "text": .text(scenario.description)]]
        }
        return JSON.list(texts).description
    }

    // MARK: - The simulator

    /// The maximum number of events per request, which keeps responses fast.
    private static let eventLimit: UInt64 = 50_000

    /// Handles a call from `command.js`: `/simulator/CALL/PAGE/NUMBER/NUMBER`, with a string as the body.
    private func simulate(_ words: [String], _ body: [UInt8]) -> PageResponse {
        let numbers = words.dropFirst(2).compactMap { UInt64($0) }
        guard words.count >= 2, numbers.count == words.count - 2 else { return .badRequest }
        switch (words[0], numbers.count) {
        case ("words", 0): return json(["words": .texts(Scenario.words.map { $0.description })])
        case ("check", 0): return json(SubjectCatalog.current.check(body))
        case ("begin", 3):
            let cell = Int(clamping: numbers[1])
            let draws = numbers[2] != 0
            guard let run = try? SubjectCatalog.current.playground(body, seed: numbers[0], cell: cell, draws: draws)
            else {
                return json(.flag(false))
            }
            runs.begin(run, for: words[1])
            return json(.flag(true))
        case _: break
        }
        guard let entry = runs.entry(of: words[1]) else {
            return .error("410 Gone", "this page's run has been evicted")
        }
        return entry.run.withLock { respond(words[0], numbers, body, &$0) }
    }

    private func respond(
        _ call: String, _ numbers: [UInt64], _ body: [UInt8], _ run: inout any ErasedPlayground
    ) -> PageResponse {
        switch (call, numbers.count) {
        case ("advance", 2):
            let time = Instant(nanoseconds: Int64(clamping: numbers[0]))
            return json(.flag(run.advance(to: time, events: min(numbers[1], Self.eventLimit))))
        case ("step", 1): return json(.flag(run.step(min(numbers[0], Self.eventLimit))))
        case ("back", 1): run.back(numbers[0])
        case ("back-to", 1): run.back(to: Instant(nanoseconds: Int64(clamping: numbers[0])))
        case ("perform", 0): return json(run.answer(toAction: String(decoding: body, as: UTF8.self)))
        case ("inspect", 1): return json(run.inspect(NodeID(numbers[0])))
        case ("report", 0):
            var object = JSONObject()
            object.add(run.report)
            return json(object)
        case ("frame", 0): return json(run.frame)
        case ("picture", 0):
            // The index of the first new record, then one line per record.
            let picture = run.takePicture()
            return PageResponse(content: Array("\(picture.first)\n".utf8) + picture.text)
        case _: return .badRequest
        }
        return json(.flag(false))
    }

    private func json(_ object: JSONObject) -> PageResponse { PageResponse(Array(object.text.utf8), of: "answer.json") }
    private func json(_ json: JSON) -> PageResponse { PageResponse(Array(json.description.utf8), of: "answer.json") }
}
