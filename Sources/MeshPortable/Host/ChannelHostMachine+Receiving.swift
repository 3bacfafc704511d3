import MeshCore

/// Passing the packets of peers to channels.
extension ChannelHostMachine {
    mutating func handleMessage(
        _ message: Channel.Message, in name: Bytes, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        if name.count > Channel.Address.nameLimit, !entries.contains(name), message.invites(id),
            entries.values.count(where: { $0.remainingRounds != nil }) < Self.invitationLimit
        {
            _ = open(name, isInvited: true, at: now, into: &outbox)
        }
        releaseDelayedMessages(of: name, dueAt: now, at: now, into: &outbox)
        receive(message, in: name, from: peer, at: now, into: &outbox)
    }

    private mutating func receive(
        _ message: Channel.Message, in name: Bytes, from peer: NodeID, at now: Instant, into outbox: inout Effects
    ) {
        let isAdmitted = update(name) { [identities] entry in
            var content: Channel.Message? = message
            if let access = entry.access(among: identities) {
                let found = access.unwrap(message, from: peer, rosterHash: entry.rosterHash, isEmpty: !entry.hasData)
                if found.needsRoster, let request = entry.machine.rosterRequest {
                    outbox.send(.message(channel: name, request), to: peer)
                }
                content = found.content
            }
            return entry.gate.admits(message, content: content, from: peer, at: now)
        }
        if isAdmitted == true { perform(.receive(message, from: peer), in: name, at: now, into: &outbox) }
        setGateTimer(of: name, into: &outbox)
    }

    private mutating func setGateTimer(of name: Bytes, into outbox: inout Effects) {
        update(name) {
            guard $0.gateDeadline == nil, let deadline = $0.gate.deadline else { return }
            $0.gateDeadline = deadline
            outbox.setTimer(Timer(name, nil), at: deadline)
        }
    }

    mutating func handleGateTimer(of name: Bytes, at now: Instant, into outbox: inout Effects) {
        guard let deadline = entries[name]?.gateDeadline else { return }
        update(name) { $0.gateDeadline = nil }
        // The timer has measured elapsed time, whereas the clock may have been set back.
        releaseDelayedMessages(of: name, dueAt: max(now, deadline), at: now, into: &outbox)
        setGateTimer(of: name, into: &outbox)
    }

    private mutating func releaseDelayedMessages(
        of name: Bytes, dueAt time: Instant, at now: Instant, into outbox: inout Effects
    ) {
        guard let due = update(name, { $0.gate.takeDue(at: time) }) else { return }
        for delayed in due { receive(delayed.message, in: name, from: delayed.peer, at: now, into: &outbox) }
    }

    mutating func handleProbe(_ probe: ChannelProbe, from peer: NodeID, at now: Instant, into outbox: inout Effects) {
        let name = probe.channel
        if let greeting = probe.greeting(differingFrom: entries[name]?.rosterHash) {
            perform(.receive(greeting, from: peer), in: name, at: now, into: &outbox)
        }
        guard probe.kind == .question else { return }
        // An outsider gets the same answer as from a node that does not have the channel.
        guard let entry = entries[name], entry.access(among: identities)?.mayInform(peer) ?? true else {
            return outbox.send(.probe(probe.answer(.absent)), to: peer)
        }
        outbox.send(.probe(probe.answer(from: entry.machine, roster: entry.rosterHash)), to: peer)
    }
}

extension ChannelHostMachine.Entry {
    /// `nil` if the channel is open.
    fileprivate func access(among identities: [Channel.Identity]) -> ChannelAccess? {
        guard let roster = machine.roster else { return nil }
        let standing = ChannelAccess.Standing(of: machine, hasJoined: remainingRounds == nil, hasEdits: false)
        return ChannelAccess(roster, standing: standing, identities: identities)
    }
}
