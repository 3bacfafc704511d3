import MeshCore

extension Mesh.Problem.Kind {
    /// A channel's files cannot be read or written; the subject is the channel's name.
    public static let channelFailed: Self = Self("channel-failed")
    /// A channel has lost stored edits, and is fetching them from its peers.
    public static let channelDamaged: Self = Self("channel-damaged")
    /// A channel's files were damaged or had failed, and it works again.
    public static let channelRepaired: Self = Self("channel-repaired")
}

/// Detecting, reporting and repairing failures of a channel's files.
extension HostedChannel {
    struct Failure {
        let error: FileError
        /// The time of the next attempt.
        let retryTime: Instant
        /// The time from which a request causes an earlier attempt.
        let earliestRetryTime: Instant
    }

    var condition: SharedChannel.Health.Condition {
        failure != nil ? .failed : phase == .recovering ? .recovering : .healthy
    }

    /// What is wrong and what to do about it; `nil` if the channel is healthy.
    var problem: String? {
        if let failure { return text(failure.error) }
        guard phase == .recovering else { return nil }
        return "channel \(name) is damaged\(damageReason.map { " (\($0))" } ?? ""), and \(recoveryAdvice)"
    }

    /// The error of a request that needs a healthy channel.
    var error: MeshError? { failure.map { .storage($0.error) } ?? problem.map { .storage(.explained($0)) } }

    func text(_ error: FileError) -> String {
        "channel \(name) cannot be read or written, and is retried automatically: \(error)"
    }

    /// Makes the node's problems reflect the channel's condition.
    func publishCondition() {
        let (problems, subject) = (host.configuration.problems, "\(name)")
        for (kind, shown) in [
            (Mesh.Problem.Kind.channelFailed, condition == .failed), (.channelDamaged, condition == .recovering),
        ] {
            if shown, let problem {
                problems.raise(kind, subject: subject, problem)
            } else {
                problems.clear(kind, subject: subject)
            }
        }
        if condition == .healthy, let damagedFiles {
            let text = "channel \(name) was damaged and works again; check the disk, then remove \(damagedFiles)"
            problems.raise(.channelRepaired, subject: subject, severity: .warning, text)
        } else {
            problems.clear(.channelRepaired, subject: subject)
        }
    }

    /// Records damage that the storage has found, if any.
    func note(_ damage: ChannelStorage.Damage?) {
        guard let damage else { return }
        damageReason = damage.reason
        damagedFiles = damage.files ?? damagedFiles
        unreportedDamage = "channel \(name) was damaged and has been repaired: \(damage.reason)"
        guard phase != .recovering else { return }
        host.configuration.problems.report(
            .channelRepaired, subject: "\(name)", "channel \(name) was rewritten from memory: \(damage.reason)")
    }

    /// Stores the pending records, and repairs the files at once if that fails.
    func settle(at now: ClockReading) {
        guard failure == nil else { return }
        do { try commit(at: now) } catch {
            retry(at: now)
            guard failure == nil else { return }
            host.configuration.problems.report(
                .channelRepaired, subject: "\(name)", "a write of channel \(name) had to be repeated: \(error)")
        }
    }

    /// Notices files that were deleted, changed or made unwritable while the channel was not writing.
    func checkFiles(at now: ClockReading) {
        guard failure == nil else { return }
        if !storage.isUntouched { retry(at: now) }
        if let files = damagedFiles, (try? ChannelDirectory.exists(files)) == false {
            damagedFiles = nil
            publishCondition()
        }
    }

    /// Opens the files, or opens them again, and stores whatever is pending.
    func retry(at now: ClockReading) {
        let (start, before) = (SystemClock.now.elapsed, condition)
        do throws(FileError) {
            failure = nil
            if driver == nil {
                try load(at: now)
            } else {
                note(try storage.reopen())
                hosting.updatePeers(at: now)
                if let presence { driver?.take(.command(presence), at: now) }
            }
            try commit(at: now)
        } catch {
            fail(error, since: start)
        }
        publishCondition()
        if condition != before { host.watchers.notify(name, nil) }
    }

    /// Replaces the name of the file, which changes between attempts and so would be logged each time.
    func naming(folderIn error: FileError) -> FileError {
        switch error {
        case .full: .full(path: storage.path)
        case .tooLarge: .tooLarge(path: storage.path)
        case _: error
        }
    }

    func fail(_ cause: FileError, since start: Instant) {
        let error = naming(folderIn: cause)
        // Reading a large log is slow, so attempts get at most a tenth of the thread's time.
        let end = SystemClock.now.elapsed
        let earliest = end + min((end - start) * 9, .seconds(30))
        failure = Failure(error: error, retryTime: max(earliest, end + .seconds(1)), earliestRetryTime: earliest)
        storage.release()
        failRequests(.storage(error))
    }
}
