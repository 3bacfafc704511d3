import MeshCore

/// Tracks the application's linearizable reads, and retries rejected ones until their deadline.
struct ReadTracker: Sendable {
    /// The time to wait for a response before resending a read, 1 s.
    static let resendInterval = Interval.seconds(1)

    private struct Read: Sendable {
        /// `nil` for a read that only waits for the log.
        let key: Bytes?
        let reply: Reply<Bytes?>
        let deadline: Instant
        /// The time of the last attempt; `nil` if it must be sent.
        var sentAt: Instant?
        var rejection = Raft.Rejection.noLeader
    }

    private var reads: [UInt64: Read] = [:]
    private var last: UInt64 = 0
    private var doneCount = 0

    var isEmpty: Bool { reads.isEmpty }

    mutating func add(
        _ key: Bytes?, at now: Instant, until deadline: Instant, _ reply: @escaping Reply<Bytes?>
    ) -> MeshNode.Command {
        last += 1
        reads[last] = Read(key: key, reply: reply, deadline: deadline, sentAt: now)
        return Self.command(key, id: last)
    }

    private static func command(_ key: Bytes?, id: UInt64) -> MeshNode.Command {
        key.map { .read(key: $0, id: id) } ?? .raft(.read(id: id))
    }

    mutating func handleValue(_ id: UInt64, _ value: Bytes?) { finish(id, .success(value)) }

    /// Schedules a rejected read for a retry.
    mutating func handleRefused(_ id: UInt64, _ reason: Raft.Rejection) {
        reads[id]?.rejection = reason
        reads[id]?.sentAt = nil
    }

    /// Resends rejected and unanswered reads, and fails those past their deadline.
    ///
    /// - Complexity: O(reads).
    mutating func retryOrExpire(at now: Instant, mayBeLost: Bool = false) -> [MeshNode.Command] {
        var commands: [MeshNode.Command] = []
        for (id, read) in reads {
            if read.deadline <= now {
                finish(id, .failure(.unavailable(read.rejection)))
            } else if mayBeLost || read.sentAt.map({ now - $0 > Self.resendInterval }) ?? true {
                reads[id]?.sentAt = now
                commands.append(Self.command(read.key, id: id))
            }
        }
        return commands
    }

    /// Fails all reads because the node is stopping.
    mutating func failAll(_ error: MeshError) { for id in Array(reads.keys) { finish(id, .failure(error)) } }

    /// Returns the number of reads completed since the last call.
    mutating func takeDoneCount() -> Int {
        defer { doneCount = 0 }
        return doneCount
    }

    private mutating func finish(_ id: UInt64, _ result: Result<Bytes?, MeshError>) {
        guard let read = reads.removeValue(forKey: id) else { return }
        doneCount += 1
        read.reply(result)
    }
}
