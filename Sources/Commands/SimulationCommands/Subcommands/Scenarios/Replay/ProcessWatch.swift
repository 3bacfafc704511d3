import Foundation
import MeshCore
import Scenarios

/// Shows what the processes of a run print, and hands them to a debugger.
enum ProcessWatch {
    /// Lists processes that are stopped, and waits until the user has finished with them.
    static func waitForDebugger(_ processes: [(host: String, id: Int, command: String)]) {
        let lines = processes.map { "  gdb -p \($0.id)    # \($0.host): \($0.command.prefix(80))" }
        let advice = "They can be inspected but not continued. Enter or Ctrl-C ends them."
        Terminal.error((["These processes are stopped:"] + lines + [advice]).joined(separator: "\n"))
        // Without an input to wait for, only a signal ends the wait.
        if readLine() == nil { while true { pause() } }
    }

    /// `mesh replay --output` and `--attach`.
    static func watch(_ files: [ScenarioFile], _ options: ReplaySubcommand.Options, _ arguments: Arguments) throws
        -> ExitStatus
    {
        let option = arguments.has("--attach") ? "--attach" : "--output"
        let (file, seed) = try options.single(files, for: option)
        guard let inspector = file.scenario.kind as? any ProcessInspector else {
            throw UsageError("\(option) is for scenarios with \"run process\"")
        }
        guard option == "--output" || options.until != nil else { throw UsageError("--attach needs --until") }
        var run = file.scenario.run(seed: seed, until: options.until)
        let eventsPerSlice = file.scenario.policy.cost.eventsPerUpdate
        var (count, isOver) = (0, false)
        while !isOver {
            isOver = run.advance(events: eventsPerSlice)
            let lines = arguments.has("--output") ? inspector.output(of: run, from: count) : []
            count += lines.count
            for line in lines {
                let microseconds = line.time.nanoseconds / 1_000
                let time = "\(microseconds / 1_000_000).\("\(1_000_000 + microseconds % 1_000_000)".dropFirst())s"
                Terminal.print("\(Terminal.faint(time)) \(line.host) | \(line.text)")
            }
        }
        FailureExplanation.keep(run)
        if options.until == nil { inspector.didReplay(file, run.report) }
        let status = options.show(file, run.report, "stopped at \(run.now)")
        if arguments.has("--attach") { withExtendedLifetime(run) { waitForDebugger(inspector.detach(run)) } }
        return status
    }
}
