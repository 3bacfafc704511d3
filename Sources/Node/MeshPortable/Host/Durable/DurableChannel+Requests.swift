import MeshCore

/// Serving the application's requests.
extension DurableChannel {
    /// How long a request waits for a recovery.
    private var holdTime: Interval { min(context.plan.operationTimeout, .seconds(5)) }

    /// Serves a read or an edit, or holds it until the channel is ready for it.
    mutating func serve(_ call: Call, at now: ClockReading) {
        // A read must not show an edit that a crash could still undo.
        if !call.request.isAppend { settle(at: now) }
        if let failure { return context.fail(call.caller, .storage(failure.error)) }
        var mustWait = !isReady(for: call.request)
        if call.request.isAppend {
            guard !isLeaving, peers.departureCount == 0 else {
                let error: Failure = .configuration("this node is leaving channel \(name)")
                return context.fail(call.caller, error)
            }
            // The whole log folder may have been lost or set back, in which case peers have later edits of this node.
            if needsToCatchUp {
                let awaitsFirstLink = peers.linked.isEmpty && context.plan.configured.count > 1
                catchUp(awaitsLinks: machine.members.count > 1 || awaitsFirstLink, for: [], at: now)
            }
            mustWait = mustWait || !heldRequests.isEmpty
        }
        if mustWait { heldRequests.append((call, now.elapsed + holdTime)) } else { execute(call, at: now) }
    }

    private var needsToCatchUp: Bool { !hasCaughtUp && !hasTriedToCatchUp && isSyncing }

    private func isReady(for request: ChannelRequest) -> Bool {
        guard request.isAppend else { return phase != .recovering }
        return !isRefetching && !needsToCatchUp && objection(to: request) == nil
    }

    private func objection(to request: ChannelRequest) -> Failure? {
        guard case .append(_, .checkpoint, _, _) = request, phase != .rejoining else { return nil }
        return checkpointObjection.map { Failure.configuration("no checkpoint was made, because \($0)") }
    }

    private mutating func execute(_ call: Call, at now: ClockReading) {
        guard case .append(_, let edits, let others, let deadline) = call.request else {
            return lent[0].answer(call.caller, .machine(entry.machine))
        }
        append(edits, others: others, Append(caller: call.caller, deadline: deadline), at: now)
    }

    /// - Returns: Whether a request was executed.
    mutating func releaseHeldRequests(at now: ClockReading) -> Bool {
        var hasExecuted = false
        for (call, deadline) in exchange(&heldRequests, with: []) {
            if isReady(for: call.request) {
                execute(call, at: now)
                hasExecuted = true
            } else if deadline > now.elapsed {
                heldRequests.append((call, deadline))
            } else {
                let advice =
                    rosterAdvice
                    ?? "waits for a member that has this node's edits from before it left; if there is none, "
                    + "continue without them with \"mesh channel accept-loss\""
                let fallback: Failure = .storage(.explained("channel \(name) \(advice)"))
                let cause: Failure = error ?? objection(to: call.request) ?? fallback
                context.fail(call.caller, cause)
            }
        }
        return hasExecuted
    }

    /// Waits a short time for the batches of a peer.
    private mutating func catchUp(awaitsLinks: Bool, for waiters: [Waiter], at now: ClockReading) {
        let goal = ChannelComparison.Goal.catchUp(awaitsLinks: awaitsLinks)
        if let index = comparisons.firstIndex(where: { $0.goal == goal }) {
            return comparisons[index].waiters += waiters
        }
        compare(goal, within: min(ChannelPeers.gracePeriod, holdTime / 2), for: waiters, at: now)
        // Earlier releases have no closed channels.
        comparisons[comparisons.count - 1].state.fetchesWithoutProbes = isNew && closed == nil
    }

    mutating func perform(_ action: ChannelRequest.Action, for caller: Platform.Caller, at now: ClockReading) {
        let wasMember = isListed
        activeTime = now.elapsed
        do throws(Failure) {
            switch action {
            case .pause, .resume:
                isPaused = action == .pause
                peers.needsProgressPublished = true
                updatePeers(at: now)
            case .catchUp where isNew && needsToCatchUp:
                return catchUp(awaitsLinks: true, for: [.action(caller, wasMember: wasMember)], at: now)
            case .catchUp: break
            case .poll: if poll(for: .action(caller, wasMember: wasMember), at: now) { return }
            case .join, .create: if phase == nil { try join() }
            case .acceptLoss: try acceptLoss(at: now)
            case .erase: try eraseLog(at: now)
            case .leave: if try leave(for: caller, at: now) { return }
            case .delete: try remove()
            }
            context.answer(caller, .flags([wasMember]))
        } catch {
            context.fail(caller, error)
        }
    }

    /// Joins without a request and starts to fetch, and returns whether that has succeeded.
    mutating func joinAsCopy(at now: ClockReading) -> Bool {
        guard phase == nil, isSyncing else { return false }
        do throws(Failure) { try join() } catch {
            report(.failed, "this node cannot keep a copy of channel \(name), which is retried: \(error)")
            return false
        }
        compare(.sync(nil), within: ChannelPeers.gracePeriod, at: now)
        return true
    }

    private mutating func join() throws(Failure) {
        if let failure { throw .storage(failure.error) }
        do throws(FileFailure) { try storage.save(ChannelMembership(phase: .empty)) } catch { throw .storage(error) }
    }
}
