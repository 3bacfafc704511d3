import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Synchronization
import Testing

/// Nodes of a mesh as processes on this machine, in a folder of their own.
final class NodeProcesses: Sendable {
    /// How often each operator error is repeated: once, or MESH_WRONG_STEPS times.
    static let rounds = 1...(ProcessInfo.processInfo.environment["MESH_WRONG_STEPS"].flatMap { Int($0) } ?? 1)

    /// The options of nodes that store only the channels which a test puts on them.
    static let manualCopies = ["--channel-copies", "1"]

    let names: [String]
    let folder: URL
    private let options: [String]
    private let processes = Mutex<[String: Process]>([:])

    /// Makes the nodes and starts them, or only some of them.
    init(_ names: [String], starting running: [String]? = nil, options: [String] = []) throws {
        self.names = names
        self.options = options
        folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        guard !names.isEmpty else { return }
        let made = try MeshCommand.run(["init"] + names, folder: folder)
        try #require(made.status == 0, "\(made.error)")
        for name in running ?? names { try start(name) }
    }

    deinit {
        for name in names { kill(name) }
        try? FileManager.default.removeItem(at: folder)
    }

    /// The folder of a node.
    func path(_ name: String) -> String { folder.appendingPathComponent(name).path }

    /// Copies the folder of a running node.
    func copy(_ name: String, to copy: String) throws {
        try FileManager.default.createDirectory(atPath: path(copy), withIntermediateDirectories: false)
        // While the node is suspended, no file is renamed or changes.
        guard let process = processes.withLock({ $0[name] }) else { throw CocoaError(.fileNoSuchFile) }
        _ = Foundation.kill(process.processIdentifier, SIGSTOP)
        defer { _ = Foundation.kill(process.processIdentifier, SIGCONT) }
        // A socket cannot be copied.
        for item in try FileManager.default.contentsOfDirectory(atPath: path(name)) where item != "control" {
            try FileManager.default.copyItem(atPath: path(name) + "/\(item)", toPath: path(copy) + "/\(item)")
        }
    }

    /// Starts a node that does not run.
    func start(_ name: String) throws {
        let process = Process()
        process.executableURL = MeshCommand.executable
        // A debug build reads the zeros after the log one by one.
        process.arguments = ["node", "run", name, "--segment", "1048576"] + options
        process.currentDirectoryURL = folder
        process.standardOutput = FileHandle.nullDevice
        let errors = folder.appendingPathComponent("\(name).errors")
        try Data().write(to: errors)
        process.standardError = try FileHandle(forWritingTo: errors)
        try process.run()
        processes.withLock { $0[name] = process }
    }

    /// The exit status and output of a node, if it has exited by itself.
    func end(of name: String) -> (status: Int32, errors: String)? {
        guard let process = processes.withLock({ $0[name] }), !process.isRunning else { return nil }
        let errors = try? String(contentsOf: folder.appendingPathComponent("\(name).errors"), encoding: .utf8)
        return (process.terminationStatus, errors ?? "")
    }

    /// Kills a node without warning, and waits for it to exit.
    func kill(_ name: String) {
        guard let process = processes.withLock({ $0.removeValue(forKey: name) }) else { return }
        _ = Foundation.kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }

    /// Suspends a node; its links stay open.
    func freeze(_ name: String) {
        guard let process = processes.withLock({ $0[name] }) else { return }
        _ = Foundation.kill(process.processIdentifier, SIGSTOP)
    }

    /// Continues a suspended node.
    func thaw(_ name: String) {
        guard let process = processes.withLock({ $0[name] }) else { return }
        _ = Foundation.kill(process.processIdentifier, SIGCONT)
    }

    /// Terminates a node as a service manager would, and returns its exit status.
    func stop(_ name: String) -> Int32? {
        guard let process = processes.withLock({ $0.removeValue(forKey: name) }) else { return nil }
        process.terminate()
        process.waitUntilExit()
        return process.terminationStatus
    }

    /// Whether a node becomes the leader in time.
    func leads(_ name: String, within timeout: Duration) -> Bool {
        let end = ContinuousClock.now + timeout
        while ContinuousClock.now < end {
            if leads(name) == true { return true }
            usleep(50_000)
        }
        return false
    }

    /// Whether a node leads, as it says itself; `nil` when it does not answer.
    func leads(_ name: String) -> Bool? {
        guard var client = try? ControlClient(folder: path(name), timeout: .seconds(2)),
            let answer = try? client.request("GET", "/status")
        else { return nil }
        return String(decoding: answer.body, as: UTF8.self).contains("\"role\":\"leader\"")
    }
}
