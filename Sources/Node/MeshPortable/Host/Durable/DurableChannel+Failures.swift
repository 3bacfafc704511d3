import MeshCore

/// Detecting, reporting and repairing failures of a channel's files.
extension DurableChannel {
    package enum Condition: Sendable { case healthy, recovering, failed }

    struct Outage: Sendable {
        let error: FileFailure
        /// The time of the next attempt.
        let retryTime: Instant
        /// The time from which a request causes an earlier attempt.
        let earliestRetryTime: Instant
    }

    package var condition: Condition { failure != nil ? .failed : phase == .recovering ? .recovering : .healthy }

    /// What is wrong and what to do about it; `nil` if the channel is healthy.
    package var problem: String? {
        if let failure { return text(failure.error) }
        guard phase == .recovering else { return nil }
        return "channel \(name) is damaged\(damageReason.map { " (\($0))" } ?? ""), and \(recoveryAdvice)"
    }

    /// Why deleted data remains, a peer's data is rejected or edits are withdrawn, and what to do about it.
    package var warnings: [String] {
        let isPremature = closed != nil && raised[.editsWithdrawn] == nil && isBehind
        return [raised[.notErased], syncProblem, isPremature ? nil : withdrawalWarning].compactMap { $0 }
    }

    /// The error of a request that needs a healthy channel.
    var error: Failure? {
        if let failure { return Failure.storage(failure.error) }
        return problem.map { Failure.storage(.explained($0)) }
    }

    func text(_ error: FileFailure) -> String {
        "channel \(name) cannot be read or written, and is retried automatically: \(error)"
    }

    /// Makes the node's problems reflect the channel's condition.
    mutating func publishCondition() {
        let subject = name.description
        for (kind, shown) in [(ChannelProblem.failed, Condition.failed), (.damaged, .recovering)] {
            if condition == shown, let problem {
                emit(.raise(kind, subject: subject, isError: true, problem))
            } else {
                emit(.clear(kind, subject: subject))
            }
        }
        guard condition == .healthy, let damagedFiles else { return emit(.clear(.repaired, subject: subject)) }
        let text = "channel \(name) was damaged and works again; check the disk, then remove \(damagedFiles)"
        emit(.raise(.repaired, subject: subject, isError: false, text))
    }

    /// Raises a warning about the channel, or with `nil` clears it.
    mutating func warn(_ kind: ChannelProblem, _ text: String?, isError: Bool = false) {
        guard raised[kind] != text || isError && text != nil else { return }
        raised[kind] = text
        guard let text else { return emit(.clear(kind, subject: name.description)) }
        emit(.raise(kind, subject: name.description, isError: isError, text))
    }

    /// Clears the warnings when the host drops the channel.
    mutating func endWarnings() { for kind in raised.keys { warn(kind, nil) } }

    /// Records damage that the storage has found, if any.
    mutating func note(_ damage: ChannelDamage?) {
        guard let damage else { return }
        damageReason = damage.reason
        damagedFiles = damage.files ?? damagedFiles
        unreportedDamage = "channel \(name) was damaged and has been repaired: \(damage.reason)"
        if phase != .recovering { report(.repaired, "channel \(name) was rewritten from memory: \(damage.reason)") }
    }

    /// Stores the pending records, and repairs the files at once if that fails.
    mutating func settle(at now: ClockReading) {
        guard failure == nil else { return }
        do throws(FileFailure) { try commit(at: now) } catch {
            retry(at: now)
            if failure == nil { report(.repaired, "a write of channel \(name) had to be repeated: \(error)") }
        }
    }

    /// Notices files that were deleted, changed or made unwritable while the channel was not writing.
    mutating func checkFiles(at now: ClockReading) {
        guard failure == nil else { return }
        if !storage.isUntouched { retry(at: now) }
        if let path = damagedFiles, storage.files?.isGone(path) == true {
            damagedFiles = nil
            publishCondition()
        }
    }

    /// Gives a failed channel an early attempt, because a request needs it.
    mutating func retryIfAllowed(at now: ClockReading) {
        if let failure, failure.earliestRetryTime <= now.elapsed { retry(at: now) }
    }

    /// Opens the files, or opens them again, and stores whatever is pending.
    mutating func retry(at now: ClockReading) {
        let (start, before) = (context.platform.now.elapsed, condition)
        do throws(FileFailure) {
            failure = nil
            if isLoaded {
                note(try storage.reopen())
                updatePeers(at: now)
                if let presence = entry.presence { take(.command(presence), at: now) }
            } else {
                try load(at: now)
            }
            try commit(at: now)
            publishCondition()
        } catch {
            fail(error, since: start)
        }
        if condition != before { emit(.changed(name, stream: nil)) }
    }

    /// - Parameter start: When the attempt began, if it may have taken long.
    mutating func fail(_ cause: FileFailure, since start: Instant? = nil) {
        let (error, end) = (storage.files?.naming(folderIn: cause) ?? cause, context.platform.now.elapsed)
        // Reading a large log is slow, so attempts get at most a tenth of the host's time.
        let earliest = end + min((end - (start ?? end)) * 9, .seconds(30))
        failure = Outage(error: error, retryTime: max(earliest, end + .seconds(1)), earliestRetryTime: earliest)
        storage.files?.release()
        failRequests(.storage(error))
        publishCondition()
    }
}
