import MeshCore

/// Tracks the application's proposals, so that each takes effect exactly once however often it is resent.
///
/// Every command gets a sequence number in a client session (``Sessions``), and keeps it when it is resent to another
/// leader or after a timeout. The tracker does no I/O; the loop passes events to it.
struct ProposalTracker: Sendable {
    /// The maximum number of sessions of a node, 64, each with up to 64 outstanding commands.
    static let sessionLimit = 64
    /// The time to wait for a response before resending a command, 2 s; it doubles with each attempt.
    static let resendInterval = Interval.seconds(2)

    fileprivate struct Proposal: Sendable {
        let operation: KeyValueStore.Operation
        let reply: Reply<KeyValueStore.Result>
        let deadline: Instant
        var command = Bytes()
        /// The time of the last attempt; `nil` if it must be sent.
        var sentAt: Instant?
        /// The number of attempts, and of those that were not rejected.
        var attempts = 0
        var openAttempts = 0
        var rejection = Raft.Rejection.noLeader
    }

    /// The proposals that have a sequence number, by request id.
    private var inFlight: [UInt64: Proposal] = [:]
    /// The proposals that wait for a sequence number.
    private var waiting = Ring<Proposal>()
    private var sessions: [ClientSession] = []
    /// The pending request to open another session.
    private var opening: (request: UInt64, sentAt: Instant)?
    /// The number of proposals completed since ``takeDoneCount()``.
    private var doneCount = 0
    private(set) var retryCount: UInt64 = 0

    var isEmpty: Bool { inFlight.isEmpty && waiting.isEmpty }

    /// Adds a proposal; ``send(at:)`` sends it.
    mutating func add(
        _ operation: KeyValueStore.Operation, until deadline: Instant, _ reply: @escaping Reply<KeyValueStore.Result>
    ) {
        waiting.append(Proposal(operation: operation, reply: reply, deadline: deadline))
    }

    /// Returns the number of proposals completed since the last call.
    mutating func takeDoneCount() -> Int {
        defer { doneCount = 0 }
        return doneCount
    }
}

// MARK: - Sending

extension ProposalTracker {
    /// The unique request id for a session and sequence number.
    private static func request(_ stamp: Sessions.CommandID) -> UInt64 { stamp.session << 40 | stamp.sequence }

    /// Assigns sequence numbers to waiting proposals, and batches them into as few commands as possible.
    mutating func send(at now: Instant) -> [MeshNode.Command] {
        var commands: [MeshNode.Command] = []
        var batch = Batch()
        for index in sessions.indices {
            while sessions[index].hasRoom, var proposal = waiting.popFirst() {
                let stamp = sessions[index].stamp()
                let request = Self.request(stamp)
                proposal.command = KeyValueStore.Request(id: request, proposal.operation, in: stamp).command
                batch.add(proposal.command, request, &commands)
                proposal.note(sentAt: now)
                inFlight[request] = proposal
            }
        }
        batch.close(&commands)
        if !waiting.isEmpty, opening == nil, sessions.count < Self.sessionLimit {
            // Requests without a session use random ids from the upper half of the range, so that they differ between
            // nodes.
            let request = UInt64.random(in: 1 << 63 ... .max)
            opening = (request, now)
            commands.append(.submit(KeyValueStore.Request(id: request, .openSession)))
        }
        return commands
    }

    /// Commands with consecutive request ids, which are proposed together.
    private struct Batch {
        private var commands: [Bytes] = []
        private var firstID: UInt64 = 0

        mutating func add(_ command: Bytes, _ request: UInt64, _ out: inout [MeshNode.Command]) {
            if !commands.isEmpty && request != firstID + UInt64(UInt(commands.count)) { close(&out) }
            if commands.isEmpty { firstID = request }
            commands.append(command)
        }

        mutating func close(_ out: inout [MeshNode.Command]) {
            guard !commands.isEmpty else { return }
            out.append(.raft(.proposeAll(commands, firstID: firstID)))
            commands = []
        }
    }

