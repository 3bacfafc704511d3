import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// Reads whole lines from a descriptor until a deadline.
struct LineReader {
    /// The maximum line length; no client that follows the protocol exceeds it.
    static let byteLimit = 64 << 20

    private let descriptor: Int32
    private var rest = Data()

    init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// Waits for input until `deadline` at the latest, and returns the complete lines.
    ///
    /// - Returns: Zero or more lines without their terminators; `nil` at the end of the input.
    mutating func lines(until deadline: Instant?) throws -> [Data]? {
        var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        let status = unsafe poll(&waiting, 1, Self.milliseconds(until: deadline))
        if status < 0 && errno != EINTR { throw UsageError("cannot wait for input: system error \(errno)") }
        guard status > 0 else { return [] }
        var arrived: [UInt8] = []
        guard Sockets.read(descriptor, into: &arrived) == .open else { return nil }
        rest.append(contentsOf: arrived)
        let parts = rest.split(separator: 10, omittingEmptySubsequences: false)
        rest = Data(parts.last ?? Data())
        guard rest.count <= Self.byteLimit else { throw UsageError("a line of input is longer than 64 MiB") }
        return parts.dropLast().filter { !$0.isEmpty }.map { Data($0) }
    }

    /// The poll timeout, rounded up so that the deadline has passed when it expires.
    private static func milliseconds(until deadline: Instant?) -> Int32 {
        guard let deadline else { return -1 }
        let left = (deadline - SystemClock.now.elapsed).nanoseconds
        return Int32(clamping: left <= 0 ? 0 : (left + 999_999) / 1_000_000)
    }
}
