import Foundation
import VirtualHosts

/// What the seeds of a range have written, which reaches the real files at its end, wholly or not at all.
struct CollectedFiles {
    private let start: Int = Int(Date().timeIntervalSince1970 * 1e9)
    private let project: String = FileManager.default.currentDirectoryPath
    private var changes: FileChanges = FileChanges()

    mutating func add(_ later: FileChanges, of command: SimulatedCommand) {
        changes.add(later, mixedFolders: [project] + command.privateFolders)
    }

    /// Changes the real files; for a failure, it first points the command at their earlier versions.
    func apply(for command: inout SimulatedCommand, savesOriginals: Bool) throws {
        let omitted: [String] = changes.omitted.filter { $0.hasPrefix(project + "/") }.sorted()
        if let first = omitted.first {
            let files: String = first + (omitted.count > 1 ? " and \(omitted.count - 1) more files" : "")
            let advice: String = "with --in-place, each seed builds on the last"
            Terminal.error("mesh: what earlier seeds wrote to \(files) is not kept; \(advice)")
        }
        var target: String?
        if let path = changes.conflict(since: start) {
            let folder: String = try Self.makeFolder()
            Terminal.error(
                "warning: \(path) is in use or was changed during the range, so the seeds' files are only in \(folder)"
            )
            target = folder
        } else if savesOriginals, !changes.isEmpty {
            let folder: String = try Self.makeFolder()
            changes.saveOriginals(in: folder, over: command.initialFiles)
            Terminal.error("mesh: the seeds have changed files; their earlier versions are in \(folder)")
            command.initialFiles = folder
        }
        for path in changes.apply(below: target) { Terminal.error("warning: the changes to \(path) cannot be stored") }
    }

    private static func makeFolder() throws -> String {
        let folder: String = FileManager.default.temporaryDirectory.path + "/mesh-run-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(
            atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        return folder
    }
}
