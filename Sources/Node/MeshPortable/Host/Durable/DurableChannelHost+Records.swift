import MeshCore

/// Telling the peers how far this node has got in each channel, and returning to what they remember of it.
extension DurableChannelHost {
    /// What the host needs to publish ``ProgressMark``s and save records at a bounded rate.
    struct Publication: Sendable {
        /// The channels that have changed since their last mark.
        var changed: SortedSet<Bytes> = []
        var dueTime: Instant?
        /// How long the last publication took.
        var duration: Interval = .zero
        /// The earliest time at which the records are saved again.
        var saveTime: Instant = .zero
    }

    /// Publishes the marks if that is due, and returns when it will be next.
    mutating func publishProgressIfDue(at now: ClockReading) -> Instant? {
        if let time = publication.dueTime, time <= now.elapsed { publishProgress(at: now) }
        if publication.dueTime == nil, !publication.changed.isEmpty || platform.memberships.hasUnsavedMarks {
            // Every member sends its marks to every peer, so a larger cluster must do that less often.
            let delay = max(.seconds(1), .milliseconds(250) * Int64(peers.linked.count), publication.duration * 50)
            publication.dueTime = now.elapsed + min(delay, .seconds(60))
        }
        return publication.dueTime
    }

    /// Saves this node's new marks and those of its peers, and then sends its own.
    ///
    /// Because of that order, a peer has a later mark than the node's own file only if that file was lost.
    mutating func publishProgress(at now: ClockReading) {
        let start = platform.now.elapsed
        publication.dueTime = nil
        peers.needsProgressPublished = false
        for name in exchange(&publication.changed, with: []) {
            // A channel that has failed is noted again with its next visit.
            visit(name) { if !$0.mark(at: now) { $0.lastStateHash = nil } }
        }
        if platform.memberships.hasUnsavedMarks { _ = platform.saveMemberships() }
        let marks = platform.changeMemberships { $0.takeUnsentMarks() }
        context.send(marks)
        publication.duration = platform.now.elapsed - start
    }

    mutating func declareIfLeft(_ name: Bytes) { if left[name]?.phase == .left { context.declare(.left, in: name) } }

    /// Saves the records unless that is too soon after the last time, and returns when they next need attention.
    mutating func saveMemberships() -> Instant? {
        let start = platform.now.elapsed
        noteNewStates()
        if publication.saveTime <= start, !platform.memberships.isSaved || copies.needsReview {
            reviewCopyTargets()
            let isSaved = (platform.memberships.isSaved || platform.saveMemberships()) && !copies.needsReview
            // The files are written as a whole, so they get at most a tenth of the host's time.
            let end = platform.now.elapsed
            publication.saveTime = end + (isSaved ? min((end - start) * 9, .seconds(1)) : .seconds(1))
        }
        let table = platform.memberships
        if !table.isSaved || copies.needsReview { return publication.saveTime }
        return table.pending.isEmpty && table.returned.isEmpty ? nil : start + .seconds(1)
    }

    // MARK: - Reminders

    /// Brings the channels into line with the records that this node has made before it lost files.
    mutating func followReminders(at now: ClockReading) {
        guard listingFailure == nil else { return }
        let reminders = platform.memberships.reminders
        for reminder in reminders {
            let name = reminder.record.channel
            // A channel's files are written before the node's own record.
            if !platform.memberships.isOutdated(reminder),
                reminder.peer != nil || !left.contains(name) && !hasFiles(name)
            {
                do throws(Failure) {
                    guard try follow(reminder, at: now) else { continue }
                } catch {
                    let text = "the membership of channel \(name) is not restored: \(error)"
                    context.report(.failed, subject: name.description, text)
                    continue
                }
            }
            platform.changeMemberships { $0.resolve(reminder) }
            declareIfLeft(name)
            use(name) { $0.lastDeclaration = nil }
        }
        let returned = platform.memberships.returnedRecords
        for (name, records) in returned where use(name, { $0.review(returned: records, at: now) }) != false {
            _ = platform.changeMemberships { $0.resolve(returned: records, of: name) }
        }
        if !reminders.isEmpty || !returned.isEmpty { platform.perform(.followedReminders) }
    }

    /// Returns `false` if it is too early to follow the reminder.
    private mutating func follow(_ reminder: MembershipTable<Platform.Keys>.Reminder, at now: ClockReading)
        throws(Failure) -> Bool
    {
        let (name, state) = (reminder.record.channel, reminder.record.state)
        let (peer, isWanted) = (reminder.wasSealed ? nil : reminder.peer, read(name) { $0.isWanted } == true)
        if read(name, { $0.failure }) != nil { return false }
        if state == .left {
            if let peer, name.count > Channel.Address.nameLimit { try addFormerMember(peer, of: name) }
            if left.contains(name) || isWanted { return true }
        }
        // The members of a closed channel invite the node if it still has a role.
        if state == .empty, let creator = ClosedChannelName(qualified: name)?.creator, creator != context.plan.key {
            return true
        }
        try open(name, rejoins: state != .left, at: now)
        let result: Result<Bool, FileFailure>? = visit(name) { channel in
            channel.isWanted = isWanted
            do throws(FileFailure) {
                if state == .left { return .success(try channel.stayOut(asRememberedBy: peer, at: now)) }
                try channel.rejoin(state)
                return .success(true)
            } catch {
                return .failure(error)
            }
        }
        do throws(FileFailure) { return try result?.get() ?? true } catch { throw .storage(error) }
    }

    /// Notes a reader of a closed channel that the node has left, which may have the node's edits.
    private mutating func addFormerMember(_ peer: NodeID, of name: Bytes) throws(Failure) {
        guard var membership = left[name], membership.latestOwn == nil, !membership.members.contains(peer) else {
            return
        }
        membership.members = (membership.members + [peer]).sorted()
        if var files = platform.files(of: name) {
            defer { platform.didUse(&files) }
            do throws(FileFailure) { try files.replace(.membership, with: membership.encoded) } catch {
                throw .storage(error)
            }
        }
        left[name] = membership
    }
}
