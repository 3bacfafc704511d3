import Foundation
import MeshCore

/// Fuzzes log recovery with corrupted logs, taken from the disks of a simulated group.
///
/// Mutations flip bits, lose or misdirect sectors, and truncate, swap, rename or remove files. Half of the logs get
/// matching checksums.
///
/// Each log must be recovered or rejected; see ``LogFuzz``. `scripts/campaigns/fuzz-wal` does the same with libFuzzer.
enum DamagedLogs {
    static let help = """
        torture logs [--count N] [--seed S] [--first ROUND]
            reads N damaged logs (1,000,000)
        torture logs --corpus FOLDER
            reads every input of a libFuzzer corpus
        torture logs --write FOLDER
            writes the seeds of a corpus
        """

    static func run(_ options: inout Options) throws -> Bool {
        let seed = options.number("--seed", or: 1)
        let (target, corpus) = (options.text("--write"), options.text("--corpus"))
        let count = options.number("--count", or: 1_000_000)
        let first = options.number("--first", or: 0)
        options.finish()
        let seeds = LogFuzz.seeds(seed: seed)
        if let folder = target {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            for (index, seed) in seeds.enumerated() {
                try Data(seed.input).write(to: URL(fileURLWithPath: "\(folder)/seed-\(index < 10 ? "0" : "")\(index)"))
            }
            print("\(seeds.count) seeds written to \(folder)")
            return true
        }
        if let folder = corpus {
            let names = try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
            for name in names {
                let input = [UInt8](try Data(contentsOf: URL(fileURLWithPath: "\(folder)/\(name)")))
                if let failure = LogFuzz.violation(of: MemoryDirectory(input: input)) {
                    print("\(folder)/\(name): \(failure)")
                    return false
                }
            }
            print("\(names.count) inputs of \(folder): every property held")
            return !names.isEmpty
        }

        let memoryLimitKiB = 64 * 1_024
        let random = Random(seed: seed)
        let bytes = seeds.reduce(0) { sum, folder in sum + folder.entries.reduce(0) { $0 + $1.bytes.count } }
        print("\(seeds.count) logs of \(bytes / max(seeds.count, 1)) bytes on average, seed \(seed)")
        let before = Memory.peakKiB
        var recoveredCount: UInt64 = 0
        for round in first..<first + count {
            let folder = LogFuzz.damaged(seeds, random, round)
            if let failure = LogFuzz.violation(of: folder) {
                print("round \(round) (--first \(round) --count 1): \(failure)")
                let path = "damaged-log-\(seed)-\(round).input"
                try Data(folder.input).write(to: URL(fileURLWithPath: path))
                print("written to \(path); torture logs --corpus replays it")
                return false
            }
            if (try? WriteAheadLog<Storage.OpaqueState>.recover(from: folder, settings: LogFuzz.settings)) != nil {
                recoveredCount += 1
            }
            Progress.show(round + 1 - first, of: count, each: 100_000)
        }
        let grown = Memory.peakKiB - before
        print("\(count) damaged logs: \(recoveredCount) recovered, \(count - recoveredCount) rejected;")
        print("every property held, none trapped")
        print("memory grew by \(grown) KiB (limit \(memoryLimitKiB))")
        return grown <= memoryLimitKiB
    }
}