    /// Resends rejected and unanswered proposals, and fails those past their deadline.
    ///
    /// - Parameter mayBeLost: Whether every proposal in flight may have been lost, as after a leader change.
    /// - Complexity: O(n log n) for n proposals in flight.
    mutating func retryOrExpire(at now: Instant, mayBeLost: Bool = false) -> [MeshNode.Command] {
        while let first = waiting.first, first.deadline <= now { fail(waiting.popFirst()) }
        if let opening, mayBeLost || now - opening.sentAt > Self.resendInterval { self.opening = nil }
        var due: [UInt64] = []
        for (request, proposal) in inFlight {
            if proposal.deadline <= now {
                finish(request).map { fail($0) }
            } else if mayBeLost || proposal.isDue(at: now) {
                due.append(request)
            }
        }
        var commands: [MeshNode.Command] = []
        var batch = Batch()
        for request in due.sorted() {
            guard var proposal = inFlight[request] else { continue }
            batch.add(proposal.command, request, &commands)
            proposal.note(sentAt: now)
            inFlight[request] = proposal
            retryCount += 1
        }
        batch.close(&commands)
        return commands + send(at: now)
    }
}

extension ProposalTracker.Proposal {
    fileprivate mutating func note(sentAt now: Instant) {
        sentAt = now
        attempts += 1
        openAttempts += 1
    }

    /// Whether the proposal must be resent.
    fileprivate func isDue(at now: Instant) -> Bool {
        guard let sentAt else { return true }
        return now - sentAt > ProposalTracker.resendInterval * Int64(1 << min(attempts - 1, 4))
    }
}

// MARK: - Results

extension ProposalTracker {
    /// Handles an applied command, which may be another node's.
    ///
    /// - Returns: Whether a waiting proposal can be sent.
    mutating func handleApplied(_ request: UInt64, _ result: KeyValueStore.Result) -> Bool {
        if let opening, opening.request == request {
            self.opening = nil
            if case .session(let number) = result { sessions.append(ClientSession(number: number)) }
            return !waiting.isEmpty
        }
        guard let proposal = finish(request) else { return false }
        switch result {
        case .refused(.expired):
            // An earlier attempt may have taken effect; only if there was none can the command move to another session.
            sessions.removeAll { $0.number == request >> 40 }
            guard proposal.attempts == 1 else { return fail(proposal, .outcomeUnknown) }
            waiting.append(
                Proposal(operation: proposal.operation, reply: proposal.reply, deadline: proposal.deadline))
            return true
        case .refused(.answered), .refused(.full): return fail(proposal, .outcomeUnknown)
        case .done, .value, .mismatch, .session:
            doneCount += 1
            proposal.reply(.success(result))
            return !waiting.isEmpty
        }
    }

    /// Handles an attempt that was rejected and had no effect.
    mutating func handleRejected(_ request: UInt64, _ reason: Raft.Rejection) {
        if let opening, opening.request == request { return self.opening = nil }
        guard var proposal = inFlight[request] else { return }
        proposal.openAttempts -= 1
        proposal.rejection = reason
        if reason == .tooLarge && proposal.openAttempts == 0 {
            _ = finish(request)
            _ = fail(proposal, .tooLarge)
            return
        }
        proposal.sentAt = nil
        inFlight[request] = proposal
    }

    /// Fails all proposals because the node is stopping.
    mutating func failAll(_ error: MeshError) {
        while let proposal = waiting.popFirst() { _ = fail(proposal, error) }
        for (_, proposal) in inFlight { _ = fail(proposal, proposal.openAttempts == 0 ? error : .outcomeUnknown) }
        inFlight = [:]
    }

    private mutating func finish(_ request: UInt64) -> Proposal? {
        guard let proposal = inFlight.removeValue(forKey: request) else { return nil }
        if let index = sessions.firstIndex(where: { $0.number == request >> 40 }) {
            sessions[index].close(request & (1 << 40 - 1))
        }
        return proposal
    }

    private mutating func fail(_ proposal: Proposal?) {
        guard let proposal else { return }
        _ = fail(proposal, proposal.openAttempts == 0 ? .unavailable(proposal.rejection) : .outcomeUnknown)
    }

    private mutating func fail(_ proposal: Proposal, _ error: MeshError) -> Bool {
        doneCount += 1
        proposal.reply(.failure(error))
        return !waiting.isEmpty
    }
}
