package import CommandSupport
import MeshCore
package import Scenarios
import Simulator

/// Whether a failure after a power failure needs the strict disk model, or also occurs with that of ext4.
package enum DiskModelCheck: Equatable, Sendable {
    case failsOnExt4(seed: UInt64)
    case needsStrictModel
    case unknown(String)

    /// A loss that half of all power failures cause escapes this many seeds once in 32 times.
    private static let seedCount: UInt64 = 5

    static func applies(to scenario: Scenario) -> Bool {
        scenario.runsProcesses && scenario.disk.fileSystem != .ext4 && scenario.timeline.contains(where: \.cutsPower)
    }

    /// Repeats a failed run on ext4, with its own seed and the next ones; `nil` if the question does not arise.
    package init?(_ scenario: Scenario, _ failed: Report, limit: Duration?, stop: StopFlag) {
        guard Self.applies(to: scenario) else { return nil }
        var monitor: ShrinkMonitor = ShrinkMonitor(label: "repeating on ext4", limit: limit, stop: stop)
        defer { monitor.line.clear() }
        var lenient: Scenario = scenario
        lenient.disk.fileSystem = .ext4
        self = .needsStrictModel
        for offset in 0..<Self.seedCount {
            monitor.line.show { [label = monitor.label] _ in "\(label): \(offset) of \(Self.seedCount) seeds" }
            let seed: UInt64 = failed.seed &+ offset
            var run: any ErasedRun = lenient.run(seed: seed)
            guard run.advance(events: .max, shouldStop: { monitor.wantsStop }) else {
                self = .unknown("the time ended after \(offset) of \(Self.seedCount) seeds")
                return
            }
            let report: Report = run.report
            if report.hasSameFailure(as: failed) {
                self = .failsOnExt4(seed: seed)
                return
            }
            if let reason = report.violation?.text ?? report.unknownReasons.first {
                self = .unknown("seed \(seed) is \(report.checkedVerdict.text): \(reason)")
            }
        }
    }

    package var text: String {
        let setting: String = "with \"disk file-system ext4\""
        return switch self {
        case .failsOnExt4(let seed): "does not need the strict disk model: \(setting), seed \(seed) fails too"
        case .needsStrictModel: "needs the strict disk model: \(setting), \(Self.seedCount) seeds hold"
        case .unknown(let reason): "may need the strict disk model: \(setting), \(reason)"
        }
    }
}

extension Scenario.TimelineStatement {
    fileprivate var cutsPower: Bool {
        switch self {
        case .chaos(let chaos): [.crashes(.losingUnsynced), .tornWrites, .diskFaults].contains(chaos.kind)
        case .event(let event):
            switch event.action {
            case .crash(_, .losingUnsynced), .crashAtSync(_, _, .losingUnsynced), .diskFault(.tornWrite, _): true
            case _: false
            }
        }
    }
}
