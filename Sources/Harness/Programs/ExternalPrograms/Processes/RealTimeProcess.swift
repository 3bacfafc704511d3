import Foundation
import Synchronization

/// The process of a test's node in real time; unlike ``MaelstromProcess``, it keeps no past.
final class RealTimeProcess: Sendable {
    /// The process until it is killed, and how much of its standard error has been taken.
    private let state: Mutex<(process: BufferedProcess?, errorCount: off_t)>

    init(_ command: String, in folder: ExternalFolder) throws(ContractViolation) {
        state = Mutex((try BufferedProcess(command, in: folder), 0))
    }

    deinit { _ = end() }

    /// The descriptors to poll: its output, and its input while that is full.
    var streams: [pollfd] { state.withLock { $0.process?.streams ?? [] } }
    /// The length of the incomplete last line of its output.
    var unfinishedCount: Int { state.withLock { $0.process?.unfinished ?? 0 } }

    func signal(_ number: Int32) { state.withLock { $0.process?.signal(number) } }
    func send(line: [UInt8]) { state.withLock { $0.process?.send(line + [10]) } }

    /// Writes pending input, and returns the lines that have arrived since the last call.
    func lines() throws(ContractViolation) -> [[UInt8]] {
        try state.withLock { state throws(ContractViolation) in
            state.process?.flush()
            return try state.process?.lines() ?? []
        }
    }

    /// What it has written to standard error since the last call.
    func takeErrors() -> [UInt8] {
        state.withLock { state in
            guard let errors = state.process?.process.errors else { return [] }
            let (start, size) = (state.errorCount, Int(max(lseek(errors, 0, SEEK_END) - state.errorCount, 0)))
            let bytes = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
                count = max(unsafe pread(errors, buffer.baseAddress, size, start), 0)
            }
            state.errorCount += off_t(bytes.count)
            return bytes
        }
    }

    /// Kills the process, and returns the rest of its standard error.
    func end() -> [UInt8] {
        signal(SIGKILL)
        defer { state.withLock { $0.process.take() }?.process.end() }
        return takeErrors()
    }
}
