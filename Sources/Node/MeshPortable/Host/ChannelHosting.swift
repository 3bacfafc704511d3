package import MeshCore

/// The part of the channel host that runs one channel: it restores and starts the machine, tells it the peers, and
/// decides which of their packets reach it, and when.
///
/// The requirements adapt it to a platform's driver and storage. That driver signs and verifies with
/// ``ChannelSigning``.
package protocol ChannelHosting {
    var hostState: ChannelHostState { get set }
    var machine: Channel.Node { get }
    /// Whether the stored records have been read.
    var isLoaded: Bool { get }
    /// Whether the storage is failing, so that the machine must take no input.
    var hasFailed: Bool { get }
    /// Whether the channel is neither paused nor failing.
    var isSyncing: Bool { get }
    /// Whether the node is leaving the channel or its cluster.
    var isDeparting: Bool { get }
    /// Whether the node has joined, and has stored nothing yet.
    var isEmpty: Bool { get }
    var standing: ChannelAccess.Standing { get }
    /// The keys of this node and of the peers that may have a role, which links authenticate.
    var identities: [Channel.Identity] { get }
    var audience: ChannelHostState.Audience { get }

    /// Steps the machine, if the channel is loaded.
    mutating func take(_ input: Input<Channel.Node>, at now: ClockReading)
    mutating func send(_ message: Channel.Message, to peer: NodeID)
    /// Returns a peer's message without what the platform knows to be void.
    mutating func screen(_ message: Channel.Message, from peer: NodeID, at now: ClockReading) -> Channel.Message
    /// Notes a message that the machine is about to take; `content` lacks the wrapping of a closed channel.
    mutating func willReceive(_ content: Channel.Message?, from peer: NodeID, at now: ClockReading)
    /// Notes a stored change of the roster, which may have withdrawn batches or this node's right to read.
    mutating func rosterDidChange()
}

extension ChannelHosting {
    // MARK: - Starting

    /// Prepares a machine that has just taken `restarted`.
    package mutating func start(rosterHash: Channel.BatchHash?, at now: ClockReading) {
        hostState.rosterHash = rosterHash
        updatePeers(at: now)
        announcePresence(at: now)
    }

    /// Passes on a command of the application, and remembers a presence for later machines and members.
    package mutating func perform(_ command: Channel.Command, at now: ClockReading) {
        if case .appear = command { hostState.presence = command }
        if !hasFailed { take(.command(command), at: now) }
    }

    private mutating func announcePresence(at now: ClockReading) {
        take(.command(hostState.presence ?? .defaultPresence), at: now)
    }

    /// Tells the machine the current ``audience``.
    package mutating func updatePeers(at now: ClockReading) {
        guard !hasFailed else { return }
        let audience = audience
        // In-process nodes have no keys, and their signatures do not start with one.
        if !identities.isEmpty { take(.command(.identify(audience.otherKeys + identities)), at: now) }
        take(.command(.reach(isSyncing ? audience.reachable : [])), at: now)
        take(.command(.dismiss(audience.revoked)), at: now)
        let hasPeers = isSyncing && !audience.reachable.isEmpty
        guard isLoaded, hostState.gate.update(hasPeers: hasPeers) else { return }
        if ReconciliationGate.needsRound(machine, linked: audience.reachable) { take(.timer(.round), at: now) }
    }

    // MARK: - Messages and probes

    package mutating func receive(_ message: Channel.Message, from peer: NodeID, at now: ClockReading) {
        guard isSyncing, isLoaded else { return }
        let message = screen(message, from: peer, at: now)
        let content = content(of: message, from: peer)
        guard hostState.gate.admits(message, content: content, from: peer, at: now.elapsed) else { return }
        willReceive(content, from: peer, at: now)
        take(.receive(message, from: peer), at: now)
    }

    /// Receives the delayed messages, if ``ChannelHostState/delayDeadline`` is not after `time`.
    package mutating func releaseDelayedMessages(dueAt time: Instant, at now: ClockReading) {
        for delayed in hostState.gate.takeDue(at: time) { receive(delayed.message, from: delayed.peer, at: now) }
    }

    /// Starts an exchange of rosters if a probe shows that they differ.
    package mutating func compareRoster(of probe: ChannelProbe, from peer: NodeID, at now: ClockReading) {
        guard isSyncing, let greeting = probe.greeting(differingFrom: hostState.rosterHash) else { return }
        take(.receive(greeting, from: peer), at: now)
    }

    /// Returns the answer to a question, which must not be sent before all received batches are durable.
    package func answer(_ question: ChannelProbe, from peer: NodeID) -> ChannelProbe {
        // An outsider gets the same answer as from a node that does not have the channel. A node that cannot read its
        // roster must not deny the channel to a member.
        guard mayInform(peer) else { return question.answer(isLoaded ? .absent : .unavailable) }
        // Two members that leave at the same time must not rely on each other.
        guard isSyncing, !isDeparting else { return question.answer(.unavailable) }
        return question.answer(from: machine, roster: hostState.rosterHash)
    }

    // MARK: - Closed channels

    /// `nil` if the channel is open.
    private var access: ChannelAccess? {
        guard hostState.closed != nil, let roster = machine.roster else { return nil }
        return ChannelAccess(roster, standing: standing, identities: identities)
    }

    /// Whether a peer may learn that this node has the channel, and which batches.
    package func mayInform(_ peer: NodeID) -> Bool { access?.mayInform(peer) ?? true }

    /// Returns the message inside that of a closed channel, or `nil` if the machine will not accept it.
    package mutating func content(of message: Channel.Message, from peer: NodeID) -> Channel.Message? {
        guard let access else { return message }
        let found = access.unwrap(message, from: peer, rosterHash: hostState.rosterHash, isEmpty: isEmpty)
        if found.needsRoster { requestRoster(from: peer) }
        return found.content
    }

    package mutating func requestRoster(from peer: NodeID) {
        guard isSyncing, let request = machine.rosterRequest else { return }
        send(request, to: peer)
    }

    /// Looks for a change of the roster among the records that were just stored.
    ///
    /// - Returns: Whether there was one, after which the machine has messages to send.
    package mutating func noteRoster(at now: ClockReading) -> Bool {
        guard hostState.closed != nil, let hash = machine.roster?.hash, hash != hostState.rosterHash else {
            return false
        }
        hostState.rosterHash = hash
        rosterDidChange()
        // A new member would otherwise seem offline until the next heartbeat.
        announcePresence(at: now)
        return true
    }
}
