import Foundation
import ExternalPrograms

/// The folder with the results of one test.
final class ResultFolder {
    let path: String
    /// Whether the user named the folder with `--out`.
    private let isNamed: Bool
    private var files: [OutputFile] = []

    /// Creates the folder of `--out`, and removes the results that an earlier test may have and this one may lack.
    init(out: String) throws {
        (path, isNamed) = (out, true)
        try Files.makeFolder(out + "/node-logs")
        for name in ["run.html", "trace.jsonl", "cycle.svg"] { Platform.removeFile("\(out)/\(name)") }
    }

    /// Creates `store/WORKLOAD/TIME` and points the links `latest` and `current` to it, as Maelstrom does.
    init(storing workload: String) throws {
        let time = Date().formatted(
            Date.ISO8601FormatStyle(dateSeparator: .omitted, timeSeparator: .omitted, includingFractionalSeconds: true))
        try Files.makeFolder("store/\(workload)")
        var name = time
        // Tests that start at the same moment must not share a folder.
        while unsafe mkdir("store/\(workload)/\(name)", 0o777) != 0 {
            guard errno == EEXIST else { throw UsageError("store/\(workload): \(Files.text(of: errno))") }
            name += "+"
        }
        (path, isNamed) = ("store/\(workload)/\(name)", false)
        try Files.makeFolder(path + "/node-logs")
        Self.link("store/\(workload)/latest", to: name)
        for link in ["latest", "current"] { Self.link("store/\(link)", to: "\(workload)/\(name)") }
    }

    func open(_ name: String) throws -> OutputFile {
        let file = try OutputFile("\(path)/\(name)")
        files.append(file)
        return file
    }

    /// Opens the file for a node's standard error.
    func openLog(of node: String) throws -> OutputFile {
        if isNamed {
            Platform.removeFile("\(path)/\(node).log")
            Self.link("\(path)/\(node).log", to: "node-logs/\(node).log")
        }
        return try open("node-logs/\(node).log")
    }

    func write(_ bytes: [UInt8], to name: String) throws { try Files.write(bytes, to: "\(path)/\(name)") }

    /// Writes what the open files have buffered.
    ///
    /// - Throws: `UsageError` if anything could not be written during the test.
    func finish() throws {
        for file in files { file.flush() }
        if let error = files.compactMap(\.error).first { throw error }
    }

    /// Points a symbolic link to a target, unless a file or folder has its name.
    private static func link(_ path: String, to target: String) {
        if (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) != nil { Platform.removeFile(path) }
        _ = unsafe symlink(target, path)
    }
}

/// A buffered file that keeps its first failure for the end of the test.
final class OutputFile: TestFile {
    /// The first failure, after which nothing more is written.
    private(set) var error: UsageError?
    private let path: String
    private let handle: FileHandle
    private var buffer: [UInt8] = []

    init(_ path: String) throws {
        self.path = path
        do { handle = try Platform.openFile(path, for: .replacing) } catch {
            throw UsageError("\(path): cannot be written: \(error)")
        }
    }

    func append(_ bytes: [UInt8]) {
        buffer += bytes
        if buffer.count > 1 << 16 { flush() }
    }

    func flush() {
        guard !buffer.isEmpty else { return }
        defer { buffer.removeAll(keepingCapacity: true) }
        guard error == nil else { return }
        do { try handle.write(contentsOf: Data(buffer)) } catch {
            self.error = UsageError("\(path): cannot be written: \(Files.reason(error))")
        }
    }
}
