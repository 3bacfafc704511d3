package import MeshCore

/// Enforcing the roster of a closed channel wherever the state machine does not.
extension DurableChannel {
    package var standing: ChannelStanding { closed == nil ? .member : conditions.standing(of: machine) }

    package var isCreator: Bool { closed != nil && closed?.creator == context.plan.key }

    // MARK: - The application

    /// Returns whether a request may be served now; otherwise fails it, or holds it until a member names a role.
    mutating func admit(_ call: Call, at now: ClockReading) -> Bool {
        guard let closed, let error = refusal(of: call.request) else { return true }
        guard awaitsRole else {
            context.fail(call.caller, error)
            return false
        }
        if unadmittedRequests.isEmpty, !isCreator {
            let asked = peers.linked.filter { $0 == closed.creator.id || readers?.contains($0) == true }
            run(at: now) { for peer in asked { $0.requestRoster(from: peer) } }
        }
        unadmittedRequests.append((call, now.elapsed + ChannelPeers.gracePeriod))
        return false
    }

    /// Creates the channel, but first lets the peers say whether this node has had it and lost it.
    mutating func admitCreation(_ call: Call, at now: ClockReading) {
        guard !hasFiles else { return create(for: call.caller, at: now) }
        unadmittedRequests.append((call, now.elapsed + ChannelPeers.gracePeriod))
    }

    /// Whether the node knows no role, or only one that it has kept while it had no copy, which may have changed since.
    private var awaitsRole: Bool { standing == .unknown || machine.batchCount == 0 }

    private func refusal(of request: ChannelRequest) -> Failure? {
        // A channel that is not healthy may have lost its roster, and reports that instead.
        guard let closed, condition == .healthy else { return nil }
        switch standing {
        case .member where !request.isAppend: return nil
        case .member where machine.role == .reader && !request.isSignedAssignment: return Failure.notWriter(of: closed)
        // A node that is rejoining holds edits until that ends.
        case .member:
            return storage.roster?.isUnconfirmed == true && phase != .rejoining ? Failure.unconfirmed(closed) : nil
        case .restored: return request.isAppend ? Failure.restored(closed) : nil
        case .removed: return Failure.removed(from: closed)
        case .unknown: return isCreator ? Failure.notCreated(closed) : Failure.notMember(of: closed)
        }
    }

    /// Submits the held requests again once the node knows its role, and refuses those that have waited too long.
    mutating func releaseUnadmittedRequests(at now: ClockReading) {
        guard !unadmittedRequests.isEmpty else { return }
        for (call, deadline) in exchange(&unadmittedRequests, with: []) {
            if case .perform(_, .create) = call.request {
                guard deadline > now.elapsed, !hasFiles, !peers.links.hasHeardFromPeers(at: now.elapsed) else {
                    create(for: call.caller, at: now)
                    continue
                }
            } else if let error = refusal(of: call.request) {
                guard deadline > now.elapsed, awaitsRole else {
                    context.fail(call.caller, error)
                    continue
                }
            } else {
                context.readmitted.append(call)
                continue
            }
            unadmittedRequests.append((call, deadline))
        }
    }

    // MARK: - Peers

    /// Whether a peer may learn that this node has the channel, and which batches.
    func mayInform(_ peer: NodeID) -> Bool { conditions.mayInform(peer, of: machine) }

    /// The known nodes whose full keys the roster lists as readers or writers; `nil` if the channel is open.
    var readers: SortedSet<NodeID>? { machine.roster.map { peers.links.readers(in: $0) } }

    /// The nodes that may put the channel into a backup; `nil` means all.
    package var backupReaders: [NodeID]? {
        guard let readers else { return nil }
        switch standing {
        case .member: return [machine.id] + readers
        case .restored: return [machine.id]
        case .unknown, .removed: return condition == .healthy ? [] : [machine.id]
        }
    }
}
