import Foundation
import MeshCore
import Scenarios
import Simulator

/// `mesh replay --disks`: writes the contents of the nodes' disks at the end of a run as real files.
enum DiskExport {
    static func write(_ files: [ScenarioFile], _ options: ReplaySubcommand.Options, to folder: String) throws
        -> ExitStatus
    {
        let (file, seed) = try options.single(files, for: "--disks")
        try file.scenario.kind.checkExport(of: .disks, file)
        if let names = try? FileManager.default.contentsOfDirectory(atPath: folder), !names.isEmpty {
            throw UsageError("\(folder): this folder is not empty", hint: "choose a new folder")
        }
        var run = file.scenario.run(seed: seed, until: options.until)
        _ = run.advance()
        var byteCount: UInt64 = 0
        for node in run.nodes {
            byteCount += try write(run.disk(of: node), to: "\(folder)/\(node)")
        }
        let hint = Subcommand.all.contains { $0.name == "wal" } ? ": mesh wal inspect \(folder)/n1" : ""
        return options.show(
            file, run.report,
            "\(Units.counted(run.nodes.count, "disk", "disks")) with \(Units.grouped(byteCount)) bytes "
                + "written to \(folder)\(hint)")
    }

    /// Writes the files of a disk as the process saw them, synced or not.
    private static func write(_ disk: ByteDisk, to folder: String) throws -> UInt64 {
        var disk = disk
        disk.flush()
        var sum: UInt64 = 0
        try Files.makeFolder(folder)
        for file in try disk.files() {
            let count = try disk.byteCount(of: file)
            try Files.write(try disk.read(file, at: 0, count: Int(count)), to: "\(folder)/\(file)")
            sum += UInt64(count)
        }
        return sum
    }
}
