package import MeshCore

/// Moving the role of the writer, and comparing the files.
extension Replica {
    /// A follower's attempt to become the writer.
    struct TakeOver: Sendable {
        /// Once this is answered, little remains to be fetched while nobody can write.
        let question: UInt64
        let forces: Bool
        let timeout: Interval
        var deadline: Instant
        var nextRequest: Instant = .zero
        /// Whether nobody has asked for it, because the file is the writer's own in another place.
        var isClaim: Bool = false
        /// Whether this member is known to have the node that the writer had.
        var hasSameNode: Bool = false
    }

    /// Whether the outcome of ``takeOver(forcing:at:)`` is still open.
    package var isTakingOver: Bool { attempt != nil }

    /// Asks the writer for its role.
    ///
    /// With `forcing`, a writer that does not hand it over soon is deposed, and the newest follower's contents count.
    package mutating func takeOver(forcing: Bool, at now: Instant) throws(Store.Failure) {
        // Damage must be repaired while another member still decides what is right.
        try rescan(at: now)
        // Long enough to hear from a writer that runs, or for the longest transaction that applications wait for.
        let timeout: Interval = forcing ? Self.silence : .seconds(30)
        let question: UInt64 = store.randomNumber()
        attempt = TakeOver(question: question, forces: forcing, timeout: timeout, deadline: now + timeout)
        ask(question)
    }

    /// Stops asking.
    ///
    /// A request that is on its way may still be granted.
    package mutating func cancelTakeOver() { if attempt?.isClaim == false { attempt = nil } }

    /// Continues as the writer after its file has moved, once all followers have shown that none is ahead.
    mutating func claimRole(at now: Instant) {
        attempt = TakeOver(
            question: 0, forces: false, timeout: Self.silence, deadline: now + Self.silence, isClaim: true)
    }

    /// A copy on another node may be meant for a test, and must not depose its original.
    mutating func noteOwnNode(_ node: NodeID) throws(Store.Failure) {
        if attempt?.isClaim == true, record.node != node.rawValue { attempt = nil }
        attempt?.hasSameNode = true
        try change { $0.node = node.rawValue }
    }

    private mutating func advanceClaim(_ claim: TakeOver, at now: Instant) throws(Store.Failure) {
        guard source(at: now) == nil else { return attempt = nil }
        guard now >= claim.deadline, claim.hasSameNode, members.allSatisfy({ isReachable($0, at: now) }) else { return }
        let (lineage, end): (UInt64, Position) = (store.randomNumber(), position)
        try change { $0.setLineage(lineage, continuingUpTo: end) }
        attempt = nil
        try becomeWriter(in: nextTerm(for: record.member, on: record.term.branch), isForced: false)
    }

    private func nextTerm(for writer: UInt64, on branch: UInt64) -> Term {
        Term(number: record.term.number + 1, writer: writer, branch: branch, base: checksum)
    }

    mutating func advanceTakeOver(at now: Instant) throws(Store.Failure) {
        if record.isSuccessor, checksum == record.term.base { try becomeWriter(in: record.term, isForced: false) }
        guard let current = attempt else { return }
        if record.isWriter, store.isWritable { return attempt = nil }
        if current.isClaim { return try advanceClaim(current, at: now) }
        guard now < current.deadline else {
            if current.forces, !record.isWriter, newerFollower(at: now) != nil { return }
            attempt = nil
            // If no other copy is left, a backup may take their place.
            let isOnlyCopy: Bool = !members.contains { isReachable($0, at: now) && $0.status.pageSize > 0 }
            guard current.forces, !record.isWriter, !isDamaged,
                record.hasContents ? true : isOnlyCopy ? try store.hasRows() : false
            else { return }
            return try becomeWriter(in: nextTerm(for: record.member, on: store.randomNumber()), isForced: true)
        }
        guard record.term.writer != record.member, questions.answered.contains(current.question),
            now >= current.nextRequest
        else { return }
        attempt?.nextRequest = now + .milliseconds(250)
        send(.takeOver, to: record.term.writer)
    }

    private mutating func becomeWriter(in term: Term, isForced: Bool) throws(Store.Failure) {
        try change { record in
            (record.term, record.isWriter, record.hasOwnChanges, record.hasContents) = (term, true, false, true)
            if isForced { record.setLineage(term.branch) }
        }
        (download, questions.open) = (nil, [])
        notices.append(.becameWriter(isForced: isForced))
        try markPosition()
    }

    /// Ends the writes before it names the successor, so that no commit can follow the term's base.
    mutating func handOver(to member: UInt64, at now: Instant) throws(Store.Failure) {
        guard record.isWriter, let node = peers[member]?.node, try store.setWritable(false) else { return }
        try refresh(at: now)
        try markPosition()
        let term: Term = nextTerm(for: member, on: record.term.branch)
        try change { ($0.term, $0.isWriter) = (term, false) }
        questions.own = 0
        notices.append(.handedOver(to: node))
    }

    mutating func adopt(_ term: Term, at now: Instant) throws(Store.Failure) {
        let wasWriter: Bool = record.isWriter
        if wasWriter { try markPosition() }
        if attempt?.isClaim == true { attempt = nil }
        try change { record in
            // Even a follower may be the only one that has received the last commits of a deposed writer.
            if wasWriter || record.hasContents && term.branch != record.term.branch { record.hasOwnChanges = true }
            (record.term, record.isWriter) = (term, false)
        }
        (download, syncedAt, questions.own) = (nil, nil, 0)
        if wasWriter { notices.append(.deposed) }
        try enforceRole(at: now)
    }

    // MARK: - Verification

    /// Begins to compare the files afresh, and returns the question for ``hasAnswered(_:peer:)``.
    ///
    /// - Returns: `nil` if this is the writer, and its own file is in doubt.
    package mutating func verify(at now: Instant) throws(Store.Failure) -> UInt64? {
        try rescan(at: now)
        if exchange(&hasUntoldChange, with: false), record.isWriter { return nil }
        let question: UInt64 = store.randomNumber()
        if record.isWriter { questions.own = question } else { ask(question) }
        return question
    }

    /// Whether a follower has been equal to the writer since a question, or each follower to this writer.
    package func isVerified(_ question: UInt64) -> Bool {
        guard record.isWriter else { return hasAnswered(question) }
        return !members.isEmpty && members.allSatisfy { hasAnswered(question, peer: $0) }
    }

    /// Whether all followers that can be reached have this writer's contents.
    package func isFetched(at now: Instant) -> Bool {
        !record.isWriter || members.allSatisfy { !isReachable($0, at: now) || $0.status.checksum == checksum }
    }

    /// The other members of this database.
    package var members: [Peer] { peers.values.filter { !isForeign($0) } }

    /// Whether this member, or a peer, has been equal to the writer at some commit after a question.
    package func hasAnswered(_ question: UInt64, peer: Peer? = nil) -> Bool {
        (peer?.status.answered ?? questions.answered).contains(question)
    }

    mutating func ask(_ question: UInt64) {
        questions.open = Array((questions.open + [question]).suffix(ReplicaMessage.questionLimit))
    }
}
