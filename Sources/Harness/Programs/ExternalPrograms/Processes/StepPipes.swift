import Foundation
import MeshCore

/// The non-blocking pipes to and from a stepped program.
struct StepPipes: Sendable {
    private let input: Int32
    private let output: Int32
    /// What the program wrote after the end of its last step.
    private(set) var rest: [UInt8] = []

    /// The maximum output of one step, in bytes.
    static let byteLimit: Int = 64 << 20

    init(input: Int32, output: Int32) { (self.input, self.output) = (input, output) }

    /// Writes an input, and returns the lines up to the one that ends the step.
    ///
    /// - Parameter isLast: Recognizes a last line other than `{"done":true}`.
    mutating func exchange(
        _ line: [UInt8], timeout: Duration, isLast: ((ArraySlice<UInt8>) -> Bool)?
    ) throws(StepError) -> [ArraySlice<UInt8>] {
        let deadline = ContinuousClock.now + timeout
        var (written, lineStart, searched) = (0, 0, 0)
        var arrived = rest
        var ranges: [Range<Int>] = []
        rest = []
        while true {
            if written < line.count { written += try write(line[written...]) }
            guard wait(until: deadline, isWriting: written < line.count) else { throw .silent(arrived.suffix(200)) }
            try read(into: &arrived)
            while let end = arrived[searched...].firstIndex(of: 10) {
                let (range, answer) = (lineStart..<end, arrived[lineStart..<end])
                (lineStart, searched) = (end + 1, end + 1)
                if answer.isEmpty { continue }
                ranges.append(range)
                if Self.endsStep(answer) || isLast?(answer) == true {
                    if searched < arrived.count { rest = Array(arrived[searched...]) }
                    return ranges.map { arrived[$0] }
                }
                guard answer.first == UInt8(ascii: "{") else { throw .notAnObject(answer) }
            }
            searched = arrived.count
        }
    }

    /// Whether a line is `{"done":true}`, perhaps with more members.
    private static func endsStep(_ line: ArraySlice<UInt8>) -> Bool {
        if line.prefix(12).lazy.filter({ $0 != 0x20 }).starts(with: "{\"done\"".utf8) { return true }
        // Members can be in any order, and a message may also contain the word.
        guard line.count < 200, line.indices.contains(where: { line[$0] == 34 && line[$0...].starts(with: doneKey) })
        else { return false }
        return CanonicalForm.parse(Array(line))?["done"].map { $0.bool ?? ($0.int == 1) } ?? false
    }

    private static let doneKey: [UInt8] = Array("\"done\"".utf8)

    /// Writes as much as the pipe accepts, and returns the number of bytes.
    private func write(_ bytes: ArraySlice<UInt8>) throws(StepError) -> Int {
        let count = unsafe bytes.withUnsafeBytes { unsafe Foundation.write(input, $0.baseAddress, $0.count) }
        if count < 0, errno == EPIPE { throw .closed }
        return max(count, 0)
    }

    /// Waits until a pipe is ready, and returns `false` if the deadline has passed.
    private func wait(until deadline: ContinuousClock.Instant, isWriting: Bool) -> Bool {
        let left = (deadline - ContinuousClock.now).components
        let milliseconds = left.seconds * 1_000 + left.attoseconds / 1_000_000_000_000_000
        guard milliseconds > 0 else { return false }
        var waiting = [
            pollfd(fd: output, events: Int16(POLLIN), revents: 0),
            pollfd(fd: input, events: Int16(POLLOUT), revents: 0),
        ]
        _ = unsafe poll(&waiting, isWriting ? 2 : 1, Int32(clamping: milliseconds))
        return true
    }

    private func read(into bytes: inout [UInt8]) throws(StepError) {
        // The largest buffer that stays on the stack serves most steps.
        let size = bytes.count < 1_000 ? 1_000 : 65_536
        let count = unsafe withUnsafeTemporaryAllocation(byteCount: size, alignment: 1) { buffer in
            let count = unsafe Foundation.read(output, buffer.baseAddress, size)
            if count > 0 { unsafe bytes.append(contentsOf: buffer[0..<count]) }
            return count < 0 ? -Int(errno) : count
        }
        guard count > 0 || count == -Int(EAGAIN) || count == -Int(EINTR) else { throw .closed }
        guard bytes.count <= Self.byteLimit else { throw .tooLong }
    }
}
