import CommandArguments
import CommandSupport
import Foundation
import MeshCore
import Scenarios

/// Repeats a run in a new process of this executable, which has other hash seeds, addresses and global variables.
enum FreshProcess {
    /// Returns the digest of the run; `nil` if it was stopped.
    ///
    /// - Throws: The reason why the process gave no digest.
    static func digest(of job: CampaignPlan.Job, shouldStop: () -> Bool) throws -> String? {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)").path
        try Files.makeFolder(folder)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var scenario: Scenario = job.scenario.sampled(seed: job.seed)
        // The job is one cell of the table already.
        scenario.variations = []
        try Files.write(Array(scenario.description.utf8), to: "\(folder)/run.mesh")
        let output = try Files.writer("\(folder)/output")
        defer { try? output.close() }
        let process = Process()
        process.executableURL = Platform.executable
        process.arguments = ["replay", "\(folder)/run.mesh", "--seed", "\(job.seed)", "--json", "--jobs", "1"]
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = output
        process.standardError = FileHandle.nullDevice
        try process.run()
        ProcessGroups.add(process.processIdentifier)
        defer { ProcessGroups.remove(process.processIdentifier) }
        while process.isRunning, !shouldStop() { Thread.sleep(forTimeInterval: Interruption.pollInterval) }
        if process.isRunning { kill(process.processIdentifier, SIGKILL) }
        guard !shouldStop() else { return nil }
        // The user's code may print as well, even half a line.
        for line in TextFile.Lines(try Files.bytes("\(folder)/output")) {
            guard let start = line.firstRange(of: Array("{\"file\"".utf8))?.lowerBound else { continue }
            if let digest = (try? JSON(parsing: Array(line[start...])))?["digest"]?.string { return digest }
        }
        guard process.terminationReason == .exit else { return "none, because of signal \(process.terminationStatus)" }
        throw UsageError("\"replay\" of its scenario ended with status \(process.terminationStatus)")
    }
}
