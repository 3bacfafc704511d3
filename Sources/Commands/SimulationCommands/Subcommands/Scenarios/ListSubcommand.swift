import Foundation
import MeshCore
import Scenarios

/// `mesh list`: lists the scenarios below a folder, with the purpose of each.
enum ListSubcommand {
    static let definition = Subcommand(
        name: "list",
        group: .scenarios,
        summary: "list scenarios with their purposes",
        operands: "[FOLDER...]",
        options: [Option(name: "--gallery", value: nil, summary: "list the scenarios that come with mesh")],
        details: """
            The default folder is scenarios/, or the current folder if that does not exist. If it contains no
            scenarios, the gallery of scenarios that come with mesh is listed. Every command accepts a gallery
            scenario by name, from any folder.
            """,
        exitStatuses: [
            .success: "the scenarios were listed",
            .usage: "invalid arguments or files",
        ],
        examples: [
            ("mesh list", "all scenarios of this repository"),
            ("mesh list raft", "the gallery's Raft scenarios"),
            ("mesh replay raft/leader-cut-off", "run a scenario of the gallery"),
        ],
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        var status = ExitStatus.success
        for path in try paths(arguments) {
            do {
                let scenario = try Files.read(path, warns: false).scenario
                Terminal.print("\(Terminal.bold(Gallery.name(path)))")
                Terminal.print("    \(scenario.title)")
                if !scenario.about.isEmpty { Terminal.print("    \(Terminal.faint(scenario.about.description))") }
            } catch let error as ScenarioError {
                status = .usage
                Terminal.write(error.text, to: .standardError)
            }
        }
        return status
    }

    private static func paths(_ arguments: Arguments) throws -> [String] {
        if arguments.has("--gallery") {
            guard arguments.operands.isEmpty else {
                throw UsageError("--gallery takes no folder", hint: "write \"mesh list raft\" for a part of it")
            }
            guard let gallery = Gallery.folder else {
                throw UsageError(
                    "the gallery is missing",
                    hint: "an installed mesh has it in ../share/mesh/scenarios, relative to the executable")
            }
            return try Files.find([gallery])
        }
        guard arguments.operands.isEmpty else { return try Files.find(arguments.operands) }
        let folder = Files.exists("scenarios") ? "scenarios" : "."
        do { return try Files.find([folder]) } catch {
            guard let gallery = Gallery.folder else { throw error }
            return try Files.find([gallery])
        }
    }
}
