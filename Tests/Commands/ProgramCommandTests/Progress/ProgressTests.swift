import CommandTestKit
import Foundation
import Testing

/// A command that checks a system.
private struct FrontEnd: Sendable {
    /// The command line; the file that it tests is named `system`.
    var line: String
    var program: String = "mesh"
    /// After how many requests, or milliseconds of real time, a system stops half way.
    var halfWay: Int = 20
    var file: @Sendable (Behaviour) -> String = { _ in "" }

    /// Whether it mostly waits for real time to pass.
    var waits: Bool { line.hasPrefix("test") }

    func run(_ behaviour: Behaviour) throws -> MeshCommand.Result {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try FileManager.default.writeExecutable(file(behaviour), to: folder.appendingPathComponent("system"))
        return try MeshCommand.run(
            line.split(separator: " ").map(String.init), environment: behaviour.environment(halfWay: halfWay),
            folder: folder, program: program)
    }
}

@Suite("A pass covers progress", .enabled(if: SystemPython.isInstalled, "Python is missing: install python3"))
struct ProgressTests {
    private static let workloads: [String] = [
        "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "lin-kv", "txn-list-append",
        "txn-rw-register", "kafka",
    ]

    private static let search: String = """
        scenario "A store"
        format 2
        cluster
          nodes 2
          run machine
        workload kv
          mix put 50% get 50%
        expect
          always linearizable
          at end: n1 served == 3

        """

    private static var table: [FrontEnd] {
        let fuzz = "fuzz --seeds 1+3 --explore once --shrink-budget 0 --jobs 1"
        var table = ["machine", "async"].map { FrontEnd(line: "\(fuzz) --profile \($0)", program: "stalling-stores") }
        table += ["kv", "unique-ids"].map { workload in
            FrontEnd(line: "\(fuzz) --program ./system --workload \(workload)") { _ in StallingPrograms.stepped }
        }
        table += workloads.map { workload in
            let options = "--node-count 1 --time-limit 1 --rate 200 --recovery 0 --seed 1"
            return FrontEnd(line: "test -w \(workload) --bin ./system \(options) -- \(workload)", halfWay: 500) { _ in
                StallingPrograms.maelstrom
            }
        }
        table.append(
            FrontEnd(line: "explore system --requests 3", program: "stalling-stores", halfWay: 2) { _ in search })
        table += SampleHistory.all.map {
            FrontEnd(line: "history check system --require-progress --model \($0.model)", file: $0.edn)
        }
        table += [("register", SampleHistory.register), ("kv", .store), ("list-append", .lists)].map {
            FrontEnd(line: "lin check system --format edn --model \($0)", file: $1.edn)
        }
        return table
    }

    @Test("No front end passes a system that does nothing, refuses everything or stops half way")
    func noFalsePass() async {
        // The commands block, so they get threads of their own: one for each that waits, and one for all others.
        let rows = Self.table.flatMap { frontEnd in Behaviour.allCases.map { (frontEnd, $0) } }
        let batches = rows.filter { $0.0.waits }.map { [$0] } + [rows.filter { !$0.0.waits }]
        await withTaskGroup(of: [String].self) { group in
            for batch in batches {
                group.addTask {
                    await withCheckedContinuation { continuation in
                        Thread.detachNewThread { continuation.resume(returning: batch.compactMap(Self.failure)) }
                    }
                }
            }
            for await failures in group { for failure in failures { Issue.record("\(failure)") } }
        }
    }

    private static func failure(of frontEnd: FrontEnd, _ behaviour: Behaviour) -> String? {
        let row = "\(frontEnd.line), with a system that \(behaviour.rawValue)"
        do {
            let result = try frontEnd.run(behaviour)
            // "lin check" is only asked whether a history is consistent, so it notes an outage.
            if frontEnd.line.hasPrefix("lin"), [.fallingSilent, .turningAway].contains(behaviour) {
                return result.status == 0 && result.output.contains("progress: no ") ? nil : "\(row): \(result.output)"
            }
            // Any other status, such as that of an invalid argument, is no verdict.
            let expected: [Int32] = behaviour == .correct ? [0] : frontEnd.waits ? [1, 3, 5] : [1, 3]
            return expected.contains(result.status) ? nil : "\(row): \(result.status)\n\(result.output)\(result.error)"
        } catch {
            return "\(row): \(error)"
        }
    }
}
