import Foundation
import VirtualHosts

/// Discards what runs have changed, unless the user has chosen it or the run fails.
struct RunFiles {
    /// The folder, in the working directory, that has one for each seed with what `--collect` names.
    static let outputFolder: String = "mesh-output"

    private let chosen: [String]
    private let project: String = FileManager.default.currentDirectoryPath
    /// Holds the output until the last run has ended, since each must find the same files.
    private var staging: String?
    private var collected: Set<String> = []
    private var discarded: Set<String> = []

    init(_ options: RunOptions) { chosen = options.collectedPaths }

    mutating func take(_ changes: FileChanges, seed: UInt64) throws {
        discarded.formUnion(changes.excluding(chosen).paths)
        for path in chosen where changes.paths.contains(where: { $0.isIn([path]) }) {
            let folder: String = try staging ?? Self.makeFolder()
            staging = folder
            collected.insert(path)
            let name: Substring = path.isIn([project]) ? path.dropFirst(project.count) : path[...]
            guard changes.copy(path, to: "\(folder)/seed-\(seed)\(name)") else {
                throw UsageError("cannot copy \(path) to \(folder)", hint: "is a file unreadable, or that disk full?")
            }
        }
    }

    /// Moves the output into place, and says in one line what was discarded.
    func finish() throws {
        if let staging {
            let files: FileManager = FileManager.default
            try Files.makeFolder(Self.outputFolder)
            for name in try files.contentsOfDirectory(atPath: staging) {
                try? files.removeItem(atPath: "\(Self.outputFolder)/\(name)")
                try files.moveItem(atPath: "\(staging)/\(name)", toPath: "\(Self.outputFolder)/\(name)")
            }
            try? files.removeItem(atPath: staging)
            Terminal.error("mesh: the collected files are in \(Self.outputFolder)/")
        }
        for path in chosen where !collected.contains(path) { Terminal.error("warning: no run has written to \(path)") }
        let own: [String] = discarded.filter { $0.isIn([project]) }.map { String($0.dropFirst(project.count + 1)) }
        guard let first = own.min() ?? discarded.min() else { return }
        let rest: String =
            discarded.count == 1 ? "" : " and " + Units.counted(discarded.count - 1, "other file", "other files")
        Terminal.error("mesh: discarded the changes to \(first)\(rest); --collect or --in-place keeps them")
    }

    /// Saves what a failing run has changed, under the absolute paths, and returns the line that names the folder.
    static func save(_ changes: FileChanges, seed: UInt64) -> String? {
        guard !changes.isEmpty else { return nil }
        guard let folder = try? makeFolder(), changes.copy("", to: folder) else {
            return "warning: the changes of seed \(seed) do not fit in the temporary folder"
        }
        if !changes.removed.isEmpty {
            try? Files.write(Array(changes.removed.map { $0 + "\n" }.joined().utf8), to: folder + "/removed.txt")
        }
        return "mesh: the files that seed \(seed) has changed are in \(folder)"
    }

    private static func makeFolder() throws -> String {
        let folder: String = FileManager.default.temporaryDirectory.path + "/mesh-run-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(
            atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        return folder
    }
}
