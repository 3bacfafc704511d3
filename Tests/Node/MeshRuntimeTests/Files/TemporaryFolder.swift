import Foundation
import MeshCore
import MeshRuntime

/// A temporary folder, removed at the end.
struct TemporaryFolder: ~Copyable {
    let path: String

    /// Creates the folder on disk, or in memory where syncs are too slow for a test.
    init(inMemory: Bool = false) throws {
        let memory = URL(fileURLWithPath: "/dev/shm")
        let hasMemory = inMemory && FileManager.default.isWritableFile(atPath: memory.path)
        let parent = hasMemory ? memory : FileManager.default.temporaryDirectory
        path = parent.appendingPathComponent("mesh-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }
}

extension URL {
    /// A program of this package, in the same folder as the tests that were built with it.
    static func builtProgram(_ name: String) -> URL {
        let beside = URL(fileURLWithPath: CommandLine.arguments[0]).deletingLastPathComponent()
            .appendingPathComponent(name)
        if FileManager.default.isExecutableFile(atPath: beside.path) { return beside }
        return URL(filePath: #filePath).appending(path: "../../../../../.build/debug/\(name)").standardized
    }
}

/// The built helper that writes to a log until it is killed.
struct LogWriter {
    let process = Process()
    private let output = Pipe()
    private let error = Pipe()

    static var executable: URL { .builtProgram("torture") }

    /// Starts the helper on a folder.
    init(_ folder: String, _ options: String...) throws {
        process.executableURL = Self.executable
        process.arguments = ["write", folder] + options
        try start()
    }

    /// Starts a shell that runs `"$@"`, which is the helper on a folder.
    init(shell script: String, _ folder: String, _ options: String...) throws {
        process.executableURL = URL(fileURLWithPath: "/bin/bash")
        process.arguments = ["-c", script, "bash", Self.executable.path, "write", folder] + options
        try start()
    }

    private func start() throws {
        process.standardOutput = output
        process.standardError = error
        try process.run()
    }

    /// Waits until a line begins with a word.
    func wait(for word: String) {
        var seen: [UInt8] = []
        while !seen.starts(with: word.utf8) || seen.last != 10 {
            let next = output.fileHandleForReading.readData(ofLength: 1)
            guard let byte = next.first else { return }
            if seen.last == 10 { seen.removeAll() }
            seen.append(byte)
        }
    }

    /// Waits for the helper to exit.
    func finish() -> (status: Int32, durable: UInt64?, error: String) {
        let lines = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        let error = String(decoding: error.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        // A truncated line acknowledged nothing.
        let whole = lines.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
        let told = whole.last { $0.hasPrefix("durable ") }.flatMap { UInt64($0.dropFirst(8)) }
        return (process.terminationStatus, told, error)
    }

    /// Kills the helper, and returns the last position that it reported durable.
    func kill() -> UInt64? {
        _ = Foundation.kill(process.processIdentifier, SIGKILL)
        return finish().durable
    }
}

extension Raft.Stable {
    /// Whether every stored entry is the one that the helper writes at its index.
    var isAsWritten: Bool {
        var index = log.firstIndex
        while index <= log.lastIndex {
            guard let entry = log.entry(at: index), entry.index == index, case .command(let bytes) = entry.payload
            else {
                return false
            }
            let text = Array("entry \(index.rawValue)".utf8)
            let filling = bytes.storage.dropFirst(text.count)
            guard bytes.storage.starts(with: text),
                filling.allSatisfy({ $0 == UInt8(truncatingIfNeeded: index.rawValue) })
            else { return false }
            index = Raft.LogIndex(index.rawValue + 1)
        }
        return true
    }
}
