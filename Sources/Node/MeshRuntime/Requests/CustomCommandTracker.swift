import MeshCore

/// Tracks the commands of a custom state machine until they are applied.
///
/// A rejected command is retried until its deadline, because a rejection means that it is in no log. An unanswered
/// command is not retried, because it could be applied twice.
struct CustomCommandTracker: Sendable {
    private struct Command: Sendable {
        let content: Bytes
        let reply: Reply<Raft.LogIndex>
        let deadline: Instant
        var isInFlight = true
        var rejection: Raft.Rejection?
        /// The command's position in the leader's log, where another entry may still overwrite it.
        var position: (index: Raft.LogIndex, term: Raft.Term)?
    }

    private var commands: [UInt64: Command] = [:]
    private var doneCount = 0

    var isEmpty: Bool { commands.isEmpty }

    /// Returns the number of commands completed since the last call.
    mutating func takeDoneCount() -> Int {
        defer { doneCount = 0 }
        return doneCount
    }

    mutating func add(
        _ content: Bytes, until deadline: Instant, _ reply: @escaping Reply<Raft.LogIndex>
    ) -> MeshNode.Command {
        let id = UInt64.random(in: 1 << 63 ... .max)
        commands[id] = Command(content: content, reply: reply, deadline: deadline)
        return .raft(.propose(content, id: id))
    }

    mutating func handleProposed(_ id: UInt64, _ index: Raft.LogIndex, _ term: Raft.Term) {
        commands[id]?.position = (index, term)
    }

    mutating func handleRejected(_ id: UInt64, _ reason: Raft.Rejection) {
        guard reason != .tooLarge else { return finish(id, .failure(.tooLarge)) }
        commands[id]?.rejection = reason
        commands[id]?.isInFlight = false
    }

    /// Completes the commands that the node has applied.
    mutating func completeApplied(_ raft: borrowing Raft.Node) {
        for (id, command) in commands {
            guard let position = command.position, position.index <= raft.appliedIndex else { continue }
            if raft.log.term(at: position.index) == position.term {
                finish(id, .success(position.index))
            } else {
                // Another entry was committed at that index, so this attempt can never be.
                commands[id]?.position = nil
                commands[id]?.isInFlight = false
            }
        }
    }

    /// Retries rejected commands, and fails those past their deadline.
    mutating func retryOrExpire(at now: Instant) -> [MeshNode.Command] {
        var due: [MeshNode.Command] = []
        for (id, command) in commands {
            if command.deadline <= now {
                let error = MeshError.unavailable(command.rejection ?? .noLeader)
                finish(id, .failure(command.isInFlight ? .outcomeUnknown : error))
            } else if !command.isInFlight {
                commands[id]?.isInFlight = true
                due.append(.raft(.propose(command.content, id: id)))
            }
        }
        return due
    }

    /// Fails all commands because the node is stopping.
    mutating func failAll() { for id in Array(commands.keys) { finish(id, .failure(.outcomeUnknown)) } }

    private mutating func finish(_ id: UInt64, _ result: Result<Raft.LogIndex, MeshError>) {
        guard let command = commands.removeValue(forKey: id) else { return }
        doneCount += 1
        command.reply(result)
    }
}
