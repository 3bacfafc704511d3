package import Foundation

/// The built command, run as a user runs it.
package struct MeshCommand {
    /// The exit status and output of an invocation.
    package struct Result {
        package var status: Int32
        package var output: String
        package var error: String

        package init(status: Int32, output: String, error: String) {
            self.status = status
            self.output = output
            self.error = error
        }
    }

    /// The folder of this package.
    package static let root = URL(fileURLWithPath: #filePath).appending(path: "../../../..").standardized

    /// The command is in the same folder as the tests that were built with it.
    package static var executable: URL { executable("mesh") }

    /// A program of this package.
    package static func executable(_ name: String) -> URL {
        let beside = URL(fileURLWithPath: CommandLine.arguments[0]).deletingLastPathComponent()
            .appendingPathComponent(name)
        if FileManager.default.isExecutableFile(atPath: beside.path) { return beside }
        return root.appendingPathComponent(".build/debug/\(name)")
    }

    /// Runs `mesh` in the package's folder.
    package static func run(_ arguments: String..., environment: [String: String] = [:]) throws -> Result {
        try run(arguments, environment: environment)
    }

    /// Runs `mesh`, or another program with its commands, in the package's folder or in another.
    package static func run(
        _ arguments: [String], environment: [String: String] = [:], folder: URL = root, input: String? = nil,
        program: String = "mesh"
    ) throws -> Result {
        let process = Process()
        process.executableURL = executable(program)
        process.arguments = arguments
        process.currentDirectoryURL = folder
        process.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
        let output = Pipe()
        let error = Pipe()
        process.standardOutput = output
        process.standardError = error
        let typed = Pipe()
        if input != nil { process.standardInput = typed }
        try process.run()
        if let input {
            try typed.fileHandleForWriting.write(contentsOf: Data(input.utf8))
            try typed.fileHandleForWriting.close()
        }
        let outputData = output.fileHandleForReading.readDataToEndOfFile()
        let errorData = error.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        return Result(
            status: process.terminationStatus, output: String(decoding: outputData, as: UTF8.self),
            error: String(decoding: errorData, as: UTF8.self))
    }

    /// Writes a scenario into a temporary folder and passes its path to the closure.
    package static func withFile(_ text: String, _ body: (String) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let file = folder.appendingPathComponent("test.mesh")
        try Data(text.utf8).write(to: file)
        try body(file.path)
    }
}

/// A small scenario that holds.
package let goodScenario = """
    scenario "A small cluster"
    about "For the tests of the command."
    seeds 1..3
    duration 3s

    cluster
      nodes 3
      run raft

    workload kv
      clients 2  rate 20/s

    expect
      always raft-safety
      within 1s: one leader

    """

/// A scenario that cannot hold: nobody restarts the majority.
package let brokenScenario = """
    scenario "A majority stays down"
    about "For the tests of the command."
    seed 4
    duration 5s

    cluster
      nodes 3
      run raft

    timeline
      at 2s  crash n1
      at 2s  crash n2

    expect
      always raft-safety
      at end: one leader

    """
