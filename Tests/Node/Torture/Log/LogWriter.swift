import Glibc
import MeshCore
import MeshRuntime

/// Appends to a log until it is killed or reaches a record limit; the crash tests run it as their child process.
///
/// It prints "found I" with the last index that it recovered, then "durable I" after each group. Entry I contains the
/// number I followed by padding, so that a reader can verify every entry.
enum LogWriter {
    static let help = """
        torture write FOLDER [--records N] [--group N] [--size N] [--segment N] [--image N] [--sector N] [--compact N]
                             [--overlap 1]
            writes to a log until it is killed; with --overlap 1 it prepares the next group while the disk is busy
        """

    static func run(_ options: inout Options) -> Bool {
        // Exceeding the file size limit must produce an error instead of killing the process.
        signal(SIGXFSZ, SIG_IGN)
        guard let folder = options.next() else { Options.fail("write needs a folder") }
        var settings = Storage.Settings()
        settings.segmentBytes = Int(options.number("--segment", or: 64 << 20))
        settings.snapshotAfterBytes = Int64(options.number("--image", or: 64 << 20))
        settings.sectorBytes = Int(options.number("--sector", or: 512))
        let group = options.number("--group", or: 4)
        let size = options.number("--size", or: 100)
        let compactAfter = options.number("--compact", or: 1_000)
        let last = options.number("--records", or: .max)
        let isOverlapping = options.number("--overlap", or: 0) > 0
        options.finish()

        do throws(FileError) {
            var driver = try LogDriver<MeshNode.Stable>(opening: folder, settings: settings)
            var index = driver.log.stable.raft.log.lastIndex.rawValue
            printLine("found \(index)")
            let term = Raft.Term(1)
            if index == 0 { driver.append(.raft(.hardState(term: term, votedFor: NodeID(1))), Ticket(0)) }
            while index < last {
                for _ in 0..<group where index < last {
                    index += 1
                    let entry = Raft.Entry(term: term, index: Raft.LogIndex(index), payload: payload(index, size))
                    driver.append(.raft(.append(from: entry.index, entries: [entry])), Ticket(index))
                    if index % compactAfter == 0 {
                        let state = Bytes("everything up to \(index)")
                        driver.append(
                            .raft(.snapshot(index: entry.index, term: term, configuration: .init(), state: state)),
                            Ticket(index))
                        driver.append(.raft(.compact(upTo: entry.index)), Ticket(index))
                    }
                }
                if isOverlapping && !driver.isBusy {
                    try driver.start()
                } else if let ticket = isOverlapping ? try driver.wait() : try driver.commit() {
                    printLine("durable \(ticket.rawValue)")
                }
            }
            if let ticket = try driver.commit() { printLine("durable \(ticket.rawValue)") }
        } catch {
            printLine("torture write: \(error)", to: STDERR_FILENO)
            return false
        }
        return true
    }

    /// Writes a line with a single unbuffered write.
    private static func printLine(_ text: String, to descriptor: Int32 = STDOUT_FILENO) {
        let bytes = Array("\(text)\n".utf8)
        _ = unsafe bytes.withUnsafeBytes { buffer in unsafe write(descriptor, buffer.baseAddress, buffer.count) }
    }

    private static func payload(_ index: UInt64, _ size: UInt64) -> Raft.Payload {
        var bytes = Array("entry \(index)".utf8)
        // Vary the sizes, and occasionally use ten times the requested size.
        let wanted = index % 97 == 0 ? size * 10 : size / 2 + index * 7 % (size + 1)
        while UInt64(bytes.count) < wanted { bytes.append(UInt8(truncatingIfNeeded: index)) }
        return .command(Bytes(bytes))
    }
}
