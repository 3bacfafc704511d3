import MeshControl
import MeshRuntime
import SimulationCommands

/// `mesh pause` and `mesh resume`: take a running node out of its mesh for a while.
enum PauseSubcommand {
    static let pause = definition(
        "pause", summary: "take a running node offline until it is resumed", unchanged: "paused already",
        details: """
            The node transfers leadership and closes its links. It still serves its own copy of the gossip state and
            of the channels, including writes, but not the store or messages. Its peers consider it failed, so a
            paused voter does not count towards a majority. "mesh resume" or a restart ends the pause.
            """)

    static let resume = definition(
        "resume", summary: "bring a paused node online again", unchanged: "not paused",
        details: "The node restores its links and catches up.")

    private static func definition(_ name: String, summary: String, unchanged: String, details: String) -> Subcommand {
        Subcommand(
            name: name, group: .cluster, summary: summary, operands: "FOLDER", options: [], details: details,
            exitStatuses: [
                .success: "the node was \(name)d, or was \(unchanged)",
                .usage: "invalid arguments, the node is not running, or the request failed",
            ],
            examples: [("mesh \(name) a", "the node in folder a")], operandKind: .wordAndFiles([]),
            run: { arguments in
                let folder = try NodeFolder(onlyOperandOf: arguments, command: name)
                var client = try await folder.connect()
                if try JSON(parsing: try client.expect("POST", "/\(name)"))["changed"]?.bool == false {
                    Terminal.error("mesh: \(folder.path) is \(unchanged)")
                }
                return .success
            })
    }
}

extension NodeFolder {
    /// The folder of a subcommand that has no other operand.
    init(onlyOperandOf arguments: Arguments, command: String) throws {
        guard arguments.operands.count == 1 else {
            throw UsageError("\"mesh \(command)\" needs one folder", hint: "write \"mesh \(command) a\"")
        }
        self.init(arguments.operands[0])
    }
}
