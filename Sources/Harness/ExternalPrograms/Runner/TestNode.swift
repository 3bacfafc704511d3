import Foundation
import MeshCore

/// A node of a test, with its current process and its log.
final class TestNode {
    let name: String
    let index: Int
    /// `nil` while the node is killed.
    var process: BufferedProcess?
    var isPaused: Bool = false
    /// The setup requests that the node has yet to answer; the first has been sent.
    var setup: [JSON] = []
    /// Whether the node has been initialised, so that it may get requests and messages.
    var isReady: Bool = false
    /// Whether the process has sent a message to a node or a service, so that a reply can be meant for it.
    var isAsking: Bool = false
    /// The messages that arrived before the node was ready.
    var held: [TestNetwork.Envelope] = []
    /// Whether the node is in the network's list of nodes with input to write.
    var hasInput: Bool = false

    private let log: (any TestFile)?
    /// Where the log is shown, if anywhere.
    private let console: (any TestConsole)?
    /// How much of the process's standard error has been copied.
    private var copied: off_t = 0
    /// The start of a line that has not been shown yet.
    private var unfinishedLine: [UInt8] = []

    init(_ name: String, index: Int, log: (any TestFile)?, console: (any TestConsole)?) {
        (self.name, self.index, self.log, self.console) = (name, index, log, console)
    }

    /// Kills the process, and keeps all that it has logged.
    func stop() {
        process?.signal(SIGKILL)
        copyLog()
        if !unfinishedLine.isEmpty { show([10]) }
        process?.process.end()
        (process, isPaused, isReady, isAsking, setup, held, copied) = (nil, false, false, false, [], [], 0)
    }

    /// Copies what the process has written to standard error since the last call.
    func copyLog() {
        guard let errors = process?.process.errors, log != nil || console != nil else { return }
        // A program that logs without pause must not keep the test here.
        let end = lseek(errors, 0, SEEK_END)
        while copied < end {
            let size = Int(min(end - copied, 1 << 20))
            let bytes = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
                count = max(unsafe pread(errors, buffer.baseAddress, size, copied), 0)
            }
            guard !bytes.isEmpty else { break }
            copied += off_t(bytes.count)
            log?.append(bytes)
            if console != nil { show(bytes) }
        }
        log?.flush()
    }

    private func show(_ bytes: [UInt8]) {
        let (lines, rest) = BufferedProcess.lines(in: unfinishedLine + bytes, keepsEmpty: true)
        unfinishedLine = rest
        guard !lines.isEmpty else { return }
        console?.show(lines.map { name + ": " + String(decoding: $0, as: UTF8.self) }.joined(separator: "\n"))
    }
}

/// A client, which has its own sequence of message ids and waits for one reply at a time.
final class TestClient {
    let name: String
    let node: TestNode
    /// The `msg_id` of its latest request.
    var lastID: Int = 0
    /// When it gives up on that request; `nil` if it is not waiting.
    var deadline: Instant?
    /// The index of its pending operation; `nil` for a setup request.
    var operation: Int?
    /// Its index among the workload's clients, or -1.
    var index: Int = -1
    /// Its process in the history.
    var process: Int = 0

    init(_ name: String, node: TestNode) { (self.name, self.node) = (name, node) }
}

/// A program's violation of the protocol, which ends the test.
package struct NodeViolation: Error {
    package var node: String
    package var violation: ContractViolation

    init(_ node: TestNode, _ violation: ContractViolation) {
        (self.node, self.violation) = (node.name, violation)
        self.violation.errors = node.process?.process.errorText ?? ""
    }
}
