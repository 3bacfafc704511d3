import Foundation
import MeshCore
import Scenarios
import SimulationCommands

/// `mesh replay --real`: runs a scenario in the simulator and with real processes.
enum RealReplay {
    /// The maximum number of processes in a run.
    private static let nodeLimit = 16

    static func run(_ files: [ScenarioFile], _ arguments: Arguments) throws -> ExitStatus {
        let seeds = try arguments.value("--seed").map { try OptionValueParser.seeds($0) }
        let stop = StopFlag()
        stop.raiseOnSignals()
        var worst = ExitStatus.success
        for file in files {
            let seeds = seeds ?? Scenario.Seeds([Scenario.SeedRange(file.scenario.seeds[0], file.scenario.seeds[0])])
            for index in 0..<seeds.count {
                let status = try run(file, seeds[index], keeping: arguments.value("--keep"), stop)
                worst = ReplaySubcommand.worse(worst, status)
                if stop.isRaised { exit(130) }
            }
        }
        return worst
    }

    private static func run(
        _ file: ScenarioFile, _ seed: UInt64, keeping kept: String?, _ stop: StopFlag
    ) throws -> ExitStatus {
        let resolved = file.scenario.sampled(seed: seed)
        let (scenario, missing) = resolved.realPart
        guard resolved.cluster.nodeCount <= nodeLimit else {
            throw UsageError(
                "\(file.path): \(resolved.cluster.nodeCount) nodes are too many; the limit is \(nodeLimit) processes")
        }
        for case .event(let event) in resolved.timeline {
            guard case .lie = event.action else { continue }
            Terminal.print(
                "\(TextPrinter.label(.unknown)) \(Terminal.bold(file.path))  \(file.scenario.title), not run")
            Terminal.print("        \(event.action): real nodes have no Byzantine mode; omit --real, or this line")
            return .unknown
        }
        guard !scenario.timeline.isEmpty || resolved.timeline.isEmpty else {
            throw UsageError(
                "\(file.path): no line of its timeline applies to real processes",
                hint: missing.last ?? "the timeline is empty")
        }
        for line in missing { Terminal.print(Terminal.faint("        skipped: \(line)")) }
        let folder = try kept ?? temporaryFolder()
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { if kept == nil { try? FileManager.default.removeItem(atPath: folder) } }
        let syncs = try SyncProbe.measure(in: folder, writerCount: Int(clamping: scenario.cluster.nodeCount))
        guard let simulation = simulate(scenario.syncing(in: syncs), seed, stop) else { return .unknown }
        let relaxed = fitted(scenario, resolved.disk, to: simulation, seed, stop)
        var real = try RealRun(relaxed, seed: seed, in: folder)
        guard let report = try real.perform(stop) else { return .unknown }
        Terminal.print(
            "\(TextPrinter.label(report.checkedVerdict)) \(Terminal.bold(file.path))  \(file.scenario.title), real run")
        Terminal.print(
            "        seed \(seed), \(scenario.cluster.nodeCount) processes, \(report.end), "
                + "\(Units.grouped(report.events)) inputs")
        TextPrinter.verdicts(report)
        let (low, high) = (Units.rounded(syncs.low), Units.rounded(syncs.high))
        Terminal.print(Terminal.faint("        a sync takes \(low) to \(high) here, and the same in the simulation"))
        compare(report, with: simulation.report)
        let used = real.resourceUsage
        func peak(_ value: (ResourceUsage) -> Int) -> Int { used.map(value).max() ?? 0 }
        Terminal.print(
            Terminal.faint(
                "        at most \(peak { $0.peakBytes } >> 20) MiB, \(peak { $0.peakDescriptors }) descriptors and "
                    + "\(peak { $0.peakTimers }) timers per process"))
        if let incarnation = used.compactMap(\.longestIncarnation).max(by: { $0.seconds < $1.seconds }) {
            let (bytes, open, timers) = (incarnation.bytes, incarnation.descriptors, incarnation.timers)
            Terminal.print(
                Terminal.faint(
                    "        \(incarnation.node) ran for \(incarnation.seconds)s: "
                        + "\(bytes.middle >> 10) KiB, \(open.middle) "
                        + "descriptors and \(timers.middle) timers in the middle third, \(bytes.last >> 10) KiB, "
                        + "\(open.last) and \(timers.last) in the last"))
        }
        if report.verdict == .broken { show(kept) }
        let leaks = used.flatMap(\.leaks)
        for leak in leaks { Terminal.print("        \(Terminal.red("x")) \(leak)") }
        return leaks.isEmpty ? ExitStatus(report.checkedVerdict) : .failure
    }

    /// Prints the command that shows the recordings of the processes.
    private static func show(_ kept: String?) {
        let recordings = kept.map { "\($0)/*/node\(Recordings.suffix)" }
        Terminal.print(
            recordings.map { "  view the recordings: \(Terminal.bold("mesh view \($0)"))" }
                ?? "  --keep FOLDER saves the recordings for \"mesh view\" and \"mesh replay\"")
    }

    private static func temporaryFolder() throws -> String {
        FileManager.default.temporaryDirectory.appendingPathComponent("mesh-real-\(UUID().uuidString)").path
    }

    /// Runs a scenario in the simulator; `nil` when `stop` was raised.
    private static func simulate(_ scenario: Scenario, _ seed: UInt64, _ stop: StopFlag) -> Run? {
        var run = Run(scenario, seed: seed)
        while !run.advance(events: 100_000, shouldStop: { stop.isRaised }) { if stop.isRaised { return nil } }
        return run
    }

    /// Relaxes the scenario's time limits to suit this machine's disk, and prints each change.
    private static func fitted(
        _ scenario: Scenario, _ disk: Scenario.Disk, to simulation: Run, _ seed: UInt64, _ stop: StopFlag
    ) -> Scenario {
        guard scenario.hasSpeedExpectations else { return scenario }
        var stated = scenario
        stated.disk.fsync = disk.fsync
        guard let reference = simulate(stated, seed, stop) else { return scenario }
        var fitted = scenario
        for easing in fitted.relax(from: reference, to: simulation) {
            let text =
                easing.relaxed.map { "relaxed: \(easing.stated.description), to \($0.description)" }
                ?? "skipped: \(easing.stated.description): a simulation with this disk breaks it too"
            Terminal.print(Terminal.faint("        \(text)"))
        }
        return fitted
    }

    /// Prints the times of the simulated and the real run side by side.
    private static func compare(_ report: Report, with simulation: Report) {
        let simulated = simulation.metrics
        let rows: [(String, Samples, Samples)] = [
            ("election", simulated.electionTime, report.metrics.electionTime),
            ("detection", simulated.detectionTime, report.metrics.detectionTime),
            ("convergence", simulated.convergenceTime, report.metrics.convergenceTime),
            ("commit", simulated.commitLatency, report.metrics.commitLatency),
        ]
        let shown = rows.filter { $0.1.count > 0 && $0.2.count > 0 }.map { name, simulated, real in
            [name, text(simulated), text(real)]
        }
        if !shown.isEmpty { TextPrinter.table(["p50 (max) of", "simulated", "real"], shown) }
    }

    private static func text(_ samples: Samples) -> String {
        "\(Units.rounded(samples.statistic(.p50))) (\(Units.rounded(samples.statistic(.max))))"
    }
}
