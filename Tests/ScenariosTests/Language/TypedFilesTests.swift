import Foundation
import MeshCore
import Scenarios
import Simulator
import Testing

/// Whole scenarios as new users typed them after one reading of the manual, in the folder `Tests/Fixtures/Typed`.
enum TypedFiles {
    /// The outcome of a file, as its first line states it.
    enum Outcome: Equatable {
        /// `# held`, or `# broken: ` or `# unknown: ` and the first expectation that was not kept.
        case verdict(Verdict, String)
        /// `# refused: ` and a part of the message.
        case refused(String)
    }

    private static let folder = ScenarioFiles.root.appendingPathComponent("Tests/Fixtures/Typed")

    /// The names of all files in the folder: one with another ending would never be read.
    static let names: [String] = {
        let found = try? FileManager.default.contentsOfDirectory(atPath: folder.path)
        return (found ?? []).filter { !$0.hasPrefix(".") }.sorted()
    }()

    static func text(_ name: String) throws -> String {
        String(decoding: try Data(contentsOf: folder.appendingPathComponent(name)), as: UTF8.self)
    }

    private static let marks: [(String, @Sendable (String) -> Outcome)] = [
        ("# refused: ", { .refused($0) }), ("# broken: ", { .verdict(.broken, $0) }),
        ("# unknown: ", { .verdict(.unknown, $0) }),
    ]

    /// The outcome of a scenario with one seed.
    static func verdict(_ scenario: Scenario) -> Outcome {
        var run = Run(scenario, seed: 1)
        _ = run.advance()
        var sweep = Sweep(scenario)
        sweep.add(run.report)
        let verdict = sweep.verdict(isComplete: true)
        let missed = run.report.outcomes.first { outcome in
            switch outcome.result {
            case .broken: verdict == .broken
            case .unknown: verdict == .unknown
            case .holds: false
            }
        }
        return .verdict(verdict, missed?.expectation.description ?? "")
    }

    /// The outcome in the first line of a file, if it states one.
    static func outcome(_ text: String) -> Outcome? {
        let line = text.prefix { $0 != "\n" }
        if line == "# held" { return .verdict(.held, "") }
        for (mark, outcome) in marks where line.hasPrefix(mark) && line.count > mark.count {
            return outcome(String(line.dropFirst(mark.count)))
        }
        return nil
    }
}

@Suite("Scenarios as new users typed them")
struct TypedFilesTests {
    @Test("each has the verdict or the refusal that its first line names", arguments: TypedFiles.names)
    func file(name: String) throws {
        let text = try TypedFiles.text(name)
        let outcome = try #require(
            TypedFiles.outcome(text), "\(name) needs a first line: \"# held\" or \"# refused: part of the message\"")
        do {
            let scenario = try Scenario.parse(Array(text.utf8))
            #expect(TypedFiles.verdict(scenario) == outcome)
        } catch {
            let message = error.render(source: Array(text.utf8), file: name)
            guard case .refused(let part) = outcome else {
                Issue.record("\(message)")
                return
            }
            #expect(message.contains("error: " + part))
        }
    }

    @Test("the folder is found, and a file without an outcome has none")
    func outcomes() {
        #expect(TypedFiles.names.count >= 30)
        #expect(TypedFiles.outcome("# held\nscenario \"t\"") == .verdict(.held, ""))
        #expect(TypedFiles.outcome("# refused: unknown word\nscenario \"t\"") == .refused("unknown word"))
        for text in ["", "scenario \"t\"", "# refused: \n", "# held well\n", "\n# held"] {
            #expect(TypedFiles.outcome(text) == nil, "\(text)")
        }
    }
}
