import MeshCore

extension Mesh.Problem.Kind {
    /// An open channel was edited on a node that has a closed channel with the same name, which is the subject.
    public static let channelNameShared: Self = Self("channel-name-shared")
}

/// Admitting requests and envelopes to closed channels, and keeping those apart from open ones with the same name.
extension ChannelLoop {
    /// Returns whether a request may be served now; otherwise its channel has taken it over.
    mutating func admit(_ request: ChannelHost.Request, at now: ClockReading) throws(MeshError) -> Bool {
        let name: Bytes
        var (isEdit, isJoin) = (false, false)
        switch request {
        case .append(let target, _): (name, isEdit) = (target, true)
        case .perform(let target, .join, _): (name, isJoin) = (target, true)
        case .perform(_, .leave, _), .perform(_, .delete, _), .perform(_, .acceptLoss, _): return true
        case .health(let target, _) where channels[target]?.phase != nil: return true
        case .inspect(let target, _), .perform(let target, _, _), .health(let target, _), .sync(let target, _, _):
            name = target
        case _: return true
        }
        guard name.count > Channel.Address.nameLimit else {
            if !isJoin { try checkNamesake(of: name, isEdit: isEdit) }
            if isEdit, heldEdits.contains(where: { $0.name == name }) || mayBeClosed(name, at: now) {
                // Leaves time for a link to open, and for the peer to answer.
                heldEdits.append((request, name, now.elapsed + ChannelPeers.gracePeriod * 2))
                return false
            }
            // Without the list, a new open channel may have the name of a closed one.
            if isEdit, let listingFailure, try !channel(name, rejoins: true, at: now).hasFiles {
                throw .storage(.explained(listingFailure.text))
            }
            return true
        }
        let channel = try channel(name, rejoins: isEdit || isJoin, at: now)
        // The creator creates the channel by joining it.
        return isJoin && channel.isCreator || channel.admit(request, isEdit: isEdit, at: now)
    }

    /// Whether an edit would start an open channel with what may be the name of a lost closed one.
    private func mayBeClosed(_ name: Bytes, at now: ClockReading) -> Bool {
        channels[name]?.hasFiles != true && listingFailure == nil
            && host.memberships.mayHaveLostClosedChannel(named: name, at: now.elapsed)
    }

    /// Handles the held edits again once the node knows its channels, and refuses those that have waited too long.
    mutating func releaseHeldEdits(at now: ClockReading) {
        for edit in exchange(&heldEdits, with: []) {
            if !mayBeClosed(edit.name, at: now) {
                handle(edit.request, at: now)
            } else if edit.deadline > now.elapsed {
                heldEdits.append(edit)
            } else {
                edit.request.fail(
                    .configuration(
                        "this node may have lost its log, and no peer has told it yet whether \"\(edit.name)\" is a "
                            + "closed channel; start a peer, or first join the open channel, which every node can "
                            + "read, with \"mesh channel join --open\""))
            }
        }
    }

    /// Keeps a request that has merely omitted the creator from publishing its data in an open channel.
    private func checkNamesake(of name: Bytes, isEdit: Bool) throws(MeshError) {
        guard let closed = closedNames[name] else { return }
        guard channels[name]?.hasFiles == true else {
            throw .configuration(
                "\"\(name)\" alone names an open channel, but this node knows the \(closed); "
                    + "name the creator \(closed.creator), or join the open channel first")
        }
        guard isEdit else { return }
        host.configuration.problems.report(
            .channelNameShared, subject: "\(name)",
            "the open channel \(name) was edited, which every node can read; this node also knows the \(closed)")
    }

    /// Records the name of a closed channel that this node has or has left; its own channel takes precedence.
    mutating func noteName(of channel: HostedChannel) {
        guard let closed = channel.closed, channel.hasFiles,
            closedNames[closed.shortName] == nil || channel.isCreator
        else { return }
        closedNames[closed.shortName] = closed
    }

    /// Opens a closed channel of which a peer takes this node for a member.
    ///
    /// The node joins it by storing the first role that the creator has signed; without one, it forgets the channel.
    mutating func acceptInvitation(_ message: Channel.Message, to name: Bytes, at now: ClockReading) {
        guard left[name] == nil, !peers.isPaused, listingFailure == nil else { return }
        switch message {
        case .closed: break
        case .roster(_, let changes) where !changes.isEmpty:
            let id = host.configuration.node.id
            if changes.first(where: { $0.member.id == id })?.role == .outsider { return }
        case _: return
        }
        let channel = try? channel(name, rejoins: false, at: now)
        channel?.lastUseTime = now.elapsed - HostedChannel.checkInterval * 3
    }
}
