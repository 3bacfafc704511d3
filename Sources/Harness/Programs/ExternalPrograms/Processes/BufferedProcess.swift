import Foundation
import MeshCore

/// A node's process with buffers for non-blocking, line-based input and output.
package struct BufferedProcess {
    let process: ExternalProcess
    /// The input, of which the first `sentCount` bytes have been written.
    private var unsent: [UInt8] = []
    private var sentCount: Int = 0
    /// The output that has not been returned as lines.
    private var arrived: [UInt8] = []
    /// Whether `arrived` may contain whole lines, because it was taken over.
    private var hasLines: Bool = false
    /// The length of the latest read.
    private var lastCount: Int = 0

    init(_ command: String, in folder: ExternalFolder) throws(ContractViolation) {
        process = try ExternalProcess(command, in: folder)
    }

    /// Takes over a process together with its unread output.
    init(_ process: ExternalProcess) { (self.process, arrived, hasLines) = (process, process.rest, true) }

    var output: Int32 { process.output }
    var input: Int32 { process.input }
    var isWriting: Bool { unsent.count > 0 }
    /// The length of the incomplete last line.
    var unfinished: Int { arrived.count }

    /// The descriptors to poll: its output, and its input while unsent data is pending.
    var streams: [pollfd] {
        let reading = pollfd(fd: output, events: Int16(POLLIN), revents: 0)
        return isWriting ? [reading, pollfd(fd: input, events: Int16(POLLOUT), revents: 0)] : [reading]
    }

    mutating func send(_ bytes: [UInt8]) {
        unsent += bytes
        flush()
    }

    /// Writes as much as the pipe accepts without blocking, and returns whether that was everything.
    @discardableResult
    mutating func flush() -> Bool {
        guard isWriting else { return true }
        let count = unsafe unsent.withUnsafeBytes { buffer in
            unsafe write(input, buffer.baseAddress?.advanced(by: sentCount), buffer.count - sentCount)
        }
        // A program that has closed its input gets no more; its exit is detected when its output closes.
        sentCount = count >= 0 ? sentCount + count : errno == EPIPE ? unsent.count : sentCount
        guard sentCount * 2 >= unsent.count else { return false }
        if sentCount == unsent.count { unsent.removeAll(keepingCapacity: true) } else { unsent.removeFirst(sentCount) }
        sentCount = 0
        return !isWriting
    }

    /// The lines that the program has written since the last call, without empty ones.
    mutating func lines() throws(ContractViolation) -> [[UInt8]] {
        var isOpen = true
        var endsLine = hasLines
        // Most reads are small, and a small buffer stays on the stack.
        let size = lastCount < 1_000 ? 1_000 : 65_536
        unsafe withUnsafeTemporaryAllocation(byteCount: size, alignment: 1) { buffer in
            let result = unsafe read(output, buffer.baseAddress, size)
            isOpen = result > 0 || (result < 0 && (errno == EAGAIN || errno == EINTR))
            guard result > 0, let base = buffer.baseAddress else { return }
            lastCount = result
            unsafe arrived.append(contentsOf: buffer[0..<result])
            if unsafe memchr(base, 10, result) != nil { endsLine = true }
        }
        guard isOpen else { throw process.termination() }
        guard endsLine else {
            guard arrived.count > ExternalProcess.byteLimit else { return [] }
            throw ContractViolation(.rubbish, "wrote more than 64 MiB without the end of a line")
        }
        let (lines, rest) = Self.lines(in: arrived, keepsEmpty: false)
        arrived.removeAll(keepingCapacity: true)
        arrived += rest
        hasLines = false
        return lines
    }

    /// Splits bytes into whole lines without their line breaks, and the rest.
    package static func lines(in bytes: [UInt8], keepsEmpty: Bool) -> (lines: [[UInt8]], rest: [UInt8]) {
        unsafe bytes.withUnsafeBufferPointer { buffer in
            guard var start = buffer.baseAddress else { return ([], []) }
            var left = buffer.count
            var lines: [[UInt8]] = []
            while left > 0, let found = unsafe memchr(start, 10, left) {
                let length = unsafe UnsafeRawPointer(found) - UnsafeRawPointer(start)
                if length > 0 || keepsEmpty {
                    unsafe lines.append(Array(UnsafeBufferPointer(start: start, count: length)))
                }
                unsafe start += length + 1
                left -= length + 1
            }
            return (lines, left == 0 ? [] : unsafe Array(UnsafeBufferPointer(start: start, count: left)))
        }
    }

    func signal(_ number: Int32) { _ = kill(-process.process, number) }
}
