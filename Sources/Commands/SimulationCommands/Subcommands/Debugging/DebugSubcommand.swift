import Foundation
import MeshCore
import Scenarios
import Simulator

/// `mesh debug`: steps through a run, forwards and backwards, and explores branches.
enum DebugSubcommand {
    static let definition = Subcommand(
        name: "debug",
        group: .debugging,
        summary: "step through a run in both directions, inspect nodes, and explore branches",
        operands: "FILE...",
        options: [
            Option(name: "--seed", value: "N", summary: "the seed (default: the file's first)")
        ],
        details: """
            Reads one debugger command per line from standard input; "help" lists them. If the input is a pipe,
            there is no prompt and the first failing command ends the session.
            """,
        exitStatuses: [
            .success: "the session ended, whatever the verdict of the run",
            .usage: "invalid arguments or files, or a piped command failed",
        ],
        examples: [
            ("mesh debug scenarios/raft/leader-cut-off.mesh --seed 7", "at the terminal"),
            ("mesh debug n1.recording n2.recording", "recordings of real nodes"),
            ("printf 'until leader elected\\nnodes\\n' | mesh debug FILE", "from a pipe"),
        ],
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        let isRecorded = try Recordings.areRecordings(arguments.operands)
        guard arguments.operands.count == 1 || isRecorded, let path = arguments.operands.first else {
            throw UsageError(
                "\"mesh debug\" needs one scenario file", hint: "\"mesh list\" shows the available scenarios")
        }
        let debugger: any ErasedDebugger
        if isRecorded {
            guard !arguments.has("--seed") else { throw UsageError("--seed does not apply to recordings") }
            debugger = Debugger(try Recordings.read(arguments.operands).cluster.run(trace: .text))
        } else {
            let scenario = try Files.read(path).scenario
            debugger = scenario.debugger(
                seed: try arguments.value("--seed").map(OptionValueParser.seed) ?? scenario.seeds[0])
        }
        var session = DebugSession(debugger)
        var lines = TypedLines()
        let isInteractive = lines.isTerminal
        if isInteractive { Terminal.print("\(path); \"help\" lists the commands") }
        // Making a machine may have trapped.
        if debugger.position.isOver { TextPrinter.unlistedViolation(debugger.position.report) }
        while true {
            if isInteractive { Terminal.write("\(session.debugger.position.now)> ", to: .standardOutput) }
            guard let line = try lines.next() else { return .success }
            do {
                if try session.execute(lines.text(of: line)) { return .success }
            } catch let error as UsageError {
                guard isInteractive else { throw error }
                Terminal.error(error.message + (error.hint.map { "\n\($0)" } ?? ""))
            }
        }
    }
}
