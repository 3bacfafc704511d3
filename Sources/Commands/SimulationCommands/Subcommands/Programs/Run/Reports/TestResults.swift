import Foundation
import MeshCore
import VirtualHosts

/// The results of single tests, as a test runner has printed them or written them to files.
///
/// It reads JUnit XML, and the JSON of `go test`, Rust's libtest, Jest, Vitest and Mocha.
struct TestResults: Sendable {
    /// No report of tests is larger.
    private static let sizeLimit: Int = 64 << 20

    /// Whether each test that was not skipped has passed every time.
    private(set) var passes: [String: Bool] = [:]

    /// The tests that have begun and not ended, which have hung or crashed if the output ends so.
    private var running: Set<String> = []

    var failed: Set<String> { Set(passes.filter { !$0.value }.keys) }

    init() {}

    init(output: [UInt8], changes: FileChanges) {
        defer { for name in running { passes[name] = false } }
        read(output)
        for (path, source) in changes.files where [".xml", ".json", ".jsonl"].contains(where: path.hasSuffix) {
            if Files.isRegularFile(source), let bytes = try? Files.bytes(source, limit: Self.sizeLimit) { read(bytes) }
        }
    }

    private mutating func note(_ parts: String?..., passes isPass: Bool) {
        let name: String = parts.compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: ".")
        passes[name] = isPass && passes[name] != false
    }

    /// Takes an event of Go or of libtest.
    private mutating func note(event: String, of name: String) {
        switch event {
        case "run", "cont", "started": running.insert(name)
        case "pause", "skip", "ignored": running.remove(name)
        case "pass", "ok", "fail", "failed":
            running.remove(name)
            note(name, passes: !event.hasPrefix("fail"))
        case _: break
        }
    }

    private mutating func read(_ file: [UInt8]) {
        // A test's own output need not be UTF-8.
        let bytes: [UInt8] = TextFile.normalized(file)
        if let report = try? JSON(parsing: bytes) { return read(report) }
        let text: String = String(decoding: bytes, as: UTF8.self)
        if text.contains("<testsuite") { readJUnit(text) }
        for line in TextFile.Lines(bytes) where line.first == UInt8(ascii: "{") {
            if let event = try? JSON(parsing: Array(line)) { read(event) }
        }
    }

    private mutating func read(_ json: JSON) {
        if let name = json["Test"]?.string, let action = json["Action"]?.string {
            note(event: action, of: [json["Package"]?.string, name].compactMap { $0 }.joined(separator: "."))
        }
        if json["type"]?.string == "test", let name = json["name"]?.string, let event = json["event"]?.string {
            note(event: event, of: name)
        }
        for test in (json["testResults"]?.array ?? []).flatMap({ $0["assertionResults"]?.array ?? [] }) {
            guard let status = test["status"]?.string, ["passed", "failed"].contains(status) else { continue }
            note(test["fullName"]?.string, passes: status == "passed")
        }
        for list in ["passes", "failures"] {
            for case let name? in (json[list]?.array ?? []).map({ $0["fullTitle"]?.string }) {
                note(name, passes: list == "passes")
            }
        }
    }

    /// Outside of CDATA and comments, each `<` begins a tag.
    private mutating func readJUnit(_ text: String) {
        var markup: String = text
        for (open, close) in [("<![CDATA[", "]]>"), ("<!--", "-->")] {
            let parts: [String] = markup.components(separatedBy: open)
            markup = parts[0] + parts.dropFirst().flatMap { $0.components(separatedBy: close).dropFirst() }.joined()
        }
        for element in markup.components(separatedBy: "<testcase").dropFirst() {
            let tags: [Substring] = element.components(separatedBy: "</testcase")[0].split(separator: "<")
            guard let head = tags.first, let name = Self.attribute("name", in: head) else { continue }
            let kinds: [Substring] =
                head.contains(/\/>\s*$/) ? [] : tags.dropFirst().map { $0.prefix(while: \.isLetter) }
            // Maven writes the last two for a test that has passed only when it was repeated.
            let hasFailed: Bool = kinds.contains { ["failure", "error", "flakyFailure", "flakyError"].contains($0) }
            guard hasFailed || !kinds.contains("skipped") else { continue }
            note(Self.attribute("classname", in: head), name, passes: !hasFailed)
        }
    }

    private static func attribute(_ name: String, in tag: Substring) -> String? {
        let match = tag.matches(of: /([\w:-]+)\s*=\s*(?:"([^"]*)"|'([^']*)')/).first { $0.1 == name }
        let entities: [(String, String)] = [("lt", "<"), ("gt", ">"), ("quot", "\""), ("apos", "'"), ("amp", "&")]
        return match.map { entities.reduce(String($0.2 ?? $0.3 ?? "")) { $0.replacing("&\($1.0);", with: $1.1) } }
    }
}
