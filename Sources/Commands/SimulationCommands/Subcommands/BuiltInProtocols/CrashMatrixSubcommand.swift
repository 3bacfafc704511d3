import MeshCore
import Scenarios
import Simulator

/// `mesh crash-matrix`: crashes the write-ahead log, and Raft groups that use it, at every possible point.
enum CrashMatrixSubcommand {
    static let definition = Subcommand(
        name: "crash-matrix",
        group: .builtInProtocols,
        summary: "crash the write-ahead log at every point of many runs and check its recovery",
        operands: "",
        options: [
            Option(name: "--points", value: "N", summary: "crash points per part (default: \(defaultPoints))"),
            Option(name: "--seed", value: "S", summary: "the seed of all random choices (default: 1)"),
            Option(
                name: "--only", value: "PART",
                summary: "log, rot, cut, full, recycled, raft or raft-rot (default: all)"),
        ],
        details: """
            A crash point is a moment of a run, with one choice of the unsynced sectors and file names that survive.
            The log must recover every durable record, and no record that was never written. The parts are:
              log       a crash with no other fault
              rot       a flipped bit: the log may also refuse to open and report where, or lose the last batch
              cut       a truncated file: the log must recover completely or refuse to open
              full      a disk that fills up
              recycled  new segments that reuse the files of removed ones
              raft      three Raft nodes, of which one or all lose power: the group must stay safe and make progress
              raft-rot  the same with a flipped bit on one disk, whose node restarts from the readable records
            """,
        exitStatuses: [
            .success: "recovery was correct at every point",
            .failure: "recovery was incorrect at some point",
            .usage: "invalid arguments",
        ],
        examples: [
            ("mesh crash-matrix", "all parts, about ten seconds"),
            ("mesh crash-matrix --points 1000000 --only log", "a longer test of the log"),
        ],
        operandKind: .word([]),
        run: { try run($0) })

    static let defaultPoints: UInt64 = 20_000

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.isEmpty else { throw UsageError("\"mesh crash-matrix\" takes no files") }
        let points =
            try arguments.value("--points").map { UInt64(try OptionValueParser.count($0, of: "--points")) }
            ?? defaultPoints
        let seed = try arguments.value("--seed").map { UInt64(try OptionValueParser.count($0, of: "--seed")) } ?? 1
        let part = arguments.value("--only")
        let names = logParts.map { $0.name } + raftParts.map { $0.name }
        guard part == nil || names.contains(where: { $0 == part }) else {
            throw UsageError(
                "unknown part \"\(part ?? "")\"",
                hint: "choose from log, rot, cut, full, recycled, raft and raft-rot")
        }
        var total = Total()
        for known in logParts where part == nil || part == known.name {
            var matrix = CrashMatrix(
                seed: seed, limit: points, settings: CrashMatrix.smallSettings, hazard: known.hazard)
            let progress = Progress(label: known.name, total: points, unit: "points")
            while !matrix.advance() { progress.reach(matrix.points) }
            progress.clear()
            total.add(known.title, matrix.points, matrix.refusals, matrix.failure?.description)
            if known.hazard == .rot {
                Terminal.print("  \(matrix.cuts) lost the last batch, which looks torn")
                Terminal.print("  \(matrix.salvages) crashes during the repair of refused disks")
            }
        }
        for known in raftParts where part == nil || part == known.name {
            var matrix = ClusterCrashMatrix(seed: seed, limit: points, rots: known.rots)
            let progress = Progress(label: known.name, total: points, unit: "points")
            while !matrix.advance() { progress.reach(matrix.points) }
            progress.clear()
            total.add(known.title, matrix.points, matrix.refusals, matrix.failure?.description)
            if known.rots {
                Terminal.print(
                    "  \(matrix.salvages) started from the readable part of their disk, \(matrix.healed) were healed")
            }
        }
        Terminal.print("\(total.points) points, \(total.refusals) refusals")
        return total.isHeld ? .success : .failure
    }

    private static let logParts: [(name: String, hazard: CrashMatrix.Hazard, title: String)] = [
        ("log", .none, "the log"), ("rot", .rot, "the log under rot"), ("full", .fullDisk, "the log on a full disk"),
        ("recycled", .recycling, "the log on reused files"),
        ("cut", .truncation, "the log with a truncated file"),
    ]

    private static let raftParts: [(name: String, rots: Bool, title: String)] = [
        ("raft", false, "three Raft nodes"), ("raft-rot", true, "three Raft nodes under rot"),
    ]

    /// The totals over all parts.
    private struct Total {
        var points: UInt64 = 0
        var refusals: UInt64 = 0
        var isHeld = true

        /// Adds the result of a part and prints its line.
        mutating func add(_ part: String, _ points: UInt64, _ refusals: UInt64, _ failure: String?) {
            self.points += points
            self.refusals += refusals
            if failure != nil { isHeld = false }
            let verdict = failure == nil ? Terminal.green("held") : Terminal.red("broken")
            Terminal.print("\(verdict)  \(part): \(points) points, \(refusals) refusals")
            if let failure { Terminal.print("  \(failure)") }
        }
    }
}
