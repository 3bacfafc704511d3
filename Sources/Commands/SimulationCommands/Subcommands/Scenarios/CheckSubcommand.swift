import Foundation
import ExternalPrograms
import Scenarios

/// `mesh check`: reports errors in scenario files without running them.
enum CheckSubcommand {
    static let definition = Subcommand(
        name: "check",
        group: .scenarios,
        summary: "check scenario files for errors without running them",
        operands: "FILE... | --program COMMAND",
        options: [
            Option(name: "--write", value: nil, summary: "print each file in its canonical form"),
            Option(
                name: "--program", value: "COMMAND",
                summary: "run a program in any language and show its first contract violation"
            ),
            ExternalTrial.options[0], ExternalTrial.options[1],
        ],
        details: """
            Also warns about settings and expectations that the file's network, disks or duration rule out.
            docs/guides/writing-a-stepped-program.md describes the contract for --program.
            """,
        exitStatuses: [
            .success: "all files are valid, or the program passed",
            .failure: "--program: the program broke a property",
            .usage: "invalid arguments or files",
            .notDeterministic: "--program: the program responds differently to the same inputs",
            .contractViolation: "--program: the program violated the contract",
        ],
        examples: [
            ("mesh check scenarios", "every scenario below a folder"),
            ("mesh check --write FILE", "the canonical form of a file"),
            ("mesh check --program \"python3 node.py\"", "a first test of your own program"),
        ],
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        try ExternalTrial.validate(arguments)
        if let command = arguments.value("--program") { return try ContractCheck.run(command, arguments) }
        guard !arguments.operands.isEmpty else { throw UsageError("\"mesh check\" needs a scenario file") }
        var invalidCount = 0
        let paths = try Files.find(arguments.operands)
        for path in paths {
            do {
                let file = try Files.read(path)
                if arguments.has("--write") {
                    Terminal.write(file.scenario.description, to: .standardOutput)
                } else {
                    Terminal.print("\(Terminal.green("right")) \(path)  \(file.scenario.title)")
                    let source = try Files.bytes(path)
                    for warning in file.scenario.advice {
                        Terminal.write(warning.render(source: source, file: path), to: .standardError)
                    }
                }
            } catch let error as ScenarioError {
                invalidCount += 1
                Terminal.write(error.text, to: .standardError)
            }
        }
        if invalidCount > 0 {
            Terminal.error("\(invalidCount) of \(paths.count) files \(invalidCount == 1 ? "has" : "have") errors")
        }
        return invalidCount == 0 ? .success : .usage
    }
}
